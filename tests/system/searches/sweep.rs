//! Sweeps of several nodes: each fault strikes at its point, and the rest of the scenario still makes sense.

use determinism::Time;
use engine::observer::{EventData, JournalEntry, JournalEvent};
use engine::playback::{IneffectiveCommand, Options, run};
use records::NodeId;
use scenario::verbs::time::Timing;
use scenario::{Action, Command, Scenario, parse};
use search::{InputFiles, Sweep, SweepOutcome, SweepPoint, SweepTrial};
use world::TraceEvent;
use world::TraceOptions;

/// The time after which a sweep restarts a crashed process.
const DOWNTIME: Time = Time::from_secs(1);

const BOOTSTRAP: &str =
    "controllers 1 2 3\nformat all\nstart all\nrun until working within 20s\nrun 7s\n";

/// Sweeps the points of a scenario that `is_selected` chooses.
fn trials(text: &str, is_selected: impl Fn(&SweepPoint) -> bool) -> Vec<(SweepPoint, SweepTrial)> {
    let (scenario, files) = (parse(text).unwrap(), InputFiles::new());
    let sweep = Sweep::accepting(&scenario, &files, &Options::default(), None).unwrap();
    assert_eq!(sweep.without.outcome, SweepOutcome::Passed, "{text}");
    let points = sweep.points.iter().filter(|point| is_selected(point));
    points
        .map(|point| (point.clone(), sweep.judge(point)))
        .collect()
}

fn failures(trials: &[(SweepPoint, SweepTrial)]) -> Vec<String> {
    let failed = trials
        .iter()
        .filter(|(_, trial)| trial.run.outcome.is_failure());
    failed
        .map(|(point, trial)| format!("{point}: {}", trial.run.text))
        .collect()
}

#[test]
fn every_point_injects_its_fault() {
    let (scenario, files) = (parse(BOOTSTRAP).unwrap(), InputFiles::new());
    let sweep = Sweep::accepting(&scenario, &files, &Options::default(), None).unwrap();
    let baseline = &sweep.without;
    assert_eq!(baseline.outcome, SweepOutcome::Passed);
    let is_crash = |point: &&SweepPoint| matches!(point, SweepPoint::Crash { .. });
    let crashes = sweep.points.iter().filter(is_crash).count();
    assert!(
        crashes > 30 && sweep.points.len() > 3 * crashes,
        "{crashes}"
    );
    let play =
        |scenario: &Scenario| run(scenario, &Options::default(), &mut |_| Err(String::new()));
    let fault_free = play(&scenario).unwrap();
    // A process that crashes in the last seconds has not started again at the end.
    let start_time = world::Environment::LAN.start().1;
    let restarts_before_end =
        |point: &&SweepPoint| point.at() + DOWNTIME + start_time < fault_free.simulated;
    for point in sweep.points.iter().filter(restarts_before_end).step_by(7) {
        let outcome = play(&sweep.scenario_with_fault(point)).unwrap();
        assert_eq!(outcome.warnings, [], "{point}");
        if let SweepPoint::Crash { node, at, .. } = point {
            let is_exit = |entry: &JournalEntry| {
                entry.node == Some(*node)
                    && entry.at == *at
                    && matches!(
                        entry.what,
                        JournalEvent::Ended(_) | JournalEvent::Refused(_)
                    )
            };
            assert!(outcome.journal.iter().any(is_exit), "{point}");
        }
    }
}

#[test]
fn the_lines_after_stable_and_admin_find_the_crashed_process_running() {
    let start = "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\n";
    let (request, expect) = (
        "admin set-credential a SCRAM-SHA-256",
        "expect running all and scram-user a",
    );
    for lines in [
        format!("{request}\n{expect}\nrun 1s"),
        format!("repeat 1\n{request}\nrun until stable\n{expect}\nend"),
    ] {
        let trials = trials(
            &format!("{start}{lines}\n"),
            |point| matches!(point, SweepPoint::Crash { number, .. } if number % 3 == 0),
        );
        let is_adapted = |trial: &SweepTrial| {
            !trial.insertions.is_empty()
                || matches!(trial.fault[1], Command::Timing(Timing::After(..)))
        };
        assert!(trials.iter().any(|(_, trial)| is_adapted(trial)), "{lines}");
        assert_eq!(failures(&trials), [""; 0], "{lines}");
    }
}

#[test]
fn a_request_that_a_new_leader_refuses_at_first_is_repeated_once_the_cluster_is_stable() {
    let start = "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all with 3.9.2\nstart all on 3.9.2\nadmin create-acl allow User:alice read topic orders\n\
                 roll to 4.4.0\nrun until stable\n";
    let text = format!(
        "{start}admin upgrade-feature release-version 4.4\nrun until stable\nexpect feature kraft.version=1\n"
    );
    let trials = trials(
        &text,
        |point| matches!(point, SweepPoint::Crash { at, .. } if *at > Time::from_millis(4_500)),
    );
    assert_eq!(failures(&trials), [""; 0]);
    let mut added = trials.iter().flat_map(|(_, trial)| &trial.insertions);
    assert!(added.any(|(_, command)| command.is_request()));
}

