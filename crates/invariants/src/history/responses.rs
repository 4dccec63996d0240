//! LIN-2.

use std::collections::{BTreeMap, BTreeSet};

use image::parts::configs::BROKER;
use protocol::controller::{ControllerRequest, ResourceKind};
use raft::message::Errors;
use raft_log::batch::Batch;
use records::NodeId;
use records::control::ControlRecord;
use records::feature::METADATA_VERSION;
use records::metadata::MetadataRecord;

use crate::admin_model::{Request, Response, Server};
use crate::content::CommittedBatch;
use crate::controller_model::{Replay, State};
use crate::inspection::Inspection;
use crate::logs::Logs;
use crate::observation::{AdminChange, Answer};
use crate::{Breach, Compared, Observation, Observed};

const ELR: &str = "eligible.leader.replicas.version";
const MIN_ISR: &str = "min.insync.replicas";

/// The configs of brokers by their owner and key. Those of the cluster have no owner.
type BrokerConfigs = BTreeMap<(String, String), String>;

/// Compares each response with the model in every committed state between the request and the response.
#[derive(Clone, Debug, Default)]
pub(super) struct Responses {
    pub(super) compared: Compared,
    open: BTreeMap<u32, Open>,
    /// All changes that were ever requested.
    requested: BTreeSet<AdminChange>,
    /// The number of requests to change the registration of each node.
    registrations: BTreeMap<NodeId, u32>,
    /// The broker of each open request that ends a registration.
    replaced_brokers: BTreeMap<u32, NodeId>,
    /// The records that `write` has given to a controller, until they are committed.
    given: Vec<MetadataRecord>,
    /// The first epoch with an observed leader. Earlier records were on the disks already, and their requests are unknown.
    first_epoch: Option<i32>,
    /// The static `min.insync.replicas` of the servers that were asked to update features.
    static_min_isr: BTreeSet<i32>,
    /// The voter sets in any log, with their offsets.
    voter_sets: BTreeSet<(i64, BTreeSet<NodeId>)>,
    /// The offset of the committed voter set.
    voters_offset: Option<i64>,
    /// The last epoch that each node led.
    led: BTreeMap<NodeId, i32>,
    /// The epoch of the last committed batch.
    epoch: i32,
    /// The last committed state of each earlier epoch in `led`. A deposed controller still responds from that state.
    ended: BTreeMap<i32, State>,
    /// Whether the current batch has bootstrap records or was on the disks already, so that it has no request.
    needs_no_request: bool,
    /// The configs before the current batch, if it enables eligible leader replicas.
    before_elr: Option<BrokerConfigs>,
    /// The owners and keys of the broker configs that each open request changes.
    open_configs: BTreeMap<u32, Vec<(String, String)>>,
    /// Those that were changed while the last update of features was open. Raft can put both requests into one batch.
    concurrent_configs: BTreeSet<(String, String)>,
}

#[derive(Clone, Debug)]
struct Open {
    request: Request,
    server: Server,
    /// `None` if the model did not know the response at some moment.
    allowed: Option<Vec<Errors>>,
    was_fulfilled: bool,
    /// The high watermark and [`Responses::voters_offset`] at the time of the request.
    since: (i64, Option<i64>),
    /// The last epoch that the receiver had led at the time of the request.
    led: Option<i32>,
}

