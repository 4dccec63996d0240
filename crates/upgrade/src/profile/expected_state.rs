use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION, MetadataChange, MetadataVersion};
use releases::Release;
use releases::raft::KRaftVersionUpgrade;
use releases::storage::BootstrapFile;
use scenario::action::{QuorumKind, UpgradeType};

use super::path::Path;
use super::unsupported::UnsupportedOperation;
use rehearse::supported_range;
use rehearse::{NodeChanges, QuorumFacts, Step};

/// The expected state of a cluster after some steps, if Kafka behaves as documented.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExpectedState {
    /// The release that all nodes run.
    pub release: Release,
    pub facts: QuorumFacts,
    /// The newest release that formatted a directory, and the newest metadata.version used for formatting.
    newest_format: (Release, MetadataVersion),
    /// The voters whose directory was reformatted, so that they do not count toward a majority.
    wiped_voters: BTreeSet<NodeId>,
}

impl Path {
    /// The expected final state if every request succeeds, and the first operation on the path that Kafka's documentation does not
    /// support.
    pub fn expected_state(&self) -> (ExpectedState, Option<UnsupportedOperation>) {
        let mut state = ExpectedState::formatted(self);
        let mut unsupported = state.start(self.start.release).err();
        for entry in self.steps() {
            unsupported = unsupported.or(state.apply(&entry.step).err());
        }
        (state, unsupported)
    }

    /// Every unsupported operation on the path, with the number of its phase (0 is the initial start).
    pub(super) fn unsupported_operations(&self) -> Vec<(usize, UnsupportedOperation)> {
        let mut state = ExpectedState::formatted(self);
        let first = state.start(self.start.release);
        let phases =
            std::iter::once(first).chain(self.steps().iter().map(|entry| state.apply(&entry.step)));
        phases
            .enumerate()
            .filter_map(|(index, phase)| Some((index, phase.err()?)))
            .collect()
    }
}

impl ExpectedState {
    pub(super) fn formatted(path: &Path) -> Self {
        let table = path.tool.features();
        let version = path.metadata_version.unwrap_or(table.latest_production);
        let kraft_version = i16::from(path.quorum == QuorumKind::Dynamic);
        let levels = table
            .default_levels(version)
            .map(|(name, level)| (name.to_owned(), level));
        let mut features: BTreeMap<String, i16> = levels.collect();
        features.insert(KRAFT_VERSION.to_owned(), kraft_version);
        features.retain(|_, level| *level > 0);
        let nodes = path.nodes();
        ExpectedState {
            release: path.start.release,
            facts: QuorumFacts {
                metadata_version: Some(version.0),
                features,
                voters: nodes[..path.voters].to_vec(),
            },
            newest_format: (path.tool, version),
            wiped_voters: BTreeSet::new(),
        }
    }

    pub(super) fn has_wiped_voters(&self) -> bool {
        !self.wiped_voters.is_empty()
    }

    /// Switches all nodes to a release. The state changes even if the result is an error, as it does in [`Self::apply`].
    pub(super) fn start(&mut self, release: Release) -> Result<(), UnsupportedOperation> {
        self.release = release;
        let rules = release.rules();
        let (tool, formatted_version) = self.newest_format;
        let uses_zero_checkpoint = tool.rules().storage.bootstrap_file != BootstrapFile::LegacyFile;
        if uses_zero_checkpoint && release.base() < tool.base() {
            return Err(UnsupportedOperation::OlderThanTool);
        }
        if formatted_version > rules.features.latest_production
            || self.facts.unsupported_by(&rules).is_some()
        {
            return Err(UnsupportedOperation::UnknownLevel);
        }
        Ok(())
    }

