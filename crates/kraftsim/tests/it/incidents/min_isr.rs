//! Tests the warning that enabling eligible leader replicas changes the `min.insync.replicas` of brokers.
//!
//! Real Kafka 4.4.0, with 2 only in the brokers' files, acknowledged a write with one replica after `upgrade --release-version 4.4`.
#![cfg(feature = "full-tests")]

use serde_json::{Value, json};

use crate::workdir::{CLUSTER_ID, Workdir, assert_contains, has_kind, kept_nodes, list, rows_with};

const KIND: &str = "min-isr-overridden";
const NEW: &str = "--new-cluster --on 4.4.0";
const FINALIZE: &str = "--release-version 4.4";
const ROLL: &str = "--on 3.9.2 --roll 4.4.0 --roll-brokers 4.4.0";

/// A node's id, roles, and `min.insync.replicas` in its file.
type Node = (i32, &'static str, Option<i32>);

const CONTROLLER: &str = "controller";
const BROKER: &str = "broker";
const COMBINED: &str = "broker,controller";
const ONLY_BROKERS_HAVE_2: [Node; 3] = [
    (1, CONTROLLER, None),
    (11, BROKER, Some(2)),
    (12, BROKER, Some(2)),
];

struct Cluster {
    dir: Workdir,
    inputs: String,
}

impl Cluster {
    fn new(nodes: &[Node]) -> Self {
        let dir = Workdir::new();
        let voters = nodes.iter().filter(|node| node.1 != BROKER);
        let voters: Vec<_> = voters
            .map(|(id, ..)| format!("{id}@host-{id}:9093"))
            .collect();
        let mut inputs = Vec::new();
        for (id, roles, min_isr) in nodes {
            let listeners = roles
                .replace(BROKER, &format!("PLAINTEXT://host-{id}:9092"))
                .replace(CONTROLLER, &format!("CONTROLLER://host-{id}:9093"));
            let min_isr = min_isr.map(|value| format!("min.insync.replicas={value}"));
            let text = format!(
                "node.id={id}\nprocess.roles={roles}\nlisteners={listeners}\ncontroller.listener.names=CONTROLLER\n\
                controller.quorum.voters={}\nlog.dirs=data-{id}\n{}\n",
                voters.join(","),
                min_isr.unwrap_or_default()
            );
            dir.write(&format!("{id}.properties"), text);
            inputs.push(format!("-c {id}.properties"));
        }
        let inputs = inputs.join(" ");
        Cluster { dir, inputs }
    }

    /// The archives of controller 1, and of broker 11 with 2 in its file, after a scenario with these commands.
    fn collected(release: &str, commands: &str) -> Self {
        Self::collected_with("", release, commands)
    }

    fn collected_with(settings: &str, release: &str, commands: &str) -> Self {
        let scenario = format!(
            "version 5\nenvironment ideal\nseed 1000\ncontrollers 1\nbrokers 11\n{settings}set 11 min.insync.replicas 2\nrelease {release}\nformat all\nstart all\nrun 10s\n{commands}\nrun 2s\nstop 11\nrun 2s\nstop 1\nrun 2s\n"
        );
        let dir = Workdir::after_with(&scenario, "--bless");
        dir.collect_kept(&[1, 11]);
        let inputs = "1.tar.gz 11.tar.gz".to_owned();
        Cluster { dir, inputs }
    }

    fn verdict(&self, options: &str) -> Value {
        let line = format!("rehearse {} --seeds 1 --jobs 1 {options}", self.inputs);
        self.dir.verdict(&line)
    }

    fn shell(&self, script: &str) {
        self.dir.shell(script);
    }

    fn format(&self, id: i32, options: &str) {
        let line = format!("format --kafka 4.4.0 -t {CLUSTER_ID} -c {id}.properties {options}");
        self.dir.run_ok(&line);
    }

    fn remedy(&self, options: &str) -> String {
        let problems = of_kind(&self.verdict(options)["problems"]);
        problems[0]["remedy"].as_str().unwrap().to_owned()
    }

    /// Each change as `[step, nodes, in_file, replaced, in_force, if_active]`.
    fn changes(&self, options: &str) -> Value {
        let (verdict, mut changes) = (self.verdict(options), Vec::new());
        for problem in list(&verdict["problems"]) {
            if problem["kind"] != KIND {
                assert_eq!(problem["status"], "warning", "{verdict}");
                continue;
            }
            let mut status = "warning";
            for change in list(&problem["overrides"]) {
                assert_eq!(change["key"], "min.insync.replicas");
                if change["in_force"].as_i64() < change["replaced"].as_i64() {
                    status = "unhealthy";
                }
                let values = ["nodes", "in_file", "replaced", "in_force", "if_active"]
                    .map(|key| &change[key]);
                changes.push(json!([&[&problem["step"]][..], &values].concat()));
            }
            assert_eq!(problem["status"], status);
        }
        json!(changes)
    }
}

fn of_kind(entries: &Value) -> Vec<Value> {
    list(&rows_with(entries, "kind", KIND)).to_vec()
}

#[test]
fn a_step_that_enables_elr_lowers_the_value() {
    let cluster = Cluster::new(&ONLY_BROKERS_HAVE_2);
    let by_feature = "--upgrade-feature metadata.version=4.1 --upgrade-feature eligible.leader.replicas.version=1";
    for (steps, expected) in [
        (FINALIZE, json!([[4, [11, 12], 2, 2, 1, []]])),
        (by_feature, json!([[5, [11, 12], 2, 2, 1, []]])),
        ("--upgrade-feature metadata.version=4.1", json!([])),
    ] {
        let changes = cluster.changes(&format!("--new-cluster {ROLL} {steps}"));
        assert_eq!(changes, expected, "{steps}");
    }
    cluster.shell("cat 1.properties >new.properties; echo min.insync.replicas=2 >>new.properties");
    let remedied = format!(
        "--new-cluster --on 3.9.2 --then-config 1=new.properties --roll 4.4.0 --roll-brokers 4.4.0 {FINALIZE}"
    );
    assert_eq!(cluster.changes(&remedied), json!([]));
}

#[test]
fn a_bootstrap_fails_until_the_remedy_is_followed() {
    let cluster = Cluster::new(&ONLY_BROKERS_HAVE_2);
    assert_eq!(cluster.changes(NEW), json!([[1, [11, 12], 2, 2, 1, []]]));
    let status = |requirement| {
        cluster.verdict(&format!("{NEW} --require {requirement}"))["exit_status"].take()
    };
    assert_eq!([status("healthy"), status("passed")], [1, 1]);
    let remedy = cluster.remedy(NEW);
    let setting = remedy.rsplit(' ').next().unwrap();
    cluster.shell(&format!("echo {setting} >>1.properties"));
    assert_eq!(status("passed"), 0);
}

#[test]
fn every_difference_between_the_files_counts() {
    let cases: [(&[Node], Value); 5] = [
        (
            &[(1, CONTROLLER, Some(2)), (11, BROKER, None)],
            json!([[1, [11], null, 1, 2, []]]),
        ),
        (&[(1, CONTROLLER, None), (11, BROKER, Some(1))], json!([])),
        (&[(1, COMBINED, Some(2))], json!([])),
        (
            &[
                (1, COMBINED, Some(2)),
                (2, COMBINED, Some(2)),
                (3, COMBINED, None),
            ],
            json!([[1, [3], null, 1, 2, [1, 2]], [1, [1, 2], 2, 2, 1, [3]]]),
        ),
        (
            &[
                (1, CONTROLLER, Some(2)),
                (2, CONTROLLER, None),
                (3, CONTROLLER, Some(2)),
                (11, BROKER, Some(2)),
            ],
            json!([[1, [11], 2, 2, 1, [2]]]),
        ),
    ];
    for (nodes, expected) in cases {
        assert_eq!(Cluster::new(nodes).changes(NEW), expected, "{nodes:?}");
    }
}

#[test]
fn a_later_change_of_a_file_is_overridden_too() {
    let cluster = Cluster::new(&[(1, CONTROLLER, None), (11, BROKER, None)]);
    cluster.shell("cat 11.properties >new.properties; echo min.insync.replicas=2 >>new.properties");
    let changes = cluster.changes(&format!(
        "{NEW} --then-config 11=new.properties --roll 4.4.0"
    ));
    assert_eq!(changes, json!([[2, [11], 2, 2, 1, []]]));
}

#[test]
fn freshly_formatted_directories_are_checked() {
    let cluster = Cluster::new(&ONLY_BROKERS_HAVE_2);
    for (id, ..) in ONLY_BROKERS_HAVE_2 {
        cluster.format(id, "");
    }
    assert_eq!(
        cluster.changes("--on 4.4.0"),
        json!([[1, [11, 12], 2, 2, 1, []]])
    );
    let line = format!("diagnose --on 4.4.0 --seeds 1 {}", cluster.inputs);
    let parts = ["in the file: 2; in force: 1"];
    cluster.dir.expect(&line, 1, &parts);
}

#[test]
fn archives_are_compared_with_their_dynamic_values() {
    for (commands, expected) in [
        ("", json!([[4, [11], 2, 2, 1, []]])),
        ("alter-config cluster set min.insync.replicas 2", json!([])),
        ("alter-config cluster set min.insync.replicas 1", json!([])),
        (
            "alter-config broker 11 set min.insync.replicas 3",
            json!([[4, [11], 2, 3, 1, []]]),
        ),
    ] {
        let changes = Cluster::collected("3.9.2", commands).changes(&format!("{ROLL} {FINALIZE}"));
        assert_eq!(changes, expected, "{commands}");
    }
}

#[test]
fn the_remedy_lowers_the_value_of_no_broker() {
    for (controller, brokers, advised) in [
        (Some(2), [Some(2), None], 2),
        (Some(2), [None, None], 2),
        (Some(2), [Some(3), Some(1)], 3),
        (Some(3), [Some(2), Some(2)], 2),
    ] {
        let nodes = [
            (1, CONTROLLER, controller),
            (11, BROKER, brokers[0]),
            (12, BROKER, brokers[1]),
        ];
        let remedy = Cluster::new(&nodes).remedy(NEW);
        assert!(
            remedy.ends_with(&format!("={advised}")),
            "{nodes:?}: {remedy}"
        );
    }
}

#[test]
fn a_value_in_force_is_reported_only_if_the_controller_wrote_it() {
    const ENABLE: &str = "admin upgrade-feature eligible.leader.replicas.version 1";
    for (release, commands, expected) in [
        ("4.4.0", "", json!([[1, [11], 2, 2, 1, []]])),
        ("4.0.2", ENABLE, json!([[1, [11], 2, 2, 1, []]])),
        (
            "4.4.0",
            "alter-config cluster set min.insync.replicas 1",
            json!([]),
        ),
    ] {
        let cluster = Cluster::collected(release, commands);
        assert_eq!(cluster.changes("--on 4.4.0"), expected, "{commands}");
        if expected == json!([]) {
            assert!(of_kind(&cluster.verdict("--on 4.4.0")["not_checked"]).is_empty());
        } else {
            let remedy = cluster.remedy("--on 4.4.0");
            assert!(
                remedy.starts_with("run kafka-configs.sh") && remedy.ends_with("=2"),
                "{remedy}"
            );
        }
    }
}

#[test]
fn a_lower_value_that_only_a_snapshot_has_is_reported_if_the_controller_can_have_written_it() {
    let settings = "set metadata.log.max.record.bytes.between.snapshots 1024\n";
    let set = |value| format!("alter-config cluster set min.insync.replicas {value}\n");
    for (release, command, expected) in [
        ("4.4.0", String::new(), json!([[1, [11], 2, 2, 1, []]])),
        ("4.4.0", set(3), json!([])),
        ("3.9.2", set(1), json!([])),
    ] {
        let mut cluster = Cluster::collected_with(settings, release, &format!("{command}run 30s"));
        // Retention has removed the log below each snapshot.
        cluster.shell(
            "rm kept/a/node-*/data/__cluster_metadata-0/*.log kept/a/node-*/data/*/*.snapshot",
        );
        cluster.inputs = kept_nodes(&[1, 11]);
        let changes = cluster.changes("--on 4.4.0");
        assert_eq!(changes, expected, "{release} {command}");
    }
}

#[test]
fn a_procedure_that_formats_a_new_cluster_warns() {
    let mut cluster = Cluster::new(&ONLY_BROKERS_HAVE_2);
    cluster.shell("sed -i 's/^controller.quorum.voters=1@/controller.quorum.bootstrap.servers=/' *.properties");
    for (id, flag) in [(1, " --standalone"), (11, ""), (12, "")] {
        cluster.format(id, flag);
    }
    cluster.shell("rm -rf data-*/__cluster_metadata-0");
    cluster.inputs += " --on 4.4.0 --seeds 1";
    let document = cluster.dir.json(&format!("diagnose {}", cluster.inputs));
    let procedure = &document["procedures"][0];
    let values = ["nodes", "replaced", "in_force"].map(|key| &procedure["overrides"][0][key]);
    assert_eq!(
        json!([procedure["kind"], values]),
        json!(["reformat", [[11, 12], 2, 1]])
    );
    for (option, expected) in [
        ("", "lowers min.insync.replicas from 2 to 1"),
        (" --procedure 1", "# what to do: "),
    ] {
        let line = format!("diagnose {}{option}", cluster.inputs);
        assert_contains(&cluster.dir.stdout(&line), expected);
    }
}

#[test]
fn a_file_that_is_changed_under_a_dynamic_value_is_reported() {
    let cluster = Cluster::collected("4.4.0", "alter-config cluster set min.insync.replicas 1");
    cluster.shell("cat kept/a/node-11/server.properties >new.properties; echo min.insync.replicas=3 >>new.properties");
    let changes = cluster.changes("--on 4.4.0 --then-config 11=new.properties --roll 4.4.0");
    assert_eq!(changes, json!([[2, [11], 3, 3, 1, []]]));
}

#[test]
fn removing_the_value_of_a_broker_is_harmless_if_the_cluster_has_the_same() {
    let for_cluster = "admin alter-config cluster set min.insync.replicas 2";
    // Without a value for the cluster, the controller writes 1.
    for (value, other, is_warning) in [
        (2, for_cluster, false),
        (3, for_cluster, true),
        (1, "", false),
    ] {
        let commands =
            format!("admin alter-config broker 11 set min.insync.replicas {value}\n{other}");
        let verdict = Cluster::collected("3.9.2", &commands).verdict(&format!("{ROLL} {FINALIZE}"));
        for kind in [KIND, "removed-configs"] {
            assert_eq!(
                has_kind(&verdict["problems"], kind),
                is_warning,
                "{verdict}"
            );
        }
        let text = verdict.to_string();
        assert_eq!(text.contains("from the dynamic value 3 to 2"), is_warning);
    }
}

#[test]
fn brokers_that_are_not_given_are_listed_as_not_checked() {
    let mut cluster = Cluster::collected("3.9.2", "");
    let count = |cluster: &Cluster, steps| {
        of_kind(&cluster.verdict(&format!("{ROLL}{steps}"))["not_checked"]).len()
    };
    assert_eq!(count(&cluster, " --release-version 4.4"), 0);
    "1.tar.gz".clone_into(&mut cluster.inputs);
    assert_eq!(count(&cluster, " --release-version 4.4"), 1);
    assert_eq!(count(&cluster, ""), 0);
}

#[test]
fn explore_and_explain_list_it_for_every_release_with_elr() {
    let dir = Workdir::new();
    for (from, to, is_listed) in [
        ("3.9.2", "4.0.2", true),
        ("4.3.1", "4.4.0", true),
        ("3.9.1", "3.9.2", false),
    ] {
        let line =
            format!("explore --from {from} --to {to} --seeds 1 --voters 1 --jobs 1 --accept all");
        let document = dir.json(&line);
        let mut hazards = list(&document["hazards"]).iter();
        assert_eq!(
            hazards.any(|row| row["name"] == KIND && row["of_upgrade"] == true),
            is_listed
        );
        for line in [line, format!("explain {from} {to}")] {
            let text = dir.stdout_ok(&line);
            assert_eq!(text.contains(KIND), is_listed, "{line}");
        }
    }
    assert_eq!(dir.json(&format!("explain {KIND}"))["kind"], "side-effect");
}
