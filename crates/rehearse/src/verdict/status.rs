//! The severity of a result, and the requirements that a CI pipeline can set.

/// The severity of a result, in ascending order.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, strum::IntoStaticStr,
)]
#[strum(serialize_all = "kebab-case")]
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
        self.into()
    }
}

/// What can be required of every run. The descriptions of the variants are the help of `--require`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[cfg_attr(feature = "files", derive(clap::ValueEnum))]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Requirement {
    /// A controller is active at the end of every step, and no rolling restart stopped halfway
    Active,
    /// Always required: no loss is predicted or suspected. What --accept names is still accepted
    NoLoss,
    /// After every step a controller is active, and the cluster can roll back to the earlier releases
    Rollback,
    /// Always required: no file is damaged, no request is refused, after every step all nodes run and follow an active controller,
    /// and no partition stays unavailable. What --accept names is still accepted
    Healthy,
    /// The same as active, no partition is ever offline or below min.insync.replicas, and no configuration prevents a connection.
    /// A broker that is paused, cut off or unable to write counts as down. The first start and the time of a failover do not count;
    /// for the controllers, add quorum
    Available,
    /// The same as active, a majority of the voters stays up after the first start, and no configuration prevents a connection.
    /// A voter that is paused, cut off or unable to write counts as down, and no write may wait longer than a failover takes
    Quorum,
    /// There is no warning, other than those that --accept names. The downtime of --then is no warning
    Passed,
    /// The messages of every partition are shown to be kept
    Messages,
    /// Every voter and broker is given, and each metadata log is shown to be kept
    Metadata,
    /// No known bug occurs, not even one that is accepted
    NoKnownBug,
}

impl Requirement {
    /// The argument of `--require`.
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub(super) fn unmet_headline(self) -> String {
        format!("--require {} is not met", self.name())
    }

    /// The headline if the cluster or the path has nothing that it is about.
    pub(super) fn nothing_to_check(self) -> String {
        let why = match self {
            Self::Available => "the cluster has no partition during the steps",
            Self::Rollback => "no step leaves an earlier release to roll back to",
            Self::Messages => "the given files have no partition",
            _ => "a new cluster has no metadata to keep",
        };
        format!("--require {} has nothing to check: {why}", self.name())
    }

    pub(super) fn remedy_for_nothing_to_check(self) -> &'static str {
        match self {
            Self::Available => {
                "begin the path file with the topics, as in `admin create-topic orders partitions 3 replication-factor 3`, or drop the requirement"
            }
            Self::Rollback => "add the roll to a newer release, or drop the requirement",
            _ => "give the files of the real nodes, or drop the requirement",
        }
    }
}
