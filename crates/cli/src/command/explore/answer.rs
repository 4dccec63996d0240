//! Builds the summary of a campaign, which the terminal and the HTML report both show.

use std::collections::BTreeSet;

use campaign::{Campaign, Ledger, Replay, Seeds, StopReason, Summary};
use engine::describe::counted;
use engine::judge::Batch;
use invariants::Violation;
use itertools::join;
use output::Block;
use terminal::catch_interrupt;

use super::arguments::ExploreArgs;
use super::checklist::{Checklist, loses_data};
use super::failures::FailureFolder;
use super::path_failures::FailedPath;
use super::upgrade_table::{HazardRow, UpgradeTable};
use super::verdict::{Entry, Failure, accepted_blocks, failure_blocks};
use super::{changed_lines, comparison, coverage, details, jars, rule_sets, upgrade};
use crate::command::checks::skip_blocks;
use crate::command::outcomes::describe_unused;
use crate::verdict::{headline, qualify};

const SAMPLE_NOTE: &str =
    "More paths can find more bugs. `kraftsim explain NAME` describes a bug and its workaround.";
const SAFETY_NOTE: &str =
    "These faults are outside of the fault contract, so only safety was checked.";

/// Everything that a campaign has found.
pub(super) struct Findings<'a> {
    pub(super) args: &'a ExploreArgs,
    pub(super) campaign: &'a Campaign,
    pub(super) summary: &'a Summary,
    /// The verdicts of these seeds, and of those that earlier `--resume` runs have completed.
    pub(super) batch: &'a Batch,
    pub(super) stop_reason: StopReason,
    /// The failing seeds of earlier `--resume` runs.
    pub(super) earlier_failures: &'a [Seeds],
    pub(super) ledger: &'a Ledger,
    /// The folder of each of the summary's groups, unless one could not be written.
    pub(super) folders: &'a [FailureFolder],
    pub(super) paths: &'a [FailedPath],
}

