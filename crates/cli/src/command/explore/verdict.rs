//! Describes the distinct failures of a campaign, and the known bugs that it has accepted.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use campaign::{Counts, FailureGroup, Summary, ViolationRecord};
use determinism::Time;
use engine::describe::counted;
use invariants::LoggedFault;
use releases::{Severity, harm};
use serde::Serialize;
use summary::{Block, Cell, Table, Tone};
use upgrade::Hazard;

use super::arguments::ExploreArgs;
use super::comparison;
use super::path_failures::NO_INVARIANT;
use crate::output::join;
use crate::problems::{Problem, impact};

/// Without `--verbose`, this many failures are described in full, and the others get a row of a table.
const MAX_PROBLEMS: usize = 3;
/// A table has this many rows of bugs that lose no data.
const MAX_ROWS: usize = 5;
/// The rest of a longer message needs `--verbose`.
const MAX_EVENT_BYTES: usize = 190;

/// What a failure with this id means in Kafka's terms.
pub(super) fn meaning(id: &str) -> &'static str {
    match id {
        LoggedFault::ID => "Kafka logs a fault",
        NO_INVARIANT => "an upgrade does not end as it should",
        _ => impact(id).1,
    }
}

/// The seeds that fail in the same way.
pub(super) struct Failure {
    pub(super) problem: Problem,
    /// The id of its first violation, which need not be that of an invariant.
    pub(super) id: String,
    pub(super) seeds: u64,
    /// The index of its run in the report.
    pub(super) run: Option<usize>,
    /// Replaces "known bug" or "by design" in its label.
    pub(super) origin: Option<&'static str>,
}

impl Failure {
    /// A failure that `first` begins. The caller adds the command that repeats it.
    pub(super) fn new(
        (args, summary): (&ExploreArgs, &Summary),
        first: &ViolationRecord,
        seeds: u64,
    ) -> Self {
        let node = first.node.map(|node| format!(" on node {node}"));
        let (at, what) = (
            Time::from_micros(first.at_us),
            invariants::standard_wording(&first.what),
        );
        let is_invariant = ![LoggedFault::ID, NO_INVARIANT].contains(&&*first.id);
        let injected = args.override_args().injected_bugs();
        let is_injected = first
            .known_bugs
            .iter()
            .any(|name| injected.contains(&name.as_str()));
        let likely = comparison::describe_likely_causes(&first.likely_causes);
        let (origin, explanation) = if comparison::is_consequence(summary, &first.signature) {
            (
                Some("consequence"),
                Some("seen only after an introduced failure".to_owned()),
            )
        } else if args.baseline.is_some() {
            let likely = likely.map(|text| format!("; {text}")).unwrap_or_default();
            (
                Some("introduced"),
                Some(format!("the difference from the baseline{likely}")),
            )
        } else if args.has_jars() && first.known_bugs.is_empty() {
            let unknown = || "it may be a known bug, which --baseline would show".to_owned();
            (Some("on real nodes"), Some(likely.unwrap_or_else(unknown)))
        } else {
            let documented = first
                .exit
                .as_deref()
                .and_then(invariants::documented_exit_named);
            (
                is_injected.then_some("injected bug"),
                documented
                    .filter(|_| first.known_bugs.is_empty())
                    .map(str::to_owned),
            )
        };
        let event = format!("After {at}{}: {what}", node.unwrap_or_default());
        // Stored messages keep their wording, which can quote whole records.
        let start = (event.len() > MAX_EVENT_BYTES)
            .then(|| &event[..event.floor_char_boundary(MAX_EVENT_BYTES)]);
        let start = start.map(|text| text.rsplit_once(' ').map_or(text, |(words, _)| words));
        let problem = Problem {
            event: start.map_or_else(|| event.clone(), |words| format!("{words} […]")),
            blocks: Vec::from_iter(
                start.map(|_| Block::details("whole messages", [Block::text(&event)])),
            ),
            invariants: Vec::from_iter(is_invariant.then(|| first.id.clone())),
            causes: first.known_bugs.clone(),
            explanation,
            ..Problem::default()
        };
        Failure {
            problem,
            id: first.id.clone(),
            seeds,
            run: None,
            origin,
        }
    }

