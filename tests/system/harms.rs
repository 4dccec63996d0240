//! Tests that every known bug has a severity and a harm, and that its name matches in any letter case.

use std::fs;

use invariants::bug_names;
use invariants::known_failures::KnownFailure;
use kraftsim_tests::cli::run_cli;
use kraftsim_tests::repository::{files, root};
use releases::{KNOWN_BUGS, KnownBug, harm};
use scenario::parse;

#[test]
fn every_known_bug_has_one_short_sentence_in_any_letter_case() {
    for name in bug_names() {
        let sentence = harm(name).expect(name).sentence;
        let is_one_sentence = sentence.ends_with('.') && !sentence.contains(". ");
        assert!(is_one_sentence && sentence.len() <= 100, "{name}");
        for spelling in [name.to_lowercase(), name.to_uppercase()] {
            assert_eq!(harm(&spelling), harm(name), "{name}");
            assert_eq!(KnownFailure::named(&spelling), KnownFailure::named(name));
        }
        let equals = bug_names().filter(|other| other.eq_ignore_ascii_case(name));
        assert_eq!(equals.count(), 1, "{name}");
    }
    assert_eq!(harm("no-such-bug"), None);
}

/// The pages that neither have the name of a known bug, nor are cited by one.
const OTHER_PAGES: [(&str, &[&str]); 3] = [
    ("lost-truncation", &[]),
    (
        "no-voters-after-a-checkpoint",
        &[KnownBug::VOTERS_AFTER_CHECKPOINT.id],
    ),
    (
        "partial-bootstrap-transaction",
        &[KnownBug::PARTIAL_BOOTSTRAP.id],
    ),
];

fn bugs_of_page(page: &str) -> Vec<&'static str> {
    let (doc, scenario) = (format!("/{page}.md"), format!("/{page}.scenario"));
    let citing = KNOWN_BUGS.iter().filter(|bug| {
        bug.source.contains(&doc) || bug.scenario.is_some_and(|path| path.ends_with(&scenario))
    });
    let named = bug_names().filter(|name| name.eq_ignore_ascii_case(page));
    named.chain(citing.map(|bug| bug.id)).collect()
}

#[test]
fn a_bug_has_the_severity_of_its_page() {
    let index = fs::read_to_string(root().join("docs/findings/README.md")).unwrap();
    for path in files(&root().join("docs/findings"), &[".md"]) {
        let page = path.file_stem().unwrap().to_str().unwrap();
        if page == "README" {
            continue;
        }
        let text = fs::read_to_string(&path).unwrap();
        let (_, row) = text.split_once("\n| severity | ").expect(page);
        let severity = row.split([' ', ':']).next().unwrap();
        if let Some((_, row)) = index.split_once(&format!("({page}.md) | ")) {
            assert!(row.starts_with(severity), "{page}");
        }
        let (bugs, other) = (
            bugs_of_page(page),
            OTHER_PAGES.iter().find(|row| row.0 == page),
        );
        assert_eq!(bugs.is_empty(), other.is_some(), "{page}");
        for name in other.map_or(&bugs[..], |row| row.1) {
            assert_eq!(harm(name).unwrap().severity.name(), severity, "{name}");
        }
    }
}

#[test]
fn explain_shows_the_harm_under_the_canonical_name() {
    let index = run_cli(&["explain", "--json"]).json();
    assert_eq!(
        index["harms"].as_object().unwrap().len(),
        bug_names().count()
    );
    for (typed, key, name) in [
        ("unsynced-tail", "known_bug", "UNSYNCED-TAIL"),
        ("Cleared-ELR", "finding", "cleared-elr"),
        (
            "STANDBY-REFUSES-DELETION",
            "name",
            "standby-refuses-deletion",
        ),
    ] {
        let (harm, document) = (
            harm(name).unwrap(),
            run_cli(&["explain", typed, "--json"]).json(),
        );
        assert_eq!(document[key], name);
        for entry in [&document, &index["harms"][name]] {
            assert_eq!(entry["severity"], harm.severity.name());
            assert_eq!(entry["harm"], harm.sentence);
        }
        for topic in [typed, "bugs"] {
            run_cli(&["explain", topic]).assert_out(0, harm.sentence);
        }
    }
}

#[test]
fn a_scenario_names_a_bug_in_any_letter_case() {
    let scenario = |lines: &str| {
        parse(&format!("controllers 1\n{lines}\n"))
            .unwrap()
            .to_string()
    };
    let lines = "with KAFKA-20839\nwithout UNSYNCED-TAIL\nexpect violation KAFKA-20839";
    assert_eq!(scenario(&lines.to_lowercase()), scenario(lines));
}
