use std::cell::RefCell;

use crate::Digest;

const SLOTS: usize = 8192;
/// Longer inputs are not cached, because they rarely repeat and would waste memory.
const MAX_INPUT_BYTES: usize = 4096;

type Slot<V> = Option<(Box<[u8]>, V)>;

/// A fixed-size memoization cache for a pure function of bytes.
///
/// Simulated nodes decode the same bytes many times. A hit requires equal bytes, so sharing the cache between runs is deterministic.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct RecentResults<V>(RefCell<Vec<Slot<V>>>);

impl<V: Clone> RecentResults<V> {
    pub const fn new() -> Self {
        RecentResults(RefCell::new(Vec::new()))
    }

    /// Returns the cached result for `input`, or calls `compute`. Errors are not cached, so they may depend on more than the input.
    pub fn get_or_try_compute<E>(
        &self,
        input: &[u8],
        compute: impl FnOnce() -> Result<V, E>,
    ) -> Result<V, E> {
        if input.len() > MAX_INPUT_BYTES {
            return compute();
        }
        let mut digest = Digest::new();
        digest.write_bytes(input);
        let slot = digest.value() as usize % SLOTS;
        if let Some(Some((cached_input, result))) = self.0.borrow().get(slot)
            && **cached_input == *input
        {
            return Ok(result.clone());
        }
        let result = compute()?;
        let mut slots = self.0.borrow_mut();
        slots.resize_with(SLOTS, || None);
        slots[slot] = Some((input.into(), result.clone()));
        Ok(result)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_is_reused_only_for_equal_bytes() {
        let cache = RecentResults::new();
        assert_eq!(
            cache.get_or_try_compute(b"a", || Err::<u32, _>(())),
            Err(())
        );
        assert_eq!(cache.get_or_try_compute(b"a", || Ok::<_, ()>(1)), Ok(1));
        assert_eq!(cache.get_or_try_compute(b"a", || Ok::<_, ()>(2)), Ok(1));
        // More inputs than slots, so that some inputs collide.
        for number in (0..3 * SLOTS as u32).chain(0..3 * SLOTS as u32) {
            assert_eq!(
                cache.get_or_try_compute(&number.to_be_bytes(), || Ok::<_, ()>(number)),
                Ok(number)
            );
        }
    }
}
