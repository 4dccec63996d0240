//! What a path with [maintenance](crate::Setup::has_maintenance) does besides its steps.

use config::ProcessRole;
use determinism::Time;
use engine::operator::VoterChange;
use itertools::Itertools;
use records::NodeId;
use records::feature::KRAFT_VERSION;
use releases::Release;
use scenario::Action;
use scenario::action::UpgradeType;
use search::workload::{Draw, maintenance};

use super::{Operator, Progress};
use crate::step::{FeatureLevel, Mistake, Step};

/// A restart makes any of the other voters the leader, so a few are usually enough to elect a given one.
const MAX_LEADER_RESTARTS: usize = 3;

impl Operator<'_> {
    /// Deletes or changes the users and the config that the bootstrap has written. The steps themselves change the features.
    pub(crate) fn change_bootstrap_records(&mut self) -> Progress {
        if !self.goal.setup.has_maintenance {
            return Ok(());
        }
        self.await_writable()?;
        for action in maintenance::changes_of_bootstrap_entities(&self.cluster, &mut self.rng) {
            if let Action::Client(request) = action {
                self.send_alone(request)?;
            }
        }
        Ok(())
    }

    /// Starts a node. With maintenance, every other restart goes through a container's start script.
    pub(super) fn start_process(&mut self, id: NodeId, release: Release) {
        let run = &self.cluster.run;
        let is_restart = self.cluster.machine(id).starts() > 0 && !run.is_up(id);
        // With KAFKA-18281, the tool would refuse a wildcard listener before the server can.
        let has_script = self.goal.setup.has_maintenance
            && !self.goal.setup.has_wildcard_listener
            && self.aftermath.is_none();
        if has_script && is_restart && self.rng.chance(1, 2) {
            let adds_disk = self.is_without_fault
                && !run.has_role(id, ProcessRole::Broker)
                && self.rng.chance(1, 3);
            let (cluster, rng) = (&mut self.cluster, &mut self.rng);
            maintenance::run_start_script(cluster, (id, release), adds_disk, rng);
        }
        self.cluster.start(id, release);
    }

    /// Lets a voter that is drawn evenly lead, while the voters run different releases. A roll leaves the leadership with an old one.
    pub(super) fn draw_leader(&mut self, step: Step) -> Progress {
        let release_of = |id: &NodeId| self.cluster.director.release_of(*id);
        let voters: Vec<_> = self.goal.voters.iter().copied().collect();
        let is_mixed = !voters.iter().filter_map(release_of).all_equal();
        let is_roll_continued = matches!(
            step,
            Step::Roll(..) | Step::Mistake(Mistake::Upgrade(_) | Mistake::Downgrade(_))
        );
        if !(self.goal.setup.has_maintenance && is_mixed && is_roll_continued) {
            return Ok(());
        }
        let drawn = self.rng.choose(&voters);
        self.restart_leaders_until(|leader, _| leader == drawn)
    }

    /// Restarts leaders on their releases until one `is_wanted`, or a few times. A quorum of fewer than three keeps its leader.
    pub(super) fn restart_leaders_until(
        &mut self,
        is_wanted: impl Fn(NodeId, Release) -> bool,
    ) -> Progress {
        for _ in 0..MAX_LEADER_RESTARTS {
            if self.goal.voters.len() >= 3
                && let Some(id) = self.cluster.run.leader()
                && let Some(release) = self.cluster.director.release_of(id)
                && !is_wanted(id, release)
            {
                self.operator().roll(vec![id], Some(release), None)?;
            }
        }
        Ok(())
    }

    /// Removes a voter. With maintenance, the reason is sometimes that the voter is slow, so its responses are still on their way.
    pub(super) fn remove_voter(&mut self, id: NodeId) -> Progress {
        let is_slow =
            self.goal.setup.has_maintenance && self.is_without_fault && self.rng.chance(1, 3);
        let leader = self.cluster.run.leader();
        let Some(leader) = leader.filter(|leader| is_slow && *leader != id) else {
            return self.change_voters(VoterChange::Remove(id));
        };
        let delay = format!("delay {id} to {leader} by 1500ms");
        self.cluster.perform_line(&delay);
        self.cluster.run_for(Time::from_secs(3));
        self.change_voters(VoterChange::Remove(id))?;
        self.cluster.perform_line("heal");
        Ok(())
    }

    /// Updates a feature. With maintenance, each node that the cluster can spare is as likely to be down meanwhile as none is.
    pub(super) fn update_with_drawn_absence(
        &mut self,
        update: FeatureLevel,
        change: UpgradeType,
    ) -> Progress {
        let Some(id) = self.draw_absent_node() else {
            return self.update(update, change, "NONE");
        };
        self.stop(id)?;
        self.update(update, change, "NONE")?;
        self.start(id)
    }

    fn draw_absent_node(&mut self) -> Option<NodeId> {
        // An upgrade of kraft.version needs every voter, and a fault must not take a second one.
        if !self.goal.setup.has_maintenance || !self.is_without_fault || self.changes(KRAFT_VERSION)
        {
            return None;
        }
        let nodes = self.goal.spare_nodes();
        let choices = nodes.len() as u64 + 1;
        let index = (choices > 1).then(|| self.rng.below(choices))?;
        nodes.get(index as usize).copied()
    }
}
