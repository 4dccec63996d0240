//! Aligns the records of Kafka's recorded log with those of the simulated log, like a diff.

use super::log::Entry;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DiffOp {
    /// The indexes of a recorded and a simulated record that correspond. The two records may differ.
    Both(usize, usize),
    /// The index of a record that only the recording has.
    OnlyRecorded(usize),
    /// An extra simulated record: (index of the next recorded record, index of the simulated record).
    OnlySimulated(usize, usize),
}

/// Maximum number of records that are skipped to resynchronize the logs.
const MAX_SKIPPED: usize = 12;
/// Number of consecutive matching records that are required to resynchronize the logs.
const RESYNC_MATCHES: usize = 3;

pub(super) fn entries_match(entry: &Entry, other: &Entry) -> bool {
    entry.record == other.record && entry.epoch_rank == other.epoch_rank
}

/// Aligns both logs. After a difference, skips as few records as possible until the logs match again.
pub(super) fn align(recorded: &[Entry], simulated: &[Entry]) -> Vec<DiffOp> {
    let mut ops = Vec::new();
    let (mut recorded_index, mut simulated_index) = (0, 0);
    while recorded_index < recorded.len() || simulated_index < simulated.len() {
        if let (Some(entry), Some(other)) =
            (recorded.get(recorded_index), simulated.get(simulated_index))
            && entries_match(entry, other)
        {
            ops.push(DiffOp::Both(recorded_index, simulated_index));
            (recorded_index, simulated_index) = (recorded_index + 1, simulated_index + 1);
            continue;
        }
        let is_in_sync = |recorded_index: usize, simulated_index: usize| {
            let (recorded_tail, simulated_tail) = (
                &recorded[recorded_index.min(recorded.len())..],
                &simulated[simulated_index.min(simulated.len())..],
            );
            let pairs = recorded_tail.iter().zip(simulated_tail);
            let both_or_neither_ended = recorded_tail.is_empty() == simulated_tail.is_empty();
            both_or_neither_ended
                && pairs
                    .take(RESYNC_MATCHES)
                    .all(|(entry, other)| entries_match(entry, other))
        };
        let skips = (1..=MAX_SKIPPED)
            .flat_map(|total| (0..=total).map(move |skipped| (skipped, total - skipped)));
        let skip = skips.into_iter().find(|(recorded_skip, simulated_skip)| {
            is_in_sync(
                recorded_index + recorded_skip,
                simulated_index + simulated_skip,
            )
        });
        match skip {
            Some((recorded_skip, simulated_skip)) => {
                ops.extend(
                    (0..recorded_skip).map(|index| DiffOp::OnlyRecorded(recorded_index + index)),
                );
                ops.extend(
                    (0..simulated_skip).map(|index| {
                        DiffOp::OnlySimulated(recorded_index, simulated_index + index)
                    }),
                );
                (recorded_index, simulated_index) = (
                    recorded_index + recorded_skip,
                    simulated_index + simulated_skip,
                );
            }
            None if recorded_index < recorded.len() && simulated_index < simulated.len() => {
                ops.push(DiffOp::Both(recorded_index, simulated_index));
                (recorded_index, simulated_index) = (recorded_index + 1, simulated_index + 1);
            }
            None if recorded_index < recorded.len() => {
                ops.push(DiffOp::OnlyRecorded(recorded_index));
                recorded_index += 1;
            }
            None => {
                ops.push(DiffOp::OnlySimulated(recorded_index, simulated_index));
                simulated_index += 1;
            }
        }
    }
    ops
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn log(names: &str) -> Vec<Entry> {
        let entry = |(offset, name): (usize, char)| Entry {
            raw_offset: offset as i64,
            offset: offset as i64,
            epoch_rank: 1,
            record: json!(name.to_string()),
        };
        names.chars().enumerate().map(entry).collect()
    }

    #[test]
    fn records_of_only_one_log_are_found() {
        assert_eq!(
            align(&log("abcdefg"), &log("abdefg"))[2..4],
            [DiffOp::OnlyRecorded(2), DiffOp::Both(3, 2)]
        );
        assert_eq!(
            align(&log("abc"), &log("abcx")),
            [
                DiffOp::Both(0, 0),
                DiffOp::Both(1, 1),
                DiffOp::Both(2, 2),
                DiffOp::OnlySimulated(3, 3)
            ]
        );
        let ops = align(&log("abcdef"), &log("abxyzdef"));
        assert_eq!(
            ops[2..4],
            [DiffOp::OnlyRecorded(2), DiffOp::OnlySimulated(2, 2)]
        );
        assert_eq!(align(&log(""), &log("")), []);
    }
}
