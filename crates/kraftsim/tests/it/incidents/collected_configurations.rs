//! Tests that `kraftsim collect` keeps secrets out of archives and errors, and that what it leaves out counts as unknown.

use determinism::Rng;
use serde_json::Value;

use crate::tier;
use crate::workdir::{CLUSTER_ID, Workdir, gunzip, has_kind};

const SECRET: &str = "ZQXJ4711";
const JAAS_KEY: &str = "listener.name.controller.plain.sasl.jaas.config";
const MODULE: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
const BASE: &str = "process.roles=controller\nnode.id=1\nlisteners=CONTROLLER://c1:9093\ncontroller.listener.names=CONTROLLER\n\
    controller.quorum.voters=1@c1:9093\nlistener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT\n\
    sasl.mechanism.controller.protocol=PLAIN\nsasl.enabled.mechanisms=PLAIN\nlog.dirs=data\n";
const LINES: &str = r#"broker.rack=eu-1
super.users=User:admin;User:CN=node,O=example
log.retention.hours=168
log.dirs=data,lost disk
metric.reporters=org.example.Reporter
authorizer.class.name=org.example.Authorizer
config.providers=vault
early.start.listeners=CONTROLLER
compression.type=lz4
sasl.enabled.mechanisms=PLAIN,GSSAPI
ssl.keystore.location=/etc/k.jks
ssl.key.password=ZQXJ4711
ssl.keystore.pasword=ZQXJ4711
rsm.config.storage.access.key=ZQXJ4711
confluent.license=header.ZQXJ4711.signature
config.providers.vault.param.token=ZQXJ4711
acme.token:ZQXJ4711
acme.apikey ZQXJ4711
advertised.listeners=CONTROLLER://c1:9093
controller.quorum.bootstrap.servers=[::1]:9093,c2:9093
# password ZQXJ4711
sasl.oauthbearer.token.endpoint.url=user:ZQXJ4711@example.invalid/t
listener.name.client.plain.sasl.jaas.config=a.PlainLoginModule required user_b="ZQXJ4711" token="ZQXJ4711";"#;

/// Runs `collect` on `text`. Returns the unpacked archive, which is empty after an error, and the standard error.
fn collect(folder: &Workdir, text: &str, options: &str) -> (String, String) {
    folder.write("s.properties", text);
    let output = folder.run(&format!("collect -c s.properties -o - {options}"));
    let unpacked = match output.status.code() {
        Some(2) => Vec::new(),
        _ => gunzip(&output.stdout).unwrap(),
    };
    folder.write("s.tar.gz", output.stdout);
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (text(&unpacked), text(&output.stderr))
}

/// Replaces a separator, or deletes the text between two separators of one line.
fn damage(text: &mut String, rng: &mut Rng) {
    let separators = text.match_indices(['\n', '=', '"', '\\', ';', ' ']);
    let positions: Vec<_> = separators
        .map(|(at, _)| at)
        .filter(|at| *at >= BASE.len() - 1)
        .collect();
    let index = rng.below(positions.len() as u64) as usize;
    let (start, end) = (
        positions[index],
        positions.get(index + rng.range(1, 4) as usize),
    );
    match end.filter(|end| rng.chance(1, 3) && !text[start..=**end].contains('\n')) {
        Some(end) => text.replace_range(start..=*end, ""),
        None => text.replace_range(
            start..=start,
            rng.pick(&["", "", " ", "\\\n", "=\n", "\n"]).unwrap(),
        ),
    }
}

/// Continues a line after its value, after a list separator or in place of its value, with a line that has only the secret.
fn add_stray_backslash(text: &mut String, secret: &str, rng: &mut Rng) {
    let mut lines: Vec<_> = text.lines().map(str::to_owned).collect();
    let index = rng.below(lines.len() as u64) as usize;
    let line = &mut lines[index];
    if let Some(at) = line.find('=').filter(|_| rng.chance(1, 2)) {
        line.truncate(at + 1);
    }
    *line += rng.pick(&["", ",", ";", " "]).unwrap();
    *line += rng.pick(&["\\\n", "\\\n  ", "\\\r\n"]).unwrap();
    *line += rng.pick(&["", "", "", "admin:", "/A"]).unwrap();
    *line += secret;
    *text = lines.join("\n");
}

