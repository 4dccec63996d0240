//! A wrong state is reported although no later event shows it: the run ends first, or the state is lost.

use std::collections::BTreeSet;

use engine::judge::Policy;
use engine::playback::{Options, Sim, StopRule, run, run_until};
use invariants::{Skip, Symptom};
use kraftsim::Cluster;
use kraftsim_tests::repository::{files, root};
use rayon::prelude::*;
use scenario::Scenario;
use scenario::document::ScenarioLine;

use crate::stored::{causes_of, replay, text_of, without_lines};
use crate::support::{outcome_of, read_repo_file};

#[track_caller]
fn assert_reported(name: &str, symptom: Symptom, cause: &str) {
    assert_eq!(
        causes_of(&format!("unseen/{name}")),
        [(symptom, vec![cause])],
        "{name}"
    );
}

#[test]
fn a_snapshot_is_audited_when_it_is_written() {
    for name in ["snapshot-without-elr", "deleted-snapshot-without-elr"] {
        assert_reported(name, Symptom::SnapshotDiffers, "ELR-NOT-IN-SNAPSHOT");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_controller_is_compared_when_it_reverts() {
    for name in [
        "lost-record-on-a-standby",
        "lost-record-before-a-crash",
        "lost-record-on-the-active-controller",
    ] {
        assert_reported(name, Symptom::ImageDiffers, "RECORD-AFTER-CHECKPOINT");
    }
    _ = replay("unseen/uncommitted-record-on-a-standby");
}

#[test]
#[cfg(feature = "full-tests")]
fn the_voters_are_compared_when_they_change() {
    for name in ["old-voters-at-the-end", "old-voters-before-a-crash"] {
        assert_reported(name, Symptom::VotersNotStored, "VOTERS-AFTER-TRUNCATION");
    }
}

#[test]
fn the_features_are_compared_when_they_change() {
    _ = replay("unseen/features-told-early");
}

#[test]
fn a_missing_snapshot_is_reported_at_the_end_and_before_a_kill() {
    let text = without_lines(&text_of("unseen/snapshot-overdue"), "expect violation");
    for end in ["", "crash 1\n"] {
        let outcome = outcome_of(&format!("{text}{end}"));
        let symptoms = outcome
            .unexpected_violations()
            .map(|violation| violation.breach.symptom());
        assert_eq!(
            symptoms.collect::<Vec<_>>(),
            [Symptom::SnapshotOverdue],
            "{end}"
        );
    }
}

#[test]
fn a_snapshot_that_a_scenario_has_damaged_is_counted_as_skipped() {
    let judgement = replay("unseen/damaged-old-snapshot").judgement;
    assert!(
        judgement
            .checks()
            .skipped()
            .any(|skip| skip == Skip::ForeignSnapshot)
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_verdict_in_the_middle_of_a_run_finds_the_state_and_changes_nothing() {
    let text = without_lines(&text_of("unseen/snapshot-overdue"), "expect violation");
    let continued = |is_judged: bool| {
        let (declarations, commands) = text.split_at(text.find("format 1").unwrap());
        let mut cluster = Cluster::described(declarations).unwrap();
        cluster.execute(commands).unwrap();
        assert!(!is_judged || !cluster.judge(Policy::default()).passed());
        cluster.execute("run 2s").unwrap();
        (cluster.journal().to_vec(), cluster.judge(Policy::default()))
    };
    assert_eq!(continued(true), continued(false));
}

/// Cuts a scenario after each line. Returns the number of cuts in which an audit finds something, and asserts that the cut reports it.
fn count_cuts_with_findings(name: &str, text: &str) -> usize {
    let lines = scenario::parse(text).unwrap().lines;
    let is_statement = |index: &usize| matches!(lines[*index], ScenarioLine::Statement(_));
    let has_finding = |index: &usize| {
        let cut = Scenario {
            lines: lines[..=*index].to_vec(),
        };
        let (options, load) = (&Options::default(), &mut |_: &str| Err(String::new()));
        // A part of the header is no scenario yet.
        let Ok(Sim {
            run: mut audited,
            is_complete: true,
            ..
        }) = run_until(&cut, options, StopRule::Stuck(determinism::Time::MAX), load)
        else {
            return false;
        };
        audited.audit();
        let found = audited.observer().invariants().violations().iter();
        let found: BTreeSet<&str> = found.map(|violation| violation.id).collect();
        if !found.contains("SNAP-3") {
            return false;
        }
        let judgement = run(&cut, options, load).unwrap().judgement;
        let reported = judgement.violations();
        let reported: BTreeSet<&str> = reported.map(|entry| entry.violation.id).collect();
        assert!(
            found.is_subset(&reported),
            "{name} reports {reported:?} of {found:?}:\n{cut}"
        );
        true
    };
    (0..lines.len())
        .filter(is_statement)
        .filter(has_finding)
        .count()
}

#[test]
#[cfg(feature = "full-tests")]
fn a_cut_scenario_reports_what_an_audit_would_find() {
    let paths = files(&root().join("simulations/museum"), &[".scenario"]);
    let count = |path: &std::path::PathBuf| {
        count_cuts_with_findings(
            &path.display().to_string(),
            &std::fs::read_to_string(path).unwrap(),
        )
    };
    assert!(paths.par_iter().map(count).sum::<usize>() > 0);
    let finding = "simulations/findings/elr-not-in-snapshot.scenario";
    assert!(count_cuts_with_findings(finding, &read_repo_file(finding)) > 1);
}
