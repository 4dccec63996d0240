//! Generates and runs the upgrade paths of `kraftsim explore --profile upgrade`. New tests should use [`property`](crate::property),
//! unless they need steps that Kafka does not support.
//!
//! `paths`, `any_paths` and `broker_paths` (feature `proptest`) generate paths. Unlike the command, [`run`] skips the `strict` invariants
//! and the audit (a second run that checks the metadata against a model). [`Path::verify`] runs all checks:
//!
//! ```
//! use kraftsim::property::Checker;
//! use kraftsim::upgrade::paths;
//! use proptest::prelude::*;
//!
//! proptest!(ProptestConfig::with_cases(4), |(path in paths(), seed: u64)| {
//!     path.verify(seed, &Checker::accepting_known_hazards())?;
//! });
//! ```

use std::fs;

#[cfg(feature = "proptest")]
mod strategy;

use engine::playback::{Options, Refusals, convert_scenario};
pub use engine::run::BugOverrides;
pub use rehearse::{PhaseFault, Step};
#[cfg(feature = "proptest")]
pub use strategy::{Paths, Shrinking, any_paths, broker_paths, paths};
pub use upgrade::profile::{
    BrokerPath, CRASH_POINTS, Checkpoints, ExpectedState, Outcome, OutcomeKind, Path, PathBuilder,
    PathError, PathStep, Scope, Start, Topology, UnsupportedOperation, run, run_with,
    run_with_invariants,
};

/// Writes the run to `file` as a scenario with its output, and returns a description of the outcome. The file is overwritten, so after
/// shrinking it holds the shortest failing path.
///
/// `kraftsim run` replays the file, and fails only if the run violates a built-in invariant.
pub fn write_scenario(outcome: &Outcome, file: &str) -> String {
    let text = outcome.scenario().to_string();
    let annotated = convert_scenario(&text, &Options::default(), Refusals::Allowed, &mut |_| {
        Err(String::new())
    });
    let dir_result = std::path::Path::new(file)
        .parent()
        .map_or(Ok(()), fs::create_dir_all);
    match dir_result.and_then(|()| fs::write(file, annotated.unwrap_or(text))) {
        Ok(()) => format!(
            "{outcome}the run: kraftsim run --trace {}",
            engine::describe::shell::path(file)
        ),
        Err(error) => format!("{outcome}{file} cannot be written: {error}"),
    }
}
