//! Deprecated functions, kept for backward compatibility.

pub use crate::metadata::ObservedImage as KnownUpTo;
use crate::upgrade::{Outcome, write_scenario};
use crate::{Cluster, Problem, Violation};

impl Cluster {
    /// The violations so far that the run's hash covers, at most one per invariant. It omits many, such as those of the promises about
    /// metadata, so an empty result does not mean that the run has passed.
    #[deprecated = "use `judge`, which has every violation"]
    pub fn violations(&self) -> &[Violation] {
        self.session.violations()
    }

    /// Use [`Self::execute`].
    #[deprecated = "use `execute`"]
    pub fn say(&mut self, commands: &str) -> Result<Vec<String>, Problem> {
        self.execute(commands)
    }
}

/// Use [`write_scenario`].
#[deprecated = "use `write_scenario`"]
pub fn kept(outcome: &Outcome, file: &str) -> String {
    write_scenario(outcome, file)
}
