use engine::playback::{Options, run};
use releases::Release;
use scenario::{Problem, parse};

use super::{BugOverrides, Exploration, Profile, QuorumKind, Selection, Situation};

/// These seeds include one that triggers the injected bug, KAFKA-20839. About one seed in 750 does.
const INJECTED_BUG_SEEDS: std::ops::Range<u64> = 440..460;

/// About one seed in two hundred of profile `membership` triggers the known bug `VOTERS-AFTER-TRUNCATION`. This is one.
const SEED_OF_VOTERS_AFTER_TRUNCATION: u64 = 92;

fn with_injected_bug() -> BugOverrides {
    BugOverrides {
        with: vec!["KAFKA-20839".to_owned()],
        without: Vec::new(),
    }
}

fn with_fixes(ids: &[&str]) -> BugOverrides {
    BugOverrides {
        with: Vec::new(),
        without: ids.iter().map(|id| (*id).to_owned()).collect(),
    }
}

fn explore(profile: Profile, releases: &[Release], bugs: BugOverrides) -> Exploration {
    Exploration::new(profile, releases, bugs).expect("these are known bugs")
}

fn bootstrap(bugs: BugOverrides) -> Exploration {
    explore(Profile::Bootstrap, &[Release::V4_4_0], bugs)
}

#[test]
fn an_injected_bug_is_found_and_its_seed_passes_with_the_fix() {
    let exploration = bootstrap(with_injected_bug());
    let outcome = INJECTED_BUG_SEEDS
        .map(|seed| exploration.run_seed(seed))
        .find(|outcome| !outcome.violations.is_empty())
        .expect("some seed shows KAFKA-20839");
    let mut violations = outcome.violations.iter();
    assert!(
        violations
            .all(|violation| ["LIVE-1", "BOOT-1", "BOOT-3", "EXIT-1"].contains(&violation.id)),
        "{outcome:?}"
    );
    let fixed_outcome = bootstrap(BugOverrides::default()).run_seed(outcome.seed);
    assert_eq!(fixed_outcome.violations, []);
}

#[test]
fn a_sample_of_each_profile_passes() {
    for profile in Profile::all() {
        for release in [Release::V3_9_2, Release::V4_4_0] {
            let known = releases::KNOWN_BUGS
                .iter()
                .filter(|bug| bug.affects.contains(&release) && !bug.is_outside_fault_model());
            let bugs = with_fixes(&known.map(|bug| bug.id).collect::<Vec<_>>());
            let exploration = explore(profile, &[release], bugs);
            for seed in 1..=10 {
                let outcome = exploration.run_seed(seed);
                assert_eq!(outcome.violations, [], "{profile} {release}: {outcome:?}");
            }
        }
    }
}

#[test]
fn a_seed_determines_its_run() {
    for profile in Profile::all() {
        let exploration = explore(
            profile,
            &[Release::V4_3_1, Release::V4_4_0],
            with_injected_bug(),
        );
        let first = exploration.run_seed(7);
        assert_eq!(first, exploration.run_seed(7));
        assert_ne!(first.hash, exploration.run_seed(8).hash);
    }
}

#[test]
fn profile_membership_finds_voters_after_truncation() {
    let exploration = |bugs| explore(Profile::Membership, &[Release::V4_4_0], bugs);
    let outcome = exploration(BugOverrides::default()).run_seed(SEED_OF_VOTERS_AFTER_TRUNCATION);
    let mut violations = outcome.violations.iter();
    assert!(
        violations.any(|violation| violation.id == "Q-1"),
        "{outcome:?}"
    );
    let passing = exploration(with_fixes(&["VOTERS-AFTER-TRUNCATION"]))
        .run_seed(SEED_OF_VOTERS_AFTER_TRUNCATION);
    assert_eq!(passing.violations, []);
}

#[test]
fn selected_parameters_override_the_seed() {
    let selection = Selection {
        situations: vec![Situation::Split],
        voters: Some(3),
        quorum: Some(QuorumKind::Static),
    };
    let releases = [Release::V4_3_1, Release::V4_4_0];
    let exploration = explore(Profile::Quorum, &releases, BugOverrides::default())
        .with_selection(selection)
        .unwrap();
    for seed in 1..=6 {
        let description = exploration.run_seed(seed).drawn;
        assert!(
            description.starts_with("static quorum of "),
            "{description}"
        );
        assert!(
            description.contains("4.3.1") && description.contains("4.4.0"),
            "{description}"
        );
        assert!(
            description.contains(Situation::Split.description()),
            "{description}"
        );
    }
    let impossible = Selection {
        situations: vec![Situation::CutWhileLed],
        voters: Some(4),
        quorum: None,
    };
    let exploration = explore(Profile::Quorum, &[Release::V4_4_0], BugOverrides::default());
    assert!(exploration.with_selection(impossible).is_err());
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
            let exploration = explore(Profile::Quorum, &[Release::V4_4_0], BugOverrides::default());
            let outcome = exploration.with_selection(selection).unwrap().run_seed(3);
            assert_eq!(outcome.violations, [], "{}: {outcome:?}", situation.name());
        }
    }
}

/// Asserts that each seed, exported as a scenario and replayed, gives the same events and the same hash.
fn assert_seeds_replay(profile: Profile, seed_count: u64) {
    let releases = [Release::V4_3_1, Release::V4_4_0];
    let exploration = explore(profile, &releases, with_injected_bug());
    for seed in 1..=seed_count {
        let outcome = exploration.run_seed(seed);
        let text = outcome.scenario().to_string();
        let render = |problem: Problem| problem.render("seed", &text);
        let scenario = parse(&text).map_err(render).unwrap();
        let no_files = &mut |_: &str| Err("nothing is loaded".to_owned());
        let run = run(&scenario, &Options::default(), no_files);
        let run = run.map_err(render).unwrap();
        assert_eq!(
            (run.events, run.simulated, run.hash, run.violations),
            (
                outcome.events,
                outcome.simulated,
                outcome.hash,
                outcome.violations
            ),
            "{profile}, seed {seed}:\n{text}"
        );
    }
}

#[test]
fn bootstrap_seeds_replay_as_scenarios() {
    assert_seeds_replay(Profile::Bootstrap, 200);
}

#[test]
fn quorum_seeds_replay_as_scenarios() {
    assert_seeds_replay(Profile::Quorum, 200);
}

#[test]
fn membership_seeds_replay_as_scenarios() {
    assert_seeds_replay(Profile::Membership, 200);
}

#[test]
fn admin_metadata_voters_and_broker_seeds_replay_as_scenarios() {
    for profile in [
        Profile::Admin,
        Profile::Metadata,
        Profile::Voters,
        Profile::Brokers,
        Profile::Combined,
    ] {
        assert_seeds_replay(profile, 8);
    }
}
