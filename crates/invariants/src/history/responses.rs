//! LIN-2: the reference model allows every admin response, and every committed change was requested.

mod elr_configs;
mod pending;
mod uncommitted;

use std::collections::{BTreeMap, BTreeSet};

use protocol::controller::{ConfigForm, ControllerRequest, ResourceKind};
use raft::message::Errors;
use raft_log::batch::Batch;
use records::NodeId;
use records::feature::{ELIGIBLE_LEADER_REPLICAS_VERSION, KRAFT_VERSION};
use records::metadata::MetadataRecord;

use self::elr_configs::{ANY_KEY, BrokerConfigs, broker_configs};
use self::pending::PendingRequest;
use super::model::Model;
use crate::admin_model::{Request, Response, Server};
use crate::content::{CommittedBatch, level_in};
use crate::controller_model::State;
use crate::inspection::Inspection;
use crate::logs::Logs;
use crate::observation::{AdminChange, AdminOutcome};
use crate::promise::checkpoint_voters::voter_sets;
use crate::{Breach, Coverage, Observation, Observed, Skip};

/// Where the metadata in the model come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Origin {
    /// A replay of the whole log.
    #[default]
    Log,
    /// The image of the current leader, and the records after it.
    Image,
    /// The log does not determine the metadata, and the current leader has not shown its image yet.
    Unknown,
}

/// Compares each response with the model in every committed state between the request and the response.
#[derive(Clone, Debug, Default)]
pub(super) struct Responses {
    pub(super) coverage: Coverage,
    pub(super) origin: Origin,
    /// Whether the committed voter set is in a part of the log that was not observed. An image does not contain it.
    pub(super) are_voters_unknown: bool,
    pending: BTreeMap<u32, PendingRequest>,
    requested_changes: BTreeSet<AdminChange>,
    /// For each node, the number of `RegisterBroker` and `UnregisterController` requests.
    registration_counts: BTreeMap<NodeId, u32>,
    /// The broker that each pending request registers or unregisters, by request number.
    pending_registrations: BTreeMap<u32, NodeId>,
    /// The records that the scenario command `write` has injected, until they are committed.
    injected_records: Vec<MetadataRecord>,
    /// The first epoch with an observed leader. Earlier records were written before the run, so their requests are unknown.
    first_epoch: Option<i32>,
    /// The log end of that leader when it was first observed. A copy of a running leader has earlier records of its own epoch.
    first_log_end: i64,
    /// The static `min.insync.replicas` of the servers that received a feature update.
    static_min_isr: BTreeSet<i32>,
    /// Every voter set that a node has appended, committed or not, with its offset.
    voter_sets: BTreeSet<(i64, BTreeSet<NodeId>)>,
    /// The offset of the committed voter set.
    voters_offset: Option<i64>,
    last_led_epochs: BTreeMap<NodeId, i32>,
    last_committed_epoch: i32,
    /// The last committed state of each earlier epoch in `last_led_epochs`. A deposed controller still responds from that state.
    final_states: BTreeMap<i32, State>,
    /// Whether the current batch needs no matching admin request: it has bootstrap records, or was written before the run.
    needs_no_request: bool,
    /// The broker configs before the current batch, if that batch enables eligible leader replicas (ELR).
    configs_before_elr: Option<BrokerConfigs>,
    /// The broker ids and config keys that each request may still change.
    pending_configs: BTreeMap<u32, Vec<(String, String)>>,
    /// The broker configs changed concurrently with the last feature update. Their records can share the update's batch.
    concurrent_configs: BTreeSet<(String, String)>,
}

fn depends_on_voters(request: &Request) -> bool {
    match request {
        Request::AddVoter(_) | Request::RemoveVoter(_) | Request::DescribeQuorum => true,
        Request::UpdateFeatures { levels, .. } => levels.contains_key(KRAFT_VERSION),
        _ => false,
    }
}

