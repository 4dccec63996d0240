//! Summarizes `explore --from --to`: the upgrades that passed, the known bugs that they hit, and rollbacks.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use campaign::{Count, PathEvent, PathOutcome, Summary};
use itertools::join;
use output::{Block, Table, Tone};
use serde::Serialize;
use upgrade::{Hazard, Occasion, Outcome, Stage};

use super::arguments::ExploreArgs;
use super::stored_configs::StoredConfigRow;

#[derive(Serialize)]
pub(super) struct UpgradeTable {
    passed_count: u64,
    /// The number of upgrade paths whose failures all have known causes.
    hazard_count: u64,
    pub(super) hazards: Vec<HazardRow>,
    rollbacks: Vec<RollbackRow>,
    /// The last standard stage up to which rollbacks were supported, never failed, and mostly passed; `None` if there is none.
    last_reversible_step: Option<&'static str>,
    /// The number of paths in which `upgrade --release-version` made a static quorum dynamic.
    pub(super) made_dynamic: u64,
    /// The number of paths in which the format of a later node ended the rollbacks.
    newer_format: u64,
    /// The number of paths whose upgrade came before or during the first activation.
    early_upgrades: u64,
    pub(super) stored_configs: Vec<StoredConfigRow>,
    /// The hazards whose paths were run again with the precautions, each with the number of these runs that still hit it.
    pub(super) with_precautions: BTreeMap<String, u64>,
    /// How many of these runs fail for no known cause, and the seed of the first.
    #[serde(skip)]
    pub(super) failed_retries: Option<Count>,
}

#[derive(Serialize)]
pub(super) struct HazardRow {
    pub(super) name: &'static str,
    /// 0 for a side effect, which fails no path. `first_seed` is then only the first seed of the search.
    pub(super) paths: u64,
    pub(super) first_seed: u64,
    pub(super) precondition: &'static str,
    pub(super) workaround: Option<&'static str>,
    /// The name of its [`Occasion`].
    occasion: &'static str,
    /// Whether the upgrade causes it, and not any restart.
    pub(super) of_upgrade: bool,
}

#[derive(Serialize)]
struct RollbackRow {
    #[serde(skip)]
    stage: Stage,
    #[serde(rename = "after")]
    stage_name: &'static str,
    passed: u64,
    known_hazard: u64,
    failed: u64,
    unsupported: u64,
}

/// How many of the scheduled faults were triggered, and how many never were.
#[derive(Serialize)]
pub(super) struct FaultCounts {
    fired: u64,
    unfired: u64,
}

impl FaultCounts {
    pub(super) fn new(summary: &Summary) -> Self {
        let [fired, unfired] = [PathEvent::FaultFired, PathEvent::FaultUnfired]
            .map(|event| summary.path_events.times(&event));
        FaultCounts { fired, unfired }
    }

    pub(super) fn block(&self) -> Option<Block> {
        let FaultCounts { fired, unfired } = self;
        (fired + unfired > 0)
            .then(|| Block::step("faults", format!("{fired} fired, {unfired} did not")))
    }
}

/// The known problems of the releases that the paths have hit.
pub(super) fn hazards(summary: &Summary) -> impl Iterator<Item = (Hazard, Count)> {
    summary
        .path_events
        .iter()
        .filter_map(|(event, count)| match event {
            PathEvent::Hazard(name) => Some((Hazard::named(name)?, count)),
            _ => None,
        })
}

impl RollbackRow {
    fn new(summary: &Summary, stage: Stage) -> Self {
        let count = |outcome| {
            summary
                .path_events
                .times(&PathEvent::rollback(stage, outcome))
        };
        RollbackRow {
            stage,
            stage_name: stage.name(),
            passed: count(Some(Outcome::Passed)),
            known_hazard: count(Some(Outcome::KnownHazard)),
            failed: count(Some(Outcome::Failed)),
            unsupported: count(None),
        }
    }

    /// Whether every upgrade passes through this stage, unlike the optional upgrades and downgrades of single features.
    fn is_standard_stage(&self) -> bool {
        !matches!(self.stage, Stage::FeatureUpgrade | Stage::FeatureDowngrade)
    }

    fn total(&self) -> u64 {
        self.passed + self.known_hazard + self.failed + self.unsupported
    }

