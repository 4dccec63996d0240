//! Compatibility with earlier kraftsim releases: old names, and a converter for the wording in stored results.

use crate::controller_model::{Exchange, Sessions, Verdict};
use crate::logs::Logs;
use crate::observation::AdminOutcome;
use crate::replica_log::ReplicaLog;
use crate::{Breach, CheckSummary, Invariants};
use determinism::{Time, deprecated_aliases};
use protocol::controller::ControllerRequest;
use raft::message::Errors;
use records::NodeId;
use std::collections::BTreeSet;

pub use crate::image_ladder::ImageChecker as ImageLadder;
use crate::known_failures::Precondition;
pub use crate::known_failures::Precondition as Circumstance;
pub use crate::logs::{StoredBatch as Held, batch_hash as identity};
pub use crate::{CheckSummary as Remarks, CustomInvariant as OwnInvariant};

pub mod answers_are_true {
    pub use crate::responses_match_log::ResponsesMatchLog as AnswersAreTrue;
}

/// The checks of SNAP-1 and SNAP-2.
pub mod checkpoints {
    pub use crate::promise::checkpoints::CheckpointOfCommitted;
    pub use crate::promise::log_start::CheckpointAtLogStart;
}

pub mod formatted_as_asked {
    pub use crate::formatted_as_requested::FormattedAsRequested as FormattedAsAsked;
}

pub mod leader_is_heard {
    pub use crate::check_quorum::{CHECK_INTERVAL_MS as LOOK_MS, CheckQuorum as LeaderIsHeard};
}

pub mod told_features {
    pub use crate::reported_features::ReportedFeatures as ToldFeatures;
}

#[doc(hidden)]
impl Invariants {
    deprecated_aliases! {
        exact_checks => effect_check_counts(&self) -> (u64, u64);
        judge => report_no_progress(&mut self, now: Time, id: &str, unmet: String) -> bool;
        judge_as => report_liveness(&mut self, now: Time, id: &str, breach: Breach) -> bool;
        named => resolve_id(id: &str) -> Vec<&'static str>;
        remarks => check_summary(&self) -> CheckSummary;
    }

    #[deprecated = "each exit has its own circumstances: see `process_exits`"]
    pub fn exit_in(&mut self, preconditions: BTreeSet<Precondition>) {
        self.reports
            .summary
            .preconditions_mut()
            .extend(preconditions);
    }
}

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
    // The exit reasons that a `Breach` quotes.
    ("and is no voter", "and is not a voter"),
    ("which is no voter", "which is not a voter"),
    ("node is no voter", "node is not a voter"),
    ("but is no node id", "but is not a node id"),
    // The texts of `listener::BrokenContract`.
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
    PHRASES.iter().fold(what.to_owned(), replace)
}

#[doc(hidden)]
impl Sessions {
    deprecated_aliases! {
        depend_on => are_affected_by(request: &ControllerRequest) -> bool;
        judge => check(&mut self, exchange: Exchange<'_>, command: &str) -> Verdict;
    }
}

#[doc(hidden)]
impl Logs {
    deprecated_aliases! {
        of => replica(&self, node: NodeId) -> Option<&ReplicaLog>;
        forgotten_epoch_at => pruned_epoch_at(&self, offset: i64) -> Option<i32>;
        forgotten_before => pruned_before(&self) -> i64;
    }
}

#[doc(hidden)]
impl AdminOutcome {
    deprecated_aliases! {
        of => from_code(code: Errors) -> Self;
    }
}

#[cfg(test)]
mod tests {
    use determinism::Time;
    use listener::BrokenContract;

    use super::{PHRASES, standard_wording};
    use crate::{Breach, Violation};

    #[test]
    fn stored_and_typed_breaches_read_the_same() {
        let broken = BrokenContract::LoadWithoutJump {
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
