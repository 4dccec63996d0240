//! Gives every requested form a result, also if the command ends without a verdict.
//!
//! The forms are taken from the words of the command line, and not from its parsed options, because the error may be in another option.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::io::Write as _;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};

use engine::judge::Batch;
use files::new_folder::Access;
use output::Summary;
use terminal::{Console, Exit, Layout, Style};

use super::{CommandOutcome, Forms, file, headline};
use crate::report_file;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    Json,
    Junit,
    Markdown,
    Report,
}

/// The forms of the verdict that a command line asks for, each with its file, or with none for standard output.
pub(crate) struct Requested {
    command: String,
    forms: Vec<(Form, Option<PathBuf>)>,
}

/// The long options among `words`, each with its value if it has one and is among those that matter here.
fn options(words: &[OsString]) -> Vec<(&[u8], Option<&OsStr>)> {
    let mut words = words.iter().take_while(|word| *word != "--").peekable();
    let mut all = Vec::new();
    while let Some(word) = words.next() {
        let Some(option) = word.as_bytes().strip_prefix(b"--") else {
            continue;
        };
        let mut parts = option.splitn(2, |byte| *byte == b'=');
        let (name, mut value) = (parts.next().unwrap_or_default(), parts.next());
        if value.is_none() && matches!(name, b"report" | b"path") {
            let next = words.next_if(|next| !next.as_bytes().starts_with(b"--"));
            value = next.map(|next| next.as_bytes());
        }
        all.push((name, value.map(OsStr::from_bytes)));
    }
    all
}

impl Requested {
    /// `words` begin with the subcommand. `options_in` reads a path file.
    pub(crate) fn by(words: &[OsString], options_in: fn(&Path) -> Vec<OsString>) -> Self {
        let given = options(words);
        let paths = given.iter().filter(|(name, _)| *name == b"path");
        let lines: Vec<OsString> = paths
            .filter_map(|(_, file)| *file)
            .flat_map(|file| options_in(Path::new(file)))
            .collect();
        let mut forms = Vec::new();
        for (name, value) in options(&lines).into_iter().chain(given.iter().copied()) {
            let form = match (name, value) {
                (b"json", None) => Form::Json,
                (b"junit", _) => Form::Junit,
                (b"markdown", _) => Form::Markdown,
                (b"report", Some(_)) => Form::Report,
                _ => continue,
            };
            // As for the command itself, the last value counts.
            forms.retain(|(earlier, _)| *earlier != form);
            forms.push((form, value.map(PathBuf::from)));
        }
        let command = words.first().map(|word| word.to_string_lossy());
        Requested {
            command: command.unwrap_or_default().into_owned(),
            forms,
        }
    }

    fn files(&self) -> impl Iterator<Item = (Form, &Path)> {
        let forms = self.forms.iter();
        forms.filter_map(|(form, path)| Some((*form, path.as_deref()?)))
    }

    /// What `form` shows for a command without a verdict. Without `errors`, the command has not come to its end.
    fn render(&self, form: Form, errors: &[Summary]) -> String {
        let mut batch = Batch::default();
        batch.is_incomplete = errors.is_empty();
        let summary = if errors.is_empty() {
            headline(
                &batch,
                "the command has not finished, or had no result to write",
            )
        } else {
            Summary::new(
                terminal::console::Tone::Bad,
                "no verdict",
                "the command has ended with an error",
            )
        };
        let verdict = CommandOutcome::new(&self.command, &batch, &summary);
        let forms = Forms::of(&verdict, summary.clone(), errors);
        match form {
            Form::Json => {
                let document = forms.document(serde_json::Map::new(), Vec::new());
                serde_json::to_string_pretty(&document).expect("its keys are strings") + "\n"
            }
            Form::Junit => file::JUNIT.content(&forms.junit()),
            Form::Markdown => forms.markdown(),
            Form::Report => {
                viewer::report_without_runs(&Layout::new(Style::Plain).summary(&forms.summary))
            }
        }
    }

    /// Writes a file, unless it is neither new nor an earlier result. Such a file is what the command itself complains about.
    fn save(&self, form: Form, path: &Path, errors: &[Summary]) {
        let text = self.render(form, errors);
        _ = match form {
            Form::Junit => file::JUNIT.save(path, &text),
            Form::Markdown => file::MARKDOWN.save(path, &text),
            Form::Report if report_file::exists(path) => {
                report_file::save(path, Access::Umask, |out| out.write_all(text.as_bytes()))
            }
            Form::Report | Form::Json => Ok(()),
        };
    }

    /// Takes the results out of the files of an earlier command, so that none remains even if this one is killed.
    pub(crate) fn begin(&self) {
        for (form, path) in self.files() {
            let exists = match form {
                Form::Junit => file::JUNIT.exists(path),
                Form::Markdown => file::MARKDOWN.exists(path),
                Form::Report | Form::Json => report_file::exists(path),
            };
            if exists {
                self.save(form, path, &[]);
            }
        }
    }

    /// Whether the command has written its own result to this file.
    fn has_result(&self, form: Form, path: &Path) -> bool {
        let pending = match form {
            Form::Markdown => file::MARKDOWN.content(&self.render(form, &[])),
            _ => self.render(form, &[]),
        };
        let is_pending = |length| {
            length == pending.len() as u64
                && fs::read(path).is_ok_and(|text| text == pending.as_bytes())
        };
        let length = path.metadata().map_or(0, |file| file.len());
        length > 0 && !is_pending(length)
    }

    /// Puts the errors of a command, or its interruption, into the forms that have no result.
    pub(crate) fn end(&self, console: &mut Console, ending: &Ending) {
        if ending.errors.is_empty() && ending.exit != Exit::Interrupted {
            return;
        }
        for (form, path) in self.files() {
            // A report with runs is worth more than the message of a later error.
            let is_overruled = ending.is_aborted && form != Form::Report;
            if is_overruled || !self.has_result(form, path) {
                self.save(form, path, &ending.errors);
            }
        }
        let mut printed = self.forms.iter().filter(|(_, path)| path.is_none());
        if let (Some((form, _)), None, false) = (printed.next(), printed.next(), ending.has_output)
        {
            // The status says already that there is no verdict.
            let text = self.render(*form, &ending.errors);
            _ = console
                .out
                .write_all(text.as_bytes())
                .and_then(|()| console.out.flush());
        }
    }
}

/// How a command has ended.
pub(crate) struct Ending {
    pub(crate) exit: Exit,
    pub(crate) errors: Vec<Summary>,
    /// Whether the last error has ended the command, so that a verdict which it has given before does not hold.
    pub(crate) is_aborted: bool,
    /// Whether anything has been printed to standard output.
    pub(crate) has_output: bool,
}
