//! Aligns the records of Kafka's recorded log (`theirs`) with those of the simulated log (`ours`), like a diff.

use super::log::Entry;

/// One step through two logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// The indexes of a recorded and a simulated record that correspond. The two records may differ.
    Both(usize, usize),
    /// Only the recording has this record.
    OnlyRecorded(usize),
    /// An extra simulated record: (index of the next recorded record, index of the simulated record).
    OnlySimulated(usize, usize),
}

/// Maximum number of records that are skipped to resynchronize the logs.
const MAX_SKIPPED: usize = 12;
/// Number of equal records that are required to resynchronize the logs.
const RESYNC_MATCHES: usize = 3;

/// Whether two records are equal and their epochs have the same number.
pub(super) fn entries_match(entry: &Entry, other: &Entry) -> bool {
    entry.record == other.record && entry.epoch == other.epoch
}

/// Aligns both logs. After a difference, skips as few records as possible until the logs match again.
pub(super) fn align(theirs: &[Entry], ours: &[Entry]) -> Vec<Step> {
    let mut steps = Vec::new();
    let (mut their_index, mut our_index) = (0, 0);
    while their_index < theirs.len() || our_index < ours.len() {
        if let (Some(entry), Some(other)) = (theirs.get(their_index), ours.get(our_index))
            && entries_match(entry, other)
        {
            steps.push(Step::Both(their_index, our_index));
            (their_index, our_index) = (their_index + 1, our_index + 1);
            continue;
        }
        let is_in_sync = |their_index: usize, our_index: usize| {
            let (rest, other) = (
                &theirs[their_index.min(theirs.len())..],
                &ours[our_index.min(ours.len())..],
            );
            let pairs = rest.iter().zip(other).take(RESYNC_MATCHES);
            let end_together = rest.is_empty() == other.is_empty();
            end_together
                && pairs
                    .into_iter()
                    .all(|(entry, other)| entries_match(entry, other))
        };
        let skips = (1..=MAX_SKIPPED)
            .flat_map(|sum| (0..=sum).map(move |skipped| (skipped, sum - skipped)));
        let skip = skips.into_iter().find(|(their_skip, our_skip)| {
            is_in_sync(their_index + their_skip, our_index + our_skip)
        });
        match skip {
            Some((their_skip, our_skip)) => {
                steps.extend((0..their_skip).map(|index| Step::OnlyRecorded(their_index + index)));
                steps.extend(
                    (0..our_skip).map(|index| Step::OnlySimulated(their_index, our_index + index)),
                );
                (their_index, our_index) = (their_index + their_skip, our_index + our_skip);
            }
            None if their_index < theirs.len() && our_index < ours.len() => {
                steps.push(Step::Both(their_index, our_index));
                (their_index, our_index) = (their_index + 1, our_index + 1);
            }
            None if their_index < theirs.len() => {
                steps.push(Step::OnlyRecorded(their_index));
                their_index += 1;
            }
            None => {
                steps.push(Step::OnlySimulated(their_index, our_index));
                our_index += 1;
            }
        }
    }
    steps
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn log(names: &str) -> Vec<Entry> {
        let entry = |(offset, name): (usize, char)| Entry {
            raw_offset: offset as i64,
            offset: offset as i64,
            epoch: 1,
            record: json!(name.to_string()),
        };
        names.chars().enumerate().map(entry).collect()
    }

    #[test]
    fn records_of_only_one_log_are_found() {
        assert_eq!(
            align(&log("abcdefg"), &log("abdefg"))[2..4],
            [Step::OnlyRecorded(2), Step::Both(3, 2)]
        );
        assert_eq!(
            align(&log("abc"), &log("abcx")),
            [
                Step::Both(0, 0),
                Step::Both(1, 1),
                Step::Both(2, 2),
                Step::OnlySimulated(3, 3)
            ]
        );
        let other = align(&log("abcdef"), &log("abxyzdef"));
        assert_eq!(
            other[2..4],
            [Step::OnlyRecorded(2), Step::OnlySimulated(2, 2)]
        );
        assert_eq!(align(&log(""), &log("")), []);
    }
}
