//! Scenarios: text files that contain commands and their expected output.
//!
//! A scenario is one experiment on a cluster. *Declarations* describe the nodes and their releases, *actions* format, start or
//! disturb them, `run` lets simulated time pass, and `expect` asserts a *condition*. The text and its seed decide the whole run.
//! Random runs and rehearsals record their actions in the same language, so any failure can be saved, edited and repeated.
//!
//! Each command has its own line. `#` starts a comment. Lines that begin with `|` below a command are its output. The
//! text is [parsed](parse()) into a [`Scenario`] and [checked](check()) for errors; the crate `engine` executes it.
//! Every error is a [`Problem`] with a position, a description and, if possible, the nearest correct word.
//!
//! Reading order: [`action`] and [`condition`] (the syntax tree types, which generated runs also use), [`document`] (a
//! scenario), [`command`] (its commands; [`verbs`] parses and prints each group), `grammar`, [`parse`](mod@parse),
//! [`check`](mod@check), [`limits`], [`parameters`], [`axis`] and [`variants`], [`old`] (files of earlier versions).
//!
//! ```
//! use scenario::parse;
//! let scenario = parse("controllers 1 2 3\nrun until active within 10s\n")?;
//! assert_eq!(scenario.statements().count(), 2);
//! let problem = parse("controlers 1\n").expect_err("a word that is not known");
//! assert_eq!(problem.suggestion.as_deref(), Some("did you mean `controllers`?"));
//! # Ok::<(), scenario::Problem>(())
//! ```

pub mod action;
pub mod axis;
pub mod check;
pub mod command;
pub mod condition;
mod condition_syntax;
pub mod condition_table;
mod condition_text;
pub mod document;
pub mod duration;
mod entity;
mod file_ref;
mod furthest_failure;
mod grammar;
mod invariant_ids;
pub mod limits;
mod lines;
mod metadata_syntax;
pub mod moment;
mod names;
mod nearest;
mod nodes;
pub mod old;
pub mod parameters;
pub mod parse;
mod problem;
pub mod quantifier;
mod rewrite;
pub mod rule_file;
mod schedule;
pub mod secrets;
mod selectors;
mod span;
mod token;
pub mod variants;
pub mod verbs;

#[cfg(test)]
mod tests;

pub use action::Action;
pub use check::check;
pub use command::Command;
pub use condition::Condition;
pub use document::{ExpectedOutcome, Scenario, ScenarioLine, Statement};
pub use invariant_ids::PERMITTED_EXITS;
pub use limits::VERSION;
pub use names::{check_feature, feature_level};
pub use nearest::{nearest, nearest_key};
pub use parse::{
    expand_parameters, parse, parse_command, parse_command_with_any_names, parse_with_names,
};
pub use problem::Problem;
pub use rewrite::line_ending;
pub use secrets::without_secrets;
pub use span::{LineColumn, Span, Spanned};
pub use token::unquoted;
