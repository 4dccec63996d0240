//! Rewrites conditions in the syntax of scenario version 3. Only single words change, so layout and comments are
//! preserved.

use crate::condition_table::standard_name;
use crate::group::is_ambiguous;
use crate::token::tokenize;
use crate::verbs::judging::Judging;
use crate::{Command, Problem, parse, parse_command};

/// The text with the standard names, and with `all of` where a group needs a quantifier. Every line keeps its meaning.
///
/// # Errors
///
/// If the text is not a valid scenario.
pub fn respelled(text: &str) -> Result<String, Problem> {
    let mut new = text.to_owned();
    for statement in parse(text)?.all_statements().into_iter().rev() {
        let span = statement.command.span.clone();
        new.replace_range(span.clone(), &respelled_line(&text[span])?);
    }
    Ok(new)
}

/// Only the parser knows whether `quiet` is a condition or the name of a topic, so each edit is tried.
fn respelled_line(line: &str) -> Result<String, Problem> {
    let (mut new, mut command) = (line.to_owned(), parse_command(line)?);
    for token in tokenize(line, 0)?.tokens.iter().rev() {
        let (before, after) = new.split_at(token.span.end);
        let ambiguous = ambiguous_clauses(&command);
        let insertions = [" all of", " on all of running"]
            .into_iter()
            .filter(|_| ambiguous > 0);
        let quantified = insertions
            .map(|words| [before, words, after].concat())
            .find_map(|edited| {
                let parsed = parse_command(&edited).ok()?;
                (ambiguous_clauses(&parsed) < ambiguous).then_some((edited, parsed))
            });
        if let Some(edit) = quantified {
            (new, command) = edit;
        }
        if let Some(name) = standard_name(token.kind.as_written()) {
            let edited = [&new[..token.span.start], name, &new[token.span.end..]].concat();
            if parse_command(&edited).as_ref() == Ok(&command) {
                new = edited;
            }
        }
    }
    Ok(new)
}

fn ambiguous_clauses(command: &Command) -> usize {
    let is_forbidden = matches!(command, Command::Judging(Judging::Never(_)));
    let clauses = command
        .condition()
        .into_iter()
        .flat_map(|condition| &condition.clauses);
    clauses
        .filter(|clause| is_ambiguous(clause, is_forbidden))
        .count()
        + command.deferred().map_or(0, ambiguous_clauses)
}

#[cfg(test)]
mod tests {
    use super::respelled;

    #[test]
    fn only_conditions_change() {
        let old = "try when quiet  and no down 1,2 create-topic quiet # quiet\r\nat 60s never metadata-version 4.0-IV3 and working\n";
        let new = "try when quiescent  and no down all of 1,2 create-topic quiet # quiet\r\n\
                   at 60s never metadata-version 4.0-IV3 on all of running and ready\n";
        assert_eq!(respelled(old).unwrap(), new);
    }
}
