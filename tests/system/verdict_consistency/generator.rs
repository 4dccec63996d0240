//! Generates scenarios that resemble hand-written ones: a small cluster and a few documented commands.

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;

/// Steps that never make a scenario fail.
const HARMLESS_STEPS: &[&str] = &[
    "run 1s",
    "restart 1\nrun 8s",
    "crash 1\nstart 1\nrun 8s",
    "alter-config cluster set log.retention.ms 7\nrun until answered within 10s",
    "pause 1 for 300ms\nrun 1s",
    "roll",
    "stop 1\nrun 2s\nexpect down 1\nstart 1\nrun 8s",
    "expect working",
    "audit",
];

/// Steps that can make a process exit, lose records, or have no effect.
const RISKY_STEPS: &[&str] = &[
    "upgrade 1 to 4.4.0\nrun 3s",
    "upgrade 1 to 4.0.2\nrun 3s",
    "upgrade 1 to 3.9.2\nrun 8s\nexpect exited 1",
    "try crash 1\ncrash 1 at rename 2 of quorum-state\nstart 1\nrun 5s\ntry start 1\nrun 2s",
    "try crash 1\nwipe 1\ntry start 1\nrun 1s",
    "fail 1 at append 1 of *.log\nrun 2s",
    "try stop brokers\ntry crash controllers\ntry start brokers\nrun 70s",
    "try stop brokers\ntry format brokers cluster-id b3RoZXItY2x1c3Rlci1pZA again\ntry start brokers\nrun 70s",
    "try crash leader\nrun 1s",
    "never epoch at-least 2\ntry restart 1\nrun 3s",
    "try drop vote-request next 1\nheal\nrun 1s",
];

const EQUIVALENT_SYNTAX: &[(&str, &str)] = &[
    (
        " metadata-version",
        " cluster-id MkU3OEVBNTcwNTJENDM2Qg metadata-version",
    ),
    ("format all", "wire off\nformat all"),
    (
        "format all",
        "set controller.quorum.fetch.timeout.ms 2000\nformat all",
    ),
    ("format all", "clock 2025-01-01T00:00:00Z\nformat all"),
    (
        "version 5\nenvironment ideal\n",
        "version 5\nenvironment ideal\nstrict\n",
    ),
    ("restart 1\n", "stop 1\nstart 1\n"),
    ("crash 1\n", "kill 1\n"),
    ("run 1s", "run 1000ms"),
    ("quiet", "quiescent"),
    ("working", "ready"),
    ("answered", "requests-completed"),
];

#[derive(Clone, Debug)]
pub(super) struct GeneratedScenario {
    pub(super) text: String,
    /// The same scenario with some of [`EQUIVALENT_SYNTAX`] applied.
    pub(super) rewritten: String,
    /// Whether the scenario has only harmless steps, and so must pass.
    pub(super) is_healthy: bool,
}

/// Generates `count` scenarios deterministically. Each has up to `max_steps` harmless steps and at most one risky step.
/// An item of `node_lists` is the text after `controllers`, and may continue with a `brokers` line.
pub(super) fn scenarios(
    count: usize,
    node_lists: &'static [&'static str],
    max_steps: usize,
) -> Vec<GeneratedScenario> {
    let versions = select(
        &[
            "version 3",
            "version 3",
            "version 5\nenvironment ideal",
            "version 2",
        ][..],
    );
    let releases = select(
        &[
            ("3.9.2", "3.3-IV0"),
            ("3.9.2", "3.9-IV0"),
            ("4.0.2", "4.0-IV3"),
            ("4.3.1", "4.3-IV0"),
            ("4.4.0", "4.4-IV2"),
        ][..],
    );
    let header = (versions, 1..100_u32, select(node_lists), releases, any::<bool>()).prop_map(
        |(version, seed, nodes, (release, level), is_dynamic)| {
            let (quorum, option) = if is_dynamic && level != "3.3-IV0" { ("dynamic", " initial-controllers") } else { ("static", "") };
            format!(
                "{version}\nseed {seed}\nrandom delays\ncontrollers {nodes}\nquorum {quorum}\nrelease {release}\n\
                 format all{option} metadata-version {level}\nstart all\n"
            )
        },
    );
    let harmless = prop::collection::vec(select(HARMLESS_STEPS), 0..=max_steps);
    let risky = prop::option::weighted(0.6, select(RISKY_STEPS));
    let replacements = subsequence(EQUIVALENT_SYNTAX, 4..EQUIVALENT_SYNTAX.len());
    let strategy = (header, harmless, risky, replacements).prop_map(
        |(header, harmless, risky, replacements)| {
            let lines = ["run until quiet within 20s"]
                .into_iter()
                .chain(harmless)
                .chain(risky);
            let text = lines.fold(header, |text, line| text + line + "\n");
            let rewritten = replacements
                .iter()
                .fold(text.clone(), |text, (old, new)| text.replace(old, new));
            GeneratedScenario {
                text,
                rewritten,
                is_healthy: risky.is_none(),
            }
        },
    );
    let mut runner = TestRunner::deterministic();
    (0..count)
        .map(|_| strategy.new_tree(&mut runner).unwrap().current())
        .collect()
}
