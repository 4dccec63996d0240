//! How bad a result is, and what a pipeline can require of it.

/// How bad a result is, ascending.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Status {
    Passed,
    Warning,
    /// Some runs were not made.
    Incomplete,
    /// The cluster does not do what was asked. For `rehearse` that is a result, unless `--require` says otherwise.
    Unhealthy,
    /// Loss, corruption, a violated invariant or an unmet requirement.
    Failed,
}

impl Status {
    /// Its name in `--json`.
    pub fn name(self) -> &'static str {
        match self {
            Status::Passed => "passed",
            Status::Warning => "warning",
            Status::Incomplete => "incomplete",
            Status::Unhealthy => "unhealthy",
            Status::Failed => "failed",
        }
    }
}

/// What can be required of every run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Requirement {
    Active,
    NoLoss,
    Rollback,
    Healthy,
    Available,
    /// Nothing is lost, and the messages of all partitions were checked.
    Messages,
}

impl Requirement {
    /// Its name for `--require`.
    pub fn name(self) -> &'static str {
        match self {
            Requirement::Active => "active",
            Requirement::NoLoss => "no-loss",
            Requirement::Rollback => "way-back",
            Requirement::Healthy => "healthy",
            Requirement::Available => "available",
            Requirement::Messages => "messages",
        }
    }
}