fn voter_set(batch: &Batch) -> Option<BTreeSet<NodeId>> {
    let (_, members) = voter_sets(batch).into_iter().next()?;
    Some(members.into_iter().map(|(id, _)| NodeId(id)).collect())
}

impl Responses {
    /// Handles an observation. If it is a committed batch, `model` has not applied that batch yet.
    #[inline]
    pub(super) fn observe(
        &mut self,
        logs: &Logs,
        model: &Model,
        observation: &Observation<'_>,
    ) -> Result<(), Breach> {
        match observation.what {
            Observed::Requested {
                number,
                request,
                server,
            } => {
                self.on_request(logs, model, number, request, server);
            }
            // Feature changes are recorded in `on_request`, which can distinguish dry runs.
            Observed::Asked { wish: change, .. }
                if !matches!(change, AdminChange::SetFeature(..)) =>
            {
                self.requested_changes.insert(change.clone());
            }
            Observed::Responded { number, response } => {
                return self.on_response(logs, number, response);
            }
            Observed::Committed(batch) => self.begin_batch(model, batch),
            Observed::Appended(batch) if batch.is_control() => {
                self.voter_sets
                    .extend(voter_set(batch).map(|voters| (batch.last_offset(), voters)));
            }
            Observed::Leads(epoch) => {
                self.last_led_epochs.insert(observation.node, epoch);
                if self.first_epoch.is_none() {
                    self.first_epoch = Some(epoch);
                    if let Some(log) = logs.replica(observation.node) {
                        self.first_log_end = log.end_offset();
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Stops checking until `origin` is set again, and leaves the pending requests unchecked.
    pub(super) fn forget_state(&mut self) {
        self.origin = Origin::Unknown;
        for pending in self.pending.values_mut() {
            pending.depends_on_unknown_state = true;
        }
    }

    /// Tracks the requests whose responses are not modelled, but whose records affect other requests.
    #[inline]
    pub(super) fn inspect(&mut self, event: &Inspection<'_>) {
        match *event {
            Inspection::Sent {
                number,
                request: Some(request),
            } => match request {
                ControllerRequest::UnregisterBroker(id) => {
                    _ = self.pending_registrations.insert(number, *id);
                }
                ControllerRequest::RegisterBroker(broker) => {
                    self.pending_registrations.insert(number, broker.broker_id);
                }
                ControllerRequest::AlterConfigs(request) => {
                    let broker_resources = request
                        .resources
                        .iter()
                        .filter(|(resource, _)| resource.kind == ResourceKind::Broker);
                    let keys = broker_resources.flat_map(|(resource, changes)| {
                        let any_key = (request.form == ConfigForm::Legacy).then_some(ANY_KEY);
                        let keys = changes
                            .iter()
                            .map(|change| change.name.as_str())
                            .chain(any_key);
                        keys.map(|key| (resource.name.clone(), key.to_owned()))
                    });
                    self.concurrent_configs.extend(keys.clone());
                    self.pending_configs.insert(number, keys.collect());
                }
                ControllerRequest::WriteRecords(records) => {
                    self.injected_records
                        .extend(records.iter().map(|entry| entry.record.clone()));
                }
                _ => {}
            },
            Inspection::Processed {
                number: Some(number),
                node,
                processed,
                ..
            } => {
                if let Some(pending) = self.pending.get_mut(&number) {
                    pending.on_processed(node, processed);
                }
            }
            Inspection::Received {
                number, response, ..
            } => {
                self.pending_registrations.remove(&number);
                if response.is_some_and(|response| response.is_conclusive()) {
                    self.pending_configs.remove(&number);
                }
            }
            _ => {}
        }
    }

    fn on_request(
        &mut self,
        logs: &Logs,
        model: &Model,
        number: u32,
        request: &Request,
        server: &Server,
    ) {
        match request.clone() {
            Request::UpdateFeatures {
                levels,
                is_dry_run: false,
                ..
            } => {
                self.concurrent_configs =
                    self.pending_configs.values().flatten().cloned().collect();
                self.static_min_isr.insert(server.min_insync_replicas);
                let entries = levels.into_iter();
                self.requested_changes
                    .extend(entries.map(|(name, level)| AdminChange::SetFeature(name, level)));
            }
            Request::UnregisterController(id) | Request::RegisterBroker { id, .. } => {
                *self.registration_counts.entry(id).or_default() += 1;
            }
            Request::DeleteTopic(name) => {
                self.requested_changes
                    .insert(AdminChange::DeleteTopic(name));
            }
            _ => {}
        }
        let mut pending = PendingRequest {
            leader_epoch: self.last_led_epochs.get(&server.id).copied(),
            request: request.clone(),
            server: server.clone(),
            allowed_codes: Some(Vec::new()),
            uncommitted_codes: None,
            was_fulfilled: false,
            had_to_fail: false,
            needs_old_state: false,
            depends_on_unknown_state: false,
            precedes_bootstrap: model.follower.stable().version() == 0,
            offsets_at_request: (logs.committed_end(), self.voters_offset),
        };
        pending.depends_on_unknown_state = match self.origin {
            Origin::Log => false,
            Origin::Image => self.is_deposed(&pending),
            Origin::Unknown => true,
        } || (self.are_voters_unknown
            && depends_on_voters(&pending.request));
        pending.add_candidate_state(&model.stable());
        if let Some(deposed_state) = pending
            .leader_epoch
            .and_then(|epoch| self.final_states.get(&epoch))
        {
            let may_succeed = |pending: &PendingRequest| pending.check_code(Errors::NONE).is_ok();
            let could_succeed = may_succeed(&pending);
            pending.add_candidate_state(deposed_state);
            pending.needs_old_state = !could_succeed && may_succeed(&pending);
        }
        self.pending.insert(number, pending);
    }

    fn on_response(&mut self, logs: &Logs, number: u32, response: &Response) -> Result<(), Breach> {
        let Some(pending) = self.pending.remove(&number) else {
            return Ok(());
        };
        let (result, refusal) = match *response {
            Response::Missing => return Ok(()),
            Response::Code(code) if AdminOutcome::from_code(code) == AdminOutcome::Inconclusive => {
                self.coverage.excuse(Skip::Inconclusive);
                return Ok(());
            }
            Response::Code(code) => (
                pending.check_code(code),
                (code != Errors::NONE).then_some(code),
            ),
            Response::Quorum {
                leader,
                high_watermark,
                ref voters,
            } => (
                self.check_quorum(logs, &pending, leader, high_watermark, voters),
                None,
            ),
        };
        let needs_excuse = result.is_err() || pending.depends_on_unknown_state;
        let exemption = match refusal.filter(|_| needs_excuse) {
            Some(code) if self.reflects_uncommitted_state(&pending, code) => {
                Some(Skip::UncommittedState)
            }
            // A refusal can be based on records that the next leader has truncated.
            Some(_) if self.is_deposed(&pending) => Some(Skip::DeposedController),
            _ => pending
                .depends_on_unknown_state
                .then_some(Skip::UnknownState),
        };
        if let Some(skip) = exemption {
            self.coverage.excuse(skip);
            return Ok(());
        }
        self.coverage.mark_if(pending.allowed_codes.is_some());
        result?;
        if pending.allowed_codes.is_none() {
            self.coverage.excuse(Skip::UnmodelledResponse);
        } else if refusal.is_some() {
            self.coverage
                .excuse_if(!pending.had_to_fail, Skip::Undetermined);
        } else {
            self.coverage
                .excuse_if(pending.needs_old_state, Skip::DeposedController);
        }
        Ok(())
    }

    /// Checks the response to `DescribeQuorum`.
    fn check_quorum(
        &self,
        logs: &Logs,
        pending: &PendingRequest,
        leader: NodeId,
        high_watermark: i64,
        voters: &BTreeSet<NodeId>,
    ) -> Result<(), Breach> {
        let (committed, voters_offset) = pending.offsets_at_request;
        let is_in_log = |(offset, set): &(i64, BTreeSet<NodeId>)| {
            Some(*offset) >= voters_offset && set == voters
        };
        let is_configured = voters_offset.is_none()
            && (pending.server.static_voters.is_empty()
                || voters.iter().eq(&pending.server.static_voters));
        let (server, end) = (pending.server.id, logs.committed_end());
        let difference = if leader != server {
            format!("the leader is {leader}, and not {server}")
        } else if high_watermark != -1 && !(committed..=end).contains(&high_watermark) {
            format!("the high watermark {high_watermark} is not between {committed} and {end}")
        } else if !is_configured && !self.voter_sets.iter().any(is_in_log) {
            let voters = crate::one_line::joined(voters);
            format!("the voters {{{voters}}} are not those of the log")
        } else {
            return Ok(());
        };
        let request = pending.request.to_string();
        Err(Breach::WrongResult { request }.with_difference(difference))
    }

    fn is_deposed(&self, pending: &PendingRequest) -> bool {
        pending
            .leader_epoch
            .is_some_and(|epoch| self.last_led_epochs.values().any(|other| *other > epoch))
    }

    fn begin_batch(&mut self, model: &Model, batch: &CommittedBatch) {
        let old_epoch = std::mem::replace(&mut self.last_committed_epoch, batch.leader_epoch());
        if old_epoch != self.last_committed_epoch {
            self.final_states.insert(old_epoch, model.state.clone());
            self.final_states
                .retain(|epoch, _| self.last_led_epochs.values().any(|other| other == epoch));
        }
        if batch.is_control() && voter_set(batch).is_some() {
            self.voters_offset = Some(batch.last_offset());
        }
        self.needs_no_request = model.state.metadata.version() == 0
            || Some(self.last_committed_epoch) < self.first_epoch
            || batch.next_offset() <= self.first_log_end;
        let mut records = batch.metadata().iter();
        let enables_elr =
            records.any(|record| level_in(record, ELIGIBLE_LEADER_REPLICAS_VERSION) > Some(0));
        let is_upgrade =
            enables_elr && !self.needs_no_request && !model.follower.is_in_transaction();
        self.configs_before_elr = is_upgrade.then(|| broker_configs(&model.state));
    }

    pub(super) fn add_candidate_state(&mut self, state: &State) {
        for pending in self.pending.values_mut() {
            pending.add_candidate_state(state);
        }
    }

    /// Checks a committed record after the model has applied it.
    pub(super) fn check_record(
        &mut self,
        model: &Model,
        record: &MetadataRecord,
        change: Option<&AdminChange>,
    ) -> Result<(), Breach> {
        self.add_candidate_state(&model.state);
        if let Some(position) = self
            .injected_records
            .iter()
            .position(|entry| entry == record)
        {
            self.injected_records.remove(position);
            self.configs_before_elr = None;
            return Ok(());
        }
        let change = match (record, change) {
            _ if self.needs_no_request || model.follower.is_in_transaction() => return Ok(()),
            (MetadataRecord::UnregisterController(change), _)
                if !self
                    .registration_counts
                    .contains_key(&NodeId(change.controller_id)) =>
            {
                format!("unregister controller {}", change.controller_id)
            }
            (_, Some(change)) if !change.is_among(&self.requested_changes) => change.to_string(),
            _ => return Ok(()),
        };
        Err(Breach::UnrequestedChange { change })
    }

    /// Checks the broker configs after a batch that enables ELR.
    pub(super) fn end_batch(&mut self, state: &State) -> Result<(), Breach> {
        let Some(before) = self.configs_before_elr.take() else {
            return Ok(());
        };
        elr_configs::check(
            &mut self.coverage,
            before,
            &broker_configs(state),
            &self.static_min_isr,
            &self.concurrent_configs,
        )
    }
}
