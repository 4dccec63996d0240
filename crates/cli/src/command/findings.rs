//! What `sweep` and `exhaust` say about their runs: each distinct problem once, with the faults that trigger it.

mod finding;

use engine::describe::counted;
use engine::judge::{Batch, CheckResult, Checks, Status};
use itertools::join;
use output::{Block, Summary, Table, whole};

pub(super) use self::finding::Finding;
use super::checks::skip_blocks;
use super::outcomes::{self, Row};
use crate::problems::{acceptance_steps, impact, sentence};
use crate::verdict::{headline, qualify};

/// The number of problems that are described in full without `--verbose`.
const MAX_DESCRIBED: usize = 3;

/// The first run that has a problem.
pub(super) struct Trigger {
    /// The added faults, in words.
    pub(super) faults: Vec<String>,
    pub(super) repeat_command: String,
    /// Why a line fails in this run, if that is known.
    pub(super) diagnosis: Vec<Block>,
}

struct Entry {
    finding: Finding,
    trigger: Trigger,
    count: u64,
}

/// The distinct problems of a search, the most severe first.
#[derive(Default)]
pub(super) struct Findings(Vec<Entry>);

impl Findings {
    /// Adds the findings of `count` runs. Add the run without faults first, so that no fault is blamed for its problems.
    /// `examine` is called for each finding that is new.
    pub(super) fn add(
        &mut self,
        new: Vec<Finding>,
        count: u64,
        examine: impl Fn(&mut Finding) -> Trigger,
    ) {
        for mut finding in new {
            let mut known = self.0.iter_mut();
            match known.find(|entry| entry.finding.covers(&finding)) {
                Some(entry) => entry.count += count,
                None => self.0.push(Entry {
                    trigger: examine(&mut finding),
                    finding,
                    count,
                }),
            }
        }
        self.0.sort_by_key(|entry| entry.finding.rank());
    }

    /// Whether the run without faults fails.
    pub(super) fn fails_without_fault(&self) -> bool {
        let mut entries = self.0.iter();
        entries.any(|entry| entry.finding.is_failure() && entry.trigger.faults.is_empty())
    }

    /// The most severe problem, and the command that repeats it.
    pub(super) fn worst(&self, noun: &str) -> Option<(Summary, String)> {
        let entry = self.0.first()?;
        Some((entry.summary(noun), entry.trigger.repeat_command.clone()))
    }

    /// `noun` is what the search calls a run. `report_run` finds the run of a trigger in the report.
    fn blocks(&self, noun: &str, report_run: &dyn Fn(&Trigger) -> Option<usize>) -> Vec<Block> {
        let mut all = self.0.iter().map(|entry| {
            let mut summary = entry.summary(noun);
            summary.run = report_run(&entry.trigger);
            summary
        });
        let mut blocks: Vec<Block> = all.by_ref().take(MAX_DESCRIBED).map(Block::from).collect();
        let rest: Vec<Summary> = all.collect();
        if !rest.is_empty() {
            let heading = counted(rest.len() as u64, "more problem");
            let line = |summary: &Summary| Block::step(&summary.label, &summary.headline);
            let list = Summary::section(&heading).with_all(rest.iter().map(line));
            blocks.extend([list.into(), Block::details(heading + " in full", rest)]);
        }
        blocks
    }
}

impl Entry {
    fn summary(&self, noun: &str) -> Summary {
        let faults = match &self.trigger.faults[..] {
            [] => "None is needed: the scenario does this by itself.".to_owned(),
            faults if self.count > 1 => {
                let runs = counted(self.count, noun);
                sentence(&format!("{} (first of {runs})", faults.join("; then ")))
            }
            faults => sentence(&faults.join("; then ")),
        };
        let repeat = Block::command("repeat", &self.trigger.repeat_command);
        let mut summary = self.finding.summary(&self.trigger.diagnosis, repeat);
        summary.blocks.insert(0, Block::step("fault", faults));
        summary
    }
}

