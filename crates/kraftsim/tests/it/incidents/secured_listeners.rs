//! Tests that every printed call of Kafka's tools takes the user's client settings, if its listener is secured.

use std::os::unix::fs::MetadataExt as _;

use super::copies::Copies;
use crate::workdir::{Workdir, assert_contains, kept_nodes, list, repo_file, strings_at};

const SETTINGS: &str = "security.protocol=SSL\nnode.id=9\nssl.key.password=a";

/// A dynamic quorum whose controller listener has this protocol.
fn quorum(format: &str, protocol: &str) -> Workdir {
    let dir = Workdir::after(&format!(
        "version 5\nenvironment ideal\ncontrollers 1 2 3\n{format}\nstart all\nrun until active within 10s\nrun 2s\nstop all\n"
    ));
    let lines = format!(
        "listener.security.protocol.map=CONTROLLER:{protocol}\nsasl.mechanism.controller.protocol=PLAIN\nsasl.enabled.mechanisms=PLAIN\n\
         listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
         username=\"a\" password=\"b\" user_a=\"b\";\n"
    );
    for id in 1..=3 {
        let file = format!("kept/a/node-{id}/server.properties");
        dir.write(&file, dir.read(&file) + &lines);
    }
    dir
}

/// Saves the first procedure, and tools that log their calls. One that connects fails unless its file has the settings.
fn save_procedure(dir: &Workdir, line: &str) {
    let document = dir.json(line);
    let checks = list(&document["procedures"][0]["commands"]).iter();
    let checks = checks.filter_map(|command| command["host_check"].as_str());
    let script = dir.stdout(&format!("{line} --procedure 1"));
    // The folder stands for all hosts.
    dir.write(
        "script",
        checks.fold(script, |script, check| script.replace(check, "true")),
    );
    dir.write("client.properties", SETTINGS);
    dir.write("wrong.properties", "");
    dir.write(
        "tool",
        r#"#!/bin/sh
file=$(echo "$*" | sed -n 's/.*--command-config \([^ ]*\).*/\1/p')
case "$*" in *--dry-run) exit;; *--bootstrap-*) grep -qx ssl.key.password=a "$file" || exit 1;; esac
echo "$*" | grep -Eo '^format|describe|(add|remove)-controller' >>"$CALLS"
"#,
    );
}

/// Pastes the saved procedure, and returns the calls of the tools.
fn calls(dir: &Workdir, variables: &str) -> Vec<String> {
    dir.shell(&format!(
        "rm -rf bin backup-*; mkdir bin; chmod +x tool; for name in storage metadata-quorum; do cp tool bin/kafka-$name.sh; done; : >calls
         sed 's/^# only then type \\(DONE=[0-9]*\\).*/\\1/' script | CALLS=$PWD/calls {variables} PATH=$PWD/bin:$PATH sh 2>/dev/null || true"
    ));
    dir.read("calls").lines().map(str::to_owned).collect()
}

#[test]
#[cfg(feature = "full-tests")]
fn a_voter_is_removed_only_if_the_settings_can_add_it_again() {
    for protocol in crate::tier::sample(1, ["SASL_PLAINTEXT", "SSL", "SASL_SSL"]) {
        let dir = quorum("format all initial-controllers", protocol);
        dir.shell("rm -r kept/a/node-3/data/*");
        let line = format!("diagnose --on 4.4.0 --seeds 1 {}", kept_nodes(&[1, 2, 3]));
        save_procedure(&dir, &line);
        let with = |file: &str| calls(&dir, &format!("CONTROLLER_CLIENT_PROPERTIES={file}"));
        assert_eq!(with(""), [""; 0]);
        assert_eq!(with("missing.properties"), [""; 0]);
        assert_eq!(with("wrong.properties"), ["format"]);
        let steps = [
            "format",
            "describe",
            "remove-controller",
            "describe",
            "add-controller",
        ];
        assert_eq!(with("client.properties"), steps);
        dir.shell("cp -p add-*.properties generated");
        assert!(
            dir.read("generated")
                .starts_with(&format!("{SETTINGS}\n\nnode.id=3\n"))
        );
        assert_eq!(dir.join("generated").metadata().unwrap().mode() & 0o077, 0);
    }
}

/// `oracle/kafka-oracle secured` has run these requests on real controllers.
#[test]
#[cfg(feature = "full-tests")]
fn the_requests_are_those_that_have_repaired_a_real_quorum() {
    let recording = repo_file("tests/kafka-recordings/samples/secured-quorum.json");
    let recording: serde_json::Value = serde_json::from_str(&recording).unwrap();
    assert_eq!(recording["with_wrong_password"], recording["before"]);
    assert_eq!(recording["after"]["3"], recording["new_directory"]);
    let dir = quorum("format all initial-controllers", "SASL_PLAINTEXT");
    dir.shell("rm -r kept/a/node-3/data/*");
    let document = dir.json(&format!(
        "diagnose --on 4.4.0 --seeds 1 {}",
        kept_nodes(&[1, 2, 3])
    ));
    let requests = super::commands(&document["procedures"][0], "admin");
    // Addresses, paths and ids have digits, and differ.
    let form = |line: &str| {
        let words = line.split(' ').map(|word| word.split('=').next().unwrap());
        let words = words.filter(|word| !word.contains(|c: char| c.is_ascii_digit()));
        words.collect::<Vec<_>>().join(" ")
    };
    let printed: Vec<_> = strings_at(&requests, "shell")
        .into_iter()
        .map(form)
        .collect();
    assert_eq!(
        printed,
        Vec::from_iter(super::strings(&recording["requests"]).map(form))
    );
}

#[test]
fn a_remedy_has_the_settings_only_on_a_secured_listener() {
    for (protocol, file) in [
        ("PLAINTEXT", "FILE"),
        ("SASL_PLAINTEXT", "CLIENT_PROPERTIES_AND_SERVER_PROPERTIES"),
    ] {
        let dir = quorum(
            "format 1 standalone\nformat 2 3 no-initial-controllers",
            protocol,
        );
        let expected =
            format!("--bootstrap-controller CONTROLLER --command-config {file} add-controller");
        for command in ["rehearse", "rehearse --json", "diagnose", "diagnose --json"] {
            let text = dir.stdout(&format!(
                "{command} --on 4.4.0 --seeds 1 {}",
                kept_nodes(&[1, 2, 3])
            ));
            assert_contains(&text, &expected);
            assert_eq!(text.contains("CLIENT_PROPERTIES"), protocol != "PLAINTEXT");
            assert!(
                protocol == "PLAINTEXT" || !text.contains("config FILE"),
                "{text}"
            );
        }
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn an_election_takes_the_settings_of_the_brokers_listener() {
    let copies = Copies::new("zeroed-tails", "3.9.2");
    copies.dir.shell(
        r"for file in *.gz; do
            mkdir files; tar xzf $file -C files; tar tzf $file >members
            sed -i 's/:PLAINTEXT/:SSL/g' files/manifest.json
            tar czf $file -C files -T members; rm -r files
        done",
    );
    let script = copies.text("diagnose --procedure 1");
    let calls = script.lines().flat_map(|line| line.split(" && "));
    let calls: Vec<_> = calls
        .filter(|call| call.contains("--bootstrap-server"))
        .collect();
    assert_eq!(calls.len(), 2, "{script}");
    assert_contains(
        calls[0],
        r#"--command-config "${BROKER_CLIENT_PROPERTIES:?"#,
    );
    assert_contains(calls[0], "--describe");
    assert_contains(calls[1], r#"--admin.config "${BROKER_CLIENT_PROPERTIES:?"#);
}
