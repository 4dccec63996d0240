//! Pure functions that compute majorities and the high watermark.

pub(crate) fn majority(voter_count: usize) -> usize {
    voter_count / 2 + 1
}

/// The entry of `ends` with the largest offset that a majority of voters has reached. An entry is `None` if its voter has not
/// reported an end offset, and the result is `None` if no majority has reported one. Ties are broken by input order.
///
/// Source: `maybeUpdateHighWatermark` in `4.4:raft/…/LeaderState.java`.
pub(crate) fn replicated_to_majority<T: Copy>(
    ends: &mut [Option<T>],
    offset: impl Fn(T) -> i64,
) -> Option<T> {
    ends.sort_by_key(|end| std::cmp::Reverse(end.map(&offset)));
    ends.get(ends.len() / 2).copied().flatten()
}

/// The new high watermark, given the offset that a majority has reached; `None` if it does not advance.
///
/// A leader must first commit a record of its own epoch before it reports older records as committed (KIP-595). An
/// offset that does not pass the start of the epoch therefore has no effect. An offset below `current`, which can occur only after
/// a change of the voter set, is ignored.
pub(crate) fn next_high_watermark(
    majority_offset: Option<i64>,
    current: Option<i64>,
    epoch_start_offset: i64,
) -> Option<i64> {
    majority_offset.filter(|offset| *offset > epoch_start_offset && Some(*offset) > current)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// A reference for `replicated_to_majority` that counts the voters for each offset.
    fn naive_majority_offset(end_offsets: &[Option<i64>]) -> Option<i64> {
        (0..=50).rev().find(|offset| {
            end_offsets
                .iter()
                .filter(|end| end.is_some_and(|end| end >= *offset))
                .count()
                >= majority(end_offsets.len())
        })
    }

    proptest! {
        #[test]
        fn matches_a_naive_count(ends in proptest::collection::vec(proptest::option::of(0..50_i64), 1..8)) {
            let expected = naive_majority_offset(&ends);
            let mut ends = ends;
            prop_assert_eq!(replicated_to_majority(&mut ends, |end| end), expected);
        }

        #[test]
        fn two_majorities_share_a_voter(voters in 1_usize..20) {
            prop_assert!(majority(voters) * 2 > voters);
            prop_assert!((majority(voters) - 1) * 2 <= voters);
        }

        #[test]
        fn the_high_watermark_is_monotonic_and_in_the_current_epoch(
            offsets in proptest::collection::vec(proptest::option::of(0..50_i64), 0..30), start in 0..20_i64,
        ) {
            let mut current = None;
            for majority_offset in offsets {
                if let Some(next) = next_high_watermark(majority_offset, current, start) {
                    prop_assert!(current.is_none_or(|hw| next > hw) && next > start);
                    current = Some(next);
                }
            }
        }
    }
}
