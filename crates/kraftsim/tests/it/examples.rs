//! Runs the examples, which assert their own results.
#![allow(unreachable_pub, reason = "each example is also a standalone program")]

#[path = "../../examples/own_invariant.rs"]
mod own_invariant;
#[path = "../../examples/proposal.rs"]
mod proposal;
#[path = "../../examples/scenario.rs"]
mod scenario;
#[cfg(feature = "full-tests")]
#[path = "../../examples/upgrade_property.rs"]
mod upgrade_property;

#[test]
fn scenario_example_passes() {
    scenario::main().unwrap();
}

#[test]
#[cfg(feature = "full-tests")]
fn upgrade_property_example_passes() {
    upgrade_property::main().expect("the property holds");
}

#[test]
fn custom_invariant_example_passes() {
    own_invariant::main().unwrap();
}

#[test]
fn proposal_example_passes() {
    proposal::main().unwrap();
}
