use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::sync::Arc;

use engine::run::Quirks;
use invariants::Violation;
use rehearse::upgrade::{BrokerPath, Outcome, Path, Scope, Topology, run_with};
use releases::{Release, RuleInForce};
use scenario::Scenario;
use search::explore::{Exploration, Reached};

use crate::result::{PathEnd, PathResult, Point, SeedResult, Transition, ViolationRecord};

/// What each seed runs.
#[derive(Clone, Debug)]
pub struct Campaign(Kind);

#[derive(Clone, Debug)]
enum Kind {
    Faults {
        /// A round of turns. The seed selects one.
        turns: Vec<Turn>,
        new_only: bool,
    },
    Paths(Paths),
}

#[derive(Clone, Debug)]
struct Turn {
    /// What the description of its seeds begins with.
    label: String,
    exploration: Arc<Exploration>,
}

fn turn_of(turns: &[Turn], seed: u64) -> &Turn {
    &turns[(seed % turns.len() as u64) as usize]
}

#[derive(Clone, Debug)]
struct Paths {
    releases: Vec<Release>,
    scope: Scope,
    quirks: Quirks,
    with_brokers: bool,
}

impl Paths {
    fn run(&self, seed: u64) -> Outcome {
        let path = Path::drawn_among(seed, self.scope, &self.releases);
        if self.with_brokers {
            BrokerPath::new(path, Topology::drawn(seed)).run(seed, &self.quirks)
        } else {
            run_with(&path, seed, &self.quirks)
        }
    }
}

/// The run of a seed, in full.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Replay {
    pub seed: u64,
    pub hash: u64,
    /// Has the same events and the same hash.
    pub scenario: Scenario,
    pub violations: Vec<Violation>,
    /// What happened, in lines.
    pub description: String,
}

impl Campaign {
    /// Clusters with faults. With `new_only`, violations that a known bug causes are left out.
    pub fn of_faults(exploration: Exploration, new_only: bool) -> Self {
        Campaign(Kind::Faults {
            turns: vec![Turn {
                label: String::new(),
                exploration: Arc::new(exploration),
            }],
            new_only,
        })
    }

    /// Several profiles, each with its name and its number of turns in a round. A seed gives the same run as in its profile alone.
    ///
    /// # Panics
    ///
    /// If no profile has a turn.
    pub fn of_several(profiles: Vec<(&str, Exploration, usize)>, new_only: bool) -> Self {
        let mut placed = Vec::new();
        for (name, exploration, count) in profiles {
            let turn = Turn {
                label: format!("profile {name}: "),
                exploration: Arc::new(exploration),
            };
            // Each profile's turns are spread over the round, so that a few seeds already are a fair sample.
            placed
                .extend((0..count).map(|number| ((2 * number + 1) * 1_000 / count, turn.clone())));
        }
        assert!(!placed.is_empty(), "some profile has a turn");
        placed.sort_by_key(|(place, _)| *place);
        Campaign(Kind::Faults {
            turns: placed.into_iter().map(|(_, turn)| turn).collect(),
            new_only,
        })
    }

    /// Upgrade paths through these releases.
    pub fn of_paths(releases: Vec<Release>, scope: Scope, quirks: Quirks) -> Self {
        Campaign(Kind::Paths(Paths {
            releases,
            scope,
            quirks,
            with_brokers: false,
        }))
    }

    /// The same paths in clusters with brokers or combined nodes. Other campaigns stay as they are.
    #[must_use]
    pub fn with_brokers(mut self) -> Self {
        if let Kind::Paths(paths) = &mut self.0 {
            paths.with_brokers = true;
        }
        self
    }

    /// What enough seeds must reach.
    pub fn to_reach(&self) -> BTreeSet<Point> {
        match &self.0 {
            Kind::Faults { turns, .. } => turns[0]
                .exploration
                .to_reach()
                .into_iter()
                .map(Point::from)
                .collect(),
            Kind::Paths(_) => BTreeSet::new(),
        }
    }

    /// The rules for which [`Self::seed`] can find out whether they decide something.
    pub fn rules(&self) -> Vec<RuleInForce> {
        match &self.0 {
            Kind::Faults { turns, .. } => turns[0].exploration.rules_in_force(),
            Kind::Paths(_) => Vec::new(),
        }
    }

