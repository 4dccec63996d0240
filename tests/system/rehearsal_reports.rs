//! Tests the HTML reports on existing data directories. A report must match the printed verdict, omit secrets, and be bounded in size.
#![cfg(feature = "full-tests")]

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use image::feature_record;
use kraftsim_tests::cli::CliOutput;
use kraftsim_tests::repository::files;
use raft_log::batch::BatchBuilder;
use records::metadata::{
    ConfigRecord, DelegationTokenRecord, MetadataRecord, NoOpRecord, UserScramCredentialRecord,
    VersionedRecord,
};
use regex_lite::Regex;
use serde_json::Value;

use crate::html_reports::runs;
use crate::support::{Workdir, elements};

const SEGMENT: &str = "data/__cluster_metadata-0/00000000000000000000.log";
const REHEARSE: &str = "rehearse -c @server.properties --seeds 1 --on 4.3.1";
const SECRETS_IN_DATA_FILES: [&str; 8] = [
    "COMMENT", "CONFIG", "FORMAT", "SALT", "SERVER", "STORED", "STRAY", "TOKEN",
];

impl Workdir {
    /// Creates a controller whose log has secrets, then `count` no-ops. Each secret is `DUMMY` and a name, such as `DUMMYSALT`.
    fn with_no_op_records(count: usize) -> Self {
        let node = Workdir::new();
        let config = format!(
            "process.roles=controller\nnode.id=1\ncontroller.quorum.voters=1@localhost:9093\nlisteners=CONTROLLER://localhost:9093\n\
             controller.listener.names=CONTROLLER\nssl.keystore.password=DUMMYKEYSTORE\n\
             sasl.oauthbearer.token.endpoint.url=https://u:DUMMYSET@idp.invalid/t?secret=DUMMYSET\nlog.dirs={}\n",
            node.join("data").display()
        );
        node.append("server.properties", config);
        let salt = BASE64_STANDARD.encode("DUMMYFORMAT");
        let output = node.run(&format!(
            "format -c @server.properties -t MkU3OEVBNTcwNTJENDM2Qg --kafka 4.3.1 -S SCRAM-SHA-256=[name=alice,password=x,salt=\"{salt}\"]"
        ));
        output.assert_code(0);
        node.append("data/meta.properties", "# DUMMYCOMMENT\n");
        node.append("data/jaas.conf", "password=DUMMYSTRAY\n");
        node.append("data/keys.index", "DUMMYSTRAY");
        let no_ops = std::iter::repeat_n(NoOpRecord::default().into(), count);
        let batches = (0..)
            .zip(records_with_secrets().into_iter().chain(no_ops))
            .flat_map(|(offset, record)| {
                let mut builder = BatchBuilder::data(offset, 1, 0);
                builder
                    .append_data(&VersionedRecord::new(0, record))
                    .unwrap();
                builder.finish().bytes().to_vec()
            });
        node.append(SEGMENT, batches.collect::<Vec<u8>>());
        node.append(
            "a.scenario",
            "controllers 1\nstart-time 0s\nset 1 ssl.key.password DUMMYSET\nload 1 from data\nstart 1\nrun 3s\n",
        );
        node
    }

    fn append(&self, name: &str, content: impl AsRef<[u8]>) {
        let path = self.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        let before = fs::read(&path).unwrap_or_default();
        fs::write(path, [&before, content.as_ref()].concat()).unwrap();
    }

    fn run_with_report(&self, line: &str) -> (CliOutput, String) {
        let _ = fs::remove_file(self.join("a.html"));
        let output = self.run(&format!("{line} --report @a.html"));
        assert!(output.code < 2, "{output:?}");
        (output, self.read("a.html"))
    }
}

fn records_with_secrets() -> [MetadataRecord; 5] {
    [
        feature_record("metadata.version", 25).record,
        UserScramCredentialRecord {
            name: "alice".into(),
            mechanism: 1,
            salt: "DUMMYSALT".into(),
            stored_key: "DUMMYSTORED".into(),
            server_key: "DUMMYSERVER".into(),
            iterations: 4096,
            ..Default::default()
        }
        .into(),
        DelegationTokenRecord {
            owner: "User:a".into(),
            requester: "User:a".into(),
            token_id: "DUMMYTOKEN".into(),
            ..Default::default()
        }
        .into(),
        ConfigRecord {
            resource_type: 4,
            name: "sasl.oauthbearer.jwks.endpoint.url".into(),
            value: Some("https://u:DUMMYCONFIG@idp.invalid".into()),
            ..Default::default()
        }
        .into(),
        ConfigRecord {
            resource_type: 4,
            resource_name: "1".into(),
            name: "listener.name.a.ssl.key.password".into(),
            value: Some("DUMMYCONFIG ".repeat(20)), // Needs a two-byte length prefix.
            ..Default::default()
        }
        .into(),
    ]
}

