//! Describes the distinct failures of a campaign, and the known bugs that it has accepted.

use std::cmp::Reverse;

use campaign::{Change, FailureGroup, Summary, ViolationRecord};
use determinism::Time;
use engine::describe::counted;
use invariants::LoggedFault;
use itertools::join;
use output::{Block, Cell, Table, Tone};
use releases::{Severity, harm};

use super::arguments::ExploreArgs;
use super::comparison;
use super::meaning::{NO_INVARIANT, meaning};
use crate::problems::{ProblemDescription, impact, known_bug_steps, sentence};

/// Without `--verbose`, this many failures are described in full, and the others get a row of a table.
const MAX_PROBLEMS: usize = 2;
/// A table has this many rows of bugs that lose no data.
const MAX_ROWS: usize = 5;

/// The seeds that fail in the same way.
pub(super) struct Failure {
    pub(super) problem: ProblemDescription,
    /// The id of its first violation, which need not be that of an invariant.
    pub(super) id: String,
    pub(super) seeds: u64,
    /// The seed whose violation is described, and the time of that violation.
    pub(super) example: (u64, Time),
    /// The index of its run in the report.
    pub(super) run: Option<usize>,
    /// Replaces "known bug" or "by design" in its label.
    pub(super) origin: Option<&'static str>,
}

/// What replaces "known bug" in the label of a failure, and what explains it if no known bug does.
fn origin_of(
    args: &ExploreArgs,
    summary: &Summary,
    first: &ViolationRecord,
) -> (Option<&'static str>, Option<String>) {
    let likely = comparison::describe_likely_causes(&first.likely_causes);
    let injected = &args.overrides.injected_bugs;
    let is_injected = |name: &String| injected.contains(&name.as_str());
    let (origin, text) =
        if comparison::change_of(summary, &first.signature) == Some(Change::Consequence) {
            (Some("consequence"), "seen only after an introduced failure")
        } else if args.baseline.is_some() {
            (Some("introduced"), "the patch")
        } else if !first.known_bugs.is_empty() {
            let has_injected = first.known_bugs.iter().any(is_injected);
            return (has_injected.then_some("injected bug"), None);
        } else if args.has_jars() {
            let unknown = "it may be a known bug, which --baseline would show";
            (Some("on real nodes"), likely.as_deref().unwrap_or(unknown))
        } else {
            let documented = invariants::documented_exit_named(first.exit.as_deref().unwrap_or(""));
            return (None, documented.map(str::to_owned));
        };
    (origin, Some(text.to_owned()))
}

