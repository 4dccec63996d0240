//! The summary of `kraftsim run`, for the terminal and for the HTML report.

use campaign::ResultCounts;
use engine::describe::{counted, nodes};
use engine::judge::{Batch, Checks, KnownBugsHit, RunResult, stop_warnings};
use itertools::{Itertools as _, join};
use output::{Block, Cell, Summary, Table, Tone, whole};
use terminal::Exit;

use super::findings::{self, Finding, bootstrap_loss, has_only_overruled_levels};
use super::kip_states::KipStates;
use super::likeness::Likeness;
use super::measurements;
use super::notes::{real_node_notes, seed_outcomes, warnings};
use super::release_notes;
use super::report::{Change, RunReport, all_runs, hash};
use crate::command::{checks, outcomes};
use crate::printing::nonzero;
use crate::problems::{ClusterState, acceptance_steps, impact, known_bug_steps, sentence};
use crate::verdict::junit::Case;
use crate::verdict::{exit_status, headline, qualify};

/// The number of problems that are shown without `--verbose`. All violations of a single scenario are shown.
const MAX_PROBLEMS: usize = 3;
/// With more scenarios, the table leaves out those about which there is nothing to say.
const MAX_ROWS: usize = 30;

/// All that the command has found.
pub(super) struct Answer<'a> {
    pub(super) reports: &'a [RunReport],
    pub(super) unreadable_count: usize,
    /// The scenarios that have no report because of Ctrl-C.
    pub(super) unfinished_count: usize,
    pub(super) unused_rules: &'a [String],
    pub(super) batch: &'a Batch,
}

