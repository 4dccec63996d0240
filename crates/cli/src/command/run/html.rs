//! Writes runs as an HTML report.

use std::io::{self, Write};
use std::path::Path;

use engine::judge::{Checks, RunResult, skip_notes};
use files::json::Secrets;
use files::new_folder::Access;
use terminal::{Diagnosis, Exit};
use viewer::{Embedding, Grid, Recording, Report, Status, Verdict};

use super::report::{RunReport, all_runs};

pub(crate) const REPORT_FILE: &str = "report.html";

/// The banner for a command that did not succeed, else `None`. It is needed because the report may contain only runs that passed.
fn banner(exit: Exit, result: RunResult, failure: &str) -> Option<Verdict> {
    match exit {
        Exit::SUCCESS => None,
        Exit::Interrupted => Some(Verdict::new(
            Status::Warning,
            "interrupted before the last run",
        )),
        Exit::Failed if result == RunResult::KnownBug => Some(Verdict::new(
            Status::KnownBug,
            format!("{failure}; not accepted"),
        )),
        _ => Some(Verdict::new(Status::Failed, failure)),
    }
}

pub(crate) struct HtmlOptions<'a> {
    pub(crate) verdict: Option<Verdict>,
    /// Lines that qualify a result without a verdict, such as what was not checked.
    pub(crate) notes: Vec<String>,
    pub(crate) grids: &'a [Grid],
    /// The command line that produced the runs; `None` if the scenario files alone reproduce them.
    pub(crate) command_line: Option<&'a [String]>,
    pub(crate) secrets: Secrets,
}

impl HtmlOptions<'_> {
    /// Creates the default options, with this banner.
    pub(crate) fn with_verdict(verdict: Option<Verdict>) -> Self {
        HtmlOptions {
            verdict,
            notes: Vec::new(),
            grids: &[],
            command_line: None,
            secrets: Secrets::Redacted,
        }
    }

    /// The options for a report that begins with the answer that the terminal shows.
    pub(crate) fn answering(summary: &summary::Summary) -> Self {
        Self::with_verdict(Some(summary.clone().into()))
    }

    /// The options for a search, whose report shows only some runs. `checks` covers all of them. A banner shows `details` unless `exit` is a success.
    pub(crate) fn for_search(
        (exit, result): (Exit, RunResult),
        details: Vec<String>,
        checks: &Checks,
    ) -> Self {
        let banner = banner(exit, result, "in some runs");
        Self::with_banner(
            banner.map(|banner| banner.details(details)),
            Vec::new(),
            checks,
        )
    }

    /// The options for a report that has the only run of its command.
    pub(crate) fn for_run(exit: Exit, details: Vec<String>, report: &RunReport) -> Self {
        let banner = banner(exit, report.result(), &report.source.name).map(Verdict::of_only_run);
        Self::with_banner(banner, details, &report.checks())
    }

    fn with_banner(banner: Option<Verdict>, remarks: Vec<String>, checks: &Checks) -> Self {
        let mut skipped = skip_notes(checks, "--json");
        // The warnings of a scenario already include the stopped checks.
        skipped.retain(|note| remarks.iter().all(|remark| !remark.ends_with(note)));
        match banner {
            Some(banner) => Self::with_verdict(Some(banner.details(remarks).not_checked(skipped))),
            None => HtmlOptions {
                notes: [remarks, skipped].concat(),
                ..Self::with_verdict(None)
            },
        }
    }

    /// Adds lines to the banner, or to the notes if there is no banner.
    pub(crate) fn with_remarks(mut self, remarks: Vec<String>) -> Self {
        match self.verdict {
            Some(banner) => self.verdict = Some(banner.details(remarks)),
            None => self.notes = [remarks, self.notes].concat(),
        }
        self
    }

    /// Writes the file of `--report`, and returns the permissions that its content needs.
    pub(crate) fn save(&self, path: &Path, reports: &[RunReport]) -> Result<Access, Diagnosis> {
        let access = match self.secrets {
            Secrets::Shown => Access::OwnerOnly,
            Secrets::Redacted => Access::Umask,
        };
        crate::report_file::save(path, access, |out| write(out, reports, self))?;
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
    let runs = all_runs(reports);
    let texts = runs.iter().map(|report| match options.secrets {
        Secrets::Shown => report.source.text.clone(),
        Secrets::Redacted => report.source.masked_text(),
    });
    let texts: Vec<String> = texts.collect();
    let recordings = runs.iter().zip(&texts).map(|(report, text)| Recording {
        file: &report.source.name,
        text,
        scenario: &report.scenario,
        outcome: &report.outcome,
        options: &report.options,
        loaded: &report.loaded,
    });
    let recordings: Vec<Recording<'_>> = recordings.collect();
    let generating_command = options.command_line.map(repeat_command);
    let distributions = reports
        .iter()
        .filter_map(super::measurements::table)
        .collect::<Vec<_>>();
    let mut report = Report::default();
    report.notes = &options.notes;
    report.distributions = &distributions;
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
