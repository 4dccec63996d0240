//! The summary of `kraftsim run`, for the terminal and for the HTML report.

use campaign::ResultCounts;
use engine::describe::{counted, nodes};
use engine::judge::{Checks, KnownBugsHit, RunResult, stop_warnings};
use scenario::Problem;
use summary::{Block, Cell, Summary, Table, Tone, whole};
use terminal::Exit;

use super::findings::{self, Finding, bootstrap_loss};
use super::insertion::FileLines;
use super::kip_states::KipStates;
use super::likeness::Likeness;
use super::measurements;
use super::release_notes;
use super::report::{Change, RunReport, RunStatus, SeedRuns, all_runs, hash};
use crate::accept::describe_results;
use crate::command::{checks, outcomes};
use crate::output::join;
use crate::problems::{
    ClusterState, acceptance_steps, headline, impact, known_bug_steps, sentence,
};

/// The number of problems that are shown without `--verbose`. All violations of a single scenario are shown.
const MAX_PROBLEMS: usize = 3;
/// With more scenarios, the table leaves out those about which there is nothing to say.
const MAX_ROWS: usize = 30;

/// All that the command has found.
pub(super) struct Answer<'a> {
    pub(super) reports: &'a [RunReport],
    pub(super) unreadable_count: usize,
    pub(super) unused_rules: &'a [String],
    pub(super) exit: Exit,
}

impl Answer<'_> {
    pub(super) fn summary(&self) -> Summary {
        let reports = self.reports;
        let runs = all_runs(reports);
        let index = |run: &RunReport| runs.iter().position(|other| std::ptr::eq(*other, run));
        let findings = reports.iter().map(|report| findings::of(report, index));
        let findings: Vec<Vec<Finding>> = findings.collect();
        let is_quiet = findings.iter().all(Vec::is_empty);
        let states = KipStates::of(reports).filter(|_| is_quiet);
        let rows = reports.iter().zip(&findings);
        let rows: Vec<_> = rows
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
        let (mut checks, mut bugs) = (Checks::default(), KnownBugsHit::default());
        for report in reports {
            checks.merge(report.checks());
            bugs.merge(&report.known_bugs());
        }
        summary.extend(acceptance(reports, &bugs));
        summary.extend(reports.iter().flat_map(warnings));
        for report in reports {
            summary.extend(seed_outcomes(report, index));
        }
        summary.extend(states.iter().flat_map(KipStates::blocks));
        if let [report] = reports {
            if is_quiet && states.is_none() {
                summary.extend(release_notes::of_expected_violations(report));
                summary.extend(bootstrap_loss(report, &report.outcome.bootstrap));
            }
            summary.extend(measurements::blocks(report));
        } else if states.is_none() {
            summary.push(table(reports, rows));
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
        let mut result = reports
            .iter()
            .map(RunReport::result)
            .max()
            .unwrap_or_default();
        let mut parts = match (reports, states.and_then(KipStates::losses)) {
            (_, Some(losses)) => {
                result = result.max(RunResult::AsExpected);
                vec![losses]
            }
            ([report], _) => vec![single_headline(report, worst)],
            _ => {
                // Only violations have a severity.
                let worst = worst.filter(|finding| finding.is_violation);
                let worst = worst.map(|finding| format!("the worst: {}", finding.gist));
                std::iter::once(counts(reports)).chain(worst).collect()
            }
        };
        let dead = reports
            .iter()
            .filter(|report| outage(report).is_some())
            .count();
        if reports.len() > 1 && dead > 0 && states.is_none() && self.exit == Exit::Success {
            parts.push(format!("no controller is active at the end of {dead}"));
        }
        if self.unreadable_count > 0 {
            parts.push(format!("{} more cannot run", self.unreadable_count));
        }
        parts.extend(outcomes::describe_unused(self.unused_rules));
        let warning_count: usize = reports.iter().map(RunReport::warning_count).sum();
        parts.extend((warning_count > 0).then(|| counted(warning_count as u64, "warning")));
        let mut summary = headline(result, self.exit, parts.join("; "));
        if let [report] = reports {
            mark_outage(&mut summary, report);
        }
        Likeness::mark(&mut summary, reports.iter().flat_map(|it| &it.likeness));
        summary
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
            seeds.merge(seed_runs.results);
        }
        if seeds.total() == 0 {
            return totals;
        }
        let results = describe_results(|result| seeds.count(result));
        format!(
            "{totals}; with {}: {results}",
            counted(seeds.total(), "other seed")
        )
    }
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

