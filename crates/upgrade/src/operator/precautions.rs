//! Takes the [`Precaution`]s of a path.

use determinism::Time;
use engine::operator::Purpose;
use engine::run::Run;
use image::parts::topics::TopicImage;
use records::NodeId;
use records::feature::{ELIGIBLE_LEADER_REPLICAS_VERSION, KRAFT_VERSION};
use scenario::action::Nodes;
use scenario::condition::Fact;
use search::workload::supports;

use super::{Operator, PathEnded, Progress, TIMEOUT};
use crate::precaution::Precaution;
use crate::step::{FeatureLevel, Step};

impl Operator<'_> {
    pub(super) fn takes(&self, precaution: Precaution) -> bool {
        self.path.precautions.contains(&precaution)
    }

    pub(super) fn take_precautions(&mut self, step: Step) -> Progress {
        let path = self.path;
        if step.release().is_some() {
            for config in path.configs.iter().filter(|config| path.gives_up(config)) {
                self.alter(config, &config.key, None)?;
            }
            if self.takes(Precaution::SnapshotBeforeRoll) {
                self.await_snapshots();
            }
        }
        if !matches!(step, Step::Upgrade(_)) {
            return Ok(());
        }
        if self.takes(Precaution::WaitBeforeDynamicQuorum) && self.changes(KRAFT_VERSION) {
            self.cluster.run_for(Time::from_secs(60));
        }
        if self.takes(Precaution::RenewRetiredControllers) && self.has_registered_controllers() {
            let members = self.goal.nodes();
            let all = (1..).take(self.goal.highest_controller_id);
            for id in all.map(NodeId).filter(|id| !members.contains(id)) {
                // The node's own files may keep it from starting, so it gets new ones.
                let format = crate::preamble::observer_format(self.goal, id);
                self.cluster.perform(format);
                self.cluster.start(id, self.goal.release);
                self.wait_for([Fact::Registered(Nodes::single(id))], Purpose::CatchUp)?;
                self.stop(id)?;
            }
        }
        Ok(())
    }

    /// Below 3.7-IV0, no controller is registered, so a retired one blocks nothing.
    fn has_registered_controllers(&self) -> bool {
        let mut nodes = self.cluster.run.processes();
        nodes.any(|node| node.image().cluster().controllers().next().is_some())
    }

    /// Whether the step gives this feature another level.
    pub(super) fn changes(&self, feature: &str) -> bool {
        let level = Fact::Feature(feature.to_owned(), self.goal.level(feature), None);
        !self.cluster.run.holds(&level.into())
    }

    fn await_snapshots(&mut self) {
        let offset = self.cluster.run.high_watermark();
        self.cluster.run_until(TIMEOUT, |run| {
            let mut nodes = run.processes();
            nodes.all(|node| {
                node.latest_snapshot()
                    .is_some_and(|snapshot| snapshot.offset >= offset)
            })
        });
    }

    /// Whether the operator holds back an upgrade, because a voter runs a release without its level.
    pub(super) fn holds_back(&self, update: FeatureLevel) -> bool {
        let voters = self.goal.voters.iter();
        let mut releases = voters.filter_map(|id| self.cluster.director.release_of(*id));
        self.takes(Precaution::CheckVoters)
            && releases.any(|release| !supports(release, update.deciding_feature(), update.level))
    }

    /// If the step enables or disables ELR, waits until that is safe. The path ends if that moment does not come.
    pub(super) fn await_healthy_partitions(&mut self) -> Progress {
        if !self.takes(Precaution::CheckPartitions)
            || !self.changes(ELIGIBLE_LEADER_REPLICAS_VERSION)
        {
            return Ok(());
        }
        self.wait_for([Fact::RequestsCompleted, Fact::Writable], Purpose::CatchUp)?;
        self.cluster.run_until(TIMEOUT, has_healthy_partitions);
        has_healthy_partitions(&self.cluster.run).ok_or(PathEnded)
    }
}

fn has_healthy_partitions(run: &Run) -> bool {
    run.leading_process().is_some_and(|node| {
        let topics = node.image().topics().iter();
        topics.flat_map(TopicImage::partitions).all(|partition| {
            let eligible = partition.eligible_leader_replicas.as_ref();
            partition.leader >= 0 && eligible.is_none_or(Vec::is_empty)
        })
    })
}
