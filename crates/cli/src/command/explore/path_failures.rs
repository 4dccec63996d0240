//! Groups failed upgrade paths (sequences of upgrade steps) by failure, shrinks one path of each group, and writes it to a folder.

use std::path::Path;
use std::time::Instant;

use campaign::{Campaign, PathGroup, Replay, Runner, Summary, ViolationRecord};
use invariants::LoggedFault;
use output::Block;
use serde::Serialize;
use terminal::Diagnosis;

use super::arguments::ExploreArgs;
use super::as_scenario::{NOT_REPRODUCED_NOTE, run_as_scenario, run_without_causes};
use super::changed_lines::ExecutedMethods;
use super::comparison::evidence;
use super::failures::{FailureFile, SHRUNK_NAME, run_command, scenario_text, write_folder};
use super::meaning::NO_INVARIANT;
use super::verdict::Failure;

/// A group of upgrade paths with the same failure. The JSON keys match those of other failures, but `normalized_message` is always empty.
#[derive(Serialize)]
pub(super) struct FailedPath {
    id: String,
    #[serde(rename = "place")]
    normalized_message: &'static str,
    #[serde(rename = "seeds")]
    seed_count: u64,
    symptom: Option<String>,
    first_seeds: [u64; 1],
    folder: Option<String>,
    /// Whether an earlier invocation had already written `folder`.
    existed: bool,
    commands: Option<usize>,
    pub(super) known_bugs: Vec<String>,
    /// Empty unless the failure occurred on real Kafka jars.
    #[serde(rename = "probably", skip_serializing_if = "Vec::is_empty")]
    likely_causes: Vec<String>,
    /// Empty unless the failure occurred on real Kafka jars.
    #[serde(skip)]
    signature: String,
    steps: Vec<String>,
    /// Whether Ctrl-C or `--for` ended the shrinking.
    cut_short: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    changed_methods: Option<ExecutedMethods>,
    /// The run of the shrunk path.
    #[serde(skip)]
    pub(super) replay: Replay,
}

/// Returns the distinct failures, with unexplained failures first. Shrinks them only if failure folders will be written.
pub(super) fn shrink_all(
    args: &ExploreArgs,
    campaign: &Campaign,
    summary: &Summary,
    runner: &Runner,
) -> Vec<FailedPath> {
    let groups = summary.path_groups();
    let remaining = (1..=groups.len()).rev();
    let paths = groups.into_iter().zip(remaining).map(|(group, remaining)| {
        let PathGroup {
            failure,
            causes,
            seeds: seed_count,
            first_seed: seed,
        } = group;
        let is_reduced = args.has_jars() || !causes.is_empty();
        let budget = if args.writes_failures() {
            args.shrink_budget(is_reduced)
        } else {
            0
        };
        let deadline = runner.next_deadline(remaining);
        let should_stop =
            || runner.jobs.interrupted() || deadline.is_some_and(|end| Instant::now() >= end);
        let signature = failure.and_then(|failure| failure.signature.as_deref());
        let replay = campaign.shrink_path((seed, signature), budget, &should_stop);
        FailedPath {
            signature: signature.unwrap_or_default().to_owned(),
            id: group.invariant().unwrap_or(NO_INVARIANT).to_owned(),
            normalized_message: "",
            seed_count,
            symptom: failure.and_then(|failure| failure.symptom.clone()),
            first_seeds: [seed],
            folder: None,
            existed: false,
            commands: None,
            known_bugs: causes.to_vec(),
            likely_causes: failure.map_or_default(|failure| failure.likely_causes.clone()),
            steps: replay.steps.clone(),
            cut_short: budget > 0 && should_stop(),
            changed_methods: None,
            replay,
        }
    });
    paths.collect()
}

