//! `kraftsim examples`: lists, runs and extracts the scenarios and the sample cluster that are embedded in the binary.

use std::io;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use config::properties::Properties;
use engine::describe::{counted, shell};
use files::new_folder::NewFolder;
use files::scenarios;
use output::{Block, Summary, Table, Tone, whole};
use scenario::nearest;
use serde_json::{Value, json};
use terminal::{CommandError, Console, Detail, Diagnosis, Exit};

use super::run::{RunArgs, run_sources};
use crate::output_args::OutputArgs;
use crate::printing::strings;

/// The relative path and the content of a file.
type EmbeddedFile = (&'static str, &'static [u8]);

const SAMPLE_DIR: &str = "upgrades";

/// Arguments of `kraftsim examples`.
#[derive(Clone, Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "Examples:\n  kraftsim examples\n  kraftsim examples run kip-1170\n  kraftsim examples write demo"
)]
#[non_exhaustive]
pub struct ExamplesArgs {
    #[command(subcommand)]
    action: Option<Action>,
    #[command(flatten)]
    list: ListArgs,
}

#[derive(Clone, Debug, Args)]
struct ListArgs {
    /// List only these folders or files
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Clone, Debug, Subcommand)]
#[expect(clippy::large_enum_variant, reason = "there is one value")]
enum Action {
    /// List the examples (the default)
    List(ListArgs),
    /// Run scenarios, with the options of `kraftsim run`
    #[command(mut_arg("paths", |arg| arg.required(false).value_name("NAME").help("Folders or scenarios of the list; all by default")))]
    #[command(mut_arg("bless", |arg| arg.hide(true)))]
    Run(RunArgs),
    /// Write examples into a new folder
    Write {
        /// The new folder
        dir: PathBuf,
        /// Folders or files of the list; all by default
        #[arg(value_name = "NAME")]
        names: Vec<String>,
    },
}

/// Runs the command.
pub fn run(args: &ExamplesArgs, console: &mut Console) -> Result<Exit, CommandError> {
    match &args.action {
        None => list(&args.list, console),
        Some(Action::List(args)) => list(args, console),
        Some(Action::Run(args)) => run_scenarios(args, console),
        Some(Action::Write { dir, names }) => {
            let files = with_data_files(&select(names)?);
            write(dir, &files)?;
            console.print(&written_summary(dir, &files), Detail::Brief)?;
            Ok(Exit::Success)
        }
    }
}

fn written_summary(dir: &Path, files: &[EmbeddedFile]) -> Summary {
    let (count, folder) = (counted(files.len() as u64, "file"), shell::path(dir));
    let mut summary = Summary::new(
        Tone::Good,
        "done",
        format!("wrote {count} to {}", whole(&folder)),
    );
    if files.iter().any(|(name, _)| is_scenario(name)) {
        summary.push(Block::command("run", format!("kraftsim run {folder}")));
    }
    for (name, _) in files.iter().filter(|(name, _)| is_upgrade_path(name)) {
        let file = shell::path(dir.join(name));
        summary.push(Block::command(
            "rehearse",
            format!("kraftsim rehearse --path {file}"),
        ));
    }
    if files.iter().any(|(name, _)| top_dir(name) == SAMPLE_DIR) {
        let has_comma =
            std::path::absolute(dir).is_ok_and(|root| root.to_string_lossy().contains(','));
        let caveat = if has_comma {
            "log.dirs cannot contain a comma, so use the path files of the sample cluster instead of -c"
        } else {
            "log.dirs of the sample cluster is absolute; in a moved or copied folder, use the path files instead of -c"
        };
        summary.push(Block::step("note", caveat));
    }
    summary
}

fn is_scenario(name: &str) -> bool {
    Path::new(name).extension() == Some("scenario".as_ref())
}

fn is_upgrade_path(name: &str) -> bool {
    Path::new(name).extension() == Some("path".as_ref())
}

fn top_dir(name: &str) -> &str {
    name.split('/').next().unwrap_or_default()
}

/// Selects embedded files by file name (the extension is optional) or by folder. Without names, selects all files.
fn select(names: &[String]) -> Result<Vec<EmbeddedFile>, Diagnosis> {
    let is_match = |name: &str, file: &str| {
        !name.is_empty()
            && (Path::new(file).starts_with(name)
                || Path::new(file).with_extension("") == Path::new(name))
    };
    let all = || simulations::FILES.iter().copied();
    if let Some(name) = names
        .iter()
        .find(|name| !all().any(|(file, _)| is_match(name, file)))
    {
        if ["list", "run", "write"].contains(&name.as_str()) {
            return Err(
                Diagnosis::new(format!("`{name}` must directly follow `examples`"))
                    .advice("move the options after it"),
            );
        }
        let suggestion = nearest(name, all().flat_map(|(file, _)| [top_dir(file), file]));
        let advice = suggestion.map_or("`kraftsim examples` lists them".to_owned(), |suggestion| {
            format!("did you mean `{suggestion}`?")
        });
        return Err(Diagnosis::new("there is no such example")
            .found(name)
            .advice(advice));
    }
    Ok(all()
        .filter(|(file, _)| names.is_empty() || names.iter().any(|name| is_match(name, file)))
        .collect())
}

