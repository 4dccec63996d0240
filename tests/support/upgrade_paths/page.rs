//! Generates `docs/generated/agreement-paths.md`, which compares simulated and recorded upgrade paths.

use std::fmt::Write as _;

use rehearse::Step;

use super::judge::PathVerdict;
use super::path::Path;
use crate::histories::KnownDifferences;

/// The accepted differences from real Kafka.
pub fn known_differences() -> KnownDifferences {
    KnownDifferences::parse(include_str!(
        "../../kafka-recordings/upgrade-differences.tsv"
    ))
}

pub fn page(verdicts: &[(String, PathVerdict)], known: &KnownDifferences) -> String {
    let matching_paths = verdicts.iter().filter(|(_, verdict)| verdict.agrees());
    let match_count = matching_paths.count();
    let mut text = String::from(INTRODUCTION);
    let _ = writeln!(
        text,
        "**{match_count} of {} paths agree.**\n",
        verdicts.len()
    );
    text.push_str("| path | steps | outcome | schedule |\n|---|---|---|--:|\n");
    for (id, verdict) in verdicts {
        let mut outcome = verdict
            .recorded_outcome
            .phases
            .last()
            .cloned()
            .unwrap_or_default();
        if let Some(version) = verdict.recorded_outcome.features.get("metadata.version") {
            let _ = write!(outcome, ", {version}");
        }
        let schedule = verdict.predicted_by.map(|schedule| schedule.to_string());
        let _ = writeln!(
            text,
            "| {id} | {} | {outcome} | {} |",
            describe_path(&verdict.path),
            schedule.as_deref().unwrap_or("none"),
        );
    }
    let differing = verdicts.iter();
    let differing = differing.filter(|(_, verdict)| !verdict.agrees());
    for (index, (id, verdict)) in differing.enumerate() {
        if index == 0 {
            text.push_str("\n## Differences\n");
        }
        let reason = known.reason(id).unwrap_or("No reason known.");
        let _ = writeln!(text, "\n**{id}**: {reason}\n");
        for difference in &verdict.differences {
            let _ = writeln!(text, "* `{}`", difference.replace('`', "'"));
        }
    }
    text
}

/// Describes the path, and merges consecutive single-node restarts on the same release into one rolling restart.
pub fn describe_path(path: &Path) -> String {
    let mut path = path.clone();
    path.steps.dedup_by(|next, roll| {
        let (Step::Roll(next_changes, Some(ids)), Step::Roll(changes, Some(order))) =
            (&*next, roll)
        else {
            return false;
        };
        let can_merge = next_changes
            .releases
            .values()
            .eq(changes.releases.values().take(1))
            && !order.contains(&ids[0]);
        if can_merge {
            changes.releases.extend(next_changes.releases.clone());
            order.extend(ids);
        }
        can_merge
    });
    path.to_string()
}

const INTRODUCTION: &str = "\
# Agreement: upgrade paths

Three real controllers ran each path below, and `kraftsim rehearse` must predict the outcome. The last column is the first simulated
schedule that matches. [Comparisons](../../oracle/COMPARISONS.md#upgrade-paths) describes the method. This page is generated, and a test checks
that it is current:

    cargo xtask paths --table tests/kafka-recordings/upgrades

";
