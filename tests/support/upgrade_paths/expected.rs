//! The features and voters that the steps of a [`Path`] ask for, and whether Kafka's documentation supports them.

use std::collections::BTreeSet;

use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION, MetadataChange};
use rehearse::{QuorumFacts, Step};
use releases::Release;
use releases::raft::KRaftVersionUpgrade;
use releases::storage::BootstrapFile;
use scenario::action::QuorumKind;
use search::workload::supports;

use super::path::Path;

/// The state of a cluster in which every step so far had its effect.
#[derive(Clone, Debug)]
pub struct Expected {
    pub facts: QuorumFacts,
    pub is_supported: bool,
    pub(super) release: Release,
    /// The tool and the metadata.version of each format.
    formats: Vec<(Release, i16)>,
    /// The voters that a dynamic quorum knows by a directory that is gone.
    pub(super) wiped_voters: BTreeSet<NodeId>,
}

impl Path {
    /// The state after the last step.
    pub fn expected(&self) -> Expected {
        let features = self.tool.features();
        let version = self.metadata_version.unwrap_or(features.latest_production);
        let levels = features.default_levels(version);
        let levels = levels.filter(|(name, level)| *name != KRAFT_VERSION && *level > 0);
        let dynamic = (self.quorum == QuorumKind::Dynamic).then_some((KRAFT_VERSION, 1));
        let levels = levels.chain(dynamic);
        let mut expected = Expected {
            facts: QuorumFacts {
                metadata_version: Some(version.0),
                features: levels.map(|(name, at)| (name.to_owned(), at)).collect(),
                voters: self.controllers()[..self.voters].to_vec(),
            },
            is_supported: true,
            release: self.start,
            formats: vec![(self.tool, version.0)],
            wiped_voters: BTreeSet::new(),
        };
        expected.is_supported = expected.start(self.start);
        for step in &self.steps {
            expected.is_supported &= expected.apply(step);
        }
        expected
    }
}

impl Expected {
    /// Returns whether the step is supported.
    pub(super) fn apply(&mut self, step: &Step) -> bool {
        let is_dynamic = self.facts.level(KRAFT_VERSION) > 0;
        match step {
            Step::Restart(changes, _) | Step::Roll(changes, _) => {
                (changes.releases.values()).all(|release| self.start(*release))
            }
            Step::UpdateFeature { feature, level, .. } if feature == METADATA_VERSION => {
                self.set_metadata_version(*level)
            }
            Step::UpdateFeature { feature, level, .. } => {
                self.facts.features.insert(feature.clone(), *level);
                let can_change =
                    self.release.rules().raft.kraft_version_upgrade != KRaftVersionUpgrade::Absent;
                // Soon after a reformat, the upgrade can meet the finding `voter-of-a-lost-directory`.
                can_change && (is_dynamic || self.formats.len() == 1)
            }
            Step::AddVoter(id) => {
                let is_new = !self.facts.voters.contains(id);
                self.facts.voters.extend(is_new.then_some(id));
                self.facts.voters.sort_unstable();
                is_dynamic && is_new && self.has_majority()
            }
            Step::RemoveVoter(id) => {
                let was_voter = self.facts.voters.contains(id);
                self.facts.voters.retain(|voter| voter != id);
                self.wiped_voters.remove(id);
                is_dynamic && was_voter && self.has_majority()
            }
            Step::Reformat(id) => {
                let level = self.release.features().latest_production.0;
                self.formats.push((self.release, level));
                self.wiped_voters
                    .extend(self.facts.voters.contains(id).then_some(id));
                let has_majority = self.has_majority();
                // A static voter has no directory id, so it is the same voter once it has caught up.
                self.wiped_voters.retain(|_| is_dynamic);
                has_majority
            }
            _ => true,
        }
    }

    fn has_majority(&self) -> bool {
        let voters = self.facts.voters.len();
        voters - self.wiped_voters.len() > voters / 2
    }

    fn start(&mut self, release: Release) -> bool {
        self.release = release;
        let features = self.facts.features.iter();
        let version = self.facts.metadata_version.map(|at| (METADATA_VERSION, at));
        let mut levels = features.map(|(name, at)| (&**name, *at)).chain(version);
        let can_read = |(tool, level): &(Release, i16)| {
            let is_legacy = tool.rules().storage.bootstrap_file == BootstrapFile::LegacyFile;
            *level <= release.features().latest_production.0 && (is_legacy || *tool <= release)
        };
        levels.all(|(name, level)| supports(release, name, level))
            && self.formats.iter().all(can_read)
    }

    fn set_metadata_version(&mut self, level: i16) -> bool {
        let current = self.facts.metadata_version.replace(level).unwrap_or(0);
        let mut versions = self.release.features().metadata_versions.iter();
        let is_lossy = versions.any(|info| {
            (level + 1..=current).contains(&info.version.0)
                && info.changes_metadata == MetadataChange::Changed
        });
        supports(self.release, METADATA_VERSION, level) && !is_lossy
    }
}
