//! `kraftsim random-uuid`: prints a random UUID in Kafka's base64 format.

use clap::Args;
use rehearse::input::system_draws::random_uuid;
use releases::Release;
use serde_json::json;
use terminal::{CommandError, Console, Exit};

use crate::output_args::{OutputArgs, OutputFormat};
use crate::release_args::release_parser;

/// Arguments of `kraftsim random-uuid`.
#[derive(Clone, Debug, Args)]
pub struct RandomUuidArgs {
    /// The release of kafka-storage; all releases generate ids in the same way
    #[arg(long, value_name = "RELEASE", value_parser = release_parser())]
    pub kafka: Option<Release>,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs the command.
pub fn run(args: &RandomUuidArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let uuid = random_uuid().to_string();
    match args.output.format() {
        OutputFormat::Json => files::json::print(console, &json!({ "uuid": uuid }))?,
        OutputFormat::Text => writeln!(console.out, "{uuid}")?,
    }
    Ok(Exit::Success)
}
