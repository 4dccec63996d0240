//! Lists the stored topic configs that the new release of an upgrade rejects or drops. The list comes from the release tables, so it
//! does not depend on the paths that ran.

use releases::{KnownBug, Release, Severity};
use serde::Serialize;
use upgrade::{ConfigFate, Occasion, endangered_configs};

use super::checklist::Action;
use crate::output::join;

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

/// What to do about the configs before the roll: one action for each fate.
pub(super) fn actions(rows: &[StoredConfigRow]) -> Vec<Action> {
    let fates = [
        (
            "rejected",
            Some("stored-config-rejected"),
            Severity::Medium,
            "No broker starts on the new release.",
        ),
        (
            "blocks-changes",
            Some(KnownBug::KAFKA_19851.id),
            Severity::Low,
            "Config changes of such a topic are refused.",
        ),
        (
            "dropped",
            None,
            Severity::Low,
            "The new release ignores these configs.",
        ),
    ];
    let actions = fates.into_iter().filter_map(|(fate, name, severity, risk)| {
        let subjects = rows.iter().filter(|row| row.fate == fate).map(StoredConfigRow::subject);
        let subjects = join(subjects, ", ");
        let step = match name {
            Some(_) => format!("If a topic has {subjects}, remove that with `kafka-configs.sh --alter --delete-config`."),
            None => format!("Stop relying on {subjects}."),
        };
        (!subjects.is_empty()).then(|| Action { occasion: Occasion::BeforeRoll, severity, step, risk, names: Vec::from_iter(name) })
    });
    actions.collect()
}
