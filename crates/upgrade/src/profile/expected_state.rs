//! Applies the steps of a [`Path`] to the expected state that both generators share, and names what is unsupported.

use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use rehearse::{NodeChanges, QuorumFacts, Step};
use releases::Release;
use scenario::action::UpgradeType;

use super::path::Path;
use super::unsupported::UnsupportedOperation;
use crate::expected::{self, Downgrades};
use crate::path::Setup;
use crate::unsupported::Unsupported;

/// The expected state of a cluster after some steps, if Kafka behaves as documented.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExpectedState {
    /// The release that all nodes run.
    pub release: Release,
    pub facts: QuorumFacts,
    /// The state that the public fields show.
    state: expected::ExpectedState,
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
        let mut setup = Setup::new(path.tool);
        (setup.quorum, setup.voters) = (path.quorum, path.voters);
        if let Some(version) = path.metadata_version {
            setup.metadata_version = version.0;
        }
        let mut state = expected::ExpectedState::initial(setup, Downgrades::OnlyMetadataVersion);
        state.add_format(setup.metadata_version);
        state.release = path.start.release;
        let mut expected = ExpectedState {
            release: state.release,
            facts: QuorumFacts {
                metadata_version: None,
                features: BTreeMap::new(),
                voters: Vec::new(),
            },
            state,
            wiped_voters: BTreeSet::new(),
        };
        expected.update_facts();
        expected
    }

    fn update_facts(&mut self) {
        let (facts, levels) = (&mut self.facts, self.state.levels.iter());
        let levels = levels.map(|(name, level)| ((*name).to_owned(), *level));
        facts.features.extend(levels);
        facts.metadata_version = facts.features.remove(METADATA_VERSION);
        facts.features.retain(|_, level| *level > 0);
        facts.voters = self.state.voters.iter().copied().collect();
    }

    pub(super) fn has_wiped_voters(&self) -> bool {
        !self.wiped_voters.is_empty()
    }

    /// Switches all nodes to a release. The state changes even if the result is an error, as it does in [`Self::apply`].
    pub(super) fn start(&mut self, release: Release) -> Result<(), UnsupportedOperation> {
        (self.release, self.state.release) = (release, release);
        if self.state.is_older_than_a_tool(release) {
            return Err(UnsupportedOperation::OlderThanTool);
        }
        let result = self.state.check_can_run(release);
        result.map_err(|_| UnsupportedOperation::UnknownLevel)
    }

    pub(super) fn apply(&mut self, step: &Step) -> Result<(), UnsupportedOperation> {
        let result = match step {
            Step::Restart(changes, _) | Step::Roll(changes, _) => self.apply_changes(changes),
            Step::UpdateFeature {
                feature,
                level,
                change,
            } => self.update_feature(feature, *level, *change),
            Step::AddVoter(id) => {
                let is_new = self.state.voters.insert(*id);
                self.check_voter_change(is_new)
            }
            Step::RemoveVoter(id) => {
                let is_possible = self.state.voters.remove(id) && !self.state.voters.is_empty();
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
        };
        self.update_facts();
        result
    }

    fn apply_changes(&mut self, changes: &NodeChanges) -> Result<(), UnsupportedOperation> {
        let releases: BTreeSet<Release> = changes.releases.values().copied().collect();
        let results = releases.into_iter().map(|release| self.start(release));
        results.fold(Ok(()), Result::and)
    }

    fn check_voter_change(&self, is_possible: bool) -> Result<(), UnsupportedOperation> {
        if self.state.level(KRAFT_VERSION) == 0 {
            Err(UnsupportedOperation::StaticVoters)
        } else if !is_possible || self.is_majority_lost() {
            Err(UnsupportedOperation::ImpossibleVoters)
        } else {
            Ok(())
        }
    }

    fn is_majority_lost(&self) -> bool {
        let voters = self.state.voters.len();
        voters - self.wiped_voters.len() <= voters / 2
    }

    fn reformat(&mut self, id: NodeId) -> Result<(), UnsupportedOperation> {
        self.state
            .add_format(self.release.features().latest_production.0);
        if !self.state.voters.contains(&id) {
            return Ok(());
        }
        self.wiped_voters.insert(id);
        if self.is_majority_lost() {
            return Err(UnsupportedOperation::MajorityLost);
        }
        if self.state.level(KRAFT_VERSION) == 0 {
            // A static voter has no directory id, so it is the same voter once it has caught up.
            self.wiped_voters.remove(&id);
        }
        Ok(())
    }

    fn update_feature(
        &mut self,
        name: &str,
        level: i16,
        change: UpgradeType,
    ) -> Result<(), UnsupportedOperation> {
        let finalized = self.state.levels.get_key_value(name).map(|(name, _)| *name);
        let of_release = || Some(self.release.features().feature(name)?.name);
        let Some(feature) = finalized.or_else(of_release) else {
            self.facts.features.insert(name.to_owned(), level);
            return Err(UnsupportedOperation::UnsupportedLevel);
        };
        // The generator lowers metadata.version with any kind of request.
        let is_upgrade = match feature {
            METADATA_VERSION => level >= self.state.level(feature),
            _ => change == UpgradeType::Upgrade,
        };
        let result = self.state.set_level(feature, level, is_upgrade);
        result.map_err(|reason| match reason {
            Unsupported::WrongDirection | Unsupported::LossyDowngrade => {
                UnsupportedOperation::Downgrade
            }
            Unsupported::ReleaseTooOld(_) if feature == KRAFT_VERSION => {
                UnsupportedOperation::KRaftVersionTooEarly
            }
            _ => UnsupportedOperation::UnsupportedLevel,
        })
    }
}
