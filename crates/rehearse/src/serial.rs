//! Serializers for the types of the model, which has no serde.

use records::NodeId;
use serde::Serializer;

pub(crate) fn ids<S: Serializer>(ids: &[NodeId], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(ids.iter().map(|id| id.0))
}
