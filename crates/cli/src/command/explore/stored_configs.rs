//! Lists the stored topic configs that the new release of an upgrade rejects or drops. The list comes from the release tables, so it
//! does not depend on the paths that ran.

use releases::Release;
use serde::Serialize;
use upgrade::{ConfigFate, endangered_configs};

#[derive(PartialEq, Serialize)]
pub(super) struct StoredConfigRow {
    key: &'static str,
    /// `rejected`, `dropped` or `blocks-changes`.
    pub(super) fate: &'static str,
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

    pub(super) fn subject(&self) -> String {
        match self.kind {
            ConfigFate::RejectedBelow(minimum) => format!("{} below {minimum}", self.key),
            ConfigFate::RejectedAbove(maximum) => format!("{} above {maximum}", self.key),
            ConfigFate::OtherValues => format!("some values of {}", self.key),
            _ => self.key.to_owned(),
        }
    }
}
