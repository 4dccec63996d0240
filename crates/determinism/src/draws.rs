use std::collections::VecDeque;

use crate::Rng;
use crate::java::JavaRandom;

/// A source of random numbers (*draws*) with the interface of `java.util.Random`.
///
/// A test harness can override the results of [`Draws::next_int`] with [`Draws::override_next`], and read them with [`Draws::take_log`].
#[derive(Clone, Debug)]
pub struct Draws {
    source: Source,
    overrides: VecDeque<i32>,
    log: Option<Vec<Draw>>,
}

/// One logged result of [`Draws::next_int`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Draw {
    /// The number is at least 0 and less than `bound`.
    pub bound: i32,
    pub value: i32,
}

#[derive(Clone, Debug)]
enum Source {
    Stream(Rng),
    Java(JavaRandom),
}

impl Draws {
    /// Takes its numbers from `rng`.
    pub fn from_rng(rng: Rng) -> Self {
        Draws {
            source: Source::Stream(rng),
            overrides: VecDeque::new(),
            log: None,
        }
    }

    /// The same numbers as `new java.util.Random(seed)`.
    pub fn from_java_seed(seed: i64) -> Self {
        Draws {
            source: Source::Java(JavaRandom::new(seed)),
            overrides: VecDeque::new(),
            log: None,
        }
    }

    /// Overrides the next results of [`Self::next_int`]. Each value is reduced modulo the bound of its call.
    pub fn override_next(&mut self, values: impl IntoIterator<Item = i32>) {
        self.overrides.extend(values);
    }

    /// Removes and returns the overrides that were not consumed.
    pub fn take_unused_overrides(&mut self) -> Vec<i32> {
        self.overrides.drain(..).collect()
    }

    /// Starts logging the results of [`Self::next_int`].
    pub fn enable_log(&mut self) {
        self.log.get_or_insert_with(Vec::new);
    }

    /// Removes and returns the numbers that were logged since the last call.
    pub fn take_log(&mut self) -> Vec<Draw> {
        self.log.as_mut().map_or_default(std::mem::take)
    }

    /// A number of at least 0 and less than `bound`, like `Random.nextInt(bound)`.
    pub fn next_int(&mut self, bound: i32) -> i32 {
        let generated = match &mut self.source {
            Source::Stream(rng) => rng.below(bound as u64) as i32,
            Source::Java(random) => random.next_int(bound),
        };
        let value = self
            .overrides
            .pop_front()
            .map_or(generated, |forced| forced.rem_euclid(bound));
        if let Some(log) = &mut self.log {
            log.push(Draw { bound, value });
        }
        value
    }

    /// A number in `origin..bound`, like `Random.nextInt(origin, bound)`. It cannot be overridden and is not logged.
    pub fn next_int_between(&mut self, origin: i32, bound: i32) -> i32 {
        match &mut self.source {
            Source::Stream(rng) => rng.range(origin as u64, bound as u64) as i32,
            Source::Java(random) => random.next_int_between(origin, bound),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Draws;

    /// The numbers that `new java.util.Random(…)` of Java 17 generates with the seeds 42 and 7.
    #[test]
    fn matches_java_util_random() {
        let mut draws = Draws::from_java_seed(42);
        let values: Vec<i32> = (0..5).map(|_| draws.next_int(100)).collect();
        assert_eq!(values, [30, 63, 48, 84, 70]);
        let mut draws = Draws::from_java_seed(7);
        let mut next_triple = || {
            let ranged = (draws.next_int_between(1, 9), draws.next_int_between(1, 20));
            (ranged.0, ranged.1, draws.next_int(1024))
        };
        assert_eq!(
            [next_triple(), next_triple(), next_triple()],
            [(2, 13, 767), (2, 3, 502), (2, 12, 725)]
        );
    }

    #[test]
    fn overrides_come_first_and_are_logged() {
        let mut draws = Draws::from_java_seed(1);
        draws.enable_log();
        draws.override_next([1003, -1]);
        assert_eq!((draws.next_int(1000), draws.next_int(1000)), (3, 999));
        assert_eq!(draws.take_log().len(), 2);
        assert!(draws.take_log().is_empty());
    }
}
