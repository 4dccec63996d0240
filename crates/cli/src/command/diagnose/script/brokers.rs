//! The instructions that keep a broker without its disk from becoming a partition leader.

use records::NodeId;

use super::{Action, Script};
use crate::command::rehearse::words;

impl Script<'_> {
    /// Nodes that the quorum needs at once run without their brokers at first.
    pub(super) fn disable_brokers(&mut self, ids: &[NodeId]) {
        for id in ids {
            let text = "for now, set process.roles=controller and only the controller listener: an empty broker could be elected, and empty the other replicas";
            self.add(Some(*id), Action::Edit, text, None);
        }
    }

    pub(super) fn elect_survivors(&mut self, survivor: NodeId, lost: &[NodeId]) {
        let text = format!(
            "wait until the brokers of {} are fenced (broker.session.timeout.ms)",
            words::nodes(lost)
        );
        self.add(None, Action::Wait, text, None);
        let text = "only if partitions have no leader although all surviving brokers run: elect surviving replicas, which may lack the last messages";
        let shell = "kafka-leader-election.sh --bootstrap-server \"${BOOTSTRAP_SERVER:?set it to a surviving broker}\" --election-type unclean --all-topic-partitions";
        self.add(Some(survivor), Action::Admin, text, Some(shell.to_owned()));
    }

    pub(super) fn enable_brokers(&mut self, ids: &[NodeId]) {
        for id in ids {
            self.add(Some(*id), Action::Stop, "stop the node", None);
            self.add(
                Some(*id),
                Action::Edit,
                "set process.roles=broker,controller and the broker's listeners again",
                None,
            );
            self.start_group(&[*id]);
        }
    }
}
