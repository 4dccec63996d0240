//! The requests that Kafka must refuse in a state.

use records::feature::{Capability, KRAFT_VERSION, METADATA_VERSION};
use scenario::action::RELEASE_VERSION;
use search::workload::supports;

use super::{ExpectedState, check_level};
use crate::step::{FeatureLevel, Mistake};
use crate::unsupported::Unsupported;

/// The error code of a refused feature update.
pub(crate) const INVALID_UPDATE: &str = "INVALID_UPDATE_VERSION";

impl ExpectedState {
    /// The error code with which Kafka must refuse the mistake; `None` if it is none in this state.
    pub(crate) fn error_of(&self, mistake: Mistake) -> Option<&'static str> {
        let is_static = self.level(KRAFT_VERSION) == 0;
        let is_invalid = match mistake {
            // The leader may run either release, so only these refusals are certain.
            Mistake::Upgrade(update) | Mistake::Downgrade(update)
                if self.partial_release.is_some() =>
            {
                self.refuses(update)
            }
            Mistake::Upgrade(update) => self.is_invalid_update(update, true),
            Mistake::Downgrade(update) | Mistake::UnsafeDowngrade(update) => {
                self.is_invalid_update(update, false)
            }
            Mistake::UpgradeWhileOldNodeIsDown(update) => self.is_premature(update),
            Mistake::AddVoter(_) | Mistake::RemoveVoter(_)
                if !supports(self.release, KRAFT_VERSION, 1) =>
            {
                false
            }
            Mistake::AddVoter(id) | Mistake::RemoveVoter(id) if is_static => {
                return self.voters.contains(&id).then_some("UNSUPPORTED_VERSION");
            }
            Mistake::AddVoter(id) => return self.voters.contains(&id).then_some("DUPLICATE_VOTER"),
            Mistake::RemoveVoter(id) => {
                let is_retired = (1..=self.highest_controller_id as i32).contains(&id.0)
                    && !self.voters.contains(&id);
                return is_retired.then_some("VOTER_NOT_FOUND");
            }
        };
        is_invalid.then_some(INVALID_UPDATE)
    }

    pub(super) fn check_is_refused(&self, mistake: Mistake) -> Result<(), Unsupported> {
        let error = Unsupported::NotApplicable("Kafka need not refuse this here");
        self.error_of(mistake).map(drop).ok_or(error)
    }

    /// kraft.version is left out, because the releases before 4.1 accept updates of it that have no effect.
    fn is_invalid_update(&self, update: FeatureLevel, is_upgrade: bool) -> bool {
        ![RELEASE_VERSION, KRAFT_VERSION].contains(&update.feature)
            && update.level != self.level(update.feature)
            && match self.clone().apply_update(update, is_upgrade) {
                Err(
                    Unsupported::Level(..)
                    | Unsupported::WrongDirection
                    | Unsupported::LossyDowngrade,
                ) => true,
                // Kafka checks the dependencies of the level that it sets, and not the levels that depend on it.
                Err(Unsupported::Dependency(_)) => is_upgrade,
                _ => false,
            }
    }

    /// Whether some nodes of an incomplete roll lack the level. Kafka can detect that only if controllers register their features.
    fn is_premature(&self, update: FeatureLevel) -> bool {
        let is_unsupported =
            |release| check_level(release, update.deciding_feature(), update.level).is_err();
        self.partial_release
            .is_some_and(|other| is_unsupported(other) || is_unsupported(self.release))
            && self.has(Capability::ControllerRegistration)
    }

    /// The mistake that requests this level in the right direction.
    pub(crate) fn as_mistake(&self, update: FeatureLevel) -> Mistake {
        if update.level < self.level(update.feature) {
            Mistake::Downgrade(update)
        } else {
            Mistake::Upgrade(update)
        }
    }

    /// Whether Kafka must refuse this update, whichever direction it names.
    pub(crate) fn refuses(&self, update: FeatureLevel) -> bool {
        self.is_premature(update)
            || update.feature == METADATA_VERSION && self.is_lossy(METADATA_VERSION, update.level)
    }
}