#[test]
fn a_further_election_does_not_make_start_old_leader_miss_its_node() {
    let text = "version 5\nenvironment ideal\nseed 2\ncontrollers 1 2 3 4 5\nformat all\nstart all\nrun until stable\ncrash leader\nrun until stable\nrun 6s\n\
                start old-leader\nrun until stable\nexpect running all\n";
    let trials = trials(text, |point| {
        matches!(point, SweepPoint::Crash { operation, at, .. }
        if operation.starts_with("append") && (Time::from_secs(8)..Time::from_secs(10)).contains(at))
    });
    assert_eq!(failures(&trials), [""; 0]);
    assert!(trials.iter().any(|(_, trial)| trial.fault.len() == 3));
}

/// Asserts that the fault of a run has struck at its point, and no other one.
fn assert_struck(point: &SweepPoint, trial: &SweepTrial, text: &str) {
    let detail = TraceOptions {
        messages: true,
        ..TraceOptions::default()
    };
    let options = Options {
        detail,
        ..Options::default()
    };
    let outcome = run(&trial.scenario, &options, &mut |_| Err(String::new())).unwrap();
    let mut entries = outcome
        .journal
        .iter()
        .filter(|entry| entry.at == point.at());
    let has_struck = match *point {
        SweepPoint::Crash { node, .. } => {
            let is_exit = |entry: &JournalEntry| {
                entry.node == Some(node) && entry.data == EventData::Exit(None)
            };
            let is_format_failure = |command: &IneffectiveCommand| {
                text[command.problem.span.clone()].starts_with("format")
            };
            entries.any(is_exit) || outcome.ineffective.iter().any(is_format_failure)
        }
        SweepPoint::Loss { from, to, kind, .. } => entries.any(|entry| {
            entry.node == Some(from)
                && entry.what.as_trace() == Some(&TraceEvent::Lost { to, kind })
        }),
    };
    assert!(has_struck, "{point}\n{}", trial.scenario);
}

#[test]
fn an_interrupted_format_is_repeated_and_the_server_keeps_its_crash_points() {
    let operations = |lines: &str| {
        let text = format!(
            "version 5\nenvironment ideal\ncontrollers 1 2 3\n{lines}\nstart 3\nrun until converged within 30s\n"
        );
        let trials = trials(&text, |point| {
            matches!(
                point,
                SweepPoint::Crash {
                    node: NodeId(3),
                    ..
                }
            )
        });
        assert_eq!(failures(&trials), [""; 0], "{text}");
        for (point, trial) in &trials {
            assert_struck(point, trial, &text);
        }
        let is_format = |trial: &SweepTrial| {
            matches!(
                trial.fault[1].deferred(),
                Some(Command::Action(Action::Disk(_)))
            )
        };
        let formats = trials.iter().filter(|(_, trial)| is_format(trial)).count();
        (formats, trials.len() - formats)
    };
    let wait = "start 1 2\nrun until writable within 10s";
    let (early, late) = (
        operations(&format!("format all\n{wait}")),
        operations(&format!("format 1 2\n{wait}\nformat 3")),
    );
    assert_eq!((early.0, late.0, late.1), (0, 15, early.1));
}

#[test]
fn no_command_of_the_scenario_cancels_the_fault() {
    let start = "version 5\nenvironment ideal\ncontrollers 1\nobservers 2\nformat 1 standalone\nformat 2 no-initial-controllers\nstart all\nrun 1s\n";
    for lines in [
        "isolate 2\nrun 600ms\nheal",
        "try disarm all",
        "crash 2\nwipe 2\nformat 2 no-initial-controllers\nstart 2",
        "crash 2\nformat 2 no-initial-controllers again\nstart 2",
        "back-up 2 as old\ncrash 2\ntry restore old to 2\nstart 2",
        "crash all\nswap 1 2\nswap 1 2\nback-up 2 as old\nclone 1 to 2\nrestore old to 2\nstart all",
    ] {
        let text = format!("{start}{lines}\nrun 3s\n");
        let trials = trials(&text, |point| {
            let (SweepPoint::Crash { number, .. } | SweepPoint::Loss { number, .. }) = point;
            point.at() >= Time::from_secs(1) && number % 3 == 0
        });
        assert!(trials.len() > 4, "{text}");
        for (point, trial) in &trials {
            assert_struck(point, trial, &text);
        }
    }
}
