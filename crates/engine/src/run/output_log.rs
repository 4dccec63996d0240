//! [`OutputLog`]: the runs of the storage tool, and the times of requests and responses.

use std::collections::BTreeMap;

use bytes::Bytes;
use determinism::Time;
use records::NodeId;
use scenario::action::Format;

use super::effects::Effect;

/// What the outputs of a run need, and the rest of a run does not keep.
#[derive(Clone, Debug, Default)]
pub(super) struct OutputLog {
    pub(super) tool_runs: Vec<ToolRun>,
    /// When each request was sent. With its response, also when that came, and its index in [`Run::responses`](super::Run::responses).
    pub(super) requests: BTreeMap<u32, (Time, Option<(Time, usize)>)>,
}

#[derive(Clone, Debug)]
pub(super) struct ToolRun {
    pub(super) at: Time,
    pub(super) node: NodeId,
    pub(super) format: Format,
    pub(super) effect: Effect,
    /// The new content of each changed file; `None` if it was deleted.
    pub(super) files: Vec<(String, Option<Bytes>)>,
}
