//! Searches for a bug with random runs. The bug is either a known Kafka bug or a mutant (an artificial bug). A search is repeated
//! in several disjoint seed ranges, to measure how many seeds it typically needs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use campaign::bundled_recipe;
use engine::judge::AcceptedBugs;
use engine::playback::{Options, run};
use engine::run::BugOverrides;
use invariants::Invariants;
use rayon::prelude::*;
use releases::mutant::MutantCategory;
use releases::{Mutant, Release};
use scenario::{Scenario, parse};
use search::Failure;
use search::explore::{Exploration, Profile, SeedOutcome};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::cli::run_line;
use crate::repository::root;

/// The workload and fault profiles of `kraftsim explore` that are searched.
const PROFILES: [&str; 15] = [
    "setup",
    "admin",
    "storage",
    "disk",
    "bootstrap",
    "quorum",
    "membership",
    "chaos3",
    "swarm",
    "calm",
    "snapshot",
    "tiny",
    "metadata",
    "voters",
    "limits",
];

const BROKERS_PROFILE: &str = "brokers";

/// Scenario commands that clear a fault or start a process. [`required_commands`] keeps them, or the cluster could not recover.
const RECOVERY_COMMANDS: [&str; 5] = ["start", "resume", "repair", "heal", "disarm"];

/// The first seeds of two consecutive ranges are this far apart.
const SEED_RANGE_STRIDE: u64 = 100_000;

/// A bug to search for, and the release to run. Most other known bugs are disabled, so that they cannot cause a failure.
#[derive(Clone, Copy, Debug)]
pub struct Bug {
    /// The bug's id, as `--with` accepts it.
    pub id: &'static str,
    pub release: Release,
}

/// A run that fails with a bug, and passes without it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hit {
    pub profile: String,
    pub seed: u64,
    /// The ids of the violated invariants.
    pub invariants: Vec<String>,
    /// The wall-clock time spent on this profile up to and including this seed.
    pub millis: u64,
}

