//! Proptest strategies for the arguments of commands and conditions.

use determinism::Time;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use records::NodeId;
use releases::Release;

use crate::action::{FileRef, NodeSelector, Nodes};
use crate::{Spanned, names};

pub(super) type Gen<T> = BoxedStrategy<T>;

pub(super) fn id() -> Gen<Spanned<NodeId>> {
    (0..2000)
        .prop_map(|id| Spanned::unspanned(NodeId(id)))
        .boxed()
}

pub(super) fn fixed_node() -> Gen<Spanned<NodeSelector>> {
    id().prop_map(|id| id.value.into()).boxed()
}

pub(super) fn node() -> Gen<Spanned<NodeSelector>> {
    let role = select(vec![
        NodeSelector::Leader,
        NodeSelector::OldLeader,
        NodeSelector::Followers,
        NodeSelector::Follower,
        NodeSelector::Brokers,
        NodeSelector::Controllers,
        NodeSelector::Zone(crate::action::ZoneName::new("eu-west-1").unwrap()),
        NodeSelector::Active,
        NodeSelector::All,
    ]);
    prop_oneof![id().prop_map(|id| NodeSelector::Number(id.value)), role]
        .prop_map(Spanned::unspanned)
        .boxed()
}

pub(super) fn nodes() -> Gen<Nodes> {
    vec(node(), 1..4).prop_map(Nodes).boxed()
}

pub(super) fn time() -> Gen<Time> {
    prop_oneof![
        0..10u64,
        (0..5000u64).prop_map(|ms| ms * 1000),
        any::<u32>().prop_map(u64::from)
    ]
    .prop_map(Time::from_micros)
    .boxed()
}

pub(super) fn word() -> Gen<String> {
    "[A-Za-z][A-Za-z0-9._-]{0,12}".boxed()
}

/// Random text, which may need quotes or escapes.
pub(super) fn any_text() -> Gen<String> {
    r#"[a-zé0-9 "\\#|:=,$\n\r\t\u{2028}]{0,16}"#.boxed()
}

pub(super) fn release() -> Gen<Release> {
    select(Release::ALL.to_vec()).boxed()
}

pub(super) fn file() -> Gen<Spanned<FileRef>> {
    let node = prop_oneof![
        (0..99).prop_map(|id| NodeSelector::Number(NodeId(id))),
        Just(NodeSelector::Leader),
    ];
    (node, vec("[a-z0-9_.-]{0,5}[a-z0-9]", 1..3))
        .prop_map(|(node, parts)| {
            Spanned::unspanned(FileRef {
                node,
                path: parts.join("/"),
            })
        })
        .boxed()
}

pub(super) fn one_of(words: impl Iterator<Item = &'static str>) -> Gen<String> {
    let words: Vec<String> = words.map(str::to_owned).collect();
    select(words).boxed()
}

pub(super) fn metadata_version() -> Gen<String> {
    one_of(names::metadata_versions())
}

pub(super) fn feature() -> Gen<(String, i16)> {
    (one_of(names::features()), any::<i16>()).boxed()
}
