//! `kraftsim format`: formats log directories, as `kafka-storage format` does.

mod arguments;

use std::ffi::OsString;
use std::path::Path;
use std::str::FromStr;

use clap::Args;
use disk::{Disk as _, StdDisk};
use files::json::Secrets;
use itertools::join;
use output::{Summary, Tone};
use records::Uuid;
use records::metadata::MetadataRecord;
use rehearse::input::config_file::read_config;
use rehearse::input::system_draws::SystemEntropy;
use releases::Rules;
use releases::storage::BootstrapListing;
use serde_json::{Value, json};
use storage_tool::{
    AlreadyFormatted, FormatError, FormatPlan, FormatRequest, PlannedDirectory, PresetValues,
    QuorumFlag, ValueSource, plan,
};
use terminal::{CommandError, Console, Detail, Diagnosis, Exit};

use crate::output_args::{OutputArgs, OutputFormat};
use crate::release_args::ReleaseArgs;

/// Arguments of `kraftsim format`.
#[derive(Clone, Debug, Args)]
pub struct FormatArgs {
    /// The server's properties file
    #[arg(short, long, value_name = "FILE")]
    pub config: String,
    /// Id of the cluster
    #[arg(short = 't', long, value_name = "ID")]
    pub cluster_id: String,
    /// The release of kafka-storage to imitate.
    #[command(flatten)]
    pub release: ReleaseArgs,
    /// First voters of a dynamic quorum.
    #[command(flatten)]
    pub quorum: QuorumArgs,
    /// Start with the features of this Kafka version, such as 4.0 or 4.0-IV3
    #[arg(short, long, value_name = "VERSION")]
    pub release_version: Option<String>,
    /// Start with this level of a feature
    #[arg(short, long = "feature", value_name = "NAME=LEVEL")]
    pub features: Vec<String>,
    /// Add a credential: 'SCRAM-SHA-256=[name=alice,password=…]', with salt="…" and iterations=N if wanted, or
    /// saltedpassword="…" and salt="…". The files that hold it get mode 0600, so run this as Kafka's user
    #[arg(short = 'S', long = "add-scram", value_name = "CREDENTIAL")]
    pub scram: Vec<String>,
    /// Leave directories that are formatted already as they are, and format the others
    #[arg(short = 'g', long)]
    pub ignore_formatted: bool,
    /// Id for a directory; the default is a random one. Without PATH, the id is for the next directory: with
    /// --standalone the metadata directory comes first, and the others follow in ascending order
    #[arg(
        long = "directory-id",
        value_name = "[PATH=]ID",
        allow_hyphen_values = true
    )]
    pub directory_ids: Vec<DirectoryId>,
    /// Use this timestamp instead of the system clock. Repeat the option for successive clock reads; the last value is reused.
    /// The clock is read once per timestamp that is written: for each batch of bootstrap.checkpoint; for the
    /// header and each batch of the zero checkpoint; and for the date in meta.properties
    #[arg(long = "timestamp-ms", value_name = "MS")]
    pub timestamps_ms: Vec<i64>,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// The mutually exclusive options that choose the initial voters.
#[derive(Clone, Debug, Args)]
#[group(multiple = false)]
pub struct QuorumArgs {
    /// This controller is the only voter of a new dynamic quorum
    #[arg(short, long)]
    pub standalone: bool,
    /// These are the voters of a new dynamic quorum
    #[arg(short = 'I', long, value_name = "ID@HOST:PORT:DIRECTORY-ID,…")]
    pub initial_controllers: Option<String>,
    /// Specify no voters: this node belongs to a dynamic quorum that others form
    #[arg(short = 'N', long)]
    pub no_initial_controllers: bool,
}

/// A value of `--directory-id`, in the syntax `[PATH=]ID`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DirectoryId {
    path: Option<String>,
    id: Uuid,
}

impl FromStr for DirectoryId {
    type Err = records::ParseUuidError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (path, id) = match text.rsplit_once('=') {
            Some((path, id)) if !id.is_empty() => (Some(path.to_owned()), id.parse()?),
            _ => (None, text.parse()?),
        };
        Ok(DirectoryId { path, id })
    }
}

impl FormatArgs {
    /// Converts the options to a request for the storage tool.
    pub fn request(&self) -> FormatRequest {
        let quorum = match &self.quorum.initial_controllers {
            _ if self.quorum.standalone => QuorumFlag::Standalone,
            _ if self.quorum.no_initial_controllers => QuorumFlag::NoInitialControllers,
            Some(voters) => QuorumFlag::InitialControllers(voters.clone()),
            None => QuorumFlag::None,
        };
        FormatRequest {
            cluster_id: self.cluster_id.clone(),
            quorum,
            release_version: self.release_version.clone(),
            features: self.features.clone(),
            scram: self.scram.clone(),
            already_formatted: if self.ignore_formatted {
                AlreadyFormatted::Skipped
            } else {
                AlreadyFormatted::Refused
            },
        }
    }

    /// Supplies directory ids and timestamps: those from the command line, or else random ids and the system clock.
    fn value_source(&self) -> PresetValues<SystemEntropy> {
        let mut value_source = PresetValues::with_fallback(SystemEntropy);
        for DirectoryId { path, id } in &self.directory_ids {
            match path {
                Some(path) => value_source.set_directory_id(path, *id),
                None => value_source.push_directory_id(*id),
            }
        }
        for timestamp_ms in &self.timestamps_ms {
            value_source.push_timestamp(*timestamp_ms);
        }
        value_source
    }
}

