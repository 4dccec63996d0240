//! Tests misconfigurations that real operators have reported. kraftsim must behave like Kafka, and must explain the problem.
#![cfg(feature = "full-tests")]

use std::fs;
use std::path::Path;

use kraftsim_tests::cli::{run_cli, unpack_golden, unpack_history};

use crate::support::{
    Workdir, assert_contains, get_property, run_format, run_with_configs, set_property, split_args,
};

const CLUSTER: &str = "AAAAAAAAAAAAAAAAAAAAAQ";
const OTHER_CLUSTER: &str = "BBBBBBBBBBBBBBBBBBBBBQ";

impl Workdir {
    /// Writes a configuration, with `@W@` replaced by this folder's path. Returns the file's path.
    fn write_config(&self, name: &str, lines: &str) -> String {
        self.write(name, lines.replace("@W@", self.path().to_str().unwrap()))
    }

    /// Writes the configuration of a static voter, and returns its path. `listeners` holds complete property lines.
    fn write_voter_config(&self, id: u8, listeners: &str, voters: &str) -> String {
        let lines = format!(
            "process.roles=controller\nnode.id={id}\ncontroller.listener.names=CONTROLLER\n{listeners}\n\
             controller.quorum.voters={voters}\nlog.dirs=@W@/data-{id}\n"
        );
        self.write_config(&format!("n{id}.properties"), &lines)
    }

    /// Like [`Self::write_voter_config`], for voters 1 to 3. `{id}` in `listeners` becomes the node id.
    fn write_voter_configs(&self, listeners: &str, voters: &str) -> [String; 3] {
        let listeners_of = |id: u8| listeners.replace("{id}", &id.to_string());
        [1, 2, 3].map(|id| self.write_voter_config(id, &listeners_of(id), voters))
    }
}

fn rehearse(configs: &[String], release: &str, code: u8) -> String {
    let output = run_with_configs(&["rehearse", "--on", release], configs);
    output.assert_code(code);
    output.out + &output.err
}

const VOTERS: &str = "1@localhost:29091,2@localhost:29092,3@localhost:29093";

#[test]
fn a_node_of_another_cluster_is_reported() {
    let fixture = Workdir::new();
    let listeners = "listeners=CONTROLLER://localhost:2909{id}";
    let configs = fixture.write_voter_configs(listeners, VOTERS);
    for (config, cluster) in configs.iter().zip([CLUSTER, CLUSTER, OTHER_CLUSTER]) {
        run_format(config, cluster, "4.1.2").assert_code(0);
    }
    let printed = rehearse(&configs, "4.1.2", 1);
    let reason = "node 3 has no leader, because its cluster id differs from that of nodes 1 and 2";
    assert_contains(&printed, reason);
    assert!(!printed.contains("node 3 is a follower"), "{printed}");
}

#[test]
fn an_unreachable_voter_is_reported() {
    let fixture = Workdir::new();
    let voters = "1@c1.example:9096,2@c2.example:9094,3@c3.example:9097";
    let listeners = "listeners=CONTROLLER://c{id}.example:9093";
    let configs = fixture.write_voter_configs(listeners, voters);
    for config in &configs {
        run_format(config, CLUSTER, "4.0.1").assert_code(0);
    }
    let printed = rehearse(&configs, "4.0.1", 1);
    let reason = "voter 2 is expected at c2.example:9094, and no configuration given has a controller listener there";
    assert_contains(&printed, reason);
    let sole_config = fixture.write_voter_config(
        1,
        "listeners=CONTROLLER://c1.example:9093",
        "1@c1.example:9093,2@c2.example:9093,3@c3.example:9093",
    );
    let printed = rehearse(&[sole_config], "4.0.1", 1);
    let reason = "1 of 3 voters is given and running, and 2 are needed";
    assert_contains(&printed, reason);
}

/// With Docker port mapping or a Kubernetes `NodePort`, the bound port differs from the advertised port.
#[test]
fn voters_with_mapped_ports_elect_a_leader() {
    let fixture = Workdir::new();
    let voters = "1@h:19091,2@h:19092,3@h:19093";
    let listeners = "listeners=CONTROLLER://:9093\nadvertised.listeners=CONTROLLER://h:1909{id}";
    let configs = fixture.write_voter_configs(listeners, voters);
    for config in &configs {
        run_format(config, CLUSTER, "4.1.2").assert_code(0);
    }
    let printed = rehearse(&configs, "4.1.2", 2);
    assert_contains(&printed, "--assume voter-addresses");
    let confirmed = ["rehearse", "--on", "4.1.2", "--assume", "voter-addresses"];
    run_with_configs(&confirmed, &configs).assert_code(0);
}