impl Findings<'_> {
    /// The summary. `single_run` is the run of the only seed.
    pub(super) fn answer(&self, single_run: Option<&Replay>) -> output::Summary {
        let Findings { args, summary, .. } = *self;
        let releases = args.upgrade.sources_and_targets();
        let table = releases.as_ref().map(|_| UpgradeTable::new(args, summary));
        let hazards = table.as_ref().map_or(&[][..], |table| &table.hazards);
        let is_hazard = |name: &String| hazards.iter().any(|row| row.name == name);
        let failures = self.failures();
        let evidence = failures.iter().map(|failure| &failure.problem.blocks[..]);
        let compared = comparison::blocks(args, summary, &evidence.collect::<Vec<_>>().concat());
        let shows_all = args.is_verbose() || args.report.is_some();
        let (problems, named) = failure_blocks(failures, is_hazard, shows_all, |failure| {
            self.try_remedies(failure);
        });
        let checklist = table.as_ref().map(|table| Checklist::new(table, &named));

        let mut answer = self.headline(checklist.as_ref().is_some_and(Checklist::has_actions));
        if let Some((table, (_, to))) = table.as_ref().zip(releases) {
            let to = match &to.0[..] {
                [release] if !release.runs_on_jars() => release.name(),
                _ => "the new release",
            };
            answer.push(table.rollback_verdict(to, self.batch.results().failed > 0));
        }
        answer.extend(self.qualifications());
        answer.extend(
            checklist
                .iter()
                .filter_map(Checklist::overview)
                .map(Block::text),
        );
        answer.extend(self.describe_bugs(hazards).map(Block::text));
        answer.extend(problems);
        answer.extend(super::differences::blocks(args, summary));
        answer.extend(compared);
        if args.baseline.is_some() {
            answer.extend(changed_lines::blocks(summary));
        }
        if let Some((table, checklist)) = table.as_ref().zip(checklist) {
            let entry =
                |row: &HazardRow| self.bug("known bug", row.name, row.paths, row.first_seed);
            answer.extend(checklist.blocks(&args.upgrade.pairs(args.quorum), &entry));
            answer.push(upgrade::outcome_table(summary));
            answer.push(Block::note(SAMPLE_NOTE));
            let rollbacks = [table.rollback_table()];
            answer.push(Block::details("the table of rollbacks", rollbacks));
        }
        let bugs = summary
            .excused
            .iter()
            .filter(|(name, _)| !is_hazard(name) && !named.contains(name))
            .map(|(name, at)| self.bug("accepted bug", name, at.times, at.first_seed));
        answer.extend(accepted_blocks(bugs.collect(), summary.failed));
        let single_run = single_run.filter(|_| self.paths.is_empty());
        answer
            .with_all(single_run.map(|replay| details::single_run(args, replay)))
            .with_all(jars::blocks(args, summary))
            .with_all(args.acceptance_steps(self.batch))
            .with_all(self.switched_off_note())
            .with_all(skip_blocks(&summary.checks()))
            .with_all(coverage::blocks(summary, self.ledger))
            .with(details::block(args, summary))
    }

    fn headline(&self, has_precautions: bool) -> output::Summary {
        let Findings { args, summary, .. } = *self;
        let subject = match (args.upgrade.sources_and_targets(), args.kafka_argument()) {
            (Some((from, to)), _) => format!("{from} to {to}"),
            (None, releases) if releases.is_empty() => format!("profile {}", args.profile),
            (None, releases) => format!("Kafka {releases}, profile {}", args.profile),
        };
        let unit = ["seed", "path"][usize::from(args.runs_upgrade_paths())];
        let mut parts = vec![self.describe_runs(unit)];
        if !self.earlier_failures.is_empty() {
            let seeds = join(self.earlier_failures, " ");
            parts.push(format!("seeds {seeds} failed in earlier runs"));
        }
        let stop = match self.stop_reason {
            StopReason::Time => Some("out of time"),
            StopReason::Interrupted => Some("interrupted"),
            _ => None,
        };
        if let Some(stop) = stop.filter(|_| !args.seeds.is_unbounded()) {
            let (ran, requested) = (summary.seed_count(), counted(args.seeds.count(), unit));
            parts.push(format!("{stop} after {ran} of {requested}"));
        }
        let off = self.switched_off_seeds();
        parts.extend(off.map(|seeds| format!("{seeds} ran without some known bugs")));
        parts.extend(describe_unused(&summary.without_effect).filter(|_| summary.failed == 0));
        let text = format!("{subject}: {}", parts.join("; "));
        let mut headline = headline(self.batch, text);
        if !rule_sets::losses(args, summary).is_empty() {
            qualify(&mut headline, " with warnings");
        } else if has_precautions {
            qualify(&mut headline, " with precautions");
        }
        headline
    }

    fn describe_runs(&self, unit: &str) -> String {
        let Findings { args, summary, .. } = *self;
        let results = self.batch.results();
        let runs = counted(results.total(), unit);
        match (self.batch.failed_count(), summary.new) {
            _ if results.total() == 0 => "nothing was checked".to_owned(),
            (0, _) if args.baseline.is_some() => comparison::headline(summary, &runs),
            (0, _) if results.known_bug > 0 => format!("no new failure in {runs}"),
            (0, _) => format!("no failure in {runs}"),
            (failed, _) if args.baseline.is_some() => format!("the patch fails {failed} of {runs}"),
            (failed, _) if results.failed == 0 => {
                format!("{failed} of {runs} failed, all for known bugs")
            }
            (failed, 0) => format!("{failed} of {runs} failed"),
            (failed, new) if new == failed => {
                format!("{failed} of {runs} failed with no known cause")
            }
            (failed, new) => format!("{failed} of {runs} failed, {new} with no known cause"),
        }
    }

    /// Counts the known bugs of the releases; `None` if the only one follows at once, and for a comparison, which lists them.
    fn describe_bugs(&self, hazards: &[HazardRow]) -> Option<String> {
        let (bugs, injected) = (self.batch.known_bugs(), &self.args.overrides.injected_bugs);
        let hit = hazards.iter().filter(|row| row.paths > 0);
        let mut names: BTreeSet<&str> = bugs.iter().map(|(name, _)| name).collect();
        names.extend(hit.clone().map(|row| row.name));
        names.retain(|name| !injected.contains(name));
        let own: Vec<&str> = hit
            .filter(|row| row.of_upgrade)
            .map(|row| row.name)
            .collect();
        let others = names.iter().filter(|name| !own.contains(name));
        let losses = others.filter(|name| loses_data(name)).count();
        let (own, others) = match own.len() {
            0 => (String::new(), ""),
            count => (
                format!(", {count} caused by this upgrade"),
                " of the others",
            ),
        };
        let losses = match losses {
            0 => String::new(),
            count => format!("; {count}{others} can lose or corrupt data"),
        };
        let count = counted(names.len() as u64, "known bug");
        let is_needed = names.len() > 1 || !hazards.is_empty() && !names.is_empty();
        (is_needed && self.args.baseline.is_none())
            .then(|| format!("{count} occurred{own}{losses}."))
    }

    /// In how many seeds the profile has fixed a known bug; `None` if in none, or if `--new-only` asks for that.
    fn switched_off_seeds(&self) -> Option<u64> {
        let counts = self
            .summary
            .switched_off
            .iter()
            .map(|(_, count)| count.times);
        counts.max().filter(|_| !self.args.new_only)
    }

    fn switched_off_note(&self) -> Option<Block> {
        let (bugs, seeds) = (
            &self.summary.switched_off,
            counted(self.switched_off_seeds()?, "seed"),
        );
        let names = join(bugs.iter().map(|(name, _)| name), ", ");
        Some(Block::note(format!(
            "{seeds} ran with these known bugs switched off, so that they hide no others: {names}."
        )))
    }

    /// What limits or overrules the headline.
    fn qualifications(&self) -> Vec<Block> {
        let Findings { args, summary, .. } = *self;
        let mut blocks = Vec::from_iter(changed_lines::overview(args, summary));
        blocks.extend(rule_sets::losses(args, summary));
        blocks.extend(
            args.upgrade
                .untested_notes(args.quorum)
                .into_iter()
                .map(Block::text),
        );
        if args.profile.exceeds_fault_tolerance() {
            blocks.push(Block::text(SAFETY_NOTE));
        }
        if args.counting.until_saturated {
            blocks.push(Block::text(coverage::saturation(summary)));
        }
        blocks
    }

    /// The failures, in the order of their runs in the report.
    fn failures(&self) -> Vec<Failure> {
        let Findings { args, summary, .. } = *self;
        let groups = summary.groups().into_iter().enumerate().map(|(at, group)| {
            let repeat = self.folders.get(at).and_then(|folder| folder.blocks(args));
            let seed = Block::command("repeat", args.repeat_command(group.worst.earliest));
            Failure::of_group((args, summary), &group, repeat.unwrap_or(vec![seed]))
        });
        let paths = self.paths.iter().map(|path| path.failure(args, summary));
        let mut failures: Vec<_> = paths.chain(groups).collect();
        for (at, failure) in failures.iter_mut().enumerate() {
            failure.run = args.campaign_report().map(|_| at);
        }
        failures
    }

    fn try_remedies(&self, failure: &mut Failure) {
        let (seed, at) = failure.example;
        let is_example = |violation: &&Violation| {
            violation.at == at
                && failure
                    .problem
                    .invariants
                    .iter()
                    .any(|id| id == violation.id)
        };
        let shrunk = self.paths.iter().map(|path| &path.replay).find(|replay| {
            replay.seed == seed && replay.violations.iter().any(|found| found.at == at)
        });
        let replay = match shrunk {
            Some(replay) => Some(replay.clone()),
            None if self.args.has_jars() => None,
            None => catch_interrupt(|| self.campaign.replay(seed)),
        };
        if let Some(replay) = replay
            && let Some(violation) = replay.violations.iter().find(is_example)
        {
            failure.problem.try_remedies_on(&replay.scenario, violation);
        }
    }

    fn bug(&self, status: &str, name: &str, seeds: u64, first_seed: u64) -> Entry {
        let mut entry = Entry::of_bug(status, name, seeds, self.args.repeat_command(first_seed));
        if self.args.runs_upgrade_paths() && self.args.campaign_report().is_some() {
            let examples = upgrade::example_seeds(self.summary);
            entry.section.run = Some(self.paths.len() + examples.range(..first_seed).count());
        }
        entry
    }
}
