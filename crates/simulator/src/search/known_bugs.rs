use releases::{QUIRKS, Quirk};

use super::failure::Failure;
use super::shrink::{Given, trial_of};
use crate::run::Quirks;
use crate::scenario::Scenario;
use crate::scenario::run::Options;

/// The known bugs that cause a failure: without one of them, the scenario does not fail in this way.
///
/// Without a bug, everything after its first effect happens differently, so a run can also hold by luck. If there are
/// several such bugs, those count first that cause the failure alone.
pub fn known_bugs(scenario: &Scenario, failure: &Failure, given: &Given) -> Vec<&'static Quirk> {
    let fails_without = |bugs: &mut dyn Iterator<Item = &'static Quirk>| {
        let quirks = Quirks {
            with: Vec::new(),
            without: bugs.map(|bug| bug.id.to_owned()).collect(),
        };
        let options = Options {
            quirks,
            ..Options::default()
        };
        let trial = trial_of(scenario, &options, given);
        trial.is_ok_and(|trial| trial.fails_with(failure))
    };
    let text = scenario.to_string();
    let is_possible = |bug: &&Quirk| !bug.affects.is_empty() || text.contains(bug.id);
    let bugs = || QUIRKS.iter().filter(|bug| !bug.is_outside_the_contract());
    let needed: Vec<&Quirk> = bugs()
        .filter(|bug| is_possible(bug) && !bug.only_delays())
        .filter(|bug| !fails_without(&mut std::iter::once(*bug)))
        .collect();
    let alone = |bug: &&&Quirk| {
        let mut others = bugs().filter(|other| other.id != bug.id);
        fails_without(&mut others)
    };
    let sufficient: Vec<&Quirk> = needed.iter().filter(alone).copied().collect();
    if sufficient.is_empty() {
        needed
    } else {
        sufficient
    }
}
