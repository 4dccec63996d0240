//! Tests that a check is left out only for what is unknown, and that the verdict says so.

use kraftsim::judge::{CheckResult, Judgement, Skip, Status};

use super::entry_points::ScenarioFile;

const RUNNING: &str =
    "version 5\nenvironment ideal\ncontrollers 1\nformat all\nstart all\nrun 5s\n";

fn skips(judgement: &Judgement) -> Vec<Skip> {
    judgement.checks().skipped().collect()
}

#[test]
fn records_from_the_zero_checkpoint_violate_boot_2() {
    let text = "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat 1 with 4.4.0 metadata-version 4.0-IV3 scram alice\n\
                format 2 with 4.4.0 metadata-version 4.0-IV3 scram bob\nformat 3 with 4.4.0 metadata-version 3.9-IV0\n\
                start all on 4.1.2\nrun until quiescent within 10s\n";
    let judgement = kraftsim::judge(text).unwrap();
    let (status, causes) = (
        Status::Failed,
        [vec!["formatted-by-4.4-for-an-older-server"]].into(),
    );
    assert_eq!(
        judgement.checks().result("BOOT-2"),
        CheckResult::Violated { status, causes }
    );
}

#[test]
fn only_a_check_that_stopped_is_a_warning() {
    for (change, expected, status) in [
        (
            "copy 1:meta.properties as copy\nput copy at 1:copy",
            &[][..],
            0,
        ),
        ("format 1 again", &[Skip::NewCluster], 0),
        (
            "remove 1:__cluster_metadata-0",
            &[
                Skip::NewCluster,
                Skip::ChangedFiles,
                Skip::RemovedBootstrapFiles,
            ],
            1,
        ),
    ] {
        let text = format!("{RUNNING}stop 1\n{change}\nstart 1\nrun 10s\n");
        assert_eq!(
            skips(&kraftsim::judge(&text).unwrap()),
            expected,
            "{change}"
        );
        assert_eq!(
            ScenarioFile::new(&text).run_json("run --deny-warnings").0,
            status,
            "{change}"
        );
    }
}

#[test]
fn a_resigned_leader_of_3_8_violates_the_listener_contract() {
    let text = "version 5\nenvironment ideal\ncontrollers 1 2 3\nrelease 3.8.1\nformat all\nstart all\nrun 5s\ncrash all\nstart all\nrun 5s\n";
    let judgement = kraftsim::judge(text).unwrap();
    assert_eq!(judgement.causes(), ["KAFKA-17333"].into());
}
