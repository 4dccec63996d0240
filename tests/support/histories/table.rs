//! Generates `docs/generated/agreement-lived.md` from the verdicts of the replayed cluster histories.

use std::fmt::Write as _;

use super::judge::HistoryVerdict;
use crate::recorded::KnownDifferences;

impl KnownDifferences {
    /// The accepted differences of the histories in `tests/kafka-recordings/histories`.
    pub fn histories() -> Self {
        Self::parse(include_str!(
            "../../kafka-recordings/history-differences.tsv"
        ))
    }

    /// Fails if an unlisted case differs from Kafka, or if a listed case does not.
    pub fn check_history(&self, id: &str, verdict: &HistoryVerdict) -> Result<(), String> {
        match (verdict.agrees(), self.reason(id)) {
            (true, None) | (false, Some(_)) => Ok(()),
            (false, None) => Err(verdict.differences().join("\n")),
            (true, Some(_)) => Err(
                "stands in tests/kafka-recordings/history-differences.tsv and does not differ"
                    .to_owned(),
            ),
        }
    }
}

/// Renders the Markdown page from (case id, verdict) pairs.
pub fn page(verdicts: &[(String, HistoryVerdict)], known: &KnownDifferences) -> String {
    let mut text = String::from(INTRODUCTION);
    text.push_str("\n| case | subject | actions | agree | generated records | injected records | checkpoints: same / at another offset | differences |\n");
    text.push_str("|---|---|--:|--:|--:|--:|--:|--:|\n");
    for (id, verdict) in verdicts {
        let (equal_count, shifted_count) = verdict.checkpoints;
        let differences = verdict.differences().len();
        let _ = writeln!(
            text,
            "| {id} | {} | {} | {} | {} | {} | {equal_count} / {shifted_count} | {differences} |",
            verdict.title,
            verdict.actions.len(),
            verdict.matching_action_count(),
            verdict.generated_count,
            verdict.injected_count,
        );
    }
    let total = |count: fn(&HistoryVerdict) -> usize| -> usize {
        verdicts.iter().map(|(_, verdict)| count(verdict)).sum()
    };
    let _ = writeln!(
        text,
        "| all {} | {} agree completely | {} | {} | {} | {} | {} / {} | {} |",
        verdicts.len(),
        total(|verdict| usize::from(verdict.agrees())),
        total(|verdict| verdict.actions.len()),
        total(HistoryVerdict::matching_action_count),
        total(|verdict| verdict.generated_count),
        total(|verdict| verdict.injected_count),
        total(|verdict| verdict.checkpoints.0),
        total(|verdict| verdict.checkpoints.1),
        total(|verdict| verdict.differences().len())
    );
    write_broker_table(&mut text, verdicts);
    write_differences(&mut text, verdicts, known);
    text
}

fn write_broker_table(text: &mut String, verdicts: &[(String, HistoryVerdict)]) {
    text.push_str("\n## With simulated brokers\n\n| case | actions | agree | records of brokers and partitions that are not injected |\n|---|--:|--:|--:|\n");
    for (id, verdict) in verdicts {
        if let Some(brokers) = &verdict.brokers {
            let _ = writeln!(
                text,
                "| {id} | {} | {} | {} |",
                verdict.actions.len(),
                brokers.match_count,
                brokers.generated_count
            );
        }
    }
}

fn write_differences(
    text: &mut String,
    verdicts: &[(String, HistoryVerdict)],
    known: &KnownDifferences,
) {
    let differing: Vec<_> = verdicts
        .iter()
        .filter(|(_, verdict)| !verdict.agrees())
        .collect();
    if differing.is_empty() {
        return;
    }
    text.push_str("\n## Differences\n");
    for (id, verdict) in differing {
        let reason = known.reason(id).unwrap_or("No reason known.");
        let _ = writeln!(text, "\n**{id}**: {reason}\n");
        for difference in verdict.differences() {
            let _ = writeln!(text, "* `{}`", difference.replace('`', "'"));
        }
    }
}

const INTRODUCTION: &str = "\
# Agreement: cluster histories

Each case in `tests/kafka-recordings/histories` is the recorded history of a real Kafka cluster. kraftsim replays it, and is compared after every action.
[Comparisons](../../oracle/COMPARISONS.md#cluster-histories) describes the method. This page is generated, and a test checks that it is current:

    cargo xtask agree --lived --table tests/kafka-recordings/histories

*Generated* records are written by the simulated controllers and compared. *Injected* records are copied from the recording.
";
