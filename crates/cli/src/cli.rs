//! Defines the top-level command line, and dispatches to the subcommands.

use clap::{CommandFactory as _, Parser, Subcommand};
use terminal::{CommandError, Console, Exit};

use crate::command::{
    bench, collect, completions, diagnose, drive, examples, exhaust, explain, explore,
    feature_dependencies, format, info, inspect, live, man, matrix, migrate, playground,
    random_uuid, rehearse, replay, run, shrink, step, sweep, test_plan, version_mapping,
};
use crate::help;
use crate::verdict::VerdictArgs;

/// The whole command line.
#[derive(Debug, Parser)]
#[command(about = "Simulates the controller quorum of Apache Kafka (KRaft), release by release")]
#[command(
    name = "kraftsim",
    version,
    propagate_version = false,
    max_term_width = 100
)]
#[command(
    after_help = "Exit status: 0 nothing is wrong that you have not accepted; 1 something is; 2 no verdict, bad usage or bad input; 130 \
                        incomplete. A command without a partial result is terminated by Ctrl-C itself."
)]
#[command(arg = help::help_all_flag())]
pub struct Cli {
    /// The subcommand to run.
    #[command(subcommand)]
    pub command: CliCommand,
}

/// One subcommand and its arguments.
#[derive(Debug, Subcommand)]
pub enum CliCommand {
    /// List, run or write out the shipped scenarios and the sample cluster
    Examples(examples::ExamplesArgs),
    /// Run scenario files and print a table of verdicts
    Run(run::RunArgs),
    /// On a Kafka host, write an archive of one node for rehearse and diagnose
    Collect(collect::CollectArgs),
    /// Start copies of real controller and broker directories on a release, and show the result
    Rehearse(rehearse::RehearseArgs),
    /// Explain why a quorum is unhealthy, and try recovery procedures on copies
    Diagnose(diagnose::DiagnoseArgs),
    /// Run one random upgrade path or faulty cluster per seed, and report violated invariants
    Explore(Box<explore::ExploreArgs>),
    /// Merge the shards of `explore --shard` into the result that one machine would give
    Merge(explore::merge::MergeArgs),
    /// Try every combination of a few faults, in one phase of a scenario
    Exhaust(exhaust::ExhaustArgs),
    /// Reduce a failing scenario to the shortest one that fails in the same way
    Shrink(shrink::ShrinkArgs),
    /// Rerun a scenario with one fault, at each disk operation and each message in turn
    Sweep(sweep::SweepArgs),
    /// Run a scenario again with another release or build, and show the first difference
    Replay(replay::ReplayArgs),
    /// Convert scenarios of an earlier kraftsim to a later version of the language
    Migrate(migrate::MigrateArgs),
    /// Step forward and back through a scenario in the terminal, and edit it
    Step(step::StepArgs),
    /// Write a page in which the reader runs and changes scenarios, without installing anything
    Playground(playground::PlaygroundArgs),
    /// Control replicas and controllers step by step with a schedule of JSON lines
    Drive(drive::DriveArgs),
    /// Run one controller on real sockets and a real disk, as a voter among real Kafka controllers; for laboratories only
    Live(live::LiveArgs),
    /// Show the bootstrap records written for each formatter, server release and kind of quorum
    Matrix(matrix::MatrixArgs),
    /// Run the test plan of KIP-1170 on a rule set, and print it as Markdown
    TestPlan(test_plan::TestPlanArgs),
    /// Show the content of a metadata directory, of a file in it, or of an archive
    Inspect(inspect::InspectArgs),
    /// Format directories as a release's kafka-storage does
    Format(format::FormatArgs),
    /// Show the same as kafka-storage info about the directories of a configuration
    Info(info::InfoArgs),
    /// Print a random id in Kafka's text form
    RandomUuid(random_uuid::RandomUuidArgs),
    /// Show the default feature levels of a metadata.version
    VersionMapping(version_mapping::VersionMappingArgs),
    /// Show the dependencies of a feature level
    FeatureDependencies(feature_dependencies::FeatureDependenciesArgs),
    /// Explain a release, a rule, a known bug, an invariant or an error of Kafka
    Explain(explain::ExplainArgs),
    /// Measure the speed of the simulator on this machine
    Bench(bench::BenchArgs),
    /// Print a completion script for a shell
    Completions(completions::CompletionsArgs),
    /// Print the manual page
    Man(man::ManArgs),
}

