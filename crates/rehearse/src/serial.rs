//! Serde serializers for `NodeId` and `Release`, which do not implement `Serialize`.

use records::NodeId;
use releases::Release;
use serde::{Serialize as _, Serializer};

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde passes a reference to the field"
)]
pub(crate) fn id<S: Serializer>(id: &NodeId, serializer: S) -> Result<S::Ok, S::Error> {
    id.0.serialize(serializer)
}

pub(crate) fn ids<S: Serializer>(ids: &[NodeId], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(ids.iter().map(|id| id.0))
}

#[expect(
    clippy::ref_option,
    clippy::trivially_copy_pass_by_ref,
    reason = "serde passes a reference to the field"
)]
pub(crate) fn optional_id<S: Serializer>(
    id: &Option<NodeId>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    id.map(|id| id.0).serialize(serializer)
}

#[expect(clippy::ref_option, reason = "serde passes a reference to the field")]
pub(crate) fn optional_release<S: Serializer>(
    release: &Option<Release>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    release.map(Release::name).serialize(serializer)
}
