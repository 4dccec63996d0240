//! Generates the client requests before and during an upgrade.

use determinism::Rng;
use engine::run::Run;
use quorum_controller::request::Execution;
use records::feature::Capability;
use records::metadata::RecordKind;
use scenario::action::{ClientAction, Incarnation, MetadataRequest};
use scenario::{Action, Command, parse_command};

use crate::expected::ExpectedState;
use crate::path::Brokers;
use search::workload::{MetadataRequests, SCRIPTED_BROKERS};

const ENTITY_COMMANDS: [&str; 8] = [
    "create-topic orders partitions 2 config retention.ms 86400000 config cleanup.policy compact",
    // This topic has no config, because deleting it would then trigger the known bug CONFIG-OF-A-DELETED-TOPIC on most paths.
    "create-topic obsolete",
    "alter-config cluster set log.retention.ms 3600000",
    "create-acl allow User:alice read topic orders",
    "create-acl allow User:bob write topic obsolete",
    "set-quota consumer_byte_rate 1024 for user alice",
    "delete-topic obsolete",
    "delete-acls principal User:bob",
];
const SCRAM_COMMANDS: [&str; 3] = [
    "set-credential alice SCRAM-SHA-256",
    "set-credential bob SCRAM-SHA-512",
    "delete-credential bob SCRAM-SHA-512",
];

/// The requests that create a cluster's initial metadata. Each of them must succeed.
pub(crate) fn initial_requests(state: &ExpectedState, has_jars: bool) -> Vec<ClientAction> {
    let has_scripted_brokers = state.setup.brokers == Brokers::None; // Registered by requests; they have no process.
    let mut registrations = Vec::new();
    if has_scripted_brokers {
        for broker in SCRIPTED_BROKERS {
            registrations.push(format!("register-broker {broker} directories 2"));
            registrations.push(format!("broker-heartbeat {broker}"));
        }
    }
    let mut lines: Vec<&str> = registrations.iter().map(String::as_str).collect();
    lines.extend(ENTITY_COMMANDS);
    if state.has(Capability::Scram) {
        lines.extend(SCRAM_COMMANDS);
    }
    // Runs on real Kafka jars are too few to reach reassignments and offline directories at random, so request them explicitly.
    if has_jars && has_scripted_brokers {
        lines.push("reassign orders 0 to 101 102 103");
        if state.has(Capability::DirectoryAssignment) {
            lines.push("broker-heartbeat 104 offline 2");
        }
    }
    let requests = lines.into_iter().map(|line| match parse_command(line) {
        Ok(Command::Action(Action::Client(request))) => request,
        _ => unreachable!("`{line}` is a request"),
    });
    requests.collect()
}

/// A write that every controller must accept, and that differs from all earlier ones.
pub(crate) fn probe_write(run: &Run) -> ClientAction {
    ClientAction::Metadata(MetadataRequest::AlterQuota {
        key: "producer_byte_rate".to_owned(),
        value: Some(f64::from(run.high_watermark() as u32 + 1).into()),
        entity: [("user".to_owned(), Some("probe".to_owned()))].into(),
        execution: Execution::Apply,
    })
}

/// A random request, which may be refused; `None` while there is no leader.
pub(crate) fn random_request(run: &Run, rng: &mut Rng) -> Option<ClientAction> {
    let image = run.leading_process()?.image();
    let kind = if run.spec().brokers.is_empty() {
        rng.below(MetadataRequests::KINDS)
    } else {
        *rng.pick(&MetadataRequests::KINDS_WITH_BROKER_PROCESSES)?
    };
    Some(MetadataRequests { rng, image }.generate(kind))
}

/// A random request of this kind, in any form; `None` while there is no leader, or if only the cluster's own brokers may send it.
pub(crate) fn request_of_kind(run: &Run, rng: &mut Rng, kind: u64) -> Option<ClientAction> {
    let image = run.leading_process()?.image();
    let is_allowed = run.spec().brokers.is_empty()
        || MetadataRequests::KINDS_WITH_BROKER_PROCESSES.contains(&kind);
    is_allowed.then(|| MetadataRequests { rng, image }.generate_in_any_form(kind))
}

/// The kinds of [`MetadataRequests`] that usually write this record. The steps themselves write the records of controllers.
pub(crate) fn kinds_that_write(record: RecordKind) -> &'static [u64] {
    match record {
        RecordKind::RegisterBroker => &[2, MetadataRequests::PLAIN_HEARTBEAT],
        RecordKind::BrokerRegistrationChange => &[0, 0, MetadataRequests::PLAIN_HEARTBEAT],
        RecordKind::Partition => &[MetadataRequests::TOPIC, 4],
        RecordKind::PartitionChange => &[5, 7, 9],
        RecordKind::ClearElr | RecordKind::Config => &[10],
        RecordKind::AccessControlEntry | RecordKind::RemoveAccessControlEntry => &[12],
        RecordKind::ClientQuota => &[13],
        RecordKind::UserScramCredential
        | RecordKind::RemoveUserScramCredential
        | RecordKind::ProducerIds => &[14],
        _ => &[],
    }
}

/// Requests that re-register the scripted brokers with the leader's features. They have no process, so a roll does not upgrade them.
pub(crate) fn broker_reregistrations(run: &Run) -> Vec<ClientAction> {
    let requests = SCRIPTED_BROKERS.into_iter().filter_map(|broker| {
        let registration = run.leading_process()?.image().cluster().broker(broker)?;
        let directories = registration.log_dirs.len().max(1) as u32;
        Some(MetadataRequest::RegisterBroker {
            broker,
            directories,
            incarnation: Incarnation::Same,
        })
    });
    requests.map(ClientAction::Metadata).collect()
}
