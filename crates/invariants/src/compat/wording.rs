//! Converts the frozen wording, which run hashes and stored results contain, to standard terms.

/// Pairs of frozen phrase (run hashes include it) and standard replacement. No replacement contains a frozen phrase.
#[rustfmt::skip]
const PHRASES: &[(&str, &str)] = &[
    // The texts of `Breach`.
    ("all that it wrote is committed", "all its records are committed"),
    ("and on this disk the release takes", "but on this disk the release uses"),
    ("when the process goes on", "when the process continues"),
    ("that knows no metadata tells a client", "without metadata reports the feature level"),
    ("refused, or only checked, and committed all the same", "refused or only validated, but committed"),
    (", and only what is before ", ", but only the log before offset "),
    (", and what is before it is of epoch", ", but its last record is of epoch"),
    ("what is known at offset", "the metadata image at offset"),
    ("is not what a replay of the committed log gives", "differs from a replay of the committed log"),
    ("are not what a replay of the committed log gives", "differ from a replay of the committed log"),
    ("is not as the model says", "differs from the model"),
    ("a broker that is no replica", "a broker that is not a replica"),
    ("the leaders do not take turns", "the leaders are not assigned round-robin"),
    // The keys that a `Breach` quotes, with the numbers of Kafka's `ConfigResource.Type`.
    ("config of 2 `", "config of topic `"),
    ("config of 4 ``", "config of all brokers"),
    ("config of 4 `", "config of broker `"),
    // The exit reasons that a `Breach` quotes.
    ("and is no voter", "and is not a voter"),
    ("which is no voter", "which is not a voter"),
    ("node is no voter", "node is not a voter"),
    ("but is no node id", "but is not a node id"),
    // The texts of `listener::ContractViolation`.
    ("a checkpoint up to ", "a snapshot up to "),
    ("the listener stood at ", "but the listener was at "),
    ("a listener that stood at ", "a listener that was at "),
    // The descriptions of unmet conditions, which the engine supplies for liveness properties.
    ("did not go on holding", "stopped holding"),
    ("it did not end by itself", "it did not exit by itself"),
    ("answers that have not come", "outstanding responses"),
    ("everything is answered", "every request has a response"),
];

/// Converts a stored text of a [`Breach`](crate::Breach) to standard terms. Converting it twice has no further effect.
///
/// Use [`Violation::message`](crate::Violation::message) where the typed value is available.
pub fn standard_wording(what: &str) -> String {
    let replace = |text: String, (frozen, standard): &(&str, &str)| text.replace(frozen, standard);
    scenario::modernize_message(PHRASES.iter().fold(what.to_owned(), replace))
}

#[cfg(test)]
mod tests {
    use determinism::Time;
    use listener::ContractViolation;

    use super::{PHRASES, standard_wording};
    use crate::{Breach, Violation};

    #[test]
    fn stored_and_typed_breaches_read_the_same() {
        let broken = ContractViolation::LoadWithoutJump {
            position: 9,
            end_offset: 4,
        };
        for (breach, expected) in [
            (
                Breach::Contract { broken },
                "a snapshot up to 4 for a listener that was at 9",
            ),
            (
                Breach::ImageDiffers { offset: 7 },
                "the metadata image at offset 7 differs from a replay of the committed log",
            ),
            (
                Breach::SnapshotUncommitted {
                    end: 8,
                    committed: 5,
                },
                "a snapshot ends at offset 8, but only the log before offset 5 is committed",
            ),
            (
                Breach::HighWatermarkDecreased { from: 2, to: 1 },
                "the high watermark went from 2 down to 1",
            ),
        ] {
            assert_eq!(standard_wording(&breach.to_string()), expected);
            assert_eq!(format!("{breach:#}"), expected);
        }
    }

    #[test]
    fn a_second_conversion_changes_nothing() {
        for (frozen, standard) in PHRASES {
            assert_eq!(standard_wording(frozen), *standard);
            assert_eq!(standard_wording(standard), *standard);
        }
    }

    #[test]
    fn a_violation_is_displayed_in_standard_terms_unless_its_invariant_is_custom() {
        let display =
            |breach| Violation::new(Time::ZERO, None, ("X-1", "", ""), breach).to_string();
        let unmet = "it did not go on holding".to_owned();
        let what = unmet.clone();
        assert_eq!(
            display(Breach::NoProgress { unmet }),
            "X-1 violated: it stopped holding"
        );
        assert_eq!(
            display(Breach::Own { what }),
            "X-1 violated: it did not go on holding"
        );
    }
}
