//! LIN-2.

use std::collections::{BTreeMap, BTreeSet};

use raft::message::Errors;
use raft_log::batch::Batch;
use records::NodeId;
use records::control::ControlRecord;
use records::feature::METADATA_VERSION;
use records::metadata::MetadataRecord;

use super::admin_model::{Change, Request, Response, Server, State};
use super::content::CommittedBatch;
use super::logs::Logs;
use super::observation::AdminChange;
use super::{Breach, Checker, Observation, Observed, StrictProperty};

/// After these errors, a request may have had its effect or not.
const UNDECIDED: [Errors; 6] = [
    Errors::REQUEST_TIMED_OUT,
    Errors::NOT_CONTROLLER,
    Errors::NOT_LEADER_OR_FOLLOWER,
    Errors::FENCED_LEADER_EPOCH,
    Errors::UNKNOWN_SERVER_ERROR,
    Errors::BROKER_NOT_AVAILABLE,
];

/// Compares each response with the model in every committed state between the request and the response.
#[derive(Clone, Debug, Default)]
pub(super) struct ResponsesMatch {
    state: State,
    /// The state before the open transaction.
    before: Option<Box<State>>,
    open: BTreeMap<u32, Open>,
    /// All changes that were ever requested.
    requested: BTreeSet<Change>,
    /// How often the registration of each node was requested to change.
    registrations: BTreeMap<NodeId, u32>,
    /// The voter sets in any log, with their offsets.
    voter_sets: BTreeSet<(i64, BTreeSet<NodeId>)>,
    /// The offset of the committed voter set.
    voters_offset: Option<i64>,
    /// The last epoch that each node led.
    led: BTreeMap<NodeId, i32>,
    /// The epoch of the last committed batch.
    epoch: i32,
    /// The last committed state of each earlier epoch in `led`. A deposed controller still decides with it.
    ended: BTreeMap<i32, State>,
    /// Topics and keys whose new values only the controller computes.
    lists: BTreeSet<(String, String)>,
}

#[derive(Clone, Debug)]
struct Open {
    request: Request,
    server: Server,
    allowed: Vec<Errors>,
    was_fulfilled: bool,
    /// The high watermark and [`ResponsesMatch::voters_offset`] at the time of the request.
    since: (i64, Option<i64>),
    /// The last epoch that the receiver had led at the time of the request.
    led: Option<i32>,
}

impl Open {
    fn consider(&mut self, state: &State) {
        for code in state.expected(&self.request, &self.server) {
            if !self.allowed.contains(code) {
                self.allowed.push(*code);
            }
        }
        self.was_fulfilled |= state.fulfils(&self.request);
    }
}

impl Checker for ResponsesMatch {
    fn id(&self) -> &'static str {
        StrictProperty::ResponsesMatch.definition().0
    }

    fn sentence(&self) -> &'static str {
        StrictProperty::ResponsesMatch.definition().1
    }

    fn source(&self) -> &'static str {
        StrictProperty::ResponsesMatch.definition().2
    }

    #[inline]
    fn check(&mut self, logs: &Logs, seen: &Observation<'_>) -> Result<(), Breach> {
        let outcome = match seen.what {
            Observed::Requested {
                number,
                request,
                server,
            } => {
                self.requested(logs, number, request, server);
                return Ok(());
            }
            Observed::Asked { wish, .. } => {
                self.asked(wish);
                return Ok(());
            }
            Observed::Responded { number, response } => self.responded(logs, number, response),
            Observed::Committed(batch) => self.committed(batch),
            Observed::Appended(batch) if batch.is_control() => {
                self.voter_sets
                    .extend(voter_set(batch).map(|voters| (batch.last_offset(), voters)));
                return Ok(());
            }
            Observed::Leads(epoch) => {
                self.led.insert(seen.node, epoch);
                return Ok(());
            }
            _ => return Ok(()),
        };
        if logs.is_complete() { outcome } else { Ok(()) }
    }
}

fn voter_set(batch: &Batch) -> Option<BTreeSet<NodeId>> {
    batch
        .shared_control_records()
        .ok()?
        .iter()
        .find_map(|record| match record {
            ControlRecord::KRaftVoters(record) => Some(
                record
                    .voters
                    .iter()
                    .map(|voter| NodeId(voter.voter_id))
                    .collect(),
            ),
            _ => None,
        })
}

