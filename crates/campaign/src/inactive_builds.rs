//! The builds of Kafka about which a search has learned nothing.

use crate::Summary;

impl Summary {
    /// The builds on which no controller became active. The baseline counts only if it has failed, because it runs few seeds, and a
    /// failure of a baseline that never works must not excuse the same one of the patch.
    pub fn builds_never_active(&self) -> Vec<String> {
        let mut builds = Vec::from_iter(self.activity.never_active().cloned());
        let has_failed = self
            .compared
            .iter()
            .any(|failure| failure.baseline_seeds > 0);
        if has_failed && self.baseline_activity.never_active().next().is_some() {
            builds.push("the baseline".to_owned());
        }
        builds
    }
}