impl Answer<'_> {
    pub(super) fn summary(&self) -> Summary {
        let reports = self.reports;
        let runs = all_runs(reports);
        let index = |run: &RunReport| runs.iter().position(|other| std::ptr::eq(*other, run));
        let findings: Vec<Vec<Finding>> = reports
            .iter()
            .map(|report| findings::of(report, index))
            .collect();
        let is_quiet = findings.iter().all(Vec::is_empty);
        let states = KipStates::of(reports).filter(|_| is_quiet);
        let rows: Vec<_> = reports
            .iter()
            .zip(&findings)
            .map(|(report, findings)| row(report, findings, index(report)))
            .collect();
        let mut all = Vec::new();
        for (report, findings) in reports.iter().zip(findings) {
            for mut finding in findings {
                if reports.len() > 1 {
                    let name = whole(&report.source.name);
                    finding.summary.headline = format!("{name}: {}", finding.summary.headline);
                }
                all.push(finding);
            }
        }
        all.sort_by_key(|finding| finding.rank);
        let mut summary = self.headline(all.first(), states.as_ref());
        if reports.len() == 1 && !all.is_empty() {
            continue_headline(&mut summary, all.remove(0));
        }
        let (mut count, mut further) = (usize::from(reports.len() == 1), Vec::new());
        for finding in all {
            count += 1;
            if count <= MAX_PROBLEMS || reports.len() == 1 && finding.is_violation {
                summary.push(finding.summary);
            } else {
                further.push(finding.summary);
            }
        }
        let mut checks = Checks::default();
        for report in reports {
            checks.merge(report.checks());
        }
        summary.extend(acceptance(reports, &self.batch.known_bugs()));
        summary.extend(reports.iter().flat_map(warnings));
        for report in reports {
            let mut observed = crate::command::observe::section(&report.observed(), "seed");
            if reports.len() > 1 {
                observed.headline =
                    format!("{} of {}", observed.headline, whole(&report.source.name));
            }
            summary.push(observed);
            summary.extend(seed_outcomes(report, index));
        }
        summary.extend(states.iter().flat_map(KipStates::blocks));
        if let [report] = reports {
            if is_quiet && states.is_none() {
                summary.extend(release_notes::of_expected_violations(report));
                summary.extend(bootstrap_loss(report, &report.outcome.bootstrap));
            }
            summary.extend(measurements::blocks(report));
        } else if states.is_none() && !reports.is_empty() {
            summary.push(table(reports, rows));
            add_details(&mut summary, reports);
        }
        summary.push(Block::details(
            counted(further.len() as u64, "more problem"),
            further,
        ));
        summary.extend(real_node_notes(reports));
        summary.push(Block::note(self.totals()));
        // The stopped checks are among the warnings.
        summary.extend(checks::skip_blocks(&checks).last());
        summary
    }

    fn headline(&self, worst: Option<&Finding>, states: Option<&KipStates<'_>>) -> Summary {
        let reports = self.reports;
        let mut parts = match (reports, states.and_then(KipStates::losses)) {
            ([], _) => Vec::new(),
            (_, Some(losses)) => vec![losses],
            ([report], _) => vec![single_headline(report, worst)],
            _ => {
                // Only violations have a severity.
                let worst = worst
                    .filter(|finding| finding.is_violation)
                    .map(|finding| format!("the worst: {}", finding.gist));
                std::iter::once(counts(reports)).chain(worst).collect()
            }
        };
        let dead = reports
            .iter()
            .filter(|report| outage(report).is_some())
            .count();
        if reports.len() > 1 && dead > 0 && states.is_none() && self.exit() == Exit::Success {
            parts.push(format!("no controller is active at the end of {dead}"));
        }
        if self.unreadable_count > 0 {
            let scenarios = counted(self.unreadable_count as u64, "scenario");
            parts.push(format!("{scenarios} cannot run"));
        }
        if self.unfinished_count > 0 {
            let finished = reports.len() + self.unreadable_count;
            let all = counted((finished + self.unfinished_count) as u64, "scenario");
            parts.insert(0, format!("interrupted after {finished} of {all}"));
        }
        // A rule set without effect is named as a whole.
        if (reports.iter()).all(|report| report.outcome.judgement.unused_changes.is_empty()) {
            parts.extend(outcomes::describe_unused(self.unused_rules));
        }
        let warning_count: usize = reports.iter().map(RunReport::warning_count).sum();
        parts.extend((warning_count > 0).then(|| counted(warning_count as u64, "warning")));
        let mut summary = headline(self.batch, parts.join("; "));
        if self.exit() == Exit::BadInput {
            (summary.tone, summary.label) = (Tone::Bad, "no verdict".to_owned());
        }
        if let [report] = reports {
            mark_outage(&mut summary, report);
        }
        Likeness::mark(
            &mut summary,
            reports.iter().flat_map(|report| &report.likeness),
        );
        summary
    }

    pub(super) fn exit(&self) -> Exit {
        exit_status(self.batch).max(Exit::bad_input_if(self.unreadable_count as u64))
    }

    /// One test case for each scenario.
    pub(super) fn cases(&self) -> Vec<Case> {
        let case = |report: &RunReport| {
            let (batch, findings) = (report.batch(), findings::of(report, |_| None));
            let summary = headline(&batch, single_headline(report, findings.first()));
            Case {
                name: report.source.name.clone(),
                exit: Some(exit_status(&batch)),
                summary: summary.with_all(findings.into_iter().map(|finding| finding.summary)),
            }
        };
        self.reports.iter().map(case).collect()
    }

    fn totals(&self) -> String {
        let reports = self.reports;
        let events = counted(
            reports.iter().map(|report| report.outcome.events).sum(),
            "event",
        );
        let totals = format!("{events}, hash {:016x}", hash(reports));
        let mut seeds = ResultCounts::default();
        for seed_runs in reports.iter().flat_map(|report| &report.seed_runs) {
            seeds.merge(seed_runs.batch.results());
        }
        if seeds.total() == 0 {
            return totals;
        }
        format!(
            "{totals}; with {}: {seeds}",
            counted(seeds.total(), "other seed")
        )
    }
}

