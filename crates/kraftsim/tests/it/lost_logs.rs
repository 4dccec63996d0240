//! Checks the table in docs/findings/README.md that shows what happens when any subset of three voters loses its metadata log.
#![cfg(feature = "full-tests")]

use invariants::SourceKind;
use itertools::Itertools as _;
use kraftsim::{NodeId, Release, judge, play, rule_set};

use crate::workdir::repo_file;

const LOG: &str = "__cluster_metadata-0";
const ZERO_CHECKPOINT: &str = "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Quorum {
    Static,
    Dynamic,
    /// A dynamic quorum whose zero checkpoint (the snapshot at offset 0, which holds the voter set) survives the loss.
    DynamicWithVoters,
}

/// The state of the cluster after the loss, ordered from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Impact {
    Recovered,
    VoterDown,
    Outage,
    /// A leader is elected without the committed records.
    EmptyLeader,
    /// The cluster bootstraps a second time, from the legacy `bootstrap.checkpoint`.
    ResetToFile,
    /// The cluster bootstraps a second time, from the release's default records.
    ResetToDefault,
}

impl Impact {
    fn table_text(self) -> &'static str {
        match self {
            Impact::Recovered => "recovers",
            Impact::VoterDown => "that voter stays down",
            Impact::Outage => "outage",
            Impact::EmptyLeader => "**empty leader**",
            Impact::ResetToFile => "**reset to the file**",
            Impact::ResetToDefault => "**reset to the default**",
        }
    }
}

fn load_rule_set(name: &str) -> Release {
    rule_set(&repo_file(&format!("simulations/deletion/{name}.toml"))).unwrap()
}

/// Deletes the metadata log of the nodes in `lost_ids`, restarts the cluster and classifies the result. The nodes in `first_ids`
/// start before the others. Nodes that exit are restarted, as a supervisor would do.
fn simulate_loss(
    release: Release,
    quorum: Quorum,
    lost_ids: &str,
    first_ids: &str,
    seed: u64,
) -> Impact {
    let format_option = if quorum == Quorum::Static {
        ""
    } else {
        "initial-controllers"
    };
    let mut losses = lost_ids.split(' ').map(|id| match quorum {
        Quorum::Static | Quorum::Dynamic => format!("remove {id}:{LOG}"),
        Quorum::DynamicWithVoters => format!(
            "copy {id}:{ZERO_CHECKPOINT} as zero{id}\nremove {id}:{LOG}\nput zero{id} at {id}:{ZERO_CHECKPOINT}"
        ),
    });
    let losses = losses.join("\n");
    let text = format!(
        "version 5
        environment ideal
        seed {seed}
        random delays
        controllers 1 2 3
        set metadata.log.max.record.bytes.between.snapshots 200
        format all with 4.3.1 {format_option} scram alice
        start all on 4.3.1
        run until quiet within 20s
        set-credential bob SCRAM-SHA-256
        run 1s
        roll to {release}
        stop all
        {losses}
        try start {first_ids}
        run 6s
        repeat 3
          try start all
          run 4s
        end
        expect working and records UserScramCredentialRecord 2
        expect same-image all"
    );
    let outcome = play(&text).unwrap();
    assert!(outcome.ineffective.is_empty(), "{text}");
    let sources = || outcome.activations.iter().map(|row| row.source);
    let bootstrap_count = |kind| sources().filter(|source| *source == kind).count();
    let mut violations = outcome.violations.iter();
    if bootstrap_count(SourceKind::Default) > 0 {
        Impact::ResetToDefault
    } else if bootstrap_count(SourceKind::LegacyFile) > 1 {
        Impact::ResetToFile
    } else if violations.any(|violation| violation.id == "LOG-1") {
        Impact::EmptyLeader
    } else {
        let first_failure = outcome.failures.first();
        match first_failure.map(|failure| &text[failure.span.clone()]) {
            None => Impact::Recovered,
            Some("expect same-image all") => {
                let lost = NodeId(lost_ids.parse().unwrap());
                assert_eq!(outcome.bootstrap.exited, [lost]);
                Impact::VoterDown
            }
            Some(line) => {
                assert!(line.starts_with("expect working"), "{line}\n{text}");
                Impact::Outage
            }
        }
    }
}

#[test]
fn the_manual_lists_the_worst_impact_for_every_subset() {
    let manual = repo_file("docs/findings/README.md");
    let seed_count = crate::tier::scaled(1, 1, 10);
    let releases = [
        Release::V4_4_0,
        load_rule_set("after-commit"),
        load_rule_set("after-snapshot"),
        load_rule_set("refuse-at-activation"),
        load_rule_set("refuse-at-start"),
    ];
    let mut missing_rows = Vec::new();
    for (quorum, name) in [
        (Quorum::Static, "static"),
        (Quorum::Dynamic, "dynamic"),
        // If the voter set survives, a dynamic quorum must behave like a static one.
        (Quorum::DynamicWithVoters, "static"),
    ] {
        for lost_ids in ["1", "2", "3", "1 2", "1 3", "2 3", "1 2 3"] {
            let [
                baseline,
                after_commit,
                after_snapshot,
                at_activation,
                at_start,
            ] = releases.map(|release| {
                let impacts = (1..=seed_count).flat_map(|seed| {
                    ["all", lost_ids]
                        .map(|first_ids| simulate_loss(release, quorum, lost_ids, first_ids, seed))
                });
                impacts.max().unwrap().table_text()
            });
            assert_eq!(after_commit, after_snapshot, "{quorum:?} {lost_ids}");
            let count = lost_ids.split(' ').count();
            let row = format!(
                "| {name} | {count} | {baseline} | {after_commit} | {at_activation} | {at_start} |"
            );
            if !manual.contains(&row) {
                missing_rows.push(format!("{quorum:?} {lost_ids}: {row}"));
            }
        }
    }
    assert!(missing_rows.is_empty(), "{}", missing_rows.join("\n"));
}

#[test]
fn refusal_rules_do_not_affect_new_clusters_restarts_or_brokers() {
    for release in ["refuse-at-activation", "refuse-at-start"].map(load_rule_set) {
        for format_release in ["4.3.1", "4.4.0"] {
            let text = format!(
                "version 5\nenvironment ideal\ncontrollers 1 2 3\nbrokers 11\nformat all with {format_release}\nstart all on {release}
                run until quiet within 20s\nroll\nstop 11\nremove 11:{LOG}\nstart 11\nrun until unfenced 11 within 30s"
            );
            // A rule set that changes no run leaves it without a verdict.
            let judgement = judge(&text).unwrap();
            assert!(judgement.assertions_hold(), "{text}");
            assert_eq!(judgement.violations().count(), 0, "{text}");
        }
    }
}

#[test]
fn a_log_without_bootstrap_records_is_refused_at_the_activation() {
    let text = format!(
        "version 5\nenvironment ideal\ncontrollers 1\nformat 1 with 4.3.1\nremove 1:bootstrap.checkpoint\nrefused start 1 on {at_start}
        start 1 on {at_activation}\nrun until exited 1 within 5s\nexpect log-end 1 on 1
        start 1 on {at_start}\nrun until exited 1 within 5s\nexpect log-end 2 on 1",
        at_start = load_rule_set("refuse-at-start"),
        at_activation = load_rule_set("refuse-at-activation"),
    );
    assert!(judge(&text).unwrap().passed());
}
