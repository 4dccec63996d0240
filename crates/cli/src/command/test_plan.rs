//! `kraftsim test-plan`: runs the test plan of KIP-1170 on a rule set, and prints what each test has found.

mod cases;
mod render;
mod row;

use std::path::PathBuf;

use clap::Args;
use engine::judge::Batch;
use engine::playback::Options;
use files::new_folder::NewFolder;
use releases::Release;
use terminal::{CommandError, Console, Exit, progress_bar};

use self::cases::{Case, Part};
use self::row::Runner;
use super::outcomes;
use crate::accept::AcceptArgs;
use crate::jobs_args::JobsArgs;
use crate::release_args::{release_parser, with_rules};
use crate::verdict::{CommandOutcome, VerdictArgs};

const AFTER_HELP: &str = "\
The plan has four parts: the KIP's states of a directory, every crash point, upgrades and rollbacks, and controls. A control adds a defect \
to one of the tests, which must then violate an invariant. Each part says what it covers and what it does not. The whole plan takes about a \
minute on one core.

Exit status: 0 every test passed or hit only accepted known bugs, and every control failed; 1 a test did not; 2 no verdict, as if a \
control did not fail or the changed rules changed no run, or bad usage; 130 interrupted.";

/// Arguments of `kraftsim test-plan`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(mut_arg("markdown", |arg| arg.help("Write the Markdown to this file, and print text")))]
pub struct TestPlanArgs {
    /// The release or rule-set file to test
    #[arg(long, value_name = "RELEASE", value_parser = release_parser(), default_value = "kip-1170")]
    kafka: Release,
    /// Give a rule of that release another behaviour (kraftsim explain activation lists some)
    #[arg(long = "rule", value_name = "RULE=BEHAVIOUR")]
    rules: Vec<releases::RuleChange>,
    /// Run only these parts
    #[arg(long, value_name = "PART,…", value_delimiter = ',')]
    only: Vec<Part>,
    #[command(flatten)]
    accept: AcceptArgs,
    /// Write the scenario of each test into this new folder
    #[arg(long, value_name = "DIR")]
    write: Option<PathBuf>,
    #[command(flatten)]
    jobs: JobsArgs,
    /// The output format.
    #[command(flatten)]
    pub output: VerdictArgs,
}

/// Runs the command.
pub fn run(args: &TestPlanArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let release = with_rules(args.kafka, &args.rules)?;
    let mut cases = cases::all(release)?;
    cases.retain(|case| args.only.is_empty() || args.only.contains(&case.part));
    let runner = Runner {
        jobs: args.jobs.start()?,
        accepted: args.accept.resolve()?,
    };
    if let Some(dir) = &args.write {
        NewFolder::for_option(dir, "--write", |folder| {
            let write = |case: &Case| folder.file(&case.file_name(), case.text.as_bytes());
            cases
                .iter()
                .try_for_each(write)
                .map_err(|error| error.to_diagnosis("--write"))
        })?;
    }
    let progress = progress_bar(cases.len() as u64, "{bar:30} {pos}/{len} tests");
    let rows: Vec<_> = progress
        .wrap_iter(cases.iter())
        .map(|case| runner.run(case, &Options::default()))
        .collect();
    let mut batch = Batch::default();
    for row in &rows {
        batch.merge(row.verdict());
    }
    let unused = outcomes::unused_rules(release.changes().to_vec(), &[], |id| {
        let reverted = outcomes::revert_rule(&Options::default(), id);
        let mut tests = rows
            .iter()
            .filter(|row| row.case.part != Part::Controls)
            .peekable();
        tests.peek().is_none()
            || tests.any(|row| runner.run(row.case, &reverted).hashes != row.hashes)
    });
    progress.finish_and_clear();
    batch.is_incomplete |= runner.jobs.interrupted();
    batch
        .doubts
        .extend(outcomes::doubts(&unused, release.changes()));
    let summary = render::summary((release, &args.accept.flag()), &rows, &batch, &unused);
    let verdict = CommandOutcome::new("test-plan", &batch, &summary).accepting(&args.accept.accept);
    let output = args.output.or_markdown();
    output.give(console, &verdict, || {
        render::document(release, &rows, &unused)
    })
}
