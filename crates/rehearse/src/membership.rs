//! The steps that add, replace and retire nodes.

use records::NodeId;
use releases::Release;
use scenario::action::{
    ClientAction, DiskAction, Format, FormatVoters, MetadataRequest, ReformatPolicy,
};

use crate::plan::StartOrder;
use crate::plan_runner::PlanRunner;
use crate::stored::has_files;

impl PlanRunner<'_> {
    /// Stops a node, or a broker that is known only from its registration. Later restarts and rolls skip it.
    pub(super) fn keep_stopped(&mut self, id: NodeId) {
        if self.machine(id).is_some() {
            self.stop(&[id]);
        } else if self.run().brokers().any(|broker| broker.id() == id) {
            self.stop_registered_broker(id);
        }
        self.stopped.insert(id);
    }

    /// Starts a stopped node, and formats it first if its disk is empty.
    pub(super) fn start_stopped(&mut self, id: NodeId, release: Release) {
        if !has_files(self.cluster.machine(id).disk(), "") {
            let format = self.format(id, release);
            self.cluster.act(DiskAction::Format(format));
        }
        self.stopped.remove(&id);
        self.cluster.director.set_next_release(id, release);
        self.start(&[id], &StartOrder::default());
    }

    pub(super) fn reformat(&mut self, id: NodeId) {
        let format = self.format(id, self.cluster.machine(id).rules().release);
        self.operate(self.pacing(), |operator| operator.reformat(id, format));
        self.stopped.remove(&id);
        self.start(&[id], &StartOrder::default());
    }

    /// The option with which a node is formatted to join a quorum.
    pub(super) fn voters_option(&self, id: NodeId) -> Option<FormatVoters> {
        let server = self.cluster.machine(id).config().server();
        let is_static = !server.quorum_voters.is_empty();
        (!is_static).then_some(FormatVoters::NoInitialControllers)
    }

    fn format(&self, id: NodeId, release: Release) -> Format {
        // `Again` empties a directory that is already formatted.
        Format {
            formatted: Some(ReformatPolicy::Again),
            ..Format::new([id], Some(release), self.voters_option(id))
        }
    }

    pub(super) fn unregister_broker(&mut self, id: NodeId) {
        // A broker that is not in the input is simulated from its registration alone, so stop it before unregistering it.
        if self.machine(id).is_none() {
            self.keep_stopped(id);
        }
        let request = MetadataRequest::UnregisterBroker(id);
        self.send(&ClientAction::Metadata(request));
    }
}
