//! Tests that upgrade paths draw from the whole catalogue of faults, and stay within the fault model.

use std::collections::{BTreeMap, BTreeSet};

use engine::observer::JournalEvent;
use kraftsim::EventData;
use kraftsim::Release::{self, V3_9_2, V4_3_1, V4_4_0};
use kraftsim::property::{Checker, Fault, Generator, RunResult, UpgradePath, Verdict};

fn check(seed: u64, text: &str) -> Verdict {
    let path = UpgradePath::parse(seed, text).unwrap();
    Checker::accepting_known_hazards().check(&path).unwrap()
}

#[test]
fn the_generator_draws_every_kind_and_only_those_that_are_allowed() {
    let drawn = |generator: Generator| -> Vec<Fault> {
        let texts = (1..=1_000).map(|seed| generator.generate(seed).unwrap().to_text() + "; ");
        let texts: String = texts.collect();
        let kinds = Fault::ALL.iter().copied();
        kinds
            .filter(|kind| texts.contains(&format!("; fault {};", kind.name())))
            .collect()
    };
    let generator = Generator::new([V3_9_2], [V4_4_0]);
    assert_eq!(drawn(generator.clone()), Fault::ALL);
    assert_eq!(
        drawn(generator.faults([Fault::DiskError])),
        [Fault::DiskError]
    );
}

#[test]
fn every_kind_fires_in_a_roll_and_is_in_its_scenario() {
    let commands = [
        "crash ",
        " at operation ",
        "lose-unsynced ",
        " stop ",
        " cut ",
        " isolate ",
        " pause ",
        " drop any ",
        " delay ",
        "fail ",
        " break ",
        "resume ",
        " at read ",
        " clock ",
        " limit ",
        " next ",
        " strand ",
        " resolve ",
        " within ",
        " disk ",
        " slow ",
        " pause ",
        " loss ",
        " isolate ",
    ];
    assert_eq!(commands.len(), Fault::ALL.len());
    for (kind, command) in Fault::ALL.iter().zip(commands) {
        let text = format!(
            "on 4.3.1; history None; no-clients; environment lan; roll to 4.4.0; fault {}",
            kind.name()
        );
        let mut verdicts = (1..=40).map(|seed| check(seed, &text));
        let verdict =
            verdicts.find(|verdict| verdict.steps[1].fault.is_some_and(|fault| fault.has_fired));
        let verdict = verdict.expect(&text);
        let scenario = verdict.scenario().to_string();
        let mut lines = scenario
            .lines()
            .filter(|line| !line.starts_with('#') && !line.contains("run until"));
        assert!(
            lines.any(|line| line.contains(command)),
            "{text}: {scenario}"
        );
        assert_eq!(
            kraftsim::play(&scenario).unwrap().hash,
            verdict.hash,
            "{text}"
        );
    }
}

/// The releases of the leader and of the follower, for each fetched snapshot.
fn transfers(verdict: &Verdict) -> Vec<(Release, Release)> {
    let (mut releases, mut leader, mut transfers) = (BTreeMap::new(), None, Vec::new());
    for entry in kraftsim::play(&verdict.scenario().to_string())
        .unwrap()
        .journal
    {
        match (entry.what, entry.data) {
            (_, EventData::Start(release)) => releases.extend([(entry.node, release)]),
            (JournalEvent::Leads(_), _) => leader = entry.node,
            (JournalEvent::SnapshotLoaded(_), _) => {
                transfers.push((releases[&leader], releases[&entry.node]));
            }
            _ => {}
        }
    }
    transfers
}

#[test]
fn snapshots_cross_between_releases_in_both_directions_and_in_chunks() {
    let mut directions = BTreeSet::new();
    for seed in 1..=8 {
        let verdict = check(
            seed,
            "on 4.3.1; no-clients; roll to 4.4.0; fault long-pauses",
        );
        assert!(verdict.steps[1].fault.unwrap().has_fired, "{verdict}");
        directions.extend(transfers(&verdict));
        // This bug needs a second chunk.
        let mutant = Checker::accepting_known_hazards().with_bug("MUTANT-PIECE-FROM-THE-START");
        assert!(mutant.check(&verdict.path).is_err(), "{verdict}");
    }
    assert!(
        directions.is_superset(&[(V4_3_1, V4_4_0), (V4_4_0, V4_3_1)].into()),
        "{directions:?}"
    );
}

#[test]
fn only_one_voter_of_three_loses_power_and_it_never_crashes_before_a_sync() {
    let faults = [
        "disk-errors",
        "power-loss",
        "crash-at-a-disk-operation",
        "power-loss",
        "full-disks",
    ];
    let steps = faults
        .map(|fault| format!("restart all; fault {fault}"))
        .join("; ");
    for seed in 1..=6 {
        let verdict = check(
            seed,
            &format!("on 4.4.0; history None; no-clients; {steps}"),
        );
        let fired = verdict
            .steps
            .iter()
            .filter_map(|report| report.fault)
            .filter(|fault| fault.has_fired);
        let (losses, others): (Vec<_>, Vec<_>) =
            fired.partition(|fault| fault.kind == Fault::PowerLoss);
        assert_eq!(losses.len(), 2, "{verdict}");
        assert_eq!(losses[0].node(), losses[1].node(), "{verdict}");
        assert!(
            others.iter().all(|fault| fault.node() != losses[0].node()),
            "{verdict}"
        );
    }
    let alone = check(1, "on 4.3.1; voters 1; roll to 4.4.0; fault power-loss");
    assert!(!alone.steps[1].fault.unwrap().has_fired, "{alone}");
}

#[test]
fn an_exit_after_a_disk_error_does_not_count_for_an_unsupported_step() {
    let text = "on 4.4.0; history None; no-clients; roll; fault disk-errors; unsupported restart all on 3.9.2";
    let mut exit_count = 0;
    for seed in 1..=4 {
        let verdict = check(seed, text);
        assert_eq!(verdict.result(), RunResult::AsExpected, "{verdict}");
        let replay = kraftsim::play(&verdict.scenario().to_string()).unwrap();
        assert!(replay.judgement.passed(), "{verdict}");
        exit_count += replay
            .printed
            .iter()
            .flatten()
            .filter(|line| line.contains("input/output error"))
            .count();
    }
    assert!(exit_count > 0);
}
