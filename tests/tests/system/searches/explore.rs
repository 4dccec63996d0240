//! Samples of the seeds of every profile.

use std::collections::BTreeSet;

use campaign::{Campaign, ProfileKind};
use engine::playback::{Options, attempt};
use invariants::Invariants;
use kraftsim_tests::tier::by_tier;
use releases::{KNOWN_BUGS, Release};
use search::explore::{
    BugOverrides, Exploration, FaultContract, Profile, Recipe, Selection, Situation,
};

use crate::support::outcome_of;

fn without_known_bugs(release: Release) -> BugOverrides {
    let bugs = KNOWN_BUGS
        .iter()
        .filter(|bug| bug.affects.contains(&release) && !bug.is_outside_fault_model());
    BugOverrides {
        with: Vec::new(),
        without: bugs.map(|bug| bug.id.to_owned()).collect(),
    }
}

/// Mixes two releases, and injects a bug that fails some seeds.
fn with_injected_bug(profile: Profile) -> Exploration {
    let (with, without) = (vec!["KAFKA-20839".to_owned()], Vec::new());
    let releases = [Release::V4_3_1, Release::V4_4_0];
    Exploration::new(profile, &releases, BugOverrides { with, without }).unwrap()
}

/// Findings have no fix, so a violation may remain if it is not hashed, and one of them is its cause.
fn assert_passes(exploration: &Exploration, seeds: std::ops::RangeInclusive<u64>, name: &str) {
    let campaign = Campaign::from_exploration(exploration.clone(), true);
    for seed in seeds {
        let outcome = exploration.run_seed(seed);
        assert_eq!(outcome.violations, [], "{name} {seed}");
        if let Some(violation) = outcome.all_violations().next() {
            let has_failed = campaign.run_seed(seed, &[]).has_failed();
            assert!(!has_failed, "{name} {seed}: {violation}");
        }
    }
}

#[test]
fn a_sample_of_each_profile_passes() {
    for profile in Profile::all() {
        for release in [Release::V3_9_2, Release::V4_4_0] {
            let runs = Exploration::new(profile, &[release], without_known_bugs(release)).unwrap();
            assert_passes(
                &runs,
                1..=by_tier(1, 4, 10),
                &format!("{profile} {release}"),
            );
        }
    }
}

#[test]
fn every_bundled_profile_injects_faults_and_passes() {
    let mut count = 0;
    for name in ProfileKind::names() {
        if let ProfileKind::Recipe { recipe, .. } = ProfileKind::named(name).unwrap() {
            let bugs = without_known_bugs(Release::V4_4_0);
            let runs = Exploration::from_recipe(recipe, &[Release::V4_4_0], bugs).unwrap();
            assert!(runs.run_seed(1).faults > 0, "{name}");
            assert_passes(&runs, 1..=by_tier(1, 1, 3), name);
            count += 1;
        }
    }
    assert!(count >= 6);
}

#[test]
fn every_situation_passes_with_three_voters_and_with_five() {
    for situation in Situation::ALL {
        for voters in [3, 5] {
            let selection = Selection {
                situations: vec![situation],
                voters: Some(voters),
                quorum: None,
            };
            let runs =
                Exploration::new(Profile::Quorum, &[Release::V4_4_0], BugOverrides::default());
            let outcome = runs.unwrap().with_selection(selection).unwrap().run_seed(3);
            assert_eq!(
                outcome.all_violations().next(),
                None,
                "{}",
                situation.name()
            );
        }
    }
}

#[test]
fn a_seed_determines_its_run() {
    for profile in Profile::all() {
        let exploration = with_injected_bug(profile);
        let first = exploration.run_seed(7);
        assert_eq!(first, exploration.run_seed(7));
        assert_ne!(first.hash, exploration.run_seed(8).hash);
    }
}

#[test]
fn seeds_replay_as_scenarios() {
    for profile in Profile::all() {
        let count = match profile {
            Profile::Bootstrap | Profile::Quorum | Profile::Membership => by_tier(1, 10, 200),
            _ => by_tier(1, 2, 8),
        };
        let exploration = with_injected_bug(profile);
        for seed in 1..=count {
            let outcome = exploration.run_seed(seed);
            let text = outcome.scenario().to_string();
            let run = outcome_of(&text);
            assert_eq!(
                (run.events, run.simulated, run.hash),
                (outcome.events, outcome.simulated, outcome.hash),
                "{profile}, seed {seed}:\n{text}"
            );
            // The scenario of version 1 fails only for some of the seed's violations.
            let all: Vec<_> = outcome.all_violations().collect();
            assert!(
                run.violations.starts_with(&outcome.violations)
                    && run
                        .violations
                        .iter()
                        .all(|violation| all.contains(&violation)),
                "{profile}, seed {seed}:\n{text}"
            );
        }
    }
}