#[test]
fn a_cluster_id_with_a_leading_dash_needs_an_equals_sign() {
    let fixture = Workdir::new();
    let config = fixture.write_voter_config(1, "listeners=CONTROLLER://localhost:29091", VOTERS);
    let id = "-abcdefghijklmnopqrstQ";
    for release in ["3.9.2", "4.4.0"] {
        let format_with_id =
            |id: &[&str]| run_cli(&[&["format", "-c", &config, "--kafka", release], id].concat());
        let error = "usage: argument --cluster-id: expected one argument";
        format_with_id(&["-t", id]).assert_err(1, error);
        assert!(!fixture.join("data-1").exists(), "nothing is formatted");
        format_with_id(&[&format!("-t={id}")]).assert_code(0);
        let meta = fs::read_to_string(fixture.join("data-1/meta.properties")).unwrap();
        assert!(meta.contains(&format!("cluster.id={id}")), "{meta}");
        fs::remove_dir_all(fixture.join("data-1")).unwrap();
    }
}

#[test]
fn config_validation_depends_on_the_release() {
    let before_4_2 = [
        "3.9.1", "3.9.2", "4.0.0", "4.0.1", "4.0.2", "4.1.1", "4.1.2",
    ];
    let since_4_2 = ["4.2.0", "4.2.1", "4.3.0", "4.3.1", "4.4.0"];
    let all = [&before_4_2[..], &since_4_2[..]].concat();
    let shared_port = "process.roles=broker,controller\nlisteners=PLAINTEXT://h:9093,CONTROLLER://h:9093\n\
                    log.dirs=@W@/data\n";
    let empty_item =
        "process.roles=controller\nlisteners=CONTROLLER://h:9093\nlog.dirs=@W@/data,\n";
    let duplicate_role = "process.roles=controller,controller\nlisteners=CONTROLLER://h:9093\n\
                 log.dirs=@W@/data\n";
    for (lines, rejecting_releases) in [
        (shared_port, &all[..]),
        (empty_item, &since_4_2[..]),
        (duplicate_role, &before_4_2[..]),
    ] {
        for release in &all {
            let fixture = Workdir::new();
            let rest = "node.id=1\ncontroller.listener.names=CONTROLLER\n\
                        controller.quorum.voters=1@h:9093\n";
            let config = fixture.write_config("server.properties", &format!("{lines}{rest}"));
            let is_rejected = rejecting_releases.contains(release);
            let output = run_format(&config, CLUSTER, release);
            assert_eq!(
                output.code,
                u8::from(is_rejected),
                "{release}: {lines}{output:?}"
            );
            assert_eq!(fixture.join("data").exists(), !is_rejected);
            let output = run_cli(&["rehearse", "-c", &config, "--on", release]);
            let expected = if is_rejected { 2 } else { 0 };
            assert_eq!(output.code, expected, "{release}: {lines}{output:?}");
        }
    }
}

#[test]
fn a_misspelled_property_is_reported_and_ignored_as_in_kafka() {
    let fixture = Workdir::new();
    let listeners = "listeners=CONTROLLER://localhost:29091";
    let config = fixture.write_voter_config(1, listeners, "1@localhost:29091");
    run_format(&config, CLUSTER, "4.4.0").assert_code(0);
    let lines = fs::read_to_string(&config).unwrap();
    let custom_properties = "my.reporter.url=x\nlistener.name.controller.sasl.jaas.config=x\nconfig.providers.mine.class=x\n";
    let misspelled = format!("{lines}{custom_properties}metadata.max.idle.intreval.ms=0\n");
    let line = misspelled.lines().count();
    fs::write(&config, misspelled).unwrap();
    let printed = rehearse(std::slice::from_ref(&config), "4.4.0", 0);
    assert_contains(&printed, "a controller is active at the end");
    assert_eq!(printed.matches("warning").count(), 1, "{printed}");
    let expected = format!(
        "warning: {config}:{line}: Kafka ignores `metadata.max.idle.intreval.ms`, which is not a property of any release; did \
         you mean `metadata.max.idle.interval.ms`?"
    );
    assert_contains(&printed, &expected);
}

#[test]
fn a_broker_without_controllers_is_refused() {
    let tmp = unpack_golden("c-restart-static-4.4.0");
    let data = tmp.path().join("phase-2/node-1/data");
    let config = tmp.write(
        "broker.properties",
        &format!(
            "process.roles=broker\nnode.id=1\ncontroller.listener.names=C\nlisteners=PLAINTEXT://h:9092\n\
             controller.quorum.voters=9@h:9093\nlog.dirs={}\n",
            data.display()
        ),
    );
    let output = run_cli(&["rehearse", "-c", &config, "--on", "4.4.0"]);
    assert_eq!((output.code, output.out.as_str()), (2, ""), "{output:?}");
    assert!(output.err.contains("no node is a controller"), "{output:?}");
    assert!(output.err.contains("broker.properties"), "{output:?}");
}

