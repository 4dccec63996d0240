//! Summarizes `explore --from --to`: the upgrades that passed, the known bugs that they hit, and rollbacks.

use std::cmp::Reverse;

use campaign::{PathEvent, PathOutcome, Summary};
use engine::describe::counted;
use serde::Serialize;
use upgrade::{Hazard, Outcome, Stage};

use super::arguments::ExploreArgs;
use super::stored_configs::StoredConfigRow;
use crate::output::wrap_with_label;

#[derive(Serialize)]
pub(super) struct UpgradeTable {
    pub(super) passed_count: u64,
    /// The number of upgrade paths whose failures all have accepted causes.
    pub(super) hazard_count: u64,
    pub(super) hazards: Vec<HazardRow>,
    rollbacks: Vec<RollbackRow>,
    /// The last standard stage up to which rollbacks were supported, never failed, and mostly passed; `None` if there is none.
    last_reversible_step: Option<&'static str>,
    /// The number of paths in which `upgrade --release-version` made a static quorum dynamic.
    made_dynamic: u64,
    /// The number of paths in which the format of a later node ended the rollbacks.
    newer_format: u64,
    /// The number of paths whose upgrade came before or during the first activation.
    pub(super) early_upgrades: u64,
    pub(super) stored_configs: Vec<StoredConfigRow>,
}

#[derive(Serialize)]
pub(super) struct HazardRow {
    pub(super) name: &'static str,
    /// 0 for a side effect, which fails no path. `first_seed` is then only the first seed of the search.
    paths: u64,
    pub(super) first_seed: u64,
    precondition: &'static str,
    workaround: Option<&'static str>,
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

    pub(super) fn line(&self) -> Option<String> {
        let FaultCounts { fired, unfired } = self;
        (fired + unfired > 0).then(|| format!("faults: {fired} fired, {unfired} did not"))
    }
}

impl HazardRow {
    /// The seed of a path that shows it; `None` for a side effect.
    pub(super) fn example(&self) -> Option<u64> {
        (self.paths > 0).then_some(self.first_seed)
    }

    pub(super) fn lines(&self, args: &ExploreArgs) -> Vec<String> {
        let (name, paths) = (self.name, counted(self.paths, "path"));
        let profile = args.latest.map_or("", |_| "--profile latest ");
        let mut lines = vec![match self.example() {
            Some(seed) => format!("{name}: {paths}, such as {profile}--seeds {seed}"),
            None => format!("{name}: a side effect that depends on your files, and fails no path"),
        }];
        lines.extend(wrap_with_label("  when:        ", self.precondition));
        let workaround = self.workaround.unwrap_or("None is recorded.");
        lines.extend(wrap_with_label("  workaround:  ", workaround));
        lines
    }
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
        let hazards = summary.path_events.iter().filter_map(|(event, count)| {
            let PathEvent::Hazard(name) = event else {
                return None;
            };
            Some((Hazard::named(name)?, count.times, count.first_seed))
        });
        let side_effects = Hazard::side_effects(&pairs).into_iter();
        let hazards = hazards.chain(side_effects.map(|hazard| (hazard, 0, args.seeds.from)));
        let hazards = hazards.map(|(hazard, paths, first_seed)| HazardRow {
            name: hazard.name,
            paths,
            first_seed,
            precondition: hazard.precondition,
            workaround: hazard.workaround,
            of_upgrade: hazard.is_of_upgrade(&pairs),
        });
        let mut hazards: Vec<_> = hazards.collect();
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
        let passed_count = summary.ends.times(&PathOutcome::Completed);
        UpgradeTable {
            passed_count,
            hazard_count: summary.seed_count() - passed_count - summary.failed,
            hazards,
            last_reversible_step: reversible_rows.last().map(|row| row.stage_name),
            rollbacks,
            made_dynamic: summary.path_events.times(&PathEvent::MadeDynamic),
            newer_format: summary.path_events.times(&PathEvent::NewerFormat),
            early_upgrades: summary.path_events.times(&PathEvent::EarlyUpgrade),
            stored_configs: StoredConfigRow::all(&pairs),
        }
    }

    pub(super) fn rollback_lines(&self, summary: &Summary) -> Vec<String> {
        // The third column also counts the known bugs that are not accepted.
        let columns = if summary.failed > summary.results.failed {
            " accepted  others"
        } else {
            "known bug  failed"
        };
        let mut lines = vec![format!(
            "{:32}passed  {columns}  not supported",
            "rollback after"
        )];
        lines.extend(self.rollbacks.iter().map(|row| {
            format!(
                "{:32}{:>6}{:>11}{:>8}{:>15}",
                row.label(),
                row.passed,
                row.known_hazard,
                row.failed,
                row.unsupported
            )
        }));
        let step = match self
            .rollbacks
            .iter()
            .find(|row| Some(row.stage_name) == self.last_reversible_step)
        {
            Some(row) if row.known_hazard > 0 => {
                format!("{}, apart from the known bugs", row.label())
            }
            Some(row) => row.label().to_owned(),
            None if self.rollbacks.iter().any(|row| row.failed > 0) => {
                "none, because a rollback failed".to_owned()
            }
            None => "unknown, because too few early rollbacks passed; run more seeds".to_owned(),
        };
        lines.push(format!("last step that can be rolled back: {step}"));
        if self.newer_format > 0 {
            let paths = counted(self.newer_format, "path");
            lines.push(format!("  except after the new release has formatted an added controller or a replaced disk, as in {paths}"));
        }
        let untested_rows = self
            .rollbacks
            .iter()
            .filter(|row| row.is_standard_stage() && row.total() == 0);
        lines.extend(
            untested_rows
                .map(|row| format!("  no path has tried a rollback after {}", row.label())),
        );
        if self.made_dynamic > 0 {
            let paths = counted(self.made_dynamic, "path");
            lines.push(format!(
                "`upgrade --release-version` made a static quorum dynamic in \
                 {paths}; no rollback makes it static again (KAFKA-21426)"
            ));
        }
        lines
    }
}