#[test]
fn no_typing_error_moves_a_secret_into_an_archive_or_an_error() {
    let (folder, mut archive_counts, seed_count) =
        (Workdir::new(), [0; 2], tier::by_tier(10, 160, 400));
    let account = format!(
        r#"{JAAS_KEY}={MODULE} required username="n" password="{SECRET}" user_n="{SECRET}";"#
    );
    let key = format!("ssl.keystore.key=-----BEGIN KEY----- \\\n{SECRET} \\\n-----END KEY-----");
    for seed in 0..seed_count {
        let (mut rng, mut lines) = (Rng::from_seed(seed), LINES.lines().collect::<Vec<_>>());
        rng.shuffle(&mut lines);
        lines.truncate(4);
        lines.push(if rng.chance(2, 3) { &account } else { &key });
        rng.shuffle(&mut lines);
        let secret = *rng
            .pick(&[SECRET, "47114711", "ZQXJWORD", "zqxjword"])
            .unwrap();
        let mut text = format!("{BASE}{}", lines.join("\n")).replace(SECRET, secret);
        if seed % 2 == 0 {
            (0..rng.range(1, 3)).for_each(|_| damage(&mut text, &mut rng));
        } else {
            add_stray_backslash(&mut text, secret, &mut rng);
        }
        let (archive, error) = collect(&folder, &text, "");
        assert!(
            !archive.contains(secret) && !error.contains(secret),
            "seed {seed}:\n{text}\n{error}"
        );
        archive_counts[seed as usize % 2] +=
            u64::from(archive.contains("controller.quorum.voters"));
    }
    // A stray backslash is often in a line that the archive needs, so fewer of those files are collected.
    let [damaged, continued] = archive_counts;
    assert!(
        tier::IS_DEFAULT
            || (seed_count / 4..seed_count / 2).contains(&damaged) && continued > seed_count / 10,
        "{archive_counts:?}"
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn no_lost_line_end_moves_a_secret_into_an_archive_or_an_error() {
    let (folder, secret) = (Workdir::new(), "47114711");
    let plain_lines = LINES.lines().filter(|line| !line.contains(SECRET));
    for line in BASE.lines().chain(plain_lines) {
        for separator in ['=', ':', ' '] {
            let text = format!("{BASE}{line}acme.token{separator}{secret}");
            let (archive, error) = collect(&folder, &text, "");
            assert!(!(archive + &error).contains(secret), "{text}\n{error}");
        }
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_secret_in_a_user_name_or_in_a_refused_value_is_left_out() {
    let folder = Workdir::new();
    let jaas = |options: &str| format!("{JAAS_KEY}={MODULE} required {options};");
    let collected = [
        &jaas(r#"username="adminZQXJ4711" user_admin="a""#),
        &jaas(r#"username="ZQXJ4711" password="admin" user_bZQXJ4711="a""#),
        "sasl.enabled.mechanisms=PLAIN,key=a,ZQXJ4711",
        "super.users=User:assl.key.passwordZQXJ4711",
        "authorizer.class.name=a.Bssl.key.passwordZQXJ4711",
        "log.dirs=lost disk",
        "log.dirs=/lost/kafka.example.com/data",
    ];
    let refused = [
        "log.dirs=/lost/datarsm.access.keyZQXJ4711/a",
        "log.dirs=lost \\\nZQXJ4711",
        "num.io.threads=8 ZQXJ4711",
        "listener.security.protocol.map=CONTROLLER:SSLZQXJ4711",
        "listeners=CONTROLLER://c1:9093 ZQXJ4711",
    ];
    for line in collected.into_iter().chain(refused) {
        let is_collected = collected.contains(&line);
        let (archive, error) = collect(&folder, &format!("{BASE}{line}"), "");
        assert_eq!(!archive.is_empty(), is_collected, "{line}: {error}");
        assert!(
            !archive.contains(SECRET) && !error.contains(SECRET),
            "{line}: {error}"
        );
        assert!(is_collected || error.contains("s.properties:10"), "{error}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_valid_value_is_stored_wherever_its_lines_end() {
    let (folder, mut rng) = (Workdir::new(), Rng::from_seed(1));
    let settings = [
        ("metric.reporters", "a.Reporter,org.example.Second"),
        (
            "super.users",
            "User:admin;User:CN=node,OU=a,O=Acme;User:spiffe://a/b",
        ),
        ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512"),
        ("log.cleanup.policy", "delete,compact"),
        ("log.dirs", "/lost2,/mnt/Lost/kafka"),
        (
            "controller.quorum.voters",
            "1@c1:9093,2@[fe80::1%eth0]:9093,3@::1:9093",
        ),
        ("controller.listener.names", "CONTROLLER"),
        ("num.io.threads", "4711"),
    ];
    for _ in 0..12 {
        let mut text = BASE.to_owned();
        for (key, value) in settings {
            text = text + key + "=";
            for part in value.split_inclusive([',', ';']) {
                text += rng.pick(&["", "\\\n", "\\\r\n  "]).unwrap();
                text += part;
            }
            text += "\n";
        }
        let (archive, error) = collect(&folder, &text, "");
        for (_, value) in settings {
            assert!(archive.contains(value), "{value}\n{text}\n{error}");
        }
    }
}

fn formatted() -> Workdir {
    let folder = Workdir::new();
    folder.write("s.properties", BASE);
    let line = format!("format --kafka 4.4.0 -c s.properties -t {CLUSTER_ID}");
    folder.run_ok(&line);
    folder
}

/// The verdicts of the file with this additional line, and of its archive.
fn verdicts(line: &str, options: &str) -> [Value; 2] {
    let folder = formatted();
    collect(&folder, &format!("{BASE}{line}"), options);
    ["-c s.properties", "s.tar.gz"]
        .map(|node| folder.verdict(&format!("diagnose --on 4.4.0 --seeds 1 {node}")))
}

#[test]
#[cfg(feature = "full-tests")]
fn an_archive_shows_the_mistakes_in_a_jaas_entry() {
    for (options, exit_status) in [
        (r#"required username="a b" password="p" "user_a b"="p";"#, 0),
        (r#"required username="a b" password="p" "user_a b"="q";"#, 1),
        (r#"required username="a b" password="p" user_a="p";"#, 1),
        (r#"requried username="a" password="p" user_a="p";"#, 1),
        (r#"required username="a" password=12345 user_a=12345;"#, 1),
        (r#"required username="a" password="p" user_a="p""#, 1),
    ] {
        for verdict in verdicts(&format!("{JAAS_KEY}={MODULE} {options}"), "") {
            assert_eq!(verdict["exit_status"], exit_status, "{options}: {verdict}");
        }
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn an_archive_shows_that_no_super_user_is_a_controller() {
    let settings = "listener.security.protocol.map=CONTROLLER:PLAINTEXT\n\
        authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users=User:";
    for name in [
        "CN=a,\\\n  OU=b",
        "spiffe://a/b",
        r"O=Acme\\, Inc.",
        "L=Zürich",
    ] {
        let [file, archive] = verdicts(&format!("{settings}{name}"), "");
        assert_eq!(file["exit_status"], 1, "{name}");
        assert_eq!(archive["exit_status"], 1, "{name}");
        assert!(
            !has_kind(&archive["not_checked"], "withheld-values"),
            "{name}"
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn what_an_archive_leaves_out_is_not_checked() {
    let wrong_password =
        format!(r#"{JAAS_KEY}={MODULE} required username="a" password="p" user_a="q";"#);
    for (line, options, kind) in [
        (
            wrong_password.as_str(),
            "--no-checksums",
            "unresolved-value",
        ),
        (
            "metrics.recording.level=INFO # a comment",
            "",
            "withheld-values",
        ),
        (
            "metric.reporters=a.Reporter # a comment",
            "",
            "withheld-values",
        ),
    ] {
        let [file, archive] = verdicts(line, options);
        assert_eq!(file["exit_status"], 1, "{line}");
        assert_eq!(archive["exit_status"], 0, "{line}");
        assert!(has_kind(&archive["not_checked"], kind), "{line}: {archive}");
    }
    for (options, has_checksums) in [("", true), ("--no-checksums", false)] {
        let (archive, note) = collect(&Workdir::new(), &format!("{BASE}{wrong_password}"), options);
        assert_eq!(archive.contains("redacted-checksum"), has_checksums);
        assert_eq!(note.contains("checksum"), has_checksums);
    }
    let client = wrong_password.replace("name.controller", "name.client");
    let (archive, _) = collect(&Workdir::new(), &format!("{BASE}{client}"), "");
    assert!(!archive.contains("redacted-checksum"));
}

#[test]
#[cfg(feature = "full-tests")]
fn only_a_directory_that_is_not_configured_can_be_excluded() {
    let folder = formatted();
    folder.shell("cp -r data data.old");
    for (options, count) in [
        ("", 2),
        ("--exclude ./data.old/", 1),
        ("--exclude data", 0),
        ("--exclude data/__cluster_metadata-0", 0),
        ("--exclude typo", 0),
    ] {
        let (archive, _) = collect(&folder, BASE, options);
        assert_eq!(archive.matches("directory.id=").count(), count, "{options}");
    }
}
