//! Tests that sharing parsed input files between runs and nodes lowers the cost of a rehearsal (a simulated restart or
//! upgrade on existing directories), and does not change its results.

mod history;

use std::collections::BTreeSet;

use determinism::Rng;
use engine::observer::LogBatches;
use history::{History, PARTITION_DIR, isr_change};
use records::NodeId;
use rehearse::diagnose::{NodeFacts, majority_end};
use rehearse::{
    NodeChanges, Plan, PlannedNode, Rehearsal, RollbackCheck, StartEvent, StartOrder, Step,
    rehearse,
};
use releases::Release;
use scenario::action::UpgradeType;
use world::SimDisk;

fn roll_plan(nodes: impl Into<Vec<PlannedNode>>) -> Plan {
    let releases = (1..=3).map(|id| (NodeId(id), Release::V4_4_0)).collect();
    let mut plan = Plan::new(nodes.into());
    plan.steps = vec![Step::Roll(
        NodeChanges {
            releases,
            ..NodeChanges::default()
        },
        None,
    )];
    plan
}

fn voters_with(history: &History) -> [PlannedNode; 3] {
    [1, 2, 3].map(|id| history.node(id, &[0], None))
}

/// Formats a rehearsal for comparison. File contents are replaced by their checksums.
fn describe(mut rehearsal: Rehearsal) -> String {
    // The performed and skipped checks and the repeats of a violation differ, because shared batches are not replayed one by one.
    let checks = std::mem::take(&mut rehearsal.check_summary);
    let (violations, exits) = (checks.violations(), &checks.process_exits);
    let nodes = rehearsal
        .phases
        .iter_mut()
        .flat_map(|phase| phase.nodes.values_mut());
    let files = nodes.flat_map(|node| std::mem::take(&mut node.disk).files_below("/data"));
    let files: Vec<_> = files
        .map(|(name, content)| (name, crc32c::crc32c(&content)))
        .collect();
    format!("{rehearsal:#?} {violations:#?} {exits:#?} {files:#?}")
}

/// Asserts that results are equal without sharing, with sharing between runs, and with sharing between runs and nodes. Checks two
/// seeds, and returns the rehearsal of the second.
fn assert_sharing_is_neutral(case: &str, plan: &Plan) -> Rehearsal {
    let (mut unshared, mut deduplicated) = (plan.clone(), plan.clone());
    for node in &mut unshared.nodes {
        node.disk = node.disk.without_sharing();
    }
    SimDisk::share_files(deduplicated.nodes.iter_mut().map(|node| &mut node.disk));
    let [_, last] = [1, 2].map(|seed| {
        let run = |plan: &Plan| {
            rehearse(&Plan {
                seed,
                ..plan.clone()
            })
        };
        let expected = run(&unshared);
        let text = describe(expected.clone());
        for shared in [plan, &deduplicated] {
            let actual = describe(run(shared));
            assert_eq!(actual.lines().count(), text.lines().count());
            for (actual, expected) in actual.lines().zip(text.lines()) {
                assert_eq!(actual, expected, "{case}, seed {seed}");
            }
        }
        expected
    });
    last
}

/// Leaves out BRK-3, because a `History` puts brokers into the ISR that it has not registered.
fn violation_ids(rehearsal: &Rehearsal) -> Vec<&'static str> {
    rehearsal
        .violations
        .iter()
        .map(|violation| violation.id)
        .filter(|id| *id != "BRK-3")
        .collect()
}

