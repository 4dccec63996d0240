//! `kraftsim drive`: runs a schedule, a list of JSON commands, on the model. The Java harness accepts the same commands.

use std::collections::BTreeSet;
use std::io;

use crate::drive::schedule::{MAX_LINE_BYTES, ScheduleSession, read_lines};
use clap::Args;
use engine::judge::{Batch, Exits, Judgement, Policy, stop_warnings};
use itertools::join;
use output::{Block, Summary};
use releases::Release;
use terminal::diagnosis::MAX_LISTED;
use terminal::{CommandError, Console, Detail, Diagnosis, Exit};

use crate::accept::AcceptArgs;
use crate::log_args::LogArgs;
use crate::problems::{ProblemDescription, acceptance_steps};
use crate::verdict::{exit_status, headline};

/// Arguments of `kraftsim drive`.
#[derive(Clone, Debug, Args)]
#[command(
    after_help = "One command per line on standard input, one response per line on standard output, as JSON; \
                        oracle/README.md lists them. Violated invariants are reported on standard error at the end. \
                  `ok` in each response says whether its command was executed. Exit status: 0 nothing is wrong that you have not accepted; 1 a violation, or an exit \
                  that EXIT-1 does not permit; 2 a safety check stopped, bad usage, or a line that is not a valid command."
)]
pub struct DriveArgs {
    /// The release that all nodes run
    #[arg(long, value_name = "RELEASE")]
    pub kafka: Release,
    #[command(flatten)]
    accept: AcceptArgs,
    /// Logging of the model crates.
    #[command(flatten)]
    pub log: LogArgs,
}

/// Runs the command.
pub fn run(args: &DriveArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let _log_guard = args.log.begin();
    let mut policy = Policy::default().accepting(args.accept.resolve()?);
    policy.exits = Exits::Unpermitted;
    let mut session = ScheduleSession::new(args.kafka.rules());
    let (mut error_count, mut errors) = (0, Vec::new());
    for (number, line) in (1_u64..).zip(read_lines(io::stdin().lock(), MAX_LINE_BYTES)) {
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
    let mut exit = Exit::Success;
    if let Some(invariants) = session.invariants() {
        // The schedule came from a stream, so no rerun can confirm a cause.
        let judgement = search::observed_verdict(&invariants.check_summary(), policy);
        exit = exit_status(&Batch::from(judgement.kind()));
        // A schedule that was not understood must not look like a success.
        if error_count == 0 || judgement.first_failure().is_some() {
            console.print_aside(&summary(&judgement, args.kafka), Detail::Brief)?;
        }
    }
    if error_count == 0 {
        return Ok(exit);
    }
    let error = Diagnosis::new(format!(
        "the schedule has no valid command in {error_count} of its lines"
    ))
    .expected(
        "one JSON command per line in UTF-8, beginning with `init`; oracle/README.md lists them",
    );
    Err(errors.into_iter().fold(error, Diagnosis::found).into())
}

fn summary(judgement: &Judgement, release: Release) -> Summary {
    let problems = ProblemDescription::all_of(judgement);
    let text = problems
        .first()
        .map_or("no invariant was violated", ProblemDescription::meaning);
    let unexplained = judgement
        .failures()
        .filter(|entry| judgement.causes_of(entry).is_empty());
    let likely =
        unexplained.flat_map(|entry| judgement.likely_causes(&entry.violation, &[release]));
    let likely = join(likely.collect::<BTreeSet<_>>(), ", ");
    headline(&Batch::from(judgement.kind()), text)
        .with_all(problems.iter().map(ProblemDescription::summary))
        .with_all((!likely.is_empty()).then(|| Block::step("probably", likely)))
        .with_all(acceptance_steps(&judgement.known_bugs()))
        .with_all(stop_warnings(&judgement.checks()).map(Block::warning))
}
