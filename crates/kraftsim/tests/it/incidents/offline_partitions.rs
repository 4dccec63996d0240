//! Tests that a partition which is offline in the middle of a plan is judged at its end.

use std::collections::BTreeSet;

use crate::tier;
use determinism::Rng;
use itertools::Itertools as _;
use serde_json::Value;

use super::{Incident, keeps_given_messages, list};

const BROKERS: [i32; 3] = [11, 12, 13];

/// Three controllers and three brokers, each of which has a replica of `orders-0`.
fn rehearse(incident: &Incident, release: &str, plan: &str) -> Value {
    let line = format!("rehearse --on {release} --now 2026-12-30 --seeds 1 {plan}");
    incident.verdict(&line)
}

#[test]
#[cfg(feature = "full-tests")]
fn a_partition_that_recovers_is_kept() {
    let incident = Incident::new("seed-1059");
    let stops = "--stop 11 --stop 12 --stop 13";
    for (starts, is_kept) in [
        ("--start 13 --start 11 --start 12", true),
        ("--start 11 --start 12 --start 13", true),
        ("--start 13 --start 11", false),
    ] {
        let verdict = rehearse(&incident, "4.4.0", &format!("{stops} {starts}"));
        let messages = &verdict["messages"];
        assert_eq!(keeps_given_messages(messages), is_kept, "{starts}");
        assert!(!is_kept || verdict["exit_status"] == 0, "{starts}");
    }
}

/// An upper bound on where the records of a fully replicated partition can be: it assumes that a running holder always passes them on.
struct Holders {
    running: BTreeSet<i32>,
    with_records: BTreeSet<i32>,
}

impl Holders {
    fn apply(&mut self, step: &str, broker: i32) {
        if step == "stop" {
            self.running.remove(&broker);
        } else {
            self.running.insert(broker);
        }
        if step == "reformat" {
            self.with_records.remove(&broker);
        }
        if !self.running.is_disjoint(&self.with_records) {
            self.with_records.extend(&self.running);
        }
    }
}

/// Each plan stops all brokers, takes random steps, and in most cases starts all brokers again.
#[test]
fn a_random_plan_keeps_a_partition_only_if_a_running_replica_has_its_records() {
    let incident = Incident::new("seed-1059");
    let count = tier::by_tier(1, 24, tier::overnight(48, 300));
    let (mut kept_count, mut destroyed_count) = (0, 0);
    for seed in 0..count {
        let mut rng = Rng::from_seed(seed);
        let mut holders = Holders {
            running: BROKERS.into(),
            with_records: BROKERS.into(),
        };
        let mut steps = Vec::new();
        let first = rng.below(3) as usize;
        let last_stopped = BROKERS[(first + 2) % 3];
        for index in 0..7 + 3 * usize::from(seed % 4 != 0) {
            let broker = match index {
                3..7 => BROKERS[rng.below(3) as usize],
                _ => BROKERS[(first + index) % 3],
            };
            let step = match (index, holders.running.contains(&broker)) {
                (3..7, _) if rng.below(4) < seed % 3 * 2 => "reformat",
                (0..7, true) => "stop",
                (_, true) => continue,
                (_, false) => "start",
            };
            holders.apply(step, broker);
            steps.push((step, broker));
        }
        let mut words = steps.iter().map(|(step, id)| format!("--{step} {id}"));
        let plan = words.join(" ");
        let messages = &rehearse(&incident, "4.4.0", &plan)["messages"];
        let is_doubt = |replica: &Value| {
            replica["partition"] == "orders-0" && replica["reason"] != "no-clean-shutdown"
        };
        let mentions = |key: &str| list(&messages[key]).iter().any(is_doubt);
        let is_kept = !mentions("losses") && !mentions("unknown");
        let is_served = !holders.running.is_disjoint(&holders.with_records);
        assert!(is_served || !is_kept, "{plan}");
        // Without ELR, the last member of the ISR leads with its empty log, and the others truncate theirs.
        assert!(steps[3] != ("reformat", last_stopped) || !is_kept, "{plan}");
        if steps.iter().all(|(step, _)| *step != "reformat") {
            let are_all_running = holders.running.len() == BROKERS.len();
            assert_eq!(keeps_given_messages(messages), are_all_running, "{plan}");
            assert!(list(&messages["losses"]).is_empty(), "{plan}");
        }
        kept_count += usize::from(is_kept);
        destroyed_count += usize::from(holders.with_records.is_empty());
    }
    assert!(
        tier::IS_DEFAULT || kept_count >= 5 && destroyed_count >= 1,
        "{kept_count} {destroyed_count}"
    );
}

/// Brokers 11 and 12 stay eligible to lead when they stop. Only a bug keeps 11 from being elected after 12 has lost its disk.
#[test]
#[cfg(feature = "full-tests")]
fn an_emptied_elr_is_named_as_the_cause_of_a_loss() {
    let incident = Incident::after(
        "seed-1059",
        "for file in *.properties; do echo min.insync.replicas=2 >> $file; done",
    );
    let plan = "--release-version 4.2 --stop 13 --stop 11 --stop 12 --reformat 12 --start 11";
    for (release, has_bug) in [("4.2.1", true), ("4.3.1", false)] {
        let verdict = rehearse(&incident, release, plan);
        let lost = super::strings_at(&verdict["messages"]["losses"], "partition");
        assert_eq!(lost.contains(&"orders-0"), has_bug, "{release}");
        let names_cause = verdict["problems"]
            .to_string()
            .contains("ELR-CLEARED-BY-ASSIGNMENT: before Kafka 4.3");
        assert_eq!(names_cause, has_bug, "{release}");
    }
}