impl Hit {
    /// The number of seeds that were tried in the range, including this one.
    pub fn seed_count(&self) -> u64 {
        self.seed % SEED_RANGE_STRIDE
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Search {
    /// Of the first hits of all ranges, the one that took the median number of seeds; `None` if at most half of the ranges had a hit.
    pub median: Option<Hit>,
    /// Number of seed ranges in which a run failed.
    #[serde(rename = "found")]
    pub ranges_with_hit: usize,
    /// Number of seed ranges that were searched.
    pub ranges: usize,
    /// The maximum number of runs in each range.
    pub limit: u64,
    /// The scenario commands that every hit needs in order to fail.
    #[serde(rename = "needs")]
    pub required_commands: BTreeSet<String>,
}

/// Search results by bug id.
pub type Searches = BTreeMap<String, Search>;

impl Bug {
    /// Runs one seed of [`Self::exploration`].
    pub fn run(self, profile: &str, seed: u64, injected: Option<&str>) -> SeedOutcome {
        self.exploration(profile, injected).run_seed(seed)
    }

    /// The releases to run in `profile`. The brokers profile adds an older release, so that a broker can lack a feature.
    pub fn releases(self, profile: &str) -> Vec<Release> {
        let older = (profile == BROKERS_PROFILE).then_some(Release::V4_3_1);
        older.into_iter().chain([self.release]).collect()
    }

    /// Configures random runs of `profile` with the bug `injected` enabled, and most other known bugs disabled.
    pub fn exploration(self, profile: &str, injected: Option<&str>) -> Exploration {
        let releases = self.releases(profile);
        let with = injected.into_iter().map(str::to_owned).collect();
        let without = Vec::new();
        let mut overrides = BugOverrides { with, without }.without_known_bugs(&releases);
        // Other profiles are never pedantic, or fix these bugs by themselves.
        if profile == "limits" {
            overrides = overrides.without_pedantic_bugs(&releases);
        }
        exploration(profile, &releases, overrides)
    }

    /// Reruns the seed of `hit`, and returns the ids of the violated invariants.
    pub fn violated_by(self, hit: &Hit) -> Vec<String> {
        self.violated_invariants(&self.run(&hit.profile, hit.seed, Some(self.id)))
    }

    fn violated_invariants(self, outcome: &SeedOutcome) -> Vec<String> {
        let ids = outcome.violations.iter().map(|violation| violation.id);
        let mut seen = BTreeSet::new();
        let is_mutant = Mutant::named(self.id).is_some();
        ids.filter(|id| (!is_mutant || is_tested_by_mutants(id)) && seen.insert(*id))
            .map(str::to_owned)
            .collect()
    }

    pub fn scenario_of(self, hit: &Hit) -> Scenario {
        self.run(&hit.profile, hit.seed, Some(self.id)).scenario()
    }

    /// Reruns the seed of `hit`, and returns each failure with the ids of the known bugs that it is attributed to.
    pub fn triage(self, hit: &Hit) -> Vec<(Failure, Vec<&'static str>)> {
        let exploration = self.exploration(&hit.profile, Some(self.id));
        let verdict = exploration.run_seed(hit.seed).verdict(AcceptedBugs::NONE);
        let entries = verdict.violations();
        entries
            .map(|entry| (Failure::of(&entry.violation), verdict.causes_of(entry)))
            .collect()
    }

    /// The profiles to search. Only the brokers profile can detect a broker mutant.
    fn profiles(self) -> &'static [&'static str] {
        match Mutant::named(self.id).map(Mutant::category) {
            Some(MutantCategory::Brokers) => &[BROKERS_PROFILE],
            _ => &PROFILES,
        }
    }

    /// Yields the hits among `max_runs` runs in seed range number `range`. Each run uses the profile that has simulated the fewest events.
    fn hits(self, profiles: &[&str], range: usize, max_runs: u64) -> impl Iterator<Item = Hit> {
        let base_seed = range as u64 * SEED_RANGE_STRIDE;
        let mut profiles: Vec<_> = profiles
            .iter()
            .map(|name| (0, *name, base_seed, Duration::ZERO))
            .collect();
        (0..max_runs).filter_map(move |_| {
            let (events, profile, seed, time) = profiles.iter_mut().min()?;
            *seed += 1;
            let start = Instant::now();
            let outcome = self.run(profile, *seed, Some(self.id));
            *time += start.elapsed();
            *events += outcome.events;
            let is_hit = !self.violated_invariants(&outcome).is_empty()
                && self.run(profile, *seed, None).violations.is_empty();
            is_hit.then(|| Hit {
                profile: (*profile).to_owned(),
                seed: *seed,
                invariants: self.violated_invariants(&outcome),
                millis: time.as_millis() as u64,
            })
        })
    }

    /// Finds a profile that triggers the bug, trying `profile` first, and then searches every seed range with that profile.
    pub fn search(self, profile: Option<&str>, ranges: usize, max_runs: u64) -> Search {
        let first_hit = |profiles: &[&str], range| self.hits(profiles, range, max_runs).next();
        let first = profile.and_then(|name| first_hit(&[name], 0));
        let mut hits = Vec::new();
        if let Some(first) = first.or_else(|| first_hit(self.profiles(), 0)) {
            hits.extend((1..ranges).filter_map(|range| first_hit(&[&first.profile], range)));
            hits.push(first);
        }
        hits.sort_by_key(|hit| (hit.seed_count(), hit.seed));
        let mut common_commands = None;
        // Only the page of the mutants shows these commands.
        for hit in hits.iter().filter(|_| Mutant::named(self.id).is_some()) {
            common_commands = Some(required_commands(
                &self.scenario_of(hit),
                common_commands.as_ref(),
            ));
        }
        Search {
            median: hits.get(ranges / 2).cloned(),
            ranges_with_hit: hits.len(),
            ranges,
            limit: max_runs,
            required_commands: common_commands.unwrap_or_default(),
        }
    }

    /// Whether the seed of `hit` still has the run that was recorded.
    pub fn fails_as_recorded(self, hit: &Hit) -> bool {
        self.violated_by(hit) == hit.invariants
    }
}

/// The random runs of a built-in or bundled profile.
pub fn exploration(profile: &str, releases: &[Release], overrides: BugOverrides) -> Exploration {
    let exploration = match profile.parse::<Profile>() {
        Ok(profile) => Exploration::new(profile, releases, overrides).map_err(Into::into),
        Err(_) => Exploration::from_recipe(bundled_recipe(profile), releases, overrides),
    };
    exploration.expect("the bugs and the profile are known")
}

/// Whether violating this invariant counts as detecting a mutant. The liveness checks LIVE-3 and LIVE-4 and the opt-in strict
/// properties do not: they fire for most mutants, and would mask a broken basic check. Like every invariant, they have a stored input
/// that violates them (`tests/system/failing_inputs.rs`). TOOL-4 counts, because no basic check sees an interrupted tool.
pub fn is_tested_by_mutants(id: &str) -> bool {
    !["LIVE-3", "LIVE-4"].contains(&id) && (id == "TOOL-4" || !Invariants::needs_strict(id))
}

/// The verb of a scenario line `at TIME VERB ...`; `None` for other lines and for recovery commands.
fn timed_verb(line: &str) -> Option<&str> {
    let mut words = line.strip_prefix("at ")?.split(' ').skip(1);
    words
        .next()
        .filter(|verb| !RECOVERY_COMMANDS.contains(verb))
}

/// The commands that `scenario` needs in order to violate an invariant. If `candidates` is set, no other command is tested.
fn required_commands(
    scenario: &Scenario,
    candidates: Option<&BTreeSet<String>>,
) -> BTreeSet<String> {
    let text = scenario.to_string();
    let mut verbs: BTreeSet<&str> = text.lines().filter_map(timed_verb).collect();
    verbs.retain(|verb| candidates.is_none_or(|candidates| candidates.contains(*verb)));
    let passes_without = |verb: &&str| {
        let rest = text.lines().filter(|line| timed_verb(line) != Some(*verb));
        let rest: String = rest.flat_map(|line| [line, "\n"]).collect();
        let scenario = parse(&rest).expect("the run of a seed is a scenario");
        let mut load = |_: &str| Err("nothing is loaded".to_owned());
        let outcome = run(&scenario, &Options::default(), &mut load);
        outcome.is_ok_and(|outcome| outcome.violations.is_empty())
    };
    let needed = verbs.into_iter().filter(passes_without);
    needed.map(str::to_owned).collect()
}

/// Reads search results from a JSON Lines file. `file` is relative to the repository root.
pub fn read_searches(file: &str) -> Result<Searches, String> {
    let text = fs::read_to_string(root().join(file)).map_err(|error| format!("{file}: {error}"))?;
    let read = |(number, line)| {
        serde_json::from_str::<(String, Search)>(line)
            .map_err(|error| format!("{file}:{number}: {error}"))
    };
    (1..).zip(text.lines()).map(read).collect()
}

pub fn write_searches(file: &str, searches: &Searches) -> Result<(), String> {
    let lines = searches
        .iter()
        .map(|line| serde_json::json!(line).to_string() + "\n");
    fs::write(root().join(file), lines.collect::<String>())
        .map_err(|error| format!("{file}: {error}"))
}

/// Searches for several bugs in parallel, and writes the file after each of them. A search begins with the profile that found the bug
/// last time.
pub fn search_all(file: &str, bugs: &[Bug], ranges: usize, max_runs: u64) -> Result<(), String> {
    let previous_searches = read_searches(file)?;
    let searches = Mutex::new(previous_searches.clone());
    bugs.iter().par_bridge().try_for_each(|bug| {
        let previous_hit = previous_searches
            .get(bug.id)
            .and_then(|search| search.median.as_ref());
        let search = bug.search(previous_hit.map(|hit| &*hit.profile), ranges, max_runs);
        eprintln!("{}: {:?}", bug.id, search.median);
        let mut searches = searches.lock().map_err(|error| error.to_string())?;
        searches.insert(bug.id.to_owned(), search);
        write_searches(file, &searches)
    })
}

/// Searches again for each of `bugs` whose recorded seed has another run, and writes the file after each. Returns the bugs that it
/// does not find in `max_runs` runs. Their rows stay as they are, so that the tests of the seeds fail.
pub fn renew(file: &str, bugs: &[Bug], max_runs: u64) -> Result<Vec<&'static str>, String> {
    let (mut searches, mut missed) = (read_searches(file)?, Vec::new());
    for bug in bugs {
        let Some(old) = searches.get_mut(bug.id) else {
            continue;
        };
        let Some(hit) = old.median.clone() else {
            continue;
        };
        if !bug.fails_as_recorded(&hit) {
            let search = bug.search(Some(&hit.profile), 1, max_runs);
            eprintln!("{}: {:?}", bug.id, search.median);
            match search.median {
                Some(_) => *old = search,
                None => missed.push(bug.id),
            }
        }
        write_searches(file, &searches)?;
    }
    Ok(missed)
}

/// The first seed for which `explore` with these options prints a JSON document that `is_wanted`, and that document.
pub fn first_seed(options: &str, is_wanted: impl Fn(&Value) -> bool) -> (u64, Value) {
    let line = format!("explore --no-failures --jobs 1 --json {options} --seed");
    let mut reports = (1..=500).map(|seed| (seed, run_line(&format!("{line} {seed}")).json()));
    let found = reports.find(|(_, report)| is_wanted(report));
    found.unwrap_or_else(|| panic!("no seed of `{options}` has the wanted result"))
}

/// Formats the number of seeds until the bug was found, and the profile, for a table.
pub fn seeds_until_found(search: Option<&Search>) -> String {
    match search {
        None => "not searched".to_owned(),
        Some(Search {
            median: Some(hit), ..
        }) => format!("{} ({})", hit.seed_count(), hit.profile),
        Some(search) => format!("not found in {} runs", search.limit),
    }
}
