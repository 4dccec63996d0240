use crate::old::{as_version_1, comparable_output, earlier_version, with_version_line};
use crate::parse;

/// The scenario in the current language. `;` separates the lines.
fn converted(lines: &str) -> String {
    let text = lines.replace(';', "\n") + "\n";
    let scenario = parse(&text).unwrap();
    crate::check(&scenario).unwrap();
    let new = scenario.rewrite(&text, &[]);
    assert_eq!(parse(&new).unwrap().to_string(), scenario.to_string());
    new.trim_end().replace('\n', ";")
}

#[test]
fn each_version_gets_the_lines_that_keep_its_run() {
    const HEADER: &str = "controllers 1 2 3;brokers 3;set node.id 1";
    const BODY: &str =
        "format all;roll 1 2;back-up 1 as a;resolve leader to nothing;admin describe-features 1";
    let of = |version: u32| converted(&format!("version {version};{HEADER};{BODY}"));
    assert_eq!(of(5), format!("version 6;{HEADER};{BODY}"));
    assert_eq!(of(4), of(5));
    assert_eq!(
        converted("version 4;controllers 1;start 1"),
        "version 6;start-time 0s;controllers 1;start 1"
    );
    assert_eq!(
        of(3),
        "version 6;environment ideal;controllers 1 2 3;brokers 3;set node.id 1;format all;roll 1 2 leader-last;back-up 1 as a;\
         resolve leader to nothing except-itself;admin describe-features 1"
    );
    assert_eq!(
        of(2),
        "version 6;environment ideal;controllers 1 2 3;brokers 3;try set node.id 1;format all;roll 1 2 leader-last until ready;\
         back-up 1 as a synced-only;resolve leader to nothing except-itself;admin describe-features 1"
    );
    assert_eq!(
        of(1),
        "version 6;environment ideal;release 4.4.0;controllers 1 2 3;brokers 3;try set node.id 1;try format all;\
         try roll 1 2 leader-last until ready;try back-up 1 as a synced-only;try resolve leader to nothing except-itself;admin describe-features 1"
    );
}

#[test]
fn conditions_get_their_quantifiers_and_standard_names_and_comments_stay() {
    assert_eq!(
        converted(
            "# a;version 2;environment lan;controllers 1 2;repeat 2;  when quiet and no down 1,2 create-topic quiet # quiet;end;never  down   1"
        ),
        "# a;version 6;environment lan;controllers 1 2;repeat 2;  when quiescent and no down all of 1 2 create-topic quiet # quiet;end;never  down   1"
    );
}

#[test]
fn a_quote_at_the_end_of_a_name_stays_a_part_of_it() {
    let new = converted("version 4;controllers 1;never scram-user alice'");
    assert!(new.ends_with(";never scram-user \"alice'\""), "{new}");
    let unversioned = parse("controllers 1\nnever scram-user alice'\n").unwrap();
    assert!(unversioned.to_string().contains("\"alice'\""));
    assert_eq!(
        crate::old::with_quoted_names("set-quota a 1 for user b' client-id \"c' d\""),
        "set-quota a 1 for user \"b'\" client-id \"c' d\""
    );
    assert!(agree(4, "`create-topic a'`", "`create-topic \"a'\"`"));
}

#[test]
fn a_file_without_a_version_is_current_unless_it_is_marked() {
    let text = "# a\r\ncontrollers 1\r\ncrash 1";
    assert_eq!(earlier_version(&parse(text).unwrap()), None);
    assert_eq!(
        with_version_line(text),
        "# a\r\nversion 6\r\ncontrollers 1\r\ncrash 1"
    );
    assert_eq!(
        with_version_line("controllers 1\nkill 1"),
        "version 5\ncontrollers 1\nkill 1"
    );
    let marked = as_version_1(text);
    let scenario = parse(&marked).unwrap();
    crate::check(&scenario).unwrap();
    assert_eq!(earlier_version(&scenario), Some(1));
    assert_eq!(
        with_version_line(&marked),
        "# a\r\nversion 1\r\ncontrollers 1\r\ncrash 1\n"
    );
}

