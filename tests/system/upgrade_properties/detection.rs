//! Tests that generated upgrade paths cover all releases and features, and detect injected bugs and known upgrade hazards.

use std::collections::BTreeSet;

use itertools::Itertools;
use kraftsim::Release::{self, *};
use kraftsim::property::{Checker, Fault, Generator, History, Outcome, Step, UpgradePath, Verdict};
use kraftsim_tests::mutants::{MISSED_BY_PATHS, needs_upgrade};
use kraftsim_tests::tier;
use rayon::prelude::*;
use releases::Mutant;

/// The maximum number of upgrade paths that a test generates to find a mutant.
const MAX_PATHS: u64 = 600;

/// A known problem, the options of a generator that finds it, and a short path that has it with `seed` or one of the next seeds.
struct StoredHazard {
    name: &'static str,
    generator: Generator,
    /// A seed with which the generator has found it.
    found_by: Option<u64>,
    seed: u64,
    text: &'static str,
}

impl StoredHazard {
    fn all() -> impl Iterator<Item = Self> {
        let lines = include_str!("../../expected-output/upgrade-hazards.tsv").lines();
        lines.filter(|line| !line.starts_with('#')).map(|line| {
            let cells: Vec<_> = line.split('\t').collect();
            let [name, from, to, found_by, seed, text] = cells[..] else {
                panic!("{line}");
            };
            let generator = Generator::new([from.parse().unwrap()], [to.parse().unwrap()]);
            let is_unsupported = text.contains("unsupported");
            StoredHazard {
                name,
                generator: if is_unsupported {
                    generator.unsupported()
                } else {
                    generator
                },
                found_by: (found_by != "-").then(|| found_by.parse().unwrap()),
                seed: seed.parse().unwrap(),
                text,
            }
        })
    }

    fn named(name: &str) -> Self {
        Self::all().find(|hazard| hazard.name == name).unwrap()
    }

    fn is_in(&self, verdict: &Verdict) -> bool {
        (verdict.hazards().iter()).any(|hazard| hazard.name == self.name)
    }

    /// The verdict of the first seed with which the short path has the problem.
    fn verdict(&self) -> Verdict {
        let mut verdicts = (self.seed..).take(300).map(|seed| {
            let path = UpgradePath::parse(seed, self.text).unwrap();
            Checker::accepting_known_hazards().check(&path).unwrap()
        });
        verdicts
            .find(|verdict| self.is_in(verdict))
            .expect(self.name)
    }
}

fn any_release_generator() -> Generator {
    Generator::new(Generator::all_releases(), Generator::all_releases())
}

fn shrink(checker: &Checker, path: &UpgradePath) -> Verdict {
    checker.shrink(
        checker.verdict(path).unwrap(),
        tier::by_tier(60_000, 60_000, 15_000_000), // The budget in simulated events. The larger one is `DEFAULT_EVENT_BUDGET`.
        &|| false,
    )
}

#[test]
fn every_upgrade_mutant_fails_and_shrinks_to_five_steps() {
    let baseline_checker = Checker::accepting_known_hazards();
    let mutants = Mutant::ALL
        .iter()
        .filter(|mutant| needs_upgrade(**mutant) && **mutant != MISSED_BY_PATHS);
    // The lower tiers replay a stored scenario of each mutant, and search only for the first.
    let mutants = mutants.step_by(tier::overnight(3, 1));
    for mutant in mutants.take(tier::by_tier(1, 1, usize::MAX)) {
        let checker = baseline_checker.clone().with_bug(mutant.name());
        let generator = match mutant {
            // Few other pairs let the new release bootstrap from a legacy file.
            Mutant::LegacyFileDeletedAtStart => Generator::new([V4_3_1], [V4_4_0]),
            _ => any_release_generator(),
        };
        let mut paths = (1..=MAX_PATHS).map(|seed| generator.generate(seed).unwrap());
        let path = paths
            .find(|path| checker.check(path).is_err())
            .unwrap_or_else(|| panic!("{mutant:?}"));
        let verdict = shrink(&checker, &path);
        assert!(
            verdict.outcome() == Outcome::Failed && verdict.path.steps().len() <= 5,
            "{mutant:?}: {verdict}"
        );
        baseline_checker.check(&verdict.path).unwrap();
        assert!(
            !kraftsim::judge(&verdict.scenario().to_string())
                .unwrap()
                .passed(),
            "{verdict}"
        );
    }
}

