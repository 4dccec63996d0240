//! Parses a [`MetadataRequest`]: an admin or broker request that changes cluster metadata (not Kafka's Metadata API).

use protocol::controller::{
    Acl, ConfigChange, ConfigOperation, ElectionKind, Execution, QuotaEntity,
    ReplicationFactorChange, RequestedBrokerState,
};
use records::{Float64, NodeId};
use winnow::combinator::{alt, cut_err, empty, opt, repeat, seq};
use winnow::prelude::*;

use super::request_flaws::with_flaw;
use crate::Spanned;
use crate::action::{ClientAction, Incarnation, MetadataRequest};
use crate::grammar::{
    Input, ParseResult, after, flag, from_table, keyword, number, ordinal, refuse, spanned, text,
    variant, word_of_kind,
};
use crate::metadata_syntax::{
    ANY, PATTERNS, acl, broker, config_resource, mechanism, operation, partition, permission,
    resource_type, topic, word,
};

const DEFAULT_SCRAM_ITERATIONS: i32 = 4096;
const MAX_DIRECTORIES: u32 = 1000;

pub(super) fn request(input: &mut Input<'_>) -> ParseResult<ClientAction> {
    alt((
        after("create-topic", new_topic),
        after("broker-heartbeat", heartbeat),
        alt((topic_request, acl_request, broker_request)).map(ClientAction::Metadata),
        alt((quota_request, credential_request)).map(ClientAction::Metadata),
    ))
    .parse_next(input)
}

pub(super) fn execution(input: &mut Input<'_>) -> ParseResult<Execution> {
    let dry_run = opt(keyword("dry-run")).parse_next(input)?;
    Ok(dry_run.map_or(Execution::Apply, |_| Execution::ValidateOnly))
}

fn brokers(input: &mut Input<'_>) -> ParseResult<Vec<NodeId>> {
    repeat(1.., broker).parse_next(input)
}

fn assignments(input: &mut Input<'_>) -> ParseResult<Vec<Vec<NodeId>>> {
    repeat(0.., after("on", brokers)).parse_next(input)
}

fn new_topic(input: &mut Input<'_>) -> ParseResult<ClientAction> {
    let name: Spanned<String> = text("a topic").parse_next(input)?;
    let partitions =
        opt(after("partitions", number("a number of partitions"))).parse_next(input)?;
    let replication_factor =
        opt(after("replication-factor", number("a number of replicas"))).parse_next(input)?;
    let assignments = assignments(input)?;
    let configs: Vec<_> =
        repeat(0.., after("config", (word("a key"), word("a value")))).parse_next(input)?;
    let execution = execution(input)?;
    let is_plain = replication_factor.is_none()
        && assignments.is_empty()
        && configs.is_empty()
        && execution == Execution::Apply;
    let request = MetadataRequest::CreateTopic {
        name: name.value.clone(),
        partitions,
        replication_factor,
        assignments,
        configs,
        execution,
    };
    Ok(match with_flaw(input, request)? {
        MetadataRequest::CreateTopic { .. } if is_plain => ClientAction::CreateTopic {
            name,
            partitions: partitions.unwrap_or(1),
        },
        request => ClientAction::Metadata(request),
    })
}

fn heartbeat(input: &mut Input<'_>) -> ParseResult<ClientAction> {
    let (broker, fence, shutdown) = (broker, flag("fence"), flag("shutdown")).parse_next(input)?;
    let (is_behind, is_stale) = (flag("behind"), flag("stale")).parse_next(input)?;
    let offline = opt(after("offline", ordinal)).parse_next(input)?; // a log directory, from 1
    let cordoned = opt(after("cordon", repeat(0.., ordinal))).parse_next(input)?;
    let requested_state = match (fence, shutdown) {
        (true, true) => RequestedBrokerState::FenceAndShutDown,
        (true, false) => RequestedBrokerState::Fence,
        (false, true) => RequestedBrokerState::ShutDown,
        (false, false) if is_behind || is_stale || offline.is_some() || cordoned.is_some() => {
            RequestedBrokerState::Serve
        }
        (false, false) => return Ok(ClientAction::BrokerHeartbeat(broker)),
    };
    Ok(ClientAction::Metadata(MetadataRequest::Heartbeat {
        broker,
        requested_state,
        is_behind,
        is_stale,
        offline,
        cordoned,
    }))
}

