//! Where each unsupported step applies, and the state that it asks for.

use records::feature::KRAFT_VERSION;
use releases::Release;
use search::workload::supports;

use super::{ExpectedState, applies};
use crate::path::{Brokers, History, Setup};
use crate::step::UnsupportedStep;
use crate::unsupported::Unsupported;
use crate::unsupported_step::UnsupportedOperation;

impl ExpectedState {
    /// The state that [`UnsupportedStep::FirstStart`] asks for.
    pub(super) fn after_unsupported_start(setup: &Setup) -> Result<Self, Unsupported> {
        applies(
            setup.early_upgrade.is_none() && setup.history == History::None,
            "an unsupported first start has no early upgrade and no history",
        )?;
        let mut state = Self::formatted(setup)?;
        state.unsupported = Some(state.start_unsupported(setup.release)?);
        Ok(state)
    }

    pub(super) fn apply_unsupported(&mut self, step: UnsupportedStep) -> Result<(), Unsupported> {
        let has_separate_voters = self.setup.brokers != Brokers::Combined;
        self.unsupported = Some(match step {
            UnsupportedStep::FirstStart => {
                return Err(Unsupported::NotApplicable("the nodes have started before"));
            }
            UnsupportedStep::Roll(release, _) | UnsupportedStep::Restart(release) => {
                self.start_unsupported(release)?
            }
            UnsupportedStep::UpgradeKRaftVersion => {
                applies(
                    self.has_fixed_kraft_version()
                        && supports(self.release, KRAFT_VERSION, 1)
                        && self.level(KRAFT_VERSION) == 0,
                    "it needs a static quorum on 3.9 or 4.0",
                )?;
                self.levels.insert(KRAFT_VERSION, 1);
                UnsupportedOperation::KRaftVersionTooEarly
            }
            UnsupportedStep::RemoveLastVoter => {
                self.require_dynamic_quorum()?;
                applies(self.voters.len() == 1, "it needs a single voter")?;
                self.observers.append(&mut self.voters);
                UnsupportedOperation::LastVoterRemoved
            }
            UnsupportedStep::ReformatMajority => {
                applies(has_separate_voters, "it needs voters that are no brokers")?;
                self.record_replaced_disk()?;
                UnsupportedOperation::MajorityReformatted
            }
            UnsupportedStep::ReformatLeader => {
                applies(
                    has_separate_voters && self.voters.len() >= 3,
                    "it needs at least three voters that are no brokers",
                )?;
                self.record_replaced_disk()?;
                UnsupportedOperation::LeaderReformatted
            }
        });
        Ok(())
    }

    /// Switches to a release that cannot run, and returns why it cannot.
    fn start_unsupported(&mut self, release: Release) -> Result<UnsupportedOperation, Unsupported> {
        applies(
            self.check_can_run(release).is_err(),
            "Kafka supports this start, so leave out `unsupported`",
        )?;
        applies(
            self.level(KRAFT_VERSION) == 0 || supports(release, KRAFT_VERSION, 1),
            "a dynamic quorum needs a release from 3.9 on",
        )?;
        self.release = release;
        Ok(if self.is_older_than_a_tool(release) {
            UnsupportedOperation::OlderThanTool
        } else {
            UnsupportedOperation::UnknownLevel
        })
    }
}
