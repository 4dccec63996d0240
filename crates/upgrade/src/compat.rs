//! Aliases that keep the public names of earlier kraftsim releases compiling. It also has what older commands saw of a run.

use rehearse::Rehearsal;

/// The violations for which `matrix` has always failed on jars: those of the run hash, without the strict properties.
pub(crate) fn failures_of_matrix_cell(run: &Rehearsal) -> Vec<invariants::Violation> {
    run.violations.clone()
}
