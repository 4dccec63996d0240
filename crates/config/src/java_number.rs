use std::net::Ipv4Addr;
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
    let digit = |zero: u16| char::from_digit(u32::from(character).checked_sub(zero.into())?, 10);
    let mut zeros = ZERO_DIGIT_CODE_POINTS.into_iter();
    zeros.find_map(digit).unwrap_or(character)
}

/// Parses a floating-point number like `Double.parseDouble`.
pub fn parse_java_double(text: &str) -> Option<f64> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let lower = unsigned.to_ascii_lowercase();
    if let Some(hexadecimal) = lower.strip_prefix("0x") {
        return parse_hex_double(hexadecimal, text.starts_with('-'));
    }
    if ["NaN", "Infinity"].contains(&unsigned) {
        return text.parse().ok();
    }
    if unsigned.starts_with(char::is_alphabetic) {
        return None;
    }
    let text = text.strip_suffix(['f', 'F', 'd', 'D']).unwrap_or(text);
    text.parse().ok()
}

/// Reads a hexadecimal floating-point number: `DIGITS.DIGITSpEXPONENT`, with an exponent of base 2. Rounding can differ
/// from Java's beyond the precision of an `f64`, which does not matter for a range check.
#[expect(
    clippy::float_arithmetic,
    reason = "Java reads such a literal as a double"
)]
fn parse_hex_double(text: &str, is_negative: bool) -> Option<f64> {
    let text = text.strip_suffix(['f', 'd']).unwrap_or(text);
    let (digits, exponent) = text.split_once('p')?;
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let mut value = 0.0;
    for digit in whole.chars().chain(fraction.chars()) {
        value = value * 16.0 + f64::from(digit.to_digit(16)?);
    }
    let unsigned = exponent.strip_prefix(['+', '-']).unwrap_or(exponent);
    if unsigned.is_empty() || !unsigned.bytes().all(|digit| digit.is_ascii_digit()) {
        return None;
    }
    let saturated = if exponent.starts_with('-') {
        i32::MIN
    } else {
        i32::MAX
    };
    let exponent: i32 = exponent.parse().unwrap_or(saturated);
    let shift = exponent.saturating_sub(4 * i32::try_from(fraction.len()).ok()?);
    let has_digits = !whole.is_empty() || !fraction.is_empty();
    let scaled = if value == 0.0 {
        0.0
    } else {
        value * 2_f64.powi(shift)
    };
    has_digits.then(|| if is_negative { -scaled } else { scaled })
}

/// Reads an IPv4 address of one to four decimal numbers. The last number fills the remaining part of the 32 bits. See
/// Java 17, `sun.net.util.IPAddressUtil.textToNumericFormatV4`.
pub fn parse_java_ipv4(text: &str) -> Option<Ipv4Addr> {
    let is_numeric = |byte: u8| byte.is_ascii_digit() || byte == b'.';
    if text.len() > 15 || !text.bytes().all(is_numeric) {
        return None;
    }
    let numbers: Option<Vec<u64>> = text.split('.').map(|number| number.parse().ok()).collect();
    let numbers = numbers.filter(|numbers| numbers.len() <= 4)?;
    let (last, octets) = numbers.split_last()?;
    let last_bits = 32 - 8 * octets.len() as u32;
    if octets.iter().any(|octet| *octet > 255) || *last >= 1 << last_bits {
        return None;
    }
    let high = octets.iter().fold(0, |high, octet| (high << 8) | octet);
    u32::try_from((high << last_bits) | last)
        .ok()
        .map(Ipv4Addr::from)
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
