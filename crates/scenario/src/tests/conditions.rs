//! Proptest strategies for conditions.

use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;
use raft_log::SourceKind;
use strum::VariantArray;

use super::arguments::{
    Gen, any_text, feature, file, fixed_node, id, metadata_version, node, nodes, one_of,
};
use crate::condition::{
    Clause, Condition, Count, Entity, Fact, OnNode, PartitionState, Polarity, Quantifier,
};
use crate::{names, quantifier};

fn count() -> Gen<Count> {
    prop_oneof![
        any::<i64>().prop_map(Count::Exactly),
        any::<i64>().prop_map(Count::AtLeast),
        any::<i64>().prop_map(Count::AtMost),
    ]
    .boxed()
}

/// The optional node on which a fact is evaluated, as in `on 1`.
fn on() -> Gen<OnNode> {
    option::of(node()).boxed()
}

fn entity() -> Gen<Entity> {
    let broker_id = |ids: std::ops::Range<i32>| ids.prop_map(records::NodeId);
    let topic = (any_text(), option::of(count()))
        .prop_map(|(name, partitions)| Entity::Topic { name, partitions });
    let partition = (
        any_text(),
        0..9,
        option::of(broker_id(-1..3)),
        option::of(vec(broker_id(0..9), 0..3)),
    )
        .prop_map(|(topic, index, leader, isr)| Entity::Partition {
            topic,
            index,
            leader,
            isr,
        });
    let user = (any_text(), option::of(1..3_i8), option::of(0..9999)).prop_map(
        |(name, mechanism, iterations)| Entity::ScramUser {
            name,
            mechanism,
            iterations,
        },
    );
    prop_oneof![topic, partition, user].boxed()
}

pub(super) fn condition() -> Gen<Condition> {
    let source = select(SourceKind::NAMES.map(|(_, source)| source).to_vec());
    let facts = prop_oneof![
        on().prop_map(Fact::Active),
        on().prop_map(Fact::Claimed), // notified of its leadership, but not active yet
        on().prop_map(Fact::Leader),
        nodes().prop_map(Fact::Running),
        (nodes(), option::of(any_text())).prop_map(|(nodes, reason)| Fact::Exited(nodes, reason)),
        nodes().prop_map(Fact::Registered),
        nodes().prop_map(Fact::Unfenced),
        nodes().prop_map(Fact::Fenced),
        Just(Fact::Quiescent),
        Just(Fact::RequestsCompleted),
        count().prop_map(Fact::Epoch),
        count().prop_map(Fact::Elections),
        (0..1_000_000_000_i64)
            .prop_map(|micros| Fact::Outage(crate::condition::Count::AtMost(micros))),
        (count(), on()).prop_map(|(count, on)| Fact::LogEnd(count, on)),
        (count(), on()).prop_map(|(count, on)| Fact::Committed(count, on)),
        (option::of(metadata_version()), on()).prop_map(|(v, on)| Fact::MetadataVersion(v, on)),
        (feature(), on()).prop_map(|((name, level), on)| Fact::Feature(name, level, on)),
        (source, on()).prop_map(|(source, on)| Fact::Source(source, on)), // of the bootstrap records
        (count(), on()).prop_map(|(count, on)| Fact::BootstrapRecords(count, on)),
        (one_of(names::record_types()), count(), on())
            .prop_map(|(name, count, on)| Fact::Records(name, count, on)),
        file().prop_map(Fact::File),
        nodes().prop_map(Fact::SameLog),
        nodes().prop_map(Fact::SameImage),
    ];
    let more_facts = prop_oneof![
        (fixed_node(), any::<i32>()).prop_map(|(id, epoch)| Fact::Leads(id, epoch)),
        Just(Fact::Ready),
        (nodes(), any::<i64>()).prop_map(|(nodes, offset)| Fact::MovedOn(nodes, offset)),
        Just(Fact::Converged),
        Just(Fact::Stable),
        Just(Fact::Writable),
        Just(Fact::LeaderUnchanged),
        nodes().prop_map(Fact::InIsr),
        (entity(), on()).prop_map(|(entity, on)| Fact::Exists(Box::new(entity), on)),
        nodes().prop_map(Fact::CaughtUp),
        id().prop_map(Fact::Voter),
        id().prop_map(Fact::NonVoter),
        (fixed_node(), any::<u16>()).prop_map(|(id, port)| Fact::VoterAt(id, port)),
        nodes().prop_map(Fact::Down),
        one_of(names::error_codes()).prop_map(Fact::Response),
        on().prop_map(Fact::OpenTransaction),
        option::of(nodes()).prop_map(Fact::FetchedSnapshot),
        (select(PartitionState::VARIANTS), count())
            .prop_map(|(state, count)| Fact::Partitions(state, count)),
    ];
    let polarity = select(vec![Polarity::Positive, Polarity::Negative]);
    let quantifier = option::of(select(vec![Quantifier::Any, Quantifier::All]));
    let fact = prop_oneof![facts, more_facts];
    let clause = (polarity, quantifier, fact).prop_map(|(polarity, quantifier, mut fact)| {
        if let Some(quantifier) = quantifier {
            fact = quantifier::with_quantifier(quantifier, &fact);
        }
        Clause { polarity, fact }
    });
    vec(clause, 1..3)
        .prop_map(|clauses| Condition { clauses })
        .boxed()
}