fn topic_request(input: &mut Input<'_>) -> ParseResult<MetadataRequest> {
    alt((
        after(
            "create-partitions",
            seq!(MetadataRequest::CreatePartitions {
                topic: topic,
                count: number("a number of partitions"),
                assignments: assignments,
                execution: execution
            }),
        ),
        after("alter-config", alter_config),
        after("replace-config", replace_config),
        after("elect-all-leaders", election_kind).map(MetadataRequest::ElectAllLeaders),
        after("reassign", reassignment),
        after(
            "elect-leader",
            seq!(MetadataRequest::ElectLeader {
                topic: topic,
                partition: partition,
                kind: election_kind
            }),
        ),
    ))
    .parse_next(input)
}

fn reassignment(input: &mut Input<'_>) -> ParseResult<MetadataRequest> {
    let factor_change = alt((
        keyword("same-factor").value(ReplicationFactorChange::Refused),
        empty.value(ReplicationFactorChange::Allowed),
    ));
    let replicas = after("to", (brokers, factor_change)).map(Some);
    Ok(MetadataRequest::Reassign {
        topic: topic(input)?,
        partition: partition(input)?,
        target: alt((replicas, keyword("cancel").value(None))).parse_next(input)?,
    })
}

fn election_kind(input: &mut Input<'_>) -> ParseResult<ElectionKind> {
    let unclean = opt(keyword("unclean")).parse_next(input)?;
    Ok(unclean.map_or(ElectionKind::Preferred, |_| ElectionKind::Unclean))
}

fn replace_config(input: &mut Input<'_>) -> ParseResult<MetadataRequest> {
    let request = MetadataRequest::ReplaceConfig {
        resource: config_resource(input)?,
        configs: repeat(0.., after("set", (word("a key"), word("a value")))).parse_next(input)?,
        execution: execution(input)?,
    };
    with_flaw(input, request)
}

fn alter_config(input: &mut Input<'_>) -> ParseResult<MetadataRequest> {
    let request = MetadataRequest::AlterConfig {
        resource: config_resource(input)?,
        changes: repeat(1.., config_change).parse_next(input)?,
        execution: execution(input)?,
    };
    with_flaw(input, request)
}

fn config_change(input: &mut Input<'_>) -> ParseResult<ConfigChange> {
    let change = |name, operation| {
        after(name, (word("a key"), word("a value")))
            .map(move |(key, value)| ConfigChange::new(key, operation, Some(value)))
    };
    alt((
        change("set", ConfigOperation::Set),
        change("append", ConfigOperation::Append),
        change("subtract", ConfigOperation::Subtract),
        after("delete", word("a key"))
            .map(|key| ConfigChange::new(key, ConfigOperation::Delete, None)),
    ))
    .parse_next(input)
}

fn acl_request(input: &mut Input<'_>) -> ParseResult<MetadataRequest> {
    let filter = (
        opt(permission),
        opt(after("principal", word("a principal"))),
        opt(after("operation", operation)),
        opt(after("resource", resource_type)),
        opt(after("name", word("a name"))),
        opt(from_table("`literal`, `prefixed` or `match`", PATTERNS)),
        opt(after("host", word("a host"))),
    );
    alt((
        after("create-acl", acl).map(MetadataRequest::CreateAcl),
        after("delete-acls", filter).map(
            |(permission, principal, operation, resource, name, pattern, host)| {
                let [permission, operation, resource, pattern] =
                    [permission, operation, resource, pattern].map(|code| code.unwrap_or(ANY));
                MetadataRequest::DeleteAcls(Acl::new(
                    (resource, name, pattern),
                    (principal, host, operation, permission),
                ))
            },
        ),
    ))
    .parse_next(input)
}

