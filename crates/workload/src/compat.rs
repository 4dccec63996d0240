//! Names from earlier kraftsim releases, kept as aliases so that existing callers compile. `old => new` forwards a method.
//! It also has what frozen generators see of a run.

use crate::Cluster;

impl Cluster {
    /// The violations that the run hash covers. Generators decide by these how a run continues, so that a new check changes no seed.
    pub fn violations(&self) -> &[invariants::Violation] {
        self.run.observer().invariants().violations()
    }
}
