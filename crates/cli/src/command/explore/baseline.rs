//! `--baseline`: the campaign of the other build, and the classes in which the builds differ.

use std::collections::BTreeMap;
use std::path::PathBuf;

use campaign::{Gate, Replacement};
use determinism::Digest;
use jvm::Jars;
use releases::Release;
use terminal::Diagnosis;

use super::arguments::ExploreArgs;
use super::stored_options::{options, unreadable};

impl ExploreArgs {
    /// The releases that the baseline replaces. The jars of `--from` stay, so that both builds are upgraded from the same release.
    fn patched(&mut self) -> impl Iterator<Item = &mut Release> {
        let of_paths = self.upgrade.to.iter_mut().flat_map(|list| &mut list.0);
        self.kafka
            .iter_mut()
            .flat_map(|set| &mut set.0)
            .chain(of_paths)
            .filter(|release| release.is_jars())
    }

    pub(super) fn gate(&self) -> Result<Option<Gate>, Diagnosis> {
        let Some(baseline) = self.baseline else {
            return Ok(None);
        };
        let mut other = ExploreArgs {
            baseline: None,
            accept: Vec::new(),
            ..self.clone()
        };
        other.patched().for_each(|release| *release = baseline);
        let other = other.with_default_release()?;
        let bind = |name, jars| {
            Jars::of(jars)
                .expect("the option's parser has opened them")
                .bind(name)
        };
        let replacements = self
            .jars()
            .into_iter()
            .zip(other.jars())
            .map(|(own, theirs)| Replacement::new(own, theirs, bind));
        let releases: Vec<_> = other.kafka.iter().flat_map(|set| set.0.clone()).collect();
        let campaign = other.campaign(&releases, &other.selection())?;
        Ok(Some(Gate::new(
            campaign,
            replacements.collect(),
            cache_of(&options(&other)?.to_string()).as_deref(),
        )))
    }

    /// The classes that differ from the baseline's, each with whether a run has loaded it so far.
    pub(super) fn changed_classes(&self) -> Result<BTreeMap<String, bool>, Diagnosis> {
        let mut classes = BTreeMap::new();
        let Some(baseline) = self.baseline.and_then(Jars::of) else {
            return Ok(classes);
        };
        for jars in self
            .clone()
            .patched()
            .filter_map(|release| Jars::of(*release))
        {
            let loaded = jars
                .loaded_classes()
                .map_err(|error| unreadable(jars, &error))?;
            for class in jars
                .changed_classes(baseline)
                .map_err(|error| unreadable(jars, &error))?
            {
                let is_loaded = loaded.contains(&class);
                *classes.entry(class).or_default() |= is_loaded;
            }
        }
        Ok(classes)
    }
}

/// The cache file for these options, which include the digests of the jars; `None` if there is no cache. The key covers this
/// executable, because two builds can have the same version.
fn cache_of(options: &str) -> Option<PathBuf> {
    let mut digest = Digest::new();
    digest.write_bytes(options.as_bytes());
    digest.write_bytes(&std::fs::read(std::env::current_exe().ok()?).ok()?);
    Some(jvm::cache_directory()?.join(format!("baselines/{:016x}.jsonl", digest.value())))
}
