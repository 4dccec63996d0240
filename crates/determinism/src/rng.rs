use std::convert::Infallible;

use rand_core::{SeedableRng, TryRng};
use rand_xoshiro::Xoshiro256PlusPlus;

/// The random number generator of a run: xoshiro256++ with named streams. It implements the traits of `rand`.
///
/// Each purpose has its own stream, so that drawing an extra number from one stream does not affect the others. The run of a
/// stored scenario depends on every bit of [`Self::below`], [`Self::shuffle`] and [`Self::fork`]. They are defined here, because
/// `rand` may change its own sampling in any minor release.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rng(Xoshiro256PlusPlus);

impl TryRng for Rng {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        self.0.try_next_u32()
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        self.0.try_next_u64()
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        self.0.try_fill_bytes(bytes)
    }
}

impl Rng {
    /// The state of xoshiro256++, from which another implementation can continue this stream.
    #[doc(hidden)]
    pub fn state(&self) -> [u64; 4] {
        rand_core::utils::read_words(&self.0.state())
    }

    /// The main stream of a run with this seed.
    pub fn from_seed(seed: u64) -> Self {
        Rng(Xoshiro256PlusPlus::seed_from_u64(seed))
    }

    /// A separate stream for one purpose. It depends on the current state of this stream and on `label`. The call
    /// draws no number from this stream.
    #[must_use]
    pub fn fork(&self, label: &str) -> Rng {
        let state = self.state();
        let mut s = state[0] ^ state[2].rotate_left(17);
        for byte in label.bytes() {
            s = (s ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
            s ^= s >> 29;
        }
        Rng::from_seed(s)
    }

    pub fn next_u64(&mut self) -> u64 {
        rand_core::Rng::next_u64(self)
    }

    /// A uniformly distributed value in `0..bound`; 0 if `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        if bound == 0 {
            return 0;
        }
        let reject_above = u64::MAX - (u64::MAX % bound + 1) % bound;
        loop {
            let x = self.next_u64();
            if x <= reject_above {
                return x % bound;
            }
        }
    }

    /// A value in `low..high`; `low` if the range is empty.
    pub fn range(&mut self, low: u64, high: u64) -> u64 {
        low + self.below(high.saturating_sub(low))
    }

    /// True with the probability `numerator` / `denominator`.
    pub fn chance(&mut self, numerator: u64, denominator: u64) -> bool {
        self.below(denominator) < numerator
    }

    /// A random element of `items`; `None` if the list is empty.
    pub fn pick<'a, T>(&mut self, items: &'a [T]) -> Option<&'a T> {
        items.get(self.below(items.len() as u64) as usize)
    }

    /// Shuffles the items with the Fisher-Yates algorithm.
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for i in (1..items.len()).rev() {
            items.swap(i, self.below(i as u64 + 1) as usize);
        }
    }

    pub fn bytes16(&mut self) -> [u8; 16] {
        let mut out = [0; 16];
        out[..8].copy_from_slice(&self.next_u64().to_be_bytes());
        out[8..].copy_from_slice(&self.next_u64().to_be_bytes());
        out
    }
}

#[cfg(test)]
mod tests {
    use super::Rng;

    /// Stored scenarios keep their runs only while these numbers stay.
    #[test]
    fn the_draws_of_a_seed_are_fixed() {
        let mut rng = Rng::from_seed(42);
        assert_eq!(rng.next_u64(), 0xd076_4d4f_4476_689f);
        let mut rng = rng.fork("election");
        // The largest bound rejects half of all numbers.
        let bounds = [1_000, 7, (1 << 63) + 1, (1 << 63) + 1];
        let expected = [547, 2, 0x4058_dca0_5691_2a90, 0x1f29_b80a_3390_12f8];
        assert_eq!(bounds.map(|bound| rng.below(bound)), expected);
        let mut items = [0, 1, 2, 3, 4, 5];
        rng.shuffle(&mut items);
        assert_eq!(items, [1, 3, 0, 5, 2, 4]);
    }

    #[test]
    fn forks_differ_and_do_not_advance_the_parent() {
        let mut rng = Rng::from_seed(3);
        let before = rng.clone();
        assert_ne!(rng.fork("a").next_u64(), rng.fork("b").next_u64());
        assert_eq!(rng, before);
        let samples: Vec<u64> = (0..1000).map(|_| rng.range(5, 9)).collect();
        assert!(samples.iter().all(|x| (5..9).contains(x)) && (5..9).all(|x| samples.contains(&x)));
    }
}
