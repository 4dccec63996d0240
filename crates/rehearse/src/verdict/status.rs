//! The severity of a result, and the requirements that a CI pipeline can set.

/// The severity of a result, in ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Status {
    Passed,
    Warning,
    /// The command was interrupted before all runs had completed.
    Incomplete,
    /// An unconfirmed assumption decides the answer, or an injected change had no effect. No single problem has this status.
    NoVerdict,
    /// The cluster does not behave as requested, or its data is at risk. This and the next status fail, unless they are accepted.
    Unhealthy,
    /// Loss, corruption, a violated invariant or an unmet requirement.
    Failed,
}

impl Status {
    /// The name in `--json`.
    pub fn name(self) -> &'static str {
        match self {
            Status::Passed => "passed",
            Status::Warning => "warning",
            Status::Incomplete => "incomplete",
            Status::NoVerdict => "no-verdict",
            Status::Unhealthy => "unhealthy",
            Status::Failed => "failed",
        }
    }
}

/// What can be required of every run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Requirement {
    /// A controller is active after every step, and no rolling restart stops halfway.
    Active,
    /// No loss is predicted or suspected. That is always required, so this adds nothing.
    NoLoss,
    Rollback,
    /// No problem is worse than a warning. That is always required, so this adds nothing.
    Healthy,
    /// Like `Active`, and no partition is ever offline or below `min.insync.replicas`.
    Available,
    /// No loss was found, and the messages of all partitions were checked.
    Messages,
    /// No loss was found, and the metadata of every voter and broker is shown to be kept.
    Metadata,
    /// Like `Active`, and a majority of the voters stays up after the first start.
    Quorum,
    /// There is no warning, other than those that are accepted.
    Passed,
    /// No invariant is violated, not even by a known bug that is accepted.
    NoKnownBug,
}

impl Requirement {
    /// The argument of `--require`.
    pub fn name(self) -> &'static str {
        match self {
            Requirement::Active => "active",
            Requirement::NoLoss => "no-loss",
            Requirement::Rollback => "rollback",
            Requirement::Healthy => "healthy",
            Requirement::Available => "available",
            Requirement::Messages => "messages",
            Requirement::Metadata => "metadata",
            Requirement::Quorum => "quorum",
            Requirement::Passed => "passed",
            Requirement::NoKnownBug => "no-known-bug",
        }
    }
}

pub(super) fn unmet_headline(requirement: Requirement) -> String {
    format!("--require {} is not met", requirement.name())
}

pub(super) fn nothing_to_check(requirement: Requirement) -> String {
    let why = match requirement {
        Requirement::Available => "the cluster has no partition during the steps",
        Requirement::Rollback => "no step leaves an earlier release to roll back to",
        Requirement::Messages => "the given files have no partition",
        _ => "a new cluster has no metadata to keep",
    };
    format!(
        "--require {} has nothing to check: {why}",
        requirement.name()
    )
}

pub(super) fn remedy_for_nothing_to_check(requirement: Requirement) -> &'static str {
    match requirement {
        Requirement::Available => {
            "begin the path file with the topics, as in `admin create-topic orders partitions 3 replication-factor 3`, or drop the requirement"
        }
        Requirement::Rollback => "add the roll to a newer release, or drop the requirement",
        _ => "give the files of the real nodes, or drop the requirement",
    }
}
