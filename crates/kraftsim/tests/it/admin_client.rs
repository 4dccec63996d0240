//! `admin` waits, retries and gives up as Kafka's admin client does, and `stable` waits for what a request needs.

use engine::playback::{Sim, no_files};
use engine::run::Echo;
use kraftsim::{Cluster, EventData, QuorumKind, Release, ScenarioOutcome};
use scenario::{check, parse};

use crate::workdir::{STABLE_QUORUM, assert_contains};

const STATIC: &str = "version 5\nenvironment ideal\ncontrollers 1 2 3\nbrokers 11 12\nformat all\nstart all\nrun until stable\n";
const DYNAMIC: &str = "version 5\nenvironment ideal\ncontrollers 1 2 3\nobservers 4\nformat 1 2 3 initial-controllers\n\
                       format 4 no-initial-controllers\nstart all\nrun until stable\n";

fn play(text: &str) -> ScenarioOutcome {
    kraftsim::play(&format!("{text}\n")).unwrap()
}

fn passes(outcome: &ScenarioOutcome) -> bool {
    outcome.failures.is_empty() && outcome.violations.is_empty()
}

/// Asserts that a scenario passes, and returns the error codes of all responses.
#[track_caller]
fn responses(text: &str) -> Vec<&'static str> {
    let outcome = play(text);
    assert_eq!(outcome.failures, [], "{text}");
    assert_eq!(outcome.violations, [], "{text}");
    codes(&outcome)
}

fn codes(outcome: &ScenarioOutcome) -> Vec<&'static str> {
    let entries = outcome.journal.iter();
    let codes = entries.filter_map(|entry| match &entry.data {
        EventData::Response(_, code) => Some(code.name),
        _ => None,
    });
    codes.collect()
}

/// Asserts that a scenario passes, and that it ends with a lost response and a retry that gets `error`.
#[track_caller]
fn assert_retried(text: &str, error: &str) {
    let codes = responses(text);
    assert!(
        codes.ends_with(&["NETWORK_EXCEPTION", error]),
        "{text}: {codes:?}"
    );
}

#[test]
fn the_standard_upgrade_needs_no_sleep() {
    for seed in 1..=5 {
        let roll = format!(
            "version 5\nenvironment ideal\nseed {seed}\nrandom delays\ncontrollers 1 2 3\nformat all with 3.9.2\nstart all on 3.9.2\n\
             admin create-acl allow User:alice read topic orders\nroll to 4.4.0\n"
        );
        let finalize = "admin upgrade-feature release-version 4.4\nrun until stable\nexpect metadata-version 4.4-IV2";
        responses(&format!("{roll}run until stable\n{finalize}"));
        let early = play(&format!("{roll}run until quiescent within 10s\n{finalize}"));
        let mut advice = early
            .failures
            .iter()
            .flat_map(|failure| &failure.suggestion);
        assert!(advice.any(|advice| advice.contains("has not reported")));
    }
}

