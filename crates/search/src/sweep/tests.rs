use engine::observer::{JournalEntry, JournalEvent};
use scenario::parse;
use scenario::verbs::time::Timing;

use super::*;

const BOOTSTRAP: &str =
    "controllers 1 2 3\nformat all\nstart all\nrun until working within 20s\nrun 3s\n";

#[test]
fn every_point_injects_its_fault() {
    let (scenario, files) = (parse(BOOTSTRAP).unwrap(), InputFiles::new());
    let sweep = Sweep::of(&scenario, &files).unwrap();
    let baseline = &sweep.without;
    assert_eq!(*baseline.outcome(), SweepOutcome::PASSED);
    let is_crash = |point: &&SweepPoint| matches!(point, SweepPoint::Crash { .. });
    let crashes = sweep.points.iter().filter(is_crash).count();
    assert!(
        crashes > 30 && sweep.points.len() > 3 * crashes,
        "{crashes}"
    );
    let play = |scenario: &Scenario| run(scenario, &Options::default(), &mut file_loader(&files));
    let fault_free = play(&scenario).unwrap();
    // Skip the points in the last second, because a process that crashes then does not restart before the end.
    let restarts_before_end = |point: &&SweepPoint| point.at() + DOWNTIME < fault_free.simulated;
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
fn a_request_that_a_fault_prevents_is_a_failure() {
    let text = "version 2\ncontrollers 1\nformat 1\nstart 1\nrun 3s\nalter-config cluster set log.retention.ms 1\nrun 3s\n";
    let (scenario, files) = (parse(text).unwrap(), InputFiles::new());
    let sweep = Sweep::of(&scenario, &files).unwrap();
    assert_eq!(*sweep.without.outcome(), SweepOutcome::PASSED);
    assert!(
        sweep
            .points
            .iter()
            .any(|point| matches!(sweep.run(point).outcome(), SweepOutcome::Unmet(_)))
    );
}

#[test]
fn a_crash_that_ends_a_wait_does_not_make_a_roll_skip_the_node() {
    let text = "version 2\nseed 25\nrandom delays\ncontrollers 1\nbrokers 11\nrelease 4.3.1\nformat all\nstart all\n\
                run until quiet within 20s\nroll all\n";
    let (scenario, files) = (parse(text).unwrap(), InputFiles::new());
    let sweep = Sweep::of(&scenario, &files).unwrap();
    let is_target = |point: &&SweepPoint| matches!(point, SweepPoint::Crash { node, number: 37, .. } if node.0 == 11);
    let trial = sweep.judge(sweep.points.iter().find(is_target).unwrap());
    assert!(matches!(trial.fault[1], Command::Timing(Timing::After(..))));
    let replay = run(
        &trial.scenario,
        &Options::default(),
        &mut file_loader(&files),
    );
    assert_eq!(replay.unwrap().failures, []);
}

#[test]
fn a_remove_command_is_not_a_crash_point() {
    let text = "release 4.3.1\ncontrollers 1\nformat 1\nstart 1\nrun 1s\nstop 1\nremove 1:bootstrap.checkpoint\nstart 1\nrun 2s\n";
    let (scenario, files) = (parse(text).unwrap(), InputFiles::new());
    let sweep = Sweep::of(&scenario, &files).unwrap();
    let crashes_at = |file: &str| {
        sweep.points.iter().any(|point| match point {
            SweepPoint::Crash { operation, .. } => operation.ends_with(file),
            SweepPoint::Loss { .. } => false,
        })
    };
    assert!(crashes_at("quorum-state"));
    assert!(!crashes_at("bootstrap.checkpoint"));
}

#[test]
fn a_sweep_accepts_a_scenario_with_a_scheduled_start() {
    let text = "controllers 1\nformat all\nat 1s start 1\nrun until working within 20s\n";
    let (scenario, files) = (parse(text).unwrap(), InputFiles::new());
    assert!(Sweep::of(&scenario, &files).unwrap().points.len() > 30);
}

#[test]
fn a_sweep_finds_the_crash_after_which_a_controller_never_starts() {
    let text =
        "release 3.9.2\ncontrollers 1\nformat all\nstart all\nrun until working within 20s\n";
    let (scenario, files) = (parse(text).unwrap(), InputFiles::new());
    let sweep = Sweep::of(&scenario, &files).unwrap();
    let fails_expectation =
        |point: &&SweepPoint| matches!(sweep.run(point).outcome(), SweepOutcome::Unmet(_));
    let fatal_points: Vec<String> = sweep
        .points
        .iter()
        .filter(fails_expectation)
        .map(ToString::to_string)
        .collect();
    // A crash is fatal after the node has written its own vote to quorum-state, and before it has recorded its leadership.
    let last =
        "node 1 crashes at 0.000000s, before rename of /data/__cluster_metadata-0/quorum-state";
    assert_eq!((fatal_points.len(), fatal_points[5].as_str()), (6, last));
}
