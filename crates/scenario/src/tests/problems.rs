use crate::{Problem, check, parse};

/// The rendered error of a scenario that `parse` or `check` rejects. The file name in it is `s`.
fn error_for(text: &str) -> String {
    let problem: Problem = match parse(text) {
        Ok(scenario) => check(&scenario).expect_err("a problem"),
        Err(problem) => problem,
    };
    problem.render("s", text)
}

/// The errors of lines that follow `controllers 1 2`. Each quotes its line, so that is the input.
const ERRORS: &[&str] = &[
    "s:2:1: `strat` is not a command\n  strat 1\n  ^^^^^ did you mean `start`?",
    "s:2:9: `lider` is not one of `active`, `all`, `brokers`, `controllers`, `follower`, `followers`, `leader`, `old-leader`, `zone`, a node \
         number\n  isolate lider\n          ^^^^^ did you mean `leader`?",
    "s:2:6: `fetch-reponse` is not a kind of message\n  drop fetch-reponse 1 to 2\n       \
         ^^^^^^^^^^^^^ did you mean `fetch-response`?",
    "s:2:5: `5` is a time without a unit\n  run 5\n      ^ write `5s` or `5ms`",
    "s:2:5: `sec` is not a unit of time\n  run 5sec\n      ^^^^ units are us, ms, s, min, h",
    "s:2:17: `run until` needs a time limit\n  run until active\n                  ^ add one, such as `within 10s`",
    "s:2:12: there is no release `4.5.0`\n  start 1 on 4.5.0\n             ^^^^^ release `4.5.0` is not modelled, \
         and an earlier release may behave differently. \
         There are 3.7.2, 3.8.1, 3.9.0, 3.9.1, 3.9.2, 4.0.0, 4.0.1, 4.0.2, 4.1.0, 4.1.1, 4.1.2, 4.2.0, \
         4.2.1, 4.2.2, 4.3.0, 4.3.1, 4.3.2, 4.4.0, kip-1170",
    "s:2:12: `snc` is not one of `operation`, a disk operation\n  crash 1 at snc 3 of quorum-state\n             ^^^ did you \
         mean `sync`?",
    "s:2:22: `0` is not a number from 1\n  crash 1 at operation 0\n                       ^",
    "s:2:34: `0` is not a number from 1\n  drop fetch-request 1 to 2 number 0\n                                   ^",
    "s:2:6: `18446744073709551616` is too large\n  seed 18446744073709551616\n       ^^^^^^^^^^^^^^^^^^^^ the largest \
         number here is 18446744073709551615",
    "s:2:7: `2147483648` is too large\n  start 2147483648\n        ^^^^^^^^^^ the largest number here is 2147483647",
    "s:2:5: `set` takes one node number or none, and not `all`\n  set all a b\n      \
         ^^^ leave it out to set the property on every node",
    "s:2:6: the command is complete before `now`\n  heal now\n       ^^^ remove the rest of the line, or put `#` before a comment",
    "s:2:1: `make leader` lacks its hyphen\n  make leader 2\n  ^^^^^^^^^^^ did you mean `make-leader`?",
    "s:2:19: `environment ideal` has fixed times, so it takes no `sync`\n  environment ideal sync 1ms\n                    \
         ^^^^ write `environment lan sync …`, or remove `sync` and its times",
    "s:2:16: this quote is not closed\n  format 1 scram 'SCRAM-SHA-256=[name=a b\n                 \
         ^ end the value with `]'` on the same line",
    "s:2:7: there is no node 3 in this scenario\n  start 3\n        ^ it has 1 2",
    "s:2:1: this `end` has no `repeat`\n  end\n  ^^^",
    "s:2:1: this `repeat` has no `end`\n  repeat 3\n  ^^^^^^^^",
    "s:2:5: nothing is saved as `old`\n  put old at 1:bootstrap.checkpoint\n      ^^^ `copy 1:FILE as \
         old` comes first",
    "s:2:1: this command cannot follow `at`, `after`, `when` or `never`\n  at 3s repeat 2\n  ^^^^^^^^^^^^^^",
    "s:2:15: `BeginTransacionRecord` is not a record type\n  never records BeginTransacionRecord 1\n                ^^^^^^^^^^^^^^^^^^^^^ did you mean `BeginTransactionRecord`?",
    "s:2:7: no release has a property `controller.quorum.electoin.timeout.ms`\n  set 1 controller.quorum.electoin.timeout.ms 200\n        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ did you mean `controller.quorum.election.timeout.ms`?",
    "s:2:16: there is no feature `group.verison`\n  expect feature group.verison=1\n                 ^^^^^^^^^^^^^ did you mean `group.version`?",
    "s:2:18: there is no feature `group.verison`\n  format 1 feature group.verison=1\n                   ^^^^^^^^^^^^^ did you mean `group.version`?",
    "s:2:24: `4.4-IV22` is not a metadata.version such as 4.4-IV2\n  never metadata-version 4.4-IV22\n                         ^^^^^^^^ did you mean `4.4-IV2`?",
    "s:2:12: no file of a controller is called `bootstrap.checkpont`\n  never file 1:bootstrap.checkpont\n             ^^^^^^^^^^^^^^^^^^^^^ did you mean `bootstrap.checkpoint`?",
    "s:2:12: no file of a controller is called `__cluster_metadata-0/0000000000000000000.log`\n  never file 1:__cluster_metadata-0/0000000000000000000.log\n             ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ did you mean `__cluster_metadata-0/00000000000000000000.log`?",
    "s:2:1: `*.lgo` matches no file of a controller\n  crash 1 at sync 1 of *.lgo\n  ^^^^^^^^^^^^^^^^^^^^^^^^^^ did you mean `*.log`?",
    "s:2:18: `BOOT1` is neither an invariant nor a bug that an invariant finds\n  expect violation BOOT1\n                   ^^^^^ did you mean `BOOT-1`?",
    "s:2:8: `1:../x` is not a file such as 1:bootstrap.checkpoint\n  remove 1:../x\n         ^^^^^^",
];

