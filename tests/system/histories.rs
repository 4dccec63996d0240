//! Replays the histories (recorded actions and results) of real clusters in `tests/kafka-recordings/histories`, and compares the results. The generated
//! Markdown page and scenarios must be up to date, and a change to a recording must be detected.

use std::fs;
use std::sync::OnceLock;

use kraftsim_tests::agree::cases_in;
use kraftsim_tests::histories::{
    HistoryVerdict, KnownDifferences, Recording, compare_against, compare_brokers, compare_history,
    page,
};
use kraftsim_tests::recorded::Batch;
use kraftsim_tests::recorded::histories::{Outcome, RecordedAction};
use kraftsim_tests::repository::root;
use kraftsim_tests::tier;
use rayon::prelude::*;
use serde_json::json;

fn verdicts() -> &'static [(String, HistoryVerdict)] {
    static VERDICTS: OnceLock<Vec<(String, HistoryVerdict)>> = OnceLock::new();
    VERDICTS.get_or_init(|| {
        let cases = cases_in(&root().join("tests/kafka-recordings/histories"))
            .expect("the recordings exist");
        tier::sample(2, cases)
            .par_iter()
            .map(|case| (case.id(), compare_history(&recording(&case.id()))))
            .collect()
    })
}

fn recording(id: &str) -> Recording {
    let folder = root().join("tests/kafka-recordings/histories").join(id);
    Recording::read(&folder).expect("the recording can be read")
}

#[test]
fn histories_agree_or_differ_for_a_known_reason() {
    let known_differences = KnownDifferences::histories();
    let errors: Vec<String> = verdicts()
        .iter()
        .filter_map(|(id, verdict)| {
            let result = known_differences.check_history(id, verdict);
            result.err().map(|reason| format!("{id}: {reason}"))
        })
        .collect();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
    assert!(verdicts().len() >= tier::by_tier(2, 40, 40));
}

#[test]
#[cfg(feature = "full-tests")]
fn the_generated_table_is_current() {
    let expected = page(verdicts(), &KnownDifferences::histories());
    let path = root().join("docs/generated/agreement-lived.md");
    let stored = fs::read_to_string(path).unwrap_or_default();
    assert!(
        expected == stored,
        "docs/generated/agreement-lived.md is out of date"
    );
}

#[test]
fn generated_scenarios_are_current() {
    for (id, verdict) in verdicts() {
        let path = root().join(format!("simulations/lived/{id}.scenario"));
        let stored = fs::read_to_string(&path).unwrap_or_default();
        assert!(
            verdict.scenario == stored,
            "{} is out of date",
            path.display()
        );
    }
}

/// Applies `change` to a recording, and returns the new differences. In their text, "here" is the simulation and "there" real Kafka.
fn differences_after(id: &str, change: impl FnOnce(&mut Outcome)) -> Vec<String> {
    let original = recording(id);
    let mut modified_recording = original.clone();
    change(&mut modified_recording.outcome);
    let before = compare_history(&original).differences();
    let after = compare_against(&original, &modified_recording).differences();
    after
        .into_iter()
        .filter(|difference| !before.contains(difference))
        .collect()
}

#[track_caller]
fn assert_mentions(differences: &[String], text: &str) {
    assert!(
        differences
            .iter()
            .any(|difference| difference.contains(text)),
        "{differences:?}"
    );
}

fn batches(outcome: &mut Outcome) -> impl Iterator<Item = &mut Batch> {
    let actions = outcome.actions.iter_mut();
    actions.flat_map(|action| &mut action.records)
}

