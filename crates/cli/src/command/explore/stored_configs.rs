//! Lists the stored topic configs that the new release of an upgrade rejects or drops. The list comes from the release tables, so it
//! does not depend on the paths that ran.

use itertools::join;
use releases::Severity::{Low, Medium};
use releases::with_commands;
use releases::{KnownBug, Release};
use serde::Serialize;
use upgrade::{ConfigFate, Occasion, endangered_configs};

use super::precaution::Action;

#[derive(PartialEq, Serialize)]
pub(super) struct StoredConfigRow {
    key: &'static str,
    /// `rejected`, `dropped` or `blocks-changes`.
    fate: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    minimum: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    maximum: Option<i64>,
    #[serde(skip)]
    kind: ConfigFate,
}

impl StoredConfigRow {
    pub(super) fn all(pairs: &[(Release, Release)]) -> Vec<Self> {
        let mut rows = Vec::new();
        for (key, kind) in pairs
            .iter()
            .flat_map(|(from, to)| endangered_configs(*from, *to))
        {
            let (fate, minimum, maximum) = match kind {
                ConfigFate::RejectedBelow(minimum) => ("rejected", Some(minimum), None),
                ConfigFate::RejectedAbove(maximum) => ("rejected", None, Some(maximum)),
                ConfigFate::Dropped => ("dropped", None, None),
                ConfigFate::BlocksChanges => ("blocks-changes", None, None),
                _ => ("rejected", None, None),
            };
            let row = StoredConfigRow {
                key,
                fate,
                minimum,
                maximum,
                kind,
            };
            if !rows.contains(&row) {
                rows.push(row);
            }
        }
        rows
    }

    fn subject(&self) -> String {
        match self.kind {
            ConfigFate::RejectedBelow(minimum) => format!("{} below {minimum}", self.key),
            ConfigFate::RejectedAbove(maximum) => format!("{} above {maximum}", self.key),
            ConfigFate::OtherValues => format!("some values of {}", self.key),
            _ => self.key.to_owned(),
        }
    }
}

const REMOVE: &str = with_commands!(
    "Delete the topic configs at risk with `{}`.",
    DeleteTopicConfig
);

/// What to do about the configs before the roll: one action for each fate.
pub(super) fn actions(rows: &[StoredConfigRow]) -> Vec<Action> {
    let action = |fate: &str, severity, risk: &str, step, names: &[&'static str]| {
        let rows = rows.iter().filter(|row| row.fate == fate);
        let subjects = join(rows.map(StoredConfigRow::subject), " or ");
        (!subjects.is_empty()).then(|| Action {
            occasion: Occasion::BeforeRoll,
            severity,
            risk: format!("{risk} {subjects}."),
            step,
            names: names.to_vec(),
        })
    };
    let (no_start, bug) = ("No broker starts if a topic has", KnownBug::KAFKA_19851.id);
    let refusal = "Config changes are refused for a topic that has";
    let ignored = "The new release ignores a topic's";
    let actions = [
        action(
            "rejected",
            Medium,
            no_start,
            REMOVE,
            &["stored-config-rejected"],
        ),
        action("blocks-changes", Low, refusal, REMOVE, &[bug]),
        action(
            "dropped",
            Low,
            ignored,
            "Stop relying on removed topic configs.",
            &[],
        ),
    ];
    actions.into_iter().flatten().collect()
}
