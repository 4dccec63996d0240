//! The tests of the whole system. They are one binary, because linking a binary for each file takes minutes.
//! A module or test with `cfg(feature = "full-tests")` or `"long-tests"` is compiled only in that tier: see CONTRIBUTING.md.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![cfg_attr(
    not(feature = "long-tests"),
    allow(
        dead_code,
        unused_imports,
        reason = "only a larger tier uses some helpers"
    )
)]

mod agreement;
mod attribution;
mod batch_oracle;
mod campaigns;
mod causes;
mod command_line;
mod connections;
mod control_oracle;
mod copied_directories;
mod crash_points;
mod debugging;
mod drive_oracle;
mod edges;
mod exemptions;
mod exhaust;
mod explore;
mod explore_verdict;
mod explored_paths;
mod failing_inputs;
mod failover;
mod false_alarms;
mod false_passes;
mod file_round_trip;
mod first_use;
mod format_accepted;
mod format_bytes;
mod format_matrix;
mod format_sweep;
mod formats_page;
mod fuzz_edges;
mod fuzz_readers;
mod growth;
mod harms;
mod histories;
mod history_directories;
mod hostile_configurations;
mod html_reports;
mod inspect;
mod kafka_commands;
mod known_bugs;
#[cfg(feature = "full-tests")]
mod lan_answers;
mod latest;
mod library;
mod limits_page;
mod loading;
mod mechanisms;
mod metadata_requests;
mod misconfigurations;
mod museum_page;
mod mutants;
mod named_bugs;
mod natural_scenarios;
mod new_releases;
mod opened_by_kafka;
mod output_files;
mod parameters;
mod preflight;
mod random_plans;
mod rare_situations;
mod read_only;
mod readme;
mod record_round_trip;
mod recorded_upgrades;
mod recoveries;
mod rehearsal_invariants;
mod rehearsal_reports;
mod releases_page;
mod remedies;
mod request_checks;
mod rewind;
mod rpcs_page;
mod rules_and_facts;
mod scenario_pages;
mod scenarios;
#[cfg(feature = "full-tests")]
mod searches;
mod secrets;
mod seed_measurements;
mod served_rpcs;
mod stalls;
mod stored;
mod strict;
mod support;
mod terms;
mod timing_races;
mod tool_tables;
mod tried_advice;
mod typos;
mod unannounced_bugs;
mod unreadable_files;
mod unseen_states;
mod unsupported_configs;
mod upgrade_docs;
mod upgrade_properties;
mod upgrades;
mod verdict_consistency;
mod verdicts;
mod workarounds;
mod written_scenarios;

/// The tests run commands in process, so they use the same allocator as the kraftsim binary.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
