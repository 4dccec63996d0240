//! The checklist of an upgrade: what to do at each stage, and the known bugs that the upgrade does not cause.

use itertools::join;
use releases::with_commands;
use std::cmp::Reverse;

use engine::describe::counted;
use output::{Block, Summary, Table};
use releases::{KnownBug, Release, Severity, harm};
use upgrade::{Hazard, Occasion, Precaution};

use super::stored_configs::StoredConfigRow;
use super::upgrade_table::{HazardRow, UpgradeTable};
use super::verdict::Entry;

/// The harm of the only side effect, which is no bug and so has no recorded one.
const MIN_ISR_RISK: &str =
    "Enabling ELR can lower the brokers' min.insync.replicas to 1, so messages can be lost.";
const DYNAMIC_TICKET: &str = Precaution::MADE_DYNAMIC;
const DYNAMIC_RISK: &str = "--release-version makes it dynamic for good.";
const DYNAMIC_STEP: &str = with_commands!(
    "To keep a static quorum, run `{}`, with one --feature for each other feature but kraft.version.",
    RaiseFeaturesByName
);

const REMOVE_CONFIGS: &str = with_commands!(
    "Delete the topic configs at risk with `{}`.",
    DeleteTopicConfig
);

/// One numbered item.
struct Action {
    occasion: Occasion,
    severity: Severity,
    /// What can happen.
    risk: String,
    /// How to avoid it.
    step: &'static str,
    /// The hazards that it avoids.
    names: Vec<&'static str>,
}

/// What to do about the stored configs before the roll: one action for each fate.
fn config_actions(rows: &[StoredConfigRow]) -> Vec<Action> {
    let action = |fate: &str, severity, risk: &str, step, name| {
        let rows = rows.iter().filter(|row| row.fate == fate);
        let subjects = join(rows.map(StoredConfigRow::subject), " or ");
        (!subjects.is_empty()).then(|| Action {
            occasion: Occasion::BeforeRoll,
            severity,
            risk: format!("{risk} {subjects}."),
            step,
            names: Vec::from_iter(name),
        })
    };
    let actions = [
        action(
            "rejected",
            Severity::Medium,
            "No broker starts if a topic has",
            REMOVE_CONFIGS,
            Some("stored-config-rejected"),
        ),
        action(
            "blocks-changes",
            Severity::Low,
            "Config changes are refused for a topic that has",
            REMOVE_CONFIGS,
            Some(KnownBug::KAFKA_19851.id),
        ),
        action(
            "dropped",
            Severity::Low,
            "The new release ignores a topic's",
            "Stop relying on removed topic configs.",
            None,
        ),
    ];
    actions.into_iter().flatten().collect()
}

impl Action {
    fn of(row: &HazardRow) -> Self {
        let harm = harm(row.name);
        Action {
            occasion: Occasion::of(row.name),
            severity: harm.map_or(Severity::High, |harm| harm.severity),
            risk: harm.map_or(MIN_ISR_RISK, |harm| harm.sentence).to_owned(),
            step: row.workaround.unwrap_or("No workaround is known."),
            names: vec![row.name],
        }
    }

    /// The index of its heading in [`HEADINGS`].
    fn stage(&self) -> usize {
        match self.occasion {
            Occasion::BeforeRoll => 0,
            Occasion::BeforeFinalizing => 1,
            _ => 2,
        }
    }

    /// In how many paths the item's bugs occurred; `None` if no path can show its risk.
    fn paths(&self, table: &UpgradeTable) -> Option<u64> {
        let rows = table
            .hazards
            .iter()
            .filter(|row| self.names.contains(&row.name));
        match self.names[..] {
            [DYNAMIC_TICKET] => Some(table.made_dynamic),
            [] => None,
            [name] if name == Hazard::MIN_ISR_OVERRIDDEN.name => None,
            _ => Some(rows.map(|row| row.paths).max().unwrap_or(0)),
        }
    }

    fn block(&self, number: u32, table: &UpgradeTable) -> Block {
        let evidence = match self.paths(table) {
            None => "no path can test this".to_owned(),
            Some(0) => "in none of these paths".to_owned(),
            Some(count) if self.names.len() > 1 => {
                format!("in at least {}", counted(count, "path"))
            }
            Some(count) => format!("in {}", counted(count, "path")),
        };
        let remaining = self
            .names
            .iter()
            .filter_map(|name| table.with_precautions.get(*name));
        let evidence = match (self.paths(table), remaining.max()) {
            (_, Some(0)) => format!("{evidence}, and in none with the precautions"),
            (_, Some(count)) => format!("{evidence}, and STILL in {count} with the precautions"),
            (Some(1..), None) => format!("{evidence}; no path has tried this precaution"),
            _ => evidence,
        };
        let (risk, names) = (self.risk.trim_end_matches('.'), self.names.iter().copied());
        let text = format!(
            "{} Risk: {risk} ({}).",
            self.step,
            join(names.chain([&*evidence]), ", ")
        );
        Block::step(format!("{number}."), text)
    }
}

const HEADINGS: [&str; 3] = ["Before the roll", "Before finalizing", "Afterwards"];

pub(super) struct Checklist<'a> {
    /// The hazards, the most severe first.
    rows: Vec<&'a HazardRow>,
    /// In the order of their numbers.
    actions: Vec<Action>,
    table: &'a UpgradeTable,
}

