//! Formats an error in the text of a scenario: the line, a marker, the description and a suggestion.

use output::{Block, Summary, Tone};
use scenario::Problem;
use terminal::{Layout, Style};

use super::scenarios::ScenarioText;

/// An error together with the text of the scenario.
pub struct LocatedProblem {
    name: String,
    text: String,
    problem: Box<Problem>,
}

impl LocatedProblem {
    /// Attaches `problem` to its scenario, and masks the secrets in both.
    pub fn new(source: &ScenarioText, problem: Problem) -> Self {
        LocatedProblem {
            name: source.name.clone(),
            text: source.masked_text(),
            problem: Box::new(problem.without_secrets(&source.text)),
        }
    }

    /// The formatted error, with a trailing newline.
    pub fn render(&self, style: Style) -> String {
        Layout::new(style).summary(&self.to_summary())
    }

    pub fn to_summary(&self) -> Summary {
        summary(&self.name, &self.text, &self.problem)
    }
}

/// Formats an error for a terminal or a file, with a trailing newline.
pub fn render(name: &str, text: &str, problem: &Problem, style: Style) -> String {
    Layout::new(style).summary(&summary(name, text, problem))
}

fn summary(name: &str, text: &str, problem: &Problem) -> Summary {
    let help = problem.suggestion.iter();
    Summary::new(Tone::Bad, "error", &problem.message)
        .with(Block::snippet(name, text, problem.span.clone()))
        .with_all(help.map(|suggestion| Block::step("help:", suggestion)))
}
