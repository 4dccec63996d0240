//! Hides passwords in the text of a scenario, because errors print parts of this text.

use releases::{is_known_key, may_be_secret};

use crate::mask_urls;

/// Replaces every byte of a value by `*`, if its property may be a secret, and the credentials in URLs. All positions in the text stay the same.
///
/// This works even for lines that cannot be parsed, because a typing error in the name of a property must not reveal
/// its value.
pub fn without_secrets(text: &str) -> String {
    mask_urls(text).split_inclusive('\n').map(line).collect()
}

fn line(line: &str) -> String {
    let mut after_set = false;
    let mut at = 0;
    for word in line.split_inclusive(char::is_whitespace) {
        at += word.len();
        let word = word.trim_end().trim_matches('"');
        let hides = may_be_secret(word) && (after_set || is_known_key(word));
        let is_number = !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit());
        if hides && !word.is_empty() && !is_number {
            let (key, value) = line.split_at(at);
            return key.to_owned() + &stars(value);
        }
        after_set = word == "set" || (after_set && (is_number || word.is_empty()));
    }
    line.to_owned()
}

fn stars(value: &str) -> String {
    let hidden = |letter: char| {
        if letter.is_whitespace() {
            letter.to_string()
        } else {
            "*".repeat(letter.len_utf8())
        }
    };
    value.chars().map(hidden).collect()
}

#[cfg(test)]
mod tests {
    use super::without_secrets;

    #[test]
    fn values_of_secret_properties_are_hidden_and_others_are_not() {
        for (text, shown) in [
            ("set 1 ssl.kay.password x\n", "set 1 ssl.kay.password *\n"),
            (
                "set  ssl.key.password \"ä b\" # c",
                "set  ssl.key.password *** ** * *",
            ),
            ("sett 1 ssl.key.password x", "sett 1 ssl.key.password *"),
            (
                "at 5s set 1 my.own y\nstart 1\n",
                "at 5s set 1 my.own *\nstart 1\n",
            ),
            ("set 1 log.dirs /x", "set 1 log.dirs /x"),
            ("run 5s", "run 5s"),
        ] {
            assert_eq!(without_secrets(text), shown);
            assert_eq!(shown.len(), text.len());
        }
    }
}
