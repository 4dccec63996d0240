//! [`SegmentIndex`]: indexes a segment file that several simulations share, so that its batches are validated only once.

use std::sync::OnceLock;

use bytes::Bytes;
use disk::Memo;

use super::{Batch, Checksum, read_batches, read_batches_with};

/// Number of batches per index entry. The index is sparse, because a segment can hold 15 million batches.
const CHUNK_BATCHES: usize = 64;

/// A sparse index of the batches at the start of a file that are valid and have ascending offsets.
pub(super) struct SegmentIndex {
    /// The indexed part of the file.
    pub(super) content: Bytes,
    /// The number of indexed batches.
    pub(super) len: usize,
    chunks: Vec<Chunk>,
    /// The indexes of the batches that begin a leader epoch.
    pub(super) epoch_starts: Vec<usize>,
    /// A cache for values that callers compute from the indexed batches.
    pub(super) memo: Memo,
}

/// Up to [`CHUNK_BATCHES`] consecutive batches, which are parsed on first use.
struct Chunk {
    position: usize,
    base_offset: i64,
    batches: OnceLock<Box<[Batch]>>,
}

impl SegmentIndex {
    pub(super) fn build(content: &Bytes) -> Self {
        let (mut chunks, mut epoch_starts) = (Vec::new(), Vec::new());
        let (mut len, mut position, mut next_offset, mut epoch) = (0, 0, 0, None);
        for batch in read_batches("", content, 0).map_while(Result::ok) {
            let base_offset = batch.base_offset();
            if base_offset < next_offset || batch.next_offset() <= base_offset {
                break;
            }
            if len % CHUNK_BATCHES == 0 {
                chunks.push(Chunk {
                    position,
                    base_offset,
                    batches: OnceLock::new(),
                });
            }
            if epoch.replace(batch.leader_epoch()) != epoch {
                epoch_starts.push(len);
            }
            len += 1;
            position += batch.size();
            next_offset = batch.next_offset();
        }
        SegmentIndex {
            content: content.slice(..position),
            len,
            chunks,
            epoch_starts,
            memo: Memo::default(),
        }
    }

    /// Parses the batches from byte `position` on, without caching them.
    pub(super) fn scan(&self, position: usize) -> impl Iterator<Item = Batch> + use<> {
        read_batches_with("", &self.content, position as u64, Checksum::Ignore)
            .map_while(Result::ok)
    }

    fn chunk(&self, number: usize) -> &[Batch] {
        let chunk = &self.chunks[number];
        chunk
            .batches
            .get_or_init(|| self.scan(chunk.position).take(CHUNK_BATCHES).collect())
    }

    pub(super) fn batch(&self, index: usize) -> &Batch {
        &self.chunk(index / CHUNK_BATCHES)[index % CHUNK_BATCHES]
    }

    /// The byte position of a batch, or the end of the last batch if `index` is `len`.
    pub(super) fn position(&self, index: usize) -> usize {
        if index == self.len {
            self.content.len()
        } else {
            self.position_of(self.batch(index))
        }
    }

    fn position_of(&self, batch: &Batch) -> usize {
        batch.bytes().as_ptr().addr() - self.content.as_ptr().addr()
    }

    /// The index of the first batch that ends at or after `offset`; `len` if there is none.
    pub(super) fn index_at(&self, offset: i64) -> usize {
        self.partition_point_by_chunk(
            |chunk| chunk.base_offset <= offset,
            |batch| batch.last_offset() < offset,
        )
    }

    /// The number of whole batches in the first `size` bytes.
    pub(super) fn count_within(&self, size: usize) -> usize {
        self.partition_point_by_chunk(
            |chunk| chunk.position <= size,
            |batch| self.position_of(batch) + batch.size() <= size,
        )
    }

    /// The number of leading batches that satisfy `batch_precedes`. Only the last chunk that satisfies `chunk_precedes` is searched.
    fn partition_point_by_chunk(
        &self,
        chunk_precedes: impl Fn(&Chunk) -> bool,
        batch_precedes: impl Fn(&Batch) -> bool,
    ) -> usize {
        let last = self.chunks.partition_point(chunk_precedes).checked_sub(1);
        last.map_or(0, |last| {
            last * CHUNK_BATCHES + self.chunk(last).partition_point(batch_precedes)
        })
    }
}
