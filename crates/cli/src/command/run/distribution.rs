//! The distribution of one measurement over many runs.

use std::collections::BTreeMap;

/// Measured values, and failures to measure one. A failure ranks above every value, so that it cannot improve a figure.
#[derive(Clone, Debug, Default)]
pub(super) struct Distribution {
    /// How often each value occurred.
    counts: BTreeMap<u64, u64>,
    pub(super) failed: u64,
}

impl Distribution {
    pub(super) fn add(&mut self, value: Option<u64>) {
        match value {
            Some(value) => *self.counts.entry(value).or_default() += 1,
            None => self.failed += 1,
        }
    }

    /// The number of measurements, including the failed ones.
    pub(super) fn count(&self) -> u64 {
        self.counts.values().sum::<u64>() + self.failed
    }

    /// The minimum, the median, the 99th percentile and the maximum; `None` where that rank is a failure.
    pub(super) fn figures(&self) -> [Option<u64>; 4] {
        [0, 50, 99, 100].map(|percent| self.percentile(percent))
    }

    /// Uses the nearest rank, so the result is a value that some run had.
    fn percentile(&self, percent: u64) -> Option<u64> {
        let rank = (self.count() * percent).div_ceil(100);
        let mut seen = 0;
        self.counts.iter().find_map(|(value, count)| {
            seen += count;
            (seen >= rank).then_some(*value)
        })
    }

    /// At most `max_bins` equally wide bins from the minimum on, each as its lowest value, its highest value and its count.
    pub(super) fn histogram(&self, max_bins: u64) -> Vec<(u64, u64, u64)> {
        let mut values = self.counts.keys().copied();
        let Some(min) = values.next() else {
            return Vec::new();
        };
        let max = values.next_back().unwrap_or(min);
        let width = (max - min) / max_bins + 1;
        let bin = |index| {
            let low = min + index * width;
            let high = max.min(low + width - 1);
            let counts = self.counts.range(low..=high).map(|(_, count)| count);
            (low, high, counts.sum())
        };
        (0..=(max - min) / width).map(bin).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(values: impl IntoIterator<Item = u64>, failed: u64) -> Distribution {
        let mut distribution = Distribution::default();
        let failures = (0..failed).map(|_| None);
        for value in values.into_iter().map(Some).chain(failures) {
            distribution.add(value);
        }
        distribution
    }

    #[test]
    fn figures_are_nearest_ranks() {
        assert_eq!(
            of((1..=200).rev(), 0).figures(),
            [1, 100, 198, 200].map(Some)
        );
        assert_eq!(of([7, 7, 9], 0).figures(), [7, 7, 9, 9].map(Some));
        assert_eq!(of([], 0).figures(), [None; 4]);
    }

    #[test]
    fn failures_rank_above_all_values() {
        assert_eq!(of(1..=99, 1).figures(), [Some(1), Some(50), Some(99), None]);
        assert_eq!(of([1, 2], 3).figures(), [Some(1), None, None, None]);
        assert_eq!(of([], 1).figures(), [None; 4]);
    }

    #[test]
    fn a_histogram_has_each_value_once() {
        assert_eq!(of([5, 5], 1).histogram(4), [(5, 5, 2)]);
        assert_eq!(
            of([1, 3, 3], 0).histogram(4),
            [(1, 1, 1), (2, 2, 0), (3, 3, 2)]
        );
        assert_eq!(
            of(10..=18, 0).histogram(4),
            [(10, 12, 3), (13, 15, 3), (16, 18, 3)]
        );
        assert_eq!(of([], 2).histogram(4), []);
    }
}
