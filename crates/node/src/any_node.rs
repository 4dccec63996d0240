//! [`AnyNode`]: a process that kraftsim simulates ("modelled"), or one that runs real Kafka classes ("external").

use determinism::Time;
use disk::Disk;
use raft::WallClock;
use raft::message::Errors;

use crate::external::ExternalNode;
use crate::{
    Destination, Lifecycle, Node, NodeView, Payload, Process, RaftEvent, RaftObserver, RequestId,
    Sender, Termination, Thread,
};

/// A modelled process, or one that runs real Kafka classes.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum AnyNode {
    Model(Box<Node>),
    External(Box<ExternalNode>),
}

macro_rules! delegate {
    ($any:expr, $node:ident => $call:expr) => {
        match $any {
            AnyNode::Model($node) => $call,
            AnyNode::External($node) => $call,
        }
    };
}

impl AnyNode {
    #[inline]
    pub fn view(&self) -> NodeView<'_> {
        match self {
            AnyNode::Model(node) => NodeView::Model(node),
            AnyNode::External(node) => NodeView::External(node),
        }
    }

    /// The modelled process; `None` if it is external.
    pub fn model_mut(&mut self) -> Option<&mut Node> {
        match self {
            AnyNode::Model(node) => Some(node),
            AnyNode::External(_) => None,
        }
    }
}

impl Process for AnyNode {
    #[inline]
    fn deliver(&mut self, now: Time, sender: Sender<'_>, payload: Payload) {
        delegate!(self, node => node.deliver(now, sender, payload));
    }

    fn request_failed(&mut self, now: Time, request: RequestId, error: Errors) {
        delegate!(self, node => node.request_failed(now, request, error));
    }

    fn begin_stop(&mut self, now: Time) {
        delegate!(self, node => node.begin_stop(now));
    }

    fn set_clock(&mut self, now: Time, clock: WallClock) {
        delegate!(self, node => node.set_clock(now, clock));
    }

    #[inline]
    fn next_at(&self, thread: Thread) -> Time {
        delegate!(self, node => node.next_at(thread))
    }

    fn run(
        &mut self,
        thread: Thread,
        event: RaftEvent,
        now: Time,
        disk: &mut impl Disk,
        observer: &mut impl RaftObserver,
    ) -> Result<(), Termination> {
        delegate!(self, node => node.run(thread, event, now, disk, observer))
    }

    #[inline]
    fn poll_send(&mut self) -> Option<(Destination, Payload)> {
        delegate!(self, node => node.poll_send())
    }

    #[inline]
    fn lifecycle(&self) -> Lifecycle {
        delegate!(self, node => node.lifecycle())
    }
}