fn agree(version: u32, expected: &str, printed: &str) -> bool {
    let lines = |text: &str| text.lines().map(str::to_owned).collect::<Vec<_>>();
    let transcript: Vec<String> = expected.lines().map(|line| format!("| {line}\n")).collect();
    let scenario = parse(&format!("version {version}\n{}", transcript.concat())).unwrap();
    let [expected, printed] = comparable_output(&scenario, &[lines(printed)]).remove(0);
    expected == printed
}

#[test]
fn a_transcript_is_compared_in_the_wording_of_its_version_only() {
    for (last_version, expected, printed) in [
        (1, "node 1 ends: a", "node 1 exits with A: a"),
        (
            1,
            "node 1 does not start: a",
            "node 1 exits at startup with A: a",
        ),
        (
            1,
            "warning: node 1 is down",
            "node 1 loads snapshot 1-1 from the leader",
        ),
        (
            1,
            "node 1 answers `a`: NONE",
            "node 1 responds to `a`: NONE",
        ),
        (
            1,
            "node 12 is no longer active, which it was in epoch 2",
            "node 12 renounces epoch 2, and is a standby",
        ),
        (
            3,
            "",
            "broker 4 is fenced, broker 5 is no longer fenced\nnode 1 restarts on 4.4.0\nthe roll skips node 2, which is down",
        ),
        (
            3,
            "1.000 s  node 1 starts on 4.4.0",
            " 1.000 s  node 1 restarts on 4.4.0, after running 4.3.1",
        ),
        (
            3,
            "node 1 responds to `a`: b",
            "node 1 responds to `a`: b; kraft.version 1",
        ),
        (
            5,
            "node 1 responds to `meet-bug`: a\nwhen: mend 1 2",
            "node 1 responds to `inject-error`: a\nwhen: repair 1 2",
        ),
        (
            5,
            "VIOLATION of A-1: old",
            "VIOLATION of B-1: b\nVIOLATION of A-1: new",
        ),
        (
            4,
            "node 1: process.roles holds `a` twice",
            "node 1: process.roles contains `a` twice",
        ),
    ] {
        assert!(agree(last_version, expected, printed), "{printed}");
        assert!(!agree(last_version + 1, expected, printed), "{printed}");
    }
}

#[test]
fn other_events_and_a_missing_violation_still_differ() {
    for (expected, printed) in [
        ("node 1 ends: a", "node 2 exits with A: a"),
        ("node 1 ends: a", "node 1 exits with A: b"),
        ("", "node 1 exits with A: a"),
        ("VIOLATION of A-1: a", ""),
        ("VIOLATION of A-1: a", "VIOLATION of A-10: a"),
        (
            "1.000 s  node 1 starts on 4.4.0",
            "2.000 s  node 1 restarts on 4.4.0",
        ),
    ] {
        assert!(!agree(1, expected, printed), "{printed}");
    }
}

#[test]
fn retired_keywords_are_read_only_in_older_files() {
    for (old, new) in [
        ("kill 1 at sync of *.log", "crash 1 at sync of *.log"),
        ("partition $node | 2", "split $node | 2"),
        ("when working mend 1 to 2", "when ready repair 1 to 2"),
        ("when in-step meet-bug", "when converged inject-error"),
        ("roll $node on 4.4.0", "roll $node to 4.4.0"),
        ("expect moved-on 1 beyond 2", "expect advanced 1 beyond 2"),
        (
            "expect answered and partition kill 0",
            "expect requests-completed and partition kill 0",
        ),
    ] {
        let file = |version, line| {
            format!("version {version};parameter node 1;controllers 1 2;start $node;{line}")
        };
        assert_eq!(converted(&file(5, old)), file(6, new));
        let problem = parse(&file(6, old).replace(';', "\n")).unwrap_err();
        let suggested = problem.suggestion.unwrap();
        assert!(new.contains(suggested.split('`').nth(1).unwrap()), "{old}");
    }
}
