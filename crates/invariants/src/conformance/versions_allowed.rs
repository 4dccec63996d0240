//! FEAT-2: records and raft requests use only the versions that are allowed.

use std::collections::BTreeMap;

use raft_log::batch::Batch;
use records::control::ControlRecord;
use records::feature::{FeatureTable, METADATA_VERSION, MetadataVersion, ReleaseLine};
use records::metadata::{MetadataRecord, VersionedRecord, record_version_for};

use crate::content::custom_builds_for_version;
use crate::transactional::Transactional;
use crate::{Breach, Check, Checker, Context, Coverage, Observed, Skip};

/// Checks record versions against metadata.version, voter sets against kraft.version, and request versions against the receiver.
#[derive(Clone, Debug, Default)]
pub(crate) struct VersionsAllowed {
    /// The last committed level of each feature.
    levels: Transactional<BTreeMap<String, i16>>,
    kraft_version: i16,
}

impl Checker for VersionsAllowed {
    const CHECK: Check = Check {
        id: "FEAT-2",
        statement: "Every written record has a version that the finalized metadata.version and kraft.version allow, and every \
            raft request has a version that its receiver supports.",
        details: "",
        source: "KIP-584; KIP-853; 4.4:server-common/src/main/java/org/apache/kafka/server/common/MetadataVersion.java",
        input: "a committed record or a raft request",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, event: &Observed<'_>) -> Result<(), Breach> {
        match *event {
            Observed::Committed(batch) if batch.is_control() => self.check_control_batch(cx, batch),
            Observed::Committed(batch) => {
                let is_level_unknown = self.version().0 == 0 && !cx.logs.begins_at_zero();
                cx.excuse_if(is_level_unknown, Skip::UnknownBeginning);
                batch
                    .with_offsets()
                    .try_for_each(|(offset, record)| self.check_record(offset, record, cx.coverage))
            }
            Observed::Request {
                api,
                version,
                receiver,
            } => {
                cx.coverage.mark();
                let supported = receiver.raft.api_versions.versions(api.code());
                if supported.is_some_and(|range| range.contains(&version)) {
                    return Ok(());
                }
                Err(Breach::RequestVersion {
                    api,
                    version,
                    release: receiver.release,
                })
            }
            _ => Ok(()),
        }
    }
}

impl VersionsAllowed {
    /// The finalized metadata.version; 0 until it is known.
    fn version(&self) -> MetadataVersion {
        MetadataVersion(
            self.levels
                .current
                .get(METADATA_VERSION)
                .copied()
                .unwrap_or(0),
        )
    }

    fn check_control_batch(&mut self, cx: &mut Context<'_>, batch: &Batch) -> Result<(), Breach> {
        for record in batch.shared_control_records().unwrap_or_default().iter() {
            match record {
                ControlRecord::KRaftVersion(version) => self.kraft_version = version.kraft_version,
                // If the log begins at a later offset, the level may have been set before.
                ControlRecord::KRaftVoters(_)
                    if self.kraft_version == 0
                        && !cx.excuse_if(!cx.logs.begins_at_zero(), Skip::UnknownBeginning) =>
                {
                    cx.coverage.mark();
                    return Err(Breach::VotersAtLevelZero {
                        offset: batch.last_offset(),
                    });
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Whether a custom Kafka build may write a record version that it introduced. This requires a finalized level that its base release
    /// does not support, which ensures that no node still runs that release.
    fn allows_build_version(&self, record: &VersionedRecord) -> bool {
        let version = self.version();
        custom_builds_for_version(record).any(|build| {
            let since = build
                .record(record.record.api_key(), record.version)
                .and_then(|new| new.since);
            let base_features = FeatureTable::for_line(build.features.line);
            let has_new_feature = self.levels.current.iter().any(|(name, level)| {
                name != METADATA_VERSION
                    && *level
                        > base_features
                            .feature(name)
                            .map_or(0, |feature| feature.latest_production)
            });
            (has_new_feature || !base_features.is_production(version))
                && since.is_none_or(|since| since <= version)
        })
    }

    fn check_record(
        &mut self,
        offset: i64,
        record: &VersionedRecord,
        coverage: &mut Coverage,
    ) -> Result<(), Breach> {
        let version = self.version();
        if version.0 > 0 && record.as_opaque().is_none() {
            let kind = record.record.kind();
            let max_record_version = |version| {
                ReleaseLine::ALL
                    .into_iter()
                    // Skip the unstable levels of Kafka 3.7 and 3.8, whose numbers later releases reused with other meanings.
                    .filter(|line| {
                        *line >= ReleaseLine::V3_9
                            || version <= FeatureTable::for_line(*line).latest_production
                    })
                    .filter_map(move |line| record_version_for(line, kind, version))
                    .max()
            };
            let is_ever_written = max_record_version(MetadataVersion(i16::MAX)).is_some();
            let max = max_record_version(version);
            coverage.mark_if(is_ever_written);
            if max.is_none_or(|max| record.version > max)
                && !self.allows_build_version(record)
                && !coverage.excuse_if(!is_ever_written, Skip::RetiredRecord)
            {
                return Err(Breach::RecordVersion {
                    record: kind.name(),
                    version: record.version,
                    offset,
                    level: version.0,
                    max,
                });
            }
        }
        self.levels.apply_marker(&record.record);
        if let MetadataRecord::FeatureLevel(feature) = &record.record {
            self.levels
                .current
                .insert(feature.name.clone(), feature.feature_level);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{Coverage, Observed, VersionsAllowed};
    use crate::test_harness::Harness;
    use crate::testing::{abort, begin, metadata_version, no_op, voters};

    #[test]
    fn a_record_that_needs_a_newer_metadata_version_is_rejected() {
        for (level, is_valid) in [(13, true), (12, false)] {
            let records = [metadata_version(level), no_op(), begin()];
            let result = Harness::<VersionsAllowed>::default().commit(&[(1, &records)]);
            assert_eq!(
                result.is_ok(),
                is_valid,
                "transactions came with level 13: {result:?}"
            );
        }
    }

    #[test]
    fn an_abort_reverts_the_feature_levels() {
        let (mut checker, mut coverage) = (VersionsAllowed::default(), Coverage::default());
        for record in [begin(), image::feature_record("group.version", 9), abort()] {
            checker.check_record(0, &record, &mut coverage).unwrap();
        }
        assert!(checker.levels.current.is_empty());
    }

    #[test]
    fn a_voter_set_at_kraft_version_0_is_rejected() {
        let mut harness = Harness::<VersionsAllowed>::default();
        harness.append(1, &voters(0, 1, &[1]));
        harness.reject(1, Observed::HighWatermark(1));
    }

    #[test]
    fn a_pre_vote_needs_a_receiver_that_supports_it() {
        use releases::Release;
        for (release, is_valid) in [(Release::V4_0_2, true), (Release::V3_9_2, false)] {
            let request = Observed::Request {
                api: raft::message::ApiKey::Vote,
                version: 2,
                receiver: &release.rules(),
            };
            assert_eq!(
                Harness::<VersionsAllowed>::default()
                    .observe(1, request)
                    .is_ok(),
                is_valid
            );
        }
    }
}
