//! Checks that each known Kafka bug is reproduced by its scenario, and renders the table of these bugs (the "museum").

use std::fs;
use std::path::Path;

use engine::judge::AcceptedBugs;
use engine::playback::{Options, run};
use engine::run::BugOverrides;
use invariants::known_failures::findings;
use releases::{Harm, KNOWN_BUGS, KnownBug, Release};
use scenario::parse;
use search::{Failure, InputFiles, ScenarioInputs};

use crate::bug_search::{Bug, Searches, seeds_until_found};

/// The file that records how many seeds random runs needed to find each bug.
pub const RESULTS: &str = "tests/scenarios/museum-seeds.jsonl";

/// The table is between this heading and the next one.
const HEADING: &str = "## Injectable bugs\n";
const TABLE_HEAD: &str = "\n| bug | severity | harm | defect | releases | scenario | seeds until `explore` finds it |\n\
                          |---|---|---|---|---|---|---|\n";
const FINDINGS_HEAD: &str = "\n### Bugs without a switch of their own\n\n\
                             Runs report these by name too. `kraftsim explain NAME` describes each.\n\n\
                             | bug | severity | harm |\n|---|---|---|\n";

/// Selects the release in which to search for a bug: the newest affected one from 3.9.1 to 4.4.0, or else 4.4.0 with the bug injected.
/// Releases before 3.9.1 cannot run most fault profiles of `kraftsim explore`.
pub fn search_target(bug: &KnownBug) -> Bug {
    let newest = bug
        .affects
        .iter()
        .rfind(|release| (Release::V3_9_1..=Release::V4_4_0).contains(*release))
        // Use 4.4.0 for KAFKA-14145: its fix needs a Fetch version that the affected releases lack, so they cannot run without the bug.
        .filter(|_| bug != KnownBug::KAFKA_14145);
    Bug {
        id: bug.id,
        release: newest.copied().unwrap_or(Release::V4_4_0),
    }
}

/// Runs the scenario of a bug with the bug and without it, if it has one.
///
/// # Errors
///
/// Describes the problem if the bug makes no difference, if an invariant is violated unexpectedly without it,
/// or if a violation that only the bug causes is not attributed to it.
pub fn check_reproduction(bug: &KnownBug, root: &Path) -> Result<(), String> {
    let Some(scenario) = bug.scenario else {
        return Ok(());
    };
    let text = fs::read_to_string(root.join(scenario)).map_err(|error| error.to_string())?;
    let scenario = parse(&text).map_err(|problem| format!("{problem:?}"))?;
    let run_scenario = |with: Vec<String>, without: Vec<String>| {
        let options = Options {
            bug_overrides: BugOverrides { with, without },
            ..Options::default()
        };
        let mut load = |_: &str| Err("the museum loads no directories".to_owned());
        let outcome = run(&scenario, &options, &mut load);
        Ok::<_, String>((outcome.map_err(|problem| format!("{problem:?}"))?, options))
    };
    let (with_bug, options) = run_scenario(vec![bug.id.to_owned()], Vec::new())?;
    let (without_bug, _) = run_scenario(Vec::new(), vec![bug.id.to_owned()])?;
    let summary = with_bug.judgement.check_summary();
    let causes = ScenarioInputs::new(&scenario, &options, &InputFiles::new()).causes(
        &with_bug.violations,
        summary,
        with_bug.events,
    );
    for (violation, causes) in with_bug.violations.iter().zip(causes) {
        let is_caused_by_bug = without_bug
            .violations
            .iter()
            .all(|other| other.id != violation.id);
        if is_caused_by_bug
            && !causes
                .iter()
                .any(|cause| AcceptedBugs::named([bug.id]).names(cause))
        {
            return Err(format!("not attributed: {:?}", Failure::of(violation)));
        }
    }
    if let Some(violation) = without_bug.unexpected_violations().next() {
        return Err(format!("without the bug: {violation}"));
    }
    if with_bug.printed == without_bug.printed
        && with_bug.failures.len() == without_bug.failures.len()
    {
        return Err("the bug makes no difference".to_owned());
    }
    Ok(())
}

/// Replaces the two generated tables in `old_page`, the text of `docs/generated/known-bugs.md`. All other sections are unchanged.
pub fn page(old_page: &str, searches: &Searches) -> String {
    let (before, rest) = old_page.split_once(HEADING).unwrap_or((old_page, ""));
    let after = rest.find("\n## ").map_or("", |index| &rest[index..]);
    let rows: String = KNOWN_BUGS.iter().map(|bug| row(bug, searches)).collect();
    let is_found = |bug: &&KnownBug| {
        searches
            .get(bug.id)
            .is_some_and(|search| search.median.is_some())
    };
    let (found_count, bug_count) = (KNOWN_BUGS.iter().filter(is_found).count(), KNOWN_BUGS.len());
    let without_scenario = KNOWN_BUGS
        .iter()
        .filter(|bug| bug.scenario.is_none())
        .count();
    let summary = format!(
        "\nRandom runs find {found_count} of these {bug_count} bugs. {without_scenario} have no scenario: they need more than a short one can \
         express, or have no visible effect in the model.\n"
    );
    let names = findings().map(|(name, _)| name);
    let names = names.chain(invariants::bugs_of_real_nodes());
    let finding_rows: String = names.filter_map(finding_row).collect();
    format!("{before}{HEADING}{summary}{TABLE_HEAD}{rows}{FINDINGS_HEAD}{finding_rows}{after}")
}

fn finding_row(name: &str) -> Option<String> {
    let Harm {
        severity, sentence, ..
    } = releases::harm(name)?;
    Some(format!("| {name} | {severity} | {sentence} |\n"))
}

fn row(bug: &KnownBug, searches: &Searches) -> String {
    let scenario = bug.scenario.map_or_else(String::new, |path| {
        let path = path.strip_prefix("simulations/").unwrap_or(path);
        format!("`{path}`")
    });
    let search_result = if bug.is_outside_fault_model() {
        "outside the fault model".to_owned()
    } else if !searches.contains_key(bug.id) {
        "not searched".to_owned()
    } else {
        seeds_until_found(searches.get(bug.id))
    };
    let (id, summary, releases) = (bug.id, bug.summary, releases_of(bug));
    let Harm {
        severity, sentence, ..
    } = bug.harm;
    format!(
        "| {id} | {severity} | {sentence} | {summary} | {releases} | {scenario} | {search_result} |\n"
    )
}

/// Formats the affected published releases as ranges. If `bug.affects` is empty, returns `bug.source` up to its first colon.
fn releases_of(bug: &KnownBug) -> String {
    if bug.affects.is_empty() {
        return bug.source.split(':').next().unwrap_or_default().to_owned();
    }
    let is_unaffected =
        |release: &Release| *release > Release::V4_4_0 || !bug.affects.contains(release);
    let ranges = Release::ALL
        .split(is_unaffected)
        .filter_map(|range| match range {
            [] => None,
            [only] => Some(only.name().to_owned()),
            [first, .., last] => Some(format!("{first} to {last}")),
        });
    ranges.collect::<Vec<_>>().join(", ")
}
