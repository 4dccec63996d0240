//! Law 3: a requirement is checked after every event.
//!
//! Each case takes some nodes out of service, and brings them back inside the same step or before they are missed. How many they are
//! decides what must hold.

use determinism::Rng;
use itertools::Itertools as _;
use kraftsim::Release;
use kraftsim::rehearsal::{Request, Requirement, rehearse};

use super::new_cluster::new_cluster;
use crate::tier::{by_tier, scaled};
use crate::workdir::{Workdir, has_kind};

const VOTERS: [i32; 3] = [1, 2, 3];
const BROKERS: [i32; 3] = [11, 12, 13];
/// With `min.insync.replicas=2`, the topic needs two of its brokers, as the quorum needs two of its voters.
const TOPIC: &str = "admin create-topic orders partitions 1 replication-factor 3";

/// The ways to take nodes out of service, as the lines of a path.
const FAULTS: [&str; 4] = [
    "pause NODES for TIME",
    "isolate EACH; run TIME; heal",
    "pause NODES; run TIME; resume NODES",
    "disk NODES slow 5s; run TIME; disk NODES works",
];

/// The steps of a fault on `count` of the nodes. It is too short for a timeout to reveal it.
fn fault(rng: &mut Rng, way: &str, mut nodes: [i32; 3], count: usize) -> Vec<String> {
    rng.shuffle(&mut nodes);
    let time = format!("{}ms", rng.range(50, 900));
    let lines = way.replace("NODES", &nodes[..count].iter().join(" "));
    let lines = lines.replace("EACH", &nodes[..count].iter().join("; isolate "));
    let lines = lines.replace("TIME", &time);
    lines.split("; ").map(str::to_owned).collect()
}

/// Checks the status by one of three routes: a line of the path, an option, or the library.
fn check(route: usize, brokers: &[i32], steps: &[String], wanted: Requirement, is_met: bool) {
    let ((dir, cluster), name) = (new_cluster(&VOTERS, brokers), wanted.name());
    let path = format!("version 2\n{cluster}seeds 1\n{}\n", steps.join("\n"));
    let status = match route % 3 {
        0 => status_of(&dir, &format!("{path}require {name}\n"), ""),
        1 => status_of(&dir, &path, &format!("--require {name}")),
        _ => {
            let mut request = Request::new(Release::V4_4_0).new_cluster().seeds(1);
            for id in VOTERS.iter().chain(brokers) {
                request = request.config(dir.join(&format!("{id}.properties")));
            }
            let request = steps.iter().fold(request, |request, it| request.step(it));
            let report = rehearse(&request.require(wanted)).unwrap();
            i32::from(report.verdict().exit_status())
        }
    };
    assert_eq!(status, i32::from(!is_met), "{name}, route {route}: {path}");
}

fn status_of(dir: &Workdir, path: &str, options: &str) -> i32 {
    dir.write("a.path", path);
    dir.status(&format!("rehearse --path a.path --jobs 1 {options}"))
}

#[test]
fn the_quorum_is_required_at_every_moment() {
    for case in 0..scaled(8, 48, 480) {
        let mut rng = Rng::from_seed(case as u64);
        let count = if case % 8 < 4 { 2 + rng.below(2) } else { 1 };
        // A step fails anyway if one disk is too slow to follow, so the control has a faster one.
        let way = FAULTS[case % 4].replace("5s", if count == 1 { "20ms" } else { "5s" });
        let steps = fault(&mut rng, &way, VOTERS, count as usize);
        let wanted = [Requirement::Quorum, Requirement::Passed][rng.below(2) as usize];
        check(case, &[], &steps, wanted, count == 1);
    }
}

#[test]
fn partitions_are_required_at_every_moment() {
    for case in 0..scaled(4, 36, 360) {
        let mut rng = Rng::from_seed(case as u64);
        let count = if case % 6 < 3 { 2 + rng.below(2) } else { 1 };
        let mut steps = fault(&mut rng, FAULTS[case % 3], BROKERS, count as usize);
        steps.insert(0, TOPIC.to_owned());
        let route = case + case / 6;
        check(route, &BROKERS, &steps, Requirement::Available, count == 1);
    }
}

