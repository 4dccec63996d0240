//! The differences between releases as data: [`Release`] -> [`Rules`], and known bugs.
//!
//! A rule is an aspect of Kafka that varies by release: a field within [`Rules`] whose enum lists the behaviours that Kafka has had.
//! A [`KnownBug`] sets one field to its buggy behaviour, in the releases that have the bug and in those to which it is added. No other
//! crate compares releases.
//!
//! This crate only describes the rules. Other crates implement them.
//!
//! Start with [`release`] (the simulated releases), [`rule`] (how a rule is declared) and [`rules`] (all rules of one release).
//! Modules such as [`raft`] and [`controller`] declare the rules of one component. [`known_bugs`], [`mod@mutant`] (artificial bugs)
//! and [`RuleChange`] (user overrides) modify the rules. [`history`] has the commit behind each difference, and [`harm()`] the
//! severity of each known bug.
//! [`definitions`], [`keys`] and [`topic_configs`] describe Kafka's configs.
//!
//! ```
//! use releases::Release;
//! use releases::controller::EmptyLogTest;
//!
//! let release: Release = "4.0.2".parse()?;
//! let rules = release.rules();
//! assert_eq!(rules.controller.empty_log_test, EmptyLogTest::NoRecordEverReplayed);
//! assert_eq!(rules.without("KAFKA-20839")?.controller.empty_log_test, EmptyLogTest::NoRecordInState);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub mod admin;
pub mod bootstrap;
mod bug_declaration;
mod change;
pub mod classes;
pub mod client;
pub mod config;
mod conflicts;
pub mod controller;
mod controller_bugs;
pub mod definitions;
mod early_bugs;
mod finding_harms;
mod found_bugs;
mod harm;
pub mod history;
mod interner;
mod kafka_command;
pub mod keys;
pub mod known_bugs;
pub mod listener;
pub mod loader;
pub mod mutant;
mod names;
mod published_bugs;
pub mod raft;
mod raft_bugs;
pub mod release;
pub mod replication;
mod rpc;
pub mod rule;
pub mod rules;
pub mod safeguards;
pub mod secrets;
pub mod storage;
mod supported_configs;
pub mod topic_configs;
pub mod variation;

pub use admin::controller_api_versions;
pub use bootstrap::BootstrapRules;
pub use bug_declaration::BugProperty;
pub use change::RuleChange;
pub use client::ClientFormats;
pub use config::ConfigRules;
#[doc(hidden)]
pub use const_format::formatcp;
pub use controller::ControllerRules;
pub use definitions::Definitions;
pub use finding_harms::harm;
pub use harm::{Harm, Severity};
pub use kafka_command::KafkaCommand;
pub use keys::{is_known_key, known_keys, may_be_secret, may_print_key, split_listener_prefix};
pub use known_bugs::{KNOWN_BUGS, KnownBug, UnknownBug};
pub use listener::ListenerRules;
pub use loader::LoaderRules;
pub use mutant::{Mutant, Mutants};
pub use names::RuleError;
pub use raft::RaftRules;
pub use release::{CustomRelease, Release, RuleSet, UnknownRelease, nearest};
pub use replication::ReplicationRules;
pub use rule::{Behaviour, Behaviours, RuleRow};
pub use rules::Rules;
pub use safeguards::{Safeguard, SafeguardRules};
pub use storage::StorageRules;
pub use supported_configs::SupportedConfigs;
pub use variation::{ActiveRule, Variation};
