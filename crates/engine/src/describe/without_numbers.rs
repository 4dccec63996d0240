/// Replaces consecutive words that contain digits with one `#`, so that messages that differ only in numbers compare equal.
pub fn without_numbers(text: &str) -> String {
    let mut normalized = String::with_capacity(text.len());
    let mut previous = None;
    for word in text.split_whitespace() {
        let has_digit = word.bytes().any(|byte| byte.is_ascii_digit());
        let word = if has_digit { "#" } else { word };
        match previous.replace(word) {
            Some("#") if word == "#" => continue,
            Some(_) => normalized.push(' '),
            None => {}
        }
        normalized.push_str(word);
    }
    normalized
}
