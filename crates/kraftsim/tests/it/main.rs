//! The integration tests. They form a single binary, because each additional one adds link time.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![cfg_attr(
    not(feature = "long-tests"),
    allow(
        dead_code,
        unused_imports,
        reason = "only a larger tier uses some helpers"
    )
)]

mod admin_client;
mod broker_upgrades;
mod campaigns;
mod common;
mod custom_paths;
mod driver_failure;
mod edges;
mod every_command;
mod examples;
// The guide shows this file, which runs 256 paths. `upgrade_property` runs fewer.
#[cfg(feature = "long-tests")]
mod first_property;
mod ground_truth;
mod incidents;
mod inputs;
mod laws;
mod live_nodes;
mod lost_logs;
mod manual_0_2_0;
mod modelled_brokers;
mod real_nodes;
mod real_timing;
mod recovery_errors;
mod rule_sets;
mod scenario_versions;
mod shutdowns;
mod stable;
mod stored_files;
mod summaries;
mod terminal_and_signals;
mod test_plan;
#[path = "../../../../tests/support/tier.rs"]
#[allow(unreachable_pub, reason = "the system tests export it")]
mod tier;
mod traces;
mod upgrade_property;
mod workdir;
