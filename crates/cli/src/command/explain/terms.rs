//! Defines the names that other commands print or accept, such as the kinds of recovery procedures.

use output::{Block, Summary};
use rehearse::UnknownReason;
use rehearse::diagnose::ProcedureKind;
use serde::Serialize;
use serde_json::Value;
use upgrade::Hazard;

use super::harms;
use super::parts::titled;

const KNOWN_BUG: &str = "A bug of Kafka that kraftsim recognises as the cause of a failure. Rust and JSON also call it a hazard.";

#[rustfmt::skip]
const TERMS: &[(Kind, &str, &str)] = &[
    (Kind::Term, "known-bug", KNOWN_BUG),
    (Kind::Term, "hazard", KNOWN_BUG),
    (Kind::RealNodeBug, "standby-refuses-deletion", "A lagging standby responds to the deletion of an existing topic with UNKNOWN_TOPIC_OR_PARTITION."),
    (Kind::Assumption, "voter-addresses", "A voter is reached at a stored, configured or advertised address that its listener does not have, such as an alias among the bootstrap servers."),
    (Kind::Assumption, "machine-names", "The nodes can resolve the machine names that controllers advertise if their listeners have no host: in a dynamic quorum, or with KAFKA-20380."),
    (Kind::Assumption, "deployment", "The parts that kraftsim cannot check do no harm, such as a container's custom command or an unset variable."),
    (Kind::Assumption, "broker-addresses", "Other brokers reach a broker at its advertised address, although that is a loopback address or not its listener's."),
    (Kind::Assumption, "low-limits", "An unusually low limit that the simulation does not apply, such as `max.connections`, still lets the nodes start."),
    (Kind::Assumption, "principals", "The principals of the controllers, which only their certificates or JAAS files show, are in `super.users`."),
    (Kind::Assumption, "stopped", "Kafka was not running when the directories were copied, so a shorter log really lacks records."),
    (Kind::Assumption, "host-names", "Your DNS resolves the host names of the controllers, although no Compose service has these names."),
    (Kind::Assumption, "observers", "The controllers that are not voters are meant to be observers."),
];

#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Kind {
    Term,
    RealNodeBug,
    Assumption,
    Procedure,
    UnknownReason,
    SideEffect,
}

#[derive(Serialize)]
pub(super) struct Definition {
    name: String,
    kind: Kind,
    summary: String,
    #[serde(flatten)]
    harm: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    workaround: Option<&'static str>,
}

pub(super) fn meanings() -> impl Iterator<Item = [&'static str; 2]> {
    listed().map(|(_, name, meaning)| [name, meaning])
}

fn listed() -> impl Iterator<Item = (Kind, &'static str, &'static str)> {
    let procedures = ProcedureKind::DESCRIPTIONS
        .iter()
        .map(|(kind, text)| (Kind::Procedure, kind.name(), *text));
    let Hazard {
        name, precondition, ..
    } = Hazard::MIN_ISR_OVERRIDDEN;
    let side_effect = (Kind::SideEffect, name, precondition);
    TERMS.iter().copied().chain(procedures).chain([side_effect])
}

pub(super) fn names() -> impl Iterator<Item = &'static str> {
    listed().map(|(_, name, _)| name)
}

pub(super) fn find(query: &str) -> Option<Definition> {
    let name = query.to_ascii_lowercase().replace(' ', "-");
    let (kind, summary) = if let Some((kind, _, text)) = listed().find(|term| term.1 == name) {
        (kind, text.to_owned())
    } else {
        let reason: UnknownReason = serde_json::from_value(name.as_str().into()).ok()?;
        (Kind::UnknownReason, reason.to_string())
    };
    Some(Definition {
        workaround: Hazard::named(&name).and_then(|hazard| hazard.workaround),
        harm: match kind {
            Kind::RealNodeBug => harms::document(releases::harm(&name)),
            _ => Value::Null,
        },
        name,
        kind,
        summary,
    })
}

impl Definition {
    pub(super) fn page(&self) -> Summary {
        let kind = match self.kind {
            Kind::Term => "a term of kraftsim",
            Kind::RealNodeBug => "a known bug that only real nodes have",
            Kind::Assumption => "an assumption that --assume confirms",
            Kind::Procedure => "a kind of recovery procedure",
            Kind::UnknownReason => "a reason why the messages of a replica are unknown",
            Kind::SideEffect => "a side effect of an upgrade",
        };
        let page = titled(&self.name, &self.summary).with_all(harms::steps(&self.name));
        page.with(Block::step("kind", kind))
    }
}
