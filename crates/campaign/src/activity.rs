//! [`Activity`]: whether the builds of Kafka have worked at all.

use std::collections::BTreeMap;

use engine::judge::Judgement;
use serde::{Deserialize, Serialize};

/// The builds of Kafka on which some runs have started a controller, each with whether one became active.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Activity(BTreeMap<String, bool>);

impl Activity {
    /// The builds of one run.
    pub fn of(judgement: &Judgement) -> Self {
        let builds = judgement.check_summary().real_builds.iter();
        builds
            .map(|(build, was_active)| (build.to_string(), *was_active))
            .collect()
    }

    /// Adds other runs.
    pub fn merge(&mut self, other: &Activity) {
        for (build, was_active) in &other.0 {
            *self.0.entry(build.clone()).or_default() |= *was_active;
        }
    }

    /// The builds on which no controller became active.
    pub fn never_active(&self) -> impl Iterator<Item = &String> {
        let builds = self.0.iter();
        builds.filter_map(|(build, was_active)| (!was_active).then_some(build))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl FromIterator<(String, bool)> for Activity {
    fn from_iter<I: IntoIterator<Item = (String, bool)>>(builds: I) -> Self {
        Activity(builds.into_iter().collect())
    }
}
