//! Pastes every block of a procedure on every host. The hosts are folders with the same paths.
#![cfg(feature = "full-tests")]

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::workdir::{Workdir, assert_contains, list};

const PROPERTIES: &str = "server.properties";
/// Converts the properties of each host to the variables of a container, in `kafka.env`.
const TO_VARIABLES: &str = r#"for host in host-*; do
    awk -F= '{ name = toupper($1); gsub(/\./, "_", name); sub(/^[^=]*/, "KAFKA_" name); print }' $host/server.properties >$host/kafka.env
    rm $host/server.properties
done"#;

struct Hosts {
    dir: Workdir,
    options: String,
}

struct Block {
    node: i32,
    text: String,
}

fn read_tree(path: &Path, tree: &mut BTreeMap<PathBuf, Option<Vec<u8>>>) {
    tree.insert(path.to_owned(), fs::read(path).ok());
    for entry in fs::read_dir(path).into_iter().flatten() {
        read_tree(&entry.unwrap().path(), tree);
    }
}

impl Hosts {
    /// For a recording of Kafka 3.9.2.
    fn new(recovery: &str) -> Self {
        Hosts::on(recovery, "3.9.2")
    }

    /// Moves each node of a cluster in `tests/kafka-recordings/recoveries` to `host-ID`, with the log directory `data`.
    fn on(recovery: &str, release: &str) -> Self {
        let dir = Workdir::recorded(&format!("recoveries/{recovery}"));
        dir.shell(
            r"for file in ?.properties; do
                id=${file%.*}; mkdir host-$id; mv data-$id host-$id/data
                sed 's/data-[0-9]/data/' $file >host-$id/server.properties; rm $file
            done
            mkdir bin; for tool in storage leader-election metadata-quorum features; do
                printf '#!/bin/sh\necho %s >>calls\n' $tool >bin/kafka-$tool.sh; chmod +x bin/kafka-$tool.sh
            done",
        );
        // The procedures restart killed brokers, which hits a known bug of 3.9.2.
        let options =
            format!("--on {release} --now 2026-12-28 --seeds 1 --jobs 1 --accept KAFKA-18106");
        Hosts { dir, options }
    }

    fn hosts(&self) -> impl Iterator<Item = i32> {
        (1..=4).filter(|id| self.dir.join(&format!("host-{id}")).exists())
    }

    /// The output of `diagnose` for the hosts that have the file `config`, with the paths that the files have on a host.
    fn diagnose(&self, config: &str, options: &str) -> String {
        let mut arguments = vec![format!("diagnose {} {options}", self.options)];
        arguments.extend((config == "kafka.env").then(|| "--image other".to_owned()));
        for id in self.hosts() {
            let config = format!("host-{id}/{config}").replace("ID", &id.to_string());
            let data = format!("host-{id}/data");
            if self.dir.join(&config).exists() {
                arguments.push(format!("-c {config}"));
                arguments.push(if self.dir.join(&data).join("meta.properties").exists() {
                    format!("--data {}={data}", self.configured_id(id))
                } else {
                    format!("--unformatted {id}")
                });
            }
        }
        let output = self.dir.run(&arguments.join(" "));
        assert!(output.stderr.is_empty(), "{output:?}");
        let text = String::from_utf8(output.stdout).unwrap();
        (1..=4).fold(text, |text, id| text.replace(&format!("host-{id}/"), ""))
    }

    fn json(&self, config: &str) -> serde_json::Value {
        serde_json::from_str(&self.diagnose(config, "--json")).unwrap()
    }

    fn configured_id(&self, host: i32) -> i32 {
        let text = fs::read_to_string(self.dir.join(&format!("host-{host}/{PROPERTIES}")));
        let text = text.unwrap_or_default();
        let id = text.lines().find_map(|line| line.strip_prefix("node.id="));
        id.map_or(host, |id| id.parse().unwrap())
    }

    /// The blocks of the first procedure of a kind, each after the assignment of `DONE` that it needs.
    fn blocks(&self, config: &str, kind: &str) -> Vec<Block> {
        let document = self.json(config);
        let mut procedures = list(&document["procedures"]).iter();
        let index = procedures.position(|procedure| procedure["kind"] == kind);
        let number = index.unwrap_or_else(|| panic!("{document}")) + 1;
        let script = self.diagnose(config, &format!("--procedure {number}"));
        let parts: Vec<_> = script.split("# on the host of node ").collect();
        let blocks = parts.windows(2).map(|pair| {
            // The hint is the line before the heading.
            let hint = pair[0].lines().last().unwrap();
            let done = hint.strip_prefix("# only then type ").unwrap_or_default();
            let (heading, text) = pair[1].split_once(":\n").unwrap();
            assert!(
                heading.ends_with("from which data is its log directory"),
                "{heading}"
            );
            let [node, done] = [heading, done].map(|text| text.split(',').next().unwrap());
            let (node, text) = (node.parse().unwrap(), format!("{done}\n{text}"));
            Block { node, text }
        });
        let blocks: Vec<_> = blocks.collect();
        assert_eq!(blocks.len(), script.matches("\n(set -e\n").count());
        assert!(!blocks.is_empty(), "{script}");
        blocks
    }

