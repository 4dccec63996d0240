//! `kraftsim collect`: archives the files of one node that `diagnose` and `rehearse` need.

use std::fs;
use std::io::{self, IsTerminal as _, Write};
use std::os::fd::AsFd as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use clap::Args;
use files::json::Secrets;
use files::new_folder::{Access, check_new_file, discard_partial_file, write_error};
use output::{Block, Summary, Tone, whole};
use rehearse::input::collect::{Checksums, Collector, Masking, Report};
use terminal::diagnosis::MAX_LISTED;
use terminal::{CommandError, Console, Detail, Diagnosis, Exit, Interrupt};

/// The number of partition folders to read between two progress lines. A progress bar needs a TTY, which `kubectl exec` may lack.
const PROGRESS_INTERVAL: usize = 4000;

const AFTER_HELP: &str = "\
Run it on each Kafka host, as a user who can read the log directories. The server may be running: collect only reads, and takes \
no lock. Then: kraftsim diagnose --on RELEASE host-1.tar.gz host-2.tar.gz ...\n\n\
The archive has the values of the configuration that a check reads, the metadata log, and the offsets and leader epochs of each replica. It has \
no messages. SCRAM keys, delegation tokens and passwords are masked, so it is no backup. Its 16-bit checksums of passwords help to guess a weak one.\n\n\
Exit status: 0 the archive is written, and what could not be read is recorded in it as unknown; 2 bad usage or input, or the archive \
could not be written.";

/// Arguments of `kraftsim collect`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[non_exhaustive]
pub struct CollectArgs {
    /// The server.properties with which the node starts
    #[arg(short, long, value_name = "FILE")]
    pub config: String,
    /// The new archive, such as host-1.tar.gz, or - for standard output
    #[arg(short, long, value_name = "FILE")]
    pub output: PathBuf,
    /// Store no checksums of passwords and keys; they are then not compared
    #[arg(long)]
    pub no_checksums: bool,
    /// Copy the metadata log unchanged, with its SCRAM keys, delegation tokens and the passwords of dynamic configs
    #[arg(long)]
    pub show_secrets: bool,
    /// Leave out a directory that seems to belong to the node, and that its configuration does not name
    #[arg(long, value_name = "DIR")]
    pub exclude: Vec<PathBuf>,
}

/// Runs the command. `console.out` must pass binary data unchanged.
pub fn run(args: &CollectArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let checksums = if args.no_checksums {
        Checksums::Omitted
    } else {
        Checksums::Stored
    };
    let secrets = Secrets::shown_if(args.show_secrets);
    let mut collector = Collector::new(&args.config, checksums, secrets)?;
    let found_dirs = collector.directories().to_vec();
    for dir in &args.exclude {
        collector.exclude(dir)?;
    }
    let mut last_reported_count = 0;
    let mut progress = |done: usize, total: usize| {
        if done >= last_reported_count + PROGRESS_INTERVAL {
            last_reported_count = done;
            // A closed standard error must not stop the collection.
            let _ = writeln!(console.err, "read {done} of {total} partition folders");
        }
    };
    let path = args.output.as_path();
    let report = if path != Path::new("-") {
        check_outside_log_dirs(path, &found_dirs)?;
        check_new_file(path, "--output")?;
        let interrupt = Interrupt::install();
        let mut file = InterruptibleFile(Access::OwnerOnly.new_file(path, "--output")?, interrupt);
        let result = collector.write(&mut file, &mut progress);
        let result = result.and_then(|report| file.0.sync_all().map(|()| report));
        if interrupt.is_received() {
            fs::remove_file(path).map_err(|error| write_error(path, &error))?;
            writeln!(console.err, "interrupted; no archive was written")?;
            return Ok(Exit::Interrupted);
        }
        result.map_err(|error| discard_partial_file(path, &error))?
    } else if io::stdout().is_terminal() {
        return Err(Diagnosis::new("an archive cannot be written to a terminal")
            .at("--output -")
            .advice(
                "redirect the output to a file, and run docker \
                 exec, kubectl exec or ssh without -t",
            )
            .into());
    } else {
        restrict_redirected_output().map_err(|error| {
            Diagnosis::new(format!("the output cannot be given mode 0600: {error}"))
                .at("--output -")
                .advice("name a new file with --output, or write to a pipe")
        })?;
        collector.write(console.out, &mut progress)?
    };
    // Standard output may be the archive.
    console.print_aside(&summary(&report), Detail::Brief)?;
    Ok(Exit::Success)
}