impl FailedPath {
    /// Writes the failure's folder, unless it exists. The name contains the run's hash, so an existing folder has the same run.
    pub(super) fn write(
        &mut self,
        args: &ExploreArgs,
        campaign: &Campaign,
    ) -> Result<(), Diagnosis> {
        let Replay { seed, hash, .. } = self.replay;
        let prefix = self.known_bugs.first().unwrap_or(&self.id);
        let name = format!("{}-{:08x}", prefix.replace(' ', "-"), hash >> 32);
        let folder = args.failures.join(&name);
        self.existed = folder.join(SHRUNK_NAME).is_file();
        if self.existed {
            self.changed_methods = args.executed_methods_in(&folder);
        } else {
            let original = campaign.replay(seed);
            let mut shrunk = run_as_scenario(&args.for_html(), &self.replay)?;
            SHRUNK_NAME.clone_into(&mut shrunk.source.name);
            let is_reproduced = shrunk.has_failed() || self.id == LoggedFault::ID;
            let repeat_command = if is_reproduced {
                run_command(args, &folder)
            } else {
                shrunk.source.text.push_str(NOT_REPRODUCED_NOTE);
                args.repeat_command(seed)
            };
            self.changed_methods = args.executed_methods(scenario_text(&shrunk));
            let commands = self.replay.scenario.statements().count();
            self.commands = Some(commands);
            let violations = &self.replay.violations;
            let violation = violations
                .iter()
                .find(|violation| violation.id == self.id)
                .or(violations.first().filter(|_| self.id != LoggedFault::ID));
            let summary = FailureFile {
                violation: violation.map(files::json::violation),
                known_bugs: self.known_bugs.clone(),
                failing_seeds: self.seed_count,
                seeds: self.first_seeds.to_vec(),
                original_seed: seed,
                commands_before: original.scenario.statements().count(),
                commands,
                steps: Some(self.steps.clone()),
                repeat_commands: vec![repeat_command],
                changed_methods: self.changed_methods.clone(),
                ..FailureFile::of(args)
            };
            let original = run_without_causes(&args.for_html(), &original)?;
            write_folder(args, &name, (&original, &shrunk), &summary)?;
        }
        self.folder = Some(folder.display().to_string());
        Ok(())
    }

    pub(super) fn failure(&self, args: &ExploreArgs, summary: &Summary) -> Failure {
        let decisive = self.replay.decisive.as_ref();
        let violation = if self.id == NO_INVARIANT {
            decisive
        } else {
            decisive
                .into_iter()
                .chain(&self.replay.violations)
                .find(|violation| violation.id == self.id)
        };
        let mut record =
            violation.map_or_default(|violation| ViolationRecord::of(violation, Vec::new()));
        if violation.is_none() {
            record.id.clone_from(&self.id);
        }
        (record.known_bugs, record.likely_causes) =
            (self.known_bugs.clone(), self.likely_causes.clone());
        record.signature.clone_from(&self.signature);
        let mut failure = Failure::new(
            (args, summary),
            &record,
            (self.seed_count, self.replay.seed),
        );
        let (description, problem) = (&self.replay.description, &mut failure.problem);
        // A logged fault is no violation, so the path's own description does not mention it.
        let logged_fault = summary.logged_faults.get(&self.signature);
        if let Some(fault) = logged_fault {
            problem.event.clone_from(&fault.violation.what);
        }
        if violation.is_some() || logged_fault.is_some() {
            let steps = match &self.steps[..] {
                [] => "only the first start, before any upgrade".to_owned(),
                steps => steps.join("; "),
            };
            problem.blocks.push(Block::step("path", steps));
        } else {
            // The first line of the description has the outcome and the steps.
            description
                .lines()
                .next()
                .unwrap_or_default()
                .clone_into(&mut problem.event);
        }
        let lines = description.lines().map(|line| Block::text(line.trim()));
        problem
            .blocks
            .push(Block::details("how each path ended", lines));
        problem
            .blocks
            .extend(args.patch_step(self.changed_methods.as_ref()));
        let seed_command = args.repeat_command(self.replay.seed);
        problem.blocks.push(Block::command(
            "repeat",
            match &self.folder {
                _ if self.cut_short => {
                    seed_command + "  # shrinking was cut short, and this completes it"
                }
                // A scenario lacks the checks that only `explore` makes.
                Some(folder) if violation.is_some() => run_command(args, Path::new(folder)),
                _ => seed_command,
            },
        ));
        problem
            .blocks
            .extend(evidence(args, summary, &self.signature));
        failure
    }
}