impl ResponsesMatch {
    fn requested(&mut self, logs: &Logs, number: u32, request: &Request, server: &Server) {
        self.requested.extend(request.changes());
        if let Request::UnregisterController(id) | Request::RegisterBroker { id, .. } = request {
            *self.registrations.entry(*id).or_default() += 1;
        }
        let (request, server) = (request.clone(), server.clone());
        let since = (logs.committed_end(), self.voters_offset);
        let mut open = Open {
            led: self.led.get(&server.id).copied(),
            request,
            server,
            allowed: Vec::new(),
            was_fulfilled: false,
            since,
        };
        open.consider(self.before.as_deref().unwrap_or(&self.state));
        if let Some(stale) = open.led.and_then(|epoch| self.ended.get(&epoch)) {
            open.consider(stale);
        }
        self.open.insert(number, open);
    }

    /// Notes the changes of a request that the model may not know.
    fn asked(&mut self, wish: &AdminChange) {
        match wish.clone() {
            AdminChange::CreateTopic(name) => self.requested.insert(Change::NewTopic(name)),
            AdminChange::SetTopicConfig(topic, key, value) => self
                .requested
                .insert(Change::TopicConfig(topic, key, value)),
            AdminChange::EditTopicConfig(topic, key) => self.lists.insert((topic, key)),
            _ => false,
        };
    }

    fn was_requested(&self, change: &Change) -> bool {
        self.requested.contains(change)
            || matches!(change, Change::TopicConfig(topic, key, _) if self.lists.contains(&(topic.clone(), key.clone())))
    }

    fn responded(&mut self, logs: &Logs, number: u32, response: &Response) -> Result<(), Breach> {
        let Some(open) = self.open.remove(&number) else {
            return Ok(());
        };
        let is_right = match response {
            Response::Missing => true,
            Response::Code(code)
                if UNDECIDED.contains(code) || self.may_precede_a_commit(&open.request, *code) =>
            {
                true
            }
            // A refusal can rest on records that the successor has truncated.
            Response::Code(code) if *code != Errors::NONE && self.is_deposed(&open) => true,
            Response::Code(code) if !open.allowed.contains(code) => {
                return Err(Breach::WrongResponse {
                    request: open.request.to_string(),
                    found: *code,
                    expected: open.allowed,
                });
            }
            Response::Code(code) => *code != Errors::NONE || open.was_fulfilled,
            Response::Quorum {
                leader,
                high_watermark,
                voters,
            } => {
                let (committed, voters_offset) = open.since;
                let is_logged = |(offset, set): &(i64, BTreeSet<NodeId>)| {
                    Some(*offset) >= voters_offset && set == voters
                };
                let is_configured = voters_offset.is_none()
                    && (open.server.static_voters.is_empty()
                        || voters.iter().eq(&open.server.static_voters));
                *leader == open.server.id
                    && (*high_watermark == -1
                        || (committed..=logs.committed_end()).contains(high_watermark))
                    && (is_configured || self.voter_sets.iter().any(is_logged))
            }
        };
        if is_right {
            Ok(())
        } else {
            Err(Breach::WrongResult {
                request: open.request.to_string(),
            })
        }
    }

    fn is_deposed(&self, open: &Open) -> bool {
        open.led
            .is_some_and(|epoch| self.led.values().any(|other| *other > epoch))
    }

    /// Kafka returns these errors at once, so they can rest on the record of another request that is not committed yet.
    fn may_precede_a_commit(&self, request: &Request, code: Errors) -> bool {
        let is_repeated = |id| self.registrations.get(id).is_some_and(|count| *count > 1);
        match (request, code) {
            (Request::UnregisterController(id), Errors::CONTROLLER_ID_NOT_REGISTERED) => {
                let is_update =
                    |open: &Open| matches!(open.request, Request::UpdateFeatures { .. });
                is_repeated(id) || self.open.values().any(is_update)
            }
            (Request::Heartbeat { id, .. }, Errors::STALE_BROKER_EPOCH) => is_repeated(id),
            _ => false,
        }
    }

