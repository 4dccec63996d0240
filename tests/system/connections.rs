//! The environment `lan` as a scenario sees it: connections, zones, packet loss, starts, syncs, and the availability that results.

use kraftsim_tests::cli::CliOutput;

use crate::support::{assert_bad_input, run_scenario};

const QUORUM: &str = "controllers 1 2 3";
const ONE_BROKER: &str = "controllers 1\nbrokers 11";

/// A scenario whose cluster is stable before `lines`.
fn stable(declarations: &str, lines: &str) -> String {
    format!("version 5\n{declarations}\nformat all\nstart all\nrun until stable\n{lines}\n")
}

fn run(declarations: &str, lines: &str) -> CliOutput {
    run_scenario(&stable(declarations, lines), &[])
}

/// The milliseconds of the traced events whose line has this text.
fn times_of(declarations: &str, lines: &str, text: &str) -> Vec<u64> {
    let output = run_scenario(&stable(declarations, lines), &["--trace=messages"]);
    let time = |line: &str| {
        let seconds = line.split_whitespace().next()?.strip_suffix('s')?;
        Some(seconds.replace('.', "").parse::<u64>().ok()? / 1000)
    };
    let lines = output.out.lines().filter(|line| line.contains(text));
    lines.filter_map(time).collect()
}

fn gaps(times: &[u64]) -> Vec<u64> {
    times.windows(2).map(|pair| pair[1] - pair[0]).collect()
}

#[test]
fn a_node_that_receives_nothing_soon_delivers_nothing() {
    run(ONE_BROKER, "cut 1 to 11\nrun 20s\nexpect fenced 11").assert_code(0);
    let deaf = "make-leader 1\nrun until stable\ncut 1 to 3\ncut 2 to 3\nrun 20s\nrun until writable within 20s\n\
        mark-leader\nrun 40s\nexpect leader-unchanged";
    run(&format!("release 3.9.2\n{QUORUM}"), deaf).assert_code(0);
    run(&format!("environment ideal\nrelease 3.9.2\n{QUORUM}"), deaf).assert_code(1);
}

#[test]
fn a_single_segment_is_sent_again_as_linux_does() {
    let lost = times_of(
        ONE_BROKER,
        "cut 11 to 1\nrun 4s",
        "controller-request to 1 is lost",
    );
    let tenths: Vec<u64> = gaps(&lost).iter().map(|gap| gap / 100).collect();
    assert_eq!(tenths[..4], [2, 2, 4, 8]);
}

#[test]
fn a_request_still_arrives_after_its_timeout() {
    let lines = "cut 1 11\nrun 7s\nheal\nrun 10s";
    let lost = times_of(ONE_BROKER, lines, "11's controller-request to 1 is lost");
    let received = times_of(ONE_BROKER, lines, "receives controller-request from 11");
    // The heartbeat has timed out after 2 s. The kernel sends it for the seventh time after 6.66 s.
    let ages: Vec<u64> = received
        .iter()
        .map(|at| at.saturating_sub(lost[0]) / 100)
        .collect();
    assert!(ages.contains(&66), "{ages:?}");
}

#[test]
fn the_reconnect_backoff_keeps_its_maximum() {
    let lines = "make-leader 1\nrun until stable\ncrash 2 3\nrun 30s";
    let refused = times_of(QUORUM, lines, "node 1's connection to 2 is refused");
    let gaps = gaps(&refused[refused.len() - 30..]);
    assert!(gaps.iter().all(|gap| (400..=530).contains(gap)), "{gaps:?}");
}

#[test]
fn a_broker_waits_for_a_frozen_controller_until_its_socket_timeout() {
    let lines = "admin create-topic orders partitions 1\nrun until stable\nstop 12\nstart 12\nrun until in-isr 12 within 20s\n\
        stop 12\nrun 1s\npause leader\nrun 15s\nstart 12\nrun until unfenced 12 within 20s";
    let cluster = format!("{QUORUM}\nbrokers 11 12\nset default.replication.factor 2");
    let slow = "run 25s\nexpect no in-isr 12\nrun until in-isr 12 within 10s";
    run(&cluster, &format!("{lines}\n{slow}")).assert_code(0);
    let impatient = format!("{cluster}\nset controller.socket.timeout.ms 1000");
    run(
        &impatient,
        &format!("{lines}\nrun until in-isr 12 within 3s"),
    )
    .assert_code(0);
}

