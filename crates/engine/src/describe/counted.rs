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