    /// Pastes commands into a shell on a host. Returns their errors if they fail.
    fn paste(&self, host: i32, commands: &str) -> Result<(), String> {
        let path = format!("{}:/usr/bin:/bin", self.dir.join("bin").display());
        let is_container = self.dir.join(&format!("host-{host}/kafka.env")).exists();
        let output = Command::new("sh")
            .args(["-c", &format!("{commands}\necho status $?")])
            .env_clear()
            .env("PATH", path)
            .envs(is_container.then_some(("SERVER_PROPERTIES", "written-by-the-image")))
            .current_dir(self.dir.join(&format!("host-{host}")))
            .output()
            .unwrap();
        match output.stdout.as_slice() {
            b"status 0\n" => Ok(()),
            b"status 1\n" => Err(String::from_utf8(output.stderr).unwrap()),
            _ => panic!("the shell has closed: {output:?}"),
        }
    }

    fn assert_refused(&self, host: i32, block: &Block) {
        let message = format!("for the host of node {},", block.node);
        self.assert_stops(host, block, &message);
    }

    /// Asserts that a block fails with a message, and changes no file.
    fn assert_stops(&self, host: i32, block: &Block, message: &str) {
        let files = || {
            let mut tree = BTreeMap::new();
            read_tree(self.dir.path(), &mut tree);
            tree
        };
        let before = files();
        let errors = self.paste(host, &block.text).expect_err(&block.text);
        assert_contains(&errors, message);
        assert!(files() == before, "host {host}: {}", block.text);
    }

    /// Pastes each block on its host, and on all other hosts before and after that.
    fn carry_out(&self, blocks: &[Block]) {
        let hosts = self.hosts().map(|host| (self.configured_id(host), host));
        let hosts: BTreeMap<_, _> = hosts.collect();
        for block in blocks {
            let own = hosts[&block.node];
            let others = || self.hosts().filter(|host| *host != own);
            others().for_each(|host| self.assert_refused(host, block));
            assert_eq!(self.paste(own, &block.text), Ok(()), "{}", block.text);
            self.dir.shell(&format!(
                "for host in host-*; do cp host-{own}/*.tar $host/ 2>/dev/null || true; done"
            ));
            others().for_each(|host| self.assert_refused(host, block));
        }
    }

    fn assert_healthy(&self, config: &str) {
        let document = self.json(config);
        assert_eq!(document["verdict"]["exit_status"], 0, "{document}");
    }
}

#[test]
fn a_log_is_copied_between_hosts_with_equal_paths() {
    let hosts = Hosts::new("corrupt-segment");
    let blocks = hosts.blocks(PROPERTIES, "copy-log");
    assert!(blocks.iter().any(|block| block.node != blocks[0].node));
    hosts.carry_out(&blocks);
    hosts.assert_healthy(PROPERTIES);
}

#[test]
fn the_configuration_identifies_a_host_whose_disk_is_empty_or_missing() {
    for (mistake, config) in [
        ("true", PROPERTIES),
        ("rmdir host-3/data", PROPERTIES),
        (TO_VARIABLES, "kafka.env"),
    ] {
        let hosts = Hosts::new("lost-disk-static");
        hosts.dir.shell(mistake);
        hosts.dir.shell(&format!(
            "mkdir -p host-4/data; sed -E 's/^(node.id|KAFKA_NODE_ID)=3/\\1=33/' host-3/{config} >other"
        ));
        let blocks = hosts.blocks(config, "format-missing");
        hosts.dir.shell(&format!("mv other host-4/{config}"));
        hosts.carry_out(&blocks);
        hosts.dir.shell("grep -q storage host-3/calls");
    }
}