impl Failure {
    /// A failure that `first` begins. The caller adds the command that repeats it.
    pub(super) fn new(
        (args, summary): (&ExploreArgs, &Summary),
        first: &ViolationRecord,
        (seeds, example): (u64, u64),
    ) -> Self {
        let is_invariant = ![LoggedFault::ID, NO_INVARIANT].contains(&&*first.id);
        let (origin, explanation) = origin_of(args, summary, first);
        let problem = ProblemDescription {
            event: first.event(),
            is_by_design: origin.is_none() && explanation.is_some(),
            invariants: Vec::from_iter(is_invariant.then(|| first.id.clone())),
            causes: first.known_bugs.clone(),
            explanation,
            ..ProblemDescription::default()
        };
        Failure {
            problem,
            id: first.id.clone(),
            seeds,
            example: (example, Time::from_micros(first.at_us)),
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
        let mut failure = Failure::new(
            (args, summary),
            &group.failures[0].violation,
            (group.seeds, group.failures[0].earliest),
        );
        let ProblemDescription {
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
    fn is_known(&self) -> bool {
        self.origin.is_none() && !self.problem.causes.is_empty()
    }

    fn entry(&self) -> Entry {
        let (causes, severity) = (&self.problem.causes, self.problem.severity());
        let mut section = self.problem.summary();
        if let Some(origin) = self.origin {
            section.label = format!("{origin}, {severity} severity");
        }
        section.headline = format!("{}, in {}", meaning(&self.id), counted(self.seeds, "seed"));
        section.run = self.run;
        let harms = causes.iter().filter_map(|name| harm(name));
        let (name, text) = match harms.max_by_key(|harm| harm.severity) {
            Some(harm) => (join(causes, ", "), harm.sentence.to_owned()),
            None => (
                self.id.clone(),
                sentence(&format!(
                    "{} ({})",
                    meaning(&self.id),
                    self.origin.unwrap_or("no known bug")
                )),
            ),
        };
        Entry {
            name,
            severity,
            text,
            section,
        }
    }
}

/// Describes the failures: the new ones before those of known bugs, and each kind by severity. Returns the causes that it has named too.
/// A failure that does not fit is left to a later list if `is_listed_later` holds for all its causes.
pub(super) fn failure_blocks(
    mut failures: Vec<Failure>,
    is_listed_later: impl Fn(&String) -> bool,
    shows_all: bool,
    try_remedies: impl Fn(&mut Failure),
) -> (Vec<Block>, Vec<String>) {
    failures.sort_by_key(|failure| (failure.is_known(), failure.problem.rank()));
    let (mut entries, mut named, mut omitted) = (Vec::new(), Vec::new(), Vec::new());
    for mut failure in failures {
        if failure.is_known() && (shows_all || entries.len() < MAX_PROBLEMS) {
            try_remedies(&mut failure);
        }
        let is_listed = failure.is_known() && failure.problem.causes.iter().all(&is_listed_later);
        if entries.len() >= MAX_PROBLEMS && is_listed {
            omitted.push(failure.entry().section);
        } else {
            entries.push(failure.entry());
            named.extend(failure.problem.causes);
        }
    }
    let mut blocks = list(entries, MAX_PROBLEMS, "failure");
    blocks.push(Block::details("each failure in full", omitted));
    (blocks, named)
}

/// Describes the accepted bugs, the most severe first. Unless a failure needs the space, the first one is described in full.
pub(super) fn accepted_blocks(mut bugs: Vec<Entry>, failed_seeds: u64) -> Vec<Block> {
    bugs.sort_by_key(|bug| Reverse(bug.severity));
    list(bugs, usize::from(failed_seeds == 0), "accepted bug")
}

/// The first entries in full, and a table of the others. Once the table is full, those that lose no data are only named.
fn list(mut entries: Vec<Entry>, in_full: usize, noun: &str) -> Vec<Block> {
    let rest = entries.split_off(in_full.min(entries.len()));
    let losses = rest.iter().rposition(|row| row.severity >= Severity::High);
    let row_count = losses.map_or(0, |last| last + 1).max(MAX_ROWS);
    let (rows, others) = rest.split_at(row_count.min(rest.len()));
    let cells = |row: &Entry| [row.cell(), row.severity.name().into(), (&row.text).into()];
    let names = join(others.iter().map(|entry| &entry.name), "; ");
    let more = if in_full > 0 { "more " } else { "" };
    let table = output::Summary::section(counted(rest.len() as u64, &format!("{more}{noun}")))
        .with(Table::of_rows(rows.iter().map(cells)))
        .with_all((!others.is_empty()).then(|| Block::text(format!("Also: {names}"))));
    let rest = rest.into_iter().map(|entry| entry.section);
    let details = Block::details(format!("each {noun} in full"), rest);
    let first = entries.into_iter().map(|entry| entry.section.into());
    first.chain([table.into(), details]).collect()
}

/// A failure or a known bug, as a row of a table and as a section.
pub(super) struct Entry {
    name: String,
    severity: Severity,
    pub(super) text: String,
    pub(super) section: output::Summary,
}

impl Entry {
    /// A known bug, or the signature of a failure on jars, that some seeds have hit. `command` runs the first of them.
    pub(super) fn of_bug(status: &str, name: &str, seeds: u64, command: String) -> Self {
        // A signature has no recorded harm, so the invariant at its beginning decides.
        let (id, harm) = (name.split('/').next().unwrap_or(name), harm(name));
        let severity = harm.map_or(impact(id).0, |harm| harm.severity);
        let text = harm.map_or_else(|| sentence(meaning(id)), |harm| harm.sentence.to_owned());
        let label = format!("{status}, {severity} severity");
        let headline = format!("{name}, in {}", counted(seeds, "seed"));
        let section = output::Summary::new(Tone::Warning, label, headline)
            .with(Block::text(&text))
            .with_all(known_bug_steps(name).skip(1).filter(|_| harm.is_some()))
            .with(Block::command("repeat", command))
            .with_all(harm.map(|_| Block::command("more", format!("kraftsim explain {name}"))));
        Entry {
            name: name.to_owned(),
            severity,
            text,
            section,
        }
    }

    /// The name, which opens the run in a report.
    pub(super) fn cell(&self) -> Cell {
        let mut cell = Cell::from(&self.name);
        cell.run = self.section.run;
        cell
    }
}