pub(super) fn warning_text(
    name: &str,
    (text, lines): (&str, &FileLines),
    warning: &Problem,
) -> String {
    // A warning about the whole run has no line.
    let place = (warning.span != (0..0)).then(|| lines.place(name, warning.position(text).line));
    format!(
        "{}: warning: {}",
        place.as_deref().unwrap_or(name),
        warning.message
    )
}

fn counts(reports: &[RunReport]) -> String {
    let is_finished =
        |report: &&RunReport| matches!(report.status(), RunStatus::Passed | RunStatus::Failed);
    let counts: ResultCounts = reports
        .iter()
        .filter(is_finished)
        .map(RunReport::result)
        .collect();
    let mut parts = vec![describe_results(|result| counts.count(result))];
    for (status, label) in [
        (RunStatus::Shared, "shared with the baseline"),
        (RunStatus::Interrupted, "interrupted"),
    ] {
        let count = status.count(reports);
        parts.extend((count > 0).then(|| format!("{count} {label}")));
    }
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
        let severity = finding
            .is_violation
            .then(|| format!(" ({} severity)", finding.rank.1.0));
        finding.gist.clone() + &severity.unwrap_or_default()
    }));
    let is_clean = parts.is_empty() && report.result() == RunResult::Passed;
    parts.extend(remarks(report, parts.is_empty()));
    if is_clean {
        let seeds = report.seed_runs.as_ref();
        let seeds = seeds.map(|seeds| format!(" in {}", counted(seeds.run_count, "seed")));
        parts.push(format!(
            "all expectations and invariants hold{}",
            seeds.unwrap_or_default()
        ));
    }
    format!("{}: {}", whole(&report.source.name), parts.join("; "))
}

/// What the result of a scenario and its findings do not say. Without `is_quiet`, the findings have the reader's attention.
fn remarks(report: &RunReport, is_quiet: bool) -> Vec<String> {
    let mut parts = Vec::new();
    if is_quiet {
        let judgement = &report.outcome.judgement;
        let expected = judgement.violations();
        let expected = expected.filter(|entry| judgement.result_of(entry) == RunResult::AsExpected);
        for meaning in expected.map(|entry| impact(entry.violation.id).1) {
            if !parts.contains(&meaning) {
                parts.push(meaning);
            }
        }
        let loss = impact("BOOT-4").1;
        if bootstrap_loss(report, &report.outcome.bootstrap).is_some() && !parts.contains(&loss) {
            parts.push(loss);
        }
    }
    parts.extend(report.change.map(|change| match change {
        Change::Introduced => "introduced: the baseline does not have this failure",
        Change::Fixed => "fixed: only the baseline fails",
        Change::Shared => "shared: the baseline fails too",
    }));
    let is_model = !report.jar_releases().is_empty() && !report.has_real_node();
    let conditions = [
        (
            report.has_denied_warnings(),
            "it fails because of --deny-warnings",
        ),
        (is_model, "only the model has run"),
    ];
    parts.extend(
        conditions
            .into_iter()
            .filter_map(|(holds, text)| holds.then_some(text)),
    );
    let outage = outage(report).filter(|_| is_quiet);
    parts.into_iter().map(str::to_owned).chain(outage).collect()
}

