//! Compares the complete output of commands with the expected output in `tests/expected-output/cli` (test snapshots, not Raft snapshots).
//! `unpack_golden` extracts the node directories of a case that was recorded from real Kafka.
//! `SNAPSHOTS=overwrite cargo test-full command_line` regenerates the files.

use kraftsim_tests::cli::{Session, unpack_golden};

use crate::support::{assert_snapshot, assert_snapshot_wrapped};

#[test]
fn help_output() {
    let mut session = Session::default();
    session.run(&["--help"]);
    for command in ["rehearse", "matrix", "completions", "man"] {
        session.run(&[command, "--help"]);
    }
    assert_snapshot("help", session.finish());
}

#[test]
fn invalid_arguments() {
    let mut session = Session::default();
    session.run(&["rehears"]);
    session.run(&["rehearse"]);
    session.run(&["rehearse", "-c", "x", "--on", "4.9"]);
    session.run(&["man", "rehears"]);
    session.run(&["matrix", "--json", "--csv"]);
    let output = session.finish();
    let has_simulator = option_env!("KRAFTSIM_PAGE_SIMULATOR").is_some();
    assert_eq!(output.contains("playground, "), has_simulator);
    assert_snapshot_wrapped(
        "mistakes",
        output.replace("playground, ", ""),
        has_simulator,
    );
}

#[test]
fn rehearse_refuses_bad_input() {
    let tmp = unpack_golden("a-static-f4.3.1-s4.4.0");
    let config = tmp.config("phase-1/node-1");
    let invalid_config = tmp.write(
        "broken.properties",
        "process.roles=controller\nnode.id=one\n",
    );
    let mut session = Session::in_folder(&tmp);
    session.run(&["rehearse", "-c", "no-such.properties", "--on", "4.4.0"]);
    session.run(&["rehearse", "-c", &invalid_config, "--on", "4.4.0"]);
    session.run(&["rehearse", "-c", &config, "--on", "2=4.4.0"]);
    session.run(&["rehearse", "-c", &config, "--on", "4.4.0", "--leader", "2"]);
    session.run(&["rehearse", "-c", &config, "-c", &config, "--on", "4.4.0"]);
    assert_snapshot("rehearse-refuses", session.finish());
}

#[test]
#[cfg(feature = "full-tests")]
fn rehearse_output() {
    for (name, case, args) in [
        (
            "upgrade",
            "a-static-f3.9.2-s3.9.2",
            &[
                "--on",
                "3.9.2",
                "--then",
                "4.3.1",
                "--then",
                "4.4.0",
                "--verbose",
            ][..],
        ),
        ("both-files", "b4-static-s4.4.0", &["--on", "kip-1170"]),
        ("refusal", "a-static-f4.4.0-s3.9.2", &["--on", "3.9.2"]),
        ("no-leader", "b1-standalone-s4.3.1", &["--on", "4.3.1"]),
    ] {
        let tmp = unpack_golden(case);
        let config = tmp.config("phase-1/node-1");
        let mut session = Session::in_folder(&tmp);
        let args: Vec<&str> = ["rehearse", "--now", "2026-12-17", "-c", &config]
            .into_iter()
            .chain(args.iter().copied())
            .collect();
        session.run(&args);
        assert_snapshot(&format!("rehearse-{name}"), session.finish());
    }
}

#[test]
fn trace_options_select_messages_and_disk_operations() {
    let tmp = unpack_golden("a-static-f4.3.1-s4.4.0");
    let scenario = tmp.write(
        "trace.scenario",
        "title \"Two controllers fetch\"\ncontrollers 1 2\nrelease 4.4.0\nquorum static\nformat all\n| node 1: formatted with metadata.version 4.4-IV2\n| node 2: formatted with metadata.version 4.4-IV2\nstart all\nrun 12ms\n",
    );
    let mut session = Session::in_folder(&tmp);
    for trace in [
        "--trace",
        "--trace=messages",
        "--trace=messages,disk",
        "--trace=mesages",
    ] {
        session.run(&["run", &scenario, trace]);
    }
    assert_snapshot("run-trace", session.finish());
}

#[test]
#[cfg(feature = "full-tests")]
fn matrix_output() {
    let mut session = Session::default();
    session.run(&["matrix"]);
    assert_snapshot("matrix", session.finish());
}
