//! BRK-5 and BRK-7: a broker's session begins with a heartbeat, and lasts for the session timeout.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use image::MetadataImage;
use protocol::api_error::ErrorCode;
use protocol::controller::{ControllerRequest, ControllerResponse, RequestError};
use records::NodeId;

use super::waiting_heartbeats::WaitingHeartbeats;
use super::{Check, Fact, Promise};
use crate::inspection::PERIOD;
use crate::metadata_facts::{Change, Exchange, changed_broker};
use crate::open_requests::{Session, session_of};
use crate::{Breach, Context, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct SessionsAreKept {
    caught_up: BTreeSet<Session>,
    /// For each controller and broker, the arrival of the last heartbeat that the controller has accepted.
    contacts: BTreeMap<(NodeId, Session), Time>,
}

impl Promise for SessionsAreKept {
    const CHECK: Check = Check {
        id: "BRK-5",
        statement: "A broker is unfenced only after a heartbeat that shows that it has caught up. It is then fenced, or replaced by \
            a new process, only at its own request or after its session has expired.",
        details: "",
        source: "KIP-631",
        input: "a broker that is unfenced",
    };

    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::RequestArrived {
                request: ControllerRequest::BrokerHeartbeat(heartbeat),
                ..
            } => {
                let wants_to_serve = !heartbeat.want_fence() && !heartbeat.want_shut_down();
                // A broker's epoch is at most the offset of its registration.
                if wants_to_serve && heartbeat.metadata_offset >= heartbeat.broker_epoch {
                    self.caught_up.insert(session_of(heartbeat));
                }
            }
            Fact::Exchange(exchange) => {
                if let (
                    ControllerRequest::BrokerHeartbeat(heartbeat),
                    Ok(ControllerResponse::Heartbeat(reply)),
                ) = (exchange.request, exchange.outcome)
                    && !reply.is_fenced
                {
                    self.contacts
                        .insert((cx.node, session_of(heartbeat)), exchange.arrived);
                }
            }
            Fact::Change(change) => return self.check_change(cx, change),
            _ => {}
        }
        Ok(())
    }
}

impl SessionsAreKept {
    fn check_change(&self, cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        let Some(id) = changed_broker(change.record) else {
            return Ok(());
        };
        let Some((old, new)) = change.before.broker(id).zip(change.after.broker(id)) else {
            return Ok(());
        };
        let Some(leader) = change.leader else {
            cx.excuse_if(old.fenced != new.fenced, Skip::UnknownRequest);
            return Ok(());
        };
        cx.coverage.mark();
        let (session, subject, offset) = (
            (id, old.broker_epoch),
            format!("broker {id}"),
            change.offset,
        );
        // A new active controller gives each unfenced broker a whole session. The record was written before its commit, which is now.
        let contact = self
            .contacts
            .get(&(leader.node, session))
            .map_or(leader.since, |contact| leader.since.max(*contact));
        let has_session = !old.fenced && change.now < contact + leader.settings.session_timeout;
        if old.incarnation_id != new.incarnation_id {
            if has_session {
                return Err(Breach::LiveBrokerReplaced { subject, offset });
            }
        } else if old.broker_epoch != new.broker_epoch {
            // BRK-4 reports this.
        } else if has_session && new.fenced && !change.requests.is_leaving(session) {
            return Err(Breach::LiveBrokerFenced { subject, offset });
        } else if old.fenced && !new.fenced && !self.caught_up.contains(&session) {
            return Err(Breach::UnfencedTooEarly { subject, offset });
        }
        Ok(())
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct SessionsEnd {
    /// For each controller and broker, when the controller last received or answered a heartbeat.
    heartbeats: BTreeMap<(NodeId, i32), Time>,
    /// For each controller and unfenced broker, the controller's epoch and the number of periods without a request of the broker.
    silences: BTreeMap<(NodeId, i32), (i32, u64)>,
    waiting: WaitingHeartbeats,
}

impl Promise for SessionsEnd {
    const CHECK: Check = Check {
        id: "BRK-7",
        statement: "A broker that sends no heartbeats is fenced within two session timeouts, and a fenced broker that sends none \
            does not keep a new process from registering. No broker is fenced while its heartbeat waits at the controller.",
        details: "It needs `pedantic`. Its time limits are checked once a second, unless the process or one of its threads is \
            paused.",
        source: "KIP-631",
        input: "`pedantic`, and a registered broker",
    };

    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        self.waiting.check(cx, fact)?;
        match *fact {
            Fact::RequestArrived { now, request } => self.on_contact(cx.node, now, request),
            Fact::Exchange(exchange) => {
                let result = self.check_refusal(cx, exchange);
                self.on_contact(cx.node, exchange.now, exchange.request);
                return result;
            }
            Fact::Periodic { process, .. } if process.expires_sessions() => {
                if let (Some(epoch), Some(image)) = (process.claim_epoch(), process.active_image())
                {
                    return self.check_silence(cx, epoch, image, process.session_timeout());
                }
            }
            _ => {}
        }
        Ok(())
    }
}

impl SessionsEnd {
    fn on_contact(&mut self, node: NodeId, now: Time, request: &ControllerRequest) {
        match request {
            ControllerRequest::BrokerHeartbeat(heartbeat) => {
                self.heartbeats.insert((node, heartbeat.broker_id.0), now);
                self.silences.remove(&(node, heartbeat.broker_id.0));
            }
            ControllerRequest::RegisterBroker(registration) => {
                self.silences.remove(&(node, registration.broker_id.0));
            }
            _ => {}
        }
    }

