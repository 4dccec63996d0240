//! Writes runs as an HTML report.

use std::io::{self, Write};
use std::path::Path;

use files::json::Secrets;
use files::new_folder::Access;
use output::Summary;
use terminal::Diagnosis;
use viewer::{Embedding, Grid, Recording, Report};

use super::report::{RunReport, all_runs};

pub(crate) const REPORT_FILE: &str = "report.html";

pub(crate) struct HtmlOptions<'a> {
    pub(crate) summary: Summary,
    /// Whether `summary` is about the report's only run.
    pub(crate) is_of_only_run: bool,
    pub(crate) grids: &'a [Grid],
    /// The command line that produced the runs; `None` if the scenario files alone reproduce them.
    pub(crate) command_line: Option<&'a [String]>,
    pub(crate) secrets: Secrets,
}

impl HtmlOptions<'_> {
    /// The options for a report that begins with the answer that the terminal shows.
    pub(crate) fn answering(summary: &Summary) -> Self {
        HtmlOptions {
            summary: summary.clone(),
            is_of_only_run: false,
            grids: &[],
            command_line: None,
            secrets: Secrets::Redacted,
        }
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

/// The command line without those options, and without the `further` ones.
pub(crate) fn repeat_command(command_line: &[String], further: &[(&str, bool)]) -> String {
    let mut argv = vec!["kraftsim"];
    let mut arguments = command_line.iter().skip(1).map(String::as_str);
    while let Some(argument) = arguments.next() {
        let name = argument.split('=').next().unwrap_or(argument);
        match OMITTED_OPTIONS
            .iter()
            .chain(further)
            .find(|(option, _)| *option == name)
        {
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
    let texts: Vec<String> = runs
        .iter()
        .map(|report| match options.secrets {
            Secrets::Shown => report.source.text.clone(),
            Secrets::Redacted => report.source.masked_text(),
        })
        .collect();
    let recordings: Vec<Recording<'_>> = runs
        .iter()
        .zip(&texts)
        .map(|(report, text)| Recording {
            file: &report.source.name,
            text,
            scenario: &report.scenario,
            outcome: &report.outcome,
            options: &report.options,
            loaded: &report.loaded,
        })
        .collect();
    let generating_command = options.command_line.map(|line| repeat_command(line, &[]));
    let distributions = reports.iter().filter_map(super::measurements::table);
    let report = Report {
        summary: Some(&options.summary),
        is_of_only_run: options.is_of_only_run,
        grids: options.grids,
        distributions: &distributions.collect::<Vec<_>>(),
        made_by: generating_command.as_deref(),
        embedding: match options.secrets {
            Secrets::Shown => Embedding::Verbatim,
            Secrets::Redacted => Embedding::Redacted,
        },
    };
    report.write(out, &recordings)
}

#[cfg(test)]
mod tests {
    use super::repeat_command;

    #[test]
    fn the_repeat_command_omits_output_options() {
        let repeat = |line| repeat_command(&shlex::split(line).unwrap(), &[]);
        let line = "./kraftsim rehearse 'my dir' --report a.html --to 4.4.0";
        assert_eq!(repeat(line), "kraftsim rehearse 'my dir' --to 4.4.0");
        let line = "kraftsim explore --report=a.html --write b --resume --seeds 7";
        assert_eq!(repeat(line), "kraftsim explore --seeds 7");
    }
}
