//! Tests `kraftsim collect`: which files its archives include and omit, and how other commands read them.
#![cfg(feature = "full-tests")]

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::process::Command;

use serde_json::Value;

use super::{Incident, list};
use crate::workdir::{PROGRAM, Workdir, gunzip};

const REHEARSE: &str = "rehearse --on 4.3.1 --seeds 1 --json";
const ARCHIVES: &str = "host-1.tar.gz host-2.tar.gz host-3.tar.gz host-11.tar.gz";
const NOBODY_UID: u32 = 65534;

fn rehearsal_verdict(folder: &Workdir, node_args: &str) -> Value {
    folder.verdict(&format!("rehearse --on 4.3.1 --seeds 1 {node_args}"))
}

/// Runs a shell script on a healthy cluster (controllers 1 to 3 and broker 11), then collects an archive from each node.
fn collect_after(script: &str) -> Incident {
    let incident = Incident::after("tiered-storage-without-plugin", script);
    incident.collect(&[1, 2, 3, 11]);
    incident
}

fn archive_contains(incident: &Incident, id: i32, text: &str) -> bool {
    let archive = incident.0.read_bytes(&format!("host-{id}.tar.gz"));
    String::from_utf8_lossy(&gunzip(&archive).unwrap()).contains(text)
}

/// Collects node `id` to stdout, and returns the manifest of that archive.
fn manifest(incident: &Incident, id: i32) -> Value {
    let output = incident.0.run(&format!("collect -c {id}.properties -o -"));
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(output.stdout.as_slice()));
    let mut members = archive.entries().unwrap().flatten();
    let member = members.find(|member| member.path().unwrap().ends_with("manifest.json"));
    serde_json::from_reader(member.unwrap()).unwrap()
}

#[test]
fn version_1_archives_are_read_with_their_collection_time() {
    let temp = Workdir::copy_of("tests/kafka-recordings/samples/collect-1");
    let verdict = rehearsal_verdict(&temp, &format!("{ARCHIVES} --write runs"));
    assert_eq!(verdict["status"], "passed");
    assert_eq!(verdict["messages"]["state"], "kept");
    temp.shell("grep -rq 'clock.*2026-12-29T13:' runs");
}

#[test]
fn an_archive_has_mode_0600_and_overwrites_no_file() {
    let incident = collect_after("");
    let (folder, archive) = (&incident.0, "host-1.tar.gz");
    let before = folder.read_bytes(archive);
    assert_eq!(
        folder.join(archive).metadata().unwrap().mode() & 0o777,
        0o600
    );
    for target in ["host-1.tar.gz", "data-2/new.tar.gz", "nowhere/new.tar.gz"] {
        folder.expect(&format!("collect -c 2.properties -o {target}"), 2, &[]);
    }
    assert_eq!(folder.read_bytes(archive), before);
    assert!(!folder.join("data-2/new.tar.gz").exists());
}

