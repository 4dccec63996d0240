//! Each recorded cluster history is a test. The page and the scenarios made from them must match the results. Injected
//! differences must be found.

use std::fs;
use std::sync::OnceLock;

use kraftsim_tests::agree::cells_in;
use kraftsim_tests::lived::{
    KnownDifferences, LivedVerdict, Recording, judge, judge_against, judge_brokers, page,
};
use kraftsim_tests::recorded::Batch;
use kraftsim_tests::recorded::lived::{Outcome, RecordedAction};
use kraftsim_tests::repository::root;
use rayon::prelude::*;
use serde_json::json;

fn verdicts() -> &'static [(String, LivedVerdict)] {
    static VERDICTS: OnceLock<Vec<(String, LivedVerdict)>> = OnceLock::new();
    VERDICTS.get_or_init(|| {
        let cells =
            cells_in(&root().join("tests/lived")).expect("the repository carries its cells");
        cells
            .par_iter()
            .map(|cell| (cell.id(), judge(&recording(&cell.id()))))
            .collect()
    })
}

fn recording(id: &str) -> Recording {
    let folder = root().join("tests/lived").join(id);
    Recording::read(&folder).expect("a cell of the repository can be read")
}

#[test]
fn histories_agree_or_differ_for_a_known_reason() {
    let known = KnownDifferences::of_repository();
    let wrong: Vec<String> = verdicts()
        .iter()
        .filter_map(|(id, verdict)| {
            let is_expected = known.check_verdict(id, verdict);
            is_expected.err().map(|why| format!("{id}: {why}"))
        })
        .collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(verdicts().len() >= 40);
}

#[test]
fn the_page_is_the_output_of_the_command() {
    let expected = page(verdicts(), &KnownDifferences::of_repository());
    let path = root().join("docs/generated/agreement-lived.md");
    let found = fs::read_to_string(path).unwrap_or_default();
    assert!(
        expected == found,
        "docs/generated/agreement-lived.md is out of date"
    );
}

#[test]
fn generated_scenarios_are_current() {
    for (id, verdict) in verdicts() {
        let path = root().join(format!("simulations/lived/{id}.scenario"));
        let found = fs::read_to_string(&path).unwrap_or_default();
        assert!(
            verdict.scenario == found,
            "{} is out of date",
            path.display()
        );
    }
}

/// The new differences of a recorded cluster after a change to its recording.
fn differences_after(id: &str, change: impl FnOnce(&mut Outcome)) -> Vec<String> {
    let original = recording(id);
    let mut changed = original.clone();
    change(&mut changed.outcome);
    let before = judge(&original).differences();
    let after = judge_against(&original, &changed).differences();
    after
        .into_iter()
        .filter(|what| !before.contains(what))
        .collect()
}

#[track_caller]
fn assert_mentions(differences: &[String], text: &str) {
    assert!(
        differences.iter().any(|what| what.contains(text)),
        "{differences:?}"
    );
}

fn batches(outcome: &mut Outcome) -> impl Iterator<Item = &mut Batch> {
    let actions = outcome.actions.iter_mut();
    actions.flat_map(|done| &mut done.records)
}

#[test]
fn a_record_that_is_gone_is_found() {
    let found = differences_after("l3-membership-4.4.0", |outcome| {
        let config = |batch: &Batch| batch.records[0].field("resourceName") == "m2-1";
        for done in &mut outcome.actions {
            done.records.retain(|batch| !config(batch));
        }
    });
    assert!(
        found
            .iter()
            .any(|what| what.contains("only here") && what.contains("m2-1")),
        "{found:?}"
    );
}

#[test]
fn another_voter_set_is_found() {
    let found = differences_after("l3-membership-4.4.0", |outcome| {
        for batch in batches(outcome) {
            let record = &mut batch.records[0];
            if record.kind == "KRaftVoters" {
                record.data["voters"][0]["voterDirectoryId"] = json!("<dir-1.2>");
            }
        }
    });
    assert_mentions(&found, "KRaftVoters");
    assert_mentions(&found, "voters [");
}

