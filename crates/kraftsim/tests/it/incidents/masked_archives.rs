//! Tests that an archive of `kraftsim collect` has no secrets, and still gets the diagnosis of its directories.

use std::os::unix::fs::MetadataExt as _;

use serde_json::{Value, json};

use super::{causes, list};
use crate::workdir::{PROGRAM, Workdir, gunzip, kept_nodes};

const DIAGNOSE: &str = "diagnose --on 4.4.0 --seeds 1 --jobs 1 --now 2026-12-26";
const SEGMENT: &str = "data/__cluster_metadata-0/00000000000000000000.log";
/// Has secrets in the zero checkpoint, in snapshots and in the log.
const CLUSTER: &str = r#"version 5
controllers 1 2 3
set metadata.log.max.record.bytes.between.snapshots 1000
format all scram "SCRAM-SHA-256=[name=admin,password=a,salt=RkFLRXNhbHQ=]"
start all
run until stable
admin alter-config cluster set listener.name.a.plain.sasl.jaas.config "x required password=FAKEjaas;"
run 10s
admin alter-config cluster set key.of.a.plugin FAKE-old
run 1s
"#;

/// Runs the cluster and then `ending`, and leaves the folders `node-1` to `node-3` in `kept/a`.
fn cluster(ending: &str) -> Workdir {
    Workdir::after(&format!("{CLUSTER}{ending}"))
}

/// Returns the option that gives a node the collected directories.
fn collect(dir: &Workdir, id: i32, name: &str, options: &str) -> String {
    dir.run_ok(&format!("collect {} -o {name}{options}", kept_nodes(&[id])));
    format!("--data {id}={name}")
}

fn has_secret(dir: &Workdir, name: &str) -> bool {
    let tar = gunzip(&dir.read_bytes(name)).unwrap();
    tar.windows(4).any(|word| word == b"FAKE")
}

fn diagnosis(dir: &Workdir, data: &[&str]) -> Value {
    let (nodes, data) = (kept_nodes(&[1, 2, 3]), data.join(" "));
    let document = dir.json(&format!("{DIAGNOSE} {nodes} {data}"));
    let (verdict, procedures) = (&document["verdict"], list(&document["procedures"]));
    assert!(verdict["headline"].is_string(), "{document}");
    json!([
        verdict["headline"],
        verdict["problems"],
        causes(&document),
        procedures.len()
    ])
}

#[test]
fn secrets_are_masked_and_the_diagnosis_stays_beside_unmasked_nodes() {
    let dir = cluster("stop all\n");
    dir.shell(&format!(
        "cd kept/a/node-1; cp {SEGMENT} {SEGMENT}.deleted; head -c 90 {SEGMENT} > tail; echo FAKE | cat tail - > data/bootstrap.checkpoint.bak
         echo ssl.key.password=FAKE >> data/meta.properties"
    ));
    let masked = collect(&dir, 1, "masked.tar.gz", "");
    let blank = collect(&dir, 2, "blank.tar.gz", " --no-checksums");
    let shown = collect(&dir, 3, "shown.tar.gz", " --show-secrets");
    let names = ["masked.tar.gz", "blank.tar.gz", "shown.tar.gz"];
    assert_eq!(
        names.map(|name| has_secret(&dir, name)),
        [false, false, true]
    );
    let expected = diagnosis(&dir, &[]);
    assert_eq!(expected[2], json!([]));
    assert_eq!(diagnosis(&dir, &[&masked]), expected);
    assert_eq!(diagnosis(&dir, &[&masked, &blank, &shown]), expected);
    dir.shell("mkdir unpacked; tar xzf masked.tar.gz -C unpacked");
    for part in ["unpacked", "masked.tar.gz"] {
        let node = kept_nodes(&[1]);
        let line = format!("{DIAGNOSE} {node} --data 1={part}/directories/0");
        dir.expect_error(&line, &["name the archive itself"]);
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn kept_directories_are_said_to_be_masked() {
    let dir = cluster("stop all\n");
    let configs = kept_nodes(&[1, 2, 3]);
    let masked = collect(&dir, 1, "masked.tar.gz", "");
    for (options, is_masked) in [
        (format!("{masked} --keep a"), true),
        ("--keep b".to_owned(), false),
    ] {
        let line = format!("rehearse --on 4.4.0 --seeds 1 {configs} {options}");
        let errors = dir.stderr(&line);
        assert_eq!(errors.contains("are masked"), is_masked, "{errors}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_torn_batch_with_a_secret_is_masked_and_still_torn() {
    let dir = cluster("stop all\n");
    dir.shell(&format!(
        "cd kept/a/node-1; truncate -s $(($(grep -abo FAKE-old {SEGMENT} | cut -d: -f1) + 8)) {SEGMENT}"
    ));
    let masked = collect(&dir, 1, "masked.tar.gz", "");
    assert!(!has_secret(&dir, "masked.tar.gz"));
    assert_eq!(diagnosis(&dir, &[&masked]), diagnosis(&dir, &[]));
}

#[test]
#[cfg(feature = "full-tests")]
fn a_lost_change_of_a_password_is_reported_although_the_length_is_the_same() {
    let dir = cluster(
        "back-up 2 as two\nback-up 3 as three\nadmin alter-config cluster set key.of.a.plugin FAKE-new\nrun 1s\nstop all\n\
         restore two to 2\nrestore three to 3\n",
    );
    dir.collect_kept(&[1, 2, 3]);
    let line = "rehearse 1.tar.gz 2.tar.gz 3.tar.gz --seeds 1 --on 4.4.0 --start-order 2,3,+10s,1";
    let missing = dir.verdict(line)["missing"].take();
    assert_eq!(missing[0]["name"], "key.of.a.plugin of all brokers");
}

#[test]
fn no_procedure_writes_the_placeholder_of_a_super_user() {
    let dir = cluster("stop all\n");
    dir.shell(
        "printf 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\\nsuper.users=User:ANONYMOUS;admin\\n' |
         tee -a kept/a/node-*/server.properties",
    );
    dir.collect_kept(&[1, 2, 3]);
    let output = dir
        .json(&format!("{DIAGNOSE} 1.tar.gz 2.tar.gz 3.tar.gz"))
        .to_string();
    assert!(
        output.contains("super.users") && !output.contains("User:redacted"),
        "{output}"
    );
}

#[test]
fn a_redirected_archive_and_the_credentials_of_format_are_private() {
    let dir = Workdir::new();
    dir.write("server.properties", crate::workdir::PROPERTIES);
    for (release, file) in [
        ("4.3.1", "bootstrap.checkpoint"),
        (
            "4.4.0",
            "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint",
        ),
    ] {
        dir.shell(&format!(
            "umask 022; rm -rf data out; {PROGRAM} format --kafka {release} -c server.properties -t a3JhZnRzaW0tb3JhY2xlMQ \
             -S 'SCRAM-SHA-256=[name=a,password=b]'; {PROGRAM} collect -c server.properties -o - > out"
        ));
        let shared = |file: &str| dir.join(file).metadata().unwrap().mode() & 0o077;
        let files = [&format!("data/{file}"), "out", "data/meta.properties"];
        assert_eq!(files.map(shared), [0, 0, 0o044]);
    }
}