#[test]
fn seeds_cover_every_invariant_and_their_scenarios_agree() {
    let mut unchecked: BTreeSet<_> = Invariants::catalogue()
        .into_iter()
        .map(|(id, ..)| id)
        // These need `pedantic`, which no profile sets. Their museum scenarios cover them.
        .filter(|id| !["BRK-7", "META-3", "PART-4"].contains(id))
        .collect();
    let seeds = (1..by_tier(2, 2, 20)).flat_map(|seed| Profile::ALL.map(|profile| (profile, seed)));
    for (profile, seed) in seeds {
        let exploration = Exploration::new(profile, &[Release::V4_4_0], BugOverrides::default())
            .expect("no bug is named");
        let outcome = exploration.run_seed(seed);
        let checked = &outcome.check_summary().checked;
        assert!(
            outcome
                .all_violations()
                .all(|violation| checked.contains(violation.id))
        );
        let scenario = outcome.scenario_with_all_violations();
        let no_files = &mut |_: &str| Err(String::new());
        let (replay, is_complete) = attempt(&scenario, &Options::default(), no_files).unwrap();
        assert!(is_complete, "{scenario}");
        let replay = replay.check_summary();
        assert_eq!(
            (&replay.checked, &replay.process_exits),
            (checked, &outcome.check_summary().process_exits),
            "{profile:?} {seed}"
        );
        unchecked = &unchecked - checked;
        if unchecked.is_empty() {
            return;
        }
    }
    // Only the long tier has enough seeds for the rare inputs.
    assert!(by_tier(true, true, false), "no seed checks {unchecked:?}");
}

/// In this seed, the loser of an election restarts as a candidate, and again requests a vote that it was already granted.
#[test]
fn a_voter_may_repeat_its_vote_after_its_log_has_grown() {
    let recipe = Recipe {
        voters: vec![5],
        faults_for_ms: (90_000, 180_000),
        longest_pause_ms: 20_000, // Between two faults.
        clients: true,
        faults: ["crash", "stop", "isolation"]
            .map(|kind| (kind.to_owned(), 1))
            .into(),
        most_observers: 0,
        quorum: None,
        // No extra snapshots, disk faults, faults timed to elections, or admin changes.
        small_checkpoints: 0,
        disk_mishaps: 0,
        at_activations: false,
        changes: false,
        contract: FaultContract::WITHIN,
    };
    let exploration = Exploration::from_recipe(recipe, &[Release::V4_4_0], BugOverrides::default());
    let outcome = exploration.expect("the recipe is valid").run_seed(44);
    let text = outcome.scenario().to_string();
    assert!(text.contains("at 76.017357s start 2"));
    assert_eq!(outcome.all_violations().next(), None);
}

#[test]
fn a_bug_is_reported_only_for_seeds_that_it_affects() {
    let (with, without) = (vec!["KAFKA-20839".to_owned()], Vec::new());
    let bugs = BugOverrides { with, without };
    let exploration = Exploration::new(Profile::Bootstrap, &[Release::V4_4_0], bugs).unwrap();
    let rules = exploration.active_rules();
    for (seed, hits_the_bug) in [(1, false), (448, true)] {
        let outcome = exploration.run_seed(seed);
        let effective_rules = outcome.effective_rules(&rules);
        let has = |name: &str| {
            effective_rules
                .iter()
                .any(|rule| rule.to_string().starts_with(name))
        };
        assert_eq!(has("KAFKA-20839"), hits_the_bug, "{seed}");
        assert!(
            has("listener.zero_checkpoint = "),
            "{seed}: {effective_rules:?}"
        );
        assert!(!has("safeguards.scram_is_written = "), "{seed}");
        for rule in &effective_rules {
            assert_eq!(outcome.effective_rules(&[*rule]), [*rule]);
        }
    }
}