/// Returns `files` together with the data files in the same top-level folders.
fn with_data_files(files: &[EmbeddedFile]) -> Vec<EmbeddedFile> {
    let all = simulations::FILES.iter().copied();
    all.filter(|(name, _)| {
        let is_data_file = !is_scenario(name) && !is_upgrade_path(name);
        files.iter().any(|(selected_name, _)| {
            selected_name == name || (is_data_file && top_dir(selected_name) == top_dir(name))
        })
    })
    .collect()
}

/// The title of a scenario, or the first comment of an upgrade path (the input of `rehearse --path`).
fn title(content: &[u8]) -> String {
    let text = String::from_utf8_lossy(content);
    let first = |prefix: &str| text.lines().find_map(|line| line.strip_prefix(prefix));
    let title = first("title ").map(|title| title.trim_matches('"'));
    title.or_else(|| first("# ")).unwrap_or_default().to_owned()
}

fn list(args: &ListArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let mut files = select(&args.names)?;
    files.retain(|(name, _)| is_scenario(name) || is_upgrade_path(name));
    let sample = format!("This includes the sample cluster in {SAMPLE_DIR}/three-controllers.");
    let mut summary = Summary::section(counted(files.len() as u64, "example"))
        .with(Block::command(
            "run a folder or a file",
            "kraftsim examples run kip-1170",
        ))
        .with(Block::command("write all", "kraftsim examples write DIR"))
        .with(Block::step("", sample));
    for group in files.chunk_by(|file, other| top_dir(file.0) == top_dir(other.0)) {
        let rows = group
            .iter()
            .map(|(name, content)| [(*name).to_owned(), title(content)]);
        summary.push(Table::of_rows(rows));
    }
    let examples = files
        .iter()
        .map(|(name, content)| json!({ "name": name, "title": title(content) }));
    args.output.print(
        console,
        &summary,
        &json!({ "examples": examples.collect::<Value>() }),
    )?;
    Ok(Exit::Success)
}

fn write_error(error: &io::Error) -> Diagnosis {
    Diagnosis::new(format!("the examples cannot be written: {error}"))
}

fn write(dir: &Path, files: &[EmbeddedFile]) -> Result<(), Diagnosis> {
    const COMMAND: &str = "examples write";
    NewFolder::for_option(dir, COMMAND, |out| {
        let root = std::path::absolute(dir).map_err(|error| write_error(&error))?;
        files.iter().try_for_each(|(name, content)| {
            let config = relocated_config(name, content, &root);
            out.file(name, config.as_deref().unwrap_or(content))
                .map_err(|error| error.to_diagnosis(COMMAND))
        })
    })
}

/// Rewrites `log.dirs` of a sample `server.properties` to point below `root`. Returns `None` for other files, and if the path
/// contains a comma, which separates entries in `log.dirs`.
fn relocated_config(name: &str, content: &'static [u8], root: &Path) -> Option<bytes::Bytes> {
    let data = root
        .join(name.strip_suffix("server.properties")?)
        .join("data");
    let mut properties = Properties::parse(name, &content.into()).ok()?;
    properties.set(
        "log.dirs",
        data.to_str().filter(|path| !path.contains(','))?,
    );
    Some(properties.to_bytes())
}

/// Runs embedded scenarios from a temporary folder, because they load files by relative path.
fn run_scenarios(args: &RunArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let extract_advice = "write it out first: kraftsim examples write DIR";
    if args.bless {
        return Err(Diagnosis::new("--bless cannot change a shipped scenario")
            .advice(extract_advice)
            .into());
    }
    let names = strings(args.paths.iter().map(|path| path.display()));
    for name in &names {
        if !select(std::slice::from_ref(name))?
            .iter()
            .any(|(file, _)| is_scenario(file))
        {
            let advice = format!(
                "{extract_advice}; then: kraftsim rehearse --path DIR/{SAMPLE_DIR}/to-4.4.path"
            );
            return Err(Diagnosis::new("this example has no scenario")
                .found(name)
                .advice(advice)
                .into());
        }
    }
    let mut files = select(&names)?;
    files.retain(|(name, _)| is_scenario(name));
    // Fall back to the working directory, because a minimal container has no `/tmp`.
    let temporary = tempfile::tempdir()
        .or_else(|_| tempfile::tempdir_in("."))
        .map_err(|error| write_error(&error))?;
    let root = temporary.path().join("examples");
    write(&root, &with_data_files(&files))?;
    let paths: Vec<PathBuf> = files.iter().map(|(name, _)| root.join(name)).collect();
    let mut sources = scenarios::find(&paths)?;
    for (source, (name, _)) in sources.iter_mut().zip(&files) {
        (*name).clone_into(&mut source.name);
    }
    let exit = run_sources(args, &sources, console)?;
    if exit == Exit::Failed {
        console.notify(&format!(
            "the temporary copy is removed; to repeat a scenario, {extract_advice}"
        ))?;
    }
    Ok(exit)
}
