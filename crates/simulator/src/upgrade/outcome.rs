use std::fmt;

use releases::{QUIRKS, Release};

use super::beyond::Beyond;
use super::finding::FINDINGS;
use super::path::Path;
use crate::invariants::Violation;
use crate::rehearse::{PhaseVerdict, Rehearsal, rehearse_in};
use crate::run::Quirks;
use crate::scenario::document::Scenario;

/// What became of a path under one seed.
#[derive(Clone, Debug)]
pub struct Outcome {
    pub path: Path,
    /// The first thing on the path that Kafka's documentation does not support.
    pub beyond: Option<Beyond>,
    pub ending: Ending,
    pub rehearsal: Rehearsal,
}

/// How a path ends, the worst that is true of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ending {
    AsAsked,
    Refused,
    NotAsAsked,
    NodesDown,
    AllDown,
    NoLeader,
    Violated,
}

impl Ending {
    pub const ALL: [Ending; 7] = [
        Ending::AsAsked,
        Ending::Refused,
        Ending::NotAsAsked,
        Ending::NodesDown,
        Ending::AllDown,
        Ending::NoLeader,
        Ending::Violated,
    ];

    /// In one or two words.
    pub fn name(self) -> &'static str {
        match self {
            Ending::AsAsked => "as asked",
            Ending::Refused => "refused",
            Ending::NotAsAsked => "not as asked",
            Ending::NodesDown => "nodes down",
            Ending::AllDown => "all down",
            Ending::NoLeader => "no leader",
            Ending::Violated => "violated",
        }
    }

    /// What is true of a cluster that ends so.
    pub fn sentence(self) -> &'static str {
        match self {
            Ending::AsAsked => {
                "One controller is active, every process runs, features and voters are what was asked for, and every invariant holds."
            }
            Ending::Refused => {
                "The same, but a controller refused a request, and features and voters are as they were before it."
            }
            Ending::NotAsAsked => {
                "A controller is active, every process runs, no request was refused, and yet features or voters are not what was asked for."
            }
            Ending::NodesDown => {
                "A controller is active, and the processes of other nodes end by themselves."
            }
            Ending::AllDown => "Every process ends by itself.",
            Ending::NoLeader => "Processes run, and no controller becomes active.",
            Ending::Violated => {
                "An invariant does not hold: what was committed is lost, or was never written."
            }
        }
    }

    fn of(path: &Path, rehearsal: &Rehearsal) -> Self {
        let last = rehearsal.phases.last().expect("there is a first start");
        let is_down = last
            .nodes
            .values()
            .any(|node| node.refusal.is_some() || node.hangs.is_some());
        let (meant, _) = path.meant();
        let mut answers = rehearsal.phases.iter().flat_map(|phase| &phase.answers);
        match last.verdict {
            _ if !rehearsal.violations.is_empty() => Ending::Violated,
            PhaseVerdict::NoLeader => Ending::NoLeader,
            PhaseVerdict::Exited => Ending::AllDown,
            PhaseVerdict::Active if is_down => Ending::NodesDown,
            PhaseVerdict::Active if last.facts.as_ref() == Some(&meant.facts) => Ending::AsAsked,
            PhaseVerdict::Active if answers.any(|(_, answer)| answer != "NONE") => Ending::Refused,
            PhaseVerdict::Active => Ending::NotAsAsked,
        }
    }
}

impl Beyond {
    /// Whether a path on which somebody does so may end like this; `docs/upgrade-paths.md` shows how often it does.
    pub fn may_end(self, ending: Ending) -> bool {
        use Ending::{AllDown, AsAsked, NoLeader, NodesDown, NotAsAsked, Refused, Violated};
        let endings: &[Ending] = match self {
            Beyond::OlderThanTool | Beyond::UnknownLevel => &Ending::ALL,
            // 3.9 reads the record of the level differently from 4.x.
            Beyond::KRaftVersionTooEarly => &[AsAsked, Refused, NotAsAsked, Violated],
            // The level stays what it was, and a server that comes later may not know it.
            Beyond::UnsupportedLevel | Beyond::Downgrade => {
                &[AsAsked, Refused, NodesDown, AllDown, NoLeader]
            }
            Beyond::StaticVoters => &[AsAsked, Refused],
            Beyond::ImpossibleVoters => &[AsAsked, Refused, NoLeader],
            Beyond::MajorityLost => &[AsAsked, Refused, NotAsAsked, NoLeader],
        };
        endings.contains(&ending)
    }
}