    fn label(&self) -> &'static str {
        match self.stage {
            Stage::PartialRoll => "a part of the roll",
            Stage::Roll => "the roll",
            Stage::FeatureUpgrade => "upgrading single features",
            Stage::Finalization => "finalizing the release version",
            _ => "downgrading features again",
        }
    }
}

impl UpgradeTable {
    pub(super) fn new(args: &ExploreArgs, summary: &Summary) -> Self {
        let pairs = args.upgrade.pairs(args.quorum);
        let is_unseen = |hazard: &Hazard| hazards(summary).all(|(seen, _)| seen != *hazard);
        let side_effects = Hazard::side_effects(&pairs).into_iter().filter(is_unseen);
        let hazards = hazards(summary)
            .map(|(hazard, count)| (hazard, count.times, count.first_seed))
            .chain(side_effects.map(|hazard| (hazard, 0, args.seeds.from)));
        let mut hazards: Vec<_> = hazards
            .map(|(hazard, paths, first_seed)| HazardRow {
                name: hazard.name,
                paths,
                first_seed,
                precondition: hazard.precondition,
                workaround: hazard.workaround,
                occasion: Occasion::of(hazard.name).name(),
                of_upgrade: hazard.is_of_upgrade(&pairs),
            })
            .collect();
        hazards.sort_by_key(|row| Reverse((row.of_upgrade, row.paths)));
        let rollbacks: Vec<_> = Stage::ALL
            .iter()
            .map(|stage| RollbackRow::new(summary, *stage))
            .collect();
        let tested_rows = rollbacks
            .iter()
            .filter(|row| row.is_standard_stage() && row.total() > 0);
        let reversible_rows = tested_rows
            .take_while(|row| row.failed + row.unsupported == 0 && row.passed > row.known_hazard);
        let events = &summary.path_events;
        let remaining = events.iter().filter_map(|(event, _)| match event {
            PathEvent::Retried(name) | PathEvent::Remains(name) => Some((
                name.clone(),
                events.times(&PathEvent::Remains(name.clone())),
            )),
            _ => None,
        });
        UpgradeTable {
            passed_count: summary.ends.times(&PathOutcome::Completed),
            hazard_count: summary.results.known_bug,
            hazards,
            last_reversible_step: reversible_rows.last().map(|row| row.stage_name),
            rollbacks,
            made_dynamic: events.times(&PathEvent::MadeDynamic),
            newer_format: events.times(&PathEvent::NewerFormat),
            early_upgrades: events.times(&PathEvent::EarlyUpgrade),
            stored_configs: StoredConfigRow::all(&pairs),
            with_precautions: remaining.collect(),
            failed_retries: events.get(&PathEvent::RetryFails),
        }
    }

    /// Says until when one can roll back from the release `to`. A search that has failed promises nothing.
    pub(super) fn rollback_verdict(&self, to: &str, has_failed: bool) -> Block {
        let rows = || self.rollbacks.iter();
        let last = rows().find(|row| Some(row.stage_name) == self.last_reversible_step);
        let is_limited = self.newer_format > 0 || rows().any(|row| row.unsupported > 0);
        // By default, the storage tool formats with the level that a finalization would set.
        let limit = format!("until you finalize, upgrade a feature, or format a disk with {to}");
        let failed = join(
            rows().filter(|row| row.failed > 0).map(RollbackRow::label),
            " or ",
        );
        let text = match last.map(|row| row.stage) {
            _ if !failed.is_empty() => {
                format!("Do not count on a rollback after {failed}: it has failed.")
            }
            _ if has_failed => {
                "Do not count on this upgrade or on a rollback until the failures are resolved."
                    .to_owned()
            }
            Some(Stage::Finalization) if !is_limited => {
                "You can roll back at any step, even after finalizing.".to_owned()
            }
            Some(Stage::Roll | Stage::Finalization) => format!("You can roll back {limit}."),
            _ => format!(
                "Kafka allows a rollback {limit}, but too few of these paths confirm it: run more seeds."
            ),
        };
        Block::Text(Some(Tone::Strong), text)
    }

    pub(super) fn rollback_table(&self) -> Table {
        let rows = self.rollbacks.iter().map(|row| {
            let counts = [row.passed, row.known_hazard, row.failed, row.unsupported];
            std::iter::once(row.label().to_owned()).chain(counts.map(|count| count.to_string()))
        });
        Table::new(
            [
                "rollback after",
                "passed",
                "known bug",
                "failed",
                "not supported",
            ],
            rows,
        )
    }
}
