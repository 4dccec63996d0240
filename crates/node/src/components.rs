use image::FaultPolicy;
use listener::ListenerId;
use quorum_controller::{BackgroundWork, Controller};

use crate::Listener;
use crate::metadata::Metadata;

/// The components that a process runs in addition to the raft client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Components {
    /// All components of a controller: the network channel, the metadata loader with its subscribers, and the quorum controller.
    Server,
    /// Like `Server`, but the broker role in `process.roles` also runs, and the controller expires broker sessions.
    AllRoles,
    /// Only the quorum controller, as in Kafka's own unit tests. The caller acts as the network channel.
    /// Raft receives every response, even if its request has already been sent again.
    Controller {
        background_work: BackgroundWork,
        fatal_faults: FaultPolicy,
    },
    /// Only a listener that consumes raft events synchronously and never appends. The caller acts as the network channel.
    Recorder,
}

impl Components {
    pub(crate) fn is_server(self) -> bool {
        matches!(self, Components::Server | Components::AllRoles)
    }

    /// Without a server, no request handler checks an ACL before the controller gets it.
    pub(crate) fn adapt(self, controller: Controller) -> Controller {
        if self.is_server() {
            controller
        } else {
            controller.with_any_cluster_name()
        }
    }

    pub(crate) fn background_work(self) -> BackgroundWork {
        match self {
            Components::Controller {
                background_work, ..
            } => background_work,
            Components::Server | Components::Recorder => BackgroundWork::NoOpRecords,
            Components::AllRoles => BackgroundWork::Everything,
        }
    }

    pub(crate) fn fatal_faults(self) -> FaultPolicy {
        match self {
            Components::Controller { fatal_faults, .. } => fatal_faults,
            Components::Server | Components::AllRoles | Components::Recorder => FaultPolicy::Fatal,
        }
    }
}

/// The listeners of a process, in the order of their registration with raft.
#[derive(Clone, Debug)]
pub(crate) struct Listeners {
    pub(crate) metadata: Option<Metadata>,
    pub(crate) controller: Option<Controller>,
}

impl Listeners {
    pub(crate) fn registered(&self) -> impl Iterator<Item = (Listener, ListenerId)> + use<> {
        let loader = self.metadata.is_some().then_some(Listener::Loader);
        let controller_or_recorder = match (&self.metadata, &self.controller) {
            (_, Some(_)) => Some(Listener::Controller),
            (None, None) => Some(Listener::Recorder),
            (Some(_), None) => None,
        };
        let registered = loader.into_iter().chain(controller_or_recorder);
        registered.zip((0..).map(ListenerId))
    }
}