impl Open {
    fn consider(&mut self, state: &State) {
        let more = state.allowed(&self.request, &self.server);
        self.allowed = self.allowed.take().zip(more).map(|(mut all, mut more)| {
            more.retain(|code| !all.contains(code));
            all.append(&mut more);
            all
        });
        self.was_fulfilled |= state.fulfils(&self.request);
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

impl Responses {
    /// Handles an observation. If it is a committed batch, `model` has not applied that batch yet.
    #[inline]
    pub(super) fn observe(
        &mut self,
        logs: &Logs,
        model: &Replay,
        seen: &Observation<'_>,
    ) -> Result<(), Breach> {
        match seen.what {
            Observed::Requested {
                number,
                request,
                server,
            } => {
                self.requested(logs, model, number, (request, server));
            }
            // Only the request itself says whether an update of features is a dry run.
            Observed::Asked { wish, .. } if !matches!(wish, AdminChange::SetFeature(..)) => {
                self.requested.insert(wish.clone());
            }
            Observed::Responded { number, response } => {
                return self.responded(logs, number, response);
            }
            Observed::Committed(batch) => self.begin_batch(model, batch),
            Observed::Appended(batch) if batch.is_control() => {
                self.voter_sets
                    .extend(voter_set(batch).map(|voters| (batch.last_offset(), voters)));
            }
            Observed::Leads(epoch) => {
                self.led.insert(seen.node, epoch);
                self.first_epoch.get_or_insert(epoch);
            }
            _ => {}
        }
        Ok(())
    }

    /// Follows the requests whose responses are not modelled, but whose records affect other requests.
    #[inline]
    pub(super) fn inspect(&mut self, seen: &Inspection<'_>) {
        match *seen {
            Inspection::Sent {
                number,
                request: Some(request),
                ..
            } => match request {
                ControllerRequest::UnregisterBroker(id) => {
                    _ = self.replaced_brokers.insert(number, *id);
                }
                ControllerRequest::RegisterBroker(broker) => {
                    self.replaced_brokers.insert(number, broker.broker_id);
                }
                ControllerRequest::AlterConfigs(request) => {
                    let of_brokers = request
                        .resources
                        .iter()
                        .filter(|(resource, _)| resource.kind == ResourceKind::Broker);
                    let keys = of_brokers.flat_map(|(resource, changes)| {
                        changes
                            .iter()
                            .map(|change| (resource.name.clone(), change.name.clone()))
                    });
                    self.concurrent_configs.extend(keys.clone());
                    self.open_configs.insert(number, keys.collect());
                }
                ControllerRequest::WriteRecords(records) => {
                    self.given
                        .extend(records.iter().map(|given| given.record.clone()));
                }
                _ => {}
            },
            Inspection::Received { number, .. } => {
                self.replaced_brokers.remove(&number);
                self.open_configs.remove(&number);
            }
            _ => {}
        }
    }

    fn requested(
        &mut self,
        logs: &Logs,
        model: &Replay,
        number: u32,
        (request, server): (&Request, &Server),
    ) {
        match request.clone() {
            Request::UpdateFeatures {
                levels,
                is_dry_run: false,
                ..
            } => {
                self.concurrent_configs = self.open_configs.values().flatten().cloned().collect();
                self.static_min_isr.insert(server.min_insync_replicas);
                let entries = levels.into_iter();
                self.requested
                    .extend(entries.map(|(name, level)| AdminChange::SetFeature(name, level)));
            }
            Request::UnregisterController(id) | Request::RegisterBroker { id, .. } => {
                *self.registrations.entry(id).or_default() += 1;
            }
            Request::CreateTopic { name, .. } => {
                self.requested.insert(AdminChange::CreateTopic(name));
            }
            Request::DeleteTopic(name) => _ = self.requested.insert(AdminChange::DeleteTopic(name)),
            Request::SetTopicConfig { topic, key, value } => {
                self.requested
                    .insert(AdminChange::SetTopicConfig(topic, key, value));
            }
            _ => {}
        }
        let request = request.general_form().unwrap_or_else(|| request.clone());
        let server = server.clone();
        let since = (logs.committed_end(), self.voters_offset);
        let mut open = Open {
            led: self.led.get(&server.id).copied(),
            request,
            server,
            allowed: Some(Vec::new()),
            was_fulfilled: false,
            since,
        };
        open.consider(model.stable());
        if let Some(stale) = open.led.and_then(|epoch| self.ended.get(&epoch)) {
            open.consider(stale);
        }
        self.open.insert(number, open);
    }

    /// Whether a request explains this change. An edit of a list explains any new value, which only the controller computes.
    fn was_requested(&self, change: &AdminChange) -> bool {
        self.requested.contains(change)
            || matches!(change, AdminChange::SetTopicConfig(topic, key, _)
                if self.requested.contains(&AdminChange::EditTopicConfig(topic.clone(), key.clone())))
    }

    fn responded(&mut self, logs: &Logs, number: u32, response: &Response) -> Result<(), Breach> {
        let Some(open) = self.open.remove(&number) else {
            return Ok(());
        };
        let is_right = match response {
            Response::Missing => return Ok(()),
            Response::Code(code)
                if Answer::of(*code) == Answer::SaysNothing
                    || self.may_precede_a_commit(&open.request, *code) =>
            {
                return Ok(());
            }
            // A refusal can be based on records that the next leader has truncated.
            Response::Code(code) if *code != Errors::NONE && self.is_deposed(&open) => {
                return Ok(());
            }
            Response::Code(code) if open.allowed.iter().any(|all| !all.contains(code)) => {
                return Err(Breach::WrongResponse {
                    request: open.request.to_string(),
                    found: *code,
                    expected: open.allowed.unwrap_or_default(),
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
        self.compared
            .mark_if(logs.is_complete() && open.allowed.is_some());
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

    /// Kafka returns these errors immediately, so they can be based on an uncommitted record of another request.
    fn may_precede_a_commit(&self, request: &Request, code: Errors) -> bool {
        let is_repeated = |id| self.registrations.get(id).is_some_and(|count| *count > 1);
        match (request, code) {
            (Request::UnregisterController(id), Errors::CONTROLLER_ID_NOT_REGISTERED) => {
                let is_update =
                    |open: &Open| matches!(open.request, Request::UpdateFeatures { .. });
                is_repeated(id) || self.open.values().any(is_update)
            }
            (Request::Heartbeat { id, .. }, Errors::STALE_BROKER_EPOCH) => {
                is_repeated(id) || self.replaced_brokers.values().any(|broker| broker == id)
            }
            _ => false,
        }
    }

    fn begin_batch(&mut self, model: &Replay, batch: &CommittedBatch) {
        let before = std::mem::replace(&mut self.epoch, batch.leader_epoch());
        if before != self.epoch {
            self.ended.insert(before, model.state.clone());
            self.ended
                .retain(|epoch, _| self.led.values().any(|led| led == epoch));
        }
        if batch.is_control() && voter_set(batch).is_some() {
            self.voters_offset = Some(batch.last_offset());
        }
        self.needs_no_request =
            model.state.level(METADATA_VERSION) == 0 || Some(self.epoch) < self.first_epoch;
        let enables_elr = batch.metadata().iter().any(|entry| {
            matches!(&entry.record, MetadataRecord::FeatureLevel(feature)
                if feature.name == ELR && feature.feature_level > 0)
        });
        let is_upgrade = enables_elr && !self.needs_no_request && !model.is_in_transaction();
        self.before_elr = is_upgrade.then(|| model.state.configs_of(BROKER));
    }

    pub(super) fn reached(&mut self, state: &State) {
        self.open.values_mut().for_each(|open| open.consider(state));
    }

    /// Checks a committed record after the model has applied it.
    pub(super) fn applied(
        &mut self,
        model: &Replay,
        record: &MetadataRecord,
        change: Option<&AdminChange>,
    ) -> Result<(), Breach> {
        self.reached(&model.state);
        if let Some(at) = self.given.iter().position(|given| given == record) {
            self.given.remove(at);
            self.before_elr = None;
            return Ok(());
        }
        // These texts are frozen, because run hashes cover them.
        let change = match (record, change.filter(|change| !self.was_requested(change))) {
            _ if self.needs_no_request || model.is_in_transaction() => return Ok(()),
            (MetadataRecord::UnregisterController(change), _)
                if !self
                    .registrations
                    .contains_key(&NodeId(change.controller_id)) =>
            {
                format!("Unregistration(NodeId({}))", change.controller_id)
            }
            (_, Some(AdminChange::SetFeature(name, level))) => {
                format!("Feature(\"{name}\", {level})")
            }
            (_, Some(AdminChange::CreateTopic(name))) => format!("NewTopic(\"{name}\")"),
            (_, Some(AdminChange::DeleteTopic(name))) => format!("DeletedTopic(\"{name}\")"),
            (_, Some(AdminChange::SetTopicConfig(topic, key, value))) => {
                format!(
                    "TopicConfig(\"{topic}\", \"{key}\", \"{}\")",
                    crate::config_value::shown(key, value)
                )
            }
            _ => return Ok(()),
        };
        Err(Breach::UnrequestedChange { change })
    }

    /// With eligible leader replicas, all brokers need the same `min.insync.replicas`. An upgrade therefore gives the cluster the
    /// controller's value unless it has one, removes those of single brokers, and changes nothing else (KIP-966).
    pub(super) fn end_batch(&mut self, state: &State) -> Result<(), Breach> {
        let Some(mut expected) = self.before_elr.take() else {
            return Ok(());
        };
        let (found, of_cluster) = (
            state.configs_of(BROKER),
            (String::new(), MIN_ISR.to_owned()),
        );
        let written = found.get(&of_cluster).filter(|value| {
            value
                .parse()
                .is_ok_and(|value| self.static_min_isr.contains(&value))
        });
        let written = written.cloned().unwrap_or_default();
        expected.retain(|(owner, key), _| owner.is_empty() || key != MIN_ISR);
        expected.entry(of_cluster).or_insert(written);
        let mut places = expected.keys().chain(found.keys());
        match places
            .find(|at| {
                expected.get(*at) != found.get(*at) && !self.concurrent_configs.contains(*at)
            })
            .cloned()
        {
            Some((owner, key)) => Err(Breach::ElrConfig { owner, key }),
            None => Ok(()),
        }
    }
}
