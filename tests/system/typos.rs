//! Tests that typos and ineffective input cause an error or a warning with an explanation.

use cli::drive::schedule::{ScheduleLine, ScheduleSession};
use kraftsim_tests::cli::{run_cli, run_line};
use releases::Release;

use crate::support::{assert_bad_input, assert_contains, run_scenario};

#[test]
fn ineffective_input_fails() {
    for (command, reason) in [
        ("cut 1 1", "there is no link between these nodes"),
        ("break 1 1", "there is no link between these nodes"),
        (
            "limit 1 to 3 to 0 bytes per second",
            "no message used these links during the fault",
        ),
        ("drop any next 0", "nothing is dropped"),
        ("delay any by 0s", "nothing is delayed"),
        ("isolate all", "there is no other node: nothing is cut"),
        (
            "clock 1 forward 0s",
            "a clock jumps by at least 1ms: nothing changes",
        ),
        ("split 1 2 | 2 3", "node 2 is on both sides of the split"),
        ("swap 2 2", "both are the disk of node 2: nothing changes"),
        (
            "clone 2 to 2",
            "both are the disk of node 2: nothing changes",
        ),
    ] {
        let output = run_scenario(&format!("controllers 1 2 3\n{command}\n"), &["--json"]);
        assert_eq!(output.code, 1, "{command}: {output:?}");
        assert_contains(&output.out, &format!("has no effect: {reason}"));
    }
    let output = run_scenario(
        "controllers 1 2\ntry drop any number 1\ntry cut 1 2\n",
        &["--json"],
    );
    assert_eq!(output.json()["warnings"], 0);
}

#[test]
fn invalid_input_is_refused() {
    for (command, expected) in [
        (
            "format 1 metadata-version 4.0-IV0 metadata-version 4.4-IV2",
            "the metadata.version is given twice",
        ),
        (
            "set listener.name.controller.ssl.keystor.type JKS",
            "did you mean `listener.name.controller.ssl.keystore.type`?",
        ),
        ("set config.providers.a.clas x", "no release has a property"),
        (
            "expect violation KAFKA-1",
            "`KAFKA-1` is neither an invariant nor a bug",
        ),
        ("expect violation KAFKA-2083", "did you mean `KAFKA-20839`?"),
        ("run until quite within 5s", "`quite` is not a condition"),
        ("when quite stop 1", "`quite` is not a condition"),
        ("at 5s sotp 1", "`sotp` is not a command"),
        (
            "set 1 process.roles broker\nset 1 controller.quorum.voters 9@h:1\nset 1 listeners PLAINTEXT://h:2",
            "declare it with `brokers 1`",
        ),
    ] {
        let output = run_scenario(&format!("controllers 1\n{command}\n"), &[]);
        assert_bad_input(&output, command);
        output.assert_err(2, expected);
    }
    let bug = "controllers 1\nexpect violation KAFKA-20839\n";
    assert_contains(
        &run_scenario(bug, &[]).out,
        "Expected a violation of KAFKA-20839",
    );
}

#[test]
fn the_command_limit_applies_after_expanding_repeats() {
    let run_repeat = |times: u64, body: &str| {
        run_scenario(&format!("controllers 1\nrepeat {times}\n{body}end\n"), &[])
    };
    assert_eq!(run_repeat(99_000, "try heal\n").code, 0);
    assert_eq!(run_repeat(50_001, "heal\nheal\n").code, 2);
    assert_eq!(run_repeat(4_000_000_000, "").code, 2);
}

#[test]
fn an_option_that_would_do_nothing_is_refused() {
    let table = ["explore", "--profile", "quorum", "--table", "--seeds", "1"];
    for (args, expected) in [
        ([&table[..], &["--trace"]].concat(), "--table"),
        ([&table[..], &["--log", "raft=debug"]].concat(), "--table"),
        (
            vec!["inspect", "x", "--brief", "--json"],
            "cannot be used with",
        ),
        (
            vec!["inspect", "x", "--brief", "--diff", "y"],
            "cannot be used with",
        ),
    ] {
        let output = run_cli(&args);
        assert_bad_input(&output, &args);
        assert!(output.err.contains(expected), "{args:?}: {output:?}");
    }
}

#[test]
fn an_unsupported_voter_count_lists_the_valid_counts() {
    let explore = "explore --profile quorum --kafka 4.4.0 --seeds 1";
    for (situation, voters, expected) in [
        ("leader-killed", "2", "needs 3, 4 or 5"),
        ("cut-while-led", "4", "needs 3 or 5"),
    ] {
        let output = run_line(&format!(
            "{explore} --situation {situation} --voters {voters}"
        ));
        assert!(output.err.contains(expected), "{output:?}");
    }
}

/// A schedule is a list of JSON commands for `kraftsim drive`. The driver that runs schedules on real Kafka classes accepts most
/// of these mistakes (see `oracle/COMPARISONS.md#lockstep-comparison`).
#[test]
fn typos_in_a_schedule_are_refused() {
    let init = r#"{"cmd":"init","nodes":[1],"quorum":"static"}"#;
    for (lines, expected) in [
        (&[r#"{"cmd":"advance","mss":1}"#][..], "did you mean `ms`?"),
        (&[r#"{"cmd":"advance"}"#], "`ms` is missing"),
        (
            &[r#"{"cmd":"init","nodes":[1],"props":{"metadata.max.idel.interval.ms":"0"}}"#],
            "did you mean `metadata.max.idle.interval.ms`?",
        ),
        (
            &[r#"{"cmd":"init","nodes":[1],"node_props":{"9":{"node.id":"9"}}}"#],
            "there is no node 9",
        ),
        (
            &[r#"{"cmd":"init","nodes":[1],"draws":{"9":[0]}}"#],
            "there is no node 9",
        ),
        (
            &[r#"{"cmd":"init","nodes":[1,1]}"#],
            "node 1 is named twice",
        ),
        (
            &[r#"{"cmd":"init","nodes":[1],"observers":[1]}"#],
            "node 1 is named twice",
        ),
        (
            &[
                init,
                r#"{"cmd":"append","node":1,"epoch":1,"records":[{"type":"TOPIC_RECORD","version":0,"data":{"nmae":"a"}}]}"#,
            ],
            "the field name is missing",
        ),
    ] {
        let mut session = ScheduleSession::new(Release::V4_4_0.rules());
        let responses = lines
            .iter()
            .map(|line| session.line(&ScheduleLine::Whole((*line).to_owned())));
        let output = responses.last().flatten().unwrap();
        assert_eq!(output["ok"], false, "{output}");
        let error = output["error"].as_str().unwrap();
        assert!(error.contains(expected), "{lines:?}: {error}");
    }
}