#[test]
fn another_leader_or_another_order_is_found() {
    let found = differences_after("l5-failover-3.9.2", |outcome| {
        let mut leaders = batches(outcome).filter(|batch| batch.leader().is_some());
        leaders.nth(4).unwrap().records[0].data["leaderId"] = json!(1);
    });
    assert_mentions(&found, "LeaderChange");
    let found = differences_after("l5-failover-3.9.2", |outcome| {
        let mut records = batches(outcome).filter(|batch| batch.records[0].kind == "CONFIG_RECORD");
        let (batch, other) = (records.next().unwrap(), records.next().unwrap());
        std::mem::swap(&mut batch.records, &mut other.records);
    });
    assert!(!found.is_empty());
}

#[test]
fn another_checkpoint_is_found() {
    let found = differences_after("l2-snapshots-4.3.1", |outcome| {
        let mut seen = outcome.checkpoints_seen.iter_mut();
        let file = seen.find(|file| file.name.contains("60-")).unwrap();
        "00000000000000000040-0000000001.checkpoint".clone_into(&mut file.name);
    });
    assert_mentions(&found, "not due");
    let found = differences_after("l2-snapshots-4.3.1", |outcome| {
        let (_, file) = outcome.checkpoints.iter_mut().next_back().unwrap();
        let data = file
            .batches
            .iter_mut()
            .find(|batch| !batch.control)
            .unwrap();
        data.records.pop();
    });
    assert_mentions(&found, "holds something else");
    assert_mentions(&found, "does not hold the log");
}

#[test]
fn another_directory_or_end_is_found() {
    let found = differences_after("l3-autojoin-4.4.0", |outcome| {
        let node = outcome.directories.get_mut("final").unwrap();
        let mut files = node.get_mut("1").unwrap().iter_mut();
        let state = files.find(|file| file.name.ends_with("quorum-state"));
        state.unwrap().text =
            vec![r#"{"leaderId":3,"leaderEpoch":3,"votedId":-1,"data_version":0}"#.to_owned()];
    });
    assert_mentions(&found, "quorum-state");
    let found = differences_after("l6-interrupted-4.0.2", |outcome| {
        for server in &mut outcome.servers {
            "kill9".clone_into(&mut server.ended_by);
        }
    });
    assert_mentions(&found, "ended by itself");
}

#[test]
fn another_answer_is_found() {
    let mut changed = recording("l3-membership-4.4.0");
    let actions = &mut changed.outcome.actions;
    let is_status = |done: &&mut RecordedAction| {
        let mut lines = done.said.iter();
        lines
            .next()
            .is_some_and(|line| line.starts_with("ClusterId"))
    };
    let status = actions.iter_mut().filter(is_status).nth(1).unwrap();
    for line in &mut status.said {
        *line = line.replace("<dir-4>", "<dir-4.2>");
    }
    for done in actions {
        done.ok = true;
    }
    let found = judge(&changed).differences();
    assert_mentions(&found, "<dir-4.2>");
    assert_mentions(&found, "the answer was NONE there");
}

#[test]
fn another_state_of_a_broker_or_partition_is_found() {
    let replayed = verdicts()
        .iter()
        .filter(|(_, verdict)| verdict.brokers.is_some());
    assert_eq!(replayed.count(), 17);
    for (kind, field, value, words) in [
        ("PARTITION_CHANGE_RECORD", "isr", json!([12]), "ISR {12}"),
        (
            "REGISTER_BROKER_RECORD",
            "features",
            json!([]),
            "directories, {}",
        ),
    ] {
        let mut changed = recording("l1-old-4.4.0");
        let mut records = batches(&mut changed.outcome).flat_map(|batch| &mut batch.records);
        records.find(|record| record.kind == kind).unwrap().data[field] = value;
        drop(records);
        let found = judge_brokers(&changed).unwrap().difference.unwrap();
        assert!(found.contains(words), "{found}");
    }
}
