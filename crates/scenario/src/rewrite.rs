//! Edits the text of a scenario in place, so that its layout and comments stay.

use std::collections::BTreeMap;

use crate::action::Declaration;
use crate::action::{Action, DiskAction};
use crate::document::output_line;
use crate::old::{in_current_words, parse_as_written};
use crate::token::word_or_quoted;
use crate::{Command, Scenario, Span, Statement};

/// Replaces these parts of `text`. They must not overlap, and insertions at one position keep their order.
fn edit(text: &str, mut edits: Vec<(Span, String)>) -> String {
    edits.sort_by_key(|(span, _)| (span.start, span.end));
    let (mut out, mut copied_up_to) = (String::with_capacity(text.len()), 0);
    for (span, new) in edits {
        out.push_str(&text[copied_up_to..span.start]);
        // The last line of the text may lack its terminator.
        if new.ends_with('\n') && !out.is_empty() && !out.ends_with('\n') {
            out.push_str(line_ending(text));
        }
        out.push_str(&new);
        copied_up_to = span.end;
    }
    out + &text[copied_up_to..]
}

/// The line ending that `text` uses.
pub fn line_ending(text: &str) -> &'static str {
    if text.contains("\r\n") { "\r\n" } else { "\n" }
}

impl Scenario {
    /// Returns `text`, the scenario's source, with `map_path` applied to the path of each `load` command.
    pub fn with_paths(&self, text: &str, map_path: impl Fn(&str) -> String) -> String {
        let paths = self.all_commands().filter_map(|command| {
            let Action::Disk(DiskAction::Load { path, .. }) = command.action()? else {
                return None;
            };
            Some((path.span.clone(), word_or_quoted(&map_path(&path.value))))
        });
        edit(text, paths.collect())
    }

    /// Returns `text`, the scenario's source, with the actual output in place of the expected output.
    ///
    /// `printed` has the output lines of each statement, in the order of [`Scenario::statements`]. A statement without an entry has none.
    pub fn bless(&self, text: &str, printed: &[Vec<String>]) -> String {
        edit(text, self.output_edits(text, printed))
    }

    fn output_edits(&self, text: &str, printed: &[Vec<String>]) -> Vec<(Span, String)> {
        let edits = self.statements().enumerate().map(|(index, statement)| {
            let lines = printed.get(index).into_iter().flatten();
            let output = lines.map(|line| output_line(line) + line_ending(text));
            (statement.expected.span.clone(), output.collect())
        });
        edits.collect()
    }

    /// Like [`Self::bless`], but also writes each command and prefix in which the tree differs from `text`, such as those that were
    /// converted from an earlier version.
    pub fn rewrite(&self, text: &str, printed: &[Vec<String>]) -> String {
        let as_written = parse_as_written(text).unwrap_or_default();
        let written = as_written.all_statements().into_iter();
        let written: BTreeMap<usize, &Statement> =
            written.map(|old| (old.command.span.start, old)).collect();
        let mut edits = self.output_edits(text, printed);
        for statement in self.all_statements() {
            let (command, span) = (&statement.command.value, statement.command.span.clone());
            let prefix = statement.expected_outcome().prefix();
            let Some(old) = written.get(&span.start).filter(|_| !span.is_empty()) else {
                edits.push((span, format!("{prefix}{command}{}", line_ending(text))));
                continue;
            };
            if old.expected_outcome() != statement.expected_outcome() {
                edits.push((statement.demand.span.clone(), prefix.to_owned()));
            }
            let is_version = matches!(command, Command::Declaration(Declaration::Version(_)));
            if old.command.value != *command || is_version {
                edits.push((span, command.to_string()));
            } else if let Some(new) = in_current_words(&text[span.clone()], command) {
                edits.push((span, new));
            }
        }
        edit(text, edits)
    }

    /// Adds a declaration to the scenario's `text`. It replaces one of the same kind, or else goes above the first command.
    pub fn with_declaration(&self, text: &str, new: &Declaration) -> String {
        let existing = self.statements().find(|statement| {
            matches!(&statement.command.value, Command::Declaration(old)
                if std::mem::discriminant(old) == std::mem::discriminant(new))
        });
        match existing {
            Some(old) => edit(text, vec![(old.command.span.clone(), new.to_string())]),
            None => self.with_first_line(text, &new.to_string()),
        }
    }

    /// Adds `line` above the first command of `text`.
    pub(crate) fn with_first_line(&self, text: &str, line: &str) -> String {
        let mut spans = self.statements().map(|statement| &statement.command.span);
        let first = spans
            .find(|span| !span.is_empty())
            .map_or(0, |span| span.start);
        let start = text[..first].rfind('\n').map_or(0, |end| end + 1);
        let line = format!("{line}{}", line_ending(text));
        edit(text, vec![(start..start, line)])
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_path_of_a_scheduled_load_is_rewritten() {
        let text = "controllers 1\nat 1s load 1 from old\n";
        let rewritten = crate::parse(text)
            .unwrap()
            .with_paths(text, |_| "new".to_owned());
        assert_eq!(rewritten, text.replace("old", "new"));
    }
}
