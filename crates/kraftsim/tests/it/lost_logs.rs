//! The table of lost metadata logs in docs/activation.md, for every subset of three voters.

use std::fs;

use kraftsim::simulator::invariants::SourceKind;
use kraftsim::{NodeId, Release, play, rule_set, verify};

const LOG: &str = "__cluster_metadata-0";
const ZERO_CHECKPOINT: &str = "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Quorum {
    Static,
    Dynamic,
    /// The zero checkpoint survives the loss, and with it the voter set.
    DynamicWithVoters,
}

/// From the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Ending {
    Recovered,
    VoterDown,
    Outage,
    EmptyLeader,
    FromFile,
    FromDefault,
}

impl Ending {
    fn cell(self) -> &'static str {
        match self {
            Ending::Recovered => "recovers",
            Ending::VoterDown => "that voter stays down",
            Ending::Outage => "outage",
            Ending::EmptyLeader => "**empty leader**",
            Ending::FromFile => "**reset to the file**",
            Ending::FromDefault => "**reset to the default**",
        }
    }
}

fn read(path: &str) -> String {
    fs::read_to_string(format!("{}/../../{path}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

fn rules(name: &str) -> Release {
    rule_set(&read(&format!("simulations/deletion/{name}.toml"))).unwrap()
}

/// The nodes of `first` start before the others. Nodes that exit are restarted, as by a supervisor.
fn ending(release: Release, quorum: Quorum, lost: &str, first: &str, seed: u64) -> Ending {
    let voters = if quorum == Quorum::Static {
        ""
    } else {
        "initial-controllers"
    };
    let losses = lost.split(' ').map(|id| match quorum {
        Quorum::Static | Quorum::Dynamic => format!("remove {id}:{LOG}"),
        Quorum::DynamicWithVoters => format!(
            "copy {id}:{ZERO_CHECKPOINT} as zero{id}\nremove {id}:{LOG}\nput zero{id} at {id}:{ZERO_CHECKPOINT}"
        ),
    });
    let losses = losses.collect::<Vec<_>>().join("\n");
    let text = format!(
        "version 2
        seed {seed}
        random delays
        controllers 1 2 3
        set metadata.log.max.record.bytes.between.snapshots 200
        format all with 4.3.1 {voters} scram alice
        start all on 4.3.1
        run until quiet within 20s
        set-credential bob SCRAM-SHA-256
        run 1s
        roll to {release}
        stop all
        {losses}
        try start {first}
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
    let bootstraps = |source| {
        outcome
            .activations
            .iter()
            .filter(|row| row.source == source)
            .count()
    };
    if bootstraps(SourceKind::Default) > 0 {
        Ending::FromDefault
    } else if bootstraps(SourceKind::LegacyFile) > 1 {
        Ending::FromFile
    } else if !outcome.violations.is_empty() {
        let mut violations = outcome.violations.iter();
        assert!(violations.any(|found| found.id == "LOG-1"), "{text}");
        Ending::EmptyLeader
    } else {
        match outcome
            .failures
            .first()
            .map(|failure| &text[failure.span.clone()])
        {
            None => Ending::Recovered,
            Some("expect same-image all") => {
                assert_eq!(outcome.bootstrap.exited, [NodeId(lost.parse().unwrap())]);
                Ending::VoterDown
            }
            Some(line) => {
                assert!(line.starts_with("expect working"), "{line}\n{text}");
                Ending::Outage
            }
        }
    }
}

#[test]
fn the_manual_has_the_worst_ending_of_every_subset() {
    let manual = read("docs/activation.md");
    let seeds = if std::env::var_os("KRAFTSIM_LONG").is_some() {
        10
    } else {
        1
    };
    let releases = [
        Release::V4_4_0,
        rules("after-commit"),
        rules("after-snapshot"),
        rules("refuse-at-activation"),
        rules("refuse-at-start"),
    ];
    let mut missing = Vec::new();
    for (quorum, name) in [
        (Quorum::Static, "static"),
        (Quorum::Dynamic, "dynamic"),
        (Quorum::DynamicWithVoters, "static"),
    ] {
        for lost in ["1", "2", "3", "1 2", "1 3", "2 3", "1 2 3"] {
            let [kept, deleted, after_snapshot, at_activation, at_start] =
                releases.map(|release| {
                    let endings = (1..=seeds).flat_map(|seed| {
                        ["all", lost].map(|first| ending(release, quorum, lost, first, seed))
                    });
                    endings.max().unwrap().cell()
                });
            assert_eq!(deleted, after_snapshot, "{quorum:?} {lost}");
            let count = lost.split(' ').count();
            let row =
                format!("| {name} | {count} | {kept} | {deleted} | {at_activation} | {at_start} |");
            if !manual.contains(&row) {
                missing.push(format!("{quorum:?} {lost}: {row}"));
            }
        }
    }
    assert!(missing.is_empty(), "{}", missing.join("\n"));
}

#[test]
fn a_refusal_spares_new_clusters_restarts_and_brokers() {
    for release in ["refuse-at-activation", "refuse-at-start"].map(rules) {
        for format in ["4.3.1", "4.4.0"] {
            let text = format!(
                "version 2\ncontrollers 1 2 3\nbrokers 11\nformat all with {format}\nstart all on {release}
                run until quiet within 20s\nroll\nstop 11\nremove 11:{LOG}\nstart 11\nrun until unfenced 11 within 30s"
            );
            assert_eq!(verify(&text).err(), None, "{text}");
        }
    }
}

#[test]
fn a_log_without_bootstrap_records_is_refused_at_the_activation() {
    let text = format!(
        "version 2\ncontrollers 1\nformat 1 with 4.3.1\nremove 1:bootstrap.checkpoint\nrefused start 1 on {at_start}
        start 1 on {at_activation}\nrun until exited 1 within 5s\nexpect log-end 1 on 1
        start 1 on {at_start}\nrun until exited 1 within 5s\nexpect log-end 2 on 1",
        at_start = rules("refuse-at-start"),
        at_activation = rules("refuse-at-activation"),
    );
    assert_eq!(verify(&text).err(), None);
}