#[test]
fn every_stored_hazard_is_reported_in_five_steps() {
    for stored in StoredHazard::all() {
        let (name, verdict) = (stored.name, stored.verdict());
        assert!(verdict.path.steps().len() <= 5, "{name}: {verdict}");
        assert!(Checker::strict().check(&verdict.path).is_err(), "{name}");
        let hazard = verdict
            .hazards()
            .into_iter()
            .find(|hazard| hazard.name == name);
        let has_workaround = hazard.unwrap().workaround.is_some();
        let has_none = ["KAFKA-20832", "OFFLINE-REPLICA-ELECTED"].contains(&name);
        assert_eq!(has_workaround, !has_none, "{name}");
        if releases::KnownBug::named(name).is_ok() {
            let checker = Checker::accepting_known_hazards().with_bug(name);
            assert!(checker.check(&verdict.path).is_err(), "{name}");
        }
    }
}

#[test]
fn the_generator_finds_every_stored_hazard() {
    // The lower tiers search only for the first, which is common.
    let hazards = StoredHazard::all().take(tier::by_tier(1, 1, usize::MAX));
    let hazards = hazards.filter(|stored| tier::overnight(stored.found_by.is_some(), true));
    // Hazards with the same options share one search.
    let searches = hazards.into_group_map_by(|stored| format!("{:?}", stored.generator));
    searches.into_par_iter().for_each(|(_, mut missing)| {
        // The recorded seeds save the search, until a change of the model gives them other runs.
        let recorded: BTreeSet<u64> = missing
            .iter()
            .filter_map(|stored| stored.found_by)
            .collect();
        for seed in recorded.into_iter().chain(1..=10_000) {
            let Some(stored) = missing.first() else { break };
            let path = stored.generator.generate(seed).unwrap();
            let verdict = Checker::accepting_known_hazards().check(&path).unwrap();
            for found in missing.extract_if(.., |stored| stored.is_in(&verdict)) {
                println!("{} is found by seed {seed}", found.name);
            }
        }
        let names: Vec<_> = missing.iter().map(|stored| stored.name).collect();
        assert!(names.is_empty(), "{names:?}");
    });
}

#[test]
fn a_path_that_follows_the_workaround_hits_only_the_harmless_case() {
    let [clean, with_kill] = ["forgotten-old-epochs", "MISSING-EPOCHS"]
        .map(|name| StoredHazard::named(name).verdict().path);
    let passes = |accepted, path| Checker::strict().accept(accepted).check(path).is_ok();
    assert!(passes("forgotten-old-epochs", &clean) && !passes("forgotten-old-epochs", &with_kill));
    assert!(passes("MISSING-EPOCHS", &clean) && passes("MISSING-EPOCHS", &with_kill));
}

#[test]
fn a_path_ends_when_a_refused_upgrade_has_raised_kraft_version() {
    let verdict = StoredHazard::named("REFUSED-UPGRADE").verdict();
    let ids: Vec<_> = verdict
        .judgement
        .violations()
        .map(|entry| entry.violation.id)
        .collect();
    assert_eq!(ids, ["LIN-4"], "{verdict}");
}

#[test]
fn paths_cover_every_release_and_feature() {
    let paths: Vec<_> = (1..=1_000)
        .map(|seed| any_release_generator().generate(seed).unwrap())
        .collect();
    let releases: BTreeSet<_> = paths.iter().flat_map(UpgradePath::releases).collect();
    assert_eq!(releases.len(), 18);
    let steps: Vec<Step> = paths.iter().flat_map(UpgradePath::steps).collect();
    let features = V4_4_0
        .rules()
        .features
        .features
        .iter()
        .map(|feature| feature.name);
    for feature in features
        .chain(["metadata.version", "release-version"])
        .filter(|name| !name.starts_with("test."))
    {
        assert!(
            steps
                .iter()
                .any(|step| matches!(step, Step::Upgrade(level) if level.feature == feature)),
            "{feature}"
        );
        let is_lowered = steps
            .iter()
            .any(|step| matches!(step, Step::Downgrade(level) if level.feature == feature));
        assert_eq!(is_lowered, feature != "kraft.version", "{feature}");
    }
}