#[test]
fn a_request_follows_the_leader() {
    for fault in ["crash leader", "isolate leader", "pause leader"] {
        let request =
            "admin set-credential alice SCRAM-SHA-256\nexpect requests-completed and response NONE";
        let codes = responses(&format!(
            "{STABLE_QUORUM}{fault}\n{request}\nrun until stable\nexpect scram-user alice"
        ));
        assert_eq!(
            codes.len() > 1,
            fault != "crash leader",
            "{fault}: {codes:?}"
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_retry_accepts_its_own_change_and_no_other() {
    let topic = "admin create-topic t on 11 12\n";
    let cases = [
        (STATIC, "", "create-topic t", "TOPIC_ALREADY_EXISTS"),
        (
            STATIC,
            topic,
            "delete-topic t",
            "UNKNOWN_TOPIC_OR_PARTITION",
        ),
        (STATIC, topic, "create-partitions t 3", "INVALID_PARTITIONS"),
        (
            STATIC,
            "admin set-credential a SCRAM-SHA-256\n",
            "delete-credential a SCRAM-SHA-256",
            "RESOURCE_NOT_FOUND",
        ),
        (
            STATIC,
            "stop 12\n",
            "unregister-broker 12",
            "BROKER_ID_NOT_REGISTERED",
        ),
        (
            STATIC,
            "admin create-topic t on 11 12\nrestart 11\nrun until stable\n",
            "elect-leader t 0",
            "ELECTION_NOT_NEEDED",
        ),
        (DYNAMIC, "", "add-voter 4", "DUPLICATE_VOTER"),
        (DYNAMIC, "", "remove-voter 3", "VOTER_NOT_FOUND"),
        (
            DYNAMIC,
            "stop 4\n",
            "unregister-controller 4",
            "CONTROLLER_ID_NOT_REGISTERED",
        ),
    ];
    for (header, preparation, request, error) in cases {
        // Scenarios cannot name the kind of each response, so lose each of the next messages in turn.
        let retries = |start: &str, line: &str| {
            (1..=24).find(|number| {
                let text = format!("{start}try drop any number {number}\n{line}");
                responses(&text).ends_with(&["NETWORK_EXCEPTION", error])
            })
        };
        let start = format!("{header}{preparation}");
        let first = format!("admin {request}\nexpect response NONE");
        assert!(retries(&start, &first).is_some(), "{request}");
        let again = format!("{start}admin {request}\nrun until stable\n");
        let refused = format!("refused admin {request}\nexpect response {error}");
        let number = retries(&again, &refused).expect(request);
        let unexpected = format!("{again}drop any number {number}\nadmin {request}");
        assert!(!passes(&play(&unexpected)), "{request}");
    }
}

#[test]
fn a_retry_means_the_same_node() {
    let text = format!(
        "{DYNAMIC}drop remove-raft-voter-response next 1\nadmin remove-voter leader\nrun until stable"
    );
    assert_eq!(responses(&text), ["NETWORK_EXCEPTION", "VOTER_NOT_FOUND"]);
}

#[test]
fn the_client_gives_up_after_a_minute() {
    let lost = &format!("{STABLE_QUORUM}crash followers\n");
    let before = play(lost).simulated;
    for (prefix, should_pass) in [("", false), ("refused ", false), ("try ", true)] {
        let outcome = play(&format!(
            "{lost}{prefix}admin set-credential a SCRAM-SHA-256"
        ));
        assert_eq!(passes(&outcome), should_pass, "{prefix}");
        assert_eq!(outcome.simulated.since(before).as_micros(), 60_000_000);
    }
    responses(&format!(
        "{lost}try admin set-credential a SCRAM-SHA-256\nexpect response REQUEST_TIMED_OUT"
    ));
}

#[test]
fn an_error_fails_in_every_version_and_in_the_library() {
    for version in 1..=3 {
        let header = format!("version {version}\ncontrollers 1\nformat all\nstart all\n");
        let outcome = play(&format!("{header}admin delete-topic missing"));
        assert_eq!(outcome.failures.len(), 1, "{version}");
        assert!(passes(&play(&format!(
            "{header}refused admin delete-topic missing"
        ))));
    }
    let mut cluster = Cluster::strict(1, 3, QuorumKind::Static).unwrap();
    cluster.format("all", Release::V4_4_0).unwrap();
    cluster.start("all", Release::V4_4_0).unwrap();
    cluster
        .execute("admin set-credential a SCRAM-SHA-256")
        .unwrap();
    assert!(cluster.execute("admin delete-topic missing").is_err());
}

#[test]
fn admin_takes_one_request_and_cannot_be_scheduled() {
    for line in [
        "admin start-broker 1",
        "admin inject-error",
        "at 1s admin describe-quorum",
        "admin add-voter 9",
    ] {
        let scenario = parse(&format!(
            "version 5\nenvironment ideal\ncontrollers 1\n{line}\n"
        ))
        .unwrap();
        assert!(check(&scenario).is_err(), "{line}");
    }
}

#[test]
fn stable_waits_for_a_returning_voter_and_quiescent_warns() {
    let healed = |release| {
        format!(
            "version 5\nenvironment ideal\nrelease {release}\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\nmark-leader\n\
             isolate follower\nrun 30s\nheal\n"
        )
    };
    let wait = "run until stable\nexpect leader-unchanged";
    assert!(!passes(&play(&(healed("3.9.2") + wait))));
    assert!(passes(&play(&(healed("4.0.2") + wait))));
    let warnings = |wait: &str| play(&(healed("3.9.2") + wait)).warnings.len();
    assert_eq!(warnings("run until quiescent within 30s"), 1);
    assert_eq!(warnings("run until stable\nexpect quiescent"), 0);
}

#[test]
fn a_leader_that_cannot_last_is_never_stable() {
    for (timeout_ms, lasts) in [(400, false), (700, true)] {
        let text = format!(
            "version 5\nenvironment ideal\ncontrollers 1 2 3\nrelease 3.9.2\nset controller.quorum.fetch.timeout.ms {timeout_ms}\n\
             format all\nstart all\nrun until stable within 20s"
        );
        assert_eq!(passes(&play(&text)), lasts);
    }
}

#[test]
fn the_debugger_replays_a_request_that_timed_out() {
    let text = &format!(
        "{STABLE_QUORUM}pause leader\nadmin set-credential alice SCRAM-SHA-256\nexpect response NONE\n"
    );
    let (history, outcome) =
        Sim::rewindable(&parse(text).unwrap(), Echo::Masked, &mut no_files).unwrap();
    let stops = history.stops().iter().enumerate();
    let mut responses = stops.filter(|(_, stop)| {
        let mut entries = outcome.journal[stop.entries.clone()].iter();
        entries.any(|entry| matches!(entry.data, EventData::Response(..)))
    });
    let (timeout, _) = responses.next().unwrap();
    assert_eq!(history.state(timeout).world().pending_admin_requests(), 0);
    assert_eq!(
        history.state(history.stops().len() - 1).hash(),
        outcome.hash
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_request_that_passes_has_made_its_own_change_despite_a_rival() {
    let pairs = [
        (
            "",
            "create-topic t",
            "create-topic t partitions 5",
            "topic t partitions 5",
        ),
        (
            "admin create-topic t\n",
            "create-partitions t 6",
            "create-partitions t 3",
            "topic t partitions 3",
        ),
    ];
    let mut refusal_count = 0;
    for (preparation, rival, request, effect) in pairs {
        for fault in [
            "pause followers for 4s",
            "isolate leader",
            "pause leader for 4s",
        ] {
            for seed in 1..=4 {
                let header = STATIC.replace("ideal", &format!("ideal\nrandom delays\nseed {seed}"));
                let text = format!("{header}{preparation}{fault}\ntry {rival}\nadmin {request}");
                let outcome = play(&text);
                if passes(&outcome) {
                    responses(&format!("{text}\nrun until {effect} within 100ms"));
                } else if codes(&outcome).contains(&"NOT_CONTROLLER") {
                    refusal_count += 1;
                }
            }
        }
    }
    assert!(refusal_count > 0, "no retry met the change of its rival");
}

#[test]
fn stable_waits_until_a_fault_has_had_its_effect() {
    for (fault, repair) in [
        ("isolate follower", "heal"),
        ("isolate 11", "heal"),
        ("pause 11", "resume 11"),
        ("delay leader to follower by 100ms", "heal"),
        ("delay follower to leader by 3s", "heal"),
        ("disk followers slow 20ms", "disk controllers works"),
    ] {
        responses(&format!(
            "{STATIC}{fault}\nrun until stable\n{repair}\nrun until stable"
        ));
    }
}

#[test]
fn a_dry_run_is_no_rival() {
    for (preparation, effect, request, error) in [
        ("", "topic t", "create-topic t", "TOPIC_ALREADY_EXISTS"),
        (
            "admin create-topic t\n",
            "topic t partitions 3",
            "create-partitions t 3",
            "INVALID_PARTITIONS",
        ),
    ] {
        let start = format!("{STATIC}{preparation}when {effect} crash leader\n{request} dry-run\n");
        assert_eq!(
            responses(&format!("{start}admin {request}")).last(),
            Some(&error)
        );
        assert!(!passes(&play(&format!("{start}refused admin {request}"))));
    }
}

/// Three controllers and the topics `a` and `b`. The leader crashes once `effect` is committed, before it responds.
fn with_lost_response(preparation: &str, effect: &str) -> String {
    format!(
        "{STATIC}admin create-topic a on 11 12 and create-topic b on 11 12\n{preparation}run until stable\nwhen {effect} crash leader\n"
    )
}

#[test]
fn a_retry_accepts_its_own_change_of_each_item() {
    let users = "admin set-credential u SCRAM-SHA-256 and set-credential v SCRAM-SHA-256\n";
    for (preparation, request, effect, error) in [
        (
            "",
            "create-topic c and create-topic d",
            "topic c",
            "TOPIC_ALREADY_EXISTS",
        ),
        (
            "",
            "delete-topic a and delete-topic b",
            "no topic a",
            "UNKNOWN_TOPIC_OR_PARTITION",
        ),
        (
            "",
            "delete-topic a by-id and delete-topic b by-id",
            "no topic a",
            "UNKNOWN_TOPIC_ID",
        ),
        (
            "",
            "create-partitions a 2 and create-partitions b 3",
            "topic a partitions 2",
            "INVALID_PARTITIONS",
        ),
        (
            users,
            "set-credential w SCRAM-SHA-256 and delete-credential u SCRAM-SHA-256",
            "scram-user w",
            "RESOURCE_NOT_FOUND",
        ),
    ] {
        let start = with_lost_response(preparation, effect);
        let text = format!("{start}admin {request}\nexpect response NONE");
        assert_retried(&text, error);
    }
}

#[test]
fn an_own_change_does_not_excuse_the_refusal_of_another_item() {
    let start = with_lost_response("", "topic c");
    for (request, error) in [
        ("create-topic c and create-topic a", "TOPIC_ALREADY_EXISTS"),
        ("create-topic a and create-topic c", "TOPIC_ALREADY_EXISTS"),
        (
            "create-topic c and create-topic d partitions 1 replication-factor 9",
            "INVALID_REPLICATION_FACTOR",
        ),
    ] {
        let text = format!("{start}refused admin {request}\nexpect response {error}");
        assert_retried(&text, "TOPIC_ALREADY_EXISTS");
    }
    // The message must name the topic that is to blame.
    let outcome = play(&format!("{start}admin create-topic c and create-topic a"));
    assert_contains(&outcome.failures[0].message, "there is a topic a");
}

#[test]
fn an_item_that_another_client_has_made_stays_refused() {
    let start = with_lost_response("", "topic c");
    let text = format!(
        "{start}try create-topic d\nrefused admin create-topic c and create-topic d\nexpect response TOPIC_ALREADY_EXISTS"
    );
    assert_retried(&text, "TOPIC_ALREADY_EXISTS");
}
