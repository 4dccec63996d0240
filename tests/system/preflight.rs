//! Tests failures that the configuration causes. The simulation must match real controllers (`tests/kafka-recordings/samples/preflight.json`,
//! recorded by `oracle/kafka-oracle preflight`), proposed fixes must work, and valid secure setups must not be reported.

use std::collections::BTreeMap;

use config::ServerConfig;
use config::preflight::{Fix, Misconfiguration, NotChecked, not_checked, removed_properties};
use determinism::{Rng, Time};
use node::NodeConfig;
use records::NodeId;
use releases::Release;
use serde::Deserialize;
use storage_tool::{FormatRequest, SeededValues};
use world::World;

use crate::support::read_repo_file;

type Properties = BTreeMap<String, String>;

#[derive(Deserialize)]
struct Case {
    id: String,
    release: String,
    #[serde(rename = "nodes")]
    node_count: i32,
    config: Properties,
    #[serde(default)]
    node_config: BTreeMap<i32, Properties>,
    scram: Option<String>,
    problems: Vec<String>,
    kafka: KafkaOutcome,
}

#[derive(Deserialize)]
struct KafkaOutcome {
    states: Vec<String>,
}

fn cases() -> Vec<Case> {
    let text = read_repo_file("tests/kafka-recordings/samples/preflight.json");
    let text = (1..=3).fold(text, |text, id| {
        text.replace(&format!("<port-{id}>"), &format!("910{id}"))
    });
    serde_json::from_str(&text).unwrap()
}

fn case_with_overrides(id: &str, overrides: &str) -> Case {
    let mut case = cases().into_iter().find(|case| case.id == id).unwrap();
    case.config.extend(parse_properties(overrides));
    case
}

fn parse_properties(text: &str) -> Properties {
    let pairs = text
        .lines()
        .map(|line| line.trim().split_once('=').unwrap());
    pairs
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .collect()
}

impl Case {
    fn server_config(&self, id: i32) -> ServerConfig {
        let voters: Vec<_> = (1..=self.node_count)
            .map(|id| format!("{id}@127.0.0.1:910{id}"))
            .collect();
        let mut properties = parse_properties(&format!(
            "process.roles=controller\nnode.id={id}\ncontroller.listener.names=CONTROLLER\n\
             listeners=CONTROLLER://127.0.0.1:910{id}\ncontroller.quorum.voters={}",
            voters.join(",")
        ));
        properties.extend(self.config.clone());
        properties.extend(self.node_config.get(&id).cloned().unwrap_or_default());
        let release: Release = self.release.parse().unwrap();
        ServerConfig::parse(&release.rules(), properties).unwrap()
    }

    fn run(&self) -> World {
        let mut world = World::new(1);
        for id in 1..=self.node_count {
            let server = self.server_config(id);
            let rules = server.release.rules();
            world.add(NodeConfig::new(server.clone()), rules.clone());
            let request = FormatRequest {
                scram: self.scram.iter().cloned().collect(),
                ..FormatRequest::new("a3JhZnRzaW0tb3JhY2xlMQ")
            };
            let mut random_source = SeededValues::new(Rng::from_seed(id.unsigned_abs().into()), 0);
            let disk = world.disk_mut(NodeId(id)).unwrap();
            let plan =
                storage_tool::plan(&rules, &server, &request, disk, &mut random_source).unwrap();
            plan.write(disk, &mut random_source).unwrap();
            world.start(NodeId(id));
        }
        run_for_30_seconds(&mut world);
        world
    }

    fn restart(&self, world: &mut World, ids: &[i32]) {
        for id in ids {
            let server = self.server_config(*id);
            let rules = server.release.rules();
            world.crash(NodeId(*id));
            world.add(NodeConfig::new(server), rules);
            world.start(NodeId(*id));
        }
        run_for_30_seconds(world);
    }
}

fn run_for_30_seconds(world: &mut World) {
    let end = world.now() + Time::from_secs(30);
    while world.step().is_some_and(|now| now < end) {}
}

fn node_states(world: &World) -> Vec<&'static str> {
    let states = world.machines().map(|machine| match machine.node() {
        None => "exited",
        Some(node) if node.loader().unwrap().is_catching_up() => "waiting",
        Some(_) => "caught-up",
    });
    states.collect()
}

