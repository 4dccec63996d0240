use releases::Release;
use releases::config::UnadvertisedController;

use super::*;

const STATIC_CONFIG: &str = "process.roles=controller
node.id=1
controller.listener.names=CONTROLLER
listeners=CONTROLLER://127.0.0.1:19093
log.dirs=/k/data
controller.quorum.voters=1@127.0.0.1:19093,2@h2:9093";

fn parse(release: Release, text: &str) -> Result<ServerConfig, ConfigError> {
    let lines = text.lines().filter_map(|line| line.split_once('='));
    ServerConfig::parse(&release.rules(), lines)
}

/// [`STATIC_CONFIG`] with additional lines. A later line replaces an earlier one with the same key.
fn parse_on(release: Release, lines: &str) -> Result<ServerConfig, ConfigError> {
    parse(release, &format!("{STATIC_CONFIG}\n{lines}"))
}

fn parse_with(lines: &str) -> Result<ServerConfig, ConfigError> {
    parse_on(Release::V4_4_0, lines)
}

#[test]
fn parses_a_static_controller() {
    let config = parse_with("").unwrap();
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
fn a_wildcard_listener_is_advertised_at_its_voter_address_in_some_releases() {
    use UnadvertisedController::{AtItsVoterAddress, AtMachineName};
    let no_host = "listeners=CONTROLLER://:9";
    let dynamic = "controller.quorum.voters=\ncontroller.quorum.bootstrap.servers=h:1\nlisteners=CONTROLLER://0.0.0.0:9";
    let advertised = "listeners=CONTROLLER://:9\nadvertised.listeners=CONTROLLER://x:5";
    for (rule, lines, expected) in [
        (AtItsVoterAddress, no_host, (Some("127.0.0.1"), 19093)),
        (
            AtItsVoterAddress,
            "listeners=CONTROLLER://h:9",
            (Some("h"), 9),
        ),
        (AtItsVoterAddress, dynamic, (None, 9)),
        (AtItsVoterAddress, advertised, (Some("x"), 5)),
        (AtMachineName, no_host, (None, 9)),
    ] {
        let config = parse_with(lines).unwrap();
        let listener = &config.effective_advertised_controller_listeners(rule)[0];
        assert_eq!((listener.host.as_deref(), listener.port), expected);
    }
}

#[test]
fn broker_id_is_a_synonym_of_node_id() {
    let lines = STATIC_CONFIG.replace("node.id", "broker.id");
    assert_eq!(parse(Release::V4_4_0, &lines).unwrap().node_id, NodeId(1));
    assert_eq!(
        parse_with("broker.id=2").unwrap_err(),
        ConfigError::TwoNodeIds { node: 1, broker: 2 }
    );
}

#[test]
fn a_configuration_for_zookeeper_has_no_roles() {
    let lines = "zookeeper.connect=localhost:2181\nbroker.id=1";
    assert_eq!(parse(Release::V3_9_2, lines).unwrap().process_roles, []);
    let missing = ConfigError::Missing {
        key: "process.roles",
    };
    assert_eq!(parse(Release::V4_0_0, lines), Err(missing));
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
    let (up_to_4_1, up_to_3_9) = (
        Release::V3_7_2..=Release::V4_1_2,
        Release::V3_7_2..=Release::V3_9_2,
    );
    let since = |first| first..=Release::V4_4_0;
    for (extra_lines, rejecting) in [
        ("process.roles=controller,controller", up_to_4_1),
        ("log.dirs=/a,", since(Release::V4_2_0)),
        (
            "controller.listener.names=CONTROLLER,",
            since(Release::V4_2_0),
        ),
        (
            "controller.quorum.fetch.timeout.ms=-1",
            since(Release::V4_1_0),
        ),
        ("zookeeper.metadata.migration.enable=true", up_to_3_9),
        (
            "inter.broker.listener.name=CONTROLLER",
            since(Release::V4_0_0),
        ),
    ] {
        for release in Release::ALL {
            let is_rejected = parse_on(release, extra_lines).is_err();
            let expected = rejecting.contains(&release.published());
            assert_eq!(is_rejected, expected, "{release}: {extra_lines}");
        }
    }
}

#[test]
fn startup_rejects_values_that_storage_format_accepts() {
    let startup_error = |lines| parse_on(Release::V4_0_2, lines).unwrap().startup_error();
    assert_eq!(startup_error(""), None);
    for extra_lines in [
        "metadata.log.segment.bytes=100",
        "controller.quorum.fetch.timeout.ms=-1",
        "listeners=CONTROLLER://:70000",
    ] {
        assert!(startup_error(extra_lines).is_some(), "{extra_lines}");
    }
    let small = "metadata.log.segment.bytes=100\nmetadata.log.segment.min.bytes=100";
    assert_eq!(startup_error(small), None);
}
