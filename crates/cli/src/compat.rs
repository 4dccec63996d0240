//! Keeps the public names of older kraftsim versions compiling, and reads the folder names and recordings that they wrote.

#[cfg(test)]
mod tests;

use campaign::ViolationRecord;

/// The name that older kraftsim versions gave to a failure folder: `Q-1-the-voter-set-at-offset-has-new-members`.
pub(crate) fn long_folder_name(violation: &ViolationRecord) -> String {
    const MAX_LEN: usize = 60;
    let message = violation.normalized_message.to_ascii_lowercase();
    let words = message.split(|c: char| !c.is_ascii_alphanumeric());
    let mut name = violation.id.clone();
    for word in words.filter(|word| !word.is_empty()) {
        if name.len() + 1 + word.len() > MAX_LEN {
            break;
        }
        name = format!("{name}-{word}");
    }
    name
}

/// kraftsim 0.1.0 recorded only an event's text. Derives its kind (`message`, `disk` or empty) and, for a node start, the Kafka release.
pub(crate) fn event_kind_and_release(node: i32, text: &str) -> (String, Option<String>) {
    let rest = text.strip_prefix(&format!("node {node}")).unwrap_or("");
    let kinds = [(" sends ", "message"), ("'s disk: ", "disk")];
    let kind = kinds.iter().find(|(verb, _)| rest.starts_with(verb));
    let release = rest.strip_prefix(" starts on ").map(str::to_owned);
    (kind.map_or("", |(_, kind)| kind).to_owned(), release)
}
