//! Ten failure patterns, modelled on the nine tests of `4.4:raft/src/test/…/RaftEventSimulationTest.java`.

use std::fmt;
use std::str::FromStr;

use determinism::Rng;

/// A failure pattern that is applied to a working quorum.
///
/// Killing the leader and shutting it down are one test in Kafka's simulation, but two situations here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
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

struct Row {
    situation: Situation,
    name: &'static str,
    /// The quorum sizes that a seed chooses from.
    default_sizes: &'static [u64],
    /// The quorum sizes that a user can select.
    supported_sizes: &'static [u64],
    description: &'static str,
}

const fn row(
    situation: Situation,
    name: &'static str,
    default_sizes: &'static [u64],
    supported_sizes: &'static [u64],
    description: &'static str,
) -> Row {
    Row {
        situation,
        name,
        default_sizes,
        supported_sizes,
        description,
    }
}

const ONE_TO_FIVE: &[u64] = &[1, 2, 3, 4, 5];
const MOSTLY_THREE: &[u64] = &[3, 3, 5];
const THREE_TO_FIVE: &[u64] = &[3, 4, 5];
const FIVE: &[u64] = &[5];
const THREE_AND_FIVE: &[u64] = &[3, 5];

#[rustfmt::skip]
const ROWS: [Row; 10] = [
    row(Situation::FirstElection, "first-election", ONE_TO_FIVE, ONE_TO_FIVE, "first election"),
    row(Situation::LeaderKilled, "leader-killed", MOSTLY_THREE, THREE_TO_FIVE, "the leader is killed, and comes back"),
    row(Situation::LeaderStopped, "leader-stopped", MOSTLY_THREE, THREE_TO_FIVE, "the leader is shut down, and comes back"),
    row(Situation::AllKilled, "all-killed", MOSTLY_THREE, THREE_TO_FIVE, "all are killed, and a majority comes back"),
    row(Situation::LeaderCutOff, "leader-cut-off", MOSTLY_THREE, THREE_TO_FIVE, "the leader is cut off"),
    row(Situation::Split, "split", FIVE, THREE_TO_FIVE, "a minority is split from the majority, and joins it again"),
    row(Situation::CutFromTheStart, "cut-from-the-start", FIVE, THREE_AND_FIVE, "links missing from the start"),
    row(Situation::CutWhileLed, "cut-while-led", FIVE, THREE_AND_FIVE, "links cut around a leader"),
    row(Situation::TwoLeadersInARow, "two-leaders-in-a-row", MOSTLY_THREE, THREE_TO_FIVE, "two leaders are lost in a row"),
    row(Situation::DiskLost, "disk-lost", MOSTLY_THREE, THREE_TO_FIVE, "a node loses its disk"),
];

impl Situation {
    /// All situations, in the order of Kafka's simulation.
    pub const ALL: [Situation; ROWS.len()] = {
        let mut all = [Situation::FirstElection; ROWS.len()];
        let mut index = 0;
        while index < ROWS.len() {
            all[index] = ROWS[index].situation;
            index += 1;
        }
        all
    };

    fn row(self) -> &'static Row {
        let mut rows = ROWS.iter();
        rows.find(|row| row.situation == self)
            .expect("every situation has its row")
    }

    /// Its name on the command line: `leader-killed`.
    pub fn name(self) -> &'static str {
        self.row().name
    }

    pub fn description(self) -> &'static str {
        self.row().description
    }

    /// The supported numbers of voters, as text: `3, 4 or 5`.
    pub fn voters(self) -> String {
        let mut counts: Vec<String> = self
            .row()
            .supported_sizes
            .iter()
            .map(u64::to_string)
            .collect();
        let last = counts.pop().unwrap_or_default();
        match counts.as_slice() {
            [] => last,
            others => format!("{} or {last}", others.join(", ")),
        }
    }

    /// Whether the situation supports this number of voters.
    pub fn supports_voters(self, voters: u64) -> bool {
        self.row().supported_sizes.contains(&voters)
    }

    pub(super) fn default_sizes(self) -> &'static [u64] {
        self.row().default_sizes
    }

    pub(super) fn random(seed: u64, candidates: &[Situation]) -> Situation {
        let mut rng = Rng::from_seed(seed).fork("situation");
        *rng.pick(candidates)
            .expect("a seed of profile quorum has a situation")
    }
}

impl fmt::Display for Situation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.description())
    }
}

/// The error for a name that is not a situation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown situation `{found}`: perhaps {nearest}; there are {}", Situation::ALL.map(Situation::name).join(", "))]
pub struct UnknownSituation {
    found: String,
    nearest: String,
}

impl FromStr for Situation {
    type Err = UnknownSituation;

    fn from_str(text: &str) -> Result<Self, UnknownSituation> {
        let situation = Situation::ALL
            .into_iter()
            .find(|situation| situation.name() == text);
        let names = ROWS.iter().map(|row| row.name);
        situation.ok_or_else(|| UnknownSituation {
            found: text.to_owned(),
            nearest: releases::nearest(text, names).to_string(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Situation;

    #[test]
    fn every_situation_is_found_by_its_name() {
        for situation in Situation::ALL {
            assert_eq!(situation.name().parse(), Ok(situation));
        }
        let unknown = "leader-kiled".parse::<Situation>().unwrap_err();
        assert!(
            unknown.to_string().contains("perhaps leader-killed"),
            "{unknown}"
        );
    }

    #[test]
    fn every_situation_supports_three_and_five_voters() {
        assert!(
            Situation::ALL
                .iter()
                .all(|situation| situation.supports_voters(3) && situation.supports_voters(5))
        );
    }
}