#[test]
fn a_fault_that_the_next_step_ends_takes_time() {
    for case in 0..by_tier(1, 6, 12) {
        let way = ["isolate EACH; heal", "pause NODES; resume NODES"][case % 2];
        let steps = fault(&mut Rng::from_seed(case as u64), way, VOTERS, 2);
        check(case, &[], &steps, Requirement::Quorum, false);
    }
}

#[test]
fn a_node_that_stays_paused_or_cut_off_counts_as_down() {
    for case in 0..by_tier(2, 8, 16) {
        let way = [
            "isolate NODES",
            "pause NODES",
            "isolate NODES; run TIME",
            "pause NODES; run TIME",
        ][case % 4];
        let steps = fault(&mut Rng::from_seed(case as u64), way, VOTERS, 1);
        check(case, &[], &steps, Requirement::Healthy, false);
    }
}

#[test]
fn a_fault_that_changes_nothing_fails_unless_it_is_a_control() {
    for (steps, is_met) in [
        ("isolate all; run 1s; heal", false),
        ("cut 1 2; cut 1 2; run 100ms; heal", false),
        ("pause 2; pause 2; resume 2", false),
        ("loss 0% 1 2; run 100ms; heal", true),
    ] {
        let steps = steps.split("; ").map(str::to_owned).collect_vec();
        check(0, &[], &steps, Requirement::Healthy, is_met);
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_pause_with_a_length_lasts_into_the_next_steps() {
    for case in 0..scaled(1, 8, 48) {
        let rng = &mut Rng::from_seed(case as u64);
        let mut nodes = VOTERS;
        rng.shuffle(&mut nodes);
        let ([first, second, _], length) = (nodes, rng.range(20, 40));
        let mut steps = vec![format!("pause {first} for {length}s")];
        let is_over = case % 2 == 1;
        steps.extend(is_over.then(|| format!("run {length}s")));
        steps.push(match case / 2 % 2 {
            0 => format!("pause {second} for 1s"),
            _ => format!("restart {second}"),
        });
        check(case, &[], &steps, Requirement::Quorum, is_over);
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_step_that_cannot_stop_a_paused_node_fails_for_that_reason() {
    let (dir, cluster) = new_cluster(&VOTERS, &[]);
    let moved = dir.read("2.properties").replace("=data", "=elsewhere");
    dir.write("moved.properties", moved);
    for step in [
        "restart 2",
        "restart 1 2",
        "restart all",
        "roll",
        "stop 2",
        "then-config 2=moved.properties\nrestart 2",
    ] {
        let path = format!("version 2\n{cluster}pause 2\n{step}\nresume 2\n");
        dir.write("a.path", path);
        let line = "rehearse --path a.path --seeds 1 --json";
        let document = dir.expect(line, 1, &["node 2 is paused, and does not stop"]);
        assert!(!document.contains("\"violation\""), "{step}: {document}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_restart_of_most_voters_is_an_outage_inside_one_step() {
    let steps = ["restart 2 3".to_owned()];
    check(0, &[], &steps, Requirement::Healthy, true);
    check(0, &[], &steps, Requirement::Quorum, false);
}

#[test]
fn a_failover_and_a_fault_of_length_zero_do_not_count() {
    use Requirement::{Active, Quorum};
    for (steps, wanted, is_met) in [
        ("pause leader for 8s", Quorum, true),
        ("pause 1 2 3 for 0s", Quorum, true),
        ("pause followers controller for 5s", Quorum, true),
        ("pause leader controller for 5s", Quorum, false),
        ("pause 1 2 3 for 5s", Active, true),
        ("pause 1 2 3; run 5s; resume 1 2 3", Active, false),
    ] {
        let steps = steps.split("; ").map(str::to_owned).collect_vec();
        check(0, &[], &steps, wanted, is_met);
    }
}

#[test]
fn an_outage_inside_a_step_is_a_warning_unless_it_is_forbidden() {
    let (dir, cluster) = new_cluster(&VOTERS, &[]);
    let path = format!("version 2\n{cluster}pause 1 2 3 for 20s\n");
    dir.write("a.path", path);
    let verdict = dir.verdict("rehearse --path a.path --seeds 1");
    assert_eq!(verdict["exit_status"], 0);
    assert!(has_kind(&verdict["problems"], "quorum-unavailable"));
    // Accepting the warning does not meet the requirement.
    let strict = "rehearse --path a.path --seeds 1 --accept quorum-unavailable --require quorum";
    dir.expect(strict, 1, &["--require quorum is not met"]);
}
