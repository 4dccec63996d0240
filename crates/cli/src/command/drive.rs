//! `kraftsim drive`: runs a schedule, a list of JSON commands, on the model. The Java harness accepts the same commands.

use std::io;

use clap::Args;
use drive::schedule::{MAX_LINE_BYTES, ScheduleLines, ScheduleSession};
use releases::Release;
use terminal::diagnosis::MAX_LISTED;
use terminal::{CommandError, Console, Diagnosis, Exit};

use crate::log_args::LogArgs;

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
    #[arg(long, alias = "on", value_name = "RELEASE")]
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
    for violation in session.all_violations() {
        writeln!(console.err, "{violation}")?;
    }
    if error_count == 0 {
        return Ok(Exit::SUCCESS);
    }
    let error = Diagnosis::new(format!(
        "the schedule has no valid command in {error_count} of its lines"
    ))
    .expected(
        "one JSON command per line in UTF-8, beginning with `init`; oracle/README.md lists them",
    );
    Err(errors.into_iter().fold(error, Diagnosis::found).into())
}