#[test]
fn only_heavy_packet_loss_deposes_the_leader() {
    let lines = |loss| format!("mark-leader\nloss {loss}\nrun 12s\nexpect leader-unchanged");
    run(QUORUM, &lines("2%")).assert_code(0);
    run(QUORUM, &lines("90% leader followers")).assert_out(1, "leader-unchanged");
    assert_bad_input(&run(QUORUM, &lines("101%")), "a share above 100 %");
}

#[test]
fn a_zone_is_a_group_of_nodes_with_a_latency() {
    let zones = format!("{QUORUM}\nzone a 1\nzone b 2 3\nlatency a b 100ms");
    let write = |leader, limit| {
        let lines = format!(
            "make-leader {leader}\nrun until stable\nset-credential alice SCRAM-SHA-256\nrun until requests-completed within {limit}"
        );
        run(&zones, &lines)
    };
    write(2, "100ms").assert_code(0);
    write(1, "200ms").assert_code(1);
    write(1, "500ms").assert_code(0);
    run(&zones, "crash zone b\nexpect down 2 3 and running zone a").assert_code(0);
    run(&zones, "crash zone c").assert_err(2, "there is no zone c");
    run(&zones, "crash 2\nexpect no down zone b").assert_err(2, "any of");
}

#[test]
#[cfg(feature = "full-tests")]
fn a_start_takes_its_time_and_built_in_waits_allow_for_it() {
    let slow = format!("start-time 20s..90s\n{QUORUM}");
    let waits = |lines: &str| {
        run_scenario(&stable(&slow, lines), &["--json"]).json()["scenarios"][0]["simulated_us"]
            .as_u64()
            .unwrap()
    };
    let roll = waits("roll all") - waits("");
    assert!((60_000_000..280_000_000).contains(&roll), "{roll}");
    run(&slow, "roll all\nrun until stable").assert_code(0);
    let refused = times_of(&slow, "restart leader\nrun 10s", "is refused");
    assert!(!refused.is_empty());
    // A crash meets a restart.
    run(
        &slow,
        "restart 1\ncrash 2\nrun 15s\nexpect no writable\nrun until stable",
    )
    .assert_code(0);
}

#[test]
fn a_process_that_is_starting_does_not_lead() {
    run(
        QUORUM,
        "crash all\nstart all\nrun 1s\nexpect no leader\nrun until stable",
    )
    .assert_code(0);
}

#[test]
#[cfg(feature = "full-tests")]
fn searches_allow_for_a_long_start() {
    let folder = crate::support::Workdir::new();
    let text = "version 5\nstart-time 70s..70s\ncontrollers 1\nformat all\nstart all\n";
    folder.write("a", text);
    folder.write(
        "b",
        format!("{text}run until stable\nadmin set-credential alice SCRAM-SHA-256\n"),
    );
    folder.run("exhaust @a --drops 0").assert_code(0);
    folder
        .run("sweep @b --only crashes --from-line 7")
        .assert_code(0);
}

#[test]
fn a_start_that_is_under_way_ends_before_the_verdict() {
    run(QUORUM, "restart 3 on 4.0.2\nrun 1s").assert_out(1, "unexpected exit of node 3");
    run(QUORUM, "restart 3\nrun 1s").assert_out(0, "passed");
}