#[test]
fn a_node_with_the_same_id_in_another_cluster_is_refused() {
    for (recovery, kind) in [
        ("corrupt-segment", "copy-log"),
        ("lost-disk-static", "format-missing"),
    ] {
        let hosts = Hosts::new(recovery);
        let blocks = hosts.blocks(PROPERTIES, kind);
        hosts.dir.shell(
            r"for id in 1 2 3; do printf 'version=1\nnode.id=%s\ncluster.id=other\n' $id >host-$id/data/meta.properties; done",
        );
        for block in &blocks {
            hosts.assert_refused(block.node, block);
        }
    }
}

#[test]
fn a_block_accepts_the_cluster_id_that_an_earlier_command_wrote() {
    let hosts = Hosts::new("corrupt-segment");
    hosts.dir.shell(
        "cp host-1/data/__cluster_metadata-0/*.log host-3/data/__cluster_metadata-0/
        sed -i s/^cluster.id=.*/cluster.id=c2NlbmFyaW8tY2x1c3Rlcg/ host-2/data/meta.properties",
    );
    let document = hosts.json(PROPERTIES);
    for command in list(&document["procedures"][0]["commands"]) {
        if let (Some(check), Some(shell)) =
            (command["host_check"].as_str(), command["shell"].as_str())
        {
            let node = command["node"].as_i64().unwrap().try_into().unwrap();
            let checked = format!("{check} && {{ {shell}; }}");
            assert_eq!(hosts.paste(node, &checked), Ok(()));
        }
    }
    hosts.assert_healthy(PROPERTIES);
}

#[test]
fn a_block_for_a_relative_directory_stops_in_another_folder() {
    let hosts = Hosts::new("lost-disk-static");
    let config = hosts.dir.arg("host-3/server.properties");
    let others = "-c host-1/server.properties --data 1=host-1/data -c host-2/server.properties --data 2=host-2/data";
    let document = hosts.dir.json(&format!(
        "diagnose {} {others} -c {config} --unformatted 3",
        hosts.options
    ));
    let mut commands = list(&document["procedures"][0]["commands"]).iter();
    let command = commands.find(|command| command["node"] == 3 && command["shell"].is_string());
    let check = command.unwrap()["host_check"].as_str().unwrap();
    let check_after = |commands| hosts.paste(3, &format!("{commands}\n{check}"));
    assert_eq!(check_after(""), Ok(()));
    assert_contains(&check_after("cd ..").unwrap_err(), "THIS_FOLDER");
    hosts.dir.shell("rmdir host-3/data");
    assert!(check_after("").is_err());
    assert_eq!(check_after("THIS_FOLDER=$PWD"), Ok(()));
    assert!(check_after("THIS_FOLDER=$PWD; cd ..").is_err());
}

#[test]
fn a_block_says_if_it_cannot_check_the_cluster_id() {
    for (mistake, is_omitted) in [
        ("true", false),
        ("sed -i /^cluster.id/d host-*/data/meta.properties", true),
    ] {
        let hosts = Hosts::new("corrupt-segment");
        hosts.dir.shell(mistake);
        let script = hosts.diagnose(PROPERTIES, "--procedure 0");
        let notes = script.matches("# The cluster id is unknown").count();
        assert_eq!(notes, 3 * usize::from(is_omitted));
        let backup = &hosts.json(PROPERTIES)["backup"][1];
        assert_eq!(backup["host_check_omits_cluster_id"] == true, is_omitted);
    }
}

#[test]
fn a_block_changes_nothing_if_a_tool_is_missing() {
    let hosts = Hosts::new("lost-disk-static");
    let blocks = hosts.blocks(PROPERTIES, "format-missing");
    hosts.dir.shell("rm bin/kafka-storage.sh");
    let block = blocks.iter().find(|block| block.node == 3).unwrap();
    hosts.assert_stops(3, block, "kafka-storage.sh is not on the PATH");
}

#[test]
fn hosts_stay_distinct_while_their_node_ids_are_exchanged() {
    let hosts = Hosts::new("corrupt-segment");
    hosts.dir.shell(
        "cp host-1/data/__cluster_metadata-0/*.log host-3/data/__cluster_metadata-0/
        for id in 1 2; do sed -i s/^node.id=.*/node.id=$((3 - id))/ host-$id/server.properties; done",
    );
    hosts.carry_out(&hosts.blocks(PROPERTIES, "change-config"));
    assert_eq!([1, 2].map(|host| hosts.configured_id(host)), [1, 2]);
}

#[test]
fn a_new_host_is_identified_by_its_new_configuration() {
    let hosts = Hosts::on("dynamic-majority-lost", "4.4.0");
    let blocks = hosts.blocks(PROPERTIES, "recreate-voters");
    hosts.dir.shell(
        "for id in 2 3; do mkdir host-$id; sed s/^node.id=1/node.id=$id/ host-1/server.properties >host-$id/server.properties; done",
    );
    hosts.carry_out(&blocks);
    hosts
        .dir
        .shell("for id in 2 3; do grep -qx node.id=$id host-$id/data/meta.properties; done");
}

