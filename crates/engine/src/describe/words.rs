//! Words for counts and lists of nodes.

use itertools::Itertools as _;
use records::NodeId;

/// Formats a count with its noun, in the plural unless the count is 1.
///
/// ```
/// use engine::describe::counted;
///
/// assert_eq!(counted(1, "seed"), "1 seed");
/// assert_eq!(counted(0, "seed"), "0 seeds");
/// ```
pub fn counted(count: u64, noun: &str) -> String {
    let suffix = if count == 1 { "" } else { "s" };
    format!("{count} {noun}{suffix}")
}

/// Formats ids as `node 1`, `nodes 1 and 2`, or `nodes 1, 2 and 3`. The result is empty if there are no ids.
pub fn nodes(ids: &[NodeId]) -> String {
    match ids.split_last() {
        Some((last, [])) => format!("node {last}"),
        Some((last, others)) => format!("nodes {} and {last}", others.iter().join(", ")),
        None => String::new(),
    }
}

/// Replaces consecutive words that contain digits with one `#`, so that messages that differ only in numbers compare equal.
pub fn without_numbers(text: &str) -> String {
    let has_digit = |word: &str| word.bytes().any(|byte| byte.is_ascii_digit());
    text.split_whitespace()
        .map(|word| if has_digit(word) { "#" } else { word })
        .dedup_by(|first, second| *first == "#" && *second == "#")
        .join(" ")
}
