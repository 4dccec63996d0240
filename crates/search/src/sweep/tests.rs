use std::collections::BTreeSet;

use determinism::Time;
use engine::playback::run;
use scenario::parse;
use scenario::verbs::time::Timing;

use super::*;
use crate::tests::run_text;

fn sweep_of(text: &str) -> Sweep<'static> {
    let scenario = Box::leak(Box::new(parse(text).unwrap()));
    let files = Box::leak(Box::default());
    Sweep::accepting(scenario, files, &Options::default(), None).unwrap()
}

/// Sweeps the points of a scenario that `is_selected` chooses.
fn trials(text: &str, is_selected: impl Fn(&SweepPoint) -> bool) -> Vec<(SweepPoint, SweepTrial)> {
    let sweep = sweep_of(text);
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

const SOLE_VOTER: &str =
    "version 5\nenvironment ideal\ncontrollers 1\nformat 1\nstart 1\nrun 1200ms\n";

/// Whether a point follows the lines of [`SOLE_VOTER`].
fn is_after_start(point: &SweepPoint) -> bool {
    point.at() >= Time::from_millis(1_200)
}

#[test]
fn a_lost_response_excuses_only_the_lines_that_depend_on_the_request() {
    let (request, wait) = (
        "set-credential a SCRAM-SHA-256",
        "run until requests-completed and quiescent within 5s",
    );
    let expect = "expect scram-user a";
    for (lines, unjudged) in [
        (format!("{request}\n{wait}\n{expect}"), vec![wait, expect]),
        (
            format!("try {request}\n{wait}\n{expect}"),
            vec![wait, expect],
        ),
        (
            format!("at 1300ms {request}\nrun 2s\n{expect}"),
            vec![expect],
        ),
        (
            format!("repeat 1\n{request}\nend\nrun 2s\n{expect}"),
            vec![expect],
        ),
        (format!("{request}\nrun 2s"), vec![]),
    ] {
        let text = format!("{SOLE_VOTER}{lines}\n");
        let trials = trials(&text, is_after_start);
        assert_eq!(failures(&trials), [""; 0], "{text}");
        let lost = trials.iter().map(|(_, trial)| trial);
        let lost: Vec<_> = lost
            .filter(|trial| trial.run.outcome == SweepOutcome::Unacknowledged)
            .collect();
        // The request or the response is lost, or the node crashes before the append or before the sync.
        assert_eq!(lost.len(), 4, "{text}");
        let excused = lost.iter().flat_map(|trial| &trial.lost.unjudged);
        let excused: BTreeSet<&str> = excused.map(|span| &text[span.clone()]).collect();
        assert_eq!(excused, unjudged.into_iter().collect(), "{text}");
        let has_recovery = |trial: &&SweepTrial| !trial.recovery.is_empty();
        assert!(lost.iter().all(has_recovery), "{text}");
    }
}

#[test]
fn a_lost_response_does_not_excuse_another_clause_of_the_same_line() {
    let text = format!(
        "{SOLE_VOTER}set-credential a SCRAM-SHA-256\nrun 3s\nexpect scram-user a and epoch 1\n"
    );
    let trials = trials(&text, is_after_start);
    let lost = trials
        .iter()
        .filter(|(_, trial)| !trial.lost.requests.is_empty());
    let (crashes, losses): (Vec<_>, Vec<_>) = lost
        .cloned()
        .partition(|(point, _)| matches!(point, SweepPoint::Crash { .. }));
    assert_eq!(
        [&crashes, &losses].map(|trials| (trials.len(), failures(trials).len())),
        [(2, 2), (2, 0)]
    );
}

#[test]
fn an_acknowledged_change_that_is_missing_fails() {
    let lines = "format 1\nstart 1\nrun 1200ms\nset-credential a SCRAM-SHA-256\nrun until response NONE within 5s\nrun 3s\n\
                 set-credential b SCRAM-SHA-256\nrun 3s\nexpect scram-user a and scram-user b\n";
    let sweep = |mutant: &str, end: &str| {
        let text = format!("version 5\nenvironment ideal\ncontrollers 1\n{mutant}\n{lines}{end}");
        let trials = trials(&text, is_after_start);
        let outcomes = trials.into_iter().map(|(_, trial)| trial.run.outcome);
        outcomes
            .filter(SweepOutcome::is_failure)
            .collect::<Vec<_>>()
    };
    assert_eq!(sweep("", ""), []);
    // The mutant violates these two even without a fault.
    let failed = sweep(
        "with MUTANT-ANSWER-BEFORE-COMMIT",
        "expect violation LIN-4\nexpect violation META-4\n",
    );
    assert!(
        matches!(failed[..], [SweepOutcome::Unmet(_), SweepOutcome::Unmet(_)]),
        "{failed:?}"
    );
}

#[test]
fn the_restart_does_not_undo_a_later_stop_of_the_scenario() {
    let text =
        format!("{SOLE_VOTER}run 400ms\ntry start 1\nrun 100ms\ncrash 1\nrun 2s\nexpect down 1\n");
    let trials = trials(
        &text,
        |point| matches!(point, SweepPoint::Crash { at, .. } if *at > Time::from_secs(1)),
    );
    assert_eq!(failures(&trials), [""; 0]);
    assert!(trials.iter().any(|(_, trial)| trial.fault.len() == 1));
}

#[test]
fn a_crash_that_ends_a_wait_does_not_make_a_roll_skip_the_node() {
    let text = "version 5\nenvironment ideal\nseed 25\nrandom delays\ncontrollers 1\nbrokers 11\nrelease 4.3.1\nformat all\nstart all\n\
                run until quiet within 20s\nroll all\n";
    let sweep = sweep_of(text);
    let is_target = |point: &&SweepPoint| matches!(point, SweepPoint::Crash { node, number: 37, .. } if node.0 == 11);
    let trial = sweep.judge(sweep.points.iter().find(is_target).unwrap());
    assert!(matches!(trial.fault[1], Command::Timing(Timing::After(..))));
    assert_eq!(run_text(&trial.scenario.to_string()).failures, []);
}

#[test]
fn a_remove_command_is_not_a_crash_point() {
    let text = "release 4.3.1\ncontrollers 1\nstart-time 0s\nformat 1\nstart 1\nrun 1s\nstop 1\nremove 1:bootstrap.checkpoint\nstart 1\nrun 2s\n";
    let sweep = sweep_of(text);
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
    assert!(sweep_of(text).points.len() > 30);
}

#[test]
fn a_sweep_finds_the_crash_after_which_a_controller_never_starts() {
    let text = "environment ideal\nrelease 3.9.2\ncontrollers 1\nformat all\nstart all\nrun until ready within 20s\n";
    let sweep = sweep_of(text);
    let exits = |point: &&SweepPoint| matches!(&sweep.judge(point).run.outcome, SweepOutcome::Violated(failure) if failure.id == "EXIT-1");
    let fatal_points = sweep.points.iter().filter(exits);
    let fatal_points: Vec<String> = fatal_points.map(ToString::to_string).collect();
    // A crash is fatal after the node has written its own vote to quorum-state, and before it has recorded its leadership.
    let last =
        "node 1 crashes at 0.000000s, before rename of /data/__cluster_metadata-0/quorum-state";
    assert_eq!((fatal_points.len(), fatal_points[5].as_str()), (6, last));
}

#[test]
fn a_loss_hits_its_message_after_attempts_that_met_a_cut() {
    let text = "version 5\nenvironment lan\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\n\
                isolate leader\nrun 800ms\nheal\nrun 1s\nisolate leader\nrun 800ms\nmend 1 2\nmend 1 3\nmend 2 3\nrun 1s\n";
    let sweep = sweep_of(text);
    let is_loss = |point: &&SweepPoint| matches!(point, SweepPoint::Loss { .. });
    let point = sweep.points.iter().rfind(is_loss).unwrap();
    let mut options = Options::default();
    options.detail.messages = true;
    let load = &mut file_loader(sweep.files());
    let outcome = run(&sweep.scenario_with_fault(point), &options, load);
    let records_a_loss = |entry: &&engine::observer::JournalEntry| {
        matches!(entry.what.as_trace(), Some(world::TraceEvent::Lost { .. }))
    };
    let journal = outcome.unwrap().journal;
    assert!(journal.iter().filter(records_a_loss).count() > 2);
    assert_eq!(journal.iter().rfind(records_a_loss).unwrap().at, point.at());
}
