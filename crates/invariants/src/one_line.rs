//! Formats records and lists on a single line.

use std::fmt::Write as _;

use records::Uuid;
use records::visit::{Secrecy, Visitor};

/// A visitor that writes the fields of a record as `{name: value, …}`.
#[derive(Debug, Default)]
pub struct OneLineFormatter {
    text: String,
    /// Where the next value goes, which decides whether a comma precedes it.
    position: Position,
    secrecy: Secrecy,
    pub(crate) ids: RandomIds,
    /// A field that is redacted although its type declares it public.
    pub secret_field: Option<&'static str>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Position {
    #[default]
    First,
    AfterValue,
    AfterName,
}

/// How the ids that Kafka draws at random are written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum RandomIds {
    #[default]
    Shown,
    /// They all have the same text, so that the records of two runs can be compared.
    Hidden,
}

impl OneLineFormatter {
    /// The visited fields on one line. The values of fields that were visited as [`Secrecy::Secret`] are redacted.
    pub fn finish(self) -> String {
        self.text
    }

    fn write_separator(&mut self) {
        if self.position == Position::AfterValue {
            self.text.push_str(", ");
        }
        self.position = Position::AfterValue;
    }

    fn write_value(&mut self, value: &dyn std::fmt::Display) {
        self.write_separator();
        let result = match self.secrecy {
            Secrecy::Public => write!(self.text, "{value}"),
            Secrecy::Secret => write!(self.text, "(redacted)"),
        };
        result.expect("writing to a string cannot fail");
    }

    fn open(&mut self, bracket: char) {
        self.write_separator();
        self.text.push(bracket);
        self.position = Position::First;
    }

    fn close(&mut self, bracket: char) {
        self.text.push(bracket);
        self.position = Position::AfterValue;
    }
}

impl Visitor for OneLineFormatter {
    fn begin_struct(&mut self) {
        self.open('{');
    }

    fn end_struct(&mut self) {
        self.close('}');
    }

    fn field(&mut self, name: &'static str, secrecy: Secrecy) {
        self.write_separator();
        self.text.push_str(name);
        self.text.push_str(": ");
        self.position = Position::AfterName;
        self.secrecy = if self.secret_field == Some(name) {
            Secrecy::Secret
        } else {
            secrecy
        };
    }

    fn begin_array(&mut self, _len: usize) {
        self.open('[');
    }

    fn end_array(&mut self) {
        self.close(']');
    }

    fn null(&mut self) {
        self.write_separator();
        self.text.push_str("null");
    }

    fn boolean(&mut self, value: bool) {
        self.write_value(&value);
    }

    fn integer(&mut self, value: i64) {
        self.write_value(&value);
    }

    fn float(&mut self, value: f64) {
        self.write_value(&value);
    }

    fn string(&mut self, value: &str) {
        self.write_value(&value);
    }

    fn bytes(&mut self, value: &[u8]) {
        self.write_value(&format_args!("{} bytes", value.len()));
    }

    fn uuid(&mut self, value: Uuid) {
        if self.ids == RandomIds::Hidden && !value.is_reserved() {
            return self.write_value(&"(an id)");
        }
        self.write_value(&value);
    }
}

/// Joins items with commas.
pub fn joined(items: impl IntoIterator<Item: ToString>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    items.join(", ")
}
