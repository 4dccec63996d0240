//! `diagnose` warns exactly of the logs that the next restart replays wrongly.

use determinism::Rng;
use serde_json::Value;

use crate::inputs::case::Case;

const NODES: &str =
    "--seeds 1 -c kept/before/node-1/server.properties -c kept/before/node-11/server.properties";
const CONFIGURED: &str = "create-topic orders config retention.ms 1000";
const PLAIN: &str = "create-topic orders";
const RESTART: &str = "set 1 metadata.log.max.record.bytes.between.snapshots 1\nrestart 1\nrun 5s";
const DELETE: &str = "delete-topic orders";

/// Keeps the directories after these requests. `after.scenario` continues with a restart.
fn cluster(release: &str, snapshot_bytes: u32, requests: &[&str]) -> Case {
    let (case, requests) = (Case::empty(), requests.join("\nrun 200ms\ntry "));
    let scenario = format!(
        "version 3\nrelease {release}\ncontrollers 1\nbrokers 11\nset metadata.log.max.record.bytes.between.snapshots {snapshot_bytes}\n\
         format all\nstart all\nrun until unfenced brokers within 30s\ntry {requests}\nrun 1s\ntry stop 11\nstop 1\n"
    );
    case.write("before.scenario", &scenario);
    case.write("after.scenario", scenario + "start all\nrun 5s\n");
    case.sh("kraftsim run before.scenario --keep kept");
    case
}

fn is_warned(case: &Case, release: &str) -> bool {
    let output = case.sh(&format!(
        "kraftsim diagnose --on {release} {NODES} --json 2>/dev/null || [ $? = 1 ]"
    ));
    let report: Value = output.parse().unwrap();
    report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .any(|finding| finding["cause"] == "unsafe-restart")
}

#[test]
fn a_returning_config_fails_only_if_its_topic_exists_again() {
    let workaround = "set-topic-config orders retention.ms 604800000";
    for (requests, warns, status) in [
        (&[CONFIGURED, DELETE, PLAIN][..], true, 1),
        (&[CONFIGURED, DELETE], true, 0),
        (&[CONFIGURED, DELETE, PLAIN, workaround], false, 0),
        (&[PLAIN, DELETE, CONFIGURED], false, 0),
    ] {
        let case = cluster("4.4.0", 1_000_000, requests);
        assert_eq!(is_warned(&case, "4.4.0"), warns, "{requests:?}");
        case.expect(
            &format!("kraftsim rehearse --on 4.4.0 {NODES} --require no-loss"),
            status,
            &[],
        );
    }
}

#[test]
fn an_upgrade_can_bring_the_bug() {
    let case = cluster("3.7.2", 1_000_000, &[CONFIGURED, DELETE, PLAIN]);
    assert!(!is_warned(&case, "3.7.2"));
    case.expect(
        &format!("kraftsim rehearse --on 3.7.2 --roll 3.9.2 {NODES} --require no-loss"),
        1,
        &[],
    );
}

#[test]
fn an_upgrade_can_bring_the_bug_to_a_broker_that_is_not_given() {
    let case = cluster("3.7.2", 1_000_000, &[RESTART, CONFIGURED, DELETE, PLAIN]);
    let status = |steps: &str| {
        let command = format!(
            "kraftsim rehearse --on 3.7.2 {steps} --seeds 1 -c kept/before/node-1/server.properties --json 2>/dev/null"
        );
        case.sh(&command).parse::<Value>().unwrap()["verdict"]["status"].clone()
    };
    assert_eq!([status(""), status("--roll 3.9.2")], ["passed", "warning"]);
}

#[test]
fn generated_histories_get_a_warning_exactly_if_a_restart_fails() {
    let requests = [
        CONFIGURED,
        PLAIN,
        DELETE,
        DELETE,
        "alter-config cluster set min.insync.replicas 1",
        "set-credential alice SCRAM-SHA-256",
        "set-credential bob SCRAM-SHA-256",
        "delete-credential bob SCRAM-SHA-256",
    ];
    let warned = (1..=16).filter(|seed| {
        let mut rng = Rng::from_seed(*seed);
        let mut history: Vec<&str> = (0..9).map(|_| *rng.pick(&requests).unwrap()).collect();
        if seed % 2 == 0 {
            history.insert(6, "stop 11");
        }
        let release = *rng.pick(&["4.1.2", "4.4.0"]).unwrap();
        let case = cluster(release, *rng.pick(&[1_500, 1_000_000]).unwrap(), &history);
        let warns = is_warned(&case, release);
        case.expect("kraftsim run after.scenario", warns.into(), &[]);
        warns
    });
    assert!((2..=14).contains(&warned.count()));
}

#[test]
fn a_config_in_the_snapshots_and_a_broker_that_is_not_given_are_named() {
    const CONTROLLER: &str =
        "kraftsim diagnose --on 4.4.0 --seeds 1 -c kept/before/node-1/server.properties --json";
    let kept = cluster(
        "4.4.0",
        1_000_000,
        &[
            CONFIGURED,
            DELETE,
            &format!("{RESTART}\nexpect violation SNAP-3"),
        ],
    );
    kept.expect(CONTROLLER, 1, &["\"unsafe-restart\""]);
    let unseen = cluster("4.4.0", 1_000_000, &[RESTART, CONFIGURED, DELETE, PLAIN]);
    unseen.expect(CONTROLLER, 0, &["\"unsafe-restart\""]);
}

#[test]
fn damage_in_a_snapshot_has_its_cause() {
    let restart = format!("{RESTART}\nexpect violation SNAP-3");
    for (history, _) in REPAIRS {
        let case = cluster("4.4.0", 1_000_000, &[&history[..], &[&restart]].concat());
        let command =
            "kraftsim diagnose --on 4.4.0 --seeds 1 -c kept/before/node-1/server.properties";
        case.expect(command, 1, &["already"]);
        assert!(!is_warned(&cluster("4.4.0", 1, &history), "4.4.0"));
    }
}

/// Each history that triggers a bug, with the request that `diagnose` recommends for it.
const REPAIRS: [([&str; 3], &str); 2] = [
    (
        [CONFIGURED, DELETE, PLAIN],
        "set-topic-config orders retention.ms 604800000",
    ),
    (
        [
            "set-credential alice SCRAM-SHA-256",
            "set-credential bob SCRAM-SHA-256",
            "delete-credential bob SCRAM-SHA-256",
        ],
        "set-credential alice SCRAM-SHA-256",
    ),
];

#[test]
fn a_damaged_broker_passes_after_the_recommended_request() {
    let retention = "set 11 metadata.log.segment.ms 10000\nset 11 metadata.max.retention.bytes 1";
    let restart = "set 11 metadata.log.max.snapshot.interval.ms 60000\nrestart 11\nrun 200s\nexpect violation SNAP-3\nexpect violation BRK-1";
    for (history, repair) in REPAIRS {
        for settings in ["create-topic first", retention] {
            for (last, status) in [("create-topic last", 1), (repair, 0)] {
                let requests = [&[RESTART, settings], &history[..], &[restart, last]].concat();
                let case = cluster("4.4.0", 1_000_000, &requests);
                assert_eq!(is_warned(&case, "4.4.0"), status == 1, "{requests:?}");
                case.expect(
                    &format!("kraftsim diagnose --on 4.4.0 {NODES}"),
                    status,
                    &[],
                );
            }
        }
    }
}
