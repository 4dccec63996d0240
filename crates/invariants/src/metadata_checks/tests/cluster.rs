//! A committed log and a controller's requests, written by hand.

use std::sync::Arc;

use determinism::Time;
use image::parts::configs::BROKER;
use protocol::controller::{
    AssignReplicas, BrokerHeartbeat, BrokerRegistration, ControllerRequest, ControllerResponse,
    ElectLeaders, ElectionKind, RequestError, RequestedBrokerState,
};
use records::feature::{ELIGIBLE_LEADER_REPLICAS_VERSION, METADATA_VERSION};
use records::metadata::{
    BrokerFeature, BrokerRegistrationChangeRecord, PartitionChangeRecord, PartitionRecord,
    RegisterBrokerRecord, VersionedRecord, feature_record,
};
use records::{NodeId, Uuid};

use crate::checker_groups::Input;
use crate::inspection::{Inspection, LeaderSettings};
use crate::logs::Logs;
pub(super) use crate::metadata::MIN_ISR;
use crate::metadata_checks::MetadataChecks;
pub(super) use crate::testing::config;
use crate::{CommittedBatch, Observed, Skip, Symptom, testing};

pub(super) const SESSION: Time = Time::from_secs(9);

pub(super) fn id(number: i32) -> Uuid {
    Uuid::from_bytes([number as u8; 16])
}

/// The registration of process `incarnation`, whose only directory has the broker's number.
pub(super) fn broker(number: i32, incarnation: i32, epoch: i64) -> RegisterBrokerRecord {
    let feature = |name: &str, max_supported_version| BrokerFeature {
        name: name.to_owned(),
        max_supported_version,
        ..Default::default()
    };
    RegisterBrokerRecord {
        broker_id: number,
        incarnation_id: id(incarnation),
        broker_epoch: epoch,
        fenced: true,
        features: vec![
            feature(METADATA_VERSION, 25),
            feature(ELIGIBLE_LEADER_REPLICAS_VERSION, 1),
        ],
        log_dirs: vec![id(number)],
        ..Default::default()
    }
}

pub(super) fn register(record: RegisterBrokerRecord) -> VersionedRecord {
    VersionedRecord::new(3, record)
}

pub(super) fn change_broker(
    number: i32,
    edit: impl FnOnce(&mut BrokerRegistrationChangeRecord),
) -> VersionedRecord {
    let mut record = BrokerRegistrationChangeRecord {
        broker_id: number,
        broker_epoch: 1,
        ..Default::default()
    };
    edit(&mut record);
    VersionedRecord::new(3, record)
}

pub(super) fn fence(number: i32) -> VersionedRecord {
    change_broker(number, |record| record.fenced = 1)
}

pub(super) fn unfence(number: i32) -> VersionedRecord {
    change_broker(number, |record| record.fenced = -1)
}

pub(super) fn shut_down(number: i32) -> VersionedRecord {
    change_broker(number, |record| record.in_controlled_shutdown = 1)
}

/// Leaves the broker with only directory 20, which has no replica at first.
pub(super) fn lose_directory(number: i32) -> VersionedRecord {
    change_broker(number, |record| record.log_dirs = vec![id(20)])
}

pub(super) fn partition(index: i32, replicas: &[i32]) -> VersionedRecord {
    let record = PartitionRecord {
        topic_id: id(100),
        partition_id: index,
        replicas: replicas.to_vec(),
        isr: replicas.to_vec(),
        leader: replicas[0],
        directories: replicas.iter().copied().map(id).collect(),
        ..Default::default()
    };
    VersionedRecord::new(2, record)
}

/// A change of partition t-0.
pub(super) fn change(edit: impl FnOnce(&mut PartitionChangeRecord)) -> VersionedRecord {
    let mut record = PartitionChangeRecord {
        topic_id: id(100),
        partition_id: 0,
        leader: -2,
        leader_recovery_state: -1,
        ..Default::default()
    };
    edit(&mut record);
    VersionedRecord::new(2, record)
}

/// Sets the leader, the ISR and the ELR of t-0.
pub(super) fn state(leader: i32, isr: &[i32], elr: &[i32]) -> VersionedRecord {
    change(|record| {
        (record.leader, record.isr, record.eligible_leader_replicas) =
            (leader, Some(isr.to_vec()), Some(elr.to_vec()));
    })
}

/// Sets the directories of t-0, of which only that of broker 2 changes.
pub(super) fn move_replica(directory: i32) -> VersionedRecord {
    change(|record| record.directories = Some(vec![id(1), id(directory), id(3)]))
}

/// Broker 2 assigns its replica of t-0 to directory 20.
pub(super) fn assign_replica() -> ControllerRequest {
    ControllerRequest::AssignReplicas(AssignReplicas {
        broker: 2,
        broker_epoch: 1,
        directories: vec![(id(20), vec![(id(100), vec![0])])],
    })
}

pub(super) fn elect(kind: ElectionKind, index: i32) -> ControllerRequest {
    let partitions = vec![("t".to_owned(), vec![index])];
    ControllerRequest::ElectLeaders(ElectLeaders { kind, partitions })
}

/// Sets the replicas, the ISR, and the added and removed replicas of t-0, in a new leader epoch.
pub(super) fn assignment(
    replicas: &[i32],
    isr: &[i32],
    adding: &[i32],
    removing: &[i32],
) -> VersionedRecord {
    change(|record| {
        (record.leader, record.replicas, record.isr) =
            (1, Some(replicas.to_vec()), Some(isr.to_vec()));
        (record.adding_replicas, record.removing_replicas) =
            (Some(adding.to_vec()), Some(removing.to_vec()));
        record.directories = Some(replicas.iter().copied().map(id).collect());
    })
}

