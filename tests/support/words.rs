//! Compares texts whatever their line breaks. The tests of the program include this file too.

/// `text` with one space between its words, because line breaks and alignment depend on the length of names.
pub fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}