    pub(super) fn apply(&mut self, step: &Step) -> Result<(), UnsupportedOperation> {
        match step {
            Step::Restart(changes, _) | Step::Roll(changes, _) => self.apply_changes(changes),
            Step::UpdateFeature {
                feature,
                level,
                change,
            } => self.update_feature(feature, *level, *change),
            Step::AddVoter(id) => {
                let is_voter = self.facts.voters.contains(id);
                if !is_voter {
                    self.facts.voters.push(*id);
                    self.facts.voters.sort_unstable();
                }
                self.check_voter_change(!is_voter)
            }
            Step::RemoveVoter(id) => {
                let is_possible = self.facts.voters.contains(id) && self.facts.voters.len() > 1;
                self.facts.voters.retain(|voter| voter != id);
                self.wiped_voters.remove(id);
                self.check_voter_change(is_possible)
            }
            Step::Stop(_)
            | Step::Start(..)
            | Step::UnregisterController(_)
            | Step::UnregisterBroker(_)
            | Step::Kill(_)
            | Step::RollBrokers(_)
            | Step::CreateTopic(..) => Ok(()),
            Step::Reformat(id) => self.reformat(*id),
        }
    }

    fn apply_changes(&mut self, changes: &NodeChanges) -> Result<(), UnsupportedOperation> {
        let releases: BTreeSet<Release> = changes.releases.values().copied().collect();
        let results = releases.into_iter().map(|release| self.start(release));
        results.fold(Ok(()), Result::and)
    }

    fn check_voter_change(&self, is_possible: bool) -> Result<(), UnsupportedOperation> {
        if self.facts.level(KRAFT_VERSION) == 0 {
            Err(UnsupportedOperation::StaticVoters)
        } else if !is_possible || self.is_majority_lost() {
            Err(UnsupportedOperation::ImpossibleVoters)
        } else {
            Ok(())
        }
    }

    fn is_majority_lost(&self) -> bool {
        let voters = self.facts.voters.len();
        voters - self.wiped_voters.len() <= voters / 2
    }

    fn reformat(&mut self, id: NodeId) -> Result<(), UnsupportedOperation> {
        let newest = self.release.rules().features.latest_production;
        let (tool, version) = self.newest_format;
        self.newest_format = (tool.max(self.release), version.max(newest));
        if !self.facts.voters.contains(&id) {
            return Ok(());
        }
        self.wiped_voters.insert(id);
        if self.is_majority_lost() {
            return Err(UnsupportedOperation::MajorityLost);
        }
        if self.facts.level(KRAFT_VERSION) == 0 {
            // A static voter has no directory id, so it is the same voter once it has caught up.
            self.wiped_voters.remove(&id);
        }
        Ok(())
    }

    fn update_feature(
        &mut self,
        feature: &str,
        level: i16,
        change: UpgradeType,
    ) -> Result<(), UnsupportedOperation> {
        let old_level = if feature == METADATA_VERSION {
            self.facts.metadata_version.replace(level).unwrap_or(0)
        } else {
            let previous = self.facts.features.insert(feature.to_owned(), level);
            self.facts.features.retain(|_, level| *level > 0);
            previous.unwrap_or(0)
        };
        let rules = self.release.rules();
        if !supported_range(feature, &rules).is_some_and(|range| range.contains(level)) {
            return Err(UnsupportedOperation::UnsupportedLevel);
        }
        if feature == KRAFT_VERSION
            && rules.raft.kraft_version_upgrade == KRaftVersionUpgrade::Absent
        {
            return Err(UnsupportedOperation::KRaftVersionTooEarly);
        }
        if change != UpgradeType::Upgrade || level < old_level {
            return self.check_downgrade(feature, level, old_level);
        }
        Ok(())
    }

    /// metadata.version can be downgraded only if no level in between changes the metadata records.
    fn check_downgrade(&self, name: &str, to: i16, from: i16) -> Result<(), UnsupportedOperation> {
        let table = self.release.rules().features;
        let mut between = table.metadata_versions.iter().filter(|info| {
            info.version > MetadataVersion(to) && info.version <= MetadataVersion(from)
        });
        let changes_records = between.any(|info| info.changes_metadata == MetadataChange::Changed);
        if name != METADATA_VERSION || changes_records {
            return Err(UnsupportedOperation::Downgrade);
        }
        Ok(())
    }
}