/// The parts of the answer that all searches with faults have.
pub(super) struct Answer<'a> {
    pub(super) file: &'a str,
    /// What the search calls a run.
    pub(super) noun: &'static str,
    pub(super) batch: &'a Batch,
    pub(super) findings: &'a Findings,
    pub(super) checks: &'a Checks,
    pub(super) outcomes: &'a [Row],
    pub(super) unused_rules: &'a [String],
    /// The liveness property that the scenario leaves unmet even without a fault.
    pub(super) unmet_liveness: Option<&'static str>,
}

impl Answer<'_> {
    /// The headline, which is the file's name followed by `text`, and then the problems and warnings.
    pub(super) fn summary(
        &self,
        text: &str,
        report_run: &dyn Fn(&Trigger) -> Option<usize>,
    ) -> Summary {
        let warnings = self.warnings();
        let unused = outcomes::describe_unused(self.unused_rules);
        let unused = unused.map_or_default(|text| format!("; {text}"));
        let text = format!("{}{text}{unused}", whole(self.file));
        let mut summary = headline(self.batch, text);
        if !warnings.is_empty() {
            qualify(&mut summary, " with warnings");
        }
        summary
            .with_all(self.findings.blocks(self.noun, report_run))
            .with_all(warnings)
            .with_all(self.expected_violations())
            .with_all(acceptance_steps(&self.batch.known_bugs()))
            .with_all(skip_blocks(self.checks))
            .with_all(self.bootstrap())
    }

    fn warnings(&self) -> Vec<Block> {
        let changed = self.outcomes.iter().filter_map(|row| {
            let (parts, runs) = (
                row.outcome.describe_differences(),
                counted(row.count, self.noun),
            );
            (!parts.is_empty()).then(|| {
                format!(
                    "in {runs}, the bootstrap records are not as formatted; {}",
                    parts.join("; ")
                )
            })
        });
        let stuck = self.unmet_liveness.map(|id| {
            format!(
                "even without a fault, {} ({id}), so the recovery from a fault is not checked",
                impact(id).1
            )
        });
        changed.chain(stuck).map(Block::warning).collect()
    }

    fn expected_violations(&self) -> impl Iterator<Item = Block> {
        let results = self.checks.results().into_iter();
        results.filter_map(|(id, result)| match result {
            CheckResult::Violated {
                status: Status::Expected,
                ..
            } => Some(Block::text(format!(
                "As the scenario expects, {} ({id}). Another violation of {id} would go unnoticed.",
                impact(id).1
            ))),
            _ => None,
        })
    }

    /// The sources of the bootstrap records are shown if the faults decide between them.
    fn bootstrap(&self) -> Vec<Block> {
        let rows = self.outcomes;
        let mut sources = rows.iter().filter_map(|row| row.outcome.source);
        let first = sources.next();
        let varies = sources.any(|source| Some(source) != first);
        let cells = rows.iter().filter(|_| varies);
        let cells = cells.map(|row| [row.count.to_string(), row.outcome.to_string()]);
        let table = Table::new([format!("{}s", self.noun), "bootstrap".to_owned()], cells);
        let steps = rows.iter().flat_map(|row| {
            [
                Block::step(counted(row.count, self.noun), row.outcome.to_string()),
                Block::command("repeat", &row.repeat_command),
            ]
        });
        vec![table.into(), Block::details("the outcomes", steps)]
    }
}

/// `line 3`, or `lines 3, 5`.
pub(super) fn line_list(lines: &[usize]) -> String {
    let noun = if lines.len() == 1 { "line" } else { "lines" };
    format!("{noun} {}", join(lines, ", "))
}

/// Says that in `runs`, the `requests` got no response, and that the `unjudged` lines depend on them.
pub(super) fn lost_responses(runs: &str, requests: &[usize], unjudged: &[usize]) -> Option<Block> {
    let unjudged = match unjudged {
        [] => String::new(),
        lines => format!(" Not judged for that reason: {}.", line_list(lines)),
    };
    (!requests.is_empty()).then(|| {
        Block::text(format!(
            "In {runs}, a fault cost the response to {}. That is no failure, since Kafka promises nothing for such a request.{unjudged}",
            line_list(requests)
        ))
    })
}
