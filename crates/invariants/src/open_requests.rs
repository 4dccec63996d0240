//! [`OpenRequests`]: the requests for the quorum controller whose records can still be committed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use determinism::Time;
use protocol::controller::{BrokerHeartbeat, ControllerRequest, ControllerResponse, RequestError};
use records::NodeId;

use crate::inspection::RequestKey;
use crate::metadata::Metadata;

/// A broker's id and epoch.
pub(crate) type Session = (i32, i64);

pub(crate) fn session_of(heartbeat: &BrokerHeartbeat) -> Session {
    (heartbeat.broker_id.0, heartbeat.broker_epoch)
}

/// A request without a response.
#[derive(Clone, Debug)]
pub(crate) struct Pending {
    pub(crate) request: Arc<ControllerRequest>,
    pub(crate) arrived: Time,
    /// The committed metadata at the arrival.
    pub(crate) before: Arc<Metadata>,
    /// The epoch at the arrival, if the receiver had written the newest committed batch.
    pub(crate) epoch: Option<i32>,
    pub(crate) is_alone: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct OpenRequests {
    waiting: BTreeMap<(NodeId, RequestKey), Pending>,
    /// The requests that have ended without a result, each with the last epoch in which its receiver can have written its records.
    undecided: Vec<(i32, Arc<ControllerRequest>)>,
    /// The last epoch that each node has led.
    last_led: BTreeMap<NodeId, i32>,
    committed_epoch: i32,
    /// The brokers and epochs that have asked to shut down. Any later heartbeat can complete that.
    shutdowns: BTreeSet<Session>,
}

impl OpenRequests {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &ControllerRequest> {
        let undecided = self.undecided.iter().map(|(_, request)| request);
        let waiting = self.waiting.values().map(|pending| &pending.request);
        waiting.chain(undecided).map(|request| &**request)
    }

    pub(crate) fn waiting_at(&mut self, node: NodeId) -> impl Iterator<Item = &mut Pending> {
        let waiting = self.waiting.iter_mut();
        waiting.filter_map(move |((receiver, _), it)| (*receiver == node).then_some(it))
    }

    /// Whether the broker with this id and epoch has asked to shut down, or asks to be fenced. Every broker does the latter while it starts.
    pub(crate) fn is_leaving(&self, broker: Session) -> bool {
        self.shutdowns.contains(&broker)
            || self.iter().any(|request| {
                matches!(request, ControllerRequest::BrokerHeartbeat(heartbeat)
                    if session_of(heartbeat) == broker && heartbeat.want_fence())
            })
    }

    pub(crate) fn on_election(&mut self, node: NodeId, epoch: i32) {
        self.last_led.insert(node, epoch);
    }

    pub(crate) fn on_arrival(&mut self, node: NodeId, key: RequestKey, pending: Pending) {
        if let ControllerRequest::BrokerHeartbeat(heartbeat) = &*pending.request
            && heartbeat.want_shut_down()
        {
            self.shutdowns.insert(session_of(heartbeat));
        }
        self.waiting.insert((node, key), pending);
    }

    /// A controller sends a result only after the records of the request are committed.
    pub(crate) fn on_response(
        &mut self,
        node: NodeId,
        key: RequestKey,
        outcome: &Result<ControllerResponse, RequestError>,
    ) -> Option<Pending> {
        use RequestError::{NotController, TimedOut, Unknown};
        let pending = self.waiting.remove(&(node, key))?;
        if matches!(outcome, Err(NotController { .. } | TimedOut | Unknown(_))) {
            self.leave_undecided(node, [pending.request.clone()]);
        }
        Some(pending)
    }

    pub(crate) fn on_restart(&mut self, node: NodeId) {
        let lost = self.waiting.extract_if(.., |(other, _), _| *other == node);
        let lost: Vec<_> = lost.map(|(_, pending)| pending.request).collect();
        self.leave_undecided(node, lost);
    }

    /// No record of an earlier epoch is committed after one of `epoch`.
    pub(crate) fn on_commit(&mut self, epoch: i32) {
        self.committed_epoch = epoch;
        self.undecided.retain(|(last, _)| *last >= epoch);
    }

    fn leave_undecided(
        &mut self,
        node: NodeId,
        requests: impl IntoIterator<Item = Arc<ControllerRequest>>,
    ) {
        if let Some(&epoch) = self.last_led.get(&node)
            && epoch >= self.committed_epoch
        {
            self.undecided
                .extend(requests.into_iter().map(|request| (epoch, request)));
        }
    }
}
