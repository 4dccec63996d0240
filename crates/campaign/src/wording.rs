//! Converts the frozen description of a seed to standard terms.

/// Phrases of the frozen descriptions, each with its replacement.
const PHRASES: [(&str, &str); 6] = [
    ("small checkpoints", "small snapshots"),
    ("hasty stops", "early stops"),
    ("wrong clocks", "clock skew"),
    ("wrong names", "DNS errors"),
    ("requests judged", "requests checked"),
    ("safety is judged", "safety is checked"),
];

/// Returns [`SeedResult::drawn`](crate::SeedResult::drawn) in standard terms.
///
/// Generated scenarios and stored results contain the original text, so that cannot change. Use this function for all other output.
pub fn standard_description(drawn: &str) -> String {
    let replace = |text: String, (frozen, standard): &(&str, &str)| text.replace(frozen, standard);
    PHRASES.iter().fold(drawn.to_owned(), replace)
}

#[cfg(test)]
mod tests {
    use super::standard_description;

    #[test]
    fn frozen_descriptions_are_converted() {
        assert_eq!(
            standard_description(
                "small checkpoints; faults: wrong clocks, wrong names, hasty stops; 3 requests judged"
            ),
            "small snapshots; faults: clock skew, DNS errors, early stops; 3 requests checked"
        );
    }
}
