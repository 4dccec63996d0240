//! The checklist of an upgrade: what to do at each stage, and the known bugs that the upgrade does not cause.

use std::cmp::Reverse;

use engine::describe::counted;
use releases::{KnownBug, Release, Severity, harm};
use summary::{Block, Cell, Summary, Table};
use upgrade::Occasion;

use super::stored_configs;
use super::upgrade_table::{HazardRow, UpgradeTable};
use super::verdict::Hit;
use crate::output::join;

/// One numbered item.
pub(super) struct Action {
    pub(super) occasion: Occasion,
    pub(super) severity: Severity,
    pub(super) step: String,
    /// What can happen without the step.
    pub(super) risk: &'static str,
    /// The hazards that it avoids.
    pub(super) names: Vec<&'static str>,
}

impl Action {
    fn of(row: &HazardRow) -> Self {
        // The only side effect is no bug, so it has no recorded harm.
        let side_effect = (
            Severity::High,
            "Enabling ELR replaces the brokers' own value, by default with 1.",
        );
        let (severity, risk) =
            harm(row.name).map_or(side_effect, |harm| (harm.severity, harm.sentence));
        Action {
            occasion: Occasion::of(row.name),
            severity,
            step: row
                .workaround
                .unwrap_or("No workaround is known.")
                .to_owned(),
            risk,
            names: vec![row.name],
        }
    }

    fn heading(&self) -> &'static str {
        match self.occasion {
            Occasion::BeforeRoll => HEADINGS[0],
            Occasion::BeforeFinalizing => HEADINGS[1],
            _ => HEADINGS[2],
        }
    }

    fn text(&self) -> String {
        let (step, risk) = (&self.step, self.risk.trim_end_matches('.'));
        match join(&self.names, ", ") {
            names if names.is_empty() => format!("{step} {risk}."),
            names => format!("{step} Risk: {risk} ({names})."),
        }
    }
}

const HEADINGS: [&str; 3] = ["Before the roll", "Before finalizing", "Afterwards"];

pub(super) struct Checklist<'a> {
    /// The hazards, the most severe first.
    rows: Vec<&'a HazardRow>,
    actions: Vec<Action>,
}

/// Finds the example of a hazard.
type Examples<'a> = &'a dyn Fn(&HazardRow) -> Hit;

impl<'a> Checklist<'a> {
    /// Leaves out the bugs in `named`, which were described as the causes of failures. Stored configs are listed only for a sample of
    /// paths, since a single path says what it stores.
    pub(super) fn new(table: &'a UpgradeTable, is_sample: bool, named: &[String]) -> Self {
        let is_open = |row: &&HazardRow| !named.iter().any(|name| name == row.name);
        let mut rows: Vec<_> = table.hazards.iter().filter(is_open).collect();
        rows.sort_by_cached_key(|row| Reverse(Action::of(row).severity));
        let configs = if is_sample {
            &table.stored_configs[..]
        } else {
            &[]
        };
        let mut actions = stored_configs::actions(configs);
        for row in rows.iter().filter(|row| row.of_upgrade) {
            let new = Action::of(row);
            // Hazards with the same workaround share an action.
            let is_same = |old: &&mut Action| {
                old.names.contains(&row.name)
                    || row.workaround == Some(&old.step) && old.heading() == new.heading()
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
            step: "To keep a static quorum, run `kafka-features.sh upgrade` with --feature, not --release-version.".to_owned(),
            risk: "The quorum becomes dynamic for good.",
            names: vec!["KAFKA-21426"],
        }));
        actions.sort_by_key(|action| Reverse(action.severity));
        Checklist { rows, actions }
    }

    pub(super) fn action_count(&self) -> usize {
        self.actions.len()
    }

    /// `pairs` has the upgrades that the paths make.
    pub(super) fn blocks(&self, pairs: &[(Release, Release)], hit: Examples<'_>) -> Vec<Block> {
        let Checklist { rows, actions } = self;
        let mut numbers = 1..;
        let mut blocks = Vec::from(HEADINGS.map(|heading| {
            let items = actions
                .iter()
                .filter(|action| action.heading() == heading)
                .zip(&mut numbers);
            let items = items
                .map(|(action, number): (_, u32)| Block::step(format!("{number}."), action.text()));
            Block::from(Summary::section(heading).with_all(items))
        }));
        blocks.extend(self.other_bugs(pairs, hit));
        let examples = rows.iter().filter(|row| row.paths > 0).map(|row| {
            let mut section = hit(row).summary("known bug");
            section
                .blocks
                .insert(1, Block::step("when", row.precondition));
            section
        });
        blocks.push(Block::details("each bug with an example", examples));
        blocks
    }

    /// A row for each bug that can lose data, and a line for each other kind.
    fn other_bugs(&self, pairs: &[(Release, Release)], hit: Examples<'_>) -> [Block; 2] {
        let rows = self.rows.iter().copied().filter(|row| !row.of_upgrade);
        let (losses, rest): (Vec<_>, Vec<_>) = rows.partition(|row| loses_data(row.name));
        let losses = losses.into_iter().map(|hazard| {
            let row = hit(hazard).row();
            let is_fixed = KnownBug::named(hazard.name)
                .is_ok_and(|bug| pairs.iter().all(|(_, to)| !bug.is_in(*to)));
            let note = if is_fixed {
                " The upgrade fixes this."
            } else {
                ""
            };
            [row.name_cell(), Cell::from(row.text + note)]
        });
        let (requests, operations): (Vec<_>, Vec<_>) = rest
            .into_iter()
            .partition(|row| Occasion::of(row.name) == Occasion::UnusualRequest);
        let kinds = [
            ("at restarts, failures or maintenance", operations),
            (
                "from an unusual client request, without any restart",
                requests,
            ),
        ];
        let lines = kinds
            .into_iter()
            .filter(|(_, rows)| !rows.is_empty())
            .map(|(kind, rows)| {
                let names = join(rows.iter().map(|row| row.name), ", ");
                Block::text(format!(
                    "{} {kind}: {names}",
                    counted(rows.len() as u64, "bug")
                ))
            });
        [
            Summary::section("Not caused by this upgrade, but they can lose or corrupt data")
                .with(Table::of_rows(losses))
                .into(),
            Summary::section("Not caused by this upgrade, and less severe")
                .with_all(lines)
                .into(),
        ]
    }
}

/// Whether the known bug with this name can lose data, or leave a node with the wrong data.
pub(super) fn loses_data(name: &str) -> bool {
    harm(name).is_some_and(|harm| harm.severity >= Severity::High)
}
