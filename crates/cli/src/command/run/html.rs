//! Writes runs as an HTML report.

use std::io::{self, BufWriter, Write};
use std::path::Path;

use files::json::Secrets;
use files::new_folder::{Access, discard_partial_file};
use terminal::{Diagnosis, Exit};
use viewer::{Embedding, Grid, Recording, Report, Status, Verdict};

use super::report::RunReport;

pub(crate) const REPORT_FILE: &str = "report.html";

/// The banner for a command that did not succeed, else `None`. It is needed because the report may contain only runs that passed.
fn banner(exit: Exit, details: Vec<String>) -> Option<Verdict> {
    let verdict = match exit {
        Exit::SUCCESS => return None,
        Exit::Interrupted => Verdict::new(Status::Warning, "interrupted before the last run"),
        _ => Verdict::new(Status::Failed, "some runs failed"),
    };
    Some(verdict.details(details))
}

pub(crate) struct HtmlOptions<'a> {
    pub(crate) verdict: Option<Verdict>,
    pub(crate) grids: &'a [Grid],
    /// The command line that produced the runs; `None` if the scenario files alone reproduce them.
    pub(crate) command_line: Option<&'a [String]>,
    pub(crate) secrets: Secrets,
}

impl HtmlOptions<'_> {
    /// Creates the default options, with a banner that shows `details` unless `exit` is a success.
    pub(crate) fn new(exit: Exit, details: Vec<String>) -> Self {
        HtmlOptions {
            verdict: banner(exit, details),
            grids: &[],
            command_line: None,
            secrets: Secrets::Redacted,
        }
    }

    /// Writes the report to a new file, and returns the permissions of the file.
    pub(crate) fn save(&self, path: &Path, reports: &[RunReport]) -> Result<Access, Diagnosis> {
        let access = match self.secrets {
            Secrets::Shown => Access::OwnerOnly,
            Secrets::Redacted => Access::Umask,
        };
        let mut out = BufWriter::new(access.new_file(path, "--report")?);
        let result = write(&mut out, reports, self).and_then(|()| out.flush());
        result.map_err(|error| discard_partial_file(path, &error))?;
        Ok(access)
    }

    pub(crate) fn render(&self, reports: &[RunReport]) -> Vec<u8> {
        let mut out = Vec::new();
        write(&mut out, reports, self).expect("memory can be written");
        out
    }
}

/// Pairs of (option, takes a value) omitted from the command that repeats the runs, because they create files or depend on earlier runs.
const OMITTED_OPTIONS: [(&str, bool); 5] = [
    ("--report", true),
    ("--write", true),
    ("--keep", true),
    ("--coverage", true),
    ("--resume", false),
];

fn repeat_command(command_line: &[String]) -> String {
    let mut argv = vec!["kraftsim"];
    let mut arguments = command_line.iter().skip(1).map(String::as_str);
    while let Some(argument) = arguments.next() {
        let name = argument.split('=').next().unwrap_or(argument);
        match OMITTED_OPTIONS.iter().find(|(option, _)| *option == name) {
            None => argv.push(argument),
            Some((_, true)) if !argument.contains('=') => {
                arguments.next();
            }
            Some(_) => {}
        }
    }
    shlex::try_join(argv).expect("an argument has no NUL byte")
}

fn write(out: &mut impl Write, reports: &[RunReport], options: &HtmlOptions<'_>) -> io::Result<()> {
    let texts = reports.iter().map(|report| match options.secrets {
        Secrets::Shown => report.source.text.clone(),
        Secrets::Redacted => report.source.masked_text(),
    });
    let texts: Vec<String> = texts.collect();
    let recordings = reports.iter().zip(&texts).map(|(report, text)| Recording {
        file: &report.source.name,
        text,
        scenario: &report.scenario,
        outcome: &report.outcome,
        options: &report.options,
        loaded: &report.loaded,
    });
    let recordings: Vec<Recording<'_>> = recordings.collect();
    let generating_command = options.command_line.map(repeat_command);
    let mut report = Report::default();
    report.verdict = options.verdict.as_ref();
    report.grids = options.grids;
    report.made_by = generating_command.as_deref();
    if options.secrets == Secrets::Shown {
        report.embedding = Embedding::Verbatim;
    }
    report.write(out, &recordings)
}

#[cfg(test)]
mod tests {
    use super::repeat_command;

    #[test]
    fn the_repeat_command_omits_output_options() {
        let repeat = |line| repeat_command(&shlex::split(line).unwrap());
        let line = "./kraftsim rehearse 'my dir' --report a.html --to 4.4.0";
        assert_eq!(repeat(line), "kraftsim rehearse 'my dir' --to 4.4.0");
        let line = "kraftsim explore --report=a.html --write b --resume --seeds 7";
        assert_eq!(repeat(line), "kraftsim explore --seeds 7");
    }
}
