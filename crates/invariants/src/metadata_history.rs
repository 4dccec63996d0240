//! [`MetadataHistory`] follows the committed log and the requests to the controllers, and turns them into facts about metadata.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use determinism::Time;
use protocol::controller::ControllerRequest;
use records::NodeId;
use records::metadata::{MetadataRecord, VersionedRecord};

use crate::content::{CommittedBatch, is_no_op_record};
use crate::coverage::Coverage;
use crate::fact::Fact;
use crate::follower::Follower;
use crate::inspection::{Inspection, RequestKey};
use crate::logs::Logs;
use crate::metadata_facts::{
    Change, Course, EarlierPartitions, Exchange, Leader, Metadata, changed_partition,
};
use crate::observation::Observed;
use crate::open_requests::{OpenRequests, Pending};
use crate::skip::Skip;

/// The most records that Kafka's controller puts into one append.
const MAX_APPEND: usize = 10_000;

#[derive(Clone, Default)]
pub(crate) struct MetadataHistory {
    metadata: Follower,
    /// If set, records up to this offset are unknown, and so are `metadata` until a node has published an image that includes them.
    unknown_until: Option<i64>,
    /// The operations that may be incomplete.
    operations: Option<Course>,
    /// The epochs and offsets at which an operation is known to begin. Only a modelled controller shows them, for its requests.
    boundaries: BTreeSet<(i32, i64)>,
    /// The offset after the last committed batch, and the epoch of that batch.
    end: (i64, i32),
    was_last_batch_full: bool,
    elected_at: BTreeMap<i32, Time>,
    leaders: BTreeMap<i32, Leader>,
    /// The records that a scenario has made a controller write.
    injected: Vec<VersionedRecord>,
    open_requests: OpenRequests,
    /// The records with which the controller of each epoch has bootstrapped the cluster, until the last one is committed.
    bootstraps: BTreeMap<i32, Vec<VersionedRecord>>,
    /// Whether the records that were written before the run are passed on too.
    pub(crate) includes_recorded_log: bool,
    /// Counts what is not passed on.
    pub(crate) coverage: Coverage,
}

