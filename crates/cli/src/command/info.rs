//! Shows the same information as `kafka-storage info`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Args;
use disk::StdDisk;
use serde::Serialize;
use storage_tool::{DirectoryInfo, info};

use crate::output_args::{OutputArgs, OutputForm};
use crate::release_args::ReleaseArgs;
use files::config_file::read_config;
use terminal::{CommandError, Console, Diagnosis, Exit};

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

#[derive(Serialize)]
struct Document<'a> {
    directories: &'a [String],
    metadata: Option<BTreeMap<&'static str, String>>,
    problems: &'a [String],
}

/// Runs the command. If there is a problem with the directories, the status is 1, as in kafka-storage.
pub fn run(args: &InfoArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let rules = args.release.rules()?;
    let config = match read_config(&rules, &args.config)? {
        Ok(config) => config,
        Err(error) => {
            writeln!(console.err, "{}: {error}", args.config.display())?;
            return Ok(Exit::Failed);
        }
    };
    let found = info(&config, &mut StdDisk::new())
        .map_err(|error| Diagnosis::new(format!("cannot read the directories: {error}")))?;
    match args.output.form() {
        OutputForm::Json => {
            let document = Document {
                directories: &found.found,
                metadata: found.metadata,
                problems: &found.problems,
            };
            files::json::print(console, &document)?;
        }
        OutputForm::Text => print(&found, console)?,
    }
    Ok(if found.problems.is_empty() {
        Exit::Held
    } else {
        Exit::Failed
    })
}

fn print(info: &DirectoryInfo, console: &mut Console) -> Result<(), CommandError> {
    if !info.found.is_empty() {
        let heading = if info.found.len() == 1 {
            "Found log directory:"
        } else {
            "Found log directories:"
        };
        writeln!(console.out, "{heading}")?;
        for directory in &info.found {
            writeln!(console.out, "  {directory}")?;
        }
        writeln!(console.out)?;
    }
    if let Some(metadata) = &info.metadata {
        let pairs: Vec<String> = metadata
            .iter()
            .map(|(key, value)| format!("{key}={value}"))
            .collect();
        writeln!(console.out, "Found metadata: {{{}}}\n", pairs.join(", "))?;
    }
    if !info.problems.is_empty() {
        let heading = if info.problems.len() == 1 {
            "Found problem:"
        } else {
            "Found problems:"
        };
        writeln!(console.out, "{heading}")?;
        for problem in &info.problems {
            writeln!(console.out, "  {problem}")?;
        }
        writeln!(console.out)?;
    }
    Ok(())
}
