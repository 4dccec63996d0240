//! Each strict property and each wait of the random runs fails with a bug, and holds in the same seed without it.

use kraftsim_tests::bug_search::{Bug, Hit};
use kraftsim_tests::cli::ask;
use releases::Release;
use simulator::invariants::Symptom;
use simulator::scenario::parse;
use simulator::scenario::run::{Options, run};

#[test]
fn each_check_can_fail() {
    for (invariant, id, profile, seed) in [
        ("DUR-3", "MISSING-EPOCHS", "storage", 114),
        ("EXIT-1", "KAFKA-16541", "bootstrap", 39),
        ("EXIT-2", "KAFKA-17304", "admin", 5),
        ("LIVE-3", "KAFKA-20247", "quorum", 26),
        ("LIVE-4", "KAFKA-14145", "setup", 14),
        ("SNAP-5", "KAFKA-15076", "admin", 1),
        ("SNAP-5", "KAFKA-15078", "admin", 5),
        ("SNAP-6", "KAFKA-14300", "storage", 61),
        ("TOOL-2", "KAFKA-17636", "setup", 42),
        ("TOOL-2", "KAFKA-17868", "setup", 9),
    ] {
        let hit = Hit {
            profile: profile.to_owned(),
            seed,
            invariants: Vec::new(),
            millis: 0,
        };
        let bug = Bug {
            id,
            release: Release::V4_4_0,
        };
        assert!(
            bug.violated_by(&hit).contains(&invariant.to_owned()),
            "{invariant}, {id}"
        );
        assert_eq!(
            bug.run(profile, seed, None).violations,
            [],
            "{invariant}, {id}"
        );
    }
}

fn violations(text: &str) -> Vec<(&'static str, Symptom)> {
    let scenario = parse(text).expect("it is a scenario");
    let outcome = run(&scenario, &Options::default(), &mut |_| Err(String::new()));
    let violations = outcome.expect("it runs").violations;
    violations
        .iter()
        .map(|one| (one.id, one.breach.symptom()))
        .collect()
}

#[test]
fn a_log_that_is_not_cleaned_is_reported() {
    let scenario = |fault: &str| {
        format!(
            "controllers 1 2 3\nstrict\nset metadata.log.max.record.bytes.between.snapshots 1000\nset metadata.max.retention.bytes 2000\n\
             set metadata.log.segment.ms 3000\nformat all\nstart all\nrun 5s\n{fault}\nrun 170s\n"
        )
    };
    assert_eq!(violations(&scenario("")), []);
    assert!(
        violations(&scenario("clock followers back 1h"))
            .contains(&("SNAP-6", Symptom::CleaningOverdue))
    );
}

/// Otherwise `shrink` turns every stall into one without a start, or without a write.
#[test]
fn a_stall_is_told_from_a_wait_that_cannot_end() {
    for (fault, offset, symptom) in [
        ("isolate leader", 1, Symptom::NodeBehind),
        ("crash 3", 1, Symptom::NodeStopped),
        ("", 1_000, Symptom::NoProgress),
    ] {
        let text = format!(
            "controllers 1 2 3\nformat all\nstart all\nrun 5s\n{fault}\nrun 5s\n\
             run until caught-up all and committed at-least {offset} on all within 5s else LIVE-3\n"
        );
        assert_eq!(violations(&text), [("LIVE-3", symptom)], "{fault}");
    }
}

/// Each of these seeds shows correct behaviour, or a known bug, in a rare situation.
#[test]
fn rare_situations_are_no_new_failures() {
    for (profile, seed, situation) in [
        (
            "admin",
            10_164,
            "a controller is unregistered before the response to its registration",
        ),
        (
            "admin",
            26_921,
            "a controller renounces after its own abort",
        ),
        (
            "brokers",
            105_201,
            "two processes of a broker register at a paused controller",
        ),
        ("admin", 109_900, "a refused update names kraft.version"),
        (
            "snapshot",
            112_167,
            "a leader is paused before its activation",
        ),
        ("calm", 127_484, "the loser of an election restarts"),
        (
            "admin",
            136_589,
            "the records of an activation are never appended",
        ),
        (
            "admin",
            146_558,
            "a leader counts fetches from before its pause",
        ),
        ("admin", 158_185, "a deposed controller refuses a request"),
        (
            "membership",
            158_405,
            "the power fails before a voter set is synced",
        ),
        (
            "swarm",
            1_009_711,
            "a static voter hears of a leader that has joined",
        ),
        ("membership", 21_747, "a leader has moved"),
        ("admin", 2_484_338, "a deposed controller accepts a dry run"),
    ] {
        let answer = ask(&[
            "explore",
            "--profile",
            profile,
            "--new-only",
            "--no-failures",
            "--seeds",
            &seed.to_string(),
        ]);
        assert_eq!(answer.code, 0, "{situation}: {}", answer.out);
    }
}

#[test]
fn a_thread_that_never_waits_is_paused_and_reported() {
    let scenario = |timeout| {
        format!(
            "controllers 1 2 3\nstrict\nset controller.quorum.election.timeout.ms {timeout}\nformat all\nisolate 1\nstart 1\nrun 1h\n"
        )
    };
    assert_eq!(violations(&scenario(1000)), []);
    assert_eq!(violations(&scenario(0)), [("LIVE-5", Symptom::BusyLoop)]);
}

#[test]
fn a_topic_whose_records_do_not_fit_into_a_batch_may_be_refused() {
    let text = "controllers 1\nstrict\nformat all\nstart all\nrun 1s\nbroker-heartbeat 11\nrun 1s\nbroker-heartbeat 11\nrun 1s\n\
                create-topic a partitions 10000\nrun 1s\n";
    assert_eq!(violations(text), []);
}