#[test]
fn the_disk_identifies_a_host_that_has_the_configurations_of_all_nodes() {
    let hosts = Hosts::new("corrupt-segment");
    hosts.dir.shell(
        "for id in 1 2 3; do for host in host-*; do cp host-$id/server.properties $host/$id.properties; done; done",
    );
    hosts.carry_out(&hosts.blocks("ID.properties", "copy-log"));
    hosts.assert_healthy(PROPERTIES);
}

#[test]
fn the_operator_names_the_node_only_if_no_file_does() {
    for (recovery, kind, node, has_disk) in [
        ("corrupt-segment", "copy-log", 3, true),
        ("lost-disk-static", "format-missing", 3, false),
    ] {
        let hosts = Hosts::new(recovery);
        hosts.dir.shell(TO_VARIABLES);
        let blocks = hosts.blocks("kafka.env", kind);
        let block = blocks.iter().find(|block| block.node == node).unwrap();
        // A Compose file with several services has the same syntax as far as the check reads it.
        hosts.dir.shell(
            r#"for host in host-*; do
                printf '%s\n' '  KAFKA_NODE_ID: 1' "  - 'KAFKA_NODE_ID=2'" '  {KAFKA_NODE_ID: "3"}' >$host/kafka.env
            done"#,
        );
        let text = format!("THIS_NODE={node}\n{}", block.text);
        let named = Block { node, text };
        hosts.assert_refused(2, &named);
        if !has_disk {
            hosts.assert_refused(node, block);
        }
        let text = if has_disk { &block.text } else { &named.text };
        assert_eq!(hosts.paste(node, text), Ok(()));
    }
}

#[test]
fn the_check_reads_the_node_id_as_kafka_does() {
    const PROPERTIES_OF_3: &[&str] = &[
        "node.id=3",
        " \t\x0cnode.id \t: 3 \n",
        "node.id 3\r\n",
        "a=b\rnode.id=3\r",
        "broker.id=3\n",
        "node.id=1\nnode.id=3\n#node.id=1\n ! node.id=1\n",
        "no\\\r\n   de.id=\\\n 3\\",
        "# comment \\\nnode.id=3\n",
        "a=b\\\\\nnode.id=+03\n",
        "\\u006Eode\\.id=\\u0033\\t\n",
    ];
    const OTHER_PROPERTIES: &[&str] = &[
        "node.id=33\n",
        "node.id=13\n",
        "node.id=3\nnode.id=1\n",
        "node.id=3\\\n  3\n",
        "node.id=1\na=b\\\r\nnode.id=3\n",
        "node.id=1\nnode-id=3\nmy.node.id=3\nnode.id\\=3\n",
        "node.id=${env:ID}\n",
        "",
    ];
    const VARIABLES_OF_3: &[&str] = &[
        "export KAFKA_NODE_ID='3'\r\n",
        "  KAFKA_NODE_ID: \"3\" # not KAFKA_NODE_ID: 1\n",
        "  - \"KAFKA_BROKER_ID=3\"\n",
        "  environment: {KAFKA_NODE_ID: 3, KAFKA_NODE_ID_FILE: 1}\n",
    ];
    const OTHER_VARIABLES: &[&str] = &[
        "KAFKA_NODE_ID=33\n",
        "# KAFKA_NODE_ID=3\n",
        "KAFKA_NODE_ID=3\nKAFKA_NODE_ID=1\n",
        "KAFKA_NODE_ID: ${KAFKA_NODE_ID:-3}\n",
    ];
    for (conversion, config, accepted, refused) in [
        ("true", PROPERTIES, PROPERTIES_OF_3, OTHER_PROPERTIES),
        (TO_VARIABLES, "kafka.env", VARIABLES_OF_3, OTHER_VARIABLES),
    ] {
        let hosts = Hosts::new("lost-disk-static");
        hosts.dir.shell(conversion);
        let document = hosts.json(config);
        let mut commands = list(&document["backup"]).iter();
        let command = commands.find(|command| command["node"] == 3).unwrap();
        for text in accepted.iter().chain(refused) {
            hosts.dir.write(&format!("host-3/{config}"), text);
            let result = hosts.paste(3, command["host_check"].as_str().unwrap());
            assert_eq!(result.is_ok(), accepted.contains(text), "{text:?}");
        }
    }
}
