//! Shows the severity and the harm of known bugs.

use std::collections::BTreeMap;

use output::Block;
use releases::Harm;
use serde_json::{Value, json};
use upgrade::Hazard;

use crate::problems::known_bug_steps;

/// The keys `severity` and `harm` in JSON; `null` without a harm.
pub(super) fn document(harm: Option<Harm>) -> Value {
    harm.map_or_default(|harm| json!({ "severity": harm.severity.name(), "harm": harm.sentence }))
}

/// The value of the key `harms` of a document that lists known bugs.
pub(super) fn by_name(names: impl Iterator<Item = &'static str>) -> BTreeMap<&'static str, Value> {
    names
        .filter_map(|name| Some((name, document(Some(releases::harm(name)?)))))
        .collect()
}

/// The harm and the workaround of a known bug or a side effect.
pub(super) fn steps(name: &str) -> impl Iterator<Item = Block> + use<> {
    let harm = releases::harm(name);
    let is_known = harm.is_some() || Hazard::named(name).is_some();
    let remedy = known_bug_steps(name).skip(1).filter(move |_| is_known);
    let harm = harm
        .map(|harm| format!("{} Severity: {}.", harm.sentence, harm.severity))
        .map(|text| Block::step("harm", text));
    harm.into_iter().chain(remedy)
}
