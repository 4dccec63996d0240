//! The part of BRK-7 about heartbeats that have reached a controller, and wait in its queue.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use protocol::controller::ControllerRequest;
use records::NodeId;

use super::Fact;
use crate::{Breach, Context};

/// A controller, and a broker's id and epoch.
type Session = (NodeId, NodeId, i64);

#[derive(Clone, Debug, Default)]
pub(super) struct WaitingHeartbeats {
    /// The arrival of each session's last heartbeat, if that has no response yet and has found the broker unfenced.
    arrivals: BTreeMap<Session, Time>,
    /// The sessions of the brokers that are unfenced in the memory of an active controller.
    unfenced: BTreeSet<Session>,
    /// The brokers and epochs that have asked to be fenced or to shut down.
    leaving: BTreeSet<(NodeId, i64)>,
}

impl WaitingHeartbeats {
    /// Looks at the controller's memory, because a heartbeat can arrive between the decision to fence and its commit.
    pub(super) fn check(&mut self, cx: &Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::RequestArrived {
                now,
                request: ControllerRequest::BrokerHeartbeat(heartbeat),
            } => {
                let (id, epoch) = (heartbeat.broker_id, heartbeat.broker_epoch);
                if heartbeat.want_fence() || heartbeat.want_shut_down() {
                    self.leaving.insert((id, epoch));
                } else if self.unfenced.contains(&(cx.node, id, epoch)) {
                    self.arrivals.insert((cx.node, id, epoch), now);
                }
            }
            Fact::Exchange(exchange) => {
                if let ControllerRequest::BrokerHeartbeat(heartbeat) = exchange.request {
                    let session = (cx.node, heartbeat.broker_id, heartbeat.broker_epoch);
                    self.arrivals.remove(&session);
                }
            }
            Fact::Event { now, process, .. } => {
                let Some(image) = process.active_image() else {
                    self.unfenced.retain(|(node, ..)| *node != cx.node);
                    // A real node shows no image while it has uncommitted records.
                    if process.claim_epoch().is_none() {
                        self.arrivals.retain(|(node, ..), _| *node != cx.node);
                    }
                    return Ok(());
                };
                for broker in image.cluster().brokers() {
                    let (id, epoch) = (NodeId(broker.broker_id), broker.broker_epoch);
                    if !broker.fenced {
                        self.unfenced.insert((cx.node, id, epoch));
                        continue;
                    }
                    self.unfenced.remove(&(cx.node, id, epoch));
                    if let Some(arrival) = self.arrivals.remove(&(cx.node, id, epoch))
                        && now < arrival + process.session_timeout()
                        && !self.leaving.contains(&(id, epoch))
                    {
                        return Err(Breach::FencedWhileWaiting {
                            subject: format!("broker {id}"),
                            offset: cx.logs.committed_end() - 1,
                        });
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }
}
