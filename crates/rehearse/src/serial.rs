//! Serde serializers for `NodeId` and `Release`, which do not implement `Serialize`.

#![expect(
    clippy::ref_option,
    clippy::trivially_copy_pass_by_ref,
    reason = "serde passes a reference to the field"
)]

use records::NodeId;
use releases::Release;
use serde::{Serialize as _, Serializer};

pub(crate) fn id<S: Serializer>(id: &NodeId, serializer: S) -> Result<S::Ok, S::Error> {
    id.0.serialize(serializer)
}

pub(crate) fn numbers<'a>(ids: impl IntoIterator<Item = &'a NodeId>) -> Vec<i32> {
    ids.into_iter().map(|id| id.0).collect()
}

pub(crate) fn ids<'a, S: Serializer>(
    ids: impl IntoIterator<Item = &'a NodeId>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    numbers(ids).serialize(serializer)
}

pub(crate) fn release<S: Serializer>(release: &Release, serializer: S) -> Result<S::Ok, S::Error> {
    release.name().serialize(serializer)
}

pub(crate) fn optional_id<S: Serializer>(
    id: &Option<NodeId>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    id.map(|id| id.0).serialize(serializer)
}

pub(crate) fn optional_release<S: Serializer>(
    release: &Option<Release>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    release.map(Release::name).serialize(serializer)
}
