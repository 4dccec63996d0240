use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::sync::Arc;

use engine::judge::{Accepted, Checks, Judgement, Policy, Status};
use engine::playback::{Options, attempt};
use engine::run::Quirks;
use invariants::Skip;
use invariants::Violation;
use rehearse::upgrade::{BrokerPath, Outcome, Path, Scope, Topology, run_with};
use releases::{Release, RuleInForce};
use scenario::Scenario;
use search::Failure;
use search::explore::{Exploration, Reached, SeedOutcome};

use crate::result::{
    PathEnd, PathFailure, PathResult, Point, SeedResult, Transition, ViolationRecord,
};
use crate::stored_checks::StoredChecks;

/// What each seed runs.
#[derive(Clone, Debug)]
pub struct Campaign(Kind, Policy);

#[derive(Clone, Debug)]
enum Kind {
    /// A round-robin of profiles. The seed selects one slot.
    Faults(Vec<Slot>),
    Paths(Paths),
}

#[derive(Clone, Debug)]
struct Slot {
    /// The prefix of the description of its seeds.
    label: String,
    exploration: Arc<Exploration>,
    /// The jars with which failures are compared.
    baseline: Option<Release>,
}

fn slot_of(slots: &[Slot], seed: u64) -> &Slot {
    &slots[(seed % slots.len() as u64) as usize]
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

/// The complete run of a seed.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Replay {
    pub seed: u64,
    pub hash: u64,
    /// A scenario that reproduces the run, with the same events and the same hash.
    pub scenario: Scenario,
    pub violations: Vec<Violation>,
    /// A multi-line description of the run.
    pub description: String,
}

impl Campaign {
    /// A campaign that injects faults into clusters. With `new_only`, violations that a known bug causes are omitted.
    pub fn of_faults(exploration: Exploration, new_only: bool) -> Self {
        let slot = Slot {
            label: String::new(),
            exploration: Arc::new(exploration),
            baseline: None,
        };
        Campaign::of_slots(vec![slot], new_only)
    }

    /// A campaign over several profiles, each with its name and its number of slots in the round-robin. A seed produces
    /// the same run as it does when its profile runs alone.
    ///
    /// # Panics
    ///
    /// Panics if no profile has a slot.
    pub fn of_several(profiles: Vec<(&str, Exploration, usize)>, new_only: bool) -> Self {
        let mut placed = Vec::new();
        for (name, exploration, count) in profiles {
            let slot = Slot {
                label: format!("profile {name}: "),
                exploration: Arc::new(exploration),
                baseline: None,
            };
            // Spread the slots of each profile over the round, so that even a few seeds are a fair sample.
            placed
                .extend((0..count).map(|number| ((2 * number + 1) * 1_000 / count, slot.clone())));
        }
        assert!(!placed.is_empty(), "some profile has a slot");
        placed.sort_by_key(|(place, _)| *place);
        Campaign::of_slots(placed.into_iter().map(|(_, slot)| slot).collect(), new_only)
    }

    fn of_slots(slots: Vec<Slot>, new_only: bool) -> Self {
        let accepted = if new_only {
            Accepted::All
        } else {
            Accepted::Usual
        };
        Campaign(Kind::Faults(slots), Policy::of_random_runs(accepted))
    }

    /// The same campaign, but only failures with these causes are excused.
    #[must_use]
    pub fn accepting(self, accepted: Accepted) -> Self {
        Campaign(self.0, Policy::of_random_runs(accepted))
    }

    /// The same campaign, but only the failures that this release of jars lacks fail it.
    #[doc(hidden)]
    #[must_use]
    pub fn with_baseline(mut self, baseline: Release) -> Self {
        if let Kind::Faults(slots) = &mut self.0 {
            for slot in slots {
                slot.baseline = Some(baseline);
            }
        }
        self
    }

    /// Whether a driver of its jars has failed, so that further seeds would be in vain.
    pub(crate) fn is_undriven(&self) -> bool {
        let Kind::Faults(slots) = &self.0 else {
            return false;
        };
        let releases = slots[0].exploration.releases().chain(slots[0].baseline);
        releases
            .filter_map(node::external::Runner::of)
            .any(|driver| driver.failure().is_some())
    }

    /// Upgrade paths through these releases.
    pub fn of_paths(releases: Vec<Release>, scope: Scope, quirks: Quirks) -> Self {
        Campaign(
            Kind::Paths(Paths {
                releases,
                scope,
                quirks,
                with_brokers: false,
            }),
            Policy::of_random_runs(Accepted::Usual),
        )
    }

