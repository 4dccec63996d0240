//! Tests the metadata verdict (`kept`, `lost` or `unknown`) of `rehearse` and `diagnose`. The input comes from simulated cluster
//! histories, in which every acknowledged change is known.
#![cfg(feature = "cli")]

pub(crate) mod copies;
mod history;

use std::collections::BTreeSet;

use determinism::Rng;
use itertools::Itertools as _;
use serde_json::{Value, json};

use self::history::{FREQUENT_SNAPSHOTS, History, KINDS, Kind, SHORT_RETENTION};
use crate::tier;
use crate::workdir::{Workdir, assert_contains, kept_nodes, list};

const OPTIONS: &str = "--on 4.4.0 --now 2025-01-02 --seeds 1";

/// The archives that `kraftsim collect` creates at the end of a history, one per node.
struct Archives<'a> {
    history: &'a History,
    folder: Workdir,
}

impl<'a> Archives<'a> {
    fn collect(history: &'a History) -> Self {
        let text = history.lines.join("\n");
        let text = text.replacen('\n', "\naccept LOG-1/changed-files\n", 1);
        // A restart after log retention leaves the first offsets of a segment without their epochs, also in real Kafka.
        let folder = Workdir::with_scenario(&text);
        let options = "a.scenario --keep kept --accept MISSING-EPOCHS";
        let mut result = folder.run_result(options);
        // Some histories restore old disks of all controllers, which loses committed records on purpose.
        if crate::workdir::has_row(&result["violations"], &[("symptom", "committed-nowhere")]) {
            folder.write("a.scenario", format!("{text}\nexpect violation LOG-1\n"));
            folder.shell("rm -r kept");
            result = folder.run_result(options);
        }
        assert_eq!(result["passed"], true, "{text}\n{result}");
        folder.collect_kept(&history.nodes());
        Archives { history, folder }
    }

    fn json(&self, command: &str, nodes: &[i32]) -> Value {
        let inputs = nodes.iter().map(|id| format!("{id}.tar.gz")).join(" ");
        self.folder.json(&format!("{command} {inputs} {OPTIONS}"))
    }

    /// Rehearses the start of these nodes, asserts that no log reported as `kept` loses a change, and returns the metadata verdict.
    fn verdict(&self, nodes: &[i32]) -> String {
        let document = self.json("rehearse --require metadata", nodes);
        let (verdict, leader) = (&document["verdict"], &document["phases"][0]["leader"]);
        let context = format!("{}\n{nodes:?} {verdict}", self.history.lines.join("\n"));
        // `obligations` lists the metadata logs that must be preserved, each with its state.
        for log in list(&verdict["metadata"]["obligations"]) {
            if log["state"] == "kept"
                && let Some(node) = log["node"].as_i64()
            {
                let leader = leader.as_i64().unwrap() as i32;
                let lost_changes = self.history.lost_changes(node as i32, leader);
                assert!(
                    lost_changes.is_empty(),
                    "node {node} loses {lost_changes:?}: {context}"
                );
            }
        }
        let state = verdict["metadata"]["state"].as_str().unwrap();
        assert!(state == "kept" || verdict["exit_status"] == 1, "{context}");
        assert!(state != "lost" || verdict["lossless"] == false, "{context}");
        state.to_owned()
    }

    fn verdict_without_one_node(&self, seed: usize) -> String {
        let mut nodes = self.history.nodes();
        nodes.remove(seed % nodes.len());
        self.verdict(&nodes)
    }
}

fn seeds(full_count: u8) -> std::ops::Range<u8> {
    0..tier::by_tier(1, full_count, tier::overnight(2 * full_count, 200))
}

struct Sampler(Rng);

impl Sampler {
    fn new(seed: u8) -> Self {
        Sampler(Rng::from_seed(seed.into()))
    }

    fn below(&mut self, limit: usize) -> usize {
        self.0.below(limit as u64) as usize
    }

    /// Adds random metadata changes, restarts, disk replacements, and waits for log retention, which runs once a minute.
    fn add_random_steps(&mut self, history: &mut History, seed: u8) {
        for _ in 0..=self.below(5) {
            match self.below(10) {
                0 => history.restart(),
                1 if !has_dynamic_quorum(seed) => history.replace_disk(1 + self.below(3)),
                1..4 => history.add(format!("run {}s", 55 + self.below(30))),
                _ => history.change(KINDS[self.below(KINDS.len())]),
            }
        }
    }
}