pub(super) fn heartbeat(
    number: i32,
    broker_epoch: i64,
    intent: RequestedBrokerState,
) -> ControllerRequest {
    ControllerRequest::BrokerHeartbeat(BrokerHeartbeat {
        broker_id: NodeId(number),
        broker_epoch,
        metadata_offset: broker_epoch,
        wish: intent,
        offline_log_dirs: Vec::new(),
        cordoned_log_dirs: None,
    })
}

pub(super) fn registration(
    number: i32,
    incarnation: i32,
    previous_epoch: Option<i64>,
) -> ControllerRequest {
    ControllerRequest::RegisterBroker(BrokerRegistration {
        broker_id: NodeId(number),
        incarnation_id: id(incarnation),
        endpoints: Vec::new(),
        features: Vec::new(),
        rack: None,
        log_dirs: Vec::new(),
        previous_epoch,
    })
}

pub(super) struct Cluster {
    pub(super) checks: MetadataChecks,
    pub(super) now: Time,
    offset: i64,
    pub(super) epoch: i32,
    requests: u32,
    pub(super) symptoms: Vec<Symptom>,
    /// Most tests commit their records without the requests for them.
    pub(super) needs_causes: bool,
}

impl Cluster {
    /// Brokers 1 to 4 are unfenced in epoch 1, and their sessions have expired. Partition t-0 is on 1, 2 and 3, with a minimum ISR of 2.
    pub(super) fn new() -> Self {
        let mut cluster = Cluster {
            checks: MetadataChecks::new(true),
            now: Time::ZERO,
            offset: 0,
            epoch: 1,
            requests: 0,
            symptoms: Vec::new(),
            needs_causes: false,
        };
        cluster.activate(None);
        let levels = [
            feature_record(METADATA_VERSION, 25),
            feature_record(ELIGIBLE_LEADER_REPLICAS_VERSION, 1),
        ];
        cluster.commit(&[&levels[..], &[config(BROKER, "", MIN_ISR, Some("2"))]].concat());
        for number in 1..=4 {
            cluster.receive(heartbeat(number, 1, RequestedBrokerState::Serve));
            cluster.commit(&[register(broker(number, number, 1)), unfence(number)]);
        }
        cluster.commit(&[testing::topic("t", id(100)), partition(0, &[1, 2, 3])]);
        cluster.now = SESSION + SESSION;
        assert_eq!(cluster.symptoms, []);
        cluster
    }

    /// The exemptions that the promises have needed.
    pub(super) fn excused(&self) -> Vec<(Skip, u64)> {
        let promises = self.checks.coverages().into_iter();
        promises
            .flat_map(|(_, coverage)| coverage.excused())
            .collect()
    }

    pub(super) fn inspect(&mut self, event: &Inspection<'_>) -> &mut Self {
        self.check(Input::Inspection(event))
    }

    pub(super) fn activate(
        &mut self,
        bootstrap: Option<crate::inspection::Bootstrap<'_>>,
    ) -> &mut Self {
        let settings = LeaderSettings {
            session_timeout: SESSION,
            allows_unclean_elections: false,
            small_appends: None,
        };
        self.inspect(&Inspection::Activated {
            epoch: self.epoch,
            settings,
            bootstrap,
        })
    }

    pub(super) fn commit(&mut self, records: &[VersionedRecord]) -> &mut Self {
        let batch = CommittedBatch::new(testing::data(self.offset, self.epoch, records), None);
        assert_eq!(batch.metadata().len(), records.len());
        self.offset = batch.next_offset();
        self.observe(Observed::Committed(&batch))
    }

    pub(super) fn observe(&mut self, what: Observed<'_>) -> &mut Self {
        self.check(Input::Observed(&what))
    }

    fn check(&mut self, input: Input<'_>) -> &mut Self {
        let report = &mut |_, breach: crate::Breach| {
            if self.needs_causes || breach.symptom() != Symptom::Unrequested {
                self.symptoms.push(breach.symptom());
            }
        };
        self.checks
            .check(self.now, &Logs::default(), NodeId(1), input, report);
        self
    }

    pub(super) fn receive(&mut self, request: ControllerRequest) -> &mut Self {
        self.requests += 1;
        self.inspect(&Inspection::RequestArrived {
            key: (0, self.requests),
            request: &Arc::new(request),
        })
    }

    /// Responds to the last request.
    pub(super) fn respond(
        &mut self,
        outcome: &Result<ControllerResponse, RequestError>,
    ) -> &mut Self {
        self.inspect(&Inspection::ResponseSent {
            key: (0, self.requests),
            outcome,
        })
    }
}

/// Asserts that `steps` cause exactly `symptom` if they are told to be wrong, and nothing otherwise.
#[track_caller]
pub(super) fn assert_only_if_wrong(
    symptom: Symptom,
    steps: impl Fn(&mut Cluster, bool) -> &mut Cluster,
) {
    assert_eq!(
        steps(&mut Cluster::new(), false).symptoms,
        [],
        "the control of {symptom:?}"
    );
    assert_eq!(steps(&mut Cluster::new(), true).symptoms, [symptom]);
}

/// Like [`assert_only_if_wrong`], for the records of one batch.
#[track_caller]
pub(super) fn assert_only_wrong_batch<const N: usize>(
    symptom: Symptom,
    batch: impl Fn(bool) -> [VersionedRecord; N],
) {
    assert_only_if_wrong(symptom, |cluster, wrong| cluster.commit(&batch(wrong)));
}
