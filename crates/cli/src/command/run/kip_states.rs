//! Compares the releases in the states of KIP-1170, for scenarios with the tags `shows kip-1170 state N QUORUM`.

use std::collections::{BTreeMap, BTreeSet};

use engine::observer::JournalEvent;
use invariants::SourceKind;
use itertools::join;
use output::{Block, Cell, Summary, Table, Tone};
use releases::Release;
use scenario::Command;
use scenario::action::Declaration;

use super::report::RunReport;

/// The number of each state, and what is on disk.
const STATES: [(&str, &str); 5] = [
    ("1", "only bootstrap.checkpoint exists"),
    (
        "2",
        "both files exist, and only bootstrap.checkpoint has the records",
    ),
    ("3", "only the zero checkpoint exists, and has the records"),
    ("4", "both files have records"),
    ("0", "neither file exists (the KIP has no such state)"),
];
const QUORUMS: [&str; 2] = ["static", "dynamic"];
const INTRODUCTION: &str = "Bootstrap records are a new cluster's first metadata. KIP-1170 (Kafka 4.4) moves them from \
    bootstrap.checkpoint to the zero checkpoint, the log's snapshot at offset 0.";

/// The runs by their index in [`STATES`], their index in [`QUORUMS`] and their release. Each has its index among the reports.
pub(super) struct KipStates<'a>(BTreeMap<(usize, usize, Release), (usize, &'a RunReport)>);

fn key(report: &RunReport) -> Option<(usize, usize, Release)> {
    let (state, quorum) =
        report
            .scenario
            .statements()
            .find_map(|statement| match &statement.command.value {
                Command::Declaration(Declaration::Shows(tags))
                    if let [kip, _, state, quorum] = &tags[..]
                        && kip == "kip-1170" =>
                {
                    Some((state, quorum))
                }
                _ => None,
            })?;
    let release = report.started_releases().next()?;
    let state = STATES.iter().position(|(number, ..)| number == state)?;
    Some((
        state,
        QUORUMS.iter().position(|name| name == quorum)?,
        release,
    ))
}

fn loses_records(report: &RunReport) -> bool {
    report
        .outcome
        .violations
        .iter()
        .any(|violation| violation.id == "BOOT-4")
}

fn cell(report: &RunReport) -> Cell {
    let Some(activation) = report.outcome.activations.first() else {
        return Cell::new(Tone::Warning, "no active controller");
    };
    let source = match activation.source {
        SourceKind::LegacyFile => "bootstrap.checkpoint",
        SourceKind::ZeroCheckpoint => "zero checkpoint",
        SourceKind::Default => "defaults",
        SourceKind::Configured => "configuration",
        SourceKind::None => "nothing",
    };
    let mut events = report.outcome.journal.iter();
    if loses_records(report) {
        Cell::new(Tone::Bad, format!("LOST: uses {source}"))
    } else if events.any(|entry| matches!(entry.what, JournalEvent::Warned(_))) {
        format!("{source}, warns").into()
    } else {
        source.into()
    }
}

impl<'a> KipStates<'a> {
    /// `None` unless each scenario has a cell of its own, and does what it expects.
    pub(super) fn of(reports: &'a [RunReport]) -> Option<Self> {
        let runs: BTreeMap<_, _> = reports
            .iter()
            .enumerate()
            .map(|(index, report)| {
                let is_plain = report.outcome.judgement.passed() && report.seed_runs.is_none();
                Some((key(report).filter(|_| is_plain)?, (index, report)))
            })
            .collect::<Option<_>>()?;
        (!runs.is_empty() && runs.len() == reports.len()).then_some(KipStates(runs))
    }

    /// Which releases lose records, and in which states; `None` if none does.
    pub(super) fn losses(&self) -> Option<String> {
        let mut states = BTreeMap::<Release, BTreeSet<&str>>::new();
        for ((state, _, release), (_, report)) in &self.0 {
            if loses_records(report) {
                states.entry(*release).or_default().insert(STATES[*state].0);
            }
        }
        let parts = states.iter().map(|(release, states)| {
            let plural = if states.len() == 1 { "" } else { "s" };
            format!(
                "Kafka {release} loses bootstrap records in state{plural} {} of KIP-1170",
                join(states, " and ")
            )
        });
        (!states.is_empty()).then(|| join(parts, "; "))
    }

    pub(super) fn blocks(&self) -> Vec<Block> {
        let states: BTreeSet<usize> = self.0.keys().map(|key| key.0).collect();
        let releases: BTreeSet<Release> = self.0.keys().map(|key| key.2).collect();
        let advice = "To avoid that, format with the release that will start the node.";
        let advice = self.losses().map(|_| advice).into_iter();
        let mut blocks: Vec<Block> = advice.chain([INTRODUCTION]).map(Block::text).collect();
        let mut rows = Vec::new();
        for state in states {
            let (number, files) = STATES[state];
            blocks.push(Block::step(format!("state {number}"), files));
            let [fixed, dynamic] = [0, 1].map(|quorum| {
                let runs = releases
                    .iter()
                    .map(|release| self.0.get(&(state, quorum, *release)));
                let cells = runs.map(|run| Some(cell(run?.1).opening(run?.0)));
                cells.map(Option::unwrap_or_default).collect::<Vec<Cell>>()
            });
            let variants = if fixed.iter().zip(&dynamic).all(|(a, b)| a.text == b.text) {
                vec![(number.to_owned(), fixed)]
            } else {
                let labels = QUORUMS.map(|quorum| format!("{number}, {quorum}"));
                labels.into_iter().zip([fixed, dynamic]).collect()
            };
            for (label, mut cells) in variants {
                if cells.iter().any(|cell| !cell.text.is_empty()) {
                    cells.insert(0, label.into());
                    rows.push(cells);
                }
            }
        }
        let headings = releases.iter().map(ToString::to_string);
        let table = Table::new(std::iter::once("state".to_owned()).chain(headings), rows);
        let heading = "Where each release takes the bootstrap records from";
        blocks.push(Summary::section(heading).with(table).into());
        if self.losses().is_some() {
            let text = "The zero checkpoint's records are ignored.";
            blocks.push(Block::step("LOST", text));
        }
        if self
            .0
            .iter()
            .any(|(key, run)| key.1 == 1 && run.1.outcome.activations.is_empty())
        {
            let text = "Only the zero checkpoint names the voters of a dynamic quorum.";
            blocks.push(Block::step("dynamic", text));
        }
        if releases.iter().any(|release| release.name() == "kip-1170") {
            blocks.push(Block::step(
                "kip-1170",
                "The KIP's drafts, which were never released.",
            ));
        }
        blocks
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn no_scenarios_show_no_states() {
        assert!(super::KipStates::of(&[]).is_none());
    }
}
