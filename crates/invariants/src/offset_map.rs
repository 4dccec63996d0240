use std::ops::Range;

use raft_log::batch::partition_point_near_end;

/// A run-length encoded map from log offsets to values.
#[derive(Clone, Debug, Default)]
pub(super) struct OffsetMap<T>(Vec<(Range<i64>, T)>);

impl<T: Copy + PartialEq> OffsetMap<T> {
    /// Maps `offsets` to `value`. Ranges must be pushed in ascending order.
    pub(super) fn push(&mut self, offsets: Range<i64>, value: T) {
        match self.0.last_mut() {
            Some((run, last_value)) if (run.end, *last_value) == (offsets.start, value) => {
                run.end = offsets.end;
            }
            _ => self.0.push((offsets, value)),
        }
    }

    pub(super) fn at(&self, offset: i64) -> Option<T> {
        let (run, value) = self.0.get(partition_point_near_end(&self.0, |(run, _)| {
            run.end <= offset
        }))?;
        run.contains(&offset).then_some(*value)
    }
}
