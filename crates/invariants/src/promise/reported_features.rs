//! FEAT-1: the finalized features that a node reports match the committed log.

use std::collections::BTreeMap;

use records::feature::KRAFT_VERSION;
use records::metadata::MetadataRecord;

use super::{Check, Fact, Promise};
use crate::transactional::Transactional;
use crate::{Breach, CommittedBatch, Context};

type Levels = BTreeMap<String, i16>;

/// The finalized features in a response must be those of the committed log up to some offset. A node that does not know them yet must
/// report no levels.
///
/// kraft.version is not checked, because Kafka reports it before it is committed (`kraftVersion` in
/// `4.4:raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java`).
#[derive(Clone, Debug, Default)]
pub(crate) struct ReportedFeatures {
    levels: Transactional<Levels>,
    /// Each change, with its offset and the levels after it.
    history: Vec<(i64, Levels)>,
    /// The offset of the first replayed record. It is above 0 if the beginning of the log is unknown.
    first_offset: i64,
}

impl Promise for ReportedFeatures {
    const CHECK: Check = Check {
        id: "FEAT-1",
        statement: "The finalized features that a client sees are those of the committed log up to some offset; a node that does \
            not know them says so.",
        details: "On a real node, it runs for each response with features.",
        source: "KIP-584; KAFKA-19964",
        input: "a node that reports its finalized features",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::Committed(batch) => self.replay_batch(batch),
            // A node reported its finalized features to a client. Their `epoch` is a log offset, or `None` before it has metadata.
            Fact::FeaturesReported { epoch, levels } => {
                // The levels before the log are those of its snapshot. SNAP-3 records the skip for a node that is behind it.
                let initial = cx.logs.initial_levels();
                if let Some((first_offset, levels)) =
                    initial.filter(|(offset, _)| *offset != self.first_offset)
                {
                    self.restart(*first_offset, levels, cx.logs.committed());
                }
                let is_known = |offset| {
                    cx.logs.begins_at_zero()
                        || (initial.is_some() && offset >= self.first_offset - 1)
                };
                if epoch.is_none_or(is_known) {
                    cx.coverage.mark();
                    return self.check_levels(epoch, levels);
                }
            }
            _ => {}
        }
        Ok(())
    }
}

impl ReportedFeatures {
    fn restart(&mut self, first_offset: i64, levels: &Levels, committed: &[CommittedBatch]) {
        *self = ReportedFeatures {
            levels: Transactional::new(levels.clone()),
            history: vec![(first_offset - 1, levels.clone())],
            first_offset,
        };
        for batch in committed {
            self.replay_batch(batch);
        }
    }

    fn replay_batch(&mut self, batch: &CommittedBatch) {
        for (offset, record) in batch.with_offsets() {
            if offset >= self.first_offset {
                self.replay(offset, &record.record);
            }
        }
    }

    fn replay(&mut self, offset: i64, record: &MetadataRecord) {
        let levels = &mut self.levels;
        let has_changed = match record {
            MetadataRecord::FeatureLevel(record) if record.name != KRAFT_VERSION => {
                levels
                    .current
                    .insert(record.name.clone(), record.feature_level);
                levels.current.retain(|_, level| *level != 0);
                true
            }
            _ => {
                levels.apply_marker(record) == Some(true)
                    && matches!(record, MetadataRecord::EndTransaction(_))
            }
        };
        if has_changed && !levels.is_in_transaction() {
            self.history.push((offset, levels.current.clone()));
        }
    }

    fn check_levels(&self, epoch: Option<i64>, levels: &Levels) -> Result<(), Breach> {
        let Some(offset) = epoch else {
            return match levels.iter().next() {
                None => Ok(()),
                Some((name, level)) => Err(Breach::FeaturesGuessed {
                    name: name.clone(),
                    level: *level,
                }),
            };
        };
        let count = self
            .history
            .partition_point(|(change_offset, _)| *change_offset <= offset);
        let expected = count.checked_sub(1).map(|last| &self.history[last].1);
        if expected == Some(levels) {
            return Ok(());
        }
        let mut names = levels
            .keys()
            .chain(expected.into_iter().flat_map(Levels::keys));
        let difference = names.find_map(|name| {
            let found = levels.get(name).unwrap_or(&0);
            let expected = expected.and_then(|levels| levels.get(name)).unwrap_or(&0);
            (found != expected).then(|| format!("{name} is {found}, and not {expected}"))
        });
        Err(Breach::FeaturesDiffer { offset }.with_difference(difference))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::ReportedFeatures;
    use crate::Observed;
    use crate::test_harness::Harness;
    use crate::testing::{begin, end, metadata_version};

    fn check_report(epoch: Option<i64>, level: Option<i16>) -> Result<(), String> {
        let mut harness = Harness::<ReportedFeatures>::default();
        let log = [metadata_version(20), begin(), metadata_version(21), end()];
        harness.commit(&[(1, &log)]).unwrap();
        let levels = level.map(|level| ("metadata.version".to_owned(), level));
        let levels = &BTreeMap::from_iter(levels);
        harness.observe(1, Observed::features_reported(epoch, levels))
    }

    #[test]
    fn reported_features_must_be_empty_or_match_a_committed_prefix() {
        assert_eq!(check_report(None, None), Ok(()));
        assert_eq!(check_report(Some(0), Some(20)), Ok(()));
        assert_eq!(check_report(Some(2), Some(20)), Ok(()));
        assert_eq!(check_report(Some(3), Some(21)), Ok(()));
        for (epoch, level) in [
            (None, Some(7)),
            (Some(0), Some(21)),
            (Some(2), Some(21)),
            (Some(3), None),
        ] {
            assert!(check_report(epoch, level).is_err(), "{epoch:?} {level:?}");
        }
    }
}