/// A node whose log may be behind, diverged, invalid or empty, with random segments, and possibly a damaged file.
fn random_node(id: i32, mut history: History, rng: &mut Rng) -> PlannedNode {
    let mut below = |end: usize| rng.below(end as u64) as usize;
    if below(2) == 0 {
        history.batches.truncate(history.batches.len() - below(900));
    }
    match below(12) {
        0 => return history.node(id, &[], None),
        1 => {
            _ = history
                .create_topic(10 + id as u8)
                .append_filler(below(300));
        }
        2 | 3 => {
            history.epoch += id;
            history
                .create_topic(20 + id as u8)
                .append_filler(below(1500));
        }
        4 => {
            _ = history
                .append(&[isr_change(0, 77, vec![11])])
                .append_filler(5);
        }
        5 => _ = history.abort_transaction().append_filler(below(3)),
        _ => {}
    }
    let first_batch = below(2) * below(500);
    let segment_starts = [first_batch, first_batch + 1 + below(1500)];
    let checkpoint = (first_batch > 0 || below(2) == 0).then(|| 600 + below(1400));
    let mut node = history.node(id, &segment_starts[..=below(2)], checkpoint);
    let files = node.disk.files_below(PARTITION_DIR);
    let (name, content) = &files[below(files.len())];
    let (mut content, position) = (content.to_vec(), below(content.len()));
    match below(8) {
        0 => content.truncate(position),
        1 | 2 => content[position] ^= 1 << below(8),
        _ => return node,
    }
    node.disk
        .put(&format!("{PARTITION_DIR}/{name}"), content.into());
    node
}

#[test]
fn damaged_and_diverged_logs_give_equal_results() {
    let history = History::new(1000);
    let mut outcomes = BTreeSet::new();
    // In case 97, one log starts after the offset at which the other two logs diverge.
    for case in (0..24).chain([97]) {
        let mut rng = Rng::from_seed(case);
        let mut plan = roll_plan([1, 2, 3].map(|id| random_node(id, history.clone(), &mut rng)));
        match case % 4 {
            0 => plan.steps.insert(0, Step::Reformat(NodeId(2))),
            1 => plan.rollback_check = RollbackCheck::Tried,
            _ => {}
        }
        let rehearsal = assert_sharing_is_neutral(&format!("case {case}"), &plan);
        let first = &rehearsal.phases[0];
        outcomes.extend(violation_ids(&rehearsal));
        let always_has_leader = rehearsal.phases.iter().all(|phase| phase.leader.is_some());
        // `refusal` is the error with which a process exited.
        let has_exit = first.nodes.values().any(|node| node.refusal.is_some());
        let has_loss = !first.losses.is_empty();
        outcomes.extend(always_has_leader.then_some("upgraded"));
        outcomes.extend(has_exit.then_some("exit"));
        outcomes.insert(if has_loss { "loss" } else { "no loss" });
    }
    assert!(
        outcomes.is_superset(&["LOG-1", "LOG-2", "exit", "loss", "no loss", "upgraded"].into()),
        "{outcomes:?}"
    );
}

#[test]
fn mutants_are_found_after_a_correct_run_on_the_same_files() {
    let mut plan = roll_plan(voters_with(&History::new(1000)));
    let healthy = assert_sharing_is_neutral("healthy", &plan);
    assert_eq!(violation_ids(&healthy), [""; 0]);
    assert!(healthy.phases[1].leader.is_some());
    for (mutant, invariant) in [
        ("MUTANT-LOADER-SKIPS-A-RECORD", "SNAP-3"),
        ("MUTANT-OLD-REGISTRATION-STAYS", "BOOT-2"),
    ] {
        plan.bug_overrides.with = vec![mutant.to_owned()];
        assert!(
            violation_ids(&assert_sharing_is_neutral(mutant, &plan)).contains(&invariant),
            "{mutant}"
        );
    }
}

#[test]
fn one_diverged_batch_deep_in_a_log_is_detected() {
    let history_with = |record| {
        History::new(500)
            .append(&[record])
            .append_filler(1500)
            .clone()
    };
    let mut nodes = voters_with(&history_with(isr_change(0, 1, vec![11])));
    nodes[2] = history_with(isr_change(0, 2, vec![11])).node(3, &[0], None);
    let violations = violation_ids(&assert_sharing_is_neutral(
        "another batch",
        &roll_plan(nodes),
    ));
    assert!(
        violations.contains(&"LOG-1") && violations.contains(&"LOG-2"),
        "{violations:?}"
    );

    let too_new_plan = roll_plan(voters_with(&history_with(isr_change(2, 1, vec![11]))));
    assert_eq!(
        violation_ids(&assert_sharing_is_neutral("record version", &too_new_plan)),
        ["FEAT-2"]
    );
}