    /// The failure of a group of violations, with the evidence of a comparison. `repeat` says how to see it again.
    pub(super) fn of_group(
        (args, summary): (&ExploreArgs, &Summary),
        group: &FailureGroup<'_>,
        repeat: Vec<Block>,
    ) -> Self {
        let mut failure = Failure::new((args, summary), &group.failures[0].violation, group.seeds);
        let Problem {
            invariants, blocks, ..
        } = &mut failure.problem;
        blocks.extend(repeat);
        for record in group.failures.iter().map(|member| &member.violation) {
            if !invariants.contains(&record.id) && !record.is_logged_fault() {
                invariants.push(record.id.clone());
            }
            let evidence = comparison::evidence(args, summary, &record.signature);
            blocks.extend(evidence.filter(|block| !blocks.contains(block)));
        }
        failure
    }

    /// Whether a known bug of the releases explains it.
    pub(super) fn is_known(&self) -> bool {
        self.origin.is_none() && !self.problem.causes.is_empty()
    }

    fn block(&self) -> Block {
        let mut section = self.problem.summary();
        if let Some(origin) = self.origin {
            section.label = format!("{origin}, {} severity", self.problem.severity());
        }
        section.headline = format!("{}, in {}", meaning(&self.id), counted(self.seeds, "seed"));
        section.run = self.run;
        section.into()
    }

    fn row(&self) -> Row {
        let causes = &self.problem.causes;
        let harms = causes.iter().filter_map(|name| harm(name));
        let worst = harms.max_by_key(|harm| harm.severity);
        let origin = self.origin.unwrap_or("no known bug");
        Row {
            name: if causes.is_empty() {
                self.id.clone()
            } else {
                join(causes, ", ")
            },
            severity: self.problem.severity(),
            text: worst.map_or_else(
                || crate::problems::sentence(&format!("{} ({origin})", meaning(&self.id))),
                |harm| harm.sentence.to_owned(),
            ),
            run: self.run,
        }
    }
}

/// Describes the failures: the new ones before those of known bugs, and each kind by severity. Returns the causes that it has named too.
/// A failure that does not fit gets no row if `is_listed_later` holds for all its causes.
pub(super) fn failure_blocks(
    mut failures: Vec<Failure>,
    is_listed_later: impl Fn(&str) -> bool,
) -> (Vec<Block>, Vec<String>) {
    failures.sort_by_key(|failure| {
        (
            failure.is_known(),
            failure.problem.rank(),
            Reverse(failure.seeds),
        )
    });
    let (first, rest) = failures.split_at(failures.len().min(MAX_PROBLEMS));
    let needs_row = |failure: &&Failure| {
        !failure.is_known()
            || !failure
                .problem
                .causes
                .iter()
                .all(|name| is_listed_later(name))
    };
    let rows: Vec<&Failure> = rest.iter().filter(needs_row).collect();
    let named = first
        .iter()
        .chain(rows.iter().copied())
        .flat_map(|failure| failure.problem.causes.clone())
        .collect();
    let heading = counted(rows.len() as u64, "more failure");
    let table = table(rows.into_iter().map(Failure::row).collect());
    let mut blocks: Vec<Block> = first.iter().map(Failure::block).collect();
    blocks.push(summary::Summary::section(heading).with_all(table).into());
    blocks.push(Block::details(
        "the other failures in full",
        rest.iter().map(Failure::block),
    ));
    (blocks, named)
}

/// One line about a failure or a known bug.
pub(super) struct Row {
    pub(super) name: String,
    pub(super) severity: Severity,
    pub(super) text: String,
    pub(super) run: Option<usize>,
}

impl Row {
    pub(super) fn name_cell(&self) -> Cell {
        self.run
            .into_iter()
            .fold(Cell::from(&self.name), Cell::opening)
    }
}

