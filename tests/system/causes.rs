//! Tests that `diagnose` explains each recorded outage of real Kafka, and proposes the procedure that recovered the real cluster.

use std::fs;

use kraftsim_tests::agree::{
    DiagnosedOutage, Kraftsim, RecordedCase, cases_in, causes_page, diagnose_outages,
    diagnose_phase,
};
use kraftsim_tests::repository::root;
use kraftsim_tests::tier;
use rayon::prelude::*;

fn cases(folder: &str) -> Vec<RecordedCase> {
    cases_in(&root().join("tests/kafka-recordings").join(folder)).unwrap()
}

#[test]
#[cfg(feature = "full-tests")]
fn causes_md_lists_the_cause_of_every_outage() {
    // The recordings of startup cases, of long cluster histories, and of recovery procedures.
    let cases: Vec<RecordedCase> = ["restarts", "histories", "repairs"]
        .into_iter()
        .flat_map(cases)
        .collect();
    let outages = cases.par_iter();
    let outages = outages.flat_map(|case| diagnose_outages(&Kraftsim::in_process(), case).unwrap());
    let outages: Vec<DiagnosedOutage> = outages.collect();
    for outage in &outages {
        assert!(
            outage.has_cause(),
            "{}, {}: {:?}",
            outage.case_id,
            outage.stage,
            outage.diagnosis
        );
    }
    let page = fs::read_to_string(root().join("docs/generated/causes.md")).unwrap();
    assert!(
        page == causes_page(&outages),
        "docs/generated/causes.md is not what `agree --causes --table` prints; .ci/renew regenerates it"
    );
}

/// `tests/kafka-recordings/repairs` holds recordings of recovery procedures on real Kafka. In each case, the last phase follows the recovery.
#[test]
fn procedures_that_recovered_real_kafka_are_offered_and_work() {
    let kraftsim = Kraftsim::in_process();
    let cases = cases("repairs");
    assert!(cases.len() >= 10);
    tier::sample(1, cases).par_iter().for_each(|case| {
        let unpacked = case.unpack().unwrap();
        // Convert the recorded description of the procedure to the wording that `diagnose` prints.
        let applied_procedure = unpacked
            .spec
            .recovery_procedure
            .clone()
            .unwrap()
            .replace(" anew under the", " with the")
            .replace(" anew:", ":");
        let applied_procedure = applied_procedure
            .replace("write /", "rewrite /")
            .replace("make nodes", "recreate nodes");
        let [.., before, after] = unpacked.outcome.phases.as_slice() else {
            panic!("{}: there is no phase before the recovery", case.id());
        };
        assert!(after.leader.is_some(), "{}", case.id());
        assert!(
            after.nodes.values().all(|node| !node.exited),
            "{}",
            case.id()
        );
        let outage_phase = unpacked.outcome.phases.len() - 2;
        let diagnosis = diagnose_phase(&kraftsim, &unpacked, outage_phase, before).unwrap();
        let is_proposed = diagnosis
            .procedures
            .iter()
            .any(|procedure| procedure.description == applied_procedure);
        assert!(
            is_proposed,
            "{}: {applied_procedure}: {:#?}",
            case.id(),
            diagnosis.procedures
        );
        let after_recovery = diagnose_phase(&kraftsim, &unpacked, outage_phase + 1, after).unwrap();
        // The failed start left a producer snapshot for offset 100. `diagnose` reports it as a sign of deleted segments.
        let expected_count = usize::from(case.id() == "w-segment-behind-a-gap-4.4.0");
        assert!(
            after_recovery.findings.len() == expected_count
                && after_recovery
                    .findings
                    .iter()
                    .all(|finding| finding.description.contains("100.snapshot shows")),
            "{}: {:?}",
            case.id(),
            after_recovery.findings
        );
    });
}