    /// Runs a seed, and attributes its failures. It runs again for each of `rules`.
    pub fn seed(&self, seed: u64, rules: &[RuleInForce]) -> SeedResult {
        match &self.0 {
            Kind::Faults { turns, new_only } => {
                let Turn { label, exploration } = turn_of(turns, seed);
                let mut outcome = exploration.seed(seed);
                let taken = outcome.rules_taken(rules);
                outcome.reached.extend(taken.into_iter().map(Reached::from));
                let causes = exploration.known_causes(&outcome);
                let has_hidden = *new_only && causes.iter().any(|bugs| !bugs.is_empty());
                let violations = outcome.violations.iter().zip(causes);
                let violations = violations.filter(|(_, bugs)| !new_only || bugs.is_empty());
                let violations = violations.map(|(one, bugs)| {
                    ViolationRecord::of(one, bugs.iter().map(|bug| bug.id.to_owned()).collect())
                });
                SeedResult {
                    seed,
                    hash: outcome.hash,
                    violations: violations.collect(),
                    drawn: format!("{label}{}", outcome.drawn),
                    has_hidden,
                    path: None,
                    reached: outcome.reached.into_iter().map(Point::from).collect(),
                    events: outcome.events,
                    messages: outcome.messages,
                    faults: outcome.faults,
                    simulated_us: outcome.simulated.as_micros(),
                    recovery_us: outcome.recovered_in.map(determinism::Time::as_micros),
                }
            }
            Kind::Paths(paths) => path_result(&paths.run(seed)),
        }
    }

    /// Runs a seed again.
    pub fn replay(&self, seed: u64) -> Replay {
        let (hash, scenario, description, violations) = match &self.0 {
            Kind::Faults { turns, .. } => {
                let Turn { label, exploration } = turn_of(turns, seed);
                let outcome = exploration.seed(seed);
                let mut text = format!("seed {seed}: {label}{}\n", outcome.drawn);
                let recovery = outcome
                    .recovered_in
                    .map(|took| format!("works again {took} after the last fault"));
                for line in outcome
                    .script
                    .iter()
                    .map(ToString::to_string)
                    .chain(recovery)
                {
                    writeln!(text, "  {line}").expect("a string takes any text");
                }
                (outcome.hash, outcome.scenario(), text, outcome.violations)
            }
            Kind::Paths(paths) => {
                let outcome = paths.run(seed);
                (
                    outcome.rehearsal.hash,
                    outcome.scenario(),
                    outcome.to_string(),
                    outcome.rehearsal.violations,
                )
            }
        };
        Replay {
            seed,
            hash,
            scenario,
            violations,
            description,
        }
    }
}

fn path_result(outcome: &Outcome) -> SeedResult {
    let is_stated = outcome.is_stated();
    let causes = if is_stated {
        Vec::new()
    } else {
        outcome.causes()
    };
    let end = match (outcome.is_as_asked(), is_stated) {
        (true, _) => PathEnd::AsAsked,
        (false, true) => PathEnd::Stated,
        (false, false) if causes.is_empty() => PathEnd::Unknown,
        (false, false) => PathEnd::KnownCause,
    };
    let transitions = outcome.passages().into_iter().map(|it| Transition {
        from: it.from.to_string(),
        to: it.to.to_string(),
        step: it.step.to_owned(),
        fault: it.trouble,
    });
    let transitions: Vec<Transition> = transitions.collect();
    // Releases are left out: thousands of combinations would never be saturated.
    let points = transitions.iter().map(|it| Point {
        kind: "step".to_owned(),
        what: format!("{}: {}", it.step, it.fault.as_deref().unwrap_or("no fault")),
    });
    let beyond = outcome.beyond.map(|step| step.words().to_owned());
    SeedResult {
        seed: outcome.rehearsal.seed,
        hash: outcome.rehearsal.hash,
        drawn: format!("{}{}", outcome.topology, outcome.path),
        reached: points.collect::<BTreeSet<_>>().into_iter().collect(),
        path: Some(PathResult {
            end,
            causes: causes.into_iter().map(str::to_owned).collect(),
            ending: (beyond.is_none() || is_stated)
                .then(|| (beyond, outcome.ending.name().to_owned())),
            transitions,
            outcome: outcome.to_string(),
        }),
        ..SeedResult::default()
    }
}
