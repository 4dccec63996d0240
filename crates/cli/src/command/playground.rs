//! `kraftsim playground`: writes an HTML page that runs scenarios in the browser.

use std::io::{BufWriter, Write as _};
use std::path::PathBuf;

use clap::Args;
use engine::describe::counted;
use engine::playback::Options;
use files::new_folder::{check_new_file, discard_partial_file, new_file};
use files::scenarios;
use terminal::{CommandError, Console, Diagnosis, Exit};
use viewer::PlaygroundScenario;

use super::run;

/// Arguments of `kraftsim playground`.
#[derive(Clone, Debug, Args)]
pub struct PlaygroundArgs {
    /// The HTML file to create
    #[arg(value_name = "PAGE")]
    pub page: PathBuf,
    /// The scenarios that the reader can choose: files, or directories of them. Scenarios that load recorded directories are
    /// left out
    #[arg(value_name = "FILE|DIR", required = true)]
    pub paths: Vec<PathBuf>,
}

/// Runs the command.
pub fn run(args: &PlaygroundArgs, console: &mut Console) -> Result<Exit, CommandError> {
    if !viewer::has_simulator() {
        let problem = Diagnosis::new("this build has no simulator for pages");
        return Err(problem
            .advice(
                "build kraftsim with `cargo xtask dist`: see \
                 docs/debugging.md#changing-a-run-in-the-browser",
            )
            .into());
    }
    check_new_file(&args.page, "PAGE")?;
    let mut entries = Vec::new();
    for source in scenarios::find(&args.paths)? {
        match run::run_scenario(source, &[], &Options::default()) {
            Ok(report) if report.loaded.is_empty() => entries.push(PlaygroundScenario {
                text: report.source.masked_text(),
                file: report.source.name,
            }),
            Ok(report) => writeln!(console.err, "left out: {}", report.source.name)?,
            Err(problem) => write!(console.err, "{}", problem.render(console.style))?,
        }
    }
    let mut out = BufWriter::new(new_file(&args.page, "PAGE")?);
    let result = viewer::write_playground(&mut out, &entries).and_then(|()| out.flush());
    result.map_err(|error| discard_partial_file(&args.page, &error))?;
    let count = counted(entries.len() as u64, "scenario");
    writeln!(console.out, "{count}")?;
    Ok(Exit::bad_input_if(u64::from(entries.is_empty())))
}
