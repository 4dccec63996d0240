use determinism::Time;
use quorum_controller::{ControllerResponse, RequestError};
use records::NodeId;

/// Delay before the next connection to a controller that refused a request or was not reachable.
const RECONNECT_BACKOFF: Time = Time::from_millis(50);
/// Delay before the next search for the leader, if no controller is known.
const NO_CONTROLLER_BACKOFF: Time = Time::from_millis(100);
/// The default age after which a queued request times out instead of being sent.
pub(crate) const RETRY_TIMEOUT: Time = Time::from_millis(5_000);

/// The result of a request, as the network reports it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ChannelResponse {
    NotController,
    /// There is no connection, or it was lost.
    Disconnected,
    /// Any other response from the active controller.
    Final,
}

/// The next action of the channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    /// Do nothing before [`ControllerChannel::next_at`].
    Wait,
    /// Send the request to this node.
    Send(NodeId),
    /// Give up the request. Its sender receives a timeout.
    TimedOut,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Request {
    None,
    Waiting { created: Time, not_before: Time },
    InFlight { created: Time, sent: Time },
}

/// Sends requests to the active controller, one at a time.
///
/// Source: `4.4:server/…/NodeToControllerRequestThread.java`. A request goes to the leader that raft knows. If that
/// node answers "not controller" or does not answer, the channel forgets it and looks up the leader again.
#[derive(Clone, Debug)]
struct ControllerChannel {
    request: Request,
    controller: Option<NodeId>,
    timeout: Time,
}

impl ControllerChannel {
    fn new(timeout: Time) -> Self {
        ControllerChannel {
            timeout,
            request: Request::None,
            controller: None,
        }
    }

    /// Adds a request to the queue. Only one request is sent at a time.
    fn enqueue(&mut self, now: Time) {
        self.request = Request::Waiting {
            created: now,
            not_before: now,
        };
    }

    /// The time at which [`Self::step`] has work.
    fn next_at(&self) -> Option<Time> {
        match self.request {
            Request::None => None,
            Request::Waiting { not_before, .. } => Some(not_before),
            Request::InFlight { sent, .. } => Some(sent + self.timeout),
        }
    }

    /// Does the work that is due. `leader` is the leader that raft knows.
    fn step(&mut self, now: Time, leader: Option<NodeId>) -> Step {
        match self.request {
            Request::Waiting {
                created,
                not_before,
            } if not_before <= now => {
                if now.since(created) >= self.timeout {
                    self.request = Request::None;
                    return Step::TimedOut;
                }
                self.controller = self.controller.or(leader);
                if let Some(to) = self.controller {
                    self.request = Request::InFlight { created, sent: now };
                    return Step::Send(to);
                }
                self.request = Request::Waiting {
                    created,
                    not_before: now + NO_CONTROLLER_BACKOFF,
                };
                Step::Wait
            }
            Request::InFlight { sent, .. } if sent + self.timeout <= now => {
                self.on_response(now, ChannelResponse::Disconnected);
                Step::Wait
            }
            _ => Step::Wait,
        }
    }

    /// Handles a response. Returns whether it completes the request.
    fn on_response(&mut self, now: Time, response: ChannelResponse) -> bool {
        let Request::InFlight { created, .. } = self.request else {
            return false;
        };
        match response {
            ChannelResponse::NotController | ChannelResponse::Disconnected => {
                self.controller = None;
                self.request = Request::Waiting {
                    created,
                    not_before: now + RECONNECT_BACKOFF,
                };
                false
            }
            ChannelResponse::Final => {
                self.request = Request::None;
                true
            }
        }
    }
}

/// What [`RequestChannel::poll`] asks of its caller.
pub(crate) enum ChannelAction<T> {
    Nothing,
    /// Send the request to this node, under this number.
    Send(NodeId, u32, T),
    TimedOut,
}

/// A channel to the active controller with its request, which it numbers and retries.
#[derive(Clone, Debug)]
pub(crate) struct RequestChannel<T> {
    channel: ControllerChannel,
    request: Option<T>,
    /// The number of the last request that was sent.
    sent: u32,
}

impl<T: Clone> RequestChannel<T> {
    pub(crate) fn new(timeout: Time) -> Self {
        RequestChannel {
            channel: ControllerChannel::new(timeout),
            request: None,
            sent: 0,
        }
    }

    pub(crate) fn enqueue(&mut self, now: Time, request: T) {
        self.request = Some(request);
        self.channel.enqueue(now);
    }

    pub(crate) fn is_busy(&self) -> bool {
        self.request.is_some()
    }

    pub(crate) fn next_at(&self) -> Option<Time> {
        self.channel.next_at()
    }

    /// Does the work that is due. `leader` is the leader that raft knows.
    pub(crate) fn poll(&mut self, now: Time, leader: Option<NodeId>) -> ChannelAction<T> {
        match (self.channel.step(now, leader), &self.request) {
            (Step::Send(to), Some(request)) => {
                self.sent = self.sent.wrapping_add(1);
                ChannelAction::Send(to, self.sent, request.clone())
            }
            (Step::TimedOut, _) => {
                self.request = None;
                ChannelAction::TimedOut
            }
            _ => ChannelAction::Nothing,
        }
    }

    /// Handles a response, or with `None` a lost connection. Returns whether it completes the request.
    pub(crate) fn on_response(
        &mut self,
        now: Time,
        number: u32,
        outcome: Option<&Result<ControllerResponse, RequestError>>,
    ) -> bool {
        let response = match outcome {
            None => ChannelResponse::Disconnected,
            Some(Err(RequestError::NotController { .. })) => ChannelResponse::NotController,
            Some(_) => ChannelResponse::Final,
        };
        let is_complete = number == self.sent && self.channel.on_response(now, response);
        self.request.take_if(|_| is_complete);
        is_complete
    }
}

#[cfg(test)]
mod tests {
    use determinism::Time;
    use records::NodeId;

    use super::{ChannelResponse, ControllerChannel, Step};

    fn ms(millis: u64) -> Time {
        Time::from_millis(millis)
    }

    #[test]
    fn retries_at_the_new_leader_after_not_controller() {
        let mut channel = ControllerChannel::new(super::RETRY_TIMEOUT);
        assert_eq!(channel.next_at(), None);
        channel.enqueue(ms(0));
        assert_eq!(channel.step(ms(0), None), Step::Wait);
        assert_eq!(channel.next_at(), Some(ms(100)));
        assert_eq!(
            channel.step(ms(100), Some(NodeId(2))),
            Step::Send(NodeId(2))
        );
        assert!(!channel.on_response(ms(101), ChannelResponse::NotController));
        assert_eq!(
            channel.step(ms(151), Some(NodeId(3))),
            Step::Send(NodeId(3))
        );
        assert!(channel.on_response(ms(152), ChannelResponse::Final));
        assert_eq!(channel.next_at(), None);
    }

    #[test]
    fn gives_up_after_the_retry_timeout() {
        let mut channel = ControllerChannel::new(super::RETRY_TIMEOUT);
        channel.enqueue(ms(0));
        assert_eq!(channel.step(ms(0), Some(NodeId(1))), Step::Send(NodeId(1)));
        assert_eq!(channel.step(ms(5_000), None), Step::Wait);
        assert_eq!(channel.step(ms(5_050), None), Step::TimedOut);
    }
}