/// The names of the secrets that an HTML report contains as plain text or base64.
fn secrets_in(html: &str) -> Vec<String> {
    let pattern = Regex::new("DUMMY([A-Z]+)").unwrap();
    let (mut pending_values, mut secret_names) = (runs(html), BTreeSet::new());
    assert!(!pending_values.is_empty());
    pending_values.push(html.into());
    while let Some(value) = pending_values.pop() {
        match value {
            Value::Array(items) => pending_values.extend(items),
            Value::Object(entries) => pending_values.extend(entries.into_values()),
            Value::String(text) => {
                let decoded = BASE64_STANDARD.decode(&text).unwrap_or_default();
                for text in [String::from_utf8_lossy(&decoded), text.into()] {
                    for name in pattern.captures_iter(&text) {
                        secret_names.insert(name[1].to_owned());
                    }
                }
            }
            _ => {}
        }
    }
    secret_names.into_iter().collect()
}

fn mode(path: PathBuf) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

#[test]
fn a_report_begins_with_the_verdict_printed_on_stdout() {
    let node = Workdir::with_no_op_records(0);
    for (release, code) in [("4.4.0", 0), ("3.9.2", 1)] {
        let (output, html) = node.run_with_report(&format!(
            "{REHEARSE} --then {release} --require active --write @{release}"
        ));
        assert_eq!(output.code, code, "{output:?}");
        let exported_html = fs::read_to_string(node.join(release).join("report.html")).unwrap();
        for html in [html, exported_html] {
            let (_, body) = html.split_once("<body>").unwrap();
            let (top, _) = body.split_once("</h1>").unwrap();
            let (_, headline) = top.split_once("</strong> ").unwrap();
            assert!(
                headline.len() > 5
                    && kraftsim_tests::cli::unwrapped(output.out.split("\n\n").next().unwrap())
                        .contains(headline),
                "{top}: {output:?}"
            );
            assert_eq!(top.contains("<strong>failed:"), code == 1, "{top}");
            assert_eq!(runs(&html)[0]["held"], code == 0); // `held` means that the run passed.
            assert_eq!(secrets_in(&html), [""; 0]);
        }
    }
}

#[test]
fn a_report_contains_secrets_only_with_show_secrets() {
    let node = Workdir::with_no_op_records(0);
    for command in [REHEARSE, "run @a.scenario"] {
        let (output, html) = node.run_with_report(command);
        assert_eq!(secrets_in(&html), [""; 0]);
        assert!(!output.err.contains("secrets"), "{output:?}");
        let (output, html) = node.run_with_report(&format!("{command} --show-secrets"));
        let mut secret_names = secrets_in(&html);
        secret_names.retain(|name| name != "SET"); // `DUMMYSET` is in the settings, not in a data file.
        assert_eq!(secret_names, SECRETS_IN_DATA_FILES);
        assert!(output.err.contains("can hold secrets"), "{output:?}");
        assert_eq!(mode(node.join("a.html")), 0o600);
    }
}

#[test]
fn the_redacted_files_give_the_same_events() {
    let node = Workdir::with_no_op_records(0);
    let first = runs(&node.run_with_report("run @a.scenario").1).remove(0);
    fs::remove_dir_all(node.join("data")).unwrap();
    for file in first["files"]["data"].as_array().unwrap() {
        let content = BASE64_STANDARD.decode(file[1].as_str().unwrap()).unwrap();
        node.append(&format!("data/{}", file[0].as_str().unwrap()), content);
    }
    let second = runs(&node.run_with_report("run @a.scenario").1).remove(0);
    assert!(elements(&first["names"]).any(|name| name == "active"));
    assert_eq!(
        (&first["events"], &first["batches"]),
        (&second["events"], &second["batches"])
    );
}

