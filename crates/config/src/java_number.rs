use std::str::FromStr;

/// The code point of the digit zero in each non-ASCII script that Java 17's `Character.digit(char, 10)` accepts.
const ZERO_DIGIT_CODE_POINTS: [u16; 36] = [
    0x0660, 0x06f0, 0x07c0, 0x0966, 0x09e6, 0x0a66, 0x0ae6, 0x0b66, 0x0be6, 0x0c66, 0x0ce6, 0x0d66,
    0x0de6, 0x0e50, 0x0ed0, 0x0f20, 0x1040, 0x1090, 0x17e0, 0x1810, 0x1946, 0x19d0, 0x1a80, 0x1a90,
    0x1b50, 0x1bb0, 0x1c40, 0x1c50, 0xa620, 0xa8d0, 0xa900, 0xa9d0, 0xa9f0, 0xaa50, 0xabf0, 0xff10,
];

/// Parses a signed integer like Java's `Integer.parseInt`, with digits of any script. `None` if invalid or out of range.
pub fn parse_java_integer<T: FromStr>(text: &str) -> Option<T> {
    if text.is_ascii() {
        return text.parse().ok();
    }
    let ascii: String = text.chars().map(to_ascii_digit).collect();
    ascii.parse().ok()
}

fn to_ascii_digit(character: char) -> char {
    let offset_from = |zero: &u16| u32::from(character).checked_sub(u32::from(*zero));
    let mut values = ZERO_DIGIT_CODE_POINTS.iter().filter_map(offset_from);
    let value = values.find(|value| *value < 10);
    value
        .and_then(|value| char::from_digit(value, 10))
        .unwrap_or(character)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unicode_digits_are_accepted() {
        for (text, expected) in [
            ("-12", Some(-12)),
            ("+7", Some(7)),
            ("-0", Some(0)),
            ("\u{661}\u{662}", Some(12)),
            ("-\u{ff15}3", Some(-53)),
            ("\u{1d7d8}", None),
            ("\u{bd}", None),
            ("1 ", None),
            ("+", None),
            ("", None),
            ("2147483648", None),
        ] {
            assert_eq!(parse_java_integer::<i32>(text), expected, "{text}");
        }
    }
}
