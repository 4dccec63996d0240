//! [`Stored`]: what the shards of one campaign say.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use campaign::PathGroup;
use campaign::shard::{Merged, ShardFile, ShardProblem};
use determinism::Digest;
use engine::describe::{escape_unprintable, shell};
use engine::judge::{Acceptance, AcceptedBugs, Batch, Doubt, FailureKey, RunKind, RunResult};
use files::new_folder::{NewFolder, check_folder};
use itertools::join;
use serde_json::Value;
use terminal::Diagnosis;

use crate::command::explore::failures::create_folder;
use crate::command::explore::jars::seeds_with_real_nodes;
use crate::printing::strings;

const SCENARIO_NAME: &str = "original.scenario";

/// The stored results of one campaign.
pub(super) struct Stored {
    pub(super) merged: Merged,
    /// The files to which the stored scenarios were written, by seed.
    scenarios: BTreeMap<u64, PathBuf>,
    /// The values of `merge --accept`.
    accept: Vec<String>,
}

/// The campaign of most files comes first, and has the other files among its problems.
pub(super) fn split_into_campaigns(
    mut files: Vec<(PathBuf, ShardFile)>,
    accept: &[&str],
) -> Vec<Stored> {
    let mut campaigns = Vec::new();
    while let Some(mut merged) = campaign::shard::merge(&files) {
        files.retain(|(path, _)| {
            merged
                .problems
                .iter()
                .any(|problem| matches!(problem, ShardProblem::Foreign(other, _) if other == path))
        });
        if !campaigns.is_empty() {
            let is_own = |problem: &ShardProblem| !matches!(problem, ShardProblem::Foreign(..));
            merged.problems.retain(is_own);
        }
        campaigns.push(Stored {
            merged,
            scenarios: BTreeMap::new(),
            accept: strings(accept),
        });
    }
    campaigns
}

impl Stored {
    pub(super) fn option(&self, key: &str) -> &Value {
        &self.merged.file.options[key]
    }

    /// The values of an option, which is stored as one text or as a list.
    fn values(&self, key: &str) -> Vec<&str> {
        let option = self.option(key);
        let list = option.as_array().into_iter().flatten();
        list.chain([option]).filter_map(Value::as_str).collect()
    }

    pub(super) fn program(&self) -> String {
        format!("kraftsim {}", join(&self.merged.writers, " and "))
    }

    /// Why the stored results are no verdict on the whole campaign.
    pub(super) fn gaps(&self) -> Vec<String> {
        let mut gaps = strings(&self.merged.problems);
        let releases = ["kafka", "from", "to"].map(|key| self.values(key)).concat();
        let has_jars = releases
            .iter()
            .any(|list| list.contains(crate::jars_args::PREFIX));
        if !self.values("baseline").is_empty() {
            gaps.push("uncompared: the comparison with the baseline needs runs".to_owned());
        } else if has_jars && seeds_with_real_nodes(&self.merged.file.summary) == 0 {
            gaps.push("untested: no seed had a real node".to_owned());
        }
        gaps
    }

    /// The known bugs that the user has accepted, now or for the shards. What a release accepted by default does not count.
    pub(super) fn accepted(&self) -> AcceptedBugs {
        match &self.accept[..] {
            [] if self.option("new-only") == true && self.values("accept").is_empty() => {
                AcceptedBugs::All
            }
            [] => AcceptedBugs::named(self.values("accept")),
            names => AcceptedBugs::named(names),
        }
    }