    /// Runs the upgrade paths in clusters with brokers or combined nodes. Other kinds of campaign are unchanged.
    #[must_use]
    pub fn with_brokers(mut self) -> Self {
        if let Kind::Paths(paths) = &mut self.0 {
            paths.with_brokers = true;
        }
        self
    }

    /// The coverage points that a sufficiently long campaign must reach.
    pub fn to_reach(&self) -> BTreeSet<Point> {
        match &self.0 {
            Kind::Faults(slots) => slots[0]
                .exploration
                .to_reach()
                .into_iter()
                .map(Point::from)
                .collect(),
            Kind::Paths(_) => BTreeSet::new(),
        }
    }

    /// The rules that [`Self::seed`] can vary to test whether they affect a run.
    pub fn rules(&self) -> Vec<RuleInForce> {
        match &self.0 {
            Kind::Faults(slots) => slots[0].exploration.rules_in_force(),
            Kind::Paths(_) => Vec::new(),
        }
    }

    /// Runs a seed and attributes its failures to known causes. The seed is rerun once for each of `rules`.
    pub fn seed(&self, seed: u64, rules: &[RuleInForce]) -> SeedResult {
        match &self.0 {
            Kind::Faults(slots) => self.fault_result(slot_of(slots, seed), seed, rules),
            Kind::Paths(paths) => self.path_result(&paths.run(seed)),
        }
    }

    fn judge(&self, exploration: &Exploration, outcome: &SeedOutcome) -> Judgement {
        let mut judgement =
            Judgement::of(&outcome.violations, outcome.remarks.clone(), self.1.clone());
        // A random run expects nothing, so these are all its violations, in the same order.
        judgement.attribute(Status::Failed, &exploration.quirks().with, |_| {
            exploration.causes(outcome)
        });
        judgement
    }

    fn fault_result(&self, slot: &Slot, seed: u64, rules: &[RuleInForce]) -> SeedResult {
        let Slot {
            label, exploration, ..
        } = slot;
        let mut outcome = exploration.seed(seed);
        let taken = outcome.rules_taken(rules);
        outcome.reached.extend(taken.into_iter().map(Reached::from));
        let (mut violations, mut excused, mut has_hidden) = (Vec::new(), BTreeSet::new(), false);
        let compared = slot
            .baseline
            .map(|baseline| exploration.compare(&outcome, baseline));
        let judgement = self.judge(exploration, &outcome);
        // The summary counts each record as a seed, so the same exit on two nodes gets one.
        let mut listed = BTreeSet::new();
        for judged in judgement.violations() {
            let (violation, causes) = (&judged.violation, judged.causes.iter().flatten().copied());
            if compared
                .as_ref()
                .is_some_and(|it| it.shared.contains(&Failure::of(violation)))
            {
                has_hidden = true;
            } else if judgement.status(judged) == Status::Accepted {
                has_hidden |= judged.is_hashed();
                excused.extend(causes);
            } else if listed.insert((Failure::of(violation), &judged.causes)) {
                violations.push(ViolationRecord::of(violation, owned(causes)));
            }
        }
        SeedResult {
            seed,
            hash: outcome.hash,
            violations,
            drawn: format!("{label}{}", outcome.drawn),
            has_hidden,
            excused: owned(excused),
            skipped: owned(outcome.remarks.skipped.iter().map(|skip| skip.name())),
            shared: compared
                .iter()
                .flat_map(|it| &it.shared)
                .map(label_of)
                .collect(),
            fixed: compared
                .iter()
                .flat_map(|it| &it.fixed)
                .map(label_of)
                .collect(),
            path: None,
            checks: StoredChecks::of(&judgement.checks()),
            reached: outcome.reached.into_iter().map(Point::from).collect(),
            events: outcome.events,
            messages: outcome.messages,
            faults: outcome.faults,
            simulated_us: outcome.simulated.as_micros(),
            recovery_us: outcome.recovered_in.map(determinism::Time::as_micros),
        }
    }

    /// The hash of a seed, without the search for its causes.
    pub(crate) fn hash_of(&self, seed: u64) -> u64 {
        match &self.0 {
            Kind::Faults(slots) => slot_of(slots, seed).exploration.seed(seed).hash,
            Kind::Paths(paths) => paths.run(seed).rehearsal.hash,
        }
    }

