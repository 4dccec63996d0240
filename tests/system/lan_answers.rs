//! Tests that a scenario of version 4, without a special line, answers ordinary questions about time as real servers do.

use determinism::Time;
use engine::playback::Options;
use kraftsim_tests::tier::by_tier;
use rayon::prelude::*;

/// The default fetch timeout, and ample time for one vote. A longer failover has waited for a second vote.
const ONE_VOTE: Time = Time::from_millis(2_250);

/// Runs `lines` on three stable controllers, with the seeds of `--seeds`. Returns the sorted durations of the last line that waits.
fn last_waits(header: &str, lines: &str) -> Vec<Time> {
    last_waits_after_format(&format!("{header}\nformat all"), lines)
}

fn last_waits_after_format(header: &str, lines: &str) -> Vec<Time> {
    let text =
        format!("version 5\ncontrollers 1 2 3\n{header}\nstart all\nrun until stable\n{lines}\n");
    let scenario = scenario::parse(&text).unwrap();
    let waits = (1..=by_tier(20_u64, 100, 400)).into_par_iter().map(|seed| {
        let scenario = scenario.with_schedule(seed);
        let options = Options {
            is_timed: true,
            ..Options::default()
        };
        let result = engine::playback::run(&scenario, &options, &mut |_| Err(String::new()));
        let outcome = result.unwrap();
        assert!(
            outcome.expectations_hold() && outcome.violations.is_empty(),
            "seed {seed}: {:?} {:?}\n{text}",
            outcome.failures,
            outcome.violations
        );
        outcome.measurements.waits.last().unwrap().1.unwrap()
    });
    let mut waits: Vec<Time> = waits.collect();
    waits.sort_unstable();
    waits
}

fn failovers(header: &str) -> Vec<Time> {
    last_waits(
        header,
        "run 3s\ncrash leader\nrun until writable within 20s",
    )
}

fn median(sorted: &[Time]) -> Time {
    sorted[sorted.len() / 2]
}

fn percent_split(failovers: &[Time]) -> usize {
    100 * failovers.iter().filter(|time| **time > ONE_VOTE).count() / failovers.len()
}

/// Real servers split 14 of 14 votes on 3.9.2, and 1 of 14 on 4.4.0. Their medians were 3.25 s and 2.0 s.
#[test]
fn a_failover_usually_splits_the_vote_on_3_9_but_not_on_4_4() {
    let (old, new) = (failovers("release 3.9.2"), failovers("release 4.4.0"));
    assert!(percent_split(&old) > 80, "{old:?}");
    assert!(percent_split(&new) < 50, "{new:?}");
    assert!(median(&old) > median(&new) + Time::from_millis(750));
}

/// The election timeout passes only after a split vote.
#[test]
fn the_usual_failover_of_4_4_does_not_wait_for_the_election_timeout() {
    let times = failovers("release 4.4.0\nset controller.quorum.election.timeout.ms 5000");
    assert!(median(&times) < ONE_VOTE, "{times:?}");
}

/// Real servers held no election after 12 outages of 600 ms, because TCP sends the packets again. They did after both outages of 3 s.
#[test]
fn only_an_outage_that_outlasts_the_fetch_timeout_deposes_the_leader() {
    for (length, result) in [("600ms", "leader-unchanged"), ("3s", "no leader-unchanged")] {
        let outage = format!("run 3s\nmark-leader\nisolate leader\nrun {length}\nheal");
        last_waits(
            "release 4.4.0",
            &format!("{outage}\nrun 8s\nexpect {result}"),
        );
    }
}

/// With 150 ms more for each sync, real servers had an active controller about 5 s after the leader froze.
#[test]
fn a_leader_is_elected_although_every_sync_is_slow() {
    let lines = "disk all slow 150ms\nrun 3s\npause leader\nrun until writable within 60s";
    let times = last_waits("release 4.4.0", lines);
    assert!(
        (ONE_VOTE..Time::from_secs(8)).contains(&median(&times)),
        "{times:?}"
    );
}

/// The voter's timer must expire between two fetches, which it can while it syncs a no-op record. Two of five real voters
/// had succeeded after 150 s.
#[test]
#[cfg(feature = "full-tests")]
fn a_voter_of_3_9_reports_its_new_address_after_minutes() {
    let times = last_waits_after_format(
        "release 3.9.2\nquorum dynamic\nset 1 controller.quorum.election.timeout.ms 200\nformat all initial-controllers",
        "set 3 listeners CONTROLLER://node-3:9193\nrestart 3\nrun until voter 3 port 9193 within 1h",
    );
    let minutes = median(&times).as_millis() / 60_000;
    assert!((1..10).contains(&minutes), "{times:?}");
}
