//! Rewrites conditions in the syntax of format version 3. Words are replaced or inserted in place, so layout and comments are
//! preserved.

use crate::condition_table::standard_name;
use crate::quantifier::is_ambiguous;
use crate::token::tokenize;
use crate::verbs::assertion::Assertion;
use crate::{Command, Problem, parse, parse_command};

/// Replaces legacy keywords, and inserts `all of` where a group of nodes needs a quantifier. Every line keeps its meaning.
///
/// # Errors
///
/// If the text is not a valid scenario.
pub fn modernize_syntax(text: &str) -> Result<String, Problem> {
    let mut updated = text.to_owned();
    for statement in parse(text)?.all_statements().into_iter().rev() {
        let span = statement.command.span.clone();
        updated.replace_range(span.clone(), &modernize_line(&text[span])?);
    }
    Ok(updated)
}

/// Rewrites one command. Each edit is verified by reparsing, because a keyword such as `quiet` can also be a topic name.
fn modernize_line(line: &str) -> Result<String, Problem> {
    let (mut updated, mut command) = (line.to_owned(), parse_command(line)?);
    for token in tokenize(line, 0)?.tokens.iter().rev() {
        let (before, after) = updated.split_at(token.span.end);
        let ambiguous_count = ambiguous_clause_count(&command);
        let insertions = [" all of", " on all of running"]
            .into_iter()
            .filter(|_| ambiguous_count > 0);
        let quantifier_edit = insertions
            .map(|words| [before, words, after].concat())
            .find_map(|edited| {
                let parsed = parse_command(&edited).ok()?;
                (ambiguous_clause_count(&parsed) < ambiguous_count).then_some((edited, parsed))
            });
        if let Some(edit) = quantifier_edit {
            (updated, command) = edit;
        }
        if let Some(name) = standard_name(token.kind.as_written()) {
            let edited = [
                &updated[..token.span.start],
                name,
                &updated[token.span.end..],
            ]
            .concat();
            if parse_command(&edited).as_ref() == Ok(&command) {
                updated = edited;
            }
        }
    }
    Ok(updated)
}

fn ambiguous_clause_count(command: &Command) -> usize {
    let in_never = matches!(command.as_assertion(), Some(Assertion::Never(_)));
    let clauses = command
        .condition()
        .into_iter()
        .flat_map(|condition| &condition.clauses);
    clauses
        .filter(|clause| is_ambiguous(clause, in_never))
        .count()
        + command.deferred().map_or(0, ambiguous_clause_count)
}

#[cfg(test)]
mod tests {
    use super::modernize_syntax;

    #[test]
    fn only_conditions_change() {
        let original = "try when quiet  and no down 1,2 create-topic quiet # quiet\r\nat 60s never metadata-version 4.0-IV3 and working\n";
        let updated = "try when quiescent  and no down all of 1,2 create-topic quiet # quiet\r\n\
                   at 60s never metadata-version 4.0-IV3 on all of running and ready\n";
        assert_eq!(modernize_syntax(original).unwrap(), updated);
    }
}
