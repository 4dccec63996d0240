//! Runs the examples, which assert their own results.

#[allow(unreachable_pub, reason = "the manual shows this program")]
#[path = "../../examples/own_invariant.rs"]
mod own_invariant;
#[allow(unreachable_pub, reason = "the manual shows this program")]
#[path = "../../examples/proposal.rs"]
mod proposal;
#[allow(unreachable_pub, reason = "the manual shows this program")]
#[path = "../../examples/scenario.rs"]
mod scenario;
#[allow(unreachable_pub, reason = "the manual shows this program")]
#[path = "../../examples/upgrade_property.rs"]
mod upgrade_property;

#[test]
fn a_scenario_from_rust() {
    scenario::main().expect("every command is understood");
}

#[test]
fn an_upgrade_property() {
    upgrade_property::main().expect("the property holds");
}

#[test]
fn an_invariant_of_ones_own() {
    own_invariant::main().expect("every command is understood");
}

#[test]
fn a_proposed_change_of_kafka() {
    proposal::main().expect("every command is understood");
}
