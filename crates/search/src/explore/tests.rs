use engine::playback::ScenarioOutcome;
use releases::Release;

use super::{BugOverrides, Exploration, Profile, QuorumKind, SeedOutcome, Selection, Situation};
use crate::tests::run_text;

fn explore(profile: Profile, releases: &[Release]) -> Exploration {
    Exploration::new(profile, releases, BugOverrides::default()).unwrap()
}

/// Runs one seed on 4.4.0 with these bugs injected and fixed.
fn first_seed(profile: Profile, bugs: BugOverrides) -> SeedOutcome {
    let exploration = Exploration::new(profile, &[Release::V4_4_0], bugs);
    exploration.expect("these are known bugs").run_seed(1)
}

/// Runs the text of a seed's scenario, which must have the same hash.
fn replay(outcome: &SeedOutcome) -> ScenarioOutcome {
    let text = outcome.scenario().to_string();
    let replay = run_text(&text);
    assert_eq!(replay.hash, outcome.hash, "{text}");
    replay
}

#[test]
fn an_injected_bug_is_found_and_its_seed_passes_with_the_fix() {
    let run = |with: &[&str]| {
        let (with, without) = (with.iter().map(|id| (*id).to_owned()).collect(), Vec::new());
        let bugs = BugOverrides { with, without }.without_known_bugs(&[Release::V4_4_0]);
        first_seed(Profile::Bootstrap, bugs)
    };
    let violations = run(&["KAFKA-15345"]).violations;
    assert!(violations.iter().any(|violation| violation.id == "CB-1"));
    assert_eq!(run(&[]).violations, []);
}

#[test]
fn selected_parameters_override_the_seed() {
    let selection = Selection {
        situations: vec![Situation::Split],
        voters: Some(3),
        quorum: Some(QuorumKind::Static),
    };
    let releases = [Release::V4_3_1, Release::V4_4_0];
    let exploration = explore(Profile::Quorum, &releases);
    let exploration = exploration.with_selection(selection).unwrap();
    for seed in 1..=6 {
        let drawn = exploration.run_seed(seed).drawn;
        assert!(drawn.starts_with("static quorum of "), "{drawn}");
        for part in ["4.3.1", "4.4.0", Situation::Split.description()] {
            assert!(drawn.contains(part), "{drawn}");
        }
    }
    let impossible = Selection {
        situations: vec![Situation::CutWhileLed],
        voters: Some(4),
        quorum: None,
    };
    let exploration = explore(Profile::Quorum, &[Release::V4_4_0]);
    assert!(exploration.with_selection(impossible).is_err());
}

/// The system tests run more seeds and releases.
#[test]
fn a_seed_of_every_profile_passes_and_replays() {
    let known = releases::KNOWN_BUGS
        .iter()
        .filter(|bug| bug.affects.contains(&Release::V4_4_0) && !bug.is_outside_fault_model());
    let (with, without) = (Vec::new(), known.map(|bug| bug.id.to_owned()).collect());
    let bugs = BugOverrides { with, without };
    for profile in Profile::all() {
        let outcome = first_seed(profile, bugs.clone());
        assert_eq!(outcome.violations, [], "{profile}");
        let last = outcome.script.last().unwrap().to_string();
        assert!(last.starts_with("run until caught-up"), "{profile}: {last}");
        let replay = replay(&outcome);
        assert_eq!(replay.events, outcome.events, "{profile}");
        assert_eq!(replay.simulated, outcome.simulated, "{profile}");
    }
}

#[test]
fn seeds_replay_in_lan_and_with_paused_threads() {
    let exploration = explore(Profile::Bootstrap, &[Release::V4_3_1]);
    let mut unseen = vec![
        "environment lan",
        "run 40s",
        " controller for ",
        " loader for ",
    ];
    for seed in 1..200 {
        let outcome = exploration.run_seed(seed);
        let (text, count) = (outcome.scenario().to_string(), unseen.len());
        unseen.retain(|part| !text.contains(part));
        if unseen.len() < count {
            let _ = replay(&outcome);
        }
        if unseen.is_empty() {
            return;
        }
    }
    panic!("no seed has {unseen:?}");
}

#[test]
fn a_bootstrap_that_is_interrupted_twice_recovers_and_replays() {
    let exploration = explore(Profile::Setup, &[Release::V4_4_0]);
    let outcome = (1..200)
        .map(|seed| exploration.run_seed(seed))
        .filter(|outcome| outcome.drawn.contains("inside the bootstrap transaction"))
        .find(|outcome| outcome.faults > 1 && outcome.recovered_in.is_some())
        .expect("some seed recovers twice");
    assert_eq!(outcome.violations, []);
    let text = outcome.scenario().to_string();
    assert!(text.contains(" batches and 1 records"), "{text}");
    let _ = replay(&outcome);
}

#[test]
fn a_dry_run_is_accepted_where_the_real_upgrade_would_add_a_config() {
    const DRY_RUN: &str = "upgrade-feature eligible.leader.replicas.version 1 dry-run\n";
    const STATE: &str = "run until requests-completed within 70s\nexpect response NONE\nexpect no config cluster min.insync.replicas\n";
    let exploration = explore(Profile::Setup, &[Release::V4_4_0]);
    let is_reached = |seed| {
        let text = exploration.run_seed(seed).scenario().to_string();
        text.split_once(DRY_RUN).is_some_and(|(before, _)| {
            let outcome = run_text(&format!("{before}{DRY_RUN}{STATE}"));
            outcome.failures.is_empty()
        })
    };
    assert!((1..20).any(is_reached));
}

#[test]
fn a_process_loses_its_first_bootstrap_and_writes_it_again_after_an_interrupted_format() {
    let exploration = explore(Profile::Setup, &[Release::V4_4_0]);
    let is_reached = |seed| {
        let outcome = exploration.run_seed(seed);
        if !outcome.drawn.contains("the first activation is lost") {
            return false;
        }
        let (scenario, replay) = (outcome.scenario(), replay(&outcome));
        assert_eq!(outcome.violations, [], "{scenario}");
        matches!(&replay.activations[..], [first, second, ..]
            if first.node == second.node && second.bootstrap_records > 0 && scenario.to_string().contains("isolate"))
    };
    assert!((1..40).any(is_reached));
}
