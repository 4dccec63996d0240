//! `cargo xtask`: the tools of this repository.

mod agree;
mod differences;
mod dist;
mod known_bugs;
mod mutants;
mod paths;
mod release;
mod schedules;
mod seeds;

use std::process::ExitCode;

use clap::Parser;

/// `Ok(true)` if all checks passed, `Ok(false)` if one failed, and an error if the task could not run.
type TaskResult = Result<bool, Box<dyn std::error::Error>>;

/// The tools of the kraftsim repository
#[derive(Parser)]
#[command(
    bin_name = "cargo xtask",
    after_help = "Exit status: 0 success; 1 a difference, or a bug that was not found; 2 bad usage or input."
)]
enum Task {
    Agree(agree::Args),
    Differences(differences::Args),
    Paths(paths::Args),
    Schedules(schedules::Args),
    Release(release::Args),
    #[command(name = "museum")]
    KnownBugs(known_bugs::Args),
    Mutants(mutants::Args),
    Seeds(seeds::Args),
    /// Builds the static program with the in-page simulator, an archive with completions and manual pages, and checksums
    Dist {
        /// The folder for them, inside Cargo's target directory
        #[arg(long, default_value = "dist")]
        out: std::path::PathBuf,
    },
}

pub fn main() -> ExitCode {
    exit_code(match Task::parse() {
        Task::Agree(args) => agree::run(&args),
        Task::Differences(args) => differences::run(&args),
        Task::Paths(args) => paths::run(&args),
        Task::Schedules(args) => schedules::run(&args),
        Task::Release(args) => release::run(&args),
        Task::KnownBugs(args) => known_bugs::run(args),
        Task::Mutants(args) => mutants::run(&args),
        Task::Seeds(args) => seeds::run(&args),
        Task::Dist { out } => dist::run(&out),
    })
}

/// The entry point of the `agree` binary. Like `cargo xtask agree`, it compares kraftsim with recordings of Kafka.
pub fn agree() -> ExitCode {
    exit_code(agree::run(&agree::Args::parse()))
}

fn exit_code(result: TaskResult) -> ExitCode {
    match result {
        Ok(passed) => ExitCode::from(u8::from(!passed)),
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::from(2)
        }
    }
}
