//! `kraftsim live`: runs one KRaft controller as a real process, with real sockets and files instead of simulated ones.

mod args;
mod replay;

use std::io;
use std::path::Path;

use files::new_folder::Access;
use live::recording::Start;
use live::{IgnoredProperties, LiveError, LiveNode, Options};
use node::Termination;
use output::{Block, Summary, Tone};
use rehearse::input::config_file::read_config;
use rehearse::input::system_draws::random_uuid;
use releases::Release;
use terminal::{CommandError, Console, Detail, Diagnosis, Exit};
use tracing::level_filters::LevelFilter;

use crate::printing::check_output_file;

pub use self::args::LiveArgs;

const LAB_WARNING: &str = "kraftsim live is a laboratory tool: it has no TLS, authentication or authorization, and serves only a part \
    of Kafka's requests. Do not let it join a cluster whose data matters.";

/// Runs the command.
pub fn run(args: &LiveArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let default_level = if args.replay.is_some() {
        LevelFilter::OFF
    } else {
        LevelFilter::INFO
    };
    let log = tracing_subscriber::fmt()
        .with_writer(io::stderr)
        .log_internal_errors(false);
    let _log_guard = tracing::subscriber::set_default(
        log.with_max_level(args.log_level.unwrap_or(default_level))
            .finish(),
    );
    match (&args.replay, &args.config, args.kafka) {
        (Some(recording), ..) => replay::run(args, recording, console),
        (None, Some(config), Some(release)) => serve(args, config, release, console),
        _ => Err(Diagnosis::new("a live node needs --config and --kafka").into()),
    }
}

fn serve(
    args: &LiveArgs,
    path: &Path,
    release: Release,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let live_error = |error: LiveError| {
        let location = match (&error, &args.record) {
            (LiveError::Record(_), Some(recording)) => recording,
            _ => path,
        };
        Diagnosis::new(&error)
            .at(location.display())
            .advice(error.advice())
    };
    let overrides = args.overrides.overrides()?;
    let rules = args.overrides.rules_of(release)?;
    let config = read_config(&rules, path)?.map_err(|error| {
        Diagnosis::new(error)
            .at(path.display())
            .advice("correct the property; Kafka refuses it, too")
    })?;
    check_output_file(args.record.as_deref(), "--record")?;
    let mut options = Options::default();
    (options.allow_remote, options.allow_foreign_log) = (args.allow_remote, args.allow_foreign_log);
    let ignored = IgnoredProperties::from_config(&config);
    let id = config.node_id;
    let node = LiveNode::open(config, options).map_err(live_error)?;
    let record_file = args
        .record
        .as_ref()
        .map(|file| Access::OwnerOnly.new_file(file, "--record"))
        .transpose()?;
    let mut start = Start::default();
    (start.kafka, start.with, start.without) =
        (release.name().to_owned(), overrides.with, overrides.without);
    start.seed = u128::from_be_bytes(*random_uuid().as_bytes()) as u64;
    console.notify(LAB_WARNING)?;
    if !ignored.names.is_empty() {
        let names = ignored.names.join(", ");
        console.notify(&format!(
            "warning: the live node ignores these properties: {names}"
        ))?;
    }
    if let count @ 1.. = ignored.unnamed {
        console.notify(&format!(
            "warning: ignored lines that are not shown, because they may be parts of a password: {count}"
        ))?;
    }
    if let Some(file) = &args.record {
        Access::OwnerOnly.warn(file, console);
    }
    console.err.flush()?;
    let exit = node.run(rules, start, record_file).map_err(live_error)?;
    let is_stopped = exit == Termination::Stopped;
    let summary = if is_stopped {
        Summary::new(
            Tone::Good,
            "stopped",
            format!("node {id} has shut down on request"),
        )
    } else {
        let advice = "Keep its directories. `kraftsim diagnose` looks for the cause in them.";
        Summary::new(Tone::Bad, "failed", format!("node {id} exits: {exit}"))
            .with(Block::step("to do", advice))
    };
    console.print_aside(&summary, Detail::Brief)?;
    Ok(Exit::failed_if((!is_stopped).into()))
}
