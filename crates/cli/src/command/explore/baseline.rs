//! Implements `--baseline`, which runs the same seeds on an unpatched Kafka build for comparison.

use std::path::PathBuf;

use campaign::{Gate, Replacement};
use determinism::Digest;
use jvm::Jars;
use releases::Release;
use terminal::Diagnosis;

use super::arguments::ExploreArgs;
use super::stored_options::encode_options;

impl ExploreArgs {
    /// The releases that the baseline replaces. `--from` is excluded, so that both builds are upgraded from the same release.
    pub(super) fn patched_releases(&mut self) -> impl Iterator<Item = &mut Release> {
        let targets = self.upgrade.to.iter_mut().flat_map(|list| &mut list.0);
        self.kafka
            .iter_mut()
            .flat_map(|set| &mut set.0)
            .chain(targets)
            .filter(|release| release.runs_on_jars())
    }

    /// Builds the regression gate, which compares the patched build's failures with the baseline's; `None` without `--baseline`.
    pub(super) fn gate(&self) -> Result<Option<Gate>, Diagnosis> {
        let Some(baseline) = self.baseline else {
            return Ok(None);
        };
        let mut baseline_args = ExploreArgs {
            baseline: None,
            ..self.clone()
        };
        baseline_args
            .patched_releases()
            .for_each(|release| *release = baseline);
        let baseline_args = baseline_args.resolve_releases()?;
        let bind = |name, build| {
            Jars::for_release(build)
                .expect("the option's parser has opened them")
                .bind(name)
        };
        let replacements =
            self.jars()
                .into_iter()
                .zip(baseline_args.jars())
                .map(|(patched, original)| Replacement {
                    releases: [patched, original],
                    swapped: [bind(patched, original), bind(original, patched)],
                });
        let campaign = baseline_args.campaign()?;
        let cache = cache_path(&encode_options(&baseline_args)?.to_string());
        let removes_guard = self.removes_guard();
        let cache = cache.filter(|_| !removes_guard);
        let mut gate = Gate::new(campaign, replacements.collect(), cache.as_deref());
        gate.compares_every_seed = self.shard.is_some() || removes_guard;
        Ok(Some(gate))
    }
}

/// The file that caches the baseline's results for `options`, which include the digests of the jars; `None` if there is no cache.
/// The key covers this executable, because two `kraftsim` binaries with the same version can behave differently.
fn cache_path(options: &str) -> Option<PathBuf> {
    let mut digest = Digest::new();
    digest.write_bytes(options.as_bytes());
    digest.write_bytes(&std::fs::read(std::env::current_exe().ok()?).ok()?);
    Some(jvm::cache_directory()?.join(format!("baselines/{:016x}.jsonl", digest.value())))
}
