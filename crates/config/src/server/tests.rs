use releases::Release;
use releases::config::UnadvertisedController;

use super::*;

const STATIC_CONFIG: &str = "process.roles=controller
node.id=1
controller.listener.names=CONTROLLER
listeners=CONTROLLER://127.0.0.1:19093
log.dirs=/k/data
controller.quorum.voters=1@127.0.0.1:19093,2@h2:9093";

fn parse(text: &str) -> Result<ServerConfig, ConfigError> {
    parse_for(Release::V4_4_0, text)
}

fn parse_for(release: Release, text: &str) -> Result<ServerConfig, ConfigError> {
    let lines = text.lines().filter_map(|line| line.split_once('='));
    ServerConfig::parse(&release.rules(), lines)
}

/// [`STATIC_CONFIG`] with additional lines. A later line replaces an earlier one with the same key.
fn parse_with(lines: &str) -> Result<ServerConfig, ConfigError> {
    parse(&format!("{STATIC_CONFIG}\n{lines}"))
}

#[test]
fn parses_a_static_controller() {
    let config = parse(STATIC_CONFIG).unwrap();
    assert_eq!(config.process_roles, [ProcessRole::Controller]);
    assert_eq!(config.node_id, NodeId(1));
    assert_eq!(config.metadata_log_dir, "/k/data");
    assert_eq!(config.quorum_voters[1].1.to_string(), "h2:9093");
    assert_eq!(config.listeners[0].security_protocol, "PLAINTEXT");
    assert_eq!(config.quorum.fetch_timeout_ms, 2000);
    assert_eq!(config.metadata_log.segment_bytes, 1 << 30);
    assert_eq!(config.all_directories(), ["/k/data"]);
}

#[test]
fn directories_are_listed_once_and_sorted() {
    let config = parse_with("log.dirs=/z, /a ,/m\nmetadata.log.dir=/b").unwrap();
    assert_eq!(config.log_dirs, ["/z", "/a", "/m"]);
    assert_eq!(config.metadata_log_dir, "/b");
    assert_eq!(config.all_directories(), ["/a", "/b", "/m", "/z"]);
    assert_eq!(parse_with("log.dirs=/z,/a").unwrap().metadata_log_dir, "/z");
}

#[test]
fn a_wildcard_listener_is_advertised_at_its_voter_address() {
    let address = |lines: &str| {
        let listener = parse_with(lines)
            .unwrap()
            .effective_advertised_controller_listeners(UnadvertisedController::AtItsVoterAddress)
            .remove(0);
        (listener.host, listener.port)
    };
    assert_eq!(
        address("listeners=CONTROLLER://:9"),
        (Some("127.0.0.1".to_owned()), 19093)
    );
    assert_eq!(
        address("listeners=CONTROLLER://h:9"),
        (Some("h".to_owned()), 9)
    );
    assert_eq!(
        address(
            "controller.quorum.voters=\ncontroller.quorum.bootstrap.servers=h:1\nlisteners=CONTROLLER://0.0.0.0:9"
        ),
        (None, 9)
    );
    assert_eq!(
        address("listeners=CONTROLLER://:9\nadvertised.listeners=CONTROLLER://x:5"),
        (Some("x".to_owned()), 5)
    );
}

#[test]
fn broker_id_is_a_synonym_of_node_id() {
    let lines = STATIC_CONFIG.replace("node.id", "broker.id");
    assert_eq!(parse(&lines).unwrap().node_id, NodeId(1));
    assert_eq!(
        parse_with("broker.id=2").unwrap_err(),
        ConfigError::TwoNodeIds { node: 1, broker: 2 }
    );
}

#[test]
fn a_configuration_for_zookeeper_has_no_roles() {
    let lines = "zookeeper.connect=localhost:2181\nbroker.id=1";
    assert!(
        parse_for(Release::V3_9_2, lines)
            .unwrap()
            .process_roles
            .is_empty()
    );
    let missing = ConfigError::Missing {
        key: "process.roles",
    };
    assert_eq!(parse_for(Release::V4_0_0, lines), Err(missing));
}

