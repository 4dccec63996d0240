//! Deprecated functions, kept for backward compatibility.

pub use crate::metadata::ObservedImage as KnownUpTo;
use crate::upgrade::{Outcome, write_scenario};
use crate::{Cluster, Problem};

impl Cluster {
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
