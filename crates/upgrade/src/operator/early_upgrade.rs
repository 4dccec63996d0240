//! The first start of a path, with which an upgrade can overlap.

use determinism::Time;
use engine::operator::Purpose;
use quorum_controller::request::Execution;
use records::feature::METADATA_VERSION;
use releases::Release;
use scenario::action::{Nodes, ProcessAction};
use scenario::condition::Fact;
use search::workload::{supports, upgrade_request};

use super::{Operator, PathEnded, Progress};
use crate::format::EarlyUpgrade;
use crate::precaution::Precaution;

/// The longest time from the first election until the kill. It is about as long as the bootstrap records take to commit.
const MAX_KILL_DELAY_US: u64 = 40_000;
/// Long enough for a voter to find the leader and catch up.
const REGISTRATION_DELAY: Time = Time::from_secs(1);

impl Operator<'_> {
    pub(super) fn first_start(&mut self) -> Progress {
        let old = self.goal.setup.release;
        match self.goal.setup.early_upgrade {
            None | Some((_, EarlyUpgrade::BeforeStart)) => self.start_all(),
            Some((new, EarlyUpgrade::OfSomeNodes)) => {
                let nodes = self.goal.nodes();
                if self.goal.setup.has_maintenance && self.is_finalization_unguarded(old, new) {
                    return self.finalize_before_registration(old, new);
                }
                let new_count = self.rng.range(1, nodes.len() as u64) as usize;
                self.start_shuffled(|position| if position < new_count { new } else { old });
                self.await_recovery(&nodes)
            }
            Some((_, EarlyUpgrade::DuringActivation)) => {
                self.interrupt_activation(old)?;
                self.start_all()
            }
        }
    }

    /// Whether only its registration can keep the quorum from finalizing a level that an old voter lacks.
    fn is_finalization_unguarded(&self, old: Release, new: Release) -> bool {
        self.goal.has_bootstrap_servers
            && !self.takes(Precaution::CheckVoters)
            && !self.isolates_leaders
            && self.goal.voters.len() >= 3
            && self.goal.nodes().len() == self.goal.voters.len()
            && self.goal.setup.broker_ids().is_empty()
            && !supports(old, METADATA_VERSION, new.features().latest_production.0)
    }

    /// Tries to finalize while the registration of the only old voter is delayed. The path ends if Kafka does not refuse that.
    fn finalize_before_registration(&mut self, old: Release, new: Release) -> Progress {
        let mut others = self.goal.nodes();
        let late = others.remove(self.rng.below(others.len() as u64) as usize);
        for id in &others {
            let line = format!("drop controller-registration-request {late} to {id}");
            self.cluster.perform_line(&line);
            self.cluster.start(*id, new);
        }
        self.await_recovery(&others)?;
        self.cluster.start(late, old);
        self.cluster.run_for(REGISTRATION_DELAY);
        let level = new.features().latest_production.0.to_string();
        let request = upgrade_request(METADATA_VERSION, &level, Execution::Apply);
        let leader = self.cluster.run.leader();
        if leader.is_some_and(|id| id != late) {
            self.send_alone(request)?;
            (!self.cluster.run.last_request_succeeded()).ok_or(PathEnded)?;
        }
        self.cluster.perform_line("heal");
        self.await_recovery(&self.goal.nodes())
    }

    fn interrupt_activation(&mut self, old: Release) -> Progress {
        let nodes = self.goal.nodes();
        for id in &nodes {
            self.cluster.start(*id, old);
        }
        self.wait_for([Fact::Leader(None)], Purpose::Quorum)?;
        // Half of the kills follow the election at once, before the controller has written anything.
        let delay = self.rng.below(MAX_KILL_DELAY_US) * self.rng.below(2);
        self.cluster.run_for(Time::from_micros(delay));
        for id in &nodes {
            self.cluster.director.disable_restart(*id);
        }
        self.cluster
            .perform(ProcessAction::Crash(Nodes::from_ids(nodes)));
        Ok(())
    }
}