    fn committed(&mut self, batch: &CommittedBatch) -> Result<(), Breach> {
        let before = std::mem::replace(&mut self.epoch, batch.leader_epoch());
        if before != self.epoch {
            self.ended.insert(before, self.state.clone());
            self.ended
                .retain(|epoch, _| self.led.values().any(|led| led == epoch));
        }
        if batch.is_control() {
            self.voters_offset = voter_set(batch)
                .map(|_| batch.last_offset())
                .or(self.voters_offset);
            batch
                .shared_control_records()
                .unwrap_or_default()
                .iter()
                .for_each(|record| self.state.apply_control(record));
            self.open
                .values_mut()
                .for_each(|open| open.consider(&self.state));
        }
        // Nobody requests the bootstrap records.
        let is_bootstrap = self.state.level(METADATA_VERSION) == 0;
        let mut outcome = Ok(());
        for record in batch.metadata() {
            match &record.record {
                MetadataRecord::NoOp(_) => continue,
                MetadataRecord::BeginTransaction(_) => {
                    self.before = Some(Box::new(self.state.clone()));
                }
                MetadataRecord::EndTransaction(_) => self.before = None,
                MetadataRecord::AbortTransaction(_) => {
                    self.state = *self.before.take().unwrap_or_default();
                }
                record => {
                    let change = self
                        .state
                        .apply(record)
                        .filter(|_| !is_bootstrap && self.before.is_none());
                    if let Some(change) = change.filter(|change| !self.was_requested(change)) {
                        outcome = Err(Breach::UnrequestedChange {
                            change: format!("{change:?}"),
                        });
                    }
                }
            }
            self.open
                .values_mut()
                .for_each(|open| open.consider(&self.state));
        }
        outcome
    }
}

#[cfg(test)]
mod tests {
    use releases::Release;

    use super::super::testing::{Bench, data, metadata_version, voters};
    use super::*;

    /// A quorum of two at level 30 gets the request. The batch is committed before the response.
    fn judged(
        request: &Request,
        meanwhile: Option<Batch>,
        response: &Response,
    ) -> Result<(), String> {
        let mut bench = Bench::<ResponsesMatch>::new();
        bench.see(1, Observed::Appended(&voters(0, 1, &[1, 2])))?;
        bench.see(1, Observed::Appended(&data(1, 1, &[metadata_version(30)])))?;
        bench.see(1, Observed::HighWatermark(2))?;
        let (number, server) = (1, &Server::new(NodeId(1), Release::V4_4_0));
        bench.see(
            1,
            Observed::Requested {
                number,
                request,
                server,
            },
        )?;
        if let Some(batch) = meanwhile {
            bench.see(1, Observed::Appended(&batch))?;
            bench.see(1, Observed::HighWatermark(3))?;
        }
        bench.see(1, Observed::Responded { number, response })
    }

    #[test]
    fn the_code_and_the_result_must_both_be_right() {
        let upgrade = |level| Request::UpdateFeatures {
            levels: [(METADATA_VERSION.to_owned(), level)].into(),
            is_upgrade: true,
            is_dry_run: false,
        };
        let written = |level| Some(data(2, 1, &[metadata_version(level)]));
        let [granted, refused] = [Errors::NONE, Errors::INVALID_UPDATE_VERSION].map(Response::Code);
        assert_eq!(judged(&upgrade(31), written(31), &granted), Ok(()));
        assert_eq!(judged(&upgrade(29), None, &refused), Ok(()));
        for (level, meanwhile, response, expected) in [
            (31, None, &refused, "the model gives NONE"),
            (
                99,
                written(99),
                &granted,
                "the model gives INVALID_UPDATE_VERSION",
            ),
            (31, None, &granted, "not as the model says"),
            (31, written(32), &granted, "never requested"),
        ] {
            let error = judged(&upgrade(level), meanwhile, response)
                .err()
                .unwrap_or_default();
            assert!(error.contains(expected), "{level}: {error}");
        }
    }

    #[test]
    fn a_description_has_the_leader_the_high_watermark_and_the_voters() {
        let holds = |leader, high_watermark, voters: &[i32]| {
            let voters = voters.iter().copied().map(NodeId).collect();
            judged(
                &Request::DescribeQuorum,
                None,
                &Response::Quorum {
                    leader: NodeId(leader),
                    high_watermark,
                    voters,
                },
            )
            .is_ok()
        };
        assert!(holds(1, 2, &[1, 2]));
        assert!(
            !holds(2, 2, &[1, 2])
                && !holds(1, 1, &[1, 2])
                && !holds(1, 3, &[1, 2])
                && !holds(1, 2, &[1])
        );
    }
}
