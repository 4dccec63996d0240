//! Every invariant in the catalogue has an input that violates it.

use std::fs;

use determinism::Time;
use image::parts::configs::TOPIC;
use invariants::inspection::{Fact, FormattedDirectory, FormattedFiles, Inspection};
use invariants::{Invariants, Observation, Observed};
use kraftsim_tests::repository::{files, root};
use kraftsim_tests::tier;
use raft_log::batch::BatchBuilder;
use rayon::prelude::*;
use records::NodeId;
use records::metadata::{
    BrokerRegistrationChangeRecord, ConfigRecord, MetadataRecord, PartitionChangeRecord,
    VersionedRecord,
};

use crate::stored::{checkers_after, replay_text};

/// The scenarios that can serve as an input, in the order of preference.
fn stored_scenarios() -> Vec<String> {
    let folders = [
        "tests/scenarios/regressions",
        "simulations/museum",
        "simulations/findings",
    ];
    let texts_in = |folder| {
        let paths = files(&root().join(folder), &[".scenario"]).into_iter();
        let mut texts: Vec<_> = paths
            .map(|path| fs::read_to_string(path).unwrap())
            .collect();
        texts.retain(|text| !text.contains("\nload "));
        texts.sort_by_key(String::len);
        texts
    };
    folders.into_iter().flat_map(texts_in).collect()
}

#[test]
fn every_invariant_has_an_input_that_violates_it() {
    let scenarios = stored_scenarios();
    let invariants = tier::sample(8, Invariants::catalogue());
    invariants.par_iter().for_each(|(id, ..)| {
        let expectation = format!("expect violation {id}");
        let expects_it = |text: &&String| text.lines().any(|line| line == expectation);
        if let Some(text) = scenarios.iter().find(expects_it) {
            let judgement = replay_text(text).judgement;
            let mut violations = judgement.violations();
            assert!(violations.any(|entry| entry.violation.id == *id), "{text}");
        } else if *id == "TOOL-3" {
            assert_a_changed_formatted_directory_violates_tool_3();
        } else {
            assert_only_the_wrong_record_violates(id);
        }
    });
}

/// No release of the tool touches a formatted directory, so the files are reported by hand.
fn assert_a_changed_formatted_directory_violates_tool_3() {
    let violations = [false, true].map(|was_formatted| {
        let mut directory = FormattedDirectory::default();
        (directory.path, directory.was_formatted) = ("/data".to_owned(), was_formatted);
        let mut files = FormattedFiles::default();
        files.directories.push(directory);
        files
            .changed
            .push(("/data/bootstrap.checkpoint".to_owned(), true));
        let mut checkers = Invariants::strict();
        let formatted = Inspection::Fact(Fact::FormattedFiles(&files));
        checkers.inspect(Time::ZERO, NodeId(1), &formatted);
        let ids = checkers.violations().iter().map(|violation| violation.id);
        ids.collect::<Vec<_>>()
    });
    assert_eq!(violations, [vec![], vec!["TOOL-3"]]);
}

/// Broker 11 leads t-0, and 12 is in its ISR too. Replica 13 has left the ISR, and 14 is fenced. Broker 15 has no replica.
const CLUSTER: &str = "version 5
environment ideal
controllers 1
format all
start all
repeat 2
admin broker-heartbeat 11
admin broker-heartbeat 12
admin broker-heartbeat 13
admin broker-heartbeat 14
admin broker-heartbeat 15
end
admin create-topic t on 11 12 13 14
admin alter-partition t 0 isr 11 12
admin broker-heartbeat 14 fence
run until stable
";

/// For a promise that no known bug and no mutant breaks: a record that a controller may write in [`CLUSTER`], and one that it must not.
fn right_and_wrong_record(id: &str, checkers: &Invariants) -> [VersionedRecord; 2] {
    let log = || {
        let batches = checkers.logs().committed().iter();
        batches.flat_map(|batch| batch.metadata().iter().map(|entry| &entry.record))
    };
    let topic_id = log().find_map(|record| match record {
        MetadataRecord::Topic(topic) => Some(topic.topic_id),
        _ => None,
    });
    let change = |(leader, isr): (i32, &[i32])| {
        let record = PartitionChangeRecord {
            topic_id: topic_id.unwrap(),
            partition_id: 0,
            leader,
            isr: Some(isr.to_vec()),
            leader_recovery_state: -1,
            ..Default::default()
        };
        VersionedRecord::new(2, record)
    };
    let fence = |broker_id| {
        let epoch = log().find_map(|record| match record {
            MetadataRecord::RegisterBroker(broker) if broker.broker_id == broker_id => {
                Some(broker.broker_epoch)
            }
            _ => None,
        });
        let record = BrokerRegistrationChangeRecord {
            broker_id,
            broker_epoch: epoch.unwrap(),
            fenced: 1,
            ..Default::default()
        };
        VersionedRecord::new(0, record)
    };
    let configure = |topic: &str| {
        let record = ConfigRecord {
            resource_type: TOPIC,
            resource_name: topic.to_owned(),
            name: "retention.ms".to_owned(),
            value: Some("1".to_owned()),
            ..Default::default()
        };
        VersionedRecord::new(0, record)
    };
    match id {
        "BRK-5" => [14, 15].map(fence),
        "BRK-6" => [(11, &[11, 12, 13][..]), (11, &[11, 12, 14])].map(change),
        "META-1" => ["t", "unknown"].map(configure),
        "PART-1" => [(12, &[12][..]), (13, &[13])].map(change),
        "PART-2" => [(12, &[12][..]), (-1, &[12])].map(change),
        _ => panic!(
            "no input violates {id}: store a scenario with `expect violation {id}` in tests/scenarios/regressions"
        ),
    }
}

fn assert_only_the_wrong_record_violates(id: &str) {
    let checkers = checkers_after(CLUSTER);
    assert_eq!(checkers.violations(), []);
    let is_violated_by = |record: VersionedRecord| {
        let mut checkers = checkers.clone();
        let mut builder = BatchBuilder::data(checkers.logs().committed_end(), 1, 0);
        builder.append_data(&record).unwrap();
        let (node, batch) = (NodeId(1), builder.finish());
        for what in [
            Observed::Appended(&batch),
            Observed::HighWatermark(batch.next_offset()),
        ] {
            checkers.observe(Time::from_secs(2), &Observation { node, what });
        }
        checkers
            .violations()
            .iter()
            .any(|violation| violation.id == id)
    };
    let results = right_and_wrong_record(id, &checkers).map(is_violated_by);
    assert_eq!(results, [false, true], "{id}");
}
