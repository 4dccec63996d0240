//! What is blamed for a failed line, and which number the line gets.

use crate::workdir::{STABLE_QUORUM, Workdir, assert_contains};

/// Both outputs of `command` for a scenario that continues with `lines`, which are separated by semicolons.
fn output(command: &str, lines: &str) -> String {
    let text = format!("{STABLE_QUORUM}{}\n", lines.replace("; ", "\n"));
    let dir = Workdir::with_scenario(&text);
    dir.output(&format!("{command} a.scenario")).1
}

#[test]
fn an_exit_is_blamed_only_while_it_keeps_its_node_down() {
    let wait = "run until writable within 1s";
    let exit = "start 3 on 4.0.2; run 5s; expect exited 3";
    for lines in [
        format!("stop 2 3; run 9s; {wait}; start 2; run until writable within 20s; {exit}"),
        format!("stop 3; {exit}; start 3 on 4.4.0; run 5s; stop 2 3; run 9s; {wait}"),
    ] {
        assert_contains(&output("run", &lines), "cause The quorum is lost");
    }
    let text = output("run", &format!("stop 3; {exit}; stop 2; run 9s; {wait}"));
    assert_contains(&text, "Node 3 exited without being stopped");
}

#[test]
fn a_fault_is_blamed_until_all_of_it_has_ended() {
    for (lines, fault) in [
        ("cut 1 2; cut 1 3; repair 1 3", Some("cut 1 2")),
        ("cut 1 2; repair 1 to 2", Some("cut 1 2")),
        ("isolate 1; repair 1 2", Some("isolate 1")),
        ("pause 3; pause 2; resume 2", Some("pause 3")),
        ("crash 3; isolate 1; repair 1 2; repair 3 1", None),
        ("crash 3; cut 1 2; repair 1 2", None),
    ] {
        let lines = lines.replace("; ", "; try ");
        let lines = format!(
            "make-leader 1; run until stable; try {lines}; admin set-credential alice SCRAM-SHA-256; run 1s; expect scram-user alice on 2 and scram-user alice on 3"
        );
        let text = output("run", &lines);
        match fault {
            Some(fault) => assert_contains(&text, &format!("`{fault}` is still in effect")),
            None => assert_contains(&text, "Node 3 is down"),
        }
    }
}

#[test]
fn inserted_commands_do_not_shift_the_lines_of_the_file() {
    let insert = "--insert '6:run 1s; run 2s'";
    let text = output(&format!("run {insert}"), "expect down 1");
    assert_contains(&text, "the expectation in line 7 does not hold");
    assert_contains(&text, "a.scenario:7: expect down 1");
    let text = output("run --insert '7:expect down 1'", "run 1s");
    assert_contains(&text, "a.scenario (--insert): expect down 1");
    for command in ["run", "shrink"] {
        let text = output(&format!("{command} {insert}"), "wipe 1");
        assert_contains(&text, "a.scenario:7:");
        assert_contains(&text, "7 | wipe 1");
        let text = output(&format!("{command} --insert '7:wipe 1'"), "run 1s");
        assert_contains(&text, "--insert:1:");
    }
}

#[test]
fn a_failed_never_names_a_paused_loader() {
    let never = "never response NONE and no scram-user alice";
    let request = "set-credential alice SCRAM-SHA-256; run 3s";
    let lines = format!("{never}; pause all loader for 2s; {request}");
    let hint = "the metadata loader is paused on nodes 1";
    assert_contains(&output("run", &lines), hint);
    let lines = format!("pause all loader for 1s; run 2s; never scram-user alice; {request}");
    let text = output("run", &lines);
    assert_contains(&text, "must never hold");
    assert!(!text.contains("loader"), "{text}");
}

#[test]
fn a_command_that_misses_one_node_has_an_effect() {
    for (lines, message) in [
        ("crash 2; roll 1 2 3", "affects only some of its nodes"),
        ("crash 2; crash 1 2", "affects only some of its nodes"),
        ("crash 2; roll 2", "has no effect"),
    ] {
        let expected = format!("This command {message}: node 2 is down.");
        assert_contains(&output("run", lines), &expected);
    }
}
