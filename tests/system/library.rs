//! Tests the library API, mainly that failed expectations, timeouts and violations are returned as errors.

use std::time::Duration;

use kraftsim::property::{Checker, UpgradePath};
use kraftsim::{Action, Cluster, Error, NodeId, QuorumKind, Release, Request, State, Target};
use kraftsim_tests::cli::run_cli;

use crate::support::Workdir;

const TIMEOUT: Duration = Duration::from_secs(10);

fn running_cluster(seed: u64, quorum: QuorumKind) -> Cluster {
    let mut cluster = Cluster::strict(seed, 3, quorum).unwrap();
    cluster
        .apply(Action::Format(Target::All, Release::V4_3_1))
        .unwrap();
    cluster
        .apply(Action::Start(Target::All, Release::V4_3_1))
        .unwrap();
    cluster.wait_until(State::Quiet, TIMEOUT).unwrap();
    cluster
}

#[test]
fn false_expectations_and_timeouts_are_errors() {
    let new_cluster = || running_cluster(1, QuorumKind::Static);
    assert!(new_cluster().execute("expect running all").is_ok());
    for command in [
        "expect down all",
        "run until down all within 1s",
        "run while down all for 1s",
        "never active\nrun 1s",
    ] {
        let mut cluster = new_cluster();
        assert!(cluster.execute(command).is_err(), "{command}");
        assert!(cluster.check().is_err(), "{command}");
        assert!(
            !kraftsim::judge(cluster.scenario()).is_ok_and(|judgement| judgement.passed()),
            "{command}"
        );
    }
    assert!(new_cluster().run_until("down all", TIMEOUT).is_err());
    assert_eq!(new_cluster().try_run_until("down all", TIMEOUT), Ok(false));
    assert!(
        new_cluster()
            .wait_until(State::Down(Target::All), TIMEOUT)
            .is_err()
    );
    assert!(new_cluster().expect(State::Voter(NodeId(9))).is_err());
    let result = new_cluster().request(Request::UpgradeMetadataVersion("4.4-IV2"));
    assert!(matches!(result, Err(Error::Refused(_))), "{result:?}");

    let mut cluster = new_cluster();
    cluster.execute("never down 1").unwrap();
    assert!(cluster.crash("1").is_err());
}

#[test]
fn wait_until_returns_an_invariant_violation_as_an_error() {
    let mut cluster = Cluster::described("controllers 1 2 3\nwith MUTANT-VOTE-NOT-STORED").unwrap();
    cluster.execute("format all\nstart all").unwrap();
    let result = cluster.wait_until(State::Quiet, TIMEOUT);
    assert!(
        matches!(&result, Err(Error::Violated(violation)) if violation.id == "DUR-2"),
        "{result:?}"
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_feature_can_be_upgraded_after_a_roll() {
    for quorum in [QuorumKind::Static, QuorumKind::Dynamic] {
        for seed in 1..=40 {
            let mut cluster = running_cluster(seed, quorum);
            cluster.apply(Action::Roll(Release::V4_4_0)).unwrap();
            cluster
                .request(Request::UpgradeMetadataVersion("4.4-IV2"))
                .unwrap();
            let judgement = kraftsim::judge(cluster.scenario()).unwrap();
            assert!(judgement.passed(), "{judgement}");
        }
    }
}

#[test]
fn errors_carry_line_numbers() {
    let problem = kraftsim::play("controllers 1\nformat 1\nstrat 1\n").unwrap_err();
    assert_eq!(problem.line, Some(3));
    let result = running_cluster(1, QuorumKind::Static).execute("run 1s\nexpect down all");
    assert_eq!(result.unwrap_err().line, Some(2));
}

#[test]
fn an_exported_run_passes_as_a_scenario() {
    let path = UpgradePath::builder(Release::V4_3_1)
        .voters(1)
        .without_clients();
    let path = path.roll(Release::V4_4_0).build().unwrap();
    let scenario = Checker::strict().check(&path).unwrap().scenario();
    let folder = Workdir::new();
    let file = folder.write("kept.scenario", scenario.to_string());
    run_cli(&["run", &file]).assert_code(0);
}
