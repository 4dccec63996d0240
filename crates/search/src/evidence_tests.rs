//! Tests what a run reports: which invariants it checked, and whether each process exit was expected (excused) or has a known cause.

use std::collections::BTreeSet;

use determinism::Time;
use engine::playback::{Options, Sim, StopRule};
use engine::run::Run;
use invariants::known_failures::{KnownFailure, Precondition};
use invariants::{CheckSummary, ExitJustification, Skip};
use records::NodeId;
use scenario::Scenario;

use crate::known_bugs::OriginalRun;
use crate::shrink::trial;
use crate::{InputFiles, ScenarioInputs};

const DYNAMIC: &str = "controllers 1 2 3; format all initial-controllers; start all; run 5s";
const WITH_BROKER: &str = "strict; controllers 1; brokers 11; set 11 initial.broker.registration.timeout.ms 3000; \
                           format 1 standalone; format 11; start 1; run 1s";

fn parse_semicolon_separated(commands: &str) -> Scenario {
    let lines = commands.replace("; ", "\n");
    let text = format!("version 5\nenvironment ideal\n{lines}\n");
    scenario::parse(&text).expect(commands)
}

fn trial_of(scenario: &Scenario) -> Sim {
    let (options, stop) = (Options::default(), StopRule::Stuck(Time::MAX));
    let trial = trial(scenario, &options, &InputFiles::new(), stop).unwrap();
    assert!(trial.is_complete, "cannot run {scenario}");
    trial
}

fn run_of(commands: &str) -> Run {
    trial_of(&parse_semicolon_separated(commands)).run
}

#[test]
fn a_trial_that_ends_early_continues_with_its_waiting_commands() {
    let scenario = parse_semicolon_separated(&format!("{DYNAMIC}; at 8s crash 1; at 10s crash 2"));
    let mut trial = trial_of(&scenario);
    trial.continue_until(Time::from_secs(9));
    let runs = |id| trial.run.is_up(NodeId(id));
    assert!(trial.is_complete && !runs(1) && runs(2));
}

#[test]
fn a_rerun_misses_only_the_faults_that_the_original_run_has_missed() {
    let waiting = |wait| {
        let faults = "at 4s crash 1; at 7s crash 2; run 3s";
        parse_semicolon_separated(&format!("{DYNAMIC}; run {wait}; {faults}"))
    };
    let (original, options, files) = (waiting("1s"), Options::default(), InputFiles::new());
    let inputs = ScenarioInputs::new(&original, &options, &files);
    let original = OriginalRun::new(inputs, Time::MAX);
    let rerun = original
        .with_all_faults(&waiting("3s"), options.clone())
        .unwrap();
    assert!(rerun.run.is_up(NodeId(1)) && !rerun.run.is_up(NodeId(2)));
}

/// Runs the commands, and returns the results other than violations: checked invariants, skipped checks and process exits.
fn summary_of(commands: &str) -> CheckSummary {
    run_of(commands).check_summary()
}

fn justifications(summary: &CheckSummary) -> Vec<Option<ExitJustification>> {
    let exits = summary.process_exits.iter();
    exits.map(|exit| exit.justification).collect()
}

fn preconditions_hold(finding: &str, preconditions: &BTreeSet<Precondition>) -> bool {
    let known_failure = KnownFailure::named(finding).expect("the finding exists");
    known_failure
        .needs
        .iter()
        .all(|needed| preconditions.contains(needed))
}

#[test]
fn invariants_without_input_are_not_reported_as_checked() {
    let idle = summary_of("strict; controllers 1; run 1s");
    assert_eq!(idle.checked, [].into());
    let checked = summary_of(DYNAMIC).checked;
    for id in ["BOOT-2", "CB-2", "DUR-1", "EXIT-1", "LOG-2"] {
        assert!(checked.contains(id), "{id}");
    }
    for id in ["BRK-1", "BRK-3", "LIN-1", "LIVE-1", "SNAP-1", "SNAP-4"] {
        assert!(!checked.contains(id), "{id}");
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "a test reads its stored input")]
fn the_exits_of_findings_have_causes() {
    for (file, name) in [
        ("first-level-too-old", None),
        ("leader-with-an-empty-disk", None),
        ("lowered-level-in-the-log", None),
        ("removed-voter-answers", None),
        ("sole-voter-killed-while-voting", None),
        ("vote-left-by-4.x", None),
        (
            "new-controller-killed-early",
            Some("LEADER-WITHOUT-ADDRESS"),
        ),
    ] {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../simulations/findings");
        let text = std::fs::read_to_string(format!("{folder}/{file}.scenario")).expect(file);
        let scenario = scenario::parse(&text).expect(file);
        let run = trial_of(&scenario).run;
        let exit = [run.check_summary().process_exits.remove(0).violation];
        let causes = ScenarioInputs::new(&scenario, &Options::default(), &InputFiles::new())
            .causes(&exit, &run.check_summary(), run.world().events());
        assert_eq!(causes, [[name.unwrap_or(file)]]);
    }
}

