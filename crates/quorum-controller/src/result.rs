//! The result of an operation of the active controller: records and a response, or a failure
//! (`4.4:…/controller/ControllerResult.java`, `errors/EventHandlerExceptionInfo.java`).

use std::collections::BTreeMap;

use records::digest_text::Text as _;
use records::metadata::VersionedRecord;

use crate::api_error::{ApiError, ErrorCode};
use crate::config::ControllerConfig;
use crate::periodic_task::PeriodicTask;
use crate::request::{ControllerResponse, Execution, RequestError};

/// The records and the response of an operation, or its failure.
pub(crate) type OperationResult = Result<(ControllerResult, ControllerResponse), WriteFailure>;

/// The outcome for one item of a request, such as a topic. A refusal does not affect the other items.
pub(crate) type ItemResult<T = ()> = Result<T, ApiError>;

/// Whether the records can be split into several appends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Atomicity {
    /// All records must be in one append.
    Atomic,
    /// The records are split into several appends if they exceed the maximum number of records per batch.
    MayBeSplit,
}

/// The records that an operation writes. An operation without records is a read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerResult {
    pub records: Vec<VersionedRecord>,
    /// Whether `records` must be written in one append.
    pub atomicity: Atomicity,
}

impl ControllerResult {
    /// Records that must be in one append.
    pub fn atomic(records: Vec<VersionedRecord>) -> Self {
        ControllerResult {
            records,
            atomicity: Atomicity::Atomic,
        }
    }

    /// An atomic result with these records, or with no records for a validate-only request.
    pub(crate) fn for_execution(records: Vec<VersionedRecord>, execution: Execution) -> Self {
        Self::atomic(match execution {
            Execution::Apply => records,
            Execution::ValidateOnly => Vec::new(),
        })
    }

    /// Records that can be split into several appends.
    pub fn splittable(records: Vec<VersionedRecord>) -> Self {
        ControllerResult {
            records,
            atomicity: Atomicity::MayBeSplit,
        }
    }
}

/// A failure of a write that does not terminate the process.
///
/// Its text describes it as the cause of a failed task. Stored transcripts contain this wording.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum WriteFailure {
    /// This controller is not active. The client must find the active one.
    #[error("NotController")]
    NotController,
    /// The operation is refused. The caller receives the error, and nothing else happens.
    #[error("Refused({0})")]
    Refused(#[from] RequestError),
    /// This node is no longer the Raft leader. The controller renounces leadership, without reporting a fault.
    #[error("NotController")]
    NotLeader,
    /// A periodic task failed. The controller reports a non-fatal fault, and runs the task again later.
    #[error("{}: {}", .0.name(), .1)]
    TaskFailed(PeriodicTask, Box<WriteFailure>),
    /// An unexpected error. The controller reports a non-fatal fault, and renounces leadership.
    #[error("Unexpected({})", .0.to_text())]
    Unexpected(String),
}

impl WriteFailure {
    pub(crate) fn causes_failover(&self) -> bool {
        matches!(self, WriteFailure::NotLeader | WriteFailure::Unexpected(_))
    }
}

/// The response or error for a request. It is sent once the records that the request wrote or read are committed.
pub(crate) type RequestResult = Result<ControllerResponse, RequestError>;

/// Whether a periodic task may have work left, in which case it runs again soon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MoreWork {
    Maybe,
    No,
}

pub(crate) fn api_failure(error: ErrorCode, reason: impl Into<String>) -> WriteFailure {
    WriteFailure::Refused(ApiError::new(error, reason).into())
}

/// Returns the records unchanged, or a policy violation if they exceed the batch limit.
pub(crate) fn check_record_limit(
    records: Vec<VersionedRecord>,
) -> Result<Vec<VersionedRecord>, WriteFailure> {
    let limit = ControllerConfig::MAX_RECORDS_PER_BATCH;
    if records.len() > limit {
        return Err(RequestError::PolicyViolation { limit }.into());
    }
    Ok(records)
}

/// Returns the entries with a unique key, and an error for each duplicate key. Kafka's server removes duplicates before it calls
/// the controller (`4.4:core/…/server/ControllerApis.scala`).
pub(crate) fn without_duplicates<T, K: Ord + Clone, V>(
    entries: &[T],
    key: fn(&T) -> &K,
) -> (Vec<&T>, Vec<(K, ItemResult<V>)>) {
    let mut counts: BTreeMap<&K, usize> = BTreeMap::new();
    for entry in entries {
        *counts.entry(key(entry)).or_default() += 1;
    }
    let unique = entries
        .iter()
        .filter(|entry| counts[key(entry)] == 1)
        .collect();
    let text = "the request names it twice";
    let duplicates = counts.into_iter().filter(|(_, count)| *count > 1);
    (
        unique,
        duplicates
            .map(|(key, _)| (key.clone(), refuse(ErrorCode::InvalidRequest, text)))
            .collect(),
    )
}

/// Refuses one item of a request.
pub(crate) fn refuse<T>(error: ErrorCode, reason: impl Into<String>) -> ItemResult<T> {
    Err(ApiError::new(error, reason))
}

#[cfg(test)]
mod tests {
    use super::{PeriodicTask, WriteFailure};

    #[test]
    fn a_failed_task_causes_no_failover() {
        let cause = WriteFailure::NotLeader;
        assert!(cause.causes_failover());
        let failure = WriteFailure::TaskFailed(PeriodicTask::ElectUnclean, cause.into());
        assert!(!failure.causes_failover());
    }
}