#[test]
fn each_invalid_line_gives_its_expected_error() {
    for expected in ERRORS {
        let line = expected.lines().nth(1).unwrap().trim_start();
        assert_eq!(error_for(&format!("controllers 1 2\n{line}\n")), *expected);
    }
}

#[test]
fn a_late_or_repeated_declaration_is_rejected() {
    assert_eq!(
        error_for("controllers 1 2\nstart 1\nseed 4\n"),
        "s:3:1: this describes the cluster, which exists already\n  seed 4\n  ^^^^^^ move it above the first command that does something"
    );
    assert_eq!(
        error_for("controllers 1 2\nseed 4\nseed 5\n"),
        "s:3:1: an earlier line already sets this\n  seed 5\n  ^^^^^^ keep one of them"
    );
}

#[test]
fn misplaced_output_and_missing_controllers_are_rejected() {
    assert_eq!(
        error_for("| x\n"),
        "s:1:1: there is no command above this output\n  | x\n  ^^^"
    );
    assert!(error_for("start 1\n").contains("no controllers are named before this line"));
    assert!(error_for("title \"t\"\n").contains("this scenario has no controllers"));
    let output_in_repeat = "controllers 1\nrepeat 2\nquorum\n| x\nend\n";
    assert!(
        error_for(output_in_repeat)
            .starts_with("s:4:1: write the output of a `repeat` below its `end`")
    );
}

#[test]
fn an_unknown_bug_is_rejected() {
    let message = error_for("controllers 1\nwithout KAFKA-20838\n");
    assert!(message.starts_with("s:2:9: unknown bug `KAFKA-20838`: did you mean KAFKA-20832?"));
}

