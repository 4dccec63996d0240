use std::sync::Arc;

use determinism::Time;
use disk::Operation;
use node::Payload;
use records::NodeId;

use crate::{Disconnection, MessageSummary};

/// A message or a disk operation in the trace of a run.
///
/// Events are recorded only on request: see [`TraceOptions`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TraceEvent {
    Sent {
        to: NodeId,
        /// The message type as scenario files name it, such as `fetch-request`.
        kind: &'static str,
        /// The scheduled arrival time.
        arrives: Time,
    },
    Lost {
        to: NodeId,
        kind: &'static str,
    },
    Arrived {
        from: NodeId,
        kind: &'static str,
    },
    /// A connection that the node has opened, or tried to open, has ended.
    Disconnected {
        to: NodeId,
        reason: Disconnection,
    },
    /// The process attempted a disk operation, which may have failed.
    Disk {
        operation: Operation,
        path: Arc<str>,
    },
}

/// Selects the events that a trace records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TraceOptions {
    /// Whether message sends, arrivals and losses are recorded.
    pub messages: bool,
    /// Whether disk operations are recorded.
    pub disk: bool,
    /// Whether appended batches, high watermarks and listener callbacks are recorded, and the details of all events.
    pub progress: bool,
}

impl TraceOptions {
    /// The union of both selections.
    #[must_use]
    pub fn union(self, other: TraceOptions) -> TraceOptions {
        TraceOptions {
            messages: self.messages || other.messages,
            disk: self.disk || other.disk,
            progress: self.progress || other.progress,
        }
    }
}

/// The events recorded since the last `World::take_trace`.
#[derive(Clone, Debug, Default)]
pub(super) struct TraceBuffer {
    pub(super) options: TraceOptions,
    pub(super) events: Vec<(Time, NodeId, TraceEvent, Option<MessageSummary>)>,
}

impl TraceBuffer {
    pub(super) fn record_message(
        &mut self,
        now: Time,
        node: NodeId,
        event: TraceEvent,
        payload: &Payload,
    ) {
        if self.options.messages {
            // A search that plans its faults from the messages records no progress, and needs no summaries.
            let summary = self.options.progress.then(|| MessageSummary::of(payload));
            self.events.push((now, node, event, summary));
        }
    }
}