/// Runs a path under a seed, which decides delays, elections and pauses between starts.
pub fn run(path: &Path, seed: u64) -> Outcome {
    run_with(path, seed, &Quirks::default())
}

/// The same with known bugs planted, or mended.
pub fn run_with(path: &Path, seed: u64, quirks: &Quirks) -> Outcome {
    let cluster = path.cluster(seed, quirks);
    let rehearsal = rehearse_in(cluster, &path.plan(seed, quirks));
    Outcome {
        path: path.clone(),
        beyond: path.meant().1,
        ending: Ending::of(path, &rehearsal),
        rehearsal,
    }
}

impl Outcome {
    /// Whether the cluster is what was asked for.
    pub fn is_as_asked(&self) -> bool {
        self.ending == Ending::AsAsked
    }

    /// Whether such a path is said to end so: as asked, or, where it leads beyond what is supported, in one of the endings of
    /// [`Beyond::may_end`].
    pub fn is_stated(&self) -> bool {
        let may_end = self
            .beyond
            .is_some_and(|beyond| beyond.may_end(self.ending));
        self.is_as_asked() || may_end
    }

    /// What did not hold, each invariant at most once.
    pub fn violations(&self) -> &[Violation] {
        &self.rehearsal.violations
    }

    /// The known bugs that this comes from: with any one of them mended, the same path ends otherwise under the same seed, or
    /// for the reason of another finding.
    pub fn known_bugs(&self) -> Vec<&'static str> {
        if self.is_as_asked() {
            return Vec::new();
        }
        let releases = self.path.releases();
        let is_there = |affected: &[Release]| affected.iter().any(|one| releases.contains(one));
        let possible = QUIRKS.iter().filter(|quirk| {
            is_there(quirk.affects) && !quirk.only_delays() && !quirk.is_outside_the_contract()
        });
        let explains = |id: &str| {
            let quirks = Quirks {
                with: Vec::new(),
                without: vec![id.to_owned()],
            };
            let mended = run_with(&self.path, self.rehearsal.seed, &quirks);
            (mended.ending, mended.findings()) != (self.ending, self.findings())
        };
        let ids = possible.map(|quirk| quirk.id);
        ids.filter(|id| explains(id)).collect()
    }

    /// The names of the findings that show on the path.
    fn findings(&self) -> Vec<&'static str> {
        let found = FINDINGS
            .iter()
            .filter(|finding| finding.shows_in(&self.rehearsal));
        found.map(|finding| finding.name).collect()
    }

    /// Why it ends otherwise than asked, as far as that is known: numbers of bugs, and names of findings.
    pub fn causes(&self) -> Vec<&'static str> {
        [self.known_bugs(), self.findings()].concat()
    }

    /// The run as a scenario, which has the same events and the same hash.
    pub fn scenario(&self) -> Scenario {
        Scenario::made(&self.path.to_string(), &self.rehearsal.script)
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}: {}", self.ending.name(), self.path)?;
        for violation in self.violations() {
            writeln!(f, "  {violation}")?;
        }
        for phase in &self.rehearsal.phases {
            for (id, node) in &phase.nodes {
                if let Some(refusal) = node.refusal.as_ref().or(node.hangs.as_ref()) {
                    writeln!(f, "  node {id} on {} ends: {refusal}", node.release)?;
                }
            }
            for finding in &phase.findings {
                writeln!(f, "  {finding}")?;
            }
            for (request, answer) in &phase.answers {
                writeln!(f, "  {request}: {answer}")?;
            }
        }
        Ok(())
    }
}
