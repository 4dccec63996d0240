//! Tests that the findings (reports of Kafka bugs, in `docs/findings`) match the code and the recordings.

use std::collections::BTreeSet;
use std::fs;

use invariants::known_failures::KNOWN_FAILURES;
use kraftsim_tests::repository::{files, root};
use serde_json::Value;

use crate::support::{read_json, read_repo_file};

/// The paths of the scenarios, schedules and Raft scripts that a Markdown document cites in backquotes.
fn cited_files(page: &str) -> impl Iterator<Item = &str> {
    let code_spans = page.split('`').skip(1).step_by(2);
    code_spans.filter(|name| {
        name.ends_with(".scenario")
            || name.contains("/raft/scripts/")
            || (name.starts_with("oracle/") && name.contains(".jsonl"))
    })
}

#[test]
fn every_finding_has_a_page_with_a_scenario() {
    let folder = root().join("docs/findings");
    let overview = fs::read_to_string(folder.join("README.md")).unwrap();
    let pages = files(&folder, &[".md"]);
    let pages = pages.iter().filter(|path| !path.ends_with("README.md"));
    let mut names = BTreeSet::new();
    for path in pages {
        let name = path.file_name().unwrap().to_str().unwrap();
        assert!(
            overview.contains(&format!("({name})")),
            "README.md lists {name}"
        );
        let page = fs::read_to_string(path).unwrap();
        assert!(cited_files(&page).count() > 0, "{name} names a scenario");
        for scenario in cited_files(&page) {
            assert!(
                root().join(scenario).is_file(),
                "{name}: there is no {scenario}"
            );
        }
        names.insert(name.trim_end_matches(".md").to_owned());
    }
    let with_page = KNOWN_FAILURES.iter().filter(|row| row.has_page);
    for (name, _) in with_page.filter_map(|row| row.finding) {
        assert!(names.contains(name), "{name} has a page");
    }
}

/// A page must list each release as reproduced or not reproduced, according to the real Kafka runs recorded in `tests/kafka-recordings/experiments`.
#[test]
fn the_pages_of_findings_agree_with_their_recorded_runs() {
    let mut recorded_findings = BTreeSet::new();
    for path in files(
        &root().join("tests/kafka-recordings/experiments"),
        &[".json"],
    ) {
        let run = read_json(&path);
        let [name, release] = ["finding", "release"].map(|key| run[key].as_str().unwrap());
        let page = read_repo_file(&format!("docs/findings/{name}.md"));
        let field = |key: &str| {
            let value = page
                .lines()
                .find_map(|line| line.strip_prefix(&format!("| {key} | ")));
            value.unwrap_or_else(|| panic!("{name} states its {key}"))
        };
        for key in [
            "severity",
            "evidence",
            "non-default settings",
            "impact",
            "exception",
        ] {
            assert!(field(key).len() > 2, "{name}: {key}");
        }
        let releases_tried = field("releases tried");
        let (reproduced_on, not_reproduced_on) = releases_tried
            .split_once("not reproduced")
            .unwrap_or((releases_tried, ""));
        let listed_releases = if run["verdict"] == "reproduced" {
            reproduced_on
        } else {
            not_reproduced_on
        };
        assert!(
            listed_releases.contains(release),
            "{}: {releases_tried}",
            path.display()
        );
        recorded_findings.insert(name.to_owned());
    }
    assert_eq!(
        recorded_findings.len() + 1, // One page per finding, plus `README.md`.
        files(&root().join("docs/findings"), &[".md"]).len()
    );
}

/// Whether a recording contains a `fatal` object at any depth, which means that a process exited with a fatal fault.
fn has_fatal_exit(recording: &Value) -> bool {
    match recording {
        Value::Object(fields) => fields
            .iter()
            .any(|(name, value)| (name == "fatal" && value.is_object()) || has_fatal_exit(value)),
        Value::Array(values) => values.iter().any(has_fatal_exit),
        _ => false,
    }
}

#[test]
fn real_kafka_exits_in_the_recordings_of_findings() {
    let recordings = files(
        &root().join("tests/kafka-recordings/findings"),
        &["result.json"],
    );
    assert!(recordings.len() >= 5, "recordings are missing");
    for path in recordings {
        assert!(has_fatal_exit(&read_json(&path)), "{}", path.display());
        let name = path.parent().unwrap().file_name().unwrap();
        let page = format!("docs/findings/{}.md", name.to_string_lossy());
        let page = read_repo_file(&page);
        let folder = format!(
            "`tests/kafka-recordings/findings/{}`",
            name.to_string_lossy()
        );
        assert!(page.contains(&folder), "{folder}");
    }
}