fn quota_request(input: &mut Input<'_>) -> ParseResult<MetadataRequest> {
    let value = |input: &mut Input<'_>| {
        let finite = |word: &str| word.parse().ok().filter(|value: &f64| value.is_finite());
        Ok(Float64::from(
            word_of_kind(input, "a number", finite)?.value,
        ))
    };
    let (key, value) = alt((
        after("set-quota", (word("a quota"), value.map(Some))),
        after("delete-quota", word("a quota")).map(|key| (key, None)),
    ))
    .parse_next(input)?;
    Ok(MetadataRequest::AlterQuota {
        key,
        value,
        entity: cut_err(quota_entity).parse_next(input)?,
        execution: execution(input)?,
    })
}

fn credential_request(input: &mut Input<'_>) -> ParseResult<MetadataRequest> {
    let user = || (word("a user"), mechanism);
    let iterations = opt(after("iterations", number("a number of iterations")))
        .map(|count| count.or(Some(DEFAULT_SCRAM_ITERATIONS)));
    let ((user, mechanism), iterations) = alt((
        after("set-credential", (user(), iterations)),
        after("delete-credential", user()).map(|user| (user, None)),
    ))
    .parse_next(input)?;
    Ok(MetadataRequest::AlterCredential {
        user,
        mechanism,
        iterations,
    })
}

fn quota_entity(input: &mut Input<'_>) -> ParseResult<QuotaEntity> {
    let component = |kind: &'static str, default| {
        alt((
            after(kind, word("a name")).map(Some),
            keyword(default).value(None),
        ))
        .map(move |name| (kind, name))
    };
    let part = spanned(alt((
        component("user", "default-user"),
        component("client-id", "default-client-id"),
        component("ip", "default-ip"),
        component("unknown", "default-unknown"),
    )));
    let parts: Vec<_> = after("for", repeat(1.., part)).parse_next(input)?;
    let mut entity = QuotaEntity::new();
    for Spanned { value, span } in parts {
        let (kind, name) = value;
        if entity.insert(kind.to_owned(), name).is_some() {
            let message = format!("the quota is for a second `{kind}`");
            return refuse(input, span, message, "write one command for each");
        }
    }
    Ok(entity)
}

fn dir_count(input: &mut Input<'_>) -> ParseResult<u32> {
    let Spanned { value, span } =
        spanned(number("a number of log directories")).parse_next(input)?;
    if value <= MAX_DIRECTORIES {
        return Ok(value);
    }
    let hint = format!("the largest number here is {MAX_DIRECTORIES}");
    refuse(input, span, format!("`{value}` is too large"), &hint)
}

fn registration(input: &mut Input<'_>) -> ParseResult<MetadataRequest> {
    let broker = broker(input)?;
    let flaw = variant("a flaw such as foreign-directory");
    if let Some(flaw) = opt(after("with", flaw)).parse_next(input)? {
        return Ok(MetadataRequest::RegisterFlawedBroker { broker, flaw });
    }
    let incarnation = opt(alt((
        keyword("clean").value(Incarnation::AfterShutdown),
        keyword("amend").value(Incarnation::Same),
    )));
    let (directories, incarnation) =
        (opt(after("directories", dir_count)), incarnation).parse_next(input)?;
    Ok(MetadataRequest::RegisterBroker {
        broker,
        directories: directories.unwrap_or(1),
        incarnation: incarnation.unwrap_or(Incarnation::AfterCrash),
    })
}

fn broker_request(input: &mut Input<'_>) -> ParseResult<MetadataRequest> {
    alt((
        after("register-broker", registration),
        after("unregister-broker", broker).map(MetadataRequest::UnregisterBroker),
        after(
            "alter-partition",
            seq!(MetadataRequest::AlterPartition {
                topic: topic,
                partition: partition,
                isr: after("isr", brokers),
                is_recovering: flag("recovering"),
                sender: opt(after("from", broker)),
                wrong_epoch: opt(after("with", variant("an epoch such as old-leader-epoch")))
            }),
        ),
        after(
            "assign-directory",
            seq!(MetadataRequest::AssignDirectory {
                topic: topic,
                partition: partition,
                broker: after("broker", broker),
                directory: after("directory", ordinal)
            }),
        ),
        after("allocate-producer-ids", broker).map(MetadataRequest::AllocateProducerIds),
    ))
    .parse_next(input)
}
