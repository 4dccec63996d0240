//! Turns a [`Batch`] into the first line, the output and the exit status of a command.

mod errors;
mod file;
pub(crate) mod junit;
mod markdown;
mod requested;

use std::path::PathBuf;

use clap::Args;
use engine::judge::{AcceptedBugs, Batch, Conclusion, Doubt, ResultCounts, RunResult};
use files::new_folder::check_different;
use itertools::join;
use output::{Block, Summary, Tone};
use serde::Serialize;
use serde_json::Value;
use terminal::{CommandError, Console, Detail, Diagnosis, Exit};

use self::errors::ErrorDocument;
use self::junit::Case;
pub(crate) use self::requested::{Ending, Requested};
use crate::accept::known_bugs_document;
use crate::output_args::{OutputArgs, OutputFormat};
use crate::printing::strings;
use crate::problems::sentence;

/// The forms in which a verdict is given.
#[derive(Clone, Debug, Args)]
#[expect(
    clippy::option_option,
    reason = "clap's type for an option whose value is optional"
)]
pub struct VerdictArgs {
    #[command(flatten)]
    output: OutputArgs,
    /// Print XML test results instead of text; with =FILE, write it to that file besides
    #[arg(long, value_name = "FILE", require_equals = true)]
    junit: Option<Option<PathBuf>>,
    /// Print Markdown instead of text; with =FILE, write it to that file besides
    #[arg(long, value_name = "FILE", require_equals = true)]
    markdown: Option<Option<PathBuf>>,
}

/// What a command has found.
pub(crate) struct CommandOutcome<'a> {
    /// The name of the subcommand.
    pub(crate) command: &'a str,
    pub(crate) batch: &'a Batch,
    /// That of the batch, unless some input was bad, or the command gives its statuses another meaning.
    pub(crate) exit: Exit,
    pub(crate) summary: &'a Summary,
    /// The values of `--accept`.
    pub(crate) accept: &'a [&'static str],
    /// The parts that a CI server lists. With none, the whole command is one.
    pub(crate) cases: Vec<Case>,
}

impl<'a> CommandOutcome<'a> {
    pub(crate) fn new(command: &'a str, batch: &'a Batch, summary: &'a Summary) -> Self {
        CommandOutcome {
            command,
            batch,
            exit: exit_status(batch),
            summary,
            accept: &[],
            cases: Vec::new(),
        }
    }

    pub(crate) fn accepting(self, accept: &'a [&'static str]) -> Self {
        CommandOutcome { accept, ..self }
    }

    /// The accepted known bugs that no run has hit.
    fn unused_names(&self) -> Vec<&'static str> {
        let bugs = self.batch.known_bugs();
        let is_hit = |name: &str| {
            let accepted = AcceptedBugs::named([name]);
            bugs.iter().any(|(bug, _)| accepted.names(bug))
        };
        let names = self.accept.iter().copied();
        names
            .filter(|name| releases::harm(name).is_some() && !is_hit(name))
            .collect()
    }
}

/// The keys that mean the same in the JSON of every command.
#[derive(Serialize)]
pub(crate) struct BatchDocument {
    passed: bool,
    result: Option<RunResult>,
    results: ResultCounts,
    known_bugs_hit: Value,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    doubts: Vec<String>,
}

impl BatchDocument {
    pub(crate) fn of<V: Ord + Clone>(batch: &Batch<V>) -> Self {
        BatchDocument {
            passed: batch.conclusion() == Conclusion::Success,
            result: batch.result(),
            results: batch.results(),
            known_bugs_hit: known_bugs_document(&batch.known_bugs()),
            doubts: strings(batch.as_one_run().doubts),
        }
    }
}

#[derive(Serialize)]
struct Document<D> {
    #[serde(flatten)]
    own: D,
    #[serde(flatten)]
    batch: BatchDocument,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unused_accept: Vec<&'static str>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    errors: Vec<ErrorDocument>,
}

/// Renders a verdict and the errors of its command in the forms besides the text, which has the errors on standard error.
struct Forms<'a> {
    verdict: &'a CommandOutcome<'a>,
    errors: &'a [Summary],
    /// The summary with the errors.
    summary: Summary,
}

impl<'a> Forms<'a> {
    fn of(verdict: &'a CommandOutcome<'a>, mut summary: Summary, errors: &'a [Summary]) -> Self {
        summary.extend(errors.iter().cloned());
        Forms {
            verdict,
            errors,
            summary,
        }
    }

    fn exit(&self) -> Exit {
        self.verdict
            .exit
            .max(Exit::bad_input_if(self.errors.len() as u64))
    }

    fn result(&self) -> Option<RunResult> {
        self.verdict
            .batch
            .result()
            .filter(|_| self.exit() != Exit::BadInput)
    }

    fn document<D>(&self, own: D, unused_accept: Vec<&'static str>) -> Document<D> {
        Document {
            own,
            batch: BatchDocument {
                passed: self.exit() == Exit::Success,
                result: self.result(),
                ..BatchDocument::of(self.verdict.batch)
            },
            unused_accept,
            errors: self.errors.iter().map(ErrorDocument::of).collect(),
        }
    }

    fn junit(&self) -> String {
        let mut cases = self.verdict.cases.clone();
        cases.extend(self.errors.iter().map(errors::test_case));
        let whole = (self.verdict.command, self.result(), self.exit());
        junit::render(whole, &cases, &self.summary)
    }

    fn markdown(&self) -> String {
        markdown::render(&self.summary)
    }
}

impl VerdictArgs {
    pub(crate) fn is_json(&self) -> bool {
        self.output.format() == OutputFormat::Json
    }

