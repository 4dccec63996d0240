use std::collections::BTreeMap;
use std::fmt::Write as _;

use super::judge::LivedVerdict;

/// The accepted differences from real Kafka, with their reasons.
#[derive(Clone, Debug, Default)]
pub struct KnownDifferences {
    reasons: BTreeMap<String, String>,
}

impl KnownDifferences {
    /// Reads tab-separated lines `cell, reason`, after a header line.
    pub fn parse(text: &str) -> Self {
        let lines = text
            .lines()
            .skip(1)
            .filter_map(|line| line.split_once('\t'));
        let reasons = lines.map(|(id, reason)| (id.to_owned(), reason.to_owned()));
        KnownDifferences {
            reasons: reasons.collect(),
        }
    }

    /// The accepted differences in this repository.
    pub fn of_repository() -> Self {
        Self::parse(include_str!("../../lived-differences.tsv"))
    }

    /// The reason for the difference of a cell.
    pub fn reason(&self, id: &str) -> Option<&str> {
        self.reasons.get(id).map(String::as_str)
    }

    /// Whether a verdict is accepted: the cell agrees, or its difference has a known reason.
    pub fn check_verdict(&self, id: &str, verdict: &LivedVerdict) -> Result<(), String> {
        match (verdict.agrees(), self.reason(id)) {
            (true, None) | (false, Some(_)) => Ok(()),
            (false, None) => Err(verdict.differences().join("\n")),
            (true, Some(_)) => {
                Err("stands in tests/lived-differences.tsv and does not differ".to_owned())
            }
        }
    }
}

/// Makes the page `docs/generated/agreement-lived.md` from the verdicts.
pub fn page(verdicts: &[(String, LivedVerdict)], known: &KnownDifferences) -> String {
    let mut text = String::from(OPENING);
    text.push_str("\n| case | subject | actions | agree | generated records | injected records | checkpoints: same / at another offset | differences |\n");
    text.push_str("|---|---|--:|--:|--:|--:|--:|--:|\n");
    let mut sum = Totals::default();
    for (id, verdict) in verdicts {
        let (same, elsewhere) = verdict.checkpoints;
        let differences = verdict.differences().len();
        let _ = writeln!(
            text,
            "| {id} | {} | {} | {} | {} | {} | {same} / {elsewhere} | {differences} |",
            verdict.title,
            verdict.actions.len(),
            verdict.agreeing(),
            verdict.generated,
            verdict.given,
        );
        sum.add(verdict);
    }
    let _ = writeln!(
        text,
        "| all {} | {} agree completely | {} | {} | {} | {} | {} / {} | {} |",
        verdicts.len(),
        sum.agreeing_cases,
        sum.actions,
        sum.agreeing,
        sum.generated,
        sum.given,
        sum.checkpoints.0,
        sum.checkpoints.1,
        sum.differences
    );
    brokers(&mut text, verdicts);
    differences(&mut text, verdicts, known);
    text
}

fn brokers(text: &mut String, verdicts: &[(String, LivedVerdict)]) {
    text.push_str("\n## With simulated brokers\n\n| case | actions | agree | records of brokers and partitions that are not injected |\n|---|--:|--:|--:|\n");
    for (id, verdict) in verdicts {
        if let Some(brokers) = &verdict.brokers {
            let _ = writeln!(
                text,
                "| {id} | {} | {} | {} |",
                verdict.actions.len(),
                brokers.actions,
                brokers.generated
            );
        }
    }
}

#[derive(Default)]
struct Totals {
    agreeing_cases: usize,
    actions: usize,
    agreeing: usize,
    generated: usize,
    given: usize,
    checkpoints: (usize, usize),
    differences: usize,
}

impl Totals {
    fn add(&mut self, verdict: &LivedVerdict) {
        self.agreeing_cases += usize::from(verdict.agrees());
        self.actions += verdict.actions.len();
        self.agreeing += verdict.agreeing();
        self.generated += verdict.generated;
        self.given += verdict.given;
        self.checkpoints.0 += verdict.checkpoints.0;
        self.checkpoints.1 += verdict.checkpoints.1;
        self.differences += verdict.differences().len();
    }
}

fn differences(text: &mut String, verdicts: &[(String, LivedVerdict)], known: &KnownDifferences) {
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
        for what in verdict.differences() {
            let _ = writeln!(text, "* `{}`", what.replace('`', "'"));
        }
    }
}

const OPENING: &str = "\
# Agreement: cluster histories

Each case in `tests/lived` is the recorded history of a real Kafka cluster. kraftsim replays it, and is compared after every action.
[Validation](../validation.md#cluster-histories) describes the method. This page is generated, and a test checks that it is current:

    cargo xtask agree --lived --table tests/lived

*Generated* records are written by the simulated controllers and compared. *Injected* records are copied from the recording.
";
