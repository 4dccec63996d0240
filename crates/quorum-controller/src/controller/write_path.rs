//! The writes of the active controller (`ControllerWriteEvent` and `appendRecords` in `4.4:…/QuorumController.java`;
//! failures: `4.4:…/controller/errors/EventHandlerExceptionInfo.java`).

use determinism::Time;
use image::FaultPolicy;
use listener::{AppendError, RaftClient};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::controller::ZkMigration;
use releases::mutant; // `mutant!` is true if a test has injected that bug.

use super::Controller;
use super::event::ControllerEvent;
use crate::activation::{self, ActivationInput};
use crate::control_state::ControlState;
use crate::fault::FatalFault;
use crate::periodic_task::PeriodicTask;
use crate::request::{
    AclBinding, BrokerHeartbeat, BrokerOrigin, BrokerRegistration, ControllerRequest,
    ControllerResponse, CreateTopics, RequestError, RequestId,
};
use crate::result::{Atomicity, ControllerResult, OperationResult, RequestResult, WriteFailure};
use crate::zk_migration::PRE_MIGRATION;
use crate::{
    acl_control, alter_partition, broker_control, cluster_control, config_control, election,
    feature_control, partition_control, quota_control, reassignment_control, request_versions,
    scram_control, topic_control,
};

#[derive(Debug, thiserror::Error)]
enum WriteError {
    #[error(transparent)]
    Fatal(#[from] FatalFault),
    #[error(transparent)]
    Failed(#[from] WriteFailure),
}

impl Controller {
    pub(super) fn run_write(
        &mut self,
        now: Time,
        event: &ControllerEvent,
        raft: &mut impl RaftClient,
    ) -> Result<(), FatalFault> {
        match self.write(now, event, raft) {
            Ok(()) => Ok(()),
            Err(WriteError::Fatal(fault)) => Err(fault),
            Err(WriteError::Failed(failure)) => self.handle_failure(event, &failure, raft),
        }
    }

    fn write(
        &mut self,
        now: Time,
        event: &ControllerEvent,
        raft: &mut impl RaftClient,
    ) -> Result<(), WriteError> {
        if let ControllerEvent::Request(_, request) = event {
            request_versions::check(self.view(), request)?;
        }
        let Some(epoch) = self.claim_epoch else {
            return Err(WriteFailure::NotController.into());
        };
        self.check_pre_migration(event)?;
        let (result, response) = self.generate_records(now, epoch, event, raft)?;
        let (awaited_offset, last_offset) = if result.records.is_empty() {
            // There is nothing to write, but the response may reflect uncommitted state, so it waits for all pending writes.
            let next_offset = self.offsets.next_write_offset().unwrap_or(0);
            let pending = self.deferred.highest_pending_offset();
            let awaited = pending.filter(|_| !mutant!(self.rules, EmptyWriteAnsweredEarly));
            (awaited, next_offset - 1)
        } else {
            let last = self.append_records(now, epoch, &result, raft)?;
            (Some(last), last)
        };
        self.after_write(now, event, &response, last_offset);
        self.last_request.set_outcome(|| response.clone());
        let response = request_id(event).map(|id| (id, response));
        if let Some(offset) = awaited_offset.filter(|_| !mutant!(self.rules, AnswerBeforeCommit)) {
            self.deferred
                .add(offset, response)
                .map_err(|error| WriteFailure::Unexpected(error.to_string()))?;
        } else if let Some((id, response)) = response {
            self.reply(id, response);
        }
        Ok(())
    }

    /// Starts the periodic tasks after an activation, records the offset of a controlled shutdown, and schedules partition elections.
    fn after_write(
        &mut self,
        now: Time,
        event: &ControllerEvent,
        response: &RequestResult,
        last_offset: i64,
    ) {
        if let ControllerEvent::CompleteActivation = event {
            self.start_periodic_tasks(now);
        }
        if let (
            ControllerEvent::Request(_, ControllerRequest::BrokerHeartbeat(heartbeat)),
            Ok(ControllerResponse::Heartbeat(reply)),
        ) = (event, response)
            && reply.in_controlled_shutdown
            && let Some(heartbeats) = &mut self.heartbeats
        {
            heartbeats.begin_controlled_shutdown(heartbeat.broker_id, last_offset);
        }
        self.schedule_elections(now);
    }

    /// Rejects most events while a 3.9 cluster waits for the migration from `ZooKeeper` (`RUNS_IN_PREMIGRATION` in
    /// `3.9:…/QuorumController.java`).
    fn check_pre_migration(&self, event: &ControllerEvent) -> Result<(), WriteFailure> {
        let is_allowed = match event {
            ControllerEvent::CompleteActivation | ControllerEvent::Raft(_) => true,
            ControllerEvent::Task(task) => *task == PeriodicTask::WriteNoOpRecord,
            ControllerEvent::Request(_, request) => matches!(
                request,
                ControllerRequest::RegisterController(_)
                    | ControllerRequest::RegisterBroker(_)
                    | ControllerRequest::RegisterForeignBroker(..)
                    | ControllerRequest::UnregisterBroker(_)
                    | ControllerRequest::BrokerHeartbeat(_)
            ),
        };
        match self.rules.controller.zk_migration {
            ZkMigration::Supported
                if !is_allowed && self.image().features().zk_migration_state() == PRE_MIGRATION =>
            {
                Err(WriteFailure::NotController)
            }
            ZkMigration::Supported | ZkMigration::Gone => Ok(()),
        }
    }

    fn generate_records(
        &mut self,
        now: Time,
        epoch: i32,
        event: &ControllerEvent,
        raft: &mut impl RaftClient,
    ) -> Result<(ControllerResult, RequestResult), WriteError> {
        let result = match event {
            ControllerEvent::CompleteActivation => {
                let transaction_start = self.offsets.transaction_start_offset();
                let state_before =
                    transaction_start.and_then(|start| self.offsets.timeline().state_at(start - 1));
                let input = ActivationInput {
                    now,
                    epoch,
                    config: &self.config,
                    rules: &self.rules,
                    bootstrap: &self.bootstrap,
                    image: self.image(),
                    transaction_start,
                    image_before_transaction: state_before.map(ControlState::image),
                    has_ever_replayed: self.has_ever_replayed,
                    current_version: self.metadata_version(),
                };
                let activation = activation::generate(&input).map_err(FatalFault::Activation)?;
                let result = activation.result();
                self.record_activation(activation);
                result
            }
            ControllerEvent::Task(task) => self.run_task(now, *task)?,
            ControllerEvent::Request(_, request) => {
                return Ok(self.dispatch_request(now, epoch, request, raft)?);
            }
            ControllerEvent::Raft(_) => ControllerResult::atomic(Vec::new()),
        };
        Ok((result, Ok(ControllerResponse::Done)))
    }

    fn dispatch_request(
        &mut self,
        now: Time,
        epoch: i32,
        request: &ControllerRequest,
        raft: &mut impl RaftClient,
    ) -> Result<(ControllerResult, RequestResult), WriteFailure> {
        let view = self.view();
        let done = |result| (result, ControllerResponse::Done);
        let stable_state = || {
            self.offsets
                .timeline()
                .state_at(self.offsets.last_stable_offset())
        };
        let (result, response) = match request {
            ControllerRequest::RegisterController(registration) => {
                done(cluster_control::register_controller(view, registration)?)
            }
            ControllerRequest::UpdateFeatures(update) => {
                return feature_control::update_features(view, now, epoch, update, raft);
            }
            ControllerRequest::RegisterBroker(body) => self.register_broker(now, body, raft)?,
            ControllerRequest::RegisterForeignBroker(body, from) => {
                self.refuse(now, body, *from)?
            }
            ControllerRequest::UnregisterBroker(broker) => {
                done(broker_control::unregister_broker(view, *broker)?)
            }
            ControllerRequest::BrokerHeartbeat(body) => self.process_heartbeat(now, body)?,
            ControllerRequest::CreateTopics(topics) => {
                self.create_topics(&topics.as_slice().into())?
            }
            ControllerRequest::CreateConfiguredTopics(body) => self.create_topics(body)?,
            ControllerRequest::CreatePartitions(body) => {
                let (view, heartbeats, rng) = self.active_state()?;
                partition_control::create_partitions(view, heartbeats, rng, body)?
            }
            ControllerRequest::DeleteTopics(names) => {
                topic_control::delete_topics(view, stable_state(), names)
            }
            ControllerRequest::DeleteTopicsById(ids) => {
                topic_control::delete_topics_by_id(view, stable_state(), ids)
            }
            ControllerRequest::ElectAllLeaders(kind) => election::elect_all_leaders(view, *kind)?,
            ControllerRequest::SetConfigs(change) => config_control::set_configs(view, change),
            ControllerRequest::AlterConfigs(body) => config_control::alter_configs(view, body)?,
            ControllerRequest::CreateAcls(acls) => self.create_acls(acls)?,
            ControllerRequest::DeleteAcls(filters) => acl_control::delete_acls(view, filters)?,
            ControllerRequest::AlterScramCredentials(body) => {
                scram_control::alter_credentials(view, body)
            }
            ControllerRequest::AlterClientQuotas(body) => quota_control::alter_quotas(view, body)?,
            ControllerRequest::AllocateProducerIds {
                broker,
                broker_epoch,
            } => broker_control::allocate_producer_ids(view, *broker, *broker_epoch)?,
            ControllerRequest::ElectLeaders(body) => election::elect_leaders(view, body)?,
            ControllerRequest::AlterPartition(body) => {
                alter_partition::alter_partition(view, body)?
            }
            ControllerRequest::Reassign(body) => reassignment_control::reassign(view, body)?,
            ControllerRequest::AssignReplicas(body) => {
                alter_partition::assign_replicas(view, body)?
            }
            ControllerRequest::UnregisterController(controller) => {
                done(cluster_control::unregister_controller(view, *controller)?)
            }
            ControllerRequest::WriteRecords(records) => {
                done(ControllerResult::atomic(records.clone()))
            }
            // Fault injection: simulates an unexpected exception in the event handler.
            ControllerRequest::MeetBug => {
                let text = "the controller meets a bug".to_owned();
                return Err(WriteFailure::Unexpected(text));
            }
        };
        Ok((result, Ok(response)))
    }

    fn register_broker(
        &mut self,
        now: Time,
        registration: &BrokerRegistration,
        raft: &impl RaftClient,
    ) -> OperationResult {
        let next_offset = self.offsets.next_write_offset();
        let kraft_version = raft.kraft_version();
        let (view, heartbeats, _) = self.active_state()?;
        let outcome = broker_control::register_broker(
            view,
            heartbeats,
            now,
            registration,
            kraft_version,
            next_offset,
        )?;
        self.reschedule_fencing(now);
        Ok(outcome)
    }

    fn refuse(
        &mut self,
        now: Time,
        registration: &BrokerRegistration,
        origin: BrokerOrigin,
    ) -> OperationResult {
        let (view, heartbeats, _) = self.active_state()?;
        broker_control::refuse_foreign(view, heartbeats, now, registration, origin)
    }

    fn process_heartbeat(&mut self, now: Time, heartbeat: &BrokerHeartbeat) -> OperationResult {
        let (view, heartbeats, _) = self.active_state()?;
        let outcome = broker_control::process_heartbeat(view, heartbeats, now, heartbeat)?;
        self.reschedule_fencing(now);
        Ok(outcome)
    }

    fn create_topics(&mut self, request: &CreateTopics) -> OperationResult {
        let (view, heartbeats, rng) = self.active_state()?;
        topic_control::create_topics(view, heartbeats, rng, request)
    }

    fn create_acls(&mut self, acls: &[AclBinding]) -> OperationResult {
        let cluster_names = self.cluster_names;
        let (view, _, rng) = self.active_state()?;
        let (result, response) = acl_control::create_acls(view, cluster_names, &mut rng.ids, acls)?;
        // Some releases insert each ACL id both now and during replay. That can resize the hash table and reorder later deletions.
        if !self
            .rules
            .safeguards
            .acls_wait_for_their_records
            .is_present()
        {
            for record in &result.records {
                if let MetadataRecord::AccessControlEntry(acl) = &record.record {
                    self.offsets.state_mut().acl_ids.insert(acl.id, ());
                }
            }
        }
        Ok((result, response))
    }

    /// Appends the records in batches that respect the size limit, and returns the offset of the last record.
    fn append_records(
        &mut self,
        now: Time,
        epoch: i32,
        result: &ControllerResult,
        raft: &mut impl RaftClient,
    ) -> Result<i64, WriteError> {
        let (records, atomicity) = (&result.records, result.atomicity);
        let limit = self.config.max_records_per_batch;
        if atomicity == Atomicity::Atomic {
            if records.len() > limit {
                let text = format!(
                    "{} records belong into one append, the limit is {limit}",
                    records.len()
                );
                return Err(WriteFailure::Unexpected(text).into());
            }
            return self.append_batch(now, epoch, records, raft);
        }
        // `small_appends` is a simulator setting: the number of records per append, to spread a transaction over several batches.
        if let Some(size) = self.config.small_appends.filter(|_| !records.is_empty()) {
            let mut last_offset = 0;
            for chunk in records.chunks(size.max(1)) {
                last_offset = self.append_batch(now, epoch, chunk, raft)?;
            }
            return Ok(last_offset);
        }
        // Without the fix for KAFKA-21129, a record count that is a multiple of the limit ends in an empty append, which raft refuses.
        let mut rest = records.as_slice();
        let avoids_empty_last_append = self.rules.safeguards.last_append_has_records.is_present();
        while rest.len() > limit || (rest.len() == limit && !avoids_empty_last_append) {
            self.append_batch(now, epoch, &rest[..limit], raft)?;
            rest = &rest[limit..];
        }
        self.append_batch(now, epoch, rest, raft)
    }

    /// Prepares the append, replays the records, and then schedules the append. Returns the offset of the last record.
    fn append_batch(
        &mut self,
        now: Time,
        epoch: i32,
        records: &[VersionedRecord],
        raft: &mut impl RaftClient,
    ) -> Result<i64, WriteError> {
        // In some releases the controller predicts the offsets of its records instead of getting them from raft. Those releases
        // replay before they append, so even a failed append must set `has_ever_replayed` (KAFKA-20839).
        let predicts_offsets = !self.rules.safeguards.offsets_come_from_raft.is_present();
        self.has_ever_replayed |= predicts_offsets;
        let append_result = match self
            .offsets
            .next_write_offset()
            .filter(|_| predicts_offsets)
        {
            Some(base_offset) => raft.prepare_append_at(now, epoch, base_offset, records),
            None => raft.prepare_append(now, epoch, records),
        };
        self.has_failed_empty_append |= matches!(append_result, Err(AppendError::NoRecords));
        let last_offset = append_result.map_err(append_failure)?;
        let base_offset = last_offset - records.len() as i64 + 1;
        tracing::debug!(epoch, base_offset, last_offset, "appends records");
        for (index, record) in records.iter().enumerate() {
            let offset = base_offset + index as i64;
            self.replay(now, record, offset)
                .map_err(|reason| FatalFault::OwnRecord {
                    record: record.record.name(),
                    offset,
                    base_offset,
                    reason,
                })?;
            self.update_no_op_schedule(now, record);
        }
        raft.schedule_prepared_append(now).map_err(append_failure)?;
        self.offsets
            .handle_schedule_append(last_offset)
            .map_err(|error| WriteFailure::Unexpected(error.to_string()))?;
        Ok(last_offset)
    }

    fn handle_failure(
        &mut self,
        event: &ControllerEvent,
        failure: &WriteFailure,
        raft: &mut impl RaftClient,
    ) -> Result<(), FatalFault> {
        let error = match failure {
            WriteFailure::NotController | WriteFailure::NotLeader => RequestError::NotController {
                active: raft.leader_and_epoch().leader,
            },
            WriteFailure::Refused(error) => error.clone(),
            WriteFailure::TaskFailed(..) => {
                // No client waits for a task, and its failure causes no failover.
                self.record_non_fatal_fault(event.name(), failure.to_string());
                return Ok(());
            }
            WriteFailure::Unexpected(text) => {
                self.record_non_fatal_fault(event.name(), text.clone());
                RequestError::Unknown(text.clone())
            }
        };
        self.last_request.set_outcome(|| Err(error.clone()));
        let renounce_result = if failure.causes_failover() && self.is_active() {
            self.renounce(raft)
        } else {
            Ok(())
        };
        // A failure to renounce is a fatal fault, so no response is sent unless fatal faults are only logged.
        if let Some(id) = request_id(event)
            && (renounce_result.is_ok() || self.config.fatal_faults == FaultPolicy::Logged)
        {
            self.reply(id, Err(error));
        }
        renounce_result
    }
}

fn request_id(event: &ControllerEvent) -> Option<RequestId> {
    match event {
        ControllerEvent::Request(id, _) => Some(*id),
        _ => None,
    }
}

fn append_failure(error: AppendError) -> WriteFailure {
    match error {
        AppendError::NotLeader { .. } | AppendError::UnexpectedBaseOffset { .. } => {
            WriteFailure::NotLeader
        }
        other => WriteFailure::Unexpected(other.to_string()),
    }
}