/// Duplicated batches in an input log are external corruption, so they must not be reported as an invariant violation.
#[test]
fn a_damaged_log_violates_no_invariant() {
    for from in [0, 91, 200] {
        let tmp = unpack_golden("a-static-f4.3.1-s4.4.0");
        let config = tmp.config("final/node-1");
        let log = tmp
            .path()
            .join("final/node-1/data/__cluster_metadata-0/00000000000000000000.log");
        let intact = fs::read(&log).unwrap();
        fs::write(&log, [&intact[..], &intact[from..from + 330]].concat()).unwrap();
        let output = run_cli(&["rehearse", "-c", &config, "--on", "4.4.0"]);
        assert!(!output.out.contains("violated"), "{from}: {output:?}");
        assert!(!output.out.contains("LOG-2"), "{from}: {output:?}");
    }
}

fn swap_directory_ids(tmp: &Path) {
    let [first, second] = ["node-1/data/meta.properties", "node-2/data/meta.properties"];
    let ids = [first, second].map(|file| get_property(tmp.join(file), "directory.id").unwrap());
    set_property(tmp.join(first), "directory.id", &ids[1]);
    set_property(tmp.join(second), "directory.id", &ids[0]);
}

fn remove_cluster_id(tmp: &Path) {
    let path = tmp.join("node-2/data/meta.properties");
    let text = fs::read_to_string(&path).unwrap();
    fs::write(&path, text.replace("cluster.id=", "cluster.name=")).unwrap();
}

fn rotate_voter_addresses(tmp: &Path) {
    for node in 1..=3 {
        let file = format!("node-{node}/server.properties");
        let voters = get_property(tmp.join(&file), "controller.quorum.voters").unwrap();
        let addresses: Vec<&str> = voters
            .split(',')
            .filter_map(|voter| voter.split('@').nth(1))
            .collect();
        let voters = format!("1@{},2@{},3@{}", addresses[1], addresses[2], addresses[0]);
        set_property(tmp.join(&file), "controller.quorum.voters", &voters);
    }
}

fn use_unknown_host(tmp: &Path) {
    for node in 1..=3 {
        let file = format!("node-{node}/server.properties");
        let voters = get_property(tmp.join(&file), "controller.quorum.voters").unwrap();
        let voters = voters.replace("@127.0.0.1:2", "@elsewhere.example:3");
        set_property(tmp.join(&file), "controller.quorum.voters", &voters);
    }
}

fn no_damage(_: &Path) {}

/// The recorded cluster history, the release to start, the included node ids (one digit each), the damage, and the expected message.
type DamageCase = (
    &'static str,
    &'static str,
    &'static str,
    fn(&Path),
    &'static str,
);

#[test]
fn each_kind_of_damage_is_reported() {
    let (dynamic, static_quorum) = ("l2-snapshots-4.1.2", "l2-snapshots-static-4.0.2");
    let cases: [DamageCase; 7] = [
        (
            dynamic,
            "4.1.2",
            "1",
            no_damage,
            "1 of 3 voters is given and running, and 2 are needed: nodes 2 and 3 are missing",
        ),
        (
            dynamic,
            "4.1.2",
            "123",
            swap_directory_ids,
            "voter 1 is known under another directory id",
        ),
        (
            static_quorum,
            "4.0.2",
            "123",
            remove_cluster_id,
            "node 2 exits on 4.0.2: meta.properties cannot be used",
        ),
        (
            static_quorum,
            "4.0.2",
            "123",
            rotate_voter_addresses,
            ", where node 2 listens",
        ),
        (
            static_quorum,
            "4.0.2",
            "123",
            use_unknown_host,
            "and no configuration given has a controller listener there",
        ),
        (
            dynamic,
            "3.9.2",
            "123",
            no_damage,
            "3.9.2 supports 3.0-IV1 to 3.9-IV0",
        ),
        (
            "l3-kraftversion-3.9.2",
            "3.9.2",
            "123",
            no_damage,
            "kraft.version is 0, and controller.quorum.voters is not set",
        ),
    ];
    for (history, release, nodes, damage, reason) in cases {
        let (tmp, configs) = unpack_history(history, "final");
        damage(tmp.path());
        let included = configs
            .into_iter()
            .zip('1'..)
            .filter_map(|(config, id)| nodes.contains(id).then_some(config));
        let args = split_args("rehearse --seeds 1 --now 2026-12-17", &["--on", release]);
        let printed = run_with_configs(&args, &included.collect::<Vec<_>>()).out;
        assert_contains(&printed, reason);
    }
}
