//! [`Mistake`]: a request of an operator that Kafka must refuse.

use std::fmt;

use records::NodeId;

use crate::step::FeatureLevel;

/// An operation at the wrong time, or with the wrong option. It must be refused with the documented error, and change nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Mistake {
    /// An upgrade to a level that is lower, that the running release lacks, or that needs another feature first.
    Upgrade(FeatureLevel),
    /// A downgrade to a level that is higher, or that would lose metadata.
    Downgrade(FeatureLevel),
    /// The same with `--unsafe`, which Kafka does not implement.
    UnsafeDowngrade(FeatureLevel),
    /// An upgrade in the middle of a roll, while a node of the old release is down. If that is a broker, it is fenced.
    UpgradeWhileOldNodeIsDown(FeatureLevel),
    /// Adds a node that is a voter already.
    AddVoter(NodeId),
    /// Removes a voter of a static quorum, or a controller that was retired.
    RemoveVoter(NodeId),
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Mistake::Upgrade(update) => write!(f, "upgrade {update}"),
            Mistake::Downgrade(update) => write!(f, "downgrade {update}"),
            Mistake::UnsafeDowngrade(update) => write!(f, "downgrade {update} with --unsafe"),
            Mistake::UpgradeWhileOldNodeIsDown(update) => {
                write!(f, "upgrade {update} while an old node is down")
            }
            Mistake::AddVoter(id) => write!(f, "add voter {id}"),
            Mistake::RemoveVoter(id) => write!(f, "remove voter {id}"),
        }
    }
}
