//! The integration tests. They form a single binary, because each additional one adds link time.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod admin_client;
mod broker_upgrades;
mod campaigns;
mod common;
mod compat;
mod custom_paths;
mod driver_failure;
mod edges;
mod examples;
mod first_property;
mod ground_truth;
mod incidents;
mod inputs;
mod live_nodes;
mod lost_logs;
mod real_nodes;
mod real_timing;
mod rule_sets;
mod scenario_versions;
mod stable;
mod terminal_and_signals;
#[path = "../../../../tests/src/tier.rs"]
#[allow(unreachable_pub, reason = "the system tests export it")]
mod tier;
mod workdir;
