//! Normalizes unquoted YAML scalars. Compose parses and reformats them with Go, so `010` reaches the container as `8`.

use crate::input::given::pattern::pattern;

/// The normalized text of an unquoted scalar; `None` for null.
pub(super) fn resolve(text: &str) -> Option<String> {
    let normalized = match text {
        "" | "~" | "null" | "Null" | "NULL" => return None,
        "-0" => None,
        "True" | "TRUE" | "False" | "FALSE" => Some(text.to_lowercase()),
        _ if text.starts_with(|first: char| first.is_ascii_digit() || "+-.".contains(first)) => {
            let digits = text.replace('_', "");
            normalize_time(text)
                .or_else(|| normalize_integer(&digits))
                .or_else(|| normalize_float(&digits))
        }
        _ => None,
    };
    Some(normalized.unwrap_or_else(|| text.to_owned()))
}

/// Whether a scalar is infinity or NaN. Compose rejects both, because it converts the file to JSON for validation.
pub(super) fn is_not_finite(text: &str) -> bool {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    matches!(unsigned, ".inf" | ".Inf" | ".INF") || matches!(text, ".nan" | ".NaN" | ".NAN")
}

fn normalize_integer(text: &str) -> Option<String> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text).to_lowercase();
    let (radix, digits) = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8), ("", 10)]
        .into_iter()
        .find_map(|(prefix, radix)| Some((radix, unsigned.strip_prefix(prefix)?)))?;
    let value = u64::from_str_radix(digits, radix).ok();
    let value = i128::from(value.filter(|_| !digits.starts_with('+'))?);
    let value = if text.starts_with('-') { -value } else { value };
    let fits = i64::try_from(value).is_ok() || !text.starts_with(['+', '-']);
    fits.then(|| value.to_string())
}

/// Formats a float as Go does, using an exponent for magnitudes outside 0.0001 to 999999. `None` if the text is not a float.
fn normalize_float(text: &str) -> Option<String> {
    let float = pattern!(r"^[-+]?(\.\d+|\d+(\.\d*)?)([eE][-+]?\d+)?$");
    let value = text.parse::<f64>().ok();
    let value = value.filter(|value| value.is_finite() && float.is_match(text))?;
    let scientific = format!("{value:e}");
    let (digits, exponent) = scientific.split_once('e')?;
    Some(match exponent.parse::<i32>().ok()? {
        -4..6 => value.to_string(),
        exponent => format!("{digits}e{exponent:+03}"),
    })
}

fn normalize_time(text: &str) -> Option<String> {
    let time = pattern!(
        r"^(\d{4})-(0?[1-9]|1[0-2])-(0?[1-9]|[12]\d|3[01])(?:([Tt ])(\d\d:\d\d:\d\d)(\.\d+)?(Z|[-+]\d\d:\d\d)?)?$"
    );
    let parts = time.captures(text)?;
    let part = |at| parts.get(at).map(|part| part.as_str());
    let date = format!("{}-{:0>2}-{:0>2}", &parts[1], &parts[2], &parts[3]);
    scenario::moment::parse(&date)?;
    let zone = match (part(4), part(7)) {
        (None | Some(" "), None) | (Some("T" | "t"), Some("Z")) => "+0000 UTC".to_owned(),
        (Some("T" | "t"), Some(offset)) => format!("{0} {0}", offset.replace(':', "")),
        _ => return None,
    };
    let fraction = part(6).unwrap_or_default().trim_end_matches('0');
    let fraction = fraction.trim_end_matches('.');
    let clock = part(5).unwrap_or("00:00:00");
    Some(format!("{date} {clock}{fraction} {zone}"))
}