/// Adds the times and the titles of several scenarios.
fn add_details(summary: &mut Summary, reports: &[RunReport]) {
    let times = reports.iter().map(|report| {
        Summary::section(whole(&report.source.name)).with_all(measurements::blocks(report))
    });
    summary.push(Block::details("the times of the seeds", times));
    let titles = reports.iter().map(|report| {
        [
            whole(&report.source.name),
            report.outcome.title.clone().unwrap_or_default(),
        ]
    });
    summary.push(Block::details(
        "all scenarios with their titles",
        [Table::of_rows(titles)],
    ));
}

/// How to accept the known bugs, and whether that is enough.
fn acceptance(reports: &[RunReport], bugs: &KnownBugsHit) -> Vec<Block> {
    let mut steps = acceptance_steps(bugs);
    let has_failed_line = |report: &RunReport| {
        !report.outcome.failures.is_empty() && report.known_bugs().iter().next().is_some()
    };
    if !steps.is_empty() && reports.iter().any(has_failed_line) {
        steps.push(Block::step(
            "",
            "A line that fails still fails the scenario.",
        ));
    }
    steps
}

fn counts(reports: &[RunReport]) -> String {
    let (mut own, mut shared, mut unfinished) = (ResultCounts::default(), 0, 0);
    for report in reports {
        if exit_status(&report.batch()) == Exit::Interrupted {
            unfinished += 1;
        } else if report.change == Some(Change::Shared) {
            shared += 1;
        } else {
            own.add(report.result(), 1);
        }
    }
    let mut parts = vec![own.to_string()];
    parts.extend(nonzero([
        (shared, "shared with the baseline"),
        (unfinished, "interrupted"),
    ]));
    format!(
        "of {}, {}",
        counted(reports.len() as u64, "scenario"),
        parts.join(", ")
    )
}

/// Puts the worst problem of a single scenario directly below the headline, without what the headline says already.
fn continue_headline(summary: &mut Summary, finding: Finding) {
    let mut problem = finding.summary;
    if let [name] = &finding.causes[..] {
        let cause = known_bug_steps(name).next();
        if let Some(block) = problem
            .blocks
            .iter_mut()
            .find(|block| cause.as_ref() == Some(&**block))
        {
            *block = Block::step("cause", name);
        }
    }
    summary.run = problem.run;
    summary.extend((!finding.is_violation).then(|| Block::text(sentence(&problem.headline))));
    summary.extend(problem.blocks);
}

fn single_headline(report: &RunReport, worst: Option<&Finding>) -> String {
    let mut parts = Vec::from_iter(worst.map(|finding| {
        if finding.is_violation {
            format!("{} ({} severity)", finding.gist, finding.rank.1.0)
        } else {
            finding.gist.clone()
        }
    }));
    let is_clean = parts.is_empty() && report.result() == RunResult::Passed;
    let unused = &report.outcome.judgement.unused_changes;
    if !unused.is_empty() {
        parts.push(format!("{} changed no run", unused.join(" and ")));
    } else if report.result() == RunResult::NoVerdict {
        parts.push("not every invariant was checked to the end".to_owned());
    }
    parts.extend(remarks(report, parts.is_empty()));
    if is_clean && stop_warnings(&report.checks()).next().is_some() {
        parts.push("all expectations and the invariants that were checked hold".to_owned());
    } else if is_clean {
        let seeds = report
            .seed_runs
            .as_ref()
            .map_or_default(|seeds| format!(" in {}", counted(seeds.run_count, "seed")));
        parts.push(format!("all expectations and invariants hold{seeds}"));
    }
    format!("{}: {}", whole(&report.source.name), parts.join("; "))
}

