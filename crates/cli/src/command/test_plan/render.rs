//! The text and the JSON of the test plan.

use engine::describe::{counted, shell};
use engine::judge::{Batch, Conclusion};
use itertools::join;
use output::{Block, Cell, Summary, Table, Tone};
use releases::Release;
use serde_json::{Value, json};

use super::cases::{Part, Search};
use super::row::{Row, SEEDS};
use crate::command::outcomes::describe_unused;
use crate::printing::joined;
use crate::problems::acceptance_steps;
use crate::verdict::{BatchDocument, headline};

/// Each part with its heading, what it covers, and what it does not.
const PARTS: [(Part, &str, &str, &str); 4] = [
    (
        Part::States,
        "The states of a directory",
        "A first start, which must commit the user and the metadata.version of the file that the KIP names. Both are then changed, \
         and must stay so after two restarts of all nodes: one before their first snapshot, and one after it. \
         The KIP does not define state 0, which gets only a first start, and must do \
         what the rule missing_file says.",
        "Nodes in different states, damaged files, and the warning in state 4. A dynamic quorum has no voters in the states 0 and 1.",
    ),
    (
        Part::Crashes,
        "Every crash point",
        "Each crash point is one run, with a kill just before one operation that changes a disk. A server restarts within a second, \
         and the storage tool runs again with --ignore-formatted. The cluster must recover.",
        "Two faults in one run, lost messages, disk errors, a power loss at any other moment, and crash points under other seeds. \
         If a crash costs a request its response, what depends on the request is not judged.",
    ),
    (
        Part::Upgrades,
        "Upgrades and rollbacks",
        "A cluster of an earlier release is rolled up, back and up again, and then gets a higher metadata.version. A cluster that the \
         tested release has formatted and bootstrapped is rolled back before its first snapshot. A changed user must stay changed.",
        "Releases before 3.9, earlier patch releases, a first start with mixed releases, lost logs, and a rollback of a higher \
         metadata.version.",
    ),
    (
        Part::Controls,
        "Controls that must fail",
        "Each control is one of the tests with one defect, and a static quorum. It must violate an invariant.",
        "Any other defect. A control says nothing if its test fails without the defect too.",
    ),
];

const SCOPE: &str = "Every run is a simulation of three controllers with one log directory each, and checks all invariants. No real \
    Kafka runs, and there are no brokers and no changes of the voters. A test stops at its first run that fails.";

/// `accept_flag` is `--accept` as printed commands repeat it.
pub(super) fn summary(
    (release, accept_flag): (Release, &str),
    rows: &[Row<'_>],
    batch: &Batch,
    unused: &[String],
) -> Summary {
    let (controls, tests): (Vec<&Row<'_>>, Vec<&Row<'_>>) =
        rows.iter().partition(|row| row.case.part == Part::Controls);
    let with = |rows: &[&Row<'_>], conclusion| {
        rows.iter()
            .filter(|row| row.verdict().conclusion() == conclusion)
            .count()
    };
    let text = format!(
        "test plan of KIP-1170 for {release}: {} of {} pass in {}, and {} of {} fail as they must{}",
        with(&tests, Conclusion::Success),
        counted(tests.len() as u64, "test"),
        counted(batch.results().total(), "run"),
        with(&controls, Conclusion::Success),
        counted(controls.len() as u64, "control"),
        describe_unused(unused).map_or(String::new(), |text| format!("; {text}"))
    );
    let mut summary = headline(batch, text)
        .with(Block::text(SCOPE))
        .with_all(acceptance_steps(&batch.known_bugs()));
    let name = shell::path(release.name());
    for (part, heading, covered, not_covered) in PARTS {
        let rows: Vec<&Row<'_>> = rows.iter().filter(|row| row.case.part == part).collect();
        let section = Summary::section(heading);
        if rows.is_empty() {
            summary.push(section.with(Block::text("Not run, because --only leaves it out.")));
            continue;
        }
        let last = if part == Part::Controls {
            "violates"
        } else {
            "bootstrap records from"
        };
        let table = Table::new(
            ["", "test", "runs", "result", last],
            rows.iter().map(|row| cells(row)),
        );
        let first_failure = rows
            .iter()
            .filter(|_| part != Part::Controls)
            .find_map(|row| {
                let (file, mut failure) = (row.case.file_name(), row.failure.clone()?);
                let search = match row.case.search {
                    Search::Seeds => format!("run plan/{file} --seeds 1..={SEEDS}"),
                    Search::CrashPoints => format!("sweep plan/{file} --only crashes"),
                };
                failure.headline = format!(
                    "{} (test {}, the first that fails here)",
                    failure.headline, row.case.number
                );
                Some(failure.with(Block::lines([
                    format!("kraftsim test-plan --kafka {name} --write plan"),
                    format!("kraftsim {search}{accept_flag}"),
                ])))
            });
        let steps = [
            Block::step("Covered", covered),
            Block::step("Not covered", not_covered),
        ];
        summary.push(section.with_all(steps).with(table).with_all(first_failure));
    }
    summary
}

fn cells(row: &Row<'_>) -> [Cell; 5] {
    let count = row.batch.results().total();
    let is_control = row.case.part == Part::Controls;
    let bugs = join(row.batch.known_bugs().iter().map(|(name, _)| name), ", ");
    let result = match (row.verdict().conclusion(), is_control) {
        (Conclusion::Incomplete, _) => Cell::new(Tone::Warning, "incomplete"),
        (Conclusion::Success, true) => "fails, as it must".into(),
        (_, true) => Cell::new(Tone::Bad, "violates no invariant, so there is no verdict"),
        (Conclusion::Success, false) if bugs.is_empty() => "passed".into(),
        (Conclusion::Success, false) => Cell::new(Tone::Warning, format!("accepted bug: {bugs}")),
        (Conclusion::NoVerdict, false) => Cell::new(Tone::Bad, "no verdict"),
        (Conclusion::Failure, false) => {
            let mut names = Vec::from_iter(row.violated());
            if !bugs.is_empty() {
                names.push(bugs);
            }
            if names.is_empty() {
                Cell::new(Tone::Bad, "failed: a line of the scenario")
            } else {
                Cell::new(Tone::Bad, format!("failed: {}", names.join(", ")))
            }
        }
    };
    let noun = match row.case.search {
        Search::Seeds => "seed",
        Search::CrashPoints => "crash point",
    };
    let runs = match counted(row.planned, noun) {
        all if count == row.planned => all,
        all => format!("{count} of {all}"),
    };
    let last = if is_control {
        join(row.violated(), ", ")
    } else {
        join(&row.sources, ", ")
    };
    [
        row.case.number.to_string().into(),
        row.case.title.clone().into(),
        runs.into(),
        result,
        last.into(),
    ]
}

pub(super) fn document(release: Release, rows: &[Row<'_>], unused: &[String]) -> Value {
    let tests = rows.iter().map(|row| {
        let test = json!({
            "number": row.case.number,
            "part": row.case.part,
            "title": row.case.title,
            "runs": row.batch.results().total(),
            "violated": row.violated(),
            "bootstrap_sources": row.sources,
        });
        joined([test, json!(BatchDocument::of(&row.verdict()))])
    });
    let tests: Value = tests.collect();
    json!({ "release": release.name(), "tests": tests, "rules_not_consulted": unused })
}