#[test]
fn a_finding_requires_all_its_preconditions() {
    let summary = summary_of(&format!(
        "release 3.9.2; {DYNAMIC}; restart all; run 20s; remove-voter follower; run 6s; fail leader at append of *.log; run 2s"
    ));
    let preconditions = &summary.process_exits[0].preconditions;
    assert!(preconditions.contains(&Precondition::DynamicVoters));
    assert!(preconditions.contains(&Precondition::Restart));
    assert!(preconditions.contains(&Precondition::NoPreVote));
    for finding in [
        "leader-outside-the-voter-set",
        "removed-voter-answers",
        "vote-left-by-4.x",
    ] {
        assert!(!preconditions_hold(finding, preconditions), "{finding}");
    }
}

#[test]
fn a_lost_directory_explains_an_outage_only_while_an_upgrade_has_made_it_a_voter() {
    let reformat = "stop 3; format 3 again; start 3; run 1s";
    let upgrade = "upgrade-feature kraft.version 1; run 2s";
    let explains = |steps: &[&str], at| {
        let steps = steps.join("; ");
        let commands =
            format!("controllers 1 2 3; quorum static; format all; start all; run 12s; {steps}");
        let held = summary_of(&commands).preconditions_at(at, None);
        held.contains(&Precondition::KRaftVersionUpgrade)
    };
    assert!(explains(&[reformat, upgrade], Time::MAX));
    assert!(!explains(&[reformat, upgrade], Time::from_secs(12)));
    assert!(!explains(&[upgrade, reformat], Time::MAX));
    assert!(!explains(&[reformat, "run 10s", upgrade], Time::MAX));
    assert!(!explains(
        &[reformat, upgrade, "remove-voter 3; run 2s"],
        Time::MAX
    ));
}

#[test]
fn a_failed_registration_is_excused_only_by_an_outage_or_a_wrong_cluster_id() {
    let outage = (Some(ExitJustification::Outage), Some(Skip::Outage));
    for (commands, (justification, skip)) in [
        ("kill 1", outage),
        ("cut 1 11", outage),
        (
            "format 11 cluster-id AAECAwQFBgcICQoLDA0ODw again",
            (
                Some(ExitJustification::OtherCluster),
                Some(Skip::OtherCluster),
            ),
        ),
        // The session of the first process outlasts the timeout of the second.
        ("start 11; run 2s; kill 11", (None, None)),
    ] {
        let summary = summary_of(&format!("{WITH_BROKER}; {commands}; start 11; run 5s"));
        assert_eq!(justifications(&summary), [justification], "{commands}");
        let last_skip = summary.skipped.iter().rfind(|skip| **skip != Skip::Spin);
        assert_eq!(last_skip.copied(), skip, "{commands}");
        let exit_violations = summary.violations();
        assert_eq!(exit_violations.len(), usize::from(justification.is_none()));
    }
}

#[test]
fn a_harmless_command_does_not_disable_any_check() {
    let copy = "copy 2:meta.properties as saved";
    for (option, command) in [
        (" cluster-id AAECAwQFBgcICQoLDA0ODw", "run 1ms"),
        (" again", "run 1ms"),
        ("", "format 2 no-initial-controllers ignore-formatted"),
        ("", "refused format 2 no-initial-controllers"),
        ("", "back-up 2 as saved; restore saved to 2"),
        ("", "back-up 2 as saved; wipe 2; restore saved to 2"),
        ("", &format!("{copy}; put saved at 2:meta.properties")),
        (
            "",
            &format!("{copy}; remove 2:meta.properties; put saved at 2:meta.properties"),
        ),
    ] {
        let summary = summary_of(&format!(
            "strict; controllers 1; observers 2; format 1 standalone{option}; format 2 no-initial-controllers{option}; start 1; \
             run 1s; crash 2 at append 1 of *.log; start 2; run 3s; {command}; start 2; run 3s"
        ));
        assert_eq!(justifications(&summary), [None], "{option}{command}");
        assert_eq!(summary.violations()[0].node, Some(NodeId(2)));
        assert_eq!(summary.skipped, [].into(), "{option}{command}");
    }
}

#[test]
fn a_refused_start_on_a_wiped_disk_is_recorded_and_excused() {
    let summary = summary_of(&format!("{DYNAMIC}; kill 3; wipe 3; refused start 3"));
    assert_eq!(
        justifications(&summary),
        [Some(ExitJustification::DiskFault)]
    );
    assert!(summary.process_exits[0].is_refused_start);
}

#[test]
fn the_reference_model_accepts_what_kafka_does() {
    for commands in [
        "add-voter 11",
        "remove-voter 1 directory AAAAAAAAAAAAAAAAAAAAAA",
        "register-brokers on 3.9.2",
        "unregister-broker 11; broker-heartbeat 11",
        "create-topic a; run 1s; kill all; back-up 1 as saved; wipe all; restore saved to 1; start 1; run 5s; delete-topic a",
    ] {
        let run = run_of(&format!(
            "{WITH_BROKER}; start 11; run 3s; create-topic b; run 1s; {commands}; run 1s"
        ));
        let violation = run.observer().invariants().violations().first();
        assert_eq!(violation, None, "{commands}");
        assert!(run.check_summary().checked.contains("LIN-2"));
    }
}
