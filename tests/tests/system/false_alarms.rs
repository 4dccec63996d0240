//! Runs that are correct, although they resemble a violation.

use kraftsim_tests::cli::{CliOutput, run_cli, run_line};

fn run_strict(commands: &str) -> CliOutput {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("input.scenario");
    let header = "version 3\nrelease 4.4.0\ncontrollers 1\nstrict";
    std::fs::write(&path, format!("{header}\n{commands}\n")).unwrap();
    run_cli(&["run", path.to_str().unwrap()])
}

#[test]
fn a_request_during_the_bootstrap_is_answered_from_the_bootstrap_records() {
    for request in [
        "register-broker 105 with old-metadata-version",
        "set-credential alice SCRAM-SHA-256 iterations 1",
    ] {
        for micros in (0..20_000).step_by(2_000) {
            let commands =
                format!("format all scram alice\nstart all\ntry at {micros}us {request}\nrun 1s");
            run_strict(&commands).assert_code(0);
        }
    }
}

#[test]
fn the_storage_tool_decides_by_all_directories() {
    let damaged = "format all\ncorrupt 1:meta.properties at byte 86";
    let two_directories = "set 1 log.dirs /data,/logs";
    for commands in [
        format!("{two_directories}\n{damaged}\ntry format all"),
        format!("{two_directories}\n{damaged}\ntry format all ignore-formatted"),
        format!("{damaged}\n{two_directories}\nformat all scram alice"),
    ] {
        run_strict(&format!("{commands}\nrun 1s")).assert_code(0);
    }
}

#[test]
fn the_storage_tool_itself_refuses_an_unknown_feature_that_is_no_typo() {
    run_strict("try format all feature unknown-feature=1").assert_code(0);
    run_strict("format all feature unknown-feature=1").assert_code(1);
    run_strict("try format all feature group.verison=1").assert_code(2);
}

#[test]
fn a_deposed_leader_confirms_a_config_that_was_in_effect() {
    run_line("explore --profile all --kafka 4.4.0 --new-only --seeds 7500532 --no-failures")
        .assert_code(0);
}
