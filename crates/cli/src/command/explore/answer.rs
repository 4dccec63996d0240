//! Builds the summary of a campaign, which the terminal and the HTML report both show.

use std::collections::BTreeSet;

use campaign::{Ledger, Replay, Seeds, StopReason, Summary};
use engine::describe::counted;
use engine::judge::RunResult;
use summary::Block;
use terminal::Exit;

use super::arguments::ExploreArgs;
use super::checklist::{Checklist, loses_data};
use super::failures::FailureFolder;
use super::path_failures::FailedPath;
use super::upgrade_table::{HazardRow, UpgradeTable};
use super::verdict::{Failure, Hit, accepted_blocks, failure_blocks};
use super::{changed_lines, comparison, coverage, details, jars, rule_sets, upgrade};
use crate::command::checks::skip_blocks;
use crate::command::outcomes::describe_unused;
use crate::output::join;
use crate::problems::headline;

/// Everything that a campaign has found.
pub(super) struct Findings<'a> {
    pub(super) args: &'a ExploreArgs,
    pub(super) summary: &'a Summary,
    pub(super) stop_reason: StopReason,
    /// The failing seeds of earlier `--resume` runs.
    pub(super) earlier_failures: &'a [Seeds],
    pub(super) ledger: &'a Ledger,
    /// The folder of each of the summary's groups, unless one could not be written.
    pub(super) folders: &'a [FailureFolder],
    pub(super) paths: &'a [FailedPath],
}