#[test]
fn carriage_returns_alone_do_not_end_lines() {
    let problem = parse("controllers 1 # one\rexpect leader\r").unwrap_err();
    assert_eq!(problem.span, 19..20);
}

#[test]
fn malformed_input_does_not_panic() {
    for text in [
        "\"",
        "a\u{a0}b",
        "title \"\\",
        "|",
        "# ",
        "\r\n\r\n",
        "run 1.s",
        "1:",
        "drop",
        "é",
    ] {
        let _ = parse(text).map_err(|problem| problem.render("s", text));
    }
}

#[test]
fn an_unknown_keyword_gets_a_hint() {
    for (line, hint) in [
        ("sleep 1s", "`run`?"),
        ("add-controller 4", "`add-voter`?"),
        ("expect isr 1", "`in-isr`?"),
        ("expect no xyzzy", "explain conditions` lists them"),
    ] {
        assert!(error_for(line).ends_with(hint), "{}", error_for(line));
    }
}

#[test]
fn other_quotes_than_straight_double_ones_are_refused() {
    for (line, column) in [
        ("expect no topic 'orders'", 17),
        ("expect no topic “orders”", 17),
        ("expect no topic `orders`", 17),
        ("expect no topic 'orders", 17),
        ("never scram-user ‘alice’", 18),
        ("never scram-user alice'", 23),
        ("format 1 scram alice”", 21),
        ("never scram-user $user'\nparameter user bob", 23),
        ("never scram-user „alice b“", 18),
        ("never acl allow User:'alice' read topic t", 22),
        ("never config topic t retention.ms='1'", 35),
        ("never file 1:«quorum-state»", 14),
        ("at 1s never exited 1 'no space'", 22),
        ("admin set-credential 'alice' SCRAM-SHA-256", 22),
        ("format 1 scram “alice”", 16),
        ("title “A write”", 7),
    ] {
        let error = error_for(&format!("version 5\ncontrollers 1\n{line}\n"));
        let start = format!("s:3:{column}: this is not a quote");
        assert!(error.starts_with(&start), "{error}");
        assert!(error.contains("straight double quotes"), "{error}");
    }
}

#[test]
fn apostrophes_values_of_set_and_the_quotes_of_scram_are_valid() {
    for line in [
        "set ssl.key.password 'a'",
        "format 1 scram 'alice'",
        "format 1 scram 'SCRAM-SHA-256=[name=a,password=b c]'",
        "format 1 scram SCRAM-SHA-256=[name=a,password='b']",
        "never scram-user o'brien",
        "never scram-user \"alice'\"",
        "never scram-user \"'alice'\"",
    ] {
        let scenario = parse(&format!("controllers 1\n{line}\n")).expect(line);
        check(&scenario).expect(line);
    }
}

#[test]
fn a_condition_cannot_name_what_kafka_refuses_unless_the_scenario_requests_it() {
    for (condition, request) in [
        ("topic \"'orders'\"", "create-topic \"'orders'\""),
        ("topic orders*", "create-topic orders* replication-factor 1"),
        ("topic a\u{200b}", "create-topic a\u{200b}"),
        ("partition a,b 0", "create-topic a,b"),
        ("config topic .. retention.ms", "create-topic .."),
        (
            "acl allow alice read topic t",
            "create-acl allow alice read topic t",
        ),
        ("scram-user \"\"", "set-credential \"\" SCRAM-SHA-256"),
    ] {
        for verb in ["expect no", "never", "at 1s expect no", "when leader never"] {
            let text = format!("controllers 1\n{verb} {condition}\n");
            assert!(error_for(&text).contains("Kafka cannot have"), "{text}");
            let text = format!("{text}refused admin {request}\n");
            check(&parse(&text).expect(&text)).expect(&text);
        }
    }
}

#[test]
fn a_user_with_an_invisible_character_is_refused() {
    let text = "controllers 1\nexpect no scram-user alice\u{200b}\n";
    assert!(error_for(text).contains("invisible character"));
}
