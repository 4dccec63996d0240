//! Tests that the commands in README.md exist, and that its figures match their sources. `scenario_pages` checks its examples.

use std::collections::BTreeSet;
use std::fs;

use kraftsim_tests::cli::Session;
use kraftsim_tests::repository::root;
use regex_lite::Regex;

#[test]
fn every_command_exists() {
    let readme = fs::read_to_string(root().join("README.md")).unwrap();
    let commands: BTreeSet<&str> = readme
        .split("`kraftsim ")
        .skip(1)
        .filter_map(|rest| rest.split([' ', '`']).next())
        .collect();
    assert!(
        commands.contains("rehearse") && commands.contains("matrix"),
        "{commands:?}"
    );
    for command in commands {
        let mut session = Session::default();
        session.run(&[command, "--help"]);
        assert!(
            session.finish().ends_with("exit 0\n\n"),
            "kraftsim {command}"
        );
    }
}

fn read_as_one_line(path: &str) -> String {
    let text = fs::read_to_string(root().join(path)).unwrap();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns the first capture group of `pattern` in the file at `path`, without thousands separators.
fn extract_value(path: &str, pattern: &str) -> String {
    let text = read_as_one_line(path);
    let captures = Regex::new(pattern).unwrap().captures(&text);
    captures.unwrap_or_else(|| panic!("{path} lacks {pattern}"))[1].replace(',', "")
}

#[test]
fn the_counts_equal_their_sources() {
    let index = "docs/findings/README.md";
    for (pattern, source) in [
        (r"(\d+) Kafka bugs", releases::KNOWN_BUGS.len().to_string()),
        (
            r"all (\d+) recorded",
            extract_value(
                "docs/generated/agreement.md",
                r"\| all \| \| \d+ \| (\d+) \|",
            ),
        ),
        (r"(\d+) problems", extract_value(index, r"(\d+) problems")),
        (
            r"(\d+) of them are known upstream",
            extract_value(index, r"(\d+) of them are known upstream"),
        ),
        (
            r"Rust ([\d.]+)",
            extract_value("rust-toolchain.toml", r#"channel = "(\d+\.\d+)"#),
        ),
    ] {
        assert_eq!(extract_value("README.md", pattern), source, "{pattern}");
    }
}

#[test]
fn speeds_and_build_times_match_the_measurements() {
    let number = |path: &str, pattern: &str| extract_value(path, pattern).parse::<f64>().unwrap();
    let speedup_pattern =
        |workload: &str| format!(r"\| `{workload}` (?:\|[^|]*){{4}}\| ([\d,]+) \|");
    for (pattern, source) in [
        (r"about ([\d,]+) times faster", speedup_pattern("idle3")),
        (r"about ([\d,]+) times under", speedup_pattern("chaos3")),
        (
            r"build takes about (\d+) minutes",
            r"kip-1170` \| ([\d.]+) min".to_owned(),
        ),
        (
            r"about (\d+) minutes more",
            r"`cargo test --workspace` \| ([\d.]+) min".to_owned(),
        ),
    ] {
        let ratio = number("README.md", pattern) / number("docs/performance.md", &source);
        assert!((0.9..1.1).contains(&ratio), "{pattern}: {ratio}");
    }
}

#[test]
fn sampled_releases_match_the_validation_page() {
    let validation = read_as_one_line("docs/validation.md");
    let section = validation.split("## Sampled releases").nth(1).unwrap();
    let section = section.split("## ").next().unwrap();
    let rows = Regex::new(r"\| (\d\.\d\.\d) \|").unwrap();
    let sampled: Vec<_> = rows
        .captures_iter(section)
        .map(|row| row[1].to_owned())
        .collect();
    let readme_releases = extract_value("README.md", r"\* ([\d., and]+) are \[only sampled");
    assert_eq!(readme_releases.replace(" and", ""), sampled.join(" "));
}