#[test]
fn errors_describe_the_invalid_setting() {
    for (lines, expected) in [
        ("process.roles=server", "a list of broker, controller"),
        ("node.id=-1", "node.id=-1: expected at least 0"),
        ("node.id=x", "node.id=x: expected a whole number"),
        (
            "node.id=7",
            "node 7 is not in controller.quorum.voters={1, 2}",
        ),
        (
            "log.dirs=",
            "log.dirs=: expected a list without empty items",
        ),
        (
            "log.dirs=/a,",
            "log.dirs=/a,: expected a list without empty items",
        ),
        ("controller.quorum.voters=", "neither"),
        ("controller.quorum.voters=1-h:9", "expected ID@HOST:PORT"),
        (
            "controller.quorum.voters=1@h:99999",
            "expected ID@HOST:PORT",
        ),
        (
            "controller.quorum.bootstrap.servers=h",
            "expected HOST:PORT",
        ),
        (
            "controller.listener.names=OTHER",
            "gives no security protocol for CONTROLLER",
        ),
        (
            "controller.listener.names=CONTROLLER,X",
            "contains X, which is not among listeners",
        ),
        ("listeners=CONTROLLER:9", "expected NAME://HOST:PORT"),
        (
            "listeners=CONTROLLER://:1,CONTROLLER://:2",
            "a name of its own",
        ),
        (
            "listeners=CONTROLLER://:1,PLAINTEXT://:1",
            "a port of its own",
        ),
        (
            "listeners=CONTROLLER://:1,PLAINTEXT://:2",
            "listeners contains one that is not",
        ),
        (
            "process.roles=broker\nlisteners=PLAINTEXT://h:1",
            "node 1 is in controller.quorum.voters",
        ),
        (
            "process.roles=broker\nnode.id=9",
            "a broker does not listen as a controller",
        ),
        (
            "process.roles=broker,controller",
            "every listener is in controller.listener.names",
        ),
        (
            "inter.broker.listener.name=X",
            "listener.security.protocol.map has no X",
        ),
        (
            "process.roles=broker,controller\nlisteners=CONTROLLER://h:1,SSL://h:2\n\
             listener.security.protocol.map=CONTROLLER:SSL,SSL:SSL",
            "the listener between brokers is PLAINTEXT",
        ),
        ("metadata.log.segment.bytes=100", "at least 8388608"),
        ("controller.quorum.fetch.max.bytes=0", "at least 1"),
        ("unstable.feature.versions.enable=maybe", "true or false"),
        (
            "group.share.heartbeat.interval.ms=99999",
            "it must be at most group.share.max",
        ),
        (
            "ssl.key.password=secret\nlog.roll.hours=0",
            "log.roll.hours=0",
        ),
    ] {
        let message = parse_with(lines).expect_err(lines).to_string();
        assert!(message.contains(expected), "{lines}: {message}");
    }
}

#[test]
fn validation_differs_between_releases() {
    let lines = |extra_lines: &str| format!("{STATIC_CONFIG}\n{extra_lines}");
    for (extra_lines, first_rejecting, last_rejecting) in [
        (
            "process.roles=controller,controller",
            Release::V3_7_2,
            Release::V4_1_2,
        ),
        ("log.dirs=/a,", Release::V4_2_0, Release::V4_4_0),
        (
            "controller.listener.names=CONTROLLER,",
            Release::V4_2_0,
            Release::V4_4_0,
        ),
        (
            "controller.quorum.fetch.timeout.ms=-1",
            Release::V4_1_0,
            Release::V4_4_0,
        ),
        (
            "zookeeper.metadata.migration.enable=true",
            Release::V3_7_2,
            Release::V3_9_2,
        ),
        (
            "inter.broker.listener.name=CONTROLLER",
            Release::V4_0_0,
            Release::V4_4_0,
        ),
    ] {
        for release in Release::ALL {
            let is_rejected = parse_for(release, &lines(extra_lines)).is_err();
            let published = release.published();
            assert_eq!(
                is_rejected,
                first_rejecting <= published && published <= last_rejecting,
                "{release}: {extra_lines}"
            );
        }
    }
}

#[test]
fn startup_rejects_values_that_storage_format_accepts() {
    let parse_4_0 = |extra_lines: &str| {
        parse_for(Release::V4_0_2, &format!("{STATIC_CONFIG}\n{extra_lines}")).unwrap()
    };
    assert_eq!(parse_4_0("").startup_error(), None);
    for extra_lines in [
        "metadata.log.segment.bytes=100",
        "controller.quorum.fetch.timeout.ms=-1",
        "listeners=CONTROLLER://:70000",
    ] {
        assert!(
            parse_4_0(extra_lines).startup_error().is_some(),
            "{extra_lines}"
        );
    }
    let small = "metadata.log.segment.bytes=100\nmetadata.log.segment.min.bytes=100";
    assert_eq!(parse_4_0(small).startup_error(), None);
}

#[test]
fn some_releases_do_not_fall_back_to_the_voter_address() {
    let config = parse_with("listeners=CONTROLLER://:9").unwrap();
    let listeners =
        config.effective_advertised_controller_listeners(UnadvertisedController::AtMachineName);
    assert_eq!((listeners[0].host.as_deref(), listeners[0].port), (None, 9));
}
