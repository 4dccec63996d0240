//! Samples of the seeds of every profile.

use std::collections::BTreeSet;

use campaign::{Campaign, ProfileKind};
use engine::playback::{Options, Sim, StopRule, run_until};
use invariants::Invariants;
use kraftsim_tests::tier::by_tier;
use releases::Release;
use search::explore::{BugOverrides, Exploration, Profile, QuorumKind, Selection, Situation};

use crate::support::outcome_of;

fn without_known_bugs(release: Release) -> BugOverrides {
    BugOverrides::default().without_known_bugs(&[release])
}

/// Mixes two releases, and injects a bug that fails some seeds.
fn with_injected_bug(profile: Profile) -> Exploration {
    let (with, without) = (vec!["KAFKA-20839".to_owned()], Vec::new());
    let releases = [Release::V4_3_1, Release::V4_4_0];
    Exploration::new(profile, &releases, BugOverrides { with, without }).unwrap()
}

/// Findings have no fix, so a violation may remain if one of them is its cause.
fn assert_passes(exploration: &Exploration, seeds: std::ops::RangeInclusive<u64>, name: &str) {
    let campaign =
        Campaign::from_exploration(exploration.clone()).accepting(campaign::AcceptedBugs::All);
    for seed in seeds {
        let outcome = exploration.run_seed(seed);
        if let Some(violation) = outcome.violations.first() {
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
            let bugs = without_known_bugs(Release::V4_4_0);
            let runs = Exploration::new(Profile::Quorum, &[Release::V4_4_0], bugs);
            let outcome = runs.unwrap().with_selection(selection).unwrap().run_seed(3);
            assert_eq!(outcome.violations.first(), None, "{}", situation.name());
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
            let all: Vec<_> = outcome.violations.iter().collect();
            assert!(
                all.iter()
                    .all(|violation| run.violations.contains(violation)),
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
    let seeds =
        (1..by_tier(2, 2, 20)).flat_map(|seed| Profile::all().map(move |profile| (profile, seed)));
    for (profile, seed) in seeds {
        let exploration = Exploration::new(profile, &[Release::V4_4_0], BugOverrides::default())
            .expect("no bug is named");
        let outcome = exploration.run_seed(seed);
        let checked = &outcome.check_summary().checked;
        assert!(
            outcome
                .violations
                .iter()
                .all(|violation| checked.contains(violation.id))
        );
        let scenario = outcome.scenario();
        let no_files = &mut |_: &str| Err(String::new());
        let Sim {
            run: replay,
            is_complete,
            ..
        } = run_until(
            &scenario,
            &Options::default(),
            StopRule::Stuck(determinism::Time::MAX),
            no_files,
        )
        .unwrap();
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

/// The loser of an election restarts as a candidate, and again requests a vote that it was already granted.
#[test]
fn a_voter_may_repeat_its_vote_after_its_log_has_grown() {
    _ = crate::stored::replay("rare/vote-is-repeated");
}

#[test]
fn a_bug_is_reported_only_for_seeds_that_it_affects() {
    let (with, without) = (vec!["KAFKA-16842".to_owned()], Vec::new());
    let bugs = BugOverrides { with, without };
    let exploration = Exploration::new(Profile::Bootstrap, &[Release::V4_4_0], bugs).unwrap();
    let rules = exploration.active_rules();
    // The bug needs a node that has no static voters.
    for (quorum, hits_the_bug) in [(QuorumKind::Static, false), (QuorumKind::Dynamic, true)] {
        let selection = Selection {
            voters: Some(3),
            quorum: Some(quorum),
            ..Selection::default()
        };
        let runs = exploration.clone().with_selection(selection).unwrap();
        let has_observers = |outcome: &search::explore::SeedOutcome| {
            outcome.scenario().to_string().contains("\nobservers ")
        };
        let outcome = (1..=50)
            .map(|seed| runs.run_seed(seed))
            .find(|outcome| !has_observers(outcome))
            .unwrap();
        let seed = outcome.seed;
        let effective_rules = outcome.effective_rules(&rules);
        let has = |name: &str| {
            effective_rules
                .iter()
                .any(|rule| rule.to_string().starts_with(name))
        };
        assert_eq!(has("KAFKA-16842"), hits_the_bug, "{seed}");
        assert!(
            hits_the_bug || has("listener.zero_checkpoint = "),
            "{seed}: {effective_rules:?}"
        );
        assert!(!has("safeguards.scram_is_written = "), "{seed}");
        for rule in &effective_rules {
            assert_eq!(outcome.effective_rules(&[*rule]), [*rule]);
        }
    }
}