/// What the result of a scenario and its findings do not say. Without `is_quiet`, the findings have the reader's attention.
fn remarks(report: &RunReport, is_quiet: bool) -> Vec<String> {
    let mut parts = Vec::new();
    if is_quiet {
        let judgement = &report.outcome.judgement;
        let expected = judgement
            .violations()
            .filter(|entry| judgement.result_of(entry) == RunResult::AsExpected);
        let loss = bootstrap_loss(report, &report.outcome.bootstrap).map(|_| {
            if has_only_overruled_levels(report) {
                "the controllers were formatted differently, and the feature levels of the first leader count"
            } else {
                impact("BOOT-4").1
            }
        });
        let impacts = expected.map(|entry| impact(entry.violation.id).1);
        parts.extend(impacts.chain(loss).unique());
    }
    parts.extend(report.change.map(|change| match change {
        Change::Introduced => "introduced: the baseline does not have this failure",
        Change::Fixed => "fixed: only the baseline fails",
        Change::Shared => "shared: the baseline fails too",
    }));
    let is_model = !report.jar_releases().is_empty() && !report.has_real_node();
    parts.extend(
        report
            .has_denied_warnings()
            .then_some("it fails because of --deny-warnings"),
    );
    parts.extend(is_model.then_some("only the model has run"));
    let outage = outage(report).filter(|_| is_quiet);
    parts.into_iter().map(str::to_owned).chain(outage).collect()
}

/// A dead cluster can fulfil all expectations, but must not read as a plain success.
fn mark_outage(verdict: &mut Summary, report: &RunReport) {
    if outage(report).is_some() {
        qualify(verdict, ", no active controller");
    }
}

/// Says why the cluster is dead; `None` if a controller is active at the end.
fn outage(report: &RunReport) -> Option<String> {
    let state = ClusterState::after(&report.scenario, &report.outcome.journal);
    let (up, down) = (
        Vec::from_iter(state.up),
        state.down.into_keys().collect::<Vec<_>>(),
    );
    let reason = match (&up[..], &down[..]) {
        ([], []) => return Some("no node is started".to_owned()),
        (_, []) => format!("no leader has taken over with {} running", nodes(&up)),
        _ => format!("it ends with {} down", nodes(&down)),
    };
    state.active.is_empty().then_some(reason)
}

/// The cells `result` and `what happened` of a scenario.
fn row(report: &RunReport, findings: &[Finding], run: Option<usize>) -> [Cell; 2] {
    let mut verdict = headline(&report.batch(), "");
    mark_outage(&mut verdict, report);
    Likeness::mark(&mut verdict, &report.likeness);
    let mut result = Cell::new(verdict.tone, whole(verdict.label));
    result.run = run;
    let shown = findings
        .iter()
        .enumerate()
        .filter(|(at, finding)| *at == 0 || finding.is_violation);
    let gists = shown.map(|(_, finding)| match &finding.causes[..] {
        [] => finding.gist.clone(),
        causes => format!("{} ({})", finding.gist, join(causes, ", ")),
    });
    [
        result,
        join(gists.chain(remarks(report, findings.is_empty())), "; ").into(),
    ]
}

fn table(reports: &[RunReport], rows: Vec<[Cell; 2]>) -> Table {
    let first = &reports[0].source.name;
    let mut folders = first.rmatch_indices('/').map(|(at, _)| &first[..=at]);
    let is_common = |folder: &&str| {
        reports
            .iter()
            .all(|report| report.source.name.starts_with(folder))
    };
    let folder = folders.find(is_common).unwrap_or_default();
    let mut rows: Vec<_> = reports.iter().zip(rows).collect();
    rows.retain(|(_, [_, event])| reports.len() <= MAX_ROWS || !event.text.is_empty());
    rows.sort_by_cached_key(|(report, _)| {
        std::cmp::Reverse((report.batch().conclusion(), report.result()))
    });
    let has_events = rows.iter().any(|(_, [_, event])| !event.text.is_empty());
    let rows = rows.into_iter().map(|(report, [result, event])| {
        let name = &report.source.name[folder.len()..];
        [
            whole(name.strip_suffix(".scenario").unwrap_or(name)).into(),
            result,
            event,
        ]
    });
    let scenario = match folder {
        "" => "scenario".to_owned(),
        folder => format!("scenario in {}", whole(folder)),
    };
    let event = if has_events { "what happened" } else { "" };
    Table::new([scenario.as_str(), "result", event], rows)
}