    /// The stored verdicts. The totals do not say which seed had which bugs, so the bugs form a kind of their own.
    pub(super) fn batch(&self) -> Batch {
        let (summary, mut batch) = (&self.merged.file.summary, Batch::default());
        for (result, count) in summary
            .results
            .each()
            .into_iter()
            .filter(|(_, count)| *count > 0)
        {
            let failures = Vec::from_iter((result == RunResult::Failed).then(FailureKey::default));
            let kind = RunKind {
                failures,
                ..result.into()
            };
            batch.add_many((), kind, count);
        }
        let is_injected = |name: &&String| self.values("with").contains(&name.as_str());
        let failed = summary.failed_for.iter().flat_map(|(names, _)| names);
        let distinct = summary
            .distinct
            .iter()
            .flat_map(|failure| &failure.violation.known_bugs);
        let excused = summary
            .excused
            .iter()
            .map(|(name, _)| name)
            .filter(|name| releases::harm(name).is_some());
        for name in failed.chain(distinct).chain(excused) {
            let how = if is_injected(&name) {
                Acceptance::Injected
            } else {
                Acceptance::NotAccepted
            };
            let failures = vec![FailureKey {
                causes: vec![(name.clone(), how)],
                ..FailureKey::default()
            }];
            let kind = RunKind {
                failures,
                ..RunResult::KnownBug.into()
            };
            batch.add_many((), kind, 0);
        }
        batch.accept(&self.accepted());
        let lacks_evidence = !self.gaps().is_empty() || summary.has_no_verdict();
        batch
            .doubts
            .extend(lacks_evidence.then_some(Doubt::Unchecked));
        let bugs = summary.without_effect.iter().filter(is_injected);
        batch.doubts.extend(bugs.cloned().map(Doubt::NoEffect));
        batch
    }

    pub(super) fn failed_paths(&self) -> Vec<PathGroup<'_>> {
        let summary = &self.merged.file.summary;
        let paths = summary
            .failures
            .iter()
            .filter_map(|result| Some((result.seed, result.path.as_ref()?)));
        let has_paths = paths.clone().next().is_some();
        let (new, known): (Vec<_>, Vec<_>) = summary
            .path_groups()
            .into_iter()
            .partition(|group| group.failure.is_some());
        // The earliest shards have no groups.
        let ungrouped = paths
            .filter(|(_, path)| path.new_failure.is_none() && !path.is_rejected)
            .map(|(first_seed, _)| PathGroup {
                failure: None,
                causes: &[],
                seeds: 1,
                first_seed,
            });
        let known = if has_paths { known } else { Vec::new() };
        new.into_iter().chain(ungrouped).chain(known).collect()
    }

    /// The command of the campaign without its seeds, for the release that wrote it.
    pub(super) fn command(&self) -> String {
        let mut command = "kraftsim explore".to_owned();
        for (key, value) in self.merged.file.options.as_object().into_iter().flatten() {
            // The paths of `--from` and `--to` were stored under the name of another profile.
            let is_implied = value == "upgrade" && !self.values("from").is_empty();
            let flag = shell::word(&format!("--{key}"));
            if value == true {
                command = format!("{command} {flag}");
            } else if key != "profile-file" && !is_implied {
                for text in self.values(key) {
                    command = format!("{command} {flag} {}", shell::word(text));
                }
            }
        }
        escape_unprintable(&command).into_owned()
    }

    /// The command that repeats a seed: its scenario, or else the seed itself in the release that ran it.
    pub(super) fn repeat_command(&self, seed: u64) -> String {
        match self.scenarios.get(&seed) {
            Some(file) => format!("kraftsim run {}", shell::path(file)),
            None => format!(
                "{} --seeds {seed}  # with {}",
                self.command(),
                self.program()
            ),
        }
    }

    /// Writes a folder for each stored scenario. Its name has a digest of the text, so an existing one has the same scenario.
    pub(super) fn write_scenarios(&mut self, failures: &Path) -> Result<(), Diagnosis> {
        for (seed, text) in &self.merged.file.scenarios {
            check_folder(failures, "--failures")?;
            let mut digest = Digest::new();
            digest.write_bytes(text.as_bytes());
            let name = format!("seed-{seed}-{:08x}", digest.value() >> 32);
            let file = failures.join(&name).join(SCENARIO_NAME);
            if !file.is_file() {
                let write = |folder: &NewFolder| folder.file(SCENARIO_NAME, text.as_bytes());
                create_folder(failures, &name, write)?;
            }
            self.scenarios.insert(*seed, file);
        }
        Ok(())
    }
}