/// A dead cluster can fulfil all expectations, but must not read as a plain success.
fn mark_outage(verdict: &mut Summary, report: &RunReport) {
    if verdict.tone == Tone::Good && outage(report).is_some() {
        verdict.tone = Tone::Warning;
        verdict.label += ", no active controller";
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
    let exit = match report.status() {
        RunStatus::Failed => Exit::Failed,
        RunStatus::Interrupted => Exit::Interrupted,
        RunStatus::Passed | RunStatus::Shared => Exit::Success,
    };
    let mut verdict = headline(report.result(), exit, "");
    mark_outage(&mut verdict, report);
    Likeness::mark(&mut verdict, &report.likeness);
    let mut result = Cell::new(verdict.tone, whole(verdict.label));
    result.run = run;
    let shown = findings.iter().enumerate();
    let shown = shown.filter(|(at, finding)| *at == 0 || finding.is_violation);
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
    rows.sort_by_key(|(report, _)| {
        std::cmp::Reverse((report.status() == RunStatus::Failed, report.result()))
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

/// The warnings of a scenario, and those that occur only in its other seeds.
pub(crate) fn warnings(report: &RunReport) -> Vec<Block> {
    let (name, outcome) = (whole(&report.source.name), &report.outcome);
    let mut all = outcome.warnings.clone();
    let seeds = report.seed_runs.iter();
    for (seed, warning, count) in seeds.flat_map(|seeds| seeds.warnings_by_offset.values()) {
        if outcome
            .warnings
            .iter()
            .all(|old| old.span.start != warning.span.start)
        {
            let message = format!(
                "{} (in {count} of the seeds, first with --seed {seed})",
                warning.message
            );
            all.push(Problem::new(warning.span.clone(), message));
        }
    }
    // All warnings about a whole run have the same position, so one can hide a stopped check of a seed.
    for stop in stop_warnings(&report.checks()) {
        if all
            .iter()
            .all(|warning| !warning.message.starts_with(&stop))
        {
            all.push(Problem::new(0..0, stop));
        }
    }
    let text = report.display_text();
    let all = all
        .iter()
        .map(|warning| warning_text(&name, (&text, &report.lines), warning));
    let mut blocks: Vec<Block> = all
        .map(|text| Block::Text(Some(Tone::Warning), text))
        .collect();
    blocks.extend(report.notes().iter().map(|note| {
        let line = note.position(&text).line;
        Block::text(format!("{name}:{line}: note: {}", note.message))
    }));
    blocks.extend(release_notes::of_forced_release(report));
    blocks.extend(report.likeness.iter().map(|it| it.block(&name)));
    if report.change == Some(Change::Introduced) && !outcome.bootstrap.exited.is_empty() {
        let exited = nodes(&outcome.bootstrap.exited);
        blocks.push(Block::text(format!(
            "{name}: exits that no command caused: {exited}; --trace shows why"
        )));
    }
    blocks
}

/// A warning for each loss of bootstrap records that no failed seed shows, and all outcomes of the seeds as details.
fn seed_outcomes(report: &RunReport, index: impl Fn(&RunReport) -> Option<usize>) -> Vec<Block> {
    let (mut blocks, mut all) = (Vec::new(), Vec::new());
    let seeds = || report.seed_runs.iter();
    for row in report.outcomes() {
        let has_outcome = |run: &&RunReport| run.outcome.bootstrap == row.outcome;
        let label = format!("{} of {}", counted(row.count, "seed"), report.source.name);
        let mut summary = Summary::new(Tone::Warning, label, row.outcome.to_string())
            .with(Block::command("repeat", &row.repeat_command));
        summary.run = seeds()
            .flat_map(SeedRuns::runs)
            .find(has_outcome)
            .and_then(&index);
        let is_shown = seeds()
            .flat_map(SeedRuns::failed_runs)
            .any(|run| has_outcome(&run));
        if !is_shown && bootstrap_loss(report, &row.outcome).is_some() {
            blocks.push(summary.into());
        } else {
            summary.tone = Tone::Strong;
            all.push(summary);
        }
    }
    blocks.push(Block::details("the outcomes of the seeds", all));
    blocks
}

fn real_node_notes(reports: &[RunReport]) -> Vec<Block> {
    if reports
        .iter()
        .all(|report| report.jar_releases().is_empty())
    {
        return Vec::new();
    }
    let real_count = reports
        .iter()
        .filter(|report| report.has_real_node())
        .count();
    let total = counted(reports.len() as u64, "scenario");
    let limits = crate::jars_args::limitations().join(" ");
    let mut notes = vec![Block::text(format!(
        "real nodes ran in {real_count} of {total}. {limits}"
    ))];
    let timing_count: usize = reports.iter().map(|report| report.timing_lines.len()).sum();
    if timing_count > 0 {
        let commands = counted(timing_count as u64, "command");
        notes.push(Block::text(format!(
            "timing: the output of {commands} differs, but only as it does between schedules of the model"
        )));
    }
    notes
}
