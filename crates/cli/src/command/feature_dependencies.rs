//! `kraftsim feature-dependencies`: prints the dependencies of feature levels, as `kafka-storage` does.

use clap::Args;
use serde_json::{Value, json};
use storage_tool::{FeatureDependencies, feature_dependencies};
use terminal::{CommandError, Console, Exit};

use crate::output_args::{OutputArgs, OutputFormat};
use crate::release_args::ReleaseArgs;

/// Arguments of `kraftsim feature-dependencies`.
#[derive(Clone, Debug, Args)]
pub struct FeatureDependenciesArgs {
    /// The release of kafka-storage to imitate.
    #[command(flatten)]
    pub release: ReleaseArgs,
    /// The feature level to look up
    #[arg(short, long = "feature", value_name = "NAME=LEVEL", required = true)]
    pub features: Vec<String>,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs the command. Like kafka-storage, it stops at the first unknown feature, after printing the earlier ones.
pub fn run(args: &FeatureDependenciesArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let rules = args.release.rules()?;
    let mut results = Vec::new();
    let lookup_result = args.features.iter().try_for_each(|feature| {
        feature_dependencies(&rules, feature).map(|dependencies| results.push(dependencies))
    });
    match args.output.format() {
        OutputFormat::Json => {
            let features: Value = results.iter().map(entry).collect();
            files::json::print(console, &json!({ "features": features }))?;
        }
        OutputFormat::Text => results
            .iter()
            .try_for_each(|dependencies| print(dependencies, console))?,
    }
    match lookup_result {
        Err(reason) => {
            console.out.flush()?;
            super::format::refuse(console, "refused", &reason.to_string())
        }
        Ok(()) => Ok(Exit::Success),
    }
}

fn print(feature: &FeatureDependencies, console: &mut Console) -> std::io::Result<()> {
    let name = describe_level(&feature.name, feature.level, feature.metadata_version);
    if feature.dependencies.is_empty() {
        return writeln!(console.out, "{name} has no dependencies.");
    }
    writeln!(console.out, "{name} requires:")?;
    for (required_feature, level, metadata_version) in &feature.dependencies {
        let requirement = describe_level(required_feature, *level, *metadata_version);
        writeln!(console.out, "    {requirement}")?;
    }
    Ok(())
}

fn describe_level(name: &str, level: i16, metadata_version: Option<&str>) -> String {
    let version = metadata_version.map_or_default(|version| format!(" ({version})"));
    format!("{name}={level}{version}")
}

fn entry(feature: &FeatureDependencies) -> Value {
    let requirement = |&(feature, level, _)| json!({ "feature": feature, "level": level });
    let requires: Value = feature.dependencies.iter().map(requirement).collect();
    json!({ "feature": feature.name, "level": feature.level, "requires": requires })
}
