//! A cause belongs to the failure above it, and claims only what was tried.

use determinism::Rng;

use crate::common::unwrapped;
use crate::tier::scaled;
use crate::workdir::{STABLE_QUORUM, Workdir, assert_contains, list};

/// The output of `run` for a scenario that must fail. Semicolons separate its lines.
fn failure(lines: &str, options: &str) -> String {
    let dir = Workdir::with_scenario(&format!("{}\n", lines.replace("; ", "\n")));
    dir.expect(&format!("run a.scenario {options}"), 1, &[])
}

/// The text after the label `cause`, up to the next label.
fn cause(output: &str) -> Option<String> {
    let mut lines = output
        .lines()
        .skip_while(|line| !line.starts_with("cause "));
    let first = lines.next()?;
    let rest = lines.take_while(|line| line.starts_with(' '));
    Some(unwrapped(
        &rest.fold(first.to_owned(), |text, line| text + line),
    ))
}

/// Three voters in a random order, and the lines after which the first one leads.
fn quorum(rng: &mut Rng) -> ([u8; 3], String) {
    let mut ids = [1, 2, 3];
    rng.shuffle(&mut ids);
    (
        ids,
        format!("{STABLE_QUORUM}make-leader {}; run until stable", ids[0]),
    )
}

fn line_for(rng: &mut Rng, condition: &str) -> String {
    if rng.chance(1, 2) {
        format!("expect {condition}")
    } else {
        format!("run until {condition} within {}ms", rng.range(1, 900))
    }
}

fn exit_of(node: u8) -> String {
    format!("stop {node}; start {node} on 4.0.2; run 5s; expect exited {node}")
}

