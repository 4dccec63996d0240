use std::fmt;

use crate::CommandRefusal;

const ILLEGAL_ARGUMENT: &str = "java.lang.IllegalArgumentException";
const NUMBER_FORMAT: &str = "java.lang.NumberFormatException";

/// Why a command was not executed: the class of the exception in the Java driver, and our own text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Exception {
    /// The command lacks this required field.
    NullPointer(&'static str),
    /// The command does not have the correct form. The reaction of the Java driver depends on its JSON reader.
    Malformed(String),
    /// There is no command of this name, or it is a second `init`.
    Misplaced(String),
    /// An exception of any other class.
    Other {
        /// The full name of the class.
        class: &'static str,
        text: String,
    },
}

impl Exception {
    pub(super) fn new(class: &'static str, text: impl Into<String>) -> Self {
        let text = text.into();
        Exception::Other { class, text }
    }

    pub(super) fn illegal_argument(text: impl Into<String>) -> Self {
        Self::new(ILLEGAL_ARGUMENT, text)
    }

    pub(super) fn malformed(text: impl Into<String>) -> Self {
        Exception::Malformed(text.into())
    }

    pub(super) fn is_malformed(&self) -> bool {
        matches!(self, Exception::Malformed(_))
    }

    /// What is wrong with the line, if the fault is in the schedule and not in the state of the cluster.
    pub(super) fn bad_input(&self) -> Option<String> {
        match self {
            Exception::NullPointer(field) => Some(format!("`{field}` is missing")),
            Exception::Malformed(text) | Exception::Misplaced(text) => Some(text.clone()),
            Exception::Other { class, text } => (*class == NUMBER_FORMAT).then(|| text.clone()),
        }
    }

    pub(super) fn runtime(text: impl Into<String>) -> Self {
        Self::new("java.lang.RuntimeException", text)
    }

    pub(super) fn number_format(field: &str) -> Self {
        Self::new(NUMBER_FORMAT, format!("{field}: expected an integer"))
    }

    pub(super) fn of(refusal: &CommandRefusal) -> Self {
        Self::new(refusal.exception(), refusal.to_string())
    }
}

impl fmt::Display for Exception {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Exception::NullPointer(field) => {
                write!(f, "java.lang.NullPointerException: `{field}` is missing")
            }
            Exception::Malformed(text) => write!(f, "not a command: {text}"),
            Exception::Misplaced(text) => write!(f, "{ILLEGAL_ARGUMENT}: {text}"),
            Exception::Other { class, text } => write!(f, "{class}: {text}"),
        }
    }
}
