//! `kraftsim version-mapping`: prints the default feature levels of a metadata.version, as `kafka-storage` does.

use clap::Args;
use serde_json::{Value, json};
use storage_tool::version_mapping;
use terminal::{CommandError, Console, Exit};

use crate::output_args::{OutputArgs, OutputFormat};
use crate::release_args::ReleaseArgs;

/// Arguments of `kraftsim version-mapping`.
#[derive(Clone, Debug, Args)]
pub struct VersionMappingArgs {
    /// The release of kafka-storage to imitate.
    #[command(flatten)]
    pub release: ReleaseArgs,
    /// The version to look up, such as 4.0 or 4.0-IV3; the newest for production by default
    #[arg(short, long, value_name = "VERSION")]
    pub release_version: Option<String>,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs the command.
pub fn run(args: &VersionMappingArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let rules = args.release.rules()?;
    let mapping = match version_mapping(&rules, args.release_version.as_deref()) {
        Ok(mapping) => mapping,
        Err(error) => return super::format::refuse(console, "refused", &error.to_string()),
    };
    match args.output.format() {
        OutputFormat::Json => {
            let document = json!({
                "release_version": mapping.release_version,
                "metadata_version": mapping.metadata_version.0,
                "features": Value::from_iter(mapping.features),
            });
            files::json::print(console, &document)?;
        }
        OutputFormat::Text => {
            writeln!(
                console.out,
                "metadata.version={} ({})",
                mapping.metadata_version, mapping.release_version
            )?;
            for (name, level) in &mapping.features {
                writeln!(console.out, "{name}={level}")?;
            }
        }
    }
    Ok(Exit::Success)
}
