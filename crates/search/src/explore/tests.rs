use engine::playback::{Options, run};
use releases::Release;
use scenario::{Problem, parse};

use super::{BugOverrides, Exploration, Profile, QuorumKind, Selection, Situation};

/// The range in which the injected bug must show: about one seed in 750 does.
const INJECTED_BUG_SEEDS: std::ops::Range<u64> = 440..460;

/// About one seed in two hundred of profile `membership` triggers this bug.
const SEED_OF_VOTERS_AFTER_TRUNCATION: u64 = 92;

fn injected() -> BugOverrides {
    BugOverrides {
        with: vec!["KAFKA-20839".to_owned()],
        without: Vec::new(),
    }
}

fn fixed(ids: &[&str]) -> BugOverrides {
    BugOverrides {
        with: Vec::new(),
        without: ids.iter().map(|id| (*id).to_owned()).collect(),
    }
}

fn explore(profile: Profile, releases: &[Release], quirks: BugOverrides) -> Exploration {
    Exploration::new(profile, releases, quirks).expect("these are known bugs")
}

fn bootstrap(quirks: BugOverrides) -> Exploration {
    explore(Profile::Bootstrap, &[Release::V4_4_0], quirks)
}

#[test]
fn an_injected_bug_is_found_and_its_seed_passes_with_the_fix() {
    let exploration = bootstrap(injected());
    let found = INJECTED_BUG_SEEDS
        .map(|seed| exploration.seed(seed))
        .find(|outcome| !outcome.violations.is_empty())
        .expect("some seed shows KAFKA-20839");
    assert!(
        found
            .violations
            .iter()
            .all(|violation| ["LIVE-1", "BOOT-1", "BOOT-3", "EXIT-1"].contains(&violation.id)),
        "{found:?}"
    );
    let fixed = bootstrap(BugOverrides::default()).seed(found.seed);
    assert_eq!(fixed.violations, []);
}

#[test]
fn a_sample_of_each_profile_passes() {
    for profile in Profile::all() {
        for release in [Release::V3_9_2, Release::V4_4_0] {
            let known = releases::KNOWN_BUGS
                .iter()
                .filter(|bug| bug.affects.contains(&release) && !bug.is_outside_the_contract());
            let quirks = fixed(&known.map(|bug| bug.id).collect::<Vec<_>>());
            let exploration = explore(profile, &[release], quirks);
            for seed in 1..=10 {
                let outcome = exploration.seed(seed);
                assert_eq!(outcome.violations, [], "{profile} {release}: {outcome:?}");
            }
        }
    }
}

#[test]
fn a_seed_determines_its_run() {
    for profile in Profile::all() {
        let exploration = explore(profile, &[Release::V4_3_1, Release::V4_4_0], injected());
        let first = exploration.seed(7);
        assert_eq!(first, exploration.seed(7));
        assert_ne!(first.hash, exploration.seed(8).hash);
    }
}

#[test]
fn a_bug_of_every_release_shows_where_voters_change() {
    let exploration = |quirks| explore(Profile::Membership, &[Release::V4_4_0], quirks);
    let found = exploration(BugOverrides::default()).seed(SEED_OF_VOTERS_AFTER_TRUNCATION);
    assert!(
        found
            .violations
            .iter()
            .any(|violation| violation.id == "Q-1"),
        "{found:?}"
    );
    let passing =
        exploration(fixed(&["VOTERS-AFTER-TRUNCATION"])).seed(SEED_OF_VOTERS_AFTER_TRUNCATION);
    assert_eq!(passing.violations, []);
}

#[test]
fn selected_parameters_override_the_seed() {
    let chosen = Selection {
        situations: vec![Situation::Split],
        voters: Some(3),
        quorum: Some(QuorumKind::Static),
    };
    let both = [Release::V4_3_1, Release::V4_4_0];
    let exploration = explore(Profile::Quorum, &both, BugOverrides::default())
        .with(chosen)
        .unwrap();
    for seed in 1..=6 {
        let drawn = exploration.seed(seed).drawn;
        assert!(drawn.starts_with("static quorum of "), "{drawn}");
        assert!(
            drawn.contains("4.3.1") && drawn.contains("4.4.0"),
            "{drawn}"
        );
        assert!(drawn.contains(Situation::Split.words()), "{drawn}");
    }
    let impossible = Selection {
        situations: vec![Situation::CutWhileLed],
        voters: Some(4),
        quorum: None,
    };
    let exploration = explore(Profile::Quorum, &[Release::V4_4_0], BugOverrides::default());
    assert!(exploration.with(impossible).is_err());
}

#[test]
fn every_situation_passes_with_three_voters_and_with_five() {
    for situation in Situation::ALL {
        for voters in [3, 5] {
            let chosen = Selection {
                situations: vec![situation],
                voters: Some(voters),
                quorum: None,
            };
            let exploration = explore(Profile::Quorum, &[Release::V4_4_0], BugOverrides::default());
            let outcome = exploration.with(chosen).unwrap().seed(3);
            assert_eq!(outcome.violations, [], "{}: {outcome:?}", situation.name());
        }
    }
}

/// The run of a seed, written as a scenario and run as one, has the same events and the same hash.
fn seeds_are_scenarios(profile: Profile, seeds: u64) {
    let both = [Release::V4_3_1, Release::V4_4_0];
    let exploration = explore(profile, &both, injected());
    for seed in 1..=seeds {
        let outcome = exploration.seed(seed);
        let text = outcome.scenario().to_string();
        let readable = |problem: Problem| problem.render("seed", &text);
        let scenario = parse(&text).map_err(readable).unwrap();
        let nothing = &mut |_: &str| Err("nothing is loaded".to_owned());
        let run = run(&scenario, &Options::default(), nothing);
        let run = run.map_err(readable).unwrap();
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
fn seeds_of_profile_bootstrap_are_scenarios() {
    seeds_are_scenarios(Profile::Bootstrap, 200);
}

#[test]
fn seeds_of_profile_quorum_are_scenarios() {
    seeds_are_scenarios(Profile::Quorum, 200);
}

#[test]
fn seeds_of_profile_membership_are_scenarios() {
    seeds_are_scenarios(Profile::Membership, 200);
}

#[test]
fn seeds_of_forked_profiles_and_of_brokers_are_scenarios() {
    for profile in [
        Profile::Admin,
        Profile::Metadata,
        Profile::Voters,
        Profile::Brokers,
        Profile::Combined,
    ] {
        seeds_are_scenarios(profile, 8);
    }
}
