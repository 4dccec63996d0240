//! Parses and prints durations with a unit: `300ms`, `4s`, `3.2s`, `2min`, `50us`.

use determinism::Time;

use super::Problem;

/// Parses a duration. An error has an empty span, which the caller must set.
pub fn parse(word: &str) -> Result<Time, Problem> {
    let error = |message: String| Problem::new(0..0, message);
    let unit_start = word
        .find(|c: char| !c.is_ascii_digit() && c != '.')
        .unwrap_or(word.len());
    let (amount, unit) = word.split_at(unit_start);
    if amount.is_empty() {
        let message = match word.strip_prefix('-') {
            Some(rest) if rest.starts_with(|c: char| c.is_ascii_digit()) => {
                format!("`{word}` is negative")
            }
            _ => format!("`{word}` is not a time"),
        };
        return Err(error(message).with_suggestion("write a number and a unit, such as 2s"));
    }
    if unit.is_empty() {
        return Err(error(format!("`{word}` is a time without a unit"))
            .with_suggestion(format!("write `{word}s` or `{word}ms`")));
    }
    let Some((_, unit_micros)) = Time::UNITS.iter().find(|(name, _)| *name == unit) else {
        return Err(error(format!("`{unit}` is not a unit of time"))
            .with_suggestion("units are us, ms, s, min, h"));
    };
    scale_decimal(amount, *unit_micros)
        .map(Time::from_micros)
        .ok_or_else(|| {
            if amount.contains('.') {
                let message = format!("`{word}` is not a time in whole microseconds");
                return error(message);
            }
            let max_hours = u64::MAX / Time::UNITS[0].1;
            error(format!("`{word}` is too long"))
                .with_suggestion(format!("the longest time is {max_hours}h"))
        })
}

/// Multiplies `amount` (digits, possibly with a decimal point) by `unit`. `None` if the result is fractional or overflows.
fn scale_decimal(amount: &str, unit: u64) -> Option<u64> {
    let (whole, fraction) = amount.split_once('.').unwrap_or((amount, ""));
    let whole: u64 = whole.parse().ok()?;
    let mut total = whole.checked_mul(unit)?;
    let mut scale = unit;
    for digit in fraction.chars() {
        let part = u64::from(digit.to_digit(10)?) * scale;
        if !part.is_multiple_of(10) {
            return None;
        }
        total = total.checked_add(part / 10)?;
        scale = if scale.is_multiple_of(10) {
            scale / 10
        } else if part == 0 {
            scale
        } else {
            return None;
        };
    }
    Some(total)
}

/// Formats a duration: whole hours, minutes, seconds or milliseconds if possible, else with a fraction or in microseconds.
pub fn print(time: Time) -> String {
    time.format_with_unit()
}

#[cfg(test)]
mod tests {
    use determinism::Time;

    use super::{parse, print};

    #[test]
    fn reads_every_unit_and_fractions() {
        for (word, micros) in [
            ("50us", 50),
            ("300ms", 300_000),
            ("3.2s", 3_200_000),
            ("2min", 120_000_000),
            ("1h", 3_600_000_000),
            ("0s", 0),
            ("1.000001s", 1_000_001),
            ("0.5ms", 500),
        ] {
            assert_eq!(parse(word), Ok(Time::from_micros(micros)), "{word}");
        }
    }

    #[test]
    fn rejects_invalid_durations() {
        for word in [
            "5",
            "5m",
            "1.5us",
            "1.0000001s",
            "1.2.3s",
            ".s",
            "99999999999999999999s",
        ] {
            assert!(parse(word).is_err(), "{word}");
        }
        for (word, expected) in [
            (
                "-2s",
                "`-2s` is negative (write a number and a unit, such as 2s)",
            ),
            (
                "soon",
                "`soon` is not a time (write a number and a unit, such as 2s)",
            ),
            (
                "99999999999999999999s",
                "`99999999999999999999s` is too long (the longest time is 5124095576h)",
            ),
        ] {
            assert_eq!(parse(word).unwrap_err().to_string(), expected);
        }
    }

    #[test]
    fn print_and_parse_round_trip() {
        for micros in [0, 1, 999, 1_000, 1_500, 3_200_000, 60_000_000, 90_000_000] {
            let time = Time::from_micros(micros);
            assert_eq!(parse(&print(time)), Ok(time));
        }
        for (micros, text) in [
            (0, "0s"),
            (999, "999us"),
            (41_234, "41.234ms"),
            (300_000, "300ms"),
            (3_200_000, "3.2s"),
            (27_613_482, "27.613482s"),
            (60_000_000, "1min"),
            (90_000_000, "90s"),
        ] {
            assert_eq!(print(Time::from_micros(micros)), text);
        }
    }
}
