//! Facts about the whole quorum.

use invariants::one_line::joined;
use node::{NodeView, RegistrationState, Thread};
use records::NodeId;
use scenario::Spanned;
use scenario::action::{NodeSelector, Nodes};

use super::{NO_LEADER, Reason, Truth};
use crate::run::{Run, is_active};

impl Run {
    pub(super) fn leads(&self, id: NodeId, epoch: i32, reason: &mut Reason) -> bool {
        let machine = self.leader().and_then(|leader| self.machine(leader));
        let node = machine.and_then(|machine| self.started_process(machine));
        reason.describe(|| match node {
            Some(node) => format!("node {} leads epoch {}", node.id(), node.epoch()),
            None => NO_LEADER.to_owned(),
        });
        node.is_some_and(|node| (node.id(), node.epoch()) == (id, epoch))
    }

    /// Records the current leader as the reference for `leader-unchanged`, and restarts `elections` and `outage`. Returns whether there is a leader.
    pub fn mark_leader(&mut self) -> bool {
        let current = self.leading_process().map(|node| (node.id(), node.epoch()));
        self.mark_availability();
        self.effects.marked_leader = current.or(self.effects.marked_leader);
        current.is_some()
    }

    pub(super) fn is_leader_unchanged(&self, reason: &mut Reason) -> Truth {
        let first_activation = self.observer.activations().first();
        let first_leader = first_activation.map(|row| (row.node, row.epoch));
        let Some((id, epoch)) = self.effects.marked_leader.or(first_leader) else {
            reason.set("there is no leader to compare with");
            return Truth::Unknown("no controller has been active yet");
        };
        let leader = self
            .leading_process()
            .filter(|node| node.role() == raft::Role::Leader);
        let current = leader.map(|node| (node.id(), node.epoch()));
        reason.describe(|| match current {
            Some((current_id, current_epoch)) => {
                format!("node {id} led epoch {epoch}, and now node {current_id} leads epoch {current_epoch}")
            }
            None => format!("node {id} led epoch {epoch}, and now {NO_LEADER}"),
        });
        (current == Some((id, epoch))).into()
    }

    /// Whether a controller is active and has committed a metadata.version.
    pub(super) fn is_ready(&self, reason: &mut Reason) -> bool {
        let is_ready = self.processes().any(|node| {
            let committed = || {
                let Some(controller) = node.model().and_then(node::Node::controller) else {
                    // The controller of a real Kafka process cannot be inspected.
                    return Some(node.image());
                };
                let offsets = controller.offsets();
                let stable = offsets.timeline().state_at(offsets.last_stable_offset())?;
                Some(stable.image())
            };
            is_active(node)
                && committed().is_some_and(|image| image.features().metadata_version().is_some())
        });
        reason.describe(|| {
            if is_ready {
                "a controller is active, and a metadata.version is committed".to_owned()
            } else {
                self.why_not_ready()
            }
        });
        is_ready
    }

    fn why_not_ready(&self) -> String {
        if let Some(node) = self.processes().find(|node| is_active(*node)) {
            let id = node.id();
            return format!("node {id} is active, and no metadata.version is committed");
        }
        let down = self.machines().filter_map(|machine| {
            if machine.is_starting(self.now()) {
                return Some(format!("node {} is starting", machine.id()));
            }
            Some(format!("node {}: {}", machine.id(), machine.down_reason()?))
        });
        let down: Vec<String> = down.collect();
        if down.is_empty() {
            "all nodes are running, but no controller is active".to_owned()
        } else {
            format!("no controller is active; {}", down.join("; "))
        }
    }

    pub(super) fn has_advanced(&self, nodes: &Nodes, offset: i64, reason: &mut Reason) -> Truth {
        let ids = self.select_all(nodes).into_iter();
        let mut running = ids.filter_map(|id| self.process(id));
        reason.describe(|| {
            format!("none of them is active and commits anything beyond offset {offset}")
        });
        let is_past = running.any(|node| is_active(node) && node.high_watermark() > Some(offset));
        match self.all_selectors_match(nodes) {
            unknown @ Truth::Unknown(_) if !is_past => unknown,
            _ => is_past.into(),
        }
    }

