//! The log message of an activation.

use super::plan::{Plan, Transactions};
use crate::bootstrap::BootstrapMetadata;

/// Describes `plan`. `transaction_start` is the offset of the transaction that an earlier leader has left open.
pub(super) fn describe(
    plan: &Plan<'_>,
    is_log_empty: bool,
    transaction_start: Option<i64>,
) -> String {
    let records = plan
        .bootstrap
        .map(|bootstrap| describe_records(plan, bootstrap));
    let message = match (records, transaction_start) {
        (Some(records), None) if !is_log_empty => {
            format!("the log is not empty, but the bootstrap is written again: {records}")
        }
        (Some(records), None) => format!("the log is empty: {records}"),
        (Some(records), Some(start)) => format!(
            "the bootstrap transaction left open at offset {start} is aborted and written anew: {records}"
        ),
        (None, None) => "the log is not empty: no bootstrap records are written".to_owned(),
        (None, Some(start)) => format!("the transaction left open at offset {start} is aborted"),
    };
    [&[message], &plan.zk.messages[..]].concat().join("; ")
}

fn describe_records(plan: &Plan<'_>, bootstrap: &BootstrapMetadata) -> String {
    let (count, source) = (bootstrap.records().len(), bootstrap.source().description());
    let manner = match plan.transactions {
        Transactions::Supported => "in a metadata transaction",
        Transactions::Unsupported => "in one atomic batch",
    };
    format!(
        "{count} bootstrap record(s) at metadata.version {} from {source}, {manner}",
        plan.version
    )
}
