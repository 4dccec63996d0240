//! Tests that `diagnose` warns if and only if the next restart would replay the metadata log incorrectly, for example by restoring
//! the config of a deleted topic. That violates SNAP-3: a snapshot and the records after it must give the same image as the whole log.
#![cfg(feature = "full-tests")]

use determinism::Rng;

use crate::inputs::case::Case;
use crate::workdir::{Workdir, causes, has_kind};

const NODES: &str =
    "--seeds 1 -c kept/a/node-1/server.properties -c kept/a/node-11/server.properties";
const DIAGNOSE_CONTROLLER: &str =
    "kraftsim diagnose --on 4.4.0 --seeds 1 -c kept/a/node-1/server.properties";
const CREATE_WITH_CONFIG: &str = "create-topic orders config retention.ms 1000";
const CREATE: &str = "create-topic orders";
/// Reconfigures the controller to write a snapshot after every batch, and restarts it.
const RESTART: &str = "set 1 metadata.log.max.record.bytes.between.snapshots 1\nrestart 1\nrun 5s";
const DELETE: &str = "delete-topic orders";

/// Runs the admin `requests` and saves the nodes' directories in `kept/a`. Also writes `after.scenario`, which adds a restart.
fn cluster(release: &str, snapshot_bytes: u32, requests: &[&str]) -> Case {
    let requests = requests.join("\nrun 200ms\ntry ");
    let scenario = format!(
        "version 5\nenvironment ideal\nrelease {release}\ncontrollers 1\nbrokers 11\nset metadata.log.max.record.bytes.between.snapshots {snapshot_bytes}\n\
         format all\nstart all\nrun until unfenced brokers within 30s\ntry {requests}\nrun 1s\ntry stop 11\nstop 1\n"
    );
    let case = Case(Workdir::after(&scenario));
    case.write("after.scenario", scenario + "start all\nrun 5s\n");
    case
}

#[track_caller]
fn rehearse_no_loss(case: &Case, steps: &str, status: i32) {
    let command = format!("kraftsim rehearse {steps} {NODES} --require no-loss");
    case.expect(&command, status, &[]);
}

fn has_warning(case: &Case, release: &str) -> bool {
    let command =
        format!("kraftsim diagnose --on {release} {NODES} --json 2>/dev/null || [ $? = 1 ]");
    causes(&case.json(&command, 0)).contains(&"unsafe-restart")
}

#[test]
fn a_resurrected_config_fails_only_if_its_topic_was_recreated() {
    let workaround = "set-topic-config orders retention.ms 604800000";
    for (requests, warns, status) in [
        (&[CREATE_WITH_CONFIG, DELETE, CREATE][..], true, 1),
        (&[CREATE_WITH_CONFIG, DELETE], true, 0),
        (&[CREATE_WITH_CONFIG, DELETE, CREATE, workaround], false, 0),
        (&[CREATE, DELETE, CREATE_WITH_CONFIG], false, 0),
    ] {
        let case = cluster("4.4.0", 1_000_000, requests);
        assert_eq!(has_warning(&case, "4.4.0"), warns, "{requests:?}");
        rehearse_no_loss(&case, "--on 4.4.0", status);
    }
}

#[test]
fn an_upgrade_can_introduce_the_replay_bug() {
    let case = cluster("3.7.2", 1_000_000, &[CREATE_WITH_CONFIG, DELETE, CREATE]);
    assert!(!has_warning(&case, "3.7.2"));
    rehearse_no_loss(&case, "--on 3.7.2 --roll 3.9.2", 1);
}

#[test]
fn an_upgrade_warns_about_a_broker_missing_from_the_input() {
    let requests = [RESTART, CREATE_WITH_CONFIG, DELETE, CREATE];
    let case = cluster("3.7.2", 1_000_000, &requests);
    let warns = |steps: &str| {
        let command = format!(
            "kraftsim rehearse --on 3.7.2 {steps} --seeds 1 -c kept/a/node-1/server.properties --json 2>/dev/null"
        );
        let problems = &case.json(&command, 0)["verdict"]["problems"];
        has_kind(problems, "irregularity")
    };
    assert_eq!([warns(""), warns("--roll 3.9.2")], [false, true]);
}

#[test]
fn generated_histories_get_a_warning_exactly_if_a_restart_fails() {
    let requests = [
        CREATE_WITH_CONFIG,
        CREATE,
        DELETE,
        DELETE,
        "alter-config cluster set min.insync.replicas 1",
        "set-credential alice SCRAM-SHA-256",
        "set-credential bob SCRAM-SHA-256",
        "delete-credential bob SCRAM-SHA-256",
    ];
    let seeds_with_warning = (1..=16).filter(|seed| {
        let mut rng = Rng::from_seed(*seed);
        let mut history: Vec<&str> = (0..9).map(|_| *rng.pick(&requests).unwrap()).collect();
        if seed % 2 == 0 {
            history.insert(6, "stop 11");
        }
        let release = *rng.pick(&["4.1.2", "4.4.0"]).unwrap();
        let case = cluster(release, *rng.pick(&[1_500, 1_000_000]).unwrap(), &history);
        let warns = has_warning(&case, release);
        case.expect("kraftsim run after.scenario", warns.into(), &[]);
        warns
    });
    assert!((2..=14).contains(&seeds_with_warning.count()));
}

#[test]
fn stale_snapshot_configs_and_unchecked_brokers_are_reported() {
    let command = format!("{DIAGNOSE_CONTROLLER} --json");
    let restart = format!("{RESTART}\nexpect violation SNAP-3");
    for (requests, status) in [
        (&[CREATE_WITH_CONFIG, DELETE, restart.as_str()][..], 1),
        (&[RESTART, CREATE_WITH_CONFIG, DELETE, CREATE], 0),
    ] {
        let case = cluster("4.4.0", 1_000_000, requests);
        case.expect(&command, status, &["\"unsafe-restart\""]);
    }
}

#[test]
fn damage_already_in_a_snapshot_is_reported() {
    let restart = format!("{RESTART}\nexpect violation SNAP-3");
    for (history, _) in REPAIRS {
        let case = cluster("4.4.0", 1_000_000, &[&history[..], &[&restart]].concat());
        case.expect(DIAGNOSE_CONTROLLER, 1, &["already"]);
        assert!(!has_warning(&cluster("4.4.0", 1, &history), "4.4.0"));
    }
}

/// Each sequence of admin requests that triggers a replay bug, with the request that `diagnose` recommends as the repair.
const REPAIRS: [([&str; 3], &str); 2] = [
    (
        [CREATE_WITH_CONFIG, DELETE, CREATE],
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
        for setup in ["create-topic first", retention] {
            for (last_request, status) in [("create-topic last", 1), (repair, 0)] {
                let requests = [&[RESTART, setup], &history[..], &[restart, last_request]].concat();
                let case = cluster("4.4.0", 1_000_000, &requests);
                assert_eq!(has_warning(&case, "4.4.0"), status == 1, "{requests:?}");
                let diagnose = format!("kraftsim diagnose --on 4.4.0 {NODES}");
                case.expect(&diagnose, status, &[]);
            }
        }
    }
}
