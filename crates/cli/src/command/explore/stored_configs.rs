//! Lists the stored topic configs that the new release of an upgrade rejects or drops. The list comes from the release tables, so it
//! does not depend on the paths that ran.

use releases::Release;
use serde::Serialize;
use upgrade::{ConfigFate, endangered_configs};

use crate::output::{join, wrap_with_label};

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

    /// The heading of its group, and the consequence.
    fn describe(&self) -> (&'static str, &'static str) {
        match self.kind {
            ConfigFate::Dropped => ("drops", "The value has no effect any more."),
            ConfigFate::BlocksChanges => (
                "does not know",
                "Every change of its configs that keeps the value is refused (KAFKA-19851).",
            ),
            _ => (
                "rejects",
                "No broker starts on the new release (stored-config-rejected).",
            ),
        }
    }
}

pub(super) fn lines(rows: &[StoredConfigRow]) -> Vec<String> {
    let mut groups: Vec<_> = rows.iter().map(StoredConfigRow::describe).collect();
    groups.sort_unstable_by(|left, right| right.cmp(left));
    groups.dedup();
    let mut lines = Vec::new();
    for group @ (verb, consequence) in groups {
        let subjects = rows
            .iter()
            .filter(|row| row.describe() == group)
            .map(StoredConfigRow::subject);
        lines.push(format!("stored configs that the new release {verb}"));
        lines.extend(wrap_with_label(
            "  when:        ",
            &format!("A topic has {}. {consequence}", join(subjects, ", or ")),
        ));
        lines.extend(wrap_with_label(
            "  workaround:  ",
            "Before the roll, delete or replace such a config.",
        ));
    }
    lines
}
