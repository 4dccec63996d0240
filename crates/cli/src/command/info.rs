//! `kraftsim info`: shows the same information as `kafka-storage info`.

use std::path::PathBuf;

use clap::Args;
use disk::StdDisk;
use itertools::join;
use rehearse::input::config_file::read_config;
use serde_json::json;
use storage_tool::{DirectoryInfo, info};
use terminal::{CommandError, Console, Diagnosis, Exit};

use crate::output_args::{OutputArgs, OutputFormat};
use crate::release_args::ReleaseArgs;

/// Arguments of `kraftsim info`.
#[derive(Clone, Debug, Args)]
pub struct InfoArgs {
    /// The server's properties file
    #[arg(short, long, value_name = "FILE")]
    pub config: PathBuf,
    /// The release of kafka-storage to imitate.
    #[command(flatten)]
    pub release: ReleaseArgs,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs the command. If there is a problem with the directories, the status is 1, as in kafka-storage.
pub fn run(args: &InfoArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let rules = args.release.rules()?;
    let config = match read_config(&rules, &args.config)? {
        Ok(config) => config,
        Err(error) => {
            let file = args.config.display().to_string();
            return super::format::refuse(console, &file, &error.to_string());
        }
    };
    let report = info(&config, &mut StdDisk::new())
        .map_err(|error| Diagnosis::new(format!("cannot read the directories: {error}")))?;
    match args.output.format() {
        OutputFormat::Json => {
            let document = json!({
                "directories": report.directories,
                "metadata": report.metadata,
                "problems": report.problems,
            });
            files::json::print(console, &document)?;
        }
        OutputFormat::Text => print(&report, console)?,
    }
    Ok(Exit::failed_if(report.problems.len() as u64))
}

fn print(info: &DirectoryInfo, console: &mut Console) -> std::io::Result<()> {
    print_list(
        console,
        ["log directory", "log directories"],
        &info.directories,
    )?;
    if let Some(metadata) = &info.metadata {
        let pairs = metadata.iter().map(|(key, value)| format!("{key}={value}"));
        writeln!(console.out, "Found metadata: {{{}}}\n", join(pairs, ", "))?;
    }
    print_list(console, ["problem", "problems"], &info.problems)
}

fn print_list(console: &mut Console, nouns: [&str; 2], items: &[String]) -> std::io::Result<()> {
    if items.is_empty() {
        return Ok(());
    }
    let noun = nouns[usize::from(items.len() > 1)]; // singular or plural
    writeln!(console.out, "Found {noun}:\n  {}\n", items.join("\n  "))
}
