//! Words of the commands that are printed for a shell.

use std::path::Path;

/// A file name as one argument, which no command takes for an option.
pub fn path(path: impl AsRef<Path>) -> String {
    let text = path.as_ref().to_string_lossy();
    if text.starts_with('-') {
        word(&format!("./{text}"))
    } else {
        word(&text)
    }
}

/// Any text as one argument.
pub fn word(text: &str) -> String {
    let quoted = shlex::Quoter::new().allow_nul(true).quote(text);
    quoted.expect("only NUL is refused").into_owned()
}