impl MetadataHistory {
    #[inline]
    pub(crate) fn observe(
        &mut self,
        now: Time,
        logs: &Logs,
        node: NodeId,
        event: &Observed<'_>,
        emit: &mut dyn FnMut(&Fact<'_>),
    ) {
        match *event {
            Observed::Started => self.open_requests.on_restart(node),
            Observed::Leads(epoch) => {
                self.elected_at.entry(epoch).or_insert(now);
                self.open_requests.on_election(node, epoch);
            }
            Observed::BrokerStarted { incarnation, .. } => emit(&Fact::BrokerStarted(incarnation)),
            Observed::Committed(batch) => self.on_commit(now, logs, batch, emit),
            Observed::RecordsFromZeroCheckpoint => self.forget_until(self.end.0),
            Observed::Image(view)
                if self
                    .unknown_until
                    .is_some_and(|offset| offset <= view.offset) =>
            {
                self.metadata = Follower::forked(Metadata::from_image(view.image));
                self.unknown_until = None;
            }
            _ => {}
        }
    }

    #[inline]
    pub(crate) fn inspect(
        &mut self,
        now: Time,
        node: NodeId,
        event: &Inspection<'_>,
        emit: &mut dyn FnMut(&Fact<'_>),
    ) {
        match *event {
            Inspection::Activated {
                epoch,
                settings,
                bootstrap,
            } => {
                let since = self.elected_at.get(&epoch).copied().unwrap_or(now);
                self.leaders.insert(
                    epoch,
                    Leader {
                        node,
                        since,
                        settings,
                    },
                );
                if let Some(bootstrap) = bootstrap {
                    self.bootstraps.insert(epoch, bootstrap.written.to_vec());
                    emit(&Fact::Bootstrap {
                        offset: self.end.0,
                        bootstrap,
                    });
                }
            }
            Inspection::Fact(
                fact @ (Fact::ControllerProcess(_) | Fact::Event { .. } | Fact::Periodic { .. }),
            ) => emit(&fact),
            Inspection::RequestArrived { key, request } => {
                self.on_request(now, node, key, request);
                emit(&Fact::RequestArrived { now, request });
            }
            Inspection::Processed {
                node, processed, ..
            } => {
                let end = node.next_write_offset();
                if let Some(end) = end.filter(|end| *end > processed.next_offset_before) {
                    let offsets = [processed.next_offset_before, end];
                    self.boundaries
                        .extend(offsets.map(|offset| (processed.epoch, offset)));
                }
            }
            Inspection::ResponseSent { key, outcome } => {
                let Some(pending) = self.open_requests.on_response(node, key, outcome) else {
                    return;
                };
                let leader = self.current_leader(node);
                emit(&Fact::Exchange(&Exchange {
                    request: &pending.request,
                    outcome,
                    arrived: pending.arrived,
                    now,
                    offset: self.end.0 - 1,
                    before: &pending.before,
                    after: &self.metadata.current,
                    leader: leader.filter(|_| pending.epoch == Some(self.end.1)),
                    is_alone: pending.is_alone,
                }));
            }
            _ => {}
        }
    }

    /// How often records or operations were not passed on, for each reason.
    pub(crate) fn excused(&self) -> impl Iterator<Item = (Skip, u64)> {
        let unfinished = self
            .is_operation_open()
            .then_some((Skip::UnfinishedOperation, 1));
        self.coverage.excused().chain(unfinished)
    }

    /// Whether records have taken effect that are not yet passed on as operations.
    fn is_operation_open(&self) -> bool {
        self.operations.is_some() && !self.metadata.is_in_transaction()
    }

    /// `node`, if it has written the newest committed batch, and the committed metadata are known.
    fn current_leader(&self, node: NodeId) -> Option<&Leader> {
        let leader = self.leaders.get(&self.end.1);
        leader.filter(|leader| {
            leader.node == node
                && self.unknown_until.is_none()
                && !self.metadata.is_in_transaction()
        })
    }

    fn on_request(
        &mut self,
        now: Time,
        node: NodeId,
        key: RequestKey,
        request: &Arc<ControllerRequest>,
    ) {
        if let ControllerRequest::WriteRecords(records) = &**request {
            self.injected.extend_from_slice(records);
        }
        // The bootstrap records can change any kind of metadata.
        let mut is_alone = self.metadata.current.version() != 0;
        for other in self.open_requests.waiting_at(node) {
            let is_independent = !subjects(request)
                .iter()
                .any(|subject| subjects(&other.request).contains(subject));
            other.is_alone &= is_independent;
            is_alone &= is_independent;
        }
        let epoch = self.current_leader(node).map(|_| self.end.1);
        self.open_requests.on_arrival(
            node,
            key,
            Pending {
                request: request.clone(),
                arrived: now,
                before: self.metadata.current.clone(),
                epoch,
                is_alone,
            },
        );
    }

    fn forget_until(&mut self, offset: i64) {
        self.unknown_until = Some(offset);
        self.operations = None;
    }

    /// Notes a gap, a control batch or a new epoch before the records of `batch`.
    fn advance_to(&mut self, batch: &CommittedBatch, emit: &mut dyn FnMut(&Fact<'_>)) {
        let epoch = batch.leader_epoch();
        let (previous_end, previous_epoch) =
            std::mem::replace(&mut self.end, (batch.next_offset(), epoch));
        if previous_end != batch.base_offset() {
            self.forget_until(batch.base_offset() - 1);
        }
        if batch.is_control() {
            emit(&Fact::Committed(batch));
        }
        if previous_epoch != epoch {
            self.drop_open_operation();
            self.open_requests.on_commit(epoch);
        }
    }

    fn on_commit(
        &mut self,
        now: Time,
        logs: &Logs,
        batch: &CommittedBatch,
        emit: &mut dyn FnMut(&Fact<'_>),
    ) {
        let epoch = batch.leader_epoch();
        self.advance_to(batch, emit);
        let leader = self.leaders.get(&epoch).copied();
        let is_full = is_full_append(batch, leader.as_ref());
        let may_be_split = std::mem::replace(&mut self.was_last_batch_full, is_full) || is_full;
        let companions = companions(batch);
        let mut earlier = EarlierPartitions::default();
        for (offset, record) in batch
            .with_offsets()
            .filter(|(_, record)| !is_no_op_record(record))
        {
            // A record of an unknown type may change anything.
            if self.unknown_until.is_some() || record.as_opaque().is_some() {
                self.coverage.excuse(Skip::UnknownMetadata);
                self.forget_until(offset);
                continue;
            }
            if self.boundaries.contains(&(epoch, offset)) {
                self.end_operations(offset - 1, emit);
            }
            let before = self.metadata.current.clone();
            let is_applied = self.metadata.advance(logs, offset, &record.record);
            let is_recorded = leader.is_none() && !self.includes_recorded_log;
            let is_injected = self.injected.contains(record);
            if self.coverage.excuse_if(is_injected, Skip::InjectedRecord)
                || self.coverage.excuse_if(is_recorded, Skip::RecordedLog)
            {
                self.operations = None;
                continue;
            }
            let change = Change {
                now,
                offset,
                record: &record.record,
                before: &before,
                after: &self.metadata.current,
                is_applied,
                companions: &companions,
                earlier: &earlier,
                may_be_split,
                leader: leader.as_ref(),
                bootstrap: self.bootstraps.get(&epoch).map_or(&[], Vec::as_slice),
                requests: &self.open_requests,
            };
            emit(&Fact::Change(&change));
            let is_last_of_bootstrap = change.bootstrap.last() == Some(record);
            if matches!(record.record, MetadataRecord::AbortTransaction(_)) {
                self.operations = None;
            } else {
                let course = self
                    .operations
                    .get_or_insert_with(|| Course::new(Metadata::clone(&before)));
                course.add(&change);
            }
            if is_last_of_bootstrap {
                self.bootstraps.remove(&epoch);
            }
            if offset < batch.last_offset()
                && let Some((old, new)) =
                    changed_partition(&record.record, &before, &self.metadata.current)
            {
                earlier.add(old, new);
            }
        }
        let end = (epoch, batch.next_offset());
        if !is_full || self.boundaries.contains(&end) {
            self.end_operations(batch.last_offset(), emit);
        }
        self.boundaries.retain(|boundary| *boundary > end);
    }

    /// A new leader does not finish an operation of the old one.
    fn drop_open_operation(&mut self) {
        self.coverage
            .excuse_if(self.is_operation_open(), Skip::UnfinishedOperation);
        (self.operations, self.was_last_batch_full) = (None, false);
    }

    /// Passes on the operations up to the record at `offset`, unless a transaction is open.
    fn end_operations(&mut self, offset: i64, emit: &mut dyn FnMut(&Fact<'_>)) {
        if !self.metadata.is_in_transaction()
            && let Some(course) = self.operations.take()
        {
            emit(&Fact::Operations(
                &course.until(offset, &self.metadata.current),
            ));
        }
    }
}

/// Whether `batch` has as many records as `leader` puts into one append, so that an operation may continue in the next batch.
fn is_full_append(batch: &CommittedBatch, leader: Option<&Leader>) -> bool {
    let limit = leader
        .and_then(|leader| leader.settings.small_appends)
        .unwrap_or(MAX_APPEND);
    batch.metadata().len() >= limit && !batch.metadata().iter().all(is_no_op_record)
}

/// See [`Change::companions`].
fn companions(batch: &CommittedBatch) -> Vec<&MetadataRecord> {
    use MetadataRecord::{NoOp, Partition, PartitionChange};
    let records = batch.metadata().iter().map(|entry| &entry.record);
    records
        .filter(|record| !matches!(record, NoOp(_) | Partition(_) | PartitionChange(_)))
        .collect()
}

/// A part of the metadata that requests change independently of the others.
#[derive(Clone, Copy, PartialEq)]
enum Subject {
    /// Which topics and partitions exist, and all configs.
    Topics,
    /// Which brokers and controllers are registered.
    Nodes,
    Acls,
    Credentials,
    Quotas,
    ProducerIds,
}

/// What a request changes, or needs to exist. Leaders, ISRs and fencing are left out, because they also change without a request.
fn subjects(request: &ControllerRequest) -> &'static [Subject] {
    use ControllerRequest as Request;
    use Subject::{Acls, Credentials, Nodes, ProducerIds, Quotas, Topics};
    match request {
        Request::CreateTopics(_)
        | Request::CreateConfiguredTopics(_)
        | Request::DeleteTopics(_)
        | Request::DeleteTopicsById(_)
        | Request::CreatePartitions(_)
        | Request::SetConfigs(_)
        | Request::AlterConfigs(_) => &[Topics],
        Request::UpdateFeatures(_) => &[Topics, Acls, Credentials, Quotas],
        Request::RegisterBroker(_)
        | Request::RegisterForeignBroker(..)
        | Request::RegisterController(_) => &[Nodes],
        // A node's configs can be changed only while it is registered.
        Request::UnregisterBroker(_) | Request::UnregisterController(_) => &[Nodes, Topics],
        Request::CreateAcls(_) | Request::DeleteAcls(_) => &[Acls],
        Request::AlterScramCredentials(_) => &[Credentials],
        Request::AlterClientQuotas(_) => &[Quotas],
        Request::AllocateProducerIds { .. } => &[ProducerIds],
        Request::BrokerHeartbeat(_)
        | Request::ElectLeaders(_)
        | Request::ElectAllLeaders(_)
        | Request::AlterPartition(_)
        | Request::Reassign(_)
        | Request::AssignReplicas(_) => &[],
        _ => &[Topics, Nodes, Acls, Credentials, Quotas, ProducerIds],
    }
}
