//! What a host has yet to get through, and when Linux sends it again.
//!
//! Sources: RFC 8985, section 7; `tcp_schedule_loss_probe` in Linux's `net/ipv4/tcp_output.c`; `ip-sysctl.rst`.

use std::sync::Arc;

use determinism::Time;
use node::{Connection, Payload};
use raft::message::Response;
use releases::Rules;

use crate::Direction;
use crate::pending_message::Delivery;
use crate::socket::Socket;

/// The retransmission timeout beyond the round trip: the minimum of 200 ms, and the granularity of the kernel's timers.
const MIN_TIMEOUT: Time = Time::from_millis(207);
const MAX_TIMEOUT: Time = Time::from_secs(120);
/// The time until the tail loss probe beyond two round trips, if several segments are in flight.
const PROBE_DELAY: Time = Time::from_millis(8);
/// A SYN is sent again after one second this often, before its timeout begins to double (`tcp_syn_linear_timeouts`).
const LINEAR_SYN_TIMEOUTS: u32 = 4;

#[derive(Clone, Debug)]
pub(crate) enum Content {
    Syn,
    Data(Delivery, Connection, Arc<Rules>),
}

/// What a host has yet to get through.
#[derive(Clone, Debug)]
pub(crate) struct Segment {
    pub(crate) socket: Socket,
    pub(crate) direction: Direction,
    pub(crate) content: Content,
    pub(crate) retries: u32,
    /// The sender's power losses so far. With the next one, it forgets the segment.
    pub(crate) power_losses: u32,
}

impl Segment {
    pub(crate) fn payload(&self) -> Option<&Payload> {
        match &self.content {
            Content::Data(Delivery::Message(payload), ..) => Some(payload),
            _ => None,
        }
    }

    /// Kafka writes the records of a response apart from the bytes before and after them (`4.4:clients/…/protocol/SendBuilder.java`).
    pub(crate) fn write_count(&self) -> u32 {
        let has_records = match self.payload() {
            Some(Payload::RaftResponse { response, .. }) => match response {
                Response::Fetch(fetch) => {
                    fetch.partition.iter().any(|part| !part.records.is_empty())
                }
                Response::FetchSnapshot(_) => true,
                _ => false,
            },
            _ => false,
        };
        if has_records { 3 } else { 1 }
    }

    /// The time from the latest attempt to the next. The first retry of data is the tail loss probe, which starts the timer again.
    pub(crate) fn timeout(&self, round_trip: Time) -> Time {
        let doubled = |time: Time, times: u32| Time::from_micros(time.as_micros() << times.min(10));
        let timeout = match (&self.content, self.retries) {
            (Content::Syn, retries) => doubled(
                Time::from_secs(1),
                retries.saturating_sub(LINEAR_SYN_TIMEOUTS),
            ),
            (_, 0) if self.write_count() > 1 => PROBE_DELAY + round_trip + round_trip,
            (_, retries) => doubled(MIN_TIMEOUT + round_trip, retries.saturating_sub(1)),
        };
        timeout.min(MAX_TIMEOUT)
    }
}