fn has_dynamic_quorum(seed: u8) -> bool {
    seed.is_multiple_of(3)
}

/// Starts a cluster, creates entities of about half of the `KINDS`, and adds random steps.
fn random_history(seed: u8, sampler: &mut Sampler) -> History {
    let settings = ["brokers 11 12", FREQUENT_SNAPSHOTS, SHORT_RETENTION];
    let settings = settings[..=sampler.below(8).min(2)].join("\n");
    let format = if has_dynamic_quorum(seed) {
        "format 1 2 3 initial-controllers\nformat 11 12"
    } else {
        "format all"
    };
    let mut history = History::new(seed.into(), &settings, format);
    history.add("create-topic orders on 11 12\nrun 1s");
    for kind in KINDS.into_iter().filter(|_| sampler.below(2) == 0) {
        history.change(kind);
    }
    sampler.add_random_steps(&mut history, seed);
    history
}

#[test]
#[cfg(feature = "full-tests")]
fn a_healthy_cluster_is_reported_as_kept_only_if_all_nodes_are_collected() {
    for seed in seeds(6) {
        let mut sampler = Sampler::new(seed);
        let mut history = random_history(seed, &mut sampler);
        sampler.add_random_steps(&mut history, seed);
        // Unregister the extra broker, which has no disk to collect.
        if history.value(Kind::Broker).is_some() {
            history.change(Kind::Broker);
        }
        history.stop_early([2, 3, 12][sampler.below(3)]);
        // The stopped node misses a change or a log cleanup, but not both, because a change in deleted segments cannot be verified.
        if sampler.below(2) == 0 {
            history.change(KINDS[sampler.below(5)]);
        } else {
            history.add("run 90s");
        }
        history.add("try kill all");
        let (archives, text) = (Archives::collect(&history), history.lines.join("\n"));
        assert_eq!(archives.verdict(&history.nodes()), "kept", "{text}");
        let partial = archives.verdict_without_one_node(seed.into());
        assert_eq!(partial, "unknown", "{text}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_log_reported_as_kept_loses_no_acknowledged_change() {
    let (mut states, mut kinds) = (BTreeSet::new(), BTreeSet::new());
    for seed in seeds(33) {
        let mut sampler = Sampler::new(seed);
        let mut history = random_history(seed, &mut sampler);
        let first_backup = history.back_up();
        history.start();
        history.change(KINDS[usize::from(seed) % KINDS.len()]);
        sampler.add_random_steps(&mut history, seed);
        history.back_up();
        if sampler.below(4) > 0 {
            history.restore_all(first_backup);
        }
        history.start();
        sampler.add_random_steps(&mut history, seed);
        history.back_up();
        for node in history.nodes() {
            match sampler.below(12) {
                0 if node <= 3 && !has_dynamic_quorum(seed) => {
                    history.add(format!("format {node} again"));
                    history.disks.insert(node, Vec::new());
                }
                choice @ 0..6 => history.restore(usize::from(choice > 1), node),
                _ => {}
            }
        }
        for node in history.nodes() {
            let lost = history.lost_changes(node, 1);
            kinds.extend(lost.iter().map(|change| change.kind));
        }
        let archives = Archives::collect(&history);
        states.insert(archives.verdict(&history.nodes()));
        let partial = archives.verdict_without_one_node(seed.into());
        assert_ne!(partial, "kept", "seed {seed}");
    }
    let is_covered = (states.len(), kinds.len()) == (3, KINDS.len());
    assert!(tier::IS_DEFAULT || is_covered, "{states:?} {kinds:?}");
}

/// How node 3's log overlaps the diverged logs of the other nodes, after retention has deleted old segments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LogOverlap {
    Complete,
    Partial,
    EndsBeforeTheOthers,
    BeginsAfterTheOthers,
}

/// Builds diverged logs. Only node 3 has the last change, because the other nodes were restored from a backup and kept running.
fn diverged_logs(kind: Kind, changes: usize, overlap: LogOverlap, restarts: usize) -> History {
    let (node_3_secs, other_nodes_secs) = match overlap {
        LogOverlap::Complete => (1, 1),
        LogOverlap::Partial => (125, 125 - 5 * restarts),
        LogOverlap::EndsBeforeTheOthers => (1, 125),
        LogOverlap::BeginsAfterTheOthers => (125, 1),
    };
    let settings = format!("{FREQUENT_SNAPSHOTS}\n{SHORT_RETENTION}");
    let mut history = History::new(0, &settings, "format all");
    (1..changes).for_each(|_| history.change(kind));
    let old_backup = history.back_up();
    history.start();
    history.change(kind);
    history.add(format!("run {node_3_secs}s"));
    let new_backup = history.back_up();
    history.restore_all(old_backup);
    history.start();
    (0..restarts).for_each(|_| history.restart());
    history.change(Kind::Quota);
    history.add(format!("run {other_nodes_secs}s\nkill all"));
    history.restore(new_backup, 3);
    history
}

#[test]
#[cfg(feature = "full-tests")]
fn diverged_logs_are_never_reported_as_kept() {
    for overlap in [
        LogOverlap::Complete,
        LogOverlap::Partial,
        LogOverlap::EndsBeforeTheOthers,
        LogOverlap::BeginsAfterTheOthers,
    ] {
        for kind in [Kind::User, Kind::Acl, Kind::Config] {
            let counts = [(1, 0), (2, 2), (1, 2), (2, 0)];
            for (changes, restarts) in counts.into_iter().take(tier::by_tier(2, 2, 4)) {
                let state = Archives::collect(&diverged_logs(kind, changes, overlap, restarts))
                    .verdict(&[1, 2, 3]);
                let has_gap = !matches!(overlap, LogOverlap::Complete | LogOverlap::Partial);
                assert!(
                    state == "lost" || has_gap && state == "unknown",
                    "{state}: {overlap:?} {kind:?} {changes} {restarts}"
                );
            }
        }
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_gap_between_logs_leaves_no_verdict_and_lists_the_differences() {
    let history = diverged_logs(Kind::User, 1, LogOverlap::EndsBeforeTheOthers, 2);
    let archives = Archives::collect(&history);
    for command in [
        "rehearse --require no-loss",
        "diagnose",
        "diagnose --live-copies",
    ] {
        let verdict = &archives.json(command, &[1, 2, 3])["verdict"];
        let log = &verdict["metadata"]["obligations"][2];
        assert_eq!(verdict["exit_status"], 2);
        assert_eq!([&verdict["status"], &log["reason"]], ["no-verdict", "gap"]);
        let alice = json!({ "kind": "scram-user", "name": "alice" });
        assert_eq!(log["differences"], json!([alice]));
        let headline = verdict["headline"].as_str().unwrap();
        assert_contains(headline, "a loss cannot be ruled out");
    }
    assert_eq!(archives.verdict(&[1, 2, 3]), "unknown");
}

#[test]
#[cfg(feature = "full-tests")]
fn unreplicated_records_are_ignored_only_if_they_just_change_broker_liveness() {
    for (request, is_kept) in [("", true), ("try set-credential bob SCRAM-SHA-256", false)] {
        let mut history = History::new(0, "brokers 11 12", "format all");
        history.add(format!("create-topic orders on 11 12\nrun 1s\nkill followers\ntry broker-heartbeat 11 shutdown\n{request}\nrun 1s\ntry kill all"));
        let document = Archives::collect(&history).json("diagnose", &history.nodes());
        let verdict = &document["verdict"];
        assert_eq!(verdict["metadata"]["state"] == "kept", is_kept, "{verdict}");
        assert_eq!(
            verdict["notes"].to_string().contains("uncommitted"),
            is_kept,
            "{verdict}"
        );
        assert_eq!(document["procedures"] == json!([]), is_kept);
    }
}

/// The directories of running nodes are copied one at a time, so an election can happen in between, as seen on real Kafka 4.3.1.
#[test]
#[cfg(feature = "full-tests")]
fn diagnose_passes_if_an_election_occurs_while_nodes_are_being_copied() {
    for copied_first in [[1, 2], [2, 3]] {
        let mut history = History::new(0, "", "format all");
        let backup = history.back_up();
        history.start();
        history.add("kill all");
        for node in copied_first {
            history.restore(backup, node);
        }
        let nodes = kept_nodes(&[1, 2, 3]);
        let line = format!("diagnose --live-copies --on 4.4.0 --now 2025-01-02 --seeds 8 {nodes}");
        Archives::collect(&history).folder.run_ok(&line);
    }
}