    fn check_refusal(&self, cx: &mut Context<'_>, exchange: &Exchange<'_>) -> Result<(), Breach> {
        let ControllerRequest::RegisterBroker(registration) = exchange.request else {
            return Ok(());
        };
        let id = registration.broker_id.0;
        let is_duplicate = matches!(exchange.outcome, Err(RequestError::Refused(refusal)) if refusal.error == ErrorCode::DuplicateBrokerRegistration);
        let is_blocked = is_duplicate
            && exchange
                .before
                .broker(id)
                .is_some_and(|broker| broker.fenced);
        let Some(leader) = exchange.leader else {
            cx.excuse_if(is_blocked, Skip::DeposedController);
            return Ok(());
        };
        cx.coverage.mark();
        let last_heartbeat = self.heartbeats.get(&(cx.node, id));
        // A session does not outlast the epoch of the controller that has granted it.
        let is_silent = last_heartbeat.is_none_or(|at| {
            *at < leader.since || *at + leader.settings.session_timeout < exchange.arrived
        });
        if is_blocked && is_silent {
            return Err(Breach::DeadSessionBlocks {
                subject: format!("broker {id}"),
                offset: exchange.offset,
            });
        }
        Ok(())
    }

    /// Counts one period of the controller that is active in `epoch`. It counts no time, because a paused controller fences nobody.
    fn check_silence(
        &mut self,
        cx: &mut Context<'_>,
        epoch: i32,
        image: &MetadataImage,
        timeout: Time,
    ) -> Result<(), Breach> {
        let max_periods = 2 * timeout.as_millis() / PERIOD.as_millis() + 2;
        for broker in image.cluster().brokers().filter(|broker| !broker.fenced) {
            cx.coverage.mark();
            let silence = self
                .silences
                .entry((cx.node, broker.broker_id))
                .or_insert((epoch, 0));
            *silence = (epoch, if silence.0 == epoch { silence.1 + 1 } else { 1 });
            if silence.1 > max_periods {
                return Err(Breach::SilentBrokerNotFenced {
                    subject: format!("broker {}", broker.broker_id),
                    offset: cx.logs.committed_end() - 1,
                });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use records::metadata::{RegisterBrokerRecord, VersionedRecord};

    use super::*;
    use crate::logs::Logs;
    use crate::testing::replay;
    use crate::{Coverage, Symptom};

    #[test]
    fn a_silent_broker_must_be_fenced_within_one_epoch() {
        let broker = RegisterBrokerRecord {
            fenced: false,
            ..Default::default()
        };
        let rules = releases::Release::V4_4_0.rules();
        let image = replay(&[VersionedRecord::new(0, broker)], &rules);
        let (logs, mut coverage, mut promise) =
            (Logs::default(), Coverage::default(), SessionsEnd::default());
        let mut cx = Context::new(&logs, NodeId(1), &mut coverage);
        let results = [1, 1, 1, 1, 2, 2, 2, 2, 2]
            .map(|epoch| promise.check_silence(&mut cx, epoch, &image, PERIOD).err());
        assert_eq!(results.iter().position(Option::is_some), Some(8));
        assert_eq!(
            results[8].as_ref().map(Breach::symptom),
            Some(Symptom::SilentBrokerNotFenced)
        );
    }
}
