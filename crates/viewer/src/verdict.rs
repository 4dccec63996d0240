//! Renders the overall result of a command at the top of its HTML report.

use std::io::{self, Write};

use engine::judge::RunResult;

/// The overall result of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Status {
    Passed,
    Warning,
    Failed,
    KnownBug,
    AsExpected,
}

impl From<RunResult> for Status {
    fn from(result: RunResult) -> Self {
        match result {
            RunResult::Passed => Status::Passed,
            RunResult::AsExpected => Status::AsExpected,
            RunResult::KnownBug => Status::KnownBug,
            _ => Status::Failed,
        }
    }
}

/// The summary that the command printed. The lines are plain text, and must hold no secrets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub(crate) status: Status,
    headline: String,
    /// Each line, with the index of the run that it links to.
    details: Vec<(String, Option<usize>)>,
    not_checked: Vec<String>,
    is_of_only_run: bool,
}

impl Verdict {
    /// Creates a verdict that has only a headline.
    pub fn new(status: Status, headline: impl Into<String>) -> Self {
        Verdict {
            status,
            headline: headline.into(),
            details: Vec::new(),
            not_checked: Vec::new(),
            is_of_only_run: false,
        }
    }

    /// Adds lines below the headline. Their indentation is kept.
    #[must_use]
    pub fn details(mut self, lines: impl IntoIterator<Item = String>) -> Self {
        self.details
            .extend(lines.into_iter().map(|line| (line, None)));
        self
    }

    /// Adds a line below the headline that opens the run with this index.
    #[must_use]
    pub fn link(mut self, line: String, run: usize) -> Self {
        self.details.push((line, Some(run)));
        self
    }

    /// Marks this as the verdict of the report's only run, which is then not presented as one example of many.
    #[must_use]
    pub fn of_only_run(mut self) -> Self {
        self.is_of_only_run = true;
        self
    }

    /// Adds items to the "Not checked" list.
    #[must_use]
    pub fn not_checked(mut self, lines: impl IntoIterator<Item = String>) -> Self {
        self.not_checked.extend(lines);
        self
    }

    /// Writes static HTML, because CI systems and mail clients show reports with scripts disabled.
    pub(crate) fn write_html(&self, out: &mut impl Write) -> io::Result<()> {
        let (class, label) = match self.status {
            Status::Passed => ("passed", "✓ Passed"),
            Status::Warning => ("warning", "! Warning"),
            Status::AsExpected => ("passed", "As expected"),
            Status::KnownBug => ("warning", "! Known bug"),
            Status::Failed => ("failed", "✗ Failed"),
        };
        write!(
            out,
            r#"<section id="result" class="{class}" aria-label="Result"{}><h1><strong>{label}</strong> {}</h1>"#,
            if self.is_of_only_run {
                " data-only-run"
            } else {
                ""
            },
            escape_html(&self.headline)
        )?;
        if !self.details.is_empty() {
            let lines = self.details.iter().map(|(line, run)| match run {
                Some(run) => format!(r##"<a href="#run={run}">{}</a>"##, escape_html(line)),
                None => escape_html(line),
            });
            write!(out, "<pre>{}</pre>", lines.collect::<Vec<_>>().join("\n"))?;
        }
        if !self.not_checked.is_empty() {
            write!(out, "<h2>Not checked</h2><ul>")?;
            for line in &self.not_checked {
                write!(out, "<li>{}</li>", escape_html(line))?;
            }
            write!(out, "</ul>")?;
        }
        write!(out, "</section>")
    }
}

/// Escapes text for the content of an HTML element. The result is not safe in attributes.
pub(crate) fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_escaped_and_only_a_pass_has_a_check_mark() {
        for status in [
            Status::Passed,
            Status::AsExpected,
            Status::KnownBug,
            Status::Warning,
            Status::Failed,
        ] {
            let name = || "<b>&".to_owned();
            let verdict = Verdict::new(status, name());
            let verdict = verdict
                .details([name()])
                .not_checked([name()])
                .link(name(), 0);
            let mut html = Vec::new();
            verdict.write_html(&mut html).expect("memory is writable");
            let html = String::from_utf8_lossy(&html);
            assert_eq!(html.matches("&lt;b>&amp;").count(), 4, "{html}");
            assert_eq!(html.contains('✓'), status == Status::Passed);
        }
    }
}
