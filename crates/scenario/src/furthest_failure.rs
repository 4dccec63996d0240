//! Builds the error message of a line from what the parsers expected at the furthest position.

use crate::action::NodeName;
use crate::token::Token;
use crate::{Problem, nearest};

/// Keywords, each with synonyms that users are likely to type. Edit distance would not find these.
const SYNONYMS: &[(&str, &[&str])] = &[
    ("run", &["sleep", "wait"]),
    ("add-voter", &["add-controller"]),
    ("remove-voter", &["remove-controller"]),
    ("stop", &["shutdown"]),
    ("expect", &["assert", "check"]),
    ("in-isr", &["isr", "in-sync"]),
    ("scram-user", &["scram", "user"]),
    ("leader-unchanged", &["leader-change", "leader-changed"]),
];

/// A token that a parser would have accepted. The variant determines whether the error message lists or suggests it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Expected {
    /// A keyword, which is listed and can be suggested.
    Word(&'static str),
    /// A token category, such as "a node number", which is only listed.
    Kind(&'static str),
    /// An alias or a member of a `Kind`, which can be suggested but is not listed.
    Candidate(&'static str),
    /// A number up to this maximum. Recorded when the token is a larger number.
    AtMost(u64),
}

/// If more words than this are expected, the message says "a command" or "a condition" instead of listing them.
const MAX_LISTED: usize = 20;
pub(crate) const CONDITION: Expected = Expected::Kind("a condition");
pub(crate) const END_OF_LINE: Expected = Expected::Kind("the end of the line");

/// The furthest position that any parser reached, and the words expected at that position.
#[derive(Clone, Debug, Default)]
pub(crate) struct FurthestFailure {
    /// Number of tokens consumed before the failure.
    position: usize,
    /// In any order, and with repetitions: valid lines record these too, so it must be cheap.
    expected: Vec<Expected>,
    /// A specific error from a parser, which takes precedence over the list of expected words.
    pub(crate) fatal_error: Option<Problem>,
    /// The nesting depth of the command being parsed.
    pub(crate) depth: usize,
    /// The words that `let` has made names of nodes.
    pub(crate) names: Vec<NodeName>,
}

impl FurthestFailure {
    pub(crate) fn with_names(names: &[NodeName]) -> Self {
        FurthestFailure {
            names: names.to_vec(),
            ..FurthestFailure::default()
        }
    }

    pub(crate) fn record(&mut self, position: usize, expected: Expected) {
        if position > self.position {
            self.position = position;
            self.expected.clear();
        }
        if position == self.position {
            self.expected.push(expected);
        }
    }

    pub(crate) fn words(&self) -> impl Iterator<Item = &'static str> {
        self.expected.iter().filter_map(|expected| match expected {
            Expected::Word(word) | Expected::Candidate(word) => Some(*word),
            Expected::Kind(_) | Expected::AtMost(_) => None,
        })
    }

    /// Builds an error that quotes the unexpected token and lists the tokens that were expected instead.
    pub(crate) fn into_problem(mut self, tokens: &[Token], line_end: usize) -> Problem {
        if let Some(fatal_error) = self.fatal_error {
            return fatal_error;
        }
        self.expected.sort_unstable();
        self.expected.dedup();
        // The words of such a value are read as further options, and an error about those would mislead.
        let mut read = tokens.iter().take(self.position);
        if let Some(token) = read.find(|token| token.has_open_scram_quote()) {
            let quote = token.span.start..token.span.start + 1;
            return Problem::new(quote, "this quote is not closed")
                .with_suggestion("end the value with `]'` on the same line");
        }
        // Likewise, the second word of a text in other quotes is not the mistake. The quotes of `scram` are valid.
        let read = tokens.iter().take(self.position + 1);
        let mut suspects = read.take_while(|token| token.kind.as_written() != "scram");
        if let Some(problem) = suspects.find_map(Token::foreign_quote_problem) {
            return problem;
        }
        let expected: Vec<String> = self
            .expected
            .iter()
            .filter_map(|expected| match expected {
                Expected::Word(word) => Some(format!("`{word}`")),
                Expected::Kind(kind) => Some((*kind).to_owned()),
                Expected::Candidate(_) | Expected::AtMost(_) => None,
            })
            .collect();
        let expected = match expected.as_slice() {
            [only] => only.clone(),
            many if many.len() > MAX_LISTED && self.expected.contains(&CONDITION) => {
                "a condition".to_owned()
            }
            many if many.len() > MAX_LISTED => "a command".to_owned(),
            many => format!("one of {}", many.join(", ")),
        };
        let Some(token) = tokens.get(self.position) else {
            let message = format!("something is missing: {expected}");
            return Problem::new(line_end..line_end, message);
        };
        let word = token.kind.as_written();
        if let Some(Expected::AtMost(max)) = self.expected.last() {
            let problem = Problem::new(token.span.clone(), format!("`{word}` is too large"));
            return problem.with_suggestion(format!("the largest number here is {max}"));
        }
        if self.expected.iter().eq([&END_OF_LINE]) {
            let message = format!("the command is complete before `{word}`");
            return Problem::new(token.span.clone(), message)
                .with_suggestion("remove the rest of the line, or put `#` before a comment");
        }
        if let Some(next) = tokens.get(self.position + 1) {
            let second = next.kind.as_written();
            let joined = format!("{word}-{second}");
            if self.words().any(|known| known == joined) {
                let message = format!("`{word} {second}` lacks its hyphen");
                return Problem::new(token.span.start..next.span.end, message)
                    .with_suggestion(format!("did you mean `{joined}`?"));
            }
        }
        let problem = Problem::new(token.span.clone(), format!("`{word}` is not {expected}"));
        let synonym = SYNONYMS
            .iter()
            .find(|(_, synonyms)| synonyms.contains(&word));
        let synonym = synonym.and_then(|(keyword, _)| self.words().find(|known| known == keyword));
        match synonym.or_else(|| nearest(word, self.words())) {
            Some(suggestion) => problem.with_suggestion(format!("did you mean `{suggestion}`?")),
            None if self.expected.contains(&CONDITION) => {
                problem.with_suggestion("`kraftsim explain conditions` lists them")
            }
            None => problem,
        }
    }
}