/// Describes a hazard with its example.
type Examples<'a> = &'a dyn Fn(&HazardRow) -> Entry;

impl<'a> Checklist<'a> {
    /// Leaves out the bugs in `named`, which were described as the causes of failures.
    pub(super) fn new(table: &'a UpgradeTable, named: &[String]) -> Self {
        let is_open = |row: &&HazardRow| !named.iter().any(|name| name == row.name);
        let mut rows: Vec<_> = table.hazards.iter().filter(is_open).collect();
        rows.sort_by_cached_key(|row| Reverse(Action::of(row).severity));
        let mut actions = config_actions(&table.stored_configs);
        for row in rows.iter().filter(|row| row.of_upgrade) {
            let new = Action::of(row);
            // Hazards with the same workaround share an action.
            let is_same = |old: &&mut Action| {
                let is_shared = row.workaround == Some(old.step) && old.stage() == new.stage();
                is_shared || old.names.contains(&row.name)
            };
            match actions.iter_mut().find(is_same) {
                Some(old) if old.names.contains(&row.name) => {}
                Some(old) => old.names.push(row.name),
                None => actions.push(new),
            }
        }
        actions.extend((table.made_dynamic > 0).then(|| Action {
            occasion: Occasion::BeforeFinalizing,
            severity: Severity::Medium,
            risk: DYNAMIC_RISK.to_owned(),
            step: DYNAMIC_STEP,
            names: vec![DYNAMIC_TICKET],
        }));
        actions.sort_by_key(|action| (action.stage(), Reverse(action.severity)));
        Checklist {
            rows,
            actions,
            table,
        }
    }

    pub(super) fn has_actions(&self) -> bool {
        !self.actions.is_empty()
    }

    /// Counts the actions, and names those whose omission can lose data.
    pub(super) fn overview(&self) -> Option<String> {
        let vital = (1..)
            .zip(&self.actions)
            .filter(|(_, action)| action.severity >= Severity::High);
        let risk = match join(vital.map(|(number, _)| number), " or ") {
            none if none.is_empty() => none,
            numbers => format!(" Without number {numbers}, you can lose data."),
        };
        let count = counted(self.actions.len() as u64, "precaution");
        (!self.actions.is_empty()).then(|| format!("Take the {count} below.{risk}"))
    }

    /// `pairs` has the upgrades that the paths make.
    pub(super) fn blocks(&self, pairs: &[(Release, Release)], entry: Examples<'_>) -> Vec<Block> {
        let mut stages = HEADINGS.map(Summary::section);
        for (number, action) in (1..).zip(&self.actions) {
            stages[action.stage()].push(action.block(number, self.table));
        }
        let mut blocks = Vec::from(stages.map(Block::from));
        blocks.extend(self.table.failed_retries.map(|count| {
            let (paths, seed) = (counted(count.times, "path"), count.first_seed);
            Block::warning(format!("with the precautions, {paths} failed for no known cause, the first with seed {seed}."))
        }));
        let examples = self
            .rows
            .iter()
            .filter(|row| row.of_upgrade && row.paths > 0)
            .map(|row| entry(row));
        let links = examples
            .filter(|example| example.section.run.is_some())
            .map(|example| [example.cell(), example.text.into()]);
        blocks.push(
            Summary::section("Runs that show these risks")
                .with(Table::of_rows(links))
                .into(),
        );
        blocks.extend(self.other_bugs(pairs, entry));
        let hit = self
            .rows
            .iter()
            .filter(|row| row.paths > 0)
            .map(|row| (entry(row).section).with(Block::step("when", row.precondition)));
        blocks.push(Block::details("each bug with an example", hit));
        blocks
    }

    /// A row for each bug that can lose data, and a line for each other kind.
    fn other_bugs(&self, pairs: &[(Release, Release)], entry: Examples<'_>) -> [Block; 2] {
        let rows = self.rows.iter().copied().filter(|row| !row.of_upgrade);
        let (losses, rest): (Vec<_>, Vec<_>) = rows.partition(|row| loses_data(row.name));
        let is_fixed = |bug: &KnownBug| pairs.iter().all(|(_, to)| !bug.is_in(*to));
        let losses = losses.into_iter().map(|row| {
            let mut entry = entry(row);
            if KnownBug::named(row.name).is_ok_and(is_fixed) {
                entry.text += " The upgrade fixes this.";
            }
            [entry.cell(), entry.text.into()]
        });
        let is_request = |name: &&str| Occasion::of(name) == Occasion::UnusualRequest;
        let (requests, operations): (Vec<_>, _) =
            rest.iter().map(|row| row.name).partition(is_request);
        let line = |kind: &str, names: Vec<&str>| {
            (!names.is_empty()).then(|| Block::text(format!("{kind}: {}", names.join(", "))))
        };
        let losses =
            Summary::section("Not caused by this upgrade, but they can lose or corrupt data")
                .with(Table::of_rows(losses));
        let rest = Summary::section("Not caused by this upgrade, and less severe")
            .with_all(line("At restarts, failures or maintenance", operations))
            .with_all(line(
                "From an unusual client request, without a restart",
                requests,
            ));
        [losses.into(), rest.into()]
    }
}

/// Whether the known bug with this name can lose data, or leave a node with the wrong data.
pub(super) fn loses_data(name: &str) -> bool {
    harm(name).is_some_and(|harm| harm.severity >= Severity::High)
}
