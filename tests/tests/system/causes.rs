//! `diagnose` says why real Kafka had no leader, and what it proposes helps real Kafka.

use std::fs;

use kraftsim_tests::agree::{
    Cell, DiagnosedOutage, Kraftsim, causes_page, cells_in, diagnose_phase, explain,
};
use kraftsim_tests::repository::root;
use rayon::prelude::*;

fn cells(folder: &str) -> Vec<Cell> {
    cells_in(&root().join("tests").join(folder)).unwrap()
}

#[test]
fn the_page_names_the_cause_of_every_moment_without_a_leader() {
    let cells: Vec<Cell> = ["golden", "lived", "ways-out"]
        .into_iter()
        .flat_map(cells)
        .collect();
    let explained = cells.par_iter();
    let explained = explained.flat_map(|cell| explain(&Kraftsim::in_process(), cell).unwrap());
    let explained: Vec<DiagnosedOutage> = explained.collect();
    for explanation in &explained {
        assert!(
            explanation.has_cause(),
            "{}, {}: {:?}",
            explanation.cell,
            explanation.moment,
            explanation.diagnosis
        );
    }
    let page = fs::read_to_string(root().join("docs/generated/causes.md")).unwrap();
    assert!(
        page == causes_page(&explained),
        "docs/generated/causes.md is not what `agree --causes --table` prints; .ci/renew writes it anew"
    );
}

/// The last phase of each such cell began after the recovery procedure was applied to real directories.
#[test]
fn procedures_that_recovered_real_kafka_are_offered_and_work() {
    let kraftsim = Kraftsim::in_process();
    let cells = cells("ways-out");
    assert!(cells.len() >= 10);
    cells.par_iter().for_each(|cell| {
        let unpacked = cell.unpack().unwrap();
        // The recordings name the procedures in an earlier wording.
        let applied = unpacked
            .spec
            .way_out
            .clone()
            .unwrap()
            .replace(" anew under the", " with the")
            .replace(" anew:", ":");
        let applied = applied
            .replace("write /", "rewrite /")
            .replace("make nodes", "recreate nodes");
        let [.., before, after] = unpacked.outcome.phases.as_slice() else {
            panic!("{}: there is nothing before the way out", cell.id());
        };
        assert!(after.leader.is_some(), "{}", cell.id());
        assert!(
            after.nodes.values().all(|node| !node.exited),
            "{}",
            cell.id()
        );
        let at = unpacked.outcome.phases.len() - 2;
        let diagnosis = diagnose_phase(&kraftsim, &unpacked, at, before).unwrap();
        let proposed = diagnosis
            .ways_out
            .iter()
            .any(|procedure| procedure.words == applied);
        assert!(
            proposed,
            "{}: {applied}: {:#?}",
            cell.id(),
            diagnosis.ways_out
        );
        let after_recovery = diagnose_phase(&kraftsim, &unpacked, at + 1, after).unwrap();
        // The failed start left a producer snapshot for offset 100. That is also the trace of deleted segments.
        let leftovers = usize::from(cell.id() == "w-segment-behind-a-gap-4.4.0");
        assert!(
            after_recovery.findings.len() == leftovers
                && after_recovery
                    .findings
                    .iter()
                    .all(|finding| finding.sentence.contains("100.snapshot shows")),
            "{}: {:?}",
            cell.id(),
            after_recovery.findings
        );
    });
}
