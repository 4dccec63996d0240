//! Explains the conditions of scenarios.

use scenario::condition_table::{CONDITIONS, OLDER_NAMES, standard_name};
use serde::Serialize;
use serde_json::{Value, json};
use terminal::Console;
use terminal::console::Tone;

const COMBINING: &str = "\
`no` negates a condition, and `and` combines two. A COUNT is `7`, `at-least 7` or `at-most 7`.
A group of nodes can follow `any of` or `all of`, as in `never fenced any of brokers`.";

/// The syntax and the meaning of some conditions.
pub(super) struct Explanation(Vec<(&'static str, &'static str)>);

fn names(syntax: &str) -> impl Iterator<Item = &str> {
    syntax.split(' ').take(1).flat_map(|word| word.split('|'))
}

fn older_name(syntax: &str) -> Option<&'static str> {
    let mut pairs = OLDER_NAMES.iter();
    pairs.find_map(|(old, standard)| names(syntax).any(|name| name == *standard).then_some(*old))
}

/// All conditions for `conditions`, or the one with this name.
pub(super) fn find(subject: &str) -> Option<Explanation> {
    let subject = standard_name(subject).unwrap_or(subject);
    let mut rows = CONDITIONS.to_vec();
    rows.retain(|(syntax, _)| subject == "conditions" || names(syntax).any(|name| name == subject));
    (!rows.is_empty()).then_some(Explanation(rows))
}

#[derive(Serialize)]
struct Entry {
    condition: Option<&'static str>,
    syntax: &'static str,
    older_name: Option<&'static str>,
    summary: &'static str,
}

impl Explanation {
    pub(super) fn print(&self, console: &mut Console) -> std::io::Result<()> {
        for (syntax, meaning) in &self.0 {
            let older = older_name(syntax).map(|old| format!(" (older name: {old})"));
            let syntax = console.paint(Tone::Strong, syntax);
            writeln!(
                console.out,
                "{syntax}{}\n  {meaning}",
                older.unwrap_or_default()
            )?;
        }
        writeln!(console.out, "\n{COMBINING}")
    }

    pub(super) fn document(&self) -> Value {
        let rows = self.0.iter().map(|(syntax, meaning)| Entry {
            condition: names(syntax).next(),
            syntax,
            older_name: older_name(syntax),
            summary: meaning,
        });
        json!({ "conditions": rows.collect::<Vec<_>>() })
    }
}