#[test]
fn message_payloads_are_never_collected() {
    let incident = collect_after(
        "cd data-11; set -- [a-z]*-0; for file in $1/*.log $1/*.snapshot; do echo PAYLOAD >> $file; done
         for name in $1.0f-stray $1.0f-delete $1.0f-future saved __cluster_metadata_x-0 __cluster_metadata-0-0 __cluster_metadata-0.bak __cluster_metadata-0/inner; do cp -r $1 $name; done
         cp $1/*.log .; echo PAYLOAD | tee dump.txt server.properties __cluster_metadata-0/dump.txt",
    );
    assert!(
        archive_contains(&incident, 11, "0f-stray") && !archive_contains(&incident, 11, "PAYLOAD")
    );
}

#[test]
fn passwords_are_omitted_but_mismatches_are_still_detected() {
    let verdicts = ["hunter2", "hunter$id"].map(|password| {
        let incident = collect_after(&format!(
            r#"echo key=hunter4 > secrets; for id in 1 2 3; do cat >> $id.properties <<END
# hunter5
listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.controller.protocol=PLAIN
super.users=User:admin
listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="{password}" user_admin='{password}';
config.providers=file
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
ssl.key.password=\${{file:secrets:key}}
ssl.keystore.password=hunter6
hunter7.continued
rsm.config.s3.key=hunter8
sasl.oauthbearer.token.endpoint.url=https://user:hunter9@example.invalid/token
END
done"#
        ));
        assert!(archive_contains(&incident, 1, "ssl.key.password") && !archive_contains(&incident, 1, "hunter"));
        let expected = rehearsal_verdict(&incident.0, "-c 1.properties -c 2.properties -c 3.properties");
        for nodes in ["host-1.tar.gz host-2.tar.gz host-3.tar.gz", "host-1.tar.gz -c 2.properties -c 3.properties --data 3=host-3.tar.gz"] {
            assert_eq!(rehearsal_verdict(&incident.0, nodes), expected);
        }
        expected
    });
    assert_ne!(verdicts[0]["status"], verdicts[1]["status"]);
}

#[test]
#[cfg(target_os = "linux")]
fn a_node_is_reported_as_running_while_its_lock_is_held() {
    let incident = collect_after("touch data-1/.lock");
    assert_eq!(manifest(&incident, 1)["collection"]["was_running"], false);
    let lock = fs::File::open(incident.0.join("data-1/.lock")).unwrap();
    lock.lock().unwrap();
    assert_eq!(manifest(&incident, 1)["collection"]["was_running"], true);
}

#[test]
fn unconfigured_log_directories_and_copies_next_to_a_configured_one_are_collected() {
    let incident = collect_after(
        "cp -r data-11 backup; mkdir disk old; cp -r data-11 old; grep -v directory.id data-11/meta.properties > disk/meta.properties",
    );
    assert_eq!(
        super::strings_at(&manifest(&incident, 11)["directories"], "path"),
        ["data-11", "backup", "disk", "old/data-11"]
    );
}

#[test]
fn unreadable_files_leave_messages_unchecked() {
    let incident = collect_after("");
    let folder = &incident.0;
    // Root ignores permissions, so as root the test runs a copy of the binary as `nobody`, who may lack access to the build directory.
    incident.shell(&format!("cp '{PROGRAM}' kraftsim"));
    for files in [
        "$1",
        "$1/*.log",
        "$1/partition.metadata",
        "$1/leader-epoch-checkpoint",
        "replication-offset-checkpoint",
        "__cluster_metadata-0/*.log",
        ".",
        "../data-11.old",
    ] {
        incident.shell(&format!(
            "mkdir -p data-11.old; chmod -R a+rX .; cd data-11; set -- [a-z]*-0; chmod a-r {files}"
        ));
        let mut command = Command::new(folder.join("kraftsim"));
        if folder.path().metadata().unwrap().uid() == 0 {
            command.uid(NOBODY_UID);
        }
        command.args(["collect", "-c", "11.properties", "-o", "-"]);
        let output = command.current_dir(folder.path()).output().unwrap();
        incident.shell("chmod -R a+rX .");
        assert!(output.status.success(), "{files}: {output:?}");
        folder.write("host-11.tar.gz", output.stdout);
        // The archives have today's date, by which the recorded messages have expired.
        let options = format!("{ARCHIVES} --accept retention-deletes-messages");
        let verdict = rehearsal_verdict(folder, &options);
        assert_eq!(verdict["messages"]["state"], "unchecked", "{files}");
        // An unread copy of the directory may hold records that the cluster lacks.
        let status = if files == "../data-11.old" { 2 } else { 0 };
        assert_eq!(verdict["exit_status"], status, "{files}: {verdict}");
        assert!(list(&verdict["messages"]["losses"]).is_empty(), "{files}");
    }
}

#[test]
fn a_damaged_truncated_or_newer_archive_is_refused() {
    let incident = collect_after("");
    let folder = &incident.0;
    let assert_refused = |expected: &str| {
        let line = "diagnose --on 4.3.1 host-1.tar.gz bad.tar.gz";
        folder.expect_error(line, &[expected, "bad.tar.gz"]);
    };
    let bytes = folder.read_bytes("host-11.tar.gz");
    let length = bytes.len();
    for position in (0..length).step_by(499).chain([length - 6, length - 1]) {
        let mut flipped = bytes.clone();
        flipped[position] ^= 0xff;
        // A changed back-reference can point to equal bytes, which leaves the content intact.
        for archive in [&bytes[..position], &flipped] {
            if gunzip(archive) != gunzip(&bytes) {
                folder.write("bad.tar.gz", archive);
                assert_refused("damaged or incomplete");
            }
        }
    }
    for (edit, expected) in [
        ("echo 2 > kraftsim-collect-version", "format version 2"),
        ("rm folders/0/0.json", "0.json is missing"),
        (
            "rm directories/0/meta.properties",
            "meta.properties is missing",
        ),
        ("echo {} > manifest.json", "manifest.json: missing field"),
        ("mv kraftsim-collect-version kraftsim", "--data ID=TAR"),
    ] {
        incident.shell(&format!("rm -rf edited; mkdir edited; cd edited; tar -xzf ../host-11.tar.gz; {edit}; tar -czf ../bad.tar.gz kraftsim* directories folders manifest.json"));
        assert_refused(expected);
    }
}

#[test]
fn collecting_many_folders_prints_progress() {
    let incident = collect_after("");
    incident.shell("cd data-11; seq -f wide-%g 4100 | xargs mkdir");
    let output = incident.0.run("collect -c 11.properties -o -");
    assert!(output.stderr.starts_with(b"read 4096 of 41"));
}

#[test]
fn archives_of_two_nodes_that_share_a_directory_are_refused() {
    let incident = collect_after("sed -i s/data-1/data-2/ 1.properties");
    incident.0.expect(&format!("{REHEARSE} {ARCHIVES}"), 2, &[]);
}

#[test]
fn a_cluster_with_the_same_ids_at_a_parallel_path_is_not_collected() {
    let incident = collect_after(
        "mkdir -p srv/a srv/b; mv data-1 srv/a/data; cp -r srv/a/data srv/b; sed -i s#data-1#srv/a/data# 1.properties
        sed -i s/^directory.id=.*/directory.id=ZmFrZS1kaXJlY3RvcnktMQ/ srv/b/data/meta.properties",
    );
    let directories = &manifest(&incident, 1)["directories"];
    assert_eq!(super::strings_at(directories, "path"), ["srv/a/data"]);
}

#[test]
fn an_interrupt_leaves_no_file() {
    collect_after("").0.shell(&format!(
        "(cd data-11; seq -f t-%g 20000 | xargs mkdir)
        '{PROGRAM}' collect -c 11.properties -o new.tar.gz & pid=$!
        until [ -e new.tar.gz ] || ! kill -0 $pid; do sleep 0.01; done
        kill $pid; status=0; wait $pid || status=$?
        [ $status = 130 ] && [ ! -e new.tar.gz ] || exit 1"
    ));
}
