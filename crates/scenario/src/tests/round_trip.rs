//! Tests that printing and parsing are inverses, and tests `bless`, which replaces expected output (`| …`) with actual output.

use proptest::prelude::*;

use super::strategies::scenario;
use crate::{parse, parse_command};

proptest! {
    #[test]
    fn print_and_parse_round_trip(scenario in scenario()) {
        let text = scenario.to_string();
        let parsed = parse(&text).map_err(|p| TestCaseError::fail(p.render("printed", &text)))?;
        prop_assert_eq!(&parsed, &scenario, "{}", text);
        prop_assert_eq!(parsed.to_string(), text);
    }

    #[test]
    fn blessing_unchanged_output_is_a_no_op(scenario in scenario()) {
        let text = scenario.to_string();
        let parsed = parse(&text).map_err(|p| TestCaseError::fail(p.render("printed", &text)))?;
        let printed: Vec<_> = parsed.statements().map(|s| s.expected.value.clone()).collect();
        prop_assert_eq!(parsed.bless(&text, &printed), text);
    }

    #[test]
    fn random_input_does_not_panic(text in "([a-z0-9:|\"#.\n -]|cut |drop |format |expect ){0,60}") {
        let _ = parse(&text).map_err(|problem| problem.render("s", &text));
    }
}

const SOURCE: &str = "\
title \"T\"

controllers 1   # one
repeat 2
  quorum
end
| old
| older

start 1
log 1
| gone
";

#[test]
fn blessing_replaces_output_and_nothing_else() {
    let scenario = parse(SOURCE).expect("valid scenario");
    let printed = [vec![], vec![], vec!["new"], vec!["started", ""], vec![]]
        .map(|lines| lines.into_iter().map(str::to_owned).collect::<Vec<_>>());
    let blessed = scenario.bless(SOURCE, &printed);
    let expected = SOURCE
        .replace("| old\n| older\n", "| new\n")
        .replace("start 1\n", "start 1\n| started\n|\n")
        .replace("| gone\n", "");
    assert_eq!(blessed, expected);
    let reparsed = parse(&blessed).expect("valid scenario");
    assert_eq!(reparsed.bless(&blessed, &printed), blessed);
}

#[test]
fn blessing_adds_a_missing_final_newline() {
    let text = "controllers 1\nquorum";
    let scenario = parse(text).expect("valid scenario");
    let blessed = scenario.bless(text, &[Vec::new(), vec!["x".to_owned()]]);
    assert_eq!(blessed, "controllers 1\nquorum\n| x\n");
}

#[test]
fn aliases_parse_like_their_canonical_syntax() {
    for (alias, canonical) in [
        ("kill 1", "crash 1"),
        ("kill 1 at sync of *.log", "crash 1 at sync of *.log"),
        ("partition 1 | 2 3", "split 1 | 2 3"),
        ("expect high-watermark 3 on 1", "expect committed 3 on 1"),
        ("controllers 1,2,3", "controllers 1 2 3"),
        ("start 1, 2,3 leader", "start 1 2 3 leader"),
        ("roll", "roll all"),
        ("inject-error", "meet-bug"),
        ("repair 1 2", "mend 1 2"),
        ("repair 1 to 2", "mend 1 to 2"),
    ] {
        assert_eq!(
            parse_command(alias).unwrap(),
            parse_command(canonical).unwrap(),
            "{alias}"
        );
    }
}