    /// Runs a seed again.
    pub fn replay(&self, seed: u64) -> Replay {
        let (hash, scenario, description, violations) = match &self.0 {
            Kind::Faults(slots) => {
                let Slot {
                    label, exploration, ..
                } = slot_of(slots, seed);
                let outcome = exploration.seed(seed);
                let drawn = crate::standard_description(&outcome.drawn);
                let mut text = format!("seed {seed}: {label}{drawn}\n");
                let recovery = outcome
                    .recovered_in
                    .map(|took| format!("recovered {took} after the last fault"));
                for line in outcome
                    .script
                    .iter()
                    .map(ToString::to_string)
                    .chain(recovery)
                {
                    writeln!(text, "  {line}").expect("writing to a string cannot fail");
                }
                if !outcome.remarks.exits.is_empty()
                    && self
                        .judge(exploration, &outcome)
                        .failures()
                        .any(|judged| !judged.is_hashed())
                {
                    let scenario = outcome.scenario_with_all_violations();
                    let run = attempt(&scenario, &Options::default(), &mut |_| Err(String::new()));
                    let hash = run.map_or(outcome.hash, |(run, _)| run.hash());
                    (
                        hash,
                        scenario,
                        text,
                        outcome.all_violations().cloned().collect(),
                    )
                } else {
                    (
                        outcome.hash,
                        outcome.scenario(),
                        text,
                        outcome.violations.clone(),
                    )
                }
            }
            Kind::Paths(paths) => {
                let outcome = paths.run(seed);
                let failed = outcome.audited().filter(|audited| !audited.is_stated());
                let outcome = failed.unwrap_or(outcome);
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

/// The identity of a failure as text, such as `EXIT-1 process-exits EndlessLoop`.
fn label_of(failure: &Failure) -> String {
    let exit = failure.exit.map(|exit| format!(" {}", exit.stored_name()));
    format!(
        "{} {}{}",
        failure.id,
        failure.symptom.name(),
        exit.unwrap_or_default()
    )
}

fn owned<'a>(names: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    names.into_iter().map(str::to_owned).collect()
}

impl Campaign {
    /// The hash, the outcome and the transitions come from the run without an audit, even if only the audited run
    /// fails.
    fn path_result(&self, outcome: &Outcome) -> SeedResult {
        let audited = outcome.audited();
        let skipped = owned(audited.is_none().then_some(Skip::Audit.name()));
        let decisive = audited
            .as_ref()
            .filter(|it| !it.is_stated())
            .unwrap_or(outcome);
        let is_stated = decisive.is_stated();
        let causes = if is_stated {
            Vec::new()
        } else {
            decisive.causes()
        };
        let end = match is_stated {
            true if outcome.is_as_asked() => PathEnd::AsAsked,
            true => PathEnd::Stated,
            false if causes.is_empty() => PathEnd::Unknown,
            false => PathEnd::KnownCause,
        };
        let is_excused = self.1.accepts_path(&causes, &outcome.quirks.with);
        let audited_run = &audited.as_ref().unwrap_or(outcome).rehearsal;
        let mut checks = Checks::of(&audited_run.remarks);
        for violation in decisive.violations() {
            let status = if is_excused {
                Status::Accepted
            } else {
                Status::Failed
            };
            checks.add_violated(violation.id, status, [causes.clone()].into());
        }
        let transitions = outcome.passages().into_iter().map(|it| Transition {
            from: it.from.to_string(),
            to: it.to.to_string(),
            step: it.step.to_owned(),
            fault: it.trouble,
        });
        let transitions: Vec<Transition> = transitions.collect();
        // Coverage points omit the releases, because thousands of combinations would never saturate.
        let points = transitions.iter().map(|it| Point {
            kind: "step".to_owned(),
            what: format!("{}: {}", it.step, it.fault.as_deref().unwrap_or("no fault")),
        });
        let unsupported = outcome.beyond.map(|step| step.words().to_owned());
        SeedResult {
            seed: outcome.rehearsal.seed,
            hash: outcome.rehearsal.hash,
            drawn: format!("{}{}", outcome.topology, outcome.path),
            reached: points.collect::<BTreeSet<_>>().into_iter().collect(),
            path: Some(PathResult {
                end,
                is_rejected: end == PathEnd::KnownCause && !is_excused,
                new_failure: (end == PathEnd::Unknown).then(|| PathFailure::of(decisive)),
                causes: owned(causes.iter().copied()),
                ending: (unsupported.is_none() || is_stated)
                    .then(|| (unsupported, outcome.ending.name().to_owned())),
                transitions,
                outcome: decisive.to_string(),
            }),
            excused: owned(causes.into_iter().filter(|_| is_excused)),
            skipped,
            checks: StoredChecks::of(&checks),
            ..SeedResult::default()
        }
    }
}