/// The rows in their order. Once the table is full, those that lose no data are only named.
fn table(rows: Vec<Row>) -> Vec<Block> {
    let rows = rows.into_iter().enumerate();
    let (shown, rest): (Vec<_>, Vec<_>) =
        rows.partition(|(at, row)| *at < MAX_ROWS || row.severity >= Severity::High);
    let cells = shown.iter().map(|(_, row)| {
        [
            row.name_cell(),
            row.severity.name().into(),
            Cell::from(&row.text),
        ]
    });
    let names = join(rest.iter().map(|(_, row)| &row.name), "; ");
    let table = (!shown.is_empty()).then(|| Table::of_rows(cells).into());
    table
        .into_iter()
        .chain((!rest.is_empty()).then(|| Block::text(format!("Also: {names}"))))
        .collect()
}

/// A known bug, or the signature of a failure on jars, that some seeds have hit.
pub(super) struct Hit {
    pub(super) name: String,
    pub(super) seeds: u64,
    /// The command that runs the first of these seeds.
    pub(super) command: String,
    pub(super) run: Option<usize>,
}

impl Hit {
    /// A signature has no recorded harm, so the invariant at its beginning decides.
    pub(super) fn row(&self) -> Row {
        let id = self.name.split('/').next().unwrap_or_default();
        let (severity, text) = harm(&self.name).map_or_else(
            || (impact(id).0, crate::problems::sentence(meaning(id))),
            |harm| (harm.severity, harm.sentence.to_owned()),
        );
        Row {
            name: self.name.clone(),
            severity,
            text,
            run: self.run,
        }
    }

    /// What the bug does, what to do about it, and how to see it.
    pub(super) fn summary(&self, status: &str) -> summary::Summary {
        let (row, hazard) = (self.row(), Hazard::named(&self.name));
        let headline = format!("{}, in {}", self.name, counted(self.seeds, "seed"));
        let mut section = summary::Summary::new(
            Tone::Warning,
            format!("{status}, {} severity", row.severity),
            headline,
        );
        section.run = self.run;
        section.push(Block::text(row.text));
        section.extend(hazard.map(|hazard| {
            Block::step("workaround", hazard.workaround.unwrap_or("None is known."))
        }));
        section.push(Block::command("repeat", &self.command));
        section.extend(
            hazard
                .map(|hazard| Block::command("more", format!("kraftsim explain {}", hazard.name))),
        );
        section
    }
}

/// Describes the accepted bugs, the most severe first. Unless a failure needs the space, the first one is described in full.
pub(super) fn accepted_blocks(mut hits: Vec<Hit>, failed_seeds: u64) -> Vec<Block> {
    const STATUS: &str = "accepted bug";
    hits.sort_by_cached_key(|hit| Reverse((hit.row().severity, hit.seeds)));
    let (first, rest) = hits.split_at(hits.len().min(usize::from(failed_seeds == 0)));
    let heading = counted(
        rest.len() as u64,
        if first.is_empty() {
            STATUS
        } else {
            "more accepted bug"
        },
    );
    let table = table(rest.iter().map(Hit::row).collect());
    let mut blocks: Vec<Block> = first.iter().map(|hit| hit.summary(STATUS).into()).collect();
    blocks.push(summary::Summary::section(heading).with_all(table).into());
    blocks.push(Block::details(
        "each accepted bug in full",
        rest.iter().map(|hit| hit.summary(STATUS)),
    ));
    blocks
}

#[derive(Serialize)]
pub(super) struct SeedCount {
    seeds: u64,
    first_seed: u64,
}

/// Like [`document`], for either the exemptions or the other skips.
pub(super) fn skips(counts: &Counts<String>, are_exemptions: bool) -> BTreeMap<String, SeedCount> {
    let is_exemption = |name: &str| {
        let mut skips = invariants::Skip::ALL.iter();
        skips.any(|skip| skip.name() == name && skip.is_exemption())
    };
    let mut skips = document(counts);
    skips.retain(|name, _| is_exemption(name) == are_exemptions);
    skips
}

pub(super) fn document(counts: &Counts<String>) -> BTreeMap<String, SeedCount> {
    let entries = counts.iter().map(|(name, count)| {
        let (seeds, first_seed) = (count.times, count.first_seed);
        (name.clone(), SeedCount { seeds, first_seed })
    });
    entries.collect()
}
