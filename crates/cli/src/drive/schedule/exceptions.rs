use crate::drive::CommandRefusal;

const ILLEGAL_ARGUMENT: &str = "java.lang.IllegalArgumentException";
const NUMBER_FORMAT: &str = "java.lang.NumberFormatException";

/// A command error. It is displayed with the exception class that the Java harness for real Kafka throws for the same command.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Exception {
    /// The command lacks this required field.
    #[error("java.lang.NullPointerException: `{0}` is missing")]
    NullPointer(&'static str),
    /// The command is not valid JSON, or has an invalid field. No Java exception class is reported.
    #[error("not a command: {0}")]
    Malformed(String),
    /// The command name is unknown, or the command is a second `init`.
    #[error("{}: {}", ILLEGAL_ARGUMENT, .0)]
    UnexpectedCommand(String),
    #[error("{class}: {text}")]
    Other { class: &'static str, text: String },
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

    /// The error message if the input line is invalid; `None` for any other exception.
    pub(super) fn bad_input_message(&self) -> Option<String> {
        match self {
            Exception::NullPointer(field) => Some(format!("`{field}` is missing")),
            Exception::Malformed(text) | Exception::UnexpectedCommand(text) => Some(text.clone()),
            Exception::Other { class, text } => (*class == NUMBER_FORMAT).then(|| text.clone()),
        }
    }

    pub(super) fn runtime(text: impl Into<String>) -> Self {
        Self::new("java.lang.RuntimeException", text)
    }

    pub(super) fn number_format(field: &str) -> Self {
        Self::new(NUMBER_FORMAT, format!("{field}: expected an integer"))
    }

    pub(super) fn from_refusal(refusal: &CommandRefusal) -> Self {
        Self::new(refusal.exception(), refusal.to_string())
    }
}
