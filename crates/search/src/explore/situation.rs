//! Ten failure patterns, modelled on the nine tests of `4.4:raft/src/test/…/RaftEventSimulationTest.java`.

use itertools::Itertools;
use strum::{IntoStaticStr, VariantArray};

/// A failure pattern that is applied to a working quorum.
///
/// Killing the leader and shutting it down are one test in Kafka's simulation, but two situations here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum Situation {
    /// A leader is elected, and its controller becomes active.
    FirstElection,
    /// The leader is killed, the others make progress, and it restarts.
    LeaderKilled,
    /// The leader is shut down cleanly, the others make progress, and it restarts.
    LeaderStopped,
    /// All nodes are killed, and a majority restarts and makes progress.
    AllKilled,
    /// The leader is isolated, and the others make progress.
    LeaderCutOff,
    /// A minority is partitioned from the majority, which makes progress. Then the partition heals.
    Split,
    /// Network links are cut before the first election, and the first leader must remain leader.
    CutFromTheStart,
    /// Network links are cut while there is a leader. It still reaches a majority, and must remain leader.
    CutWhileLed,
    /// The leader is isolated, and then its successor.
    TwoLeadersInARow,
    /// A node restarts with an empty disk, and catches up.
    DiskLost,
}

impl Situation {
    /// All situations, in the order of Kafka's simulation.
    pub const ALL: [Situation; 10] = *Self::VARIANTS.as_array().expect("there are ten");

    /// Its name on the command line: `leader-killed`.
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub fn description(self) -> &'static str {
        match self {
            Self::FirstElection => "first election",
            Self::LeaderKilled => "the leader is killed, and comes back",
            Self::LeaderStopped => "the leader is shut down, and comes back",
            Self::AllKilled => "all are killed, and a majority comes back",
            Self::LeaderCutOff => "the leader is cut off",
            Self::Split => "a minority is split from the majority, and joins it again",
            Self::CutFromTheStart => "links missing from the start",
            Self::CutWhileLed => "links cut around a leader",
            Self::TwoLeadersInARow => "two leaders are lost in a row",
            Self::DiskLost => "a node loses its disk",
        }
    }

    /// The quorum sizes that a seed chooses from.
    pub(super) fn default_sizes(self) -> &'static [u64] {
        match self {
            Self::FirstElection => &[1, 2, 3, 4, 5],
            Self::Split | Self::CutFromTheStart | Self::CutWhileLed => &[5],
            _ => &[3, 3, 5],
        }
    }

    /// The quorum sizes that a user can select.
    fn supported_sizes(self) -> &'static [u64] {
        match self {
            Self::FirstElection => &[1, 2, 3, 4, 5],
            Self::CutFromTheStart | Self::CutWhileLed => &[3, 5],
            _ => &[3, 4, 5],
        }
    }

    /// The supported numbers of voters, as text: `3, 4 or 5`.
    pub fn voters(self) -> String {
        let (last, others) = self.supported_sizes().split_last().expect("it has sizes");
        format!("{} or {last}", others.iter().format(", "))
    }

    /// Whether the situation supports this number of voters.
    pub fn supports_voters(self, voters: u64) -> bool {
        self.supported_sizes().contains(&voters)
    }
}

#[cfg(test)]
mod tests {
    use super::Situation;

    #[test]
    fn every_situation_supports_three_and_five_voters() {
        for situation in Situation::ALL {
            assert!(situation.supports_voters(3) && situation.supports_voters(5));
        }
    }
}
