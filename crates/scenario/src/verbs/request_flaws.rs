//! Parses the option `with FLAW` of the commands that create a topic or change configs.

use protocol::controller::ConfigOperation;
use winnow::combinator::opt;
use winnow::prelude::*;

use crate::action::{MetadataRequest, RequestFlaw};
use crate::grammar::{Input, ParseResult, abort, after, spanned, variant};
use crate::{Problem, Spanned};

/// Returns `request` with the flaw that follows it, if any.
pub(super) fn with_flaw(
    input: &mut Input<'_>,
    request: MetadataRequest,
) -> ParseResult<MetadataRequest> {
    let flaw = spanned(variant("a flaw such as null-values"));
    let Some(Spanned { value, span }) = opt(after("with", flaw)).parse_next(input)? else {
        return Ok(request);
    };
    let (fits, needed) = requirement(value, &request);
    if fits {
        return Ok(MetadataRequest::Flawed(Box::new(request), value));
    }
    let problem = Problem::new(span, "this request cannot have this flaw");
    abort(input, problem.with_suggestion(format!("it needs {needed}")))
}

/// Whether the flaw changes the request, and which requests it changes.
fn requirement(flaw: RequestFlaw, request: &MetadataRequest) -> (bool, &'static str) {
    use MetadataRequest::{AlterConfig, CreateTopic, ReplaceConfig};
    let (assigned, has_count) = match request {
        CreateTopic {
            assignments,
            partitions,
            ..
        } => (assignments.len(), partitions.is_some()),
        _ => (0, true),
    };
    let sets_config = match request {
        CreateTopic { configs, .. } | ReplaceConfig { configs, .. } => !configs.is_empty(),
        AlterConfig { changes, .. } => changes
            .iter()
            .any(|change| change.operation == ConfigOperation::Set),
        _ => false,
    };
    match flaw {
        RequestFlaw::PartitionsFromOne => (assigned > 0, "`create-topic` with `on`"),
        RequestFlaw::PartitionGap
        | RequestFlaw::RepeatedPartition
        | RequestFlaw::ReversedPartitions => (assigned > 1, "`create-topic` with two or more `on`"),
        RequestFlaw::DefaultPartitions => (
            assigned == 0 && !has_count,
            "`create-topic` without `partitions` and `on`",
        ),
        RequestFlaw::NullValues => (sets_config, "a `config` or a `set`"),
    }
}
