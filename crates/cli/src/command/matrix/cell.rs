//! Computes one cell of the matrix: runs its scenario, judges it as `kraftsim run` does, and reads how the controller has bootstrapped.

use engine::judge::{AcceptedBugs, JudgedViolation, Judgement, Status, explain_exit};
use engine::observer::JournalEvent;
use engine::playback::Options;
use invariants::SourceKind;
use itertools::Itertools as _;
use raft_log::legacy;
use rehearse::PhaseVerdict;
use releases::Release;
use terminal::Diagnosis;

use super::disks::{DirectoryState, Disk};
use super::scenarios::CellScenario;
use crate::command::run::report::RunReport;
use crate::problems::ClusterState;

/// The result of starting a server on a disk.
pub(super) struct MatrixCell {
    pub scenario: CellScenario,
    pub outcome: CellOutcome,
    pub judgement: Judgement,
}

impl MatrixCell {
    /// `accepted` is the value of `--accept`.
    pub(super) fn compute(
        mut scenario: CellScenario,
        jar_releases: &[Release],
        accepted: Option<&AcceptedBugs>,
    ) -> Result<Self, Diagnosis> {
        let mut report = scenario.run(jar_releases, &Options::default())?;
        // No release refuses by design what its own tool has formatted.
        let is_own_disk = scenario.disk.formatter() == Some(scenario.server);
        if !is_own_disk && only_refuses_the_disk(&report.outcome.judgement) {
            scenario.expect_exit();
            report = scenario.run(jar_releases, &Options::default())?;
        }
        let outcome = CellOutcome::of(&scenario, &report);
        let mut judgement = report.outcome.judgement;
        judgement.policy = judgement.policy.accepting(accepted.cloned());
        Ok(MatrixCell {
            scenario,
            outcome,
            judgement,
        })
    }

    /// The result with the violated invariants, such as `known bug: BOOT-4`; `None` if there is no violation that the cell does not expect.
    pub(super) fn note(&self) -> Option<String> {
        let ids = self
            .violations()
            .map(|entry| entry.violation.id)
            .sorted()
            .dedup()
            .join(", ");
        (!ids.is_empty()).then(|| format!("{}: {ids}", self.judgement.result()))
    }

    pub(super) fn violations(&self) -> impl Iterator<Item = &JudgedViolation> {
        self.judgement
            .violations()
            .filter(|entry| self.judgement.status(entry) != Status::Expected)
    }
}

/// Whether the server only exits by design, as it does for a disk that a newer release has formatted.
fn only_refuses_the_disk(judgement: &Judgement) -> bool {
    judgement.first_failure().is_some()
        && judgement.failures().all(|entry| {
            judgement.causes_of(entry).is_empty() && explain_exit(&entry.violation).is_some()
        })
}

/// How a controller bootstraps, or why it does not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CellOutcome {
    /// Whether the controller became active, but ignored the bootstrap records that `format` wrote.
    pub loses_formatted_records: bool,
    /// Whether the controller deleted `bootstrap.checkpoint`.
    pub deletes_legacy_file: bool,
    /// Whether the controller became active, found no leader, or exited.
    pub verdict: PhaseVerdict,
    pub source: SourceKind,
    pub record_count: usize,
    pub write: Option<WriteMode>,
    pub metadata_version: Option<&'static str>,
    pub exit_reason: Option<String>,
}

/// How the controller wrote the bootstrap records to the metadata log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WriteMode {
    Transaction,
    AtomicBatch,
}

impl WriteMode {
    pub(super) fn name(self) -> &'static str {
        match self {
            WriteMode::Transaction => "transaction",
            WriteMode::AtomicBatch => "atomic-batch",
        }
    }
}

impl CellOutcome {
    fn of(scenario: &CellScenario, report: &RunReport) -> Self {
        let run = &report.outcome;
        let (mut activation, mut end) = (None, None);
        for entry in &run.journal {
            match &entry.what {
                JournalEvent::Active(_, decision) if decision.source != SourceKind::None => {
                    activation = Some(decision);
                }
                JournalEvent::Ended(reason) | JournalEvent::Refused(reason) => end = Some(reason),
                _ => {}
            }
        }
        let cluster = ClusterState::after(&report.scenario, &run.journal);
        let verdict = if !cluster.active.is_empty() {
            PhaseVerdict::Active
        } else if !cluster.up.is_empty() || end.is_some_and(world::DownReason::hangs) {
            PhaseVerdict::NoLeader
        } else {
            PhaseVerdict::Exited
        };
        // The scenario lists the files before the start. No rule tells what a real tool writes, or what a real node deletes.
        let mut printed = run.printed.iter().flatten();
        let had_legacy_file = printed.any(|line| line.starts_with(legacy::FILE_NAME));
        let node = &run.final_states[0];
        let legacy_path = disk::path::join(&node.directories[0], legacy::FILE_NAME);
        let source = activation.map_or(SourceKind::None, |decision| decision.source);
        // A zero checkpoint with metadata records takes precedence.
        let is_as_formatted = match scenario.disk {
            Disk::InState(DirectoryState::Neither) => true,
            Disk::InState(DirectoryState::Both) => source == SourceKind::ZeroCheckpoint,
            _ if had_legacy_file => source == SourceKind::LegacyFile,
            _ => source == SourceKind::ZeroCheckpoint,
        };
        let features = scenario.server.rules().features;
        CellOutcome {
            loses_formatted_records: verdict == PhaseVerdict::Active && !is_as_formatted,
            deletes_legacy_file: had_legacy_file && !node.disk.has_entry(&legacy_path),
            verdict,
            source,
            record_count: activation.map_or(0, |decision| decision.bootstrap_records),
            write: activation.map(|decision| {
                if decision.in_transaction {
                    WriteMode::Transaction
                } else {
                    WriteMode::AtomicBatch
                }
            }),
            metadata_version: activation
                .and_then(|decision| features.metadata_version_named(&decision.metadata_version))
                .map(|info| info.name),
            exit_reason: end
                .filter(|reason| reason.is_error_exit())
                .map(ToString::to_string),
        }
    }

    /// The cell's label: the source of the bootstrap records, or the reason why none were written.
    pub(super) fn label(&self) -> &'static str {
        match (self.verdict, self.source) {
            (PhaseVerdict::Exited, _) => "exits",
            (PhaseVerdict::NoLeader, _) => "no leader",
            (PhaseVerdict::Active, SourceKind::None) => "writes nothing",
            (PhaseVerdict::Active, SourceKind::LegacyFile) => "legacy file",
            (PhaseVerdict::Active, SourceKind::ZeroCheckpoint) => "zero checkpoint",
            (PhaseVerdict::Active, SourceKind::Default) => "default",
            (PhaseVerdict::Active, SourceKind::Configured) => "configuration",
        }
    }
}