#[test]
fn a_corrupt_log_leaks_no_secret() {
    let node = Workdir::with_no_op_records(0);
    let log = fs::read(node.join(SEGMENT)).unwrap();
    // Corrupt the length of the user name, so that the name extends over the salt.
    let mut longer_name = log.clone();
    longer_name[log.windows(5).position(|bytes| bytes == b"alice").unwrap() - 1] += 11;
    let mut builder = BatchBuilder::data(5, 1, 0);
    builder.append_value(b"\x01\x7f\x00DUMMYUNKNOWN");
    let bad_type = [&log[..], builder.finish().bytes()].concat();
    for damaged in [&longer_name, &bad_type, &log[..log.len() - 9], &log[7..]] {
        fs::write(node.join(SEGMENT), damaged).unwrap();
        let (_, html) = node.run_with_report(REHEARSE);
        assert_eq!(secrets_in(&html), [""; 0]);
        assert!(
            runs(&html)[0]["omissions"]
                .to_string()
                .contains("cannot be checked for secrets")
        );
    }
}

#[test]
fn copied_files_with_secrets_have_mode_0600() {
    let node = Workdir::with_no_op_records(0);
    for command in [
        &format!("{REHEARSE} --keep"),
        &format!("{REHEARSE} --write"),
        "run @a.scenario --keep",
    ] {
        let output = node.run(&format!("{command} @out"));
        assert!(output.err.contains("can hold secrets"), "{output:?}");
        let modes: BTreeSet<u32> = files(&node.join("out"), &[""])
            .into_iter()
            .map(mode)
            .collect();
        assert_eq!(modes, [0o600].into(), "{command}");
        fs::remove_dir_all(node.join("out")).unwrap();
    }
}

#[test]
fn a_report_does_not_grow_with_the_log() {
    let (_, html) = Workdir::with_no_op_records(40_000).run_with_report(REHEARSE);
    let run = runs(&html).remove(0);
    assert!(run.to_string().len() < 300_000, "{}", run.to_string().len());
    for omission in ["too large to embed", "listed by size only"] {
        assert!(run["omissions"].to_string().contains(omission));
    }
}

/// Exported scenarios contain no passwords, so they cannot reproduce a failed authentication.
#[test]
fn a_run_that_cannot_be_exported_is_omitted() {
    for (password, is_exportable) in [("DUMMYRIGHT", true), ("DUMMYWRONG", false)] {
        let node = Workdir::new();
        for id in 1..=2 {
            let config = format!(
                "process.roles=controller\nnode.id={id}\ncontroller.quorum.voters=1@c1:9093,2@c2:9093\nlisteners=C://c{id}:9093\n\
                 controller.listener.names=C\nlistener.security.protocol.map=C:SASL_PLAINTEXT\nlog.dirs={}\n\
                 sasl.enabled.mechanisms=PLAIN\nsasl.mechanism.controller.protocol=PLAIN\n\
                 listener.name.c.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
                 username=\"a\" password=\"{password}\" user_a=\"DUMMYRIGHT\";\n",
                node.join(&id.to_string()).display()
            );
            node.append(&format!("{id}.properties"), config);
            node.run(&format!(
                "format -c @{id}.properties -t MkU3OEVBNTcwNTJENDM2Qg --kafka 4.3.1"
            ));
        }
        let (output, html) =
            node.run_with_report("rehearse -c @1.properties -c @2.properties --seeds 1 --on 4.3.1");
        assert_eq!(runs(&html).len(), usize::from(is_exportable), "{output:?}");
        for text in ["<strong>failed:", "cannot be shown as a scenario"] {
            assert_eq!(html.contains(text), !is_exportable, "{text}: {output:?}");
        }
        // A shorter text can occur by chance in the Base64 of the embedded simulator.
        assert!(!html.contains("DUMMYRIGHT") && !html.contains("DUMMYWRONG"));
    }
}

#[test]
fn a_rehearsal_of_an_unformatted_node_exports_as_a_scenario() {
    let node = Workdir::with_no_op_records(0);
    fs::remove_dir_all(node.join("data")).unwrap();
    let output = node.run(&format!("{REHEARSE} --unformatted 1 --write @out"));
    assert!(output.code < 2, "{output:?}");
    assert_eq!(node.run("run @out").code, 0, "{output:?}");
}
