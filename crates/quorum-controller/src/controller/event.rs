//! The events that the controller's thread processes.

use listener::Event;

use crate::periodic_task::PeriodicTask;
use crate::request::{ControllerRequest, RequestId};

#[derive(Clone, Debug)]
pub(super) enum ControllerEvent {
    Raft(Event),
    CompleteActivation,
    Request(RequestId, ControllerRequest),
    Task(PeriodicTask),
}

/// The kind of event that the controller processed, without its payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    HandleCommit,
    HandleLoadSnapshot,
    /// Raft delivered the snapshot at offset 0, which holds bootstrap records.
    HandleLoadBootstrap,
    /// Raft reported a new leader or epoch.
    HandleLeaderChange,
    /// Writes the activation records after the controller has claimed leadership.
    CompleteActivation,
    Request(RequestId),
    Task(PeriodicTask),
}

impl ControllerEvent {
    /// The kind of the event; `None` for `BeginShutdown`, which is never queued.
    pub(super) fn kind(&self) -> Option<EventKind> {
        Some(match self {
            ControllerEvent::Raft(Event::Commit(_)) => EventKind::HandleCommit,
            ControllerEvent::Raft(Event::LoadSnapshot(_)) => EventKind::HandleLoadSnapshot,
            ControllerEvent::Raft(Event::LoadBootstrap(_)) => EventKind::HandleLoadBootstrap,
            ControllerEvent::Raft(Event::LeaderChange(_)) => EventKind::HandleLeaderChange,
            ControllerEvent::Raft(Event::BeginShutdown) => return None,
            ControllerEvent::CompleteActivation => EventKind::CompleteActivation,
            ControllerEvent::Request(id, _) => EventKind::Request(*id),
            ControllerEvent::Task(task) => EventKind::Task(*task),
        })
    }

    pub(super) fn name(&self) -> &'static str {
        match self {
            ControllerEvent::Raft(Event::Commit(_)) => "handleCommit",
            ControllerEvent::Raft(Event::LoadSnapshot(_)) => "handleLoadSnapshot",
            ControllerEvent::Raft(Event::LoadBootstrap(_)) => "handleLoadBootstrap",
            ControllerEvent::Raft(Event::LeaderChange(_)) => "handleLeaderChange",
            ControllerEvent::Raft(Event::BeginShutdown) => "beginShutdown",
            ControllerEvent::CompleteActivation => "completeActivation",
            ControllerEvent::Request(_, request) => request.name(),
            ControllerEvent::Task(task) => task.name(),
        }
    }
}