#[test]
fn a_power_loss_during_a_sync_loses_only_the_write_of_a_sole_voter() {
    let lines = "run 10s\nadmin set-credential alice SCRAM-SHA-256\nlose-unsynced all\nstart all\nrun until stable\nexpect scram-user alice";
    let slow = "environment lan sync 100ms..100ms\nset metadata.max.idle.interval.ms 0";
    let declared = |nodes: &str| slow.replace("\nset", &format!("\n{nodes}\nset"));
    run(&declared("controllers 1"), lines).assert_out(1, "COMMIT-BEFORE-SYNC");
    run(
        &declared("controllers 1\nwithout COMMIT-BEFORE-SYNC"),
        lines,
    )
    .assert_code(0);
    run(&declared(QUORUM), lines).assert_code(0);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_power_loss_at_the_sync_of_a_sole_voter_hits_the_same_bug() {
    let lines = "run 40s\nlose-unsynced 1 at sync of *.log\ntry admin create-topic t\nrun 2s\nstart 1\nrun 10s";
    let run = |more| run(&format!("environment ideal\n{ONE_BROKER}\n{more}"), lines);
    run("").assert_out(1, "--accept COMMIT-BEFORE-SYNC");
    run("accept COMMIT-BEFORE-SYNC").assert_code(0);
    run("without COMMIT-BEFORE-SYNC").assert_code(0);
}

#[test]
#[cfg(feature = "full-tests")]
fn the_first_flush_of_hundreds_of_segments_causes_no_storm_of_elections() {
    let slow = "release 3.9.2\nenvironment lan sync 20ms..25ms";
    let small = "set metadata.log.segment.ms 100\nset metadata.max.idle.interval.ms 200";
    let lines = "run 50s\nrestart all\nrun 60s\nexpect elections at-least 6";
    let text = stable(&format!("{slow}\n{QUORUM}\n{small}"), lines);
    run_scenario(&text, &["--seed", "4"]).assert_code(0);
}

#[test]
fn a_restart_of_all_nodes_kills_no_broker() {
    let lines = "admin create-topic orders partitions 6 replication-factor 3\nrun until stable\nrestart all\nrun until stable";
    let text = stable(&format!("release 3.9.2\n{QUORUM}\nbrokers 11 12 13"), lines);
    let output = run_scenario(&text, &["--transcript", "--deny-warnings"]);
    output.assert_code(0);
    assert_eq!(output.out.matches("exits: stopped").count(), 6);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_storm_of_elections_fails_and_names_its_setting() {
    let storm = |release, fault| {
        let text = format!(
            "version 5\nrelease {release}\n{QUORUM}\nset controller.quorum.fetch.timeout.ms 500\nformat all\nstart all\n{fault}\nrun 20s\n"
        );
        run_scenario(&text, &[])
    };
    let output = storm("3.9.2", "");
    output.assert_out(1, "LIVE-6");
    output.assert_out(1, "controller.quorum.fetch.timeout.ms is 500");
    storm("3.9.2", "loss 1%").assert_out(1, "LIVE-6");
    let never_won = format!(
        "version 5\n{QUORUM}\nset controller.quorum.election.timeout.ms 1\nformat all\nstart all\nrun 6s\n"
    );
    run_scenario(&never_won, &[]).assert_out(1, "election.timeout.ms is at most 1");
    storm("4.4.0", "run until stable").assert_code(0);
}

#[test]
fn a_scenario_can_bound_its_outage_and_its_elections() {
    let after_pause = |bound| {
        run(
            QUORUM,
            &format!("mark-leader\npause leader\nrun 10s\nexpect {bound}"),
        )
    };
    after_pause("outage at-least 1s and outage at-most 5s and elections at-least 1").assert_code(0);
    after_pause("outage at-most 1s").assert_code(1);
    after_pause("elections 0").assert_code(1);
    run(
        QUORUM,
        "mark-leader\nrun 10s\nexpect outage at-most 0s and elections 0",
    )
    .assert_code(0);
    let json = run_scenario(&stable(QUORUM, "pause leader\nrun 10s"), &["--json"]).json();
    let outage = json["scenarios"][0]["longest_outage_us"].as_u64().unwrap();
    assert!((1_000_000..5_000_000).contains(&outage), "{outage}");
}

#[test]
fn migrate_renews_the_transcript_of_an_earlier_lan() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("old.scenario").display().to_string();
    let text = "version 4\ncontrollers 1\nformat all\nstart all\n| node 1 leads epoch 7\nrun until active within 1s\n";
    std::fs::write(&file, text).unwrap();
    let cli = |command: &str| kraftsim_tests::cli::run_cli(&[command, &file]);
    cli("run").assert_out(1, "kraftsim migrate");
    cli("migrate").assert_code(0);
    assert!(
        std::fs::read_to_string(&file)
            .unwrap()
            .contains("start-time 0s")
    );
    cli("run").assert_code(0);
}