/// Normalizes a `format` command line for clap, accepting every spelling that kafka-storage does. Other commands are returned
/// unchanged. The error is kafka-storage's usage message, for which the caller exits with status 1.
pub fn normalize_args(argv: Vec<OsString>) -> Result<Vec<OsString>, String> {
    if argv.get(1).is_none_or(|command| command != "format") {
        return Ok(argv);
    }
    let mut argv = argv.into_iter();
    let mut normalized: Vec<OsString> = argv.by_ref().take(2).collect();
    let input = argv.map(|argument| argument.to_string_lossy().into_owned());
    let arguments = arguments::normalize(input.collect())?;
    normalized.extend(arguments.into_iter().map(OsString::from));
    Ok(normalized)
}

/// Runs the command.
pub fn run(args: &FormatArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let rules = args.release.rules()?;
    let config = match read_config(&rules, Path::new(&args.config))? {
        Ok(config) => config,
        Err(error) => {
            let message = format!("{}: {error}", args.config);
            return print_refusal(args, console, &message);
        }
    };
    let mut disk = if args.scram.is_empty() {
        StdDisk::new()
    } else {
        StdDisk::with_secret_files(raft_log::FileKind::has_records)
    };
    let mut values = args.value_source();
    let plan = match plan(&rules, &config, &args.request(), &mut disk, &mut values) {
        Ok(plan) => plan,
        Err(error) => return print_refusal(args, console, &error.to_string()),
    };
    check_ids_used(&plan, &values)?;
    match plan.write(&mut disk, &mut values) {
        Ok(()) => print(args, &rules, &plan, &mut disk, console),
        Err(error) => print_refusal(args, console, &FormatError::from(error).to_string()),
    }
}

/// Rejects a `--directory-id` that `plan` has not used.
fn check_ids_used(
    plan: &FormatPlan,
    values: &PresetValues<impl ValueSource>,
) -> Result<(), Diagnosis> {
    if let Some((path, id)) = values.unused_ids().next() {
        let input = path.map_or_else(|| id.to_string(), |path| format!("{path}={id}"));
        let paths = join(plan.directories.iter().map(|dir| &dir.path), ", ");
        return Err(
            Diagnosis::new("an id is given for a directory that needs none")
                .found(format!("--directory-id {input}"))
                .expected(format!(
                    "ids for directories about to be formatted: {paths}"
                ))
                .advice("a voter named by --initial-controllers has its id from there"),
        );
    }
    Ok(())
}

/// Prints why kafka-storage refuses a command to standard error.
pub(super) fn refuse(
    console: &mut Console,
    label: &str,
    reason: &str,
) -> Result<Exit, CommandError> {
    console.print_aside(&Summary::new(Tone::Bad, label, reason), Detail::Brief)?;
    Ok(Exit::Failed)
}

fn print_refusal(
    args: &FormatArgs,
    console: &mut Console,
    refusal: &str,
) -> Result<Exit, CommandError> {
    if args.output.format() == OutputFormat::Text {
        return refuse(console, "not formatted", refusal);
    }
    let release = args.release.kafka.name();
    files::json::print(console, &json!({ "release": release, "refusal": refusal }))?;
    Ok(Exit::Failed)
}

fn print(
    args: &FormatArgs,
    rules: &Rules,
    plan: &FormatPlan,
    disk: &mut StdDisk,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    for (directory, problem) in &plan.unreadable {
        console.notify(&format!(
            "{} is left alone: {problem}",
            output::whole(directory)
        ))?;
    }
    match args.output.format() {
        OutputFormat::Json => files::json::print(console, &document(rules, plan, disk))?,
        OutputFormat::Text if plan.directories.is_empty() => {
            writeln!(console.out, "every directory is formatted already")?;
        }
        OutputFormat::Text => {
            if rules.storage.bootstrap_listing == BootstrapListing::Printed {
                print_records(plan, console)?;
            }
            for PlannedDirectory { path, kind, .. } in &plan.directories {
                writeln!(
                    console.out,
                    "formatted {} {path} at metadata.version {}",
                    kind.name(),
                    plan.version.name
                )?;
            }
        }
    }
    Ok(Exit::Success)
}

fn print_records(plan: &FormatPlan, console: &mut Console) -> Result<(), CommandError> {
    writeln!(console.out, "bootstrap records:")?;
    for record in &plan.bootstrap_records {
        match &record.record {
            MetadataRecord::FeatureLevel(feature) => {
                let (name, level) = (&feature.name, feature.feature_level);
                writeln!(console.out, "  {name} = {level}")?;
            }
            MetadataRecord::UserScramCredential(credential) => {
                writeln!(console.out, "  SCRAM credential of {}", credential.name)?;
            }
            other => writeln!(console.out, "  {}", other.name())?,
        }
    }
    Ok(())
}

fn document(rules: &Rules, plan: &FormatPlan, disk: &mut StdDisk) -> Value {
    let records = plan
        .bootstrap_records
        .iter()
        .map(|record| files::json::record(record, Secrets::Redacted));
    let unreadable = plan
        .unreadable
        .iter()
        .map(|(path, problem)| json!({ "path": path, "problem": problem }));
    let directories = plan.directories.iter().map(|directory| {
        let PlannedDirectory { path, kind, meta } = directory;
        let files = plan.files_of(path).into_iter().map(|name| {
            let size = disk.size(&format!("{path}/{name}")).ok().flatten();
            json!({ "name": name, "size": size })
        });
        json!({
            "path": path,
            "kind": kind.name(),
            "directory_id": meta.directory_id.map(|id| id.to_string()),
            "files": files.collect::<Value>(),
        })
    });
    let directories: Value = directories.collect();
    json!({
        "release": rules.release.name(),
        "metadata_version": { "name": plan.version.name, "level": plan.version.version.0 },
        "bootstrap_records": records.collect::<Value>(),
        "directories": directories,
        "unreadable": unreadable.collect::<Value>(),
    })
}