#[test]
fn a_lost_offset_range_excludes_surrounding_no_op_records() {
    let mut history = History::new(500);
    let (mut nodes, common_end) = (voters_with(&history), history.end_offset());
    nodes[2] = history
        .append_filler(50)
        .create_topic(9)
        .append_filler(50)
        .node(3, &[0], None);
    assert_eq!(
        majority_end(&nodes.each_ref().map(NodeFacts::of_planned)),
        common_end
    );
    let epochs = LogBatches::read(&nodes[2].disk, PARTITION_DIR).epochs();
    assert_eq!(
        epochs,
        [(1, 0..506), (2, 506..1011), (3, 1011..common_end + 105)]
    );

    let mut plan = Plan::new(nodes.into());
    plan.order = StartOrder::Given(vec![
        StartEvent::Start(NodeId(1)),
        StartEvent::Start(NodeId(2)),
        StartEvent::Wait(determinism::Time::from_secs(8)),
        StartEvent::Start(NodeId(3)),
    ]);
    let losses = &assert_sharing_is_neutral("late start", &plan).phases[0].losses;
    let offsets: Vec<_> = losses.iter().map(|loss| loss.offsets).collect();
    assert_eq!(offsets, [(common_end + 50, common_end + 54)]);
}

#[test]
fn a_file_that_changes_after_a_run_is_read_again() {
    let mut history = History::new(500);
    let mut plan = Plan::new(voters_with(&history).into());
    assert_eq!(rehearse(&plan).phases[0].losses, []);
    // The new topic comes after the corrupt bytes, so node 3 loses it. Reporting that loss requires reading the changed file.
    let extended_files = history
        .create_topic(9)
        .node(3, &[0], None)
        .disk
        .files_below(PARTITION_DIR);
    let (name, mut content) = (&extended_files[0].0, extended_files[0].1.to_vec());
    content[80_000..80_100].fill(0xff);
    plan.nodes[2]
        .disk
        .put(&format!("{PARTITION_DIR}/{name}"), content.into());
    assert_ne!(
        assert_sharing_is_neutral("changed file", &plan).phases[0].losses,
        []
    );
}

#[test]
fn allocations_of_a_second_run_do_not_grow_with_the_log() {
    let allocated_bytes = |filler_count: usize, copy_disk: fn(&SimDisk) -> SimDisk| {
        let history = History::new(filler_count);
        let mut plan =
            roll_plan([1, 2, 3].map(|id| history.node(id, &[0], Some(3 * filler_count - 200))));
        for node in &mut plan.nodes {
            node.disk = copy_disk(&node.disk);
        }
        rehearse(&plan);
        allocation_counter::measure(|| drop(rehearse(&plan))).bytes_total
    };
    let short = allocated_bytes(1000, SimDisk::clone);
    let long = allocated_bytes(10_000, SimDisk::clone);
    assert!(long < short + short / 4, "{short} and {long} bytes");
    assert!(allocated_bytes(10_000, SimDisk::without_sharing) > 4 * short);
}

#[test]
fn a_feature_upgrade_restarts_the_brokers_of_small_and_large_clusters() {
    for partitions in [500, 5_001] {
        let mut history = History::new(0);
        let mut plan = roll_plan(voters_with(
            history
                .register_broker()
                .create_topic_with_partitions(9, partitions),
        ));
        plan.steps.push(Step::UpdateFeature {
            feature: "metadata.version".to_owned(),
            level: 25,
            change: UpgradeType::Upgrade,
        });
        let rehearsal = rehearse(&plan);
        assert_eq!(violation_ids(&rehearsal), [""; 0]);
        let last = &rehearsal.phases[2];
        assert_eq!(last.facts.as_ref().unwrap().metadata_version, Some(25));
        let log = LogBatches::read(&last.nodes[&NodeId(1)].disk, PARTITION_DIR);
        assert!(log.last().unwrap().next_offset() - history.end_offset() > i64::from(partitions));
        assert!(rehearsal.written_records > u64::from(partitions.unsigned_abs()));
        let brokers = &last.audit.brokers;
        assert!(brokers.not_serving.is_empty() && brokers.implied_roll.is_some());
    }
}