#[test]
#[cfg(feature = "full-tests")]
fn no_obstacle_is_blamed_for_a_condition_that_fails_without_it() {
    for seed in 0..scaled(6, 48, 400) {
        let rng = &mut Rng::from_seed(seed);
        let ([up, a, b], start) = quorum(rng);
        let obstacles = [
            format!("stop {a} {b}; run 9s"),
            exit_of(a),
            format!("{}; crash {b}; run 9s", exit_of(a)),
            format!("isolate {up}; crash {a}; run 9s"),
        ];
        // None of these holds in a healthy quorum either.
        let conditions = [
            format!("file {up}:missing-{seed}"),
            format!("no file {a}:meta.properties"),
            format!("no running {up}"),
            format!("exited {up}"),
            format!("scram-user nobody-{seed}"),
            "elections at-most 0".to_owned(),
        ];
        let mut condition = conditions[seed as usize % conditions.len()].clone();
        if rng.chance(1, 2) {
            condition = format!("running {up} and {condition}");
        }
        let obstacle = rng.pick(&obstacles).unwrap();
        let lines = format!("{start}; {obstacle}; {}", line_for(rng, &condition));
        let output = failure(&lines, "");
        assert_eq!(cause(&output), None, "{lines}\n{output}");
        assert!(!output.contains("to fix"), "{lines}\n{output}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn of_several_obstacles_the_one_that_the_condition_needs_is_named() {
    for seed in 0..scaled(4, 24, 200) {
        let rng = &mut Rng::from_seed(seed);
        let ([_, a, b], start) = quorum(rng);
        let verb = rng.pick(&["stop", "crash"]).unwrap();
        let (obstacles, condition, expected) = match seed % 4 {
            0 => (
                format!("{verb} {a} {b}"),
                format!("running {a}"),
                format!("Node {a} is down"),
            ),
            1 => (
                format!("{verb} {a} {b}"),
                "writable".to_owned(),
                "The quorum is lost".to_owned(),
            ),
            2 => (
                format!("{}; {verb} {b}", exit_of(a)),
                format!("running {b}"),
                format!("Node {b} is down"),
            ),
            _ => (
                format!("{}; {verb} {b}", exit_of(a)),
                format!("running {a}"),
                format!("Node {a} exited"),
            ),
        };
        let lines = format!(
            "{start}; {obstacles}; run 9s; {}",
            line_for(rng, &condition)
        );
        assert_contains(&cause(&failure(&lines, "")).expect(&lines), &expected);
    }
}

#[test]
fn a_refused_request_is_not_blamed_on_a_node_that_is_down() {
    // A static quorum refuses every change of its voters.
    let output = failure(
        &format!("{STABLE_QUORUM}stop 3; run until stable; admin add-voter 3"),
        "",
    );
    assert_eq!(cause(&output), None, "{output}");
}

#[test]
fn a_backup_is_advised_before_the_step_that_bars_a_rollback_also_under_a_fault() {
    let (dir, cluster) = super::new_cluster::new_cluster(&[1, 2, 3], &[]);
    let cluster = cluster.replace("4.4.0", "4.3.1");
    let steps = "roll to 4.4.0\nisolate follower\nadmin upgrade-feature metadata.version 4.4\nrun 1s\nheal\n";
    dir.write("a.path", format!("version 2\n{cluster}{steps}"));
    dir.expect(
        "rehearse --path a.path --seeds 1",
        0,
        &["directories before step 4"],
    );
}

#[test]
fn a_workaround_is_not_blamed_for_what_its_trial_has_added() {
    let text = "version 6;controllers 1 2 3;format all;start all;run until stable;admin set-credential alice SCRAM-SHA-256;\
        stop 2;disk 2 full;start 2;run 10s;disk 2 works;run until stable;admin set-credential bob SCRAM-SHA-256;\
        admin delete-credential bob SCRAM-SHA-256;run 1s;restart 3;run until stable;";
    let dir = Workdir::with_scenario(&text.replace(';', "\n"));
    dir.expect("run a.scenario", 1, &["After deleting a SCRAM user"]);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_lost_quorum_is_not_blamed_for_a_request_that_one_node_answers() {
    let start = "version 6; controllers 1 2 3; format all; start 1; run 2s";
    let is_blamed =
        |request| failure(&format!("{start}; {request}; run 1s"), "").contains("quorum is lost");
    assert!(!is_blamed("describe-features 1"));
    assert!(is_blamed("admin set-credential alice SCRAM-SHA-256"));
}

#[test]
#[cfg(feature = "full-tests")]
fn a_rehearsal_names_a_full_disk_and_counts_the_voters() {
    let (dir, cluster) = super::new_cluster::new_cluster(&[1, 2, 3], &[]);
    for (steps, right, wrong) in [
        ("disk 2 full", "no space left", "cannot be used"),
        ("stop 2\nstop 3", "take down fewer voters", "at least three"),
    ] {
        dir.write("a.path", format!("version 2\n{cluster}{steps}\n"));
        let output = unwrapped(&dir.expect("rehearse --path a.path --seeds 1", 1, &[]));
        assert!(
            output.contains(right) && !output.contains(wrong),
            "{output}"
        );
    }
}

#[test]
fn a_trial_of_one_minute_claims_no_more() {
    for seed in 0..scaled(1, 4, 20) {
        // An idle leader appends a record every 500 ms, so each of these offsets is reached, but only after more than a minute.
        let offset = Rng::from_seed(seed).range(160, 240);
        let wait = format!(
            "version 5\ncontrollers 1\nformat 1\nstart 1\nrun until log-end at-least {offset} within"
        );
        Workdir::with_scenario(&format!("{wait} 3min\n")).run_ok("run a.scenario");
        let output = failure(&format!("{wait} 5s"), "");
        assert_contains(
            &output,
            "time It does not hold one minute later either. cluster",
        );
    }
}

#[test]
fn a_dynamic_quorum_cannot_go_back_whatever_the_voters_setting_is() {
    for seed in 0..scaled(2, 12, 60) {
        let rng = &mut Rng::from_seed(seed);
        let from = rng.pick(&["3.9.2", "4.0.2", "4.2.0"]).unwrap();
        let to = rng.pick(&["3.7.2", "3.8.1"]).unwrap();
        let voters = ["", "set controller.quorum.voters 1@controller-1:9093; "][seed as usize % 2];
        let lines = format!(
            "version 5; release {from}; controllers 1; format 1 release-version 3.7 standalone; start 1; run until stable; \
             {voters}restart 1 on {to}; run 5s"
        );
        let output = failure(&lines, "");
        assert_contains(
            &output,
            "a dynamic quorum cannot go back to a release before 3.9",
        );
        assert_contains(&output, "to fix Start the node on 3.9 or later.");
    }
}

#[test]
fn a_release_that_refuses_the_files_of_its_own_tool_does_not_do_so_by_design() {
    // The tool of this rule set writes only the zero checkpoint, which its controller does not read.
    let rules =
        "--rule bootstrap.zero_checkpoint=Discarded --rule bootstrap.missing_file=RefusedAtStart";
    let start = "version 5; controllers 1; format 1; start 1; run 10s";
    for lines in [
        start.to_owned(),
        start.replace("format", "accept permitted-exits; format"),
    ] {
        let output = failure(&lines, rules);
        assert!(!unwrapped(&output).contains("by design"), "{output}");
    }
    let matrix = Workdir::new().json(&format!("matrix --jobs 1 {rules}"));
    let cells = list(&matrix["formatters"]).iter();
    let own = cells.filter(|cell| cell["formatter"] == cell["server"] && cell["server"] != "4.4.0");
    // One cell for each kind of quorum.
    assert_eq!(
        own.map(|cell| &cell["result"]).collect::<Vec<_>>(),
        ["failed", "failed"]
    );
}
