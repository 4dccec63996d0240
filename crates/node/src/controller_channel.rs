use config::ServerConfig;
use determinism::Time;
use quorum_controller::{ControllerResponse, RequestError};
use records::NodeId;

use crate::Channel;

/// Delay before a request is retried after `NOT_CONTROLLER`, a lost connection or a response timeout.
const RECONNECT_BACKOFF: Time = Time::from_millis(50);
/// Delay before the next search for the leader, if no controller is known.
const NO_CONTROLLER_BACKOFF: Time = Time::from_millis(100);

/// The timeouts of a [`Channel`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeouts {
    response: Time,
    retry: Time,
}

impl Timeouts {
    pub(crate) fn of(channel: Channel, config: &ServerConfig) -> Self {
        Timeouts {
            response: channel.request_timeout(config),
            retry: channel.retry_timeout(config),
        }
    }

    pub(crate) fn at_most(self, limit: Time) -> Self {
        Timeouts {
            response: self.response.min(limit),
            retry: self.retry.min(limit),
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ChannelAction<T> {
    Nothing,
    /// Send the request to this node, with this correlation id.
    Send(NodeId, u32, T),
    /// Report a timeout. The channel has dropped the request.
    TimedOut,
}

#[derive(Clone, Debug)]
struct PendingRequest<T> {
    request: T,
    created_at: Time,
    /// The deadline for the response if the request is in flight, or else the time of the next attempt to send it.
    due_at: Time,
    is_in_flight: bool,
}

/// Sends requests to the active controller, one at a time, and retries them.
///
/// Source: `4.4:server/…/NodeToControllerRequestThread.java`. A request goes to the leader that raft knows. If that
/// node responds with `NOT_CONTROLLER` or does not respond, the channel looks up the leader again.
#[derive(Clone, Debug)]
pub(crate) struct RequestChannel<T> {
    pending: Option<PendingRequest<T>>,
    controller: Option<NodeId>,
    pub(crate) timeouts: Timeouts,
    /// The correlation id of the last request sent. Responses with any other id are stale.
    last_id: u32,
}

impl<T: Clone> RequestChannel<T> {
    pub(crate) fn new(timeouts: Timeouts) -> Self {
        RequestChannel {
            pending: None,
            controller: None,
            timeouts,
            last_id: 0,
        }
    }

    /// Queues a request, replacing any pending request.
    pub(crate) fn enqueue(&mut self, now: Time, request: T) {
        self.pending = Some(PendingRequest {
            request,
            created_at: now,
            due_at: now,
            is_in_flight: false,
        });
    }

    /// The node to which requests go, until one fails there.
    pub(crate) fn controller(&self) -> Option<NodeId> {
        self.controller
    }

    pub(crate) fn is_busy(&self) -> bool {
        self.pending.is_some()
    }

    pub(crate) fn next_at(&self) -> Option<Time> {
        self.pending.as_ref().map(|pending| pending.due_at)
    }

    /// Sends, retries or expires the pending request if it is due. `leader` is the leader that raft knows.
    pub(crate) fn poll(&mut self, now: Time, leader: Option<NodeId>) -> ChannelAction<T> {
        let Some(pending) = self
            .pending
            .as_mut()
            .filter(|pending| pending.due_at <= now)
        else {
            return ChannelAction::Nothing;
        };
        if pending.is_in_flight {
            self.on_response(now, self.last_id, None); // Treat the overdue response as a lost connection.
            return ChannelAction::Nothing;
        }
        if now.since(pending.created_at) >= self.timeouts.retry {
            self.pending = None;
            return ChannelAction::TimedOut;
        }
        self.controller = self.controller.or(leader);
        let Some(controller) = self.controller else {
            pending.due_at = now + NO_CONTROLLER_BACKOFF;
            return ChannelAction::Nothing;
        };
        pending.is_in_flight = true;
        pending.due_at = now + self.timeouts.response;
        self.last_id = self.last_id.wrapping_add(1);
        ChannelAction::Send(controller, self.last_id, pending.request.clone())
    }

    /// Handles a response; `None` means a lost connection. Returns true if the response completes the request.
    pub(crate) fn on_response(
        &mut self,
        now: Time,
        correlation_id: u32,
        outcome: Option<&Result<ControllerResponse, RequestError>>,
    ) -> bool {
        let in_flight = self.pending.as_mut().filter(|pending| pending.is_in_flight);
        let Some(pending) = in_flight.filter(|_| correlation_id == self.last_id) else {
            return false;
        };
        if let None | Some(Err(RequestError::NotController { .. })) = outcome {
            self.controller = None;
            pending.is_in_flight = false;
            pending.due_at = now + RECONNECT_BACKOFF;
            return false;
        }
        self.pending = None;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIVE_SECONDS: Timeouts = Timeouts {
        response: Time::from_secs(5),
        retry: Time::from_secs(5),
    };

    fn ms(millis: u64) -> Time {
        Time::from_millis(millis)
    }

    #[test]
    fn retries_at_the_new_leader_after_not_controller() {
        let not_controller = Err(RequestError::NotController { active: None });
        let success = Ok(ControllerResponse::BrokerRegistered { epoch: 1 });
        let mut channel = RequestChannel::new(FIVE_SECONDS);
        assert_eq!(channel.next_at(), None);
        channel.enqueue(ms(0), ());
        assert_eq!(channel.poll(ms(0), None), ChannelAction::Nothing);
        assert_eq!(channel.next_at(), Some(ms(100)));
        assert_eq!(
            channel.poll(ms(100), Some(NodeId(2))),
            ChannelAction::Send(NodeId(2), 1, ())
        );
        assert!(!channel.on_response(ms(101), 1, Some(&not_controller)));
        assert_eq!(
            channel.poll(ms(151), Some(NodeId(3))),
            ChannelAction::Send(NodeId(3), 2, ())
        );
        assert!(channel.on_response(ms(152), 2, Some(&success)));
        assert_eq!(channel.next_at(), None);
    }

    #[test]
    fn gives_up_after_the_retry_timeout() {
        let mut channel = RequestChannel::new(FIVE_SECONDS);
        channel.enqueue(ms(0), ());
        assert_eq!(
            channel.poll(ms(0), Some(NodeId(1))),
            ChannelAction::Send(NodeId(1), 1, ())
        );
        assert_eq!(channel.poll(ms(5_000), None), ChannelAction::Nothing);
        assert_eq!(channel.poll(ms(5_050), None), ChannelAction::TimedOut);
    }
}