fn problem_names(world: &World) -> Vec<&'static str> {
    let mut problem_names: Vec<_> = world
        .configuration_problems()
        .iter()
        .map(Misconfiguration::name)
        .collect();
    problem_names.dedup();
    problem_names
}

fn assert_healthy(world: &World, context: &str) {
    assert_eq!(world.configuration_problems(), [], "{context}");
    assert!(
        node_states(world).iter().all(|state| *state == "caught-up"),
        "{context}"
    );
}

#[test]
fn final_node_states_match_real_kafka() {
    for case in cases() {
        let world = case.run();
        assert_eq!(node_states(&world), case.kafka.states, "{}", case.id);
        assert_eq!(problem_names(&world), case.problems, "{}", case.id);
        for problem in world.configuration_problems() {
            let message = format!("{problem} {} {problem:?}", problem.fix);
            assert!(!message.contains("example"), "a password is in: {message}");
        }
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn proposed_fixes_make_the_cluster_healthy() {
    let mut fixed_count = 0;
    let default_mechanism = case_with_overrides(
        "plain-super-user",
        "sasl.mechanism.controller.protocol=GSSAPI",
    );
    for mut case in cases().into_iter().chain([default_mechanism]) {
        if case
            .config
            .values()
            .any(|value| value.ends_with("AclAuthorizer"))
        {
            case.config
                .extend(parse_properties("super.users=User:ANONYMOUS"));
        }
        let original_config = case.node_config.clone();
        for problem in case.run().configuration_problems() {
            let Fix::Change(changes) = problem.fix else {
                continue;
            };
            for change in changes {
                let value = change.value.clone().unwrap();
                assert_eq!(change.caution().is_some(), value.contains("ANONYMOUS"));
                case.node_config
                    .entry(change.node.0)
                    .or_default()
                    .insert(change.key, value);
            }
        }
        if case.node_config != original_config {
            assert_healthy(&case.run(), &case.id);
            fixed_count += 1;
        }
    }
    assert!(fixed_count >= 13, "{fixed_count}");
}

#[test]
fn settings_that_depend_on_external_state_are_reported_as_not_checked() {
    let anonymous = "anonymous-not-super-user";
    for (id, overrides, expected) in [
        (
            anonymous,
            "listener.security.protocol.map=CONTROLLER:SSL\nlistener.name.controller.ssl.client.auth=required\nsuper.users=User:CN=a",
            "tls controller-principal",
        ),
        (
            anonymous,
            "principal.builder.class=com.acme.Builder",
            "controller-principal plugin-class",
        ),
        (
            anonymous,
            "authorizer.class.name=com.acme.Authorizer",
            "plugin-class",
        ),
        (
            anonymous,
            "super.users=${vault:users}",
            "controller-principal unresolved-value",
        ),
        (
            anonymous,
            "listener.security.protocol.map=CONTROLLER:SASL_SSL",
            "tls sasl-credentials controller-principal",
        ),
        (
            "scram",
            "listener.name.controller.scram-sha-512.sasl.server.callback.handler.class=com.acme.Handler",
            "sasl-credentials plugin-class",
        ),
        (
            "plain-wrong-password",
            "sasl.client.callback.handler.class=com.acme.Handler",
            "sasl-credentials plugin-class",
        ),
        (
            "plain-wrong-password",
            "listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule \
             required username=a password=\"${vault:a}\" user_a='b;c';",
            "sasl-credentials unresolved-value",
        ),
        (
            "removed-properties",
            "process.roles=broker,controller\nlisteners=CONTROLLER://:9101,PLAINTEXT://:9092",
            "broker-half",
        ),
        (
            "oauth-with-audience",
            "",
            "sasl-credentials plugin-class oauth-allowed-urls",
        ),
        ("anonymous-super-user", "", ""),
    ] {
        let case = case_with_overrides(id, overrides);
        assert_healthy(&case.run(), overrides);
        let skipped_checks: Vec<_> = not_checked(&case.server_config(1))
            .iter()
            .map(NotChecked::name)
            .collect();
        assert_eq!(skipped_checks.join(" "), expected, "{overrides}");
    }
}

#[test]
fn variants_of_the_recorded_mistakes_are_found() {
    for (id, overrides, expected) in [
        (
            "anonymous-not-super-user",
            "listener.security.protocol.map=CONTROLLER:SSL",
            "authorizer-blocks-votes",
        ),
        (
            "allow-everyone",
            "listener.security.protocol.map=CONTROLLER:SSL\nssl.client.auth=required",
            "authorizer-blocks-votes",
        ),
        (
            "anonymous-super-user",
            "listeners=CONTROLLER://:9093\ncontroller.quorum.voters=1@localhost:9093,2@127.0.0.1:9093",
            "voters-share-an-address",
        ),
        (
            "anonymous-super-user",
            "listeners=CONTROLLER://:9093\ncontroller.quorum.voters=1@kafka:9093,2@kafka:9093",
            "voters-share-an-address",
        ),
        (
            "class-before-removal",
            "authorizer.class.name=kafka.security.auth.SimpleAclAuthorizer",
            "missing-class",
        ),
    ] {
        let world = case_with_overrides(id, overrides).run();
        assert_eq!(problem_names(&world), [expected], "{overrides}");
        assert!(!node_states(&world).contains(&"caught-up"), "{overrides}");
    }
}

#[test]
fn a_single_voter_needs_its_acl_or_credential_after_the_election() {
    let without_acl = case_with_overrides(
        "allow-everyone-single-voter",
        "allow.everyone.if.no.acl.found=false",
    );
    assert_eq!(problem_names(&without_acl.run()), ["cluster-action-denied"]);
    let without_user = Case {
        scram: None,
        ..case_with_overrides("scram-single-voter", "")
    };
    assert_eq!(problem_names(&without_user.run()), ["unknown-scram-user"]);
}

#[test]
fn an_authorizer_can_survive_a_roll_and_block_the_next_full_restart() {
    let three_nodes = |overrides| Case {
        node_count: 3,
        ..case_with_overrides("allow-everyone", overrides)
    };
    let roll_to = |case: &Case| {
        let mut world = three_nodes("authorizer.class.name=").run();
        for id in 1..=3 {
            case.restart(&mut world, &[id]);
        }
        world
    };
    let mut world = roll_to(&three_nodes(""));
    assert_eq!(node_states(&world), ["caught-up"; 3]);
    three_nodes("").restart(&mut world, &[1, 2, 3]);
    assert_eq!(node_states(&world), ["waiting"; 3]);
    let without_acl = roll_to(&three_nodes("allow.everyone.if.no.acl.found=false"));
    assert!(
        node_states(&without_acl).contains(&"exited"),
        "{:?}",
        node_states(&without_acl)
    );
}

#[test]
fn removed_properties_are_reported_from_the_release_that_ignores_them() {
    let server = case_with_overrides("removed-properties", "acme.setting=1\ncordoned.log.dirs=")
        .server_config(1);
    let warnings: Vec<_> = removed_properties(&server)
        .iter()
        .map(ToString::to_string)
        .collect();
    assert_eq!(
        warnings,
        [
            "delegation.token.master.key was removed: Kafka 4.0.0 and later ignore it; use delegation.token.secret.key",
            "log.message.format.version was removed: Kafka 4.0.0 and later ignore it"
        ]
    );
    assert_eq!(
        removed_properties(&server.reparse_with(&Release::V3_9_2.rules()).unwrap()),
        []
    );
}

#[test]
fn different_voter_sets_are_a_problem_with_a_fix() {
    let mut case = case_with_overrides("anonymous-super-user", "");
    case.node_config.insert(
        1,
        parse_properties("controller.quorum.voters=1@127.0.0.1:9101"),
    );
    let world = case.run();
    assert_eq!(problem_names(&world), ["voter-sets-differ"]);
    assert_eq!(
        world.configuration_problems()[0].fix.to_string(),
        "set controller.quorum.voters=1@127.0.0.1:9101,2@127.0.0.1:9102 on node 1"
    );
}

#[test]
fn a_fix_separates_super_users_and_keeps_distinguished_names() {
    let case = case_with_overrides(
        "super-users-with-commas",
        "super.users=User:CN=a,O=b,User:ANONYMOUS",
    );
    let fix = case.run().configuration_problems()[0].fix.to_string();
    assert!(fix.contains("=User:CN=a,O=b;User:ANONYMOUS on"), "{fix}");
}

#[test]
fn a_forwarded_port_is_not_checked() {
    let case = case_with_overrides(
        "removed-properties",
        "controller.quorum.voters=1@127.0.0.1:9199",
    );
    assert_eq!(
        not_checked(&case.server_config(1)),
        [NotChecked::PortMapping {
            node: NodeId(1),
            port: 9199
        }]
    );
}
