use std::collections::{BTreeMap, VecDeque};

use raft_log::batch::Batch;
use raft_log::checkpoint::BufferStep;

/// The buffers in which batches are built. They are modelled only because the reuse of a buffer has visible effects.
///
/// Kafka releases the buffer of a batch when the batch is in the log. Later, when the batch is committed, Kafka reads
/// the batch for the listeners from the same buffer. If a longer batch has been built in this buffer in the meantime,
/// this read fails silently, and the listener reads the batch from the log instead.
///
/// Source: `4.4:raft/…/internals/BatchMemoryPool.java`, `appendBatch` in `4.4:raft/…/KafkaRaftClient.java`.
#[derive(Clone, Debug, Default)]
pub(crate) struct BufferPool {
    free: VecDeque<BufferId>,
    /// For each buffer, the size of the batch that was last built in it.
    batch_sizes: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BufferId(usize);

impl BufferPool {
    const MAX_FREE_BUFFERS: usize = 5;

    /// Returns the buffer that has been free for the longest time, or a new one.
    pub(crate) fn take(&mut self) -> BufferId {
        self.free.pop_front().unwrap_or_else(|| {
            self.batch_sizes.push(0);
            BufferId(self.batch_sizes.len() - 1)
        })
    }

    pub(crate) fn record_batch_size(&mut self, buffer: BufferId, batch: &Batch) {
        self.batch_sizes[buffer.0] = batch.size();
    }

    /// Replays a snapshot writer's buffer operations. A buffer that the writer did not release is leaked.
    pub(crate) fn replay_snapshot_writer_steps(&mut self, steps: &[BufferStep]) {
        let mut buffer_by_batch = BTreeMap::new();
        for step in steps {
            match step {
                BufferStep::Taken(batch) => {
                    buffer_by_batch.insert(batch, self.take());
                }
                BufferStep::Built { batch, bytes } => {
                    if let Some(buffer) = buffer_by_batch.get(batch) {
                        self.batch_sizes[buffer.0] = *bytes;
                    }
                }
                BufferStep::Released(batch) => {
                    if let Some(buffer) = buffer_by_batch.remove(batch) {
                        self.release(buffer);
                    }
                }
            }
        }
    }

    pub(crate) fn release(&mut self, buffer: BufferId) {
        if self.free.len() < Self::MAX_FREE_BUFFERS {
            self.free.push_back(buffer);
        }
    }

    /// Whether a batch can still be read from the buffer in which it was built.
    pub(crate) fn is_intact(&self, buffer: BufferId, batch: &Batch) -> bool {
        self.batch_sizes[buffer.0] <= batch.size()
    }
}

#[cfg(test)]
mod tests {
    use raft_log::batch::BatchBuilder;

    use super::*;

    fn batch(record_count: usize) -> Batch {
        let mut builder = BatchBuilder::data(0, 1, 1);
        for _ in 0..record_count {
            builder.append_value(&[1, 20, 0, 0]);
        }
        builder.finish()
    }

    #[test]
    fn reusing_a_buffer_for_a_longer_batch_invalidates_the_old_batch() {
        let mut pool = BufferPool::default();
        let first = pool.take();
        pool.record_batch_size(first, &batch(2));
        pool.release(first);
        assert_eq!(pool.take(), first);
        assert!(pool.is_intact(first, &batch(2)));
        pool.record_batch_size(first, &batch(1));
        assert!(pool.is_intact(first, &batch(2)));
        pool.record_batch_size(first, &batch(3));
        assert!(!pool.is_intact(first, &batch(2)));
        assert_ne!(pool.take(), first);
    }

    #[test]
    fn writing_a_snapshot_reorders_the_free_buffers() {
        use BufferStep::{Built, Released, Taken};
        let mut pool = BufferPool::default();
        let (header, data, footer) = (0, 1, 2);
        let built = |batch, bytes| Built { batch, bytes };
        pool.replay_snapshot_writer_steps(&[
            Taken(header),
            built(header, 90),
            Taken(data),
            Released(header),
            Taken(footer),
            built(data, 200),
            built(footer, 80),
            Released(data),
            Released(footer),
        ]);
        // The footer was built in the buffer that the header had used.
        let (first, second) = (pool.take(), pool.take());
        assert!(!pool.is_intact(first, &batch(2)));
        assert!(pool.is_intact(second, &batch(2)));
        assert_eq!(pool.batch_sizes.len(), 2);
    }
}