#[test]
#[cfg(feature = "full-tests")]
fn a_removed_record_is_detected() {
    let differences = differences_after("l3-membership-4.4.0", |outcome| {
        let is_target_config = |batch: &Batch| batch.records[0].field("resourceName") == "m2-1";
        for action in &mut outcome.actions {
            action.records.retain(|batch| !is_target_config(batch));
        }
    });
    assert!(
        differences
            .iter()
            .any(|difference| difference.contains("only here") && difference.contains("m2-1")),
        "{differences:?}"
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_changed_voter_set_is_detected() {
    let differences = differences_after("l3-membership-4.4.0", |outcome| {
        for batch in batches(outcome) {
            let record = &mut batch.records[0];
            if record.kind == "KRaftVoters" {
                record.data["voters"][0]["voterDirectoryId"] = json!("<dir-1.2>");
            }
        }
    });
    assert_mentions(&differences, "KRaftVoters");
    assert_mentions(&differences, "voters [");
}

#[test]
#[cfg(feature = "full-tests")]
fn a_changed_leader_or_record_order_is_detected() {
    let differences = differences_after("l5-failover-3.9.2", |outcome| {
        let mut changes = batches(outcome).filter(|batch| batch.leader().is_some());
        changes.nth(4).unwrap().records[0].data["leaderId"] = json!(1);
    });
    assert_mentions(&differences, "LeaderChange");
    let differences = differences_after("l5-failover-3.9.2", |outcome| {
        let mut configs = batches(outcome).filter(|batch| batch.records[0].kind == "CONFIG_RECORD");
        let (batch, other) = (configs.next().unwrap(), configs.next().unwrap());
        std::mem::swap(&mut batch.records, &mut other.records);
    });
    assert!(!differences.is_empty());
}

#[test]
#[cfg(feature = "full-tests")]
fn a_changed_checkpoint_is_detected() {
    let differences = differences_after("l2-snapshots-4.3.1", |outcome| {
        let mut checkpoints = outcome.checkpoints_seen.iter_mut();
        let file = checkpoints.find(|file| file.name.contains("60-")).unwrap();
        "00000000000000000040-0000000001.checkpoint".clone_into(&mut file.name);
    });
    assert_mentions(&differences, "not due");
    let differences = differences_after("l2-snapshots-4.3.1", |outcome| {
        let (_, file) = outcome.checkpoints.iter_mut().next_back().unwrap();
        let data = file
            .batches
            .iter_mut()
            .find(|batch| !batch.control)
            .unwrap();
        data.records.pop();
    });
    assert_mentions(&differences, "holds something else");
    assert_mentions(&differences, "does not hold the log");
}

#[test]
#[cfg(feature = "full-tests")]
fn a_changed_quorum_state_or_process_exit_is_detected() {
    let differences = differences_after("l3-autojoin-4.4.0", |outcome| {
        let nodes = outcome.directories.get_mut("final").unwrap();
        let mut files = nodes.get_mut("1").unwrap().iter_mut();
        let state = files.find(|file| file.name.ends_with("quorum-state"));
        state.unwrap().text =
            vec![r#"{"leaderId":3,"leaderEpoch":3,"votedId":-1,"data_version":0}"#.to_owned()];
    });
    assert_mentions(&differences, "quorum-state");
    let differences = differences_after("l6-interrupted-4.0.2", |outcome| {
        for server in &mut outcome.servers {
            "kill9".clone_into(&mut server.ended_by);
        }
    });
    assert_mentions(&differences, "ended by itself");
}

#[test]
#[cfg(feature = "full-tests")]
fn a_changed_response_is_detected() {
    let mut modified_recording = recording("l3-membership-4.4.0");
    let actions = &mut modified_recording.outcome.actions;
    let is_status = |action: &&mut RecordedAction| {
        let mut lines = action.output.iter();
        lines
            .next()
            .is_some_and(|line| line.starts_with("ClusterId"))
    };
    let status = actions.iter_mut().filter(is_status).nth(1).unwrap();
    for line in &mut status.output {
        *line = line.replace("<dir-4>", "<dir-4.2>");
    }
    for action in actions {
        action.ok = true;
    }
    let differences = compare_history(&modified_recording).differences();
    assert_mentions(&differences, "<dir-4.2>");
    assert_mentions(&differences, "the answer was NONE there");
}

#[test]
#[cfg(feature = "full-tests")]
fn a_changed_state_of_a_broker_or_partition_is_detected() {
    let verdicts_with_brokers = verdicts()
        .iter()
        .filter(|(_, verdict)| verdict.brokers.is_some());
    assert_eq!(verdicts_with_brokers.count(), 17);
    for (kind, field, value, expected_text) in [
        ("PARTITION_CHANGE_RECORD", "isr", json!([12]), "ISR {12}"),
        (
            "REGISTER_BROKER_RECORD",
            "features",
            json!([]),
            "directories, {}",
        ),
    ] {
        let mut modified_recording = recording("l1-old-4.4.0");
        let mut records =
            batches(&mut modified_recording.outcome).flat_map(|batch| &mut batch.records);
        records.find(|record| record.kind == kind).unwrap().data[field] = value;
        drop(records);
        let difference = compare_brokers(&modified_recording)
            .unwrap()
            .difference
            .unwrap();
        assert!(difference.contains(expected_text), "{difference}");
    }
}
