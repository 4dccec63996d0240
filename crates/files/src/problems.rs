//! Formats an error in the text of a scenario: the line, a marker, the description and a suggestion.

use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};
use engine::describe::escape_unprintable;
use scenario::Problem;
use terminal::Style;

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
        render(&self.name, &self.text, &self.problem, style)
    }
}

/// Formats an error for a terminal or a file, with a trailing newline.
pub fn render(name: &str, text: &str, problem: &Problem, style: Style) -> String {
    let length = text.len();
    let span = problem.span.start.min(length)..problem.span.end.min(length);
    let annotation = AnnotationKind::Primary.span(span);
    let snippet = Snippet::source(text)
        .line_start(1)
        .path(escape_unprintable(name))
        .annotation(annotation);
    let mut report = vec![
        Level::ERROR
            .primary_title(escape_unprintable(&problem.message).into_owned())
            .element(snippet),
    ];
    if let Some(suggestion) = &problem.suggestion {
        report.push(Group::with_title(
            Level::HELP.secondary_title(escape_unprintable(suggestion).into_owned()),
        ));
    }
    let renderer = match style {
        Style::Plain => Renderer::plain(),
        Style::Colour => Renderer::styled(),
    };
    renderer.render(&report) + "\n"
}
