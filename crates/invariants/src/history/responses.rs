//! LIN-2: the reference model allows every admin response, and every committed change was requested.

mod commits;
mod elr_configs;
mod pending;
mod uncommitted;

use std::collections::{BTreeMap, BTreeSet};

use protocol::controller::{ConfigForm, ControllerRequest, ResourceKind};
use raft::message::Errors;
use raft_log::batch::Batch;
use records::NodeId;
use records::feature::KRAFT_VERSION;
use records::metadata::MetadataRecord;

use self::pending::PendingRequest;
use crate::admin_model::{Request, Response, Server};
use crate::controller_model::State;
use crate::follower::Follower;
use crate::inspection::Inspection;
use crate::logs::Logs;
use crate::observation::{AdminChange, AdminOutcome};
use crate::promise::checkpoint_voters::voter_sets;
use crate::{Breach, Coverage, Observation, Observed, Skip};

/// Stands for the keys that a legacy `AlterConfigs` deletes without naming them.
const ANY_KEY: &str = "*";

/// Broker configs by broker id and key. Cluster-wide defaults have an empty id.
type BrokerConfigs = BTreeMap<(String, String), String>;

/// Where the metadata in the model come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Origin {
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
pub(crate) struct Responses {
    pub(crate) coverage: Coverage,
    follower: Follower,
    /// The committed state: the metadata of `follower`, with the voters.
    state: State,
    /// The offset after the last record that `state` contains.
    end_offset: i64,
    /// The leader of the highest epoch so far, and that epoch.
    leader: Option<(NodeId, i32)>,
    origin: Origin,
    /// Whether the committed voter set is in a part of the log that was not observed. An image does not contain it.
    are_voters_unknown: bool,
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
    /// Forgets the metadata of the old cluster, but not what was checked or skipped in it.
    pub(crate) fn begin_new_cluster(&mut self) {
        self.coverage = std::mem::take(self).coverage;
    }

    #[inline]
    pub(crate) fn observe(
        &mut self,
        logs: &Logs,
        observation: &Observation<'_>,
    ) -> Result<(), Breach> {
        match observation.what {
            Observed::Requested {
                number,
                request,
                server,
            } => {
                self.on_request(logs, number, request, server);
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
            Observed::Committed(batch) => return self.on_commit(logs, batch),
            Observed::RecordsFromZeroCheckpoint => self.forget_state(),
            Observed::Stable(view) => self.on_image(observation.node, view),
            // A real controller cannot report its own state after a record of an unknown type.
            Observed::Image(view) if view.rules.release.runs_on_jars() => {
                self.on_image(observation.node, view);
            }
            Observed::Appended(batch) if batch.is_control() => {
                self.voter_sets
                    .extend(voter_set(batch).map(|voters| (batch.last_offset(), voters)));
            }
            Observed::Leads(epoch) => {
                self.last_led_epochs.insert(observation.node, epoch);
                if self.first_epoch.is_none() {
                    self.first_epoch = Some(epoch);
                    self.first_log_end = logs.end_on(observation.node);
                }
                if self.leader.is_none_or(|(_, highest)| highest < epoch) {
                    self.leader = Some((observation.node, epoch));
                    // Where the log does not determine the metadata, two controllers need not agree.
                    if self.origin == Origin::Image {
                        self.forget_state();
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Stops checking until `origin` is set again, and leaves the pending requests unchecked.
    fn forget_state(&mut self) {
        self.origin = Origin::Unknown;
        for pending in self.pending.values_mut() {
            pending.depends_on_unknown_state = true;
        }
    }

    /// Tracks the requests whose responses are not modelled, but whose records affect other requests.
    #[inline]
    pub(crate) fn inspect(&mut self, event: &Inspection<'_>) {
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

    fn on_request(&mut self, logs: &Logs, number: u32, request: &Request, server: &Server) {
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
            precedes_bootstrap: self.follower.stable().version() == 0,
            offsets_at_request: (logs.committed_end(), self.voters_offset),
        };
        pending.depends_on_unknown_state = match self.origin {
            Origin::Log => false,
            Origin::Image => self.is_deposed(&pending),
            Origin::Unknown => true,
        } || (self.are_voters_unknown
            && depends_on_voters(&pending.request));
        pending.add_candidate_state(&State {
            metadata: self.follower.stable().clone(),
            ..self.state.clone()
        });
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
}