    pub(super) fn is_converged(&self, reason: &mut Reason) -> bool {
        let mut first = None;
        for machine in self.machines() {
            let id = machine.id();
            let state = self.started_process(machine).and_then(|node| {
                // Logs that end with the same offset and epoch are equal (log matching).
                let end = node.log_end()?;
                Some((node.leader()?, node.epoch(), end))
            });
            let Some(state) = state else {
                reason.describe(|| format!("node {id} is down or knows no leader"));
                reason.subject = Some(id);
                return false;
            };
            if *first.get_or_insert(state) != state {
                reason.describe(|| {
                    format!("node {id} differs from the first node in leader, epoch or log end")
                });
                reason.subject = Some(id);
                return false;
            }
        }
        // Use the highest known high watermark, because followers of older releases learn it only with new records.
        let committed = self.high_watermark();
        reason.describe(|| {
            format!("all logs end at the same offset; the high watermark is {committed}")
        });
        first.is_some_and(|(.., end)| end.offset == committed)
    }

    /// Whether the committed voter set of the leader contains a node.
    pub(super) fn is_voter(&self, id: NodeId, reason: &mut Reason) -> Truth {
        let Some(node) = self.leading_process() else {
            reason.set(NO_LEADER);
            return Truth::Unknown(NO_LEADER);
        };
        if node.voters_offset() >= node.high_watermark() {
            reason.set("the voter set of the leader is not committed");
            return Truth::Unknown("the voter set of the leader is not committed");
        }
        let is_voter = node.voters().voter(id).is_some();
        let negation = if is_voter { "" } else { "not " };
        reason.describe(|| format!("node {id} is {negation}a voter"));
        is_voter.into()
    }

    /// Whether `test` is true of [`Self::is_voter`] for every node with a role.
    pub(super) fn check_voters(
        &self,
        role: &Spanned<NodeSelector>,
        test: fn(Truth) -> Truth,
        reason: &mut Reason,
    ) -> Truth {
        let nodes = Nodes(vec![role.clone()]);
        self.check_each(&nodes, reason, |_, machine, reason| {
            test(self.is_voter(machine.id(), reason))
        })
    }

    pub(super) fn is_voter_at(&self, id: NodeId, port: u16, reason: &mut Reason) -> Truth {
        let is_voter = self.is_voter(id, reason);
        let leader = self.leading_process();
        let voter = leader.and_then(|node| node.voters().voter(id));
        let (Truth::True, Some(voter)) = (is_voter, voter) else {
            return is_voter;
        };
        let ports = || voter.listeners.iter().map(|(_, at)| at.port);
        reason.describe(|| format!("its ports are [{}]", joined(ports())));
        ports().any(|other| other == port).into()
    }

    /// The offset after a node's last record that is not a no-op.
    pub(super) fn end_of_changes(&self, id: NodeId) -> i64 {
        let log = self.observer.invariants().logs().replica(id);
        log.map_or(0, invariants::logs::ReplicaLog::end_of_changes)
    }

    pub(super) fn is_quiescent(&self, reason: &mut Reason) -> bool {
        let Some(active) = self.active() else {
            reason.set("no node is active");
            return false;
        };
        let is_joining = |node: &NodeView<'_>| {
            node.registration_state() == RegistrationState::Pending || node.waits_to_join()
        };
        if let Some(node) = self.processes().find(is_joining) {
            reason.describe(|| format!("node {} is not registered yet", node.id()));
            return false;
        }
        if let Some(broker) = self.brokers().find(|broker| !broker.is_settled()) {
            let id = broker.id();
            reason.describe(|| format!("broker {id} is fenced, or has partitions to update"));
            return false;
        }
        // No-op records are written all the time, so they are ignored.
        let end = self.end_of_changes(active);
        let now = self.now();
        let is_behind = |node: &NodeView<'_>| {
            let committed = node.high_watermark();
            committed.is_none_or(|committed| committed < end)
                || node.log_end_offset() < end
                || node.next_at(Thread::Loader) <= now
                // Kafka's raft client notifies its listeners of a lost leadership only in its next poll.
                || node.model().is_none() && node.is_active() && node.leader() != Some(node.id())
        };
        let behind = self.processes().find(is_behind);
        reason.describe(|| match behind {
            Some(node) => format!("node {} is behind", node.id()),
            None => "the cluster is quiescent".to_owned(),
        });
        behind.is_none()
    }
}
