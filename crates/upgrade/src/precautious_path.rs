//! Changes a path so that its operator follows the checklist.

use itertools::iproduct;
use records::feature::{KRAFT_VERSION, METADATA_VERSION, MetadataVersion};
use scenario::action::RELEASE_VERSION;

use crate::expected::ExpectedState;
use crate::path::{PlannedStep, UpgradePath};
use crate::precaution::Precaution;
use crate::step::{FeatureLevel, Mistake, Step};
use crate::stored_config::{ConfigFate, Scope, StoredConfig, endangered_configs};

impl UpgradePath {
    /// The same path with an operator who takes these precautions. Steps that then no longer apply are left out.
    #[doc(hidden)]
    #[must_use]
    pub fn with_precautions(&self, precautions: impl IntoIterator<Item = Precaution>) -> Self {
        let mut path = self.clone();
        path.precautions = precautions.into_iter().collect();
        if !path.precautions.contains(&Precaution::FeaturesByName) {
            return path;
        }
        let mut state = ExpectedState::after_each_step(self)
            .expect("only supported paths can be built")
            .swap_remove(0);
        for planned in path.steps.split_off(1) {
            let mut fault = planned.fault;
            for step in by_name(planned.step, &state) {
                if let Ok(next) = state.after(step) {
                    path.steps.push(PlannedStep {
                        step,
                        fault: fault.take(),
                        ..planned
                    });
                    state = next;
                }
            }
        }
        path
    }

    /// Whether the operator follows the checklist.
    pub fn has_precautions(&self) -> bool {
        !self.precautions.is_empty()
    }

    /// Whether the operator deletes this config before a roll, and does not set it again.
    pub(crate) fn gives_up(&self, config: &StoredConfig) -> bool {
        if config.scope != Scope::Topic || !self.precautions.contains(&Precaution::DeleteConfigs) {
            return false;
        }
        let releases = self.releases();
        let pairs = iproduct!(&releases, &releases);
        let mut fates = pairs.flat_map(|(from, to)| endangered_configs(*from, *to));
        fates.any(|(key, fate)| key == config.key && fate != ConfigFate::Dropped)
    }
}

/// The steps that replace one with `--release-version`.
fn by_name(step: Step, state: &ExpectedState) -> Vec<Step> {
    let version = |update: FeatureLevel| FeatureLevel::new(METADATA_VERSION, update.level);
    let is_whole = |update: FeatureLevel| update.feature == RELEASE_VERSION;
    match step {
        Step::Upgrade(update)
            if is_whole(update)
                && (state.level(KRAFT_VERSION) == 0 || state.has_fixed_kraft_version()) =>
        {
            let features = state.release.features();
            let levels = features.default_levels(MetadataVersion(update.level));
            let others =
                levels.filter(|(name, level)| *name != KRAFT_VERSION && *level > state.level(name));
            let mut steps = vec![Step::Upgrade(version(update))];
            steps.extend(others.map(|(name, level)| Step::Upgrade(FeatureLevel::new(name, level))));
            steps
        }
        Step::Mistake(Mistake::Upgrade(update)) if is_whole(update) => {
            vec![Step::Mistake(Mistake::Upgrade(version(update)))]
        }
        Step::Mistake(Mistake::UpgradeWhileOldNodeIsDown(update)) if is_whole(update) => {
            let mistake = Mistake::UpgradeWhileOldNodeIsDown(version(update));
            vec![Step::Mistake(mistake)]
        }
        other => vec![other],
    }
}
