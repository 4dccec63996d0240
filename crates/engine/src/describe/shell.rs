//! Quotes the arguments of shell commands that are printed for the user.

use std::path::Path;

/// Quotes a file name as one argument that cannot be mistaken for an option.
pub fn path(path: impl AsRef<Path>) -> String {
    let text = path.as_ref().to_string_lossy();
    if text.starts_with('-') {
        word(&format!("./{text}"))
    } else {
        word(&text)
    }
}

/// Quotes any text as one shell word (one argument).
pub fn word(text: &str) -> String {
    let quoted = shlex::Quoter::new().allow_nul(true).quote(text);
    quoted.expect("only NUL is refused").into_owned()
}
