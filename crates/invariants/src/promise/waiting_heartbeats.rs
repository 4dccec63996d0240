//! The part of BRK-7 about heartbeats that have reached a controller, and wait in its queue.

use std::collections::BTreeMap;

use determinism::Time;
use protocol::controller::ControllerRequest;
use records::NodeId;
use records::metadata::MetadataRecord;

use super::Fact;
use crate::metadata_facts::Change;
use crate::open_requests::{Session, session_of};
use crate::{Breach, Context};

#[derive(Clone, Debug, Default)]
pub(super) struct WaitingHeartbeats {
    /// The offset of the next record of each active controller.
    next_offsets: BTreeMap<NodeId, i64>,
    /// The heartbeats without a response: each with its arrival, and the controller's next offset at that moment.
    waiting: BTreeMap<(NodeId, Session), BTreeMap<Time, i64>>,
}

impl WaitingHeartbeats {
    pub(super) fn check(&mut self, cx: &Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::Event { process, .. } => match process.next_write_offset() {
                Some(offset) => _ = self.next_offsets.insert(cx.node, offset),
                None => _ = self.next_offsets.remove(&cx.node),
            },
            Fact::RequestArrived {
                now,
                request: ControllerRequest::BrokerHeartbeat(heartbeat),
            } => {
                if let Some(offset) = self.next_offsets.get(&cx.node) {
                    let waiting = self.waiting.entry((cx.node, session_of(heartbeat)));
                    waiting.or_default().insert(now, *offset);
                }
            }
            Fact::Exchange(exchange) => {
                if let ControllerRequest::BrokerHeartbeat(heartbeat) = exchange.request
                    && let Some(waiting) = self.waiting.get_mut(&(cx.node, session_of(heartbeat)))
                {
                    waiting.remove(&exchange.arrived);
                }
            }
            Fact::Change(change) => return self.check_change(change).map_or(Ok(()), Err),
            _ => {}
        }
        Ok(())
    }

    /// A heartbeat that arrives between the write of the record and its commit is too late.
    fn check_change(&self, change: &Change<'_>) -> Option<Breach> {
        let session = match change.record {
            MetadataRecord::BrokerRegistrationChange(it) if it.fenced > 0 => {
                (it.broker_id, it.broker_epoch)
            }
            MetadataRecord::FenceBroker(record) => (record.id, record.epoch),
            _ => return None,
        };
        let leader = change.leader?;
        let mut waiting = self
            .waiting
            .get(&(leader.node, session))?
            .range(leader.since..);
        let is_in_time = waiting.any(|(arrival, offset)| {
            *offset <= change.offset && change.now < *arrival + leader.settings.session_timeout
        });
        let was_unfenced = !change.before.broker(session.0)?.fenced;
        (is_in_time && was_unfenced && !change.requests.is_leaving(session)).then(|| {
            Breach::FencedWhileWaiting {
                subject: format!("broker {}", session.0),
                offset: change.offset,
            }
        })
    }
}