    /// The options that print something in place of the text.
    fn printed_formats(&self) -> Vec<&'static str> {
        let formats = [
            self.is_json().then_some("--json"),
            (self.junit == Some(None)).then_some("--junit"),
            (self.markdown == Some(None)).then_some("--markdown"),
        ];
        formats.into_iter().flatten().collect()
    }

    /// Whether standard output gets the text, so that a command may add to it.
    pub(crate) fn is_text(&self) -> bool {
        self.printed_formats().is_empty()
    }

    /// The same options for a command that prints Markdown by default.
    pub(crate) fn or_markdown(&self) -> Self {
        let mut args = self.clone();
        if self.is_text() {
            args.markdown.get_or_insert(None);
        }
        args
    }

    /// Whether any form shows the summary.
    pub(crate) fn needs_summary(&self) -> bool {
        !self.is_json() || self.junit.is_some() || self.markdown.is_some()
    }

    /// Whether anything but the text is asked for.
    pub(crate) fn has_other_forms(&self) -> bool {
        self.is_json() || self.has_junit() || self.markdown.is_some()
    }

    /// Adds the options that a file gives, unless these give them too.
    pub(crate) fn merge(&mut self, other: VerdictArgs) {
        self.output.merge(&other.output);
        self.junit = self.junit.take().or(other.junit);
        self.markdown = self.markdown.take().or(other.markdown);
    }

    pub(crate) fn has_junit(&self) -> bool {
        self.junit.is_some()
    }

    pub(crate) fn detail(&self) -> Detail {
        self.output.detail()
    }

    /// Checks the options, so that a long run fails early.
    pub(crate) fn check(&self) -> Result<(), Diagnosis> {
        if let printed @ [_, _, ..] = &self.printed_formats()[..] {
            let error = Diagnosis::new(format!("only one of {} can print", printed.join(" and ")));
            return Err(error.advice("write the others to files: --junit=FILE, --markdown=FILE"));
        }
        let [junit, markdown] = [&self.junit, &self.markdown].map(|path| path.clone().flatten());
        check_different(&[("--junit", &junit), ("--markdown", &markdown)])?;
        junit.map_or(Ok(()), |path| file::JUNIT.check(&path))?;
        markdown.map_or(Ok(()), |path| file::MARKDOWN.check(&path))
    }

    /// Prints the verdict, and writes its files. `document` makes the command's own JSON keys.
    pub(crate) fn give<D: Serialize>(
        &self,
        console: &mut Console,
        verdict: &CommandOutcome<'_>,
        document: impl FnOnce() -> D,
    ) -> Result<Exit, CommandError> {
        let unused_accept = verdict.unused_names();
        let note = (!unused_accept.is_empty()).then(|| {
            let names = join(&unused_accept, ", ");
            Block::text(format!(
                "note: --accept names {names}, which did not occur."
            ))
        });
        let summary = verdict.summary.clone().with_all(note);
        let mut errors = console.errors.clone();
        // What is printed cannot be taken back, so it must know whether the files could be written.
        let saved = self.save(&Forms::of(verdict, summary.clone(), &errors));
        errors.extend(saved.as_ref().err().map(Diagnosis::to_summary));
        let forms = Forms::of(verdict, summary.clone(), &errors);
        if self.is_json() {
            files::json::print(console, &forms.document(document(), unused_accept))?;
        } else if self.junit == Some(None) {
            write!(console.out, "{}", forms.junit())?;
        } else if self.markdown == Some(None) {
            write!(console.out, "{}", forms.markdown())?;
        } else {
            console.print(&summary, self.detail())?;
        }
        saved?;
        Ok(forms.exit())
    }

    fn save(&self, forms: &Forms<'_>) -> Result<(), Diagnosis> {
        if let Some(Some(path)) = &self.junit {
            file::JUNIT.save(path, &forms.junit())?;
        }
        if let Some(Some(path)) = &self.markdown {
            file::MARKDOWN.save(path, &forms.markdown())?;
        }
        Ok(())
    }
}

pub(crate) fn exit_status<V: Ord + Clone>(batch: &Batch<V>) -> Exit {
    match batch.conclusion() {
        Conclusion::Success => Exit::Success,
        Conclusion::NoVerdict => Exit::NoVerdict,
        Conclusion::Incomplete => Exit::Interrupted,
        Conclusion::Failure => Exit::Failed,
    }
}

/// The first line of an answer, and why it is no verdict, if it is none.
pub(crate) fn headline<V: Ord + Clone>(batch: &Batch<V>, text: impl Into<String>) -> Summary {
    let all = batch.as_one_run();
    let (tone, label) = match (batch.conclusion(), all.result) {
        (Conclusion::Failure, RunResult::KnownBug) => (Tone::Bad, "known bug"),
        (Conclusion::Failure, _) => (Tone::Bad, "failed"),
        (Conclusion::Incomplete, _) => (Tone::Warning, "incomplete"),
        (Conclusion::NoVerdict, _) => (Tone::Bad, "no verdict"),
        (Conclusion::Success, RunResult::Passed) => (Tone::Good, "passed"),
        (Conclusion::Success, RunResult::AsExpected) => (Tone::Good, "as expected"),
        (Conclusion::Success, _) => (Tone::Warning, "known bug (accepted)"),
    };
    let doubts = all
        .doubts
        .into_iter()
        .filter(|doubt| batch.conclusion() == Conclusion::NoVerdict && *doubt != Doubt::Unchecked);
    let reasons = doubts.map(|doubt| Block::step("why", sentence(&doubt.to_string())));
    Summary::new(tone, label, text).with_all(reasons)
}

/// Adds a caveat to a headline that would read as a plain success.
pub(crate) fn qualify(headline: &mut Summary, caveat: &str) {
    if headline.tone == Tone::Good {
        headline.tone = Tone::Warning;
        headline.label += caveat;
    }
}