/// Replays the exported scenario of each path, and checks in the journal that the nodes started on the intended releases.
#[test]
fn a_path_executes_its_steps_and_matches_its_scenario() {
    let mut fired = Vec::new(); // For each scheduled fault, whether it was triggered.
    for seed in 1..=tier::by_tier(24, 24, tier::overnight(64, 1_000)) {
        let path = any_release_generator().generate(seed).unwrap();
        let verdict = Checker::accepting_known_hazards().check(&path).unwrap();
        fired.extend(
            verdict
                .steps
                .iter()
                .filter_map(|report| report.fault)
                // It spares each leader with a chance of one in two, and a step may have no election.
                .filter(|fault| fault.kind != Fault::LeaderIsolation)
                // Most kinds of messages are rare on a given link.
                .filter(|fault| !fault.kind.is_of_messages())
                .map(|fault| fault.has_fired),
        );
        let replay = kraftsim::play(&verdict.scenario().to_string()).unwrap();
        assert_eq!(
            (replay.hash, replay.judgement.passed()),
            (verdict.hash, verdict.outcome() == Outcome::Passed),
            "{path:?}"
        );
        if verdict.outcome() == Outcome::Passed {
            assert_eq!(verdict.steps.len(), path.steps().len() + 1);
            let final_release = path.steps().into_iter().rev().find_map(Step::release);
            let releases = replay.journal.iter().filter_map(|entry| match entry.data {
                kraftsim::EventData::Start(release) => Some((entry.node, Some(release))),
                _ => None,
            });
            let is_retired = |node: Option<_>| {
                path.steps()
                    .contains(&Step::RetireController(node.unwrap()))
            };
            let releases: std::collections::BTreeMap<_, _> = releases.collect();
            assert!(
                releases
                    .iter()
                    .all(|(node, release)| *release == final_release || is_retired(*node)),
                "{path:?}"
            );
        }
    }
    assert!(
        fired.len() > tier::by_tier(20, 20, 50)
            && fired.iter().filter(|flag| **flag).count() * 10 >= fired.len() * 9
    );
}

#[test]
fn the_initial_cluster_has_the_requested_history() {
    const ENTITIES: &str = "topic orders and no topic obsolete and scram-user alice and no scram-user bob and acl allow User:alice read topic orders";
    for release in [V3_7_2, V4_4_0] {
        for history in [History::None, History::Metadata, History::DeletedLogStart] {
            let path = UpgradePath::builder(release)
                .history(history)
                .without_clients()
                .build()
                .unwrap();
            let scenario = Checker::strict().check(&path).unwrap().scenario();
            let holds = |condition| {
                kraftsim::judge(&format!("{scenario}expect {condition}\n"))
                    .unwrap()
                    .passed()
            };
            assert_eq!(holds(ENTITIES), history >= History::Metadata);
            assert_eq!(
                holds("file 2:__cluster_metadata-0/00000000000000000000.log"),
                history < History::DeletedLogStart
            );
        }
    }
}

#[test]
fn only_two_known_bugs_cannot_be_injected_into_a_path() {
    let path = UpgradePath::builder(V4_4_0)
        .voters(1)
        .finalize()
        .step(Step::UseBootstrapServers)
        .step(Step::AddController)
        .build()
        .unwrap();
    let is_refused = |id: &&str| Checker::strict().with_bug(id).verdict(&path).is_err();
    let rejected_bugs: Vec<_> = releases::KNOWN_BUGS
        .iter()
        .map(|bug| bug.id)
        .filter(is_refused)
        .collect();
    assert_eq!(rejected_bugs, ["KAFKA-18281", "KAFKA-16842"]);
}

#[test]
fn a_rule_override_fails_the_same_paths_as_the_buggy_release() {
    let (checker, mut trigger_count) = (Checker::accepting_known_hazards(), 0);
    let modified_release: Release = "4.0.1+legacy_file_level=CheckedAtStart".parse().unwrap();
    for seed in 1..=tier::by_tier(40, 40, tier::overnight(60, MAX_PATHS)) {
        let check = |to| {
            checker.check(
                &Generator::new([V3_9_2], [to])
                    .voters([1])
                    .generate(seed)
                    .unwrap(),
            )
        };
        let has_bug = check(V4_0_0)
            .unwrap()
            .hazards()
            .iter()
            .any(|hazard| hazard.name == "KAFKA-19192");
        assert_eq!(check(modified_release).is_err(), has_bug, "seed {seed}");
        trigger_count += u32::from(has_bug);
    }
    assert!(trigger_count > 0);
}