/// Makes the file of `--output - > FILE` as private as that of `--output FILE`.
fn restrict_redirected_output() -> io::Result<()> {
    let output = fs::File::from(io::stdout().as_fd().try_clone_to_owned()?);
    let metadata = output.metadata()?;
    if metadata.is_file() && metadata.permissions().mode() & 0o077 != 0 {
        output.set_permissions(fs::Permissions::from_mode(0o600))?;
    }
    Ok(())
}

/// Fails every write after Ctrl-C, which ends the collection.
struct InterruptibleFile(fs::File, Interrupt);

impl Write for InterruptibleFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.1.is_received() {
            return Err(io::Error::other("interrupted"));
        }
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

fn check_outside_log_dirs(path: &Path, dirs: &[String]) -> Result<(), Diagnosis> {
    let folder = Path::new(".")
        .join(path)
        .parent()
        .and_then(|folder| folder.canonicalize().ok());
    let mut dirs = dirs.iter().flat_map(fs::canonicalize);
    if folder.is_some_and(|folder| dirs.any(|dir| folder.starts_with(dir))) {
        return Err(Diagnosis::new(
            "the archive would be in a log directory, which collect only reads",
        )
        .at(path.display())
        .advice("name a file elsewhere"));
    }
    Ok(())
}

fn summary(report: &Report) -> Summary {
    let state = if report.collection.was_running {
        "running"
    } else {
        "not running"
    };
    let replicas = engine::describe::counted(report.replicas as u64, "partition replica");
    let node = format!("node {} ({state}), with {replicas}", report.node);
    let mut summary = if report.missing.is_empty() && report.unknown.is_empty() {
        Summary::new(Tone::Good, "collected", node)
    } else {
        Summary::new(Tone::Warning, "collected with warnings", node)
    };
    let mut add = |label: &str, text: String| summary.push(Block::step(label, text));
    for dir in report.missing.iter().map(whole) {
        add(
            "warning",
            format!(
                "{dir} does not exist, and is recorded as lost; if it is not, collect in the container and the working directory of the server"
            ),
        );
    }
    let more = report.unknown.len().saturating_sub(MAX_LISTED);
    let unknown = report
        .unknown
        .iter()
        .take(MAX_LISTED)
        .map(ToString::to_string);
    for what in unknown.chain((more > 0).then(|| format!("{more} more"))) {
        add("warning", format!("recorded as unknown: {what}"));
    }
    let configured = report.configured.iter();
    for dir in configured.filter(|dir| !report.missing.contains(dir)) {
        add("packed", whole(dir));
    }
    for dir in report.found.iter().map(whole) {
        add(
            "packed",
            format!(
                "{dir}, which is not configured, and seems to belong to this node; --exclude leaves it out"
            ),
        );
    }
    let secrets = if report.masking == Masking::None {
        "the archive has no messages, but its metadata log can hold secrets, such as SCRAM keys and the passwords in dynamic configs"
    } else {
        "the archive has no messages; SCRAM keys and passwords are masked, so it is no backup"
    };
    add("secrets", secrets.to_owned());
    if report.has_checksums {
        let checksums = "the archive has checksums of passwords, which help to guess a weak one; --no-checksums omits them";
        add("secrets", checksums.to_owned());
    }
    let next = "collect the other nodes, then run `kraftsim diagnose --on RELEASE ARCHIVE...`";
    summary.with(Block::step("next", next))
}