impl Findings<'_> {
    pub(super) fn exit(&self) -> Exit {
        let is_interrupted = self.stop_reason == StopReason::Interrupted;
        if self.summary.has_no_verdict() && !is_interrupted {
            return Exit::BadInput;
        }
        Exit::failed_if(self.summary.failed + self.earlier_failures.len() as u64)
            .max(Exit::interrupted_if(is_interrupted))
    }

    /// The worst result of any seed. The resume file does not say why an earlier seed has failed.
    pub(super) fn result(&self) -> Option<RunResult> {
        self.summary
            .result()
            .max(self.earlier_failures.first().map(|_| RunResult::Failed))
    }

    /// The summary. `single_run` is the run of the only seed.
    pub(super) fn answer(&self, single_run: Option<&Replay>) -> summary::Summary {
        let Findings { args, summary, .. } = *self;
        let releases = args.upgrade.sources_and_targets();
        let table = releases.as_ref().map(|_| UpgradeTable::new(args, summary));
        let hazards = table.as_ref().map_or(&[][..], |table| &table.hazards);
        let is_hazard = |name: &str| hazards.iter().any(|row| row.name == name);
        let is_sample = summary.seed_count() > 1 && args.upgrade.steps.is_none();
        let sampled = table.as_ref().filter(|_| is_sample);

        let failures = self.failures();
        let evidence = failures
            .iter()
            .flat_map(|failure| failure.problem.blocks.clone());
        let compared = comparison::blocks(args, summary, &evidence.collect::<Vec<_>>());
        let (problems, named) = failure_blocks(failures, is_hazard);
        let hit = |row: &HazardRow| self.hit(row.name, row.paths, row.first_seed);
        let checklist = table
            .as_ref()
            .map(|table| Checklist::new(table, is_sample, &named));

        let mut answer = self.headline(checklist.as_ref().map_or(0, Checklist::action_count));
        answer.extend(
            sampled
                .zip(releases)
                .map(|(table, (_, to))| match &to.0[..] {
                    [release] if !release.runs_on_jars() => table.rollback_verdict(release.name()),
                    _ => table.rollback_verdict("the new release"),
                }),
        );
        answer.extend(self.qualifications());
        answer.extend(self.describe_bugs(hazards).map(Block::text));
        answer.extend(problems.into_iter().chain(compared));
        if args.baseline.is_some() {
            answer.extend(changed_lines::blocks(summary));
        }
        let pairs = args.upgrade.pairs(args.quorum);
        answer.extend(checklist.iter().flat_map(|list| list.blocks(&pairs, &hit)));
        let accepted = summary
            .excused
            .iter()
            .filter(|(name, _)| !is_hazard(name) && !named.contains(name));
        let accepted = accepted.map(|(name, count)| self.hit(name, count.times, count.first_seed));
        answer.extend(accepted_blocks(accepted.collect(), summary.failed));
        answer.extend(
            single_run
                .filter(|_| self.paths.is_empty())
                .map(|replay| details::single_run(args, replay)),
        );
        answer.extend(jars::blocks(args, summary));
        answer.extend(sampled.map(|_| Block::note(match args.latest {
            Some(_) => "More paths can find more bugs. `kraftsim explain NAME` describes a bug and its workaround.",
            None => "Not tested: a first activation on the new release, other options of format, and stored configs; --profile latest has them.",
        })));
        answer.extend(args.acceptance_blocks(&args.known_bugs(summary)));
        answer.extend(sampled.map(|table| {
            Block::details("the table of rollbacks", [table.rollback_table(summary)])
        }));
        answer.extend(skip_blocks(&summary.checks()));
        answer.extend(coverage::blocks(summary, self.ledger));
        answer.with(details::block(args, summary))
    }

    fn headline(&self, precautions: usize) -> summary::Summary {
        let Findings { args, summary, .. } = *self;
        let subject = match (args.upgrade.sources_and_targets(), args.kafka_argument()) {
            (Some((from, to)), _) => format!("{from} to {to}"),
            (None, releases) if releases.is_empty() => format!("profile {}", args.profile),
            (None, releases) => format!("Kafka {releases}, profile {}", args.profile),
        };
        let unit = if args.runs_upgrade_paths() {
            "path"
        } else {
            "seed"
        };
        let mut parts = vec![self.describe_runs(unit)];
        parts.extend(
            (precautions > 0 && summary.failed == 0)
                .then(|| format!("take {}", counted(precautions as u64, "precaution"))),
        );
        let earlier = join(self.earlier_failures, " ");
        parts.extend(
            (!earlier.is_empty()).then(|| format!("seeds {earlier} failed in earlier runs")),
        );
        if !args.seeds.is_unbounded() {
            let (ran, requested) = (summary.seed_count(), counted(args.seeds.count(), unit));
            match self.stop_reason {
                StopReason::Time => parts.push(format!("out of time after {ran} of {requested}")),
                StopReason::Interrupted => {
                    parts.push(format!("interrupted after {ran} of {requested}"));
                }
                _ => {}
            }
        }
        parts.extend(describe_unused(&summary.without_effect));
        let text = format!("{subject}: {}", parts.join("; "));
        let exit = match jars::check_jars_ran(args, summary) {
            Ok(()) => self.exit(),
            Err(_) => Exit::BadInput,
        };
        let has_loss = !rule_sets::losses(args, summary).is_empty();
        match self.result() {
            // Against a baseline, only what the patch adds matters.
            Some(_) if args.baseline.is_some() && exit == Exit::SUCCESS => {
                headline(RunResult::Passed, exit, text)
            }
            Some(result) if exit != Exit::SUCCESS || result == RunResult::KnownBug || !has_loss => {
                headline(result, exit, text)
            }
            // With a successful exit, this is a warning.
            _ => headline(RunResult::Failed, exit, text),
        }
    }

    fn describe_runs(&self, unit: &str) -> String {
        let Findings { args, summary, .. } = *self;
        let runs = counted(summary.seed_count(), unit);
        match (summary.failed, summary.new) {
            _ if summary.seed_count() == 0 => "nothing was checked".to_owned(),
            (0, _) if args.baseline.is_some() => comparison::headline(summary, &runs),
            (0, _) if summary.results.known_bug > 0 => format!("no new failure in {runs}"),
            (0, _) => format!("no failure in {runs}"),
            (failed, _) if args.baseline.is_some() => format!("the patch fails {failed} of {runs}"),
            (failed, 0) => format!("{failed} of {runs} failed"),
            (failed, new) if new == failed => {
                format!("{failed} of {runs} failed with no known cause")
            }
            (failed, new) => format!("{failed} of {runs} failed, {new} with no known cause"),
        }
    }

    /// Counts the known bugs of the releases; `None` unless there are several, and for a comparison, which lists them.
    fn describe_bugs(&self, hazards: &[HazardRow]) -> Option<String> {
        let (bugs, injected) = (
            self.args.known_bugs(self.summary),
            self.args.override_args().injected_bugs(),
        );
        let hit = hazards.iter().filter(|row| row.paths > 0);
        let mut names: BTreeSet<&str> = bugs.iter().map(|(name, _)| name).collect();
        names.extend(hit.clone().map(|row| row.name));
        names.retain(|name| !injected.contains(name));
        let own = hit.filter(|row| row.of_upgrade).count();
        let losses = names.iter().filter(|name| loses_data(name)).count();
        let own = (own > 0).then(|| format!(", {own} of them caused by this upgrade"));
        let losses = (losses > 0).then(|| format!("; {losses} can lose or corrupt data"));
        let (own, losses) = (own.unwrap_or_default(), losses.unwrap_or_default());
        (names.len() > 1 && self.args.baseline.is_none())
            .then(|| format!("{} known bugs occurred{own}{losses}.", names.len()))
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
            blocks.push(Block::text(
                "These faults are outside of the fault contract, so only safety was checked.",
            ));
        }
        blocks.extend(
            args.counting
                .until_saturated
                .then(|| Block::text(coverage::saturation(summary))),
        );
        blocks
    }

    /// The failures, in the order of their runs in the report.
    fn failures(&self) -> Vec<Failure> {
        let Findings { args, summary, .. } = *self;
        let groups = summary.groups().into_iter().enumerate().map(|(at, group)| {
            let repeat = self.folders.get(at).and_then(|folder| folder.blocks(args));
            let seed = || {
                vec![Block::command(
                    "repeat",
                    args.repeat_command(group.worst.earliest),
                )]
            };
            Failure::of_group((args, summary), &group, repeat.unwrap_or_else(seed))
        });
        let failures = self
            .paths
            .iter()
            .map(|path| path.failure(args, summary))
            .chain(groups);
        let has_runs = args.campaign_report().is_some();
        failures
            .enumerate()
            .map(|(at, failure)| Failure {
                run: has_runs.then_some(at),
                ..failure
            })
            .collect()
    }

    fn hit(&self, name: &str, seeds: u64, first_seed: u64) -> Hit {
        let has_runs = self.args.runs_upgrade_paths() && self.args.campaign_report().is_some();
        let position = || {
            self.paths.len()
                + upgrade::example_seeds(self.summary)
                    .range(..first_seed)
                    .count()
        };
        Hit {
            name: name.to_owned(),
            seeds,
            command: self.args.repeat_command(first_seed),
            run: has_runs.then(position),
        }
    }
}
