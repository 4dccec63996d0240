//! `kraftsim drive`: runs a schedule, a list of JSON commands, on the model. The Java harness accepts the same commands.

use std::io;

use clap::Args;
use drive::schedule::{MAX_LINE_BYTES, ScheduleLines, ScheduleSession};
use engine::judge::{Exits, Judgement, Policy, RunResult, Status, stop_warnings};
use invariants::{CheckSummary, likely_causes};
use releases::Release;
use summary::{Block, Summary};
use terminal::diagnosis::MAX_LISTED;
use terminal::{CommandError, Console, Diagnosis, Exit, Layout, Style};

use crate::log_args::LogArgs;
use crate::problems::{Problem, headline};

/// Arguments of `kraftsim drive`.
#[derive(Clone, Debug, Args)]
#[command(
    after_help = "One command per line on standard input, one response per line on standard output, as JSON; \
                        oracle/README.md lists them. Violated invariants are reported on standard error at the end. \
                  Exit status: 0 whatever the nodes respond: `ok` in each response says whether its command was executed; \
                  2 bad usage, or a line that is not a valid command."
)]
pub struct DriveArgs {
    /// The release that all nodes run
    #[arg(long, value_name = "RELEASE")]
    pub kafka: Release,
    /// Logging of the model crates.
    #[command(flatten)]
    pub log: LogArgs,
}

/// Runs the command.
pub fn run(args: &DriveArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let _log_guard = args.log.begin();
    let mut session = ScheduleSession::new(args.kafka.rules());
    let (mut error_count, mut errors) = (0, Vec::new());
    for (number, line) in (1_u64..).zip(ScheduleLines::new(io::stdin().lock(), MAX_LINE_BYTES)) {
        let line =
            line.map_err(|error| Diagnosis::new(format!("cannot read the schedule: {error}")))?;
        if let Some(response) = session.line(&line) {
            writeln!(console.out, "{response}")?;
            console.out.flush()?;
        }
        if let Some(reason) = session.bad_input() {
            error_count += 1;
            errors.extend((error_count <= MAX_LISTED).then(|| format!("line {number}: {reason}")));
        }
    }
    if let Some(invariants) = session.invariants() {
        let judgement = judge(&invariants.check_summary(), args.kafka);
        // A schedule that was not understood must not look like a success.
        if error_count == 0 || judgement.first_failure().is_some() {
            let text = Layout::new(Style::Plain).summary(&summary(&judgement));
            write!(console.err, "{text}")?;
        }
    }
    if error_count == 0 {
        return Ok(Exit::Success);
    }
    let error = Diagnosis::new(format!(
        "the schedule has no valid command in {error_count} of its lines"
    ))
    .expected(
        "one JSON command per line in UTF-8, beginning with `init`; oracle/README.md lists them",
    );
    Err(errors.into_iter().fold(error, Diagnosis::found).into())
}

fn judge(checks: &CheckSummary, release: Release) -> Judgement {
    let mut policy = Policy::default();
    policy.exits = Exits::Violations;
    let mut judgement = Judgement::new(checks.clone(), policy);
    // The schedule came from a stream, so no rerun can confirm a cause.
    judgement.attribute(Status::Failed, &[], |violations| {
        let causes = |violation| likely_causes(violation, checks, &[release]);
        violations.iter().map(causes).collect()
    });
    judgement
}

fn summary(judgement: &Judgement) -> Summary {
    let problems = Problem::all_of(judgement);
    let summary = match problems.first() {
        None => headline(
            RunResult::Passed,
            Exit::Success,
            "no invariant was violated",
        )
        .with(Block::note(
            "`ok` in each response says whether its command was executed.",
        )),
        Some(worst) => headline(judgement.result(), Exit::Failed, worst.meaning())
            .with_all(problems.iter().map(Problem::summary))
            .with(Block::note(
                "Violations do not change the exit status of drive.",
            )),
    };
    summary.with_all(stop_warnings(&judgement.checks()).map(Block::warning))
}
