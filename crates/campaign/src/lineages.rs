use std::collections::{BTreeMap, BTreeSet};

use search::explore::{Lineage, ParseLineageError};
use serde::{Deserialize, Serialize};

/// A [`Lineage`], which is stored as its text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
struct StoredLineage(Lineage);

impl From<StoredLineage> for String {
    fn from(stored: StoredLineage) -> Self {
        stored.0.to_string()
    }
}

impl TryFrom<String> for StoredLineage {
    type Error = ParseLineageError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse().map(StoredLineage)
    }
}

/// The states that seeds of a guided search have continued. Every other seed is an ordinary one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Lineages {
    by_seed: BTreeMap<u64, StoredLineage>,
    /// The state that all seeds continue, which the user has named.
    #[serde(skip)]
    common: Option<Lineage>,
}

impl Lineages {
    /// Lets every seed continue one state.
    pub fn common(lineage: Lineage) -> Self {
        Lineages {
            by_seed: BTreeMap::new(),
            common: Some(lineage),
        }
    }

    /// The state that `seed` continues.
    pub fn of(&self, seed: u64) -> Option<&Lineage> {
        self.common
            .as_ref()
            .or(self.by_seed.get(&seed).map(|stored| &stored.0))
    }

    pub fn is_empty(&self) -> bool {
        self.by_seed.is_empty() && self.common.is_none()
    }

    pub(crate) fn retain(&mut self, seeds: &BTreeSet<u64>) {
        self.by_seed.retain(|seed, _| seeds.contains(seed));
    }
}

impl FromIterator<(u64, Lineage)> for Lineages {
    fn from_iter<I: IntoIterator<Item = (u64, Lineage)>>(entries: I) -> Self {
        let by_seed = entries
            .into_iter()
            .map(|(seed, lineage)| (seed, StoredLineage(lineage)));
        Lineages {
            by_seed: by_seed.collect(),
            common: None,
        }
    }
}

/// The part of a summary that only a guided search has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GuidedSummary {
    /// The number of abstract states. Each shard counts its own.
    pub states: u64,
    /// The number of runs that have continued a state.
    pub continuations: u64,
    /// The states of the seeds that the summary names.
    pub lineages: Lineages,
}

impl GuidedSummary {
    pub(crate) fn of(seed: u64, lineage: Option<&Lineage>, states: u64) -> Self {
        GuidedSummary {
            states,
            continuations: lineage.is_some().into(),
            lineages: lineage
                .map(|lineage| (seed, lineage.clone()))
                .into_iter()
                .collect(),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.states + self.continuations == 0
    }

    pub(crate) fn merge(&mut self, other: Self) {
        self.states += other.states;
        self.continuations += other.continuations;
        self.lineages.by_seed.extend(other.lineages.by_seed);
    }
}