impl CliCommand {
    fn verdict_args(&self) -> Option<&VerdictArgs> {
        match self {
            CliCommand::Exhaust(args) => Some(&args.output),
            CliCommand::Explore(args) => Some(&args.output),
            CliCommand::Matrix(args) => Some(&args.output),
            CliCommand::TestPlan(args) => Some(&args.output),
            CliCommand::Merge(args) => Some(&args.output),
            CliCommand::Sweep(args) => Some(&args.output),
            CliCommand::Rehearse(args) => Some(&args.output),
            CliCommand::Diagnose(args) => Some(&args.output),
            _ => None,
        }
    }

    /// Runs the subcommand. Its output goes to `console`.
    pub fn run(&self, console: &mut Console) -> Result<Exit, CommandError> {
        self.verdict_args().map_or(Ok(()), VerdictArgs::check)?;
        match self {
            CliCommand::Examples(args) => examples::run(args, console),
            CliCommand::Run(args) => run::run(args, console),
            CliCommand::Collect(args) => collect::run(args, console),
            CliCommand::Rehearse(args) => rehearse::run(args, console),
            CliCommand::Diagnose(args) => diagnose::run(args, console),
            CliCommand::Explore(args) => explore::run(args, console),
            CliCommand::Merge(args) => explore::merge::run(args, console),
            CliCommand::Exhaust(args) => exhaust::run(args, console),
            CliCommand::Shrink(args) => shrink::run(args, console),
            CliCommand::Sweep(args) => sweep::run(args, console),
            CliCommand::Replay(args) => replay::run(args, console),
            CliCommand::Migrate(args) => migrate::run(args, console),
            CliCommand::Step(args) => step::run(args, console),
            CliCommand::Playground(args) => playground::run(args, console),
            CliCommand::Drive(args) => drive::run(args, console),
            CliCommand::Live(args) => live::run(args, console),
            CliCommand::Matrix(args) => matrix::run(args, console),
            CliCommand::TestPlan(args) => test_plan::run(args, console),
            CliCommand::Inspect(args) => inspect::run(args, console),
            CliCommand::Format(args) => format::run(args, console),
            CliCommand::Info(args) => info::run(args, console),
            CliCommand::RandomUuid(args) => random_uuid::run(args, console),
            CliCommand::VersionMapping(args) => version_mapping::run(args, console),
            CliCommand::FeatureDependencies(args) => feature_dependencies::run(args, console),
            CliCommand::Explain(args) => explain::run(args, console),
            CliCommand::Bench(args) => bench::run(args, console),
            CliCommand::Completions(args) => {
                completions::run(args, &mut visible_commands(), console)
            }
            CliCommand::Man(args) => man::run(args, visible_commands(), console),
        }
    }
}

/// The command-line definition without its hidden subcommands, for man pages and completions.
fn visible_commands() -> clap::Command {
    help::without_hidden(&help::customize_subcommands(Cli::command()))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn the_arguments_are_well_formed() {
        super::Cli::command().debug_assert();
    }

    #[test]
    fn every_parallel_command_has_the_same_jobs_option() {
        let root = super::Cli::command();
        for name in "run explore merge exhaust shrink sweep matrix test-plan".split(' ') {
            let command = root.find_subcommand(name).unwrap().clone();
            let error = command
                .try_get_matches_from([name, "--jobs=0"])
                .unwrap_err();
            assert!(error.to_string().contains("1..=1024"), "{name}: {error}");
        }
    }

    #[test]
    fn explore_shrinks_the_failure_of_a_mutant() {
        let folder = tempfile::tempdir().unwrap();
        let line = "explore --profile bootstrap --with MUTANT-VOTE-NOT-STORED --seeds 2..4 --effort 5000 --jobs 1 --failures";
        let args: Vec<_> = line.split(' ').chain(folder.path().to_str()).collect();
        crate::command_line::testing::output(&args);
        let file = std::fs::read(folder.path().join("DUR-2-vote-not-stored/failure.json"));
        let failure: serde_json::Value = serde_json::from_slice(&file.unwrap()).unwrap();
        let count = |key: &str| failure[key].as_u64().unwrap();
        assert!(count("commands") < count("commands_before"), "{failure}");
    }
}
