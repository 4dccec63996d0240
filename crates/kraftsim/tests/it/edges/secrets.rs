//! Tests that secrets are redacted. Every password in the input is set to a marker string, and no output may contain a part of it.

use std::fmt::Write as _;

use itertools::Itertools as _;

use super::{CONTROLLER, Workdir};
use crate::workdir::{CLUSTER_ID, gunzip};

const MARKER_PARTS: [&str; 3] = ["ZQXJ", "WVKY", "JXQZ"];
const ALL_LOGS: &str = "raft=trace,quorum_controller=trace,image=trace,node=trace";
const MARKER: &str = "ZQXJ-$WVKY JXQZ";

/// The keys that some release defines with the type PASSWORD, plus one with a listener prefix.
fn password_keys() -> Vec<&'static str> {
    let rows = include_str!("../../../../releases/data/definitions.tsv").lines();
    let keys = rows.filter_map(|row| Some(row.split_once("\tPASSWORD\t")?.0));
    let keys = keys.chain(["listener.name.x.ssl.key.password"]);
    let keys: Vec<_> = keys.sorted().dedup().collect();
    assert!(keys.contains(&"sasl.jaas.config"));
    keys
}

fn variable_name(key: &str) -> String {
    format!("KAFKA_{}", key.to_uppercase().replace('.', "_"))
}

fn lines_per_key(line: impl Fn(&str) -> String) -> String {
    password_keys().into_iter().map(line).collect()
}

fn decode_base64(text: &str) -> Vec<u8> {
    const DIGITS: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let (mut bytes, mut pending, mut bits) = (Vec::new(), 0_usize, 0);
    for ch in text.bytes() {
        pending = ((pending << 6) | DIGITS.iter().position(|digit| *digit == ch).unwrap()) & 0xffff;
        bits += 6;
        if bits >= 8 {
            bits -= 8;
            bytes.push((pending >> bits).to_le_bytes()[0]);
        }
    }
    bytes
}

/// Searches for any part of the marker, through up to `depth` layers of base64 and gzip. Returns the match and the text before it.
pub(super) fn find_marker(bytes: &[u8], depth: u8) -> Option<String> {
    let unpacked = gunzip(bytes);
    let text = String::from_utf8_lossy(unpacked.as_deref().unwrap_or(bytes));
    let may_be_base64 = |word: &&str| word.len() >= 16;
    let words = || text.split(|ch: char| !ch.is_ascii_alphanumeric() && !"+/".contains(ch));
    // Long words are skipped: HTML reports embed an encoded trace player, which could contain a marker part by chance.
    if let Some(word) =
        words().find(|word| word.len() < 200 && MARKER_PARTS.iter().any(|part| word.contains(part)))
    {
        let position = text.find(word).unwrap();
        return Some(
            text[text.floor_char_boundary(position.saturating_sub(120))..position + word.len()]
                .to_owned(),
        );
    }
    let depth = depth.checked_sub(1)?;
    words()
        .filter(may_be_base64)
        .find_map(|word| find_marker(&decode_base64(word), depth))
}

/// Asserts that neither output of a command has the marker, and returns its exit status.
#[track_caller]
fn status_without_marker(dir: &Workdir, arguments: &str) -> i32 {
    let (status, text) = dir.output(arguments);
    assert_eq!(find_marker(text.as_bytes(), 3), None, "{arguments}");
    status
}

/// Runs a command, and returns the first marker in its stdout, stderr or HTML report. `ALL` in `arguments` expands to `ALL_LOGS`.
pub(super) fn find_leak(dir: &Workdir, arguments: &str) -> Option<String> {
    let (status, mut text) = dir.output(&arguments.replace("ALL", ALL_LOGS));
    assert!(matches!(status, 0 | 1), "{arguments}: {text}");
    if arguments.contains("--report page.html") {
        // The embedded simulator was built before any secret existed, and takes seconds to decode.
        let page = dir.read("page.html");
        let (before, rest) = page.split_once("id=\"simulator\">").unwrap_or((&page, ""));
        text += before;
        text += rest.split_once('<').map_or("", |(_, after)| after);
        std::fs::remove_file(dir.join("page.html")).unwrap();
    }
    find_marker(text.as_bytes(), 3)
}

pub(super) fn assert_no_leak(dir: &Workdir, command: &str, flag_sets: &[&str]) {
    for flags in flag_sets {
        let arguments = format!("{command} {flags}");
        assert_eq!(find_leak(dir, &arguments), None, "{arguments}");
    }
}

fn assert_needs_show_secrets(dir: &Workdir, arguments: &str) {
    assert_no_leak(dir, arguments, &[""]);
    let leak = find_leak(dir, &format!("{arguments} --show-secrets"));
    assert!(leak.is_some(), "{arguments}");
}

const REHEARSE_OUTPUT_FLAGS: [&str; 4] = [
    "-v --log ALL --report page.html",
    "--json",
    "--junit",
    "--markdown",
];

#[test]
fn scenario_commands_are_redacted() {
    let settings = lines_per_key(|key| format!("try set {key} \"{MARKER}\"\n"));
    let requests = lines_per_key(|key| {
        let pair = format!("{key} \"{MARKER}\"");
        format!(
            "try alter-config broker 11 set {pair}\ntry alter-config cluster append {pair}\ntry set-topic-config t {pair}\n\
             try create-topic u config {pair}\ntry when active alter-config broker 11 set {pair}\nrun 100ms\n"
        )
    });
    let start =
        "format all\nstart all\nrun until unfenced brokers within 30s\ncreate-topic t\nrun 1s\n";
    let late_request =
        format!("try at 1h alter-config broker 11 set ssl.key.password \"{MARKER}\"\n");
    let dir = Workdir::with_scenario(&format!(
        "controllers 1\nbrokers 11\n{settings}{start}{requests}{late_request}log 1\nimage 1\n"
    ));
    assert_no_leak(&dir, "run a.scenario", &[""]);
    for flags in [
        " --transcript",
        " --json --trace",
        " --trace --log ALL",
        " --kafka 4.4.0 --report page.html",
    ] {
        assert_needs_show_secrets(&dir, &format!("run a.scenario{flags}"));
    }
    assert_no_leak(&dir, "replay a.scenario --kafka 4.3.1", &["", "--json"]);

    // The saved metadata log contains the config records that the requests wrote.
    dir.run_ok("run a.scenario --kafka 4.4.0 --keep kept");
    assert_needs_show_secrets(&dir, "inspect kept/a/node-1");
    assert_needs_show_secrets(&dir, "inspect kept/a/node-1 --json");
    let rehearse = "rehearse -c kept/a/node-1/server.properties --on 4.4.0 --seeds 1";
    assert_no_leak(&dir, rehearse, &REHEARSE_OUTPUT_FLAGS);
}

#[test]
fn an_html_report_shows_passwords_only_with_show_secrets() {
    let text = "controllers 1\nbrokers 11\nformat all\nstart all\nrun until unfenced brokers within 30s\n\
                alter-config broker 11 set listener.name.x.ssl.key.password ZQXJ\nrun 1s\n";
    let dir = Workdir::with_scenario(text);
    for (report_file, flag) in [("masked.html", ""), ("shown.html", " --show-secrets")] {
        dir.run_ok(&format!(
            "run a.scenario --kafka 4.4.0 --report {report_file}{flag}"
        ));
        assert_eq!(
            find_marker(dir.read(report_file).as_bytes(), 3).is_some(),
            !flag.is_empty()
        );
    }
}

#[test]
fn sweep_and_shrink_redact_scenarios() {
    let settings = format!("set ssl.key.password \"{MARKER}\"\n");
    let dir = Workdir::with_scenario(&format!(
        "controllers 1\n{settings}format 1\nstart 1\nrun until active within 10s\n"
    ));
    assert_needs_show_secrets(&dir, "sweep a.scenario --report page.html");
    let data_loss = "format all\nisolate 3\nstart 1 2 4\nrun until committed at-least 10 on 2 within 10s\n\
                crash all\nheal\nwipe 1 2\nformat 1 2\nstart all\nrun 10s\n";
    dir.write(
        "b.scenario",
        format!("controllers 1 2 3 4\n{settings}{data_loss}"),
    );
    assert_needs_show_secrets(&dir, "shrink b.scenario --effort 1");
}

#[test]
fn properties_and_scram_credentials_are_redacted() {
    let dir = Workdir::new();
    let lines = lines_per_key(|key| format!("{key}={MARKER}\n"));
    let output = dir.format(
        &lines,
        " --add-scram SCRAM-SHA-256=[name=a,password=ZQXJ,salt=WlFYSi1XVktZLUpYUVo=]",
    );
    assert_eq!(
        find_marker(&[output.stdout, output.stderr].concat(), 3),
        None
    );
    assert_needs_show_secrets(&dir, "inspect server.properties");
    assert_needs_show_secrets(&dir, "inspect data --json");
    let input = "-c server.properties --on 4.4.0 --seeds 1";
    assert_needs_show_secrets(&dir, &format!("rehearse {input} --report page.html"));
    assert_no_leak(&dir, &format!("rehearse {input}"), &REHEARSE_OUTPUT_FLAGS);
    assert_no_leak(
        &dir,
        &format!("diagnose {input}"),
        &["-v --log ALL", "--json"],
    );
}

#[test]
fn environment_and_compose_files_are_redacted() {
    let dir = Workdir::new();
    dir.format("", "");
    let data = dir.join("data");
    let properties = CONTROLLER.replace("=data", &format!("={}", data.display()));
    let base_config = properties.lines().map(|line| line.split_once('=').unwrap());
    let values = [MARKER, "$WVKY", "ZQXJ-${WVKY}"].into_iter().cycle();
    let (mut lines, mut map, mut list) = (String::new(), String::new(), String::new());
    for (key, value) in base_config.chain(password_keys().into_iter().zip(values)) {
        let name = variable_name(key);
        writeln!(lines, "{name}={value}").unwrap();
        writeln!(map, "      {name}: \"{value}\"").unwrap();
        writeln!(list, "      - \"{name}={value}\"").unwrap();
    }
    let service = format!(
        "services:\n  c1:\n    image: apache/kafka\n    volumes: [\"./data:{}\"]\n    environment:\n",
        data.display()
    );
    for (file, text) in [
        ("kafka.env", lines),
        ("map.yml", format!("{service}{map}")),
        ("list.yml", format!("{service}{list}")),
    ] {
        dir.write(file, &text);
        let input = format!("-c {file} --on 4.4.0 --seeds 1");
        assert_no_leak(&dir, &format!("rehearse {input}"), &REHEARSE_OUTPUT_FLAGS);
        assert_no_leak(&dir, &format!("diagnose {input}"), &["-v", "--json"]);
    }
}

#[test]
fn mistyped_lines_are_redacted() {
    let dir = Workdir::new();
    dir.format("", "");
    let properties = dir.read("server.properties");
    let mut service = "services:\n  c1:\n    image: apache/kafka\n    environment:\n".to_owned();
    let mut variables = String::new();
    for line in properties.lines() {
        let (key, value) = line.split_once('=').unwrap();
        writeln!(variables, "{}={value}", variable_name(key)).unwrap();
        writeln!(service, "      {}: \"{value}\"", variable_name(key)).unwrap();
    }
    let property_lines = [
        "ssl.key.passwordZQXJ",
        "ssl.key.password-ZQXJ",
        "num.io.threads=8 ssl.key.password=ZQXJ",
        "num.io.threads=8\\\nssl.key.password=ZQXJ",
        "ssl.key.password=a\\uZQXJ",
        "log.dirs=d ssl.key.password=ZQXJ",
        "log.dirs=d ssl.key.pasword=ZQXJ",
        "num.io.threads=8ssl.kye.password=ZQXJ",
        "num.io.threads=8 ssl.key.password\\n:ZQXJ",
        "ssl.key.password=\nZQXJ.a",
        "log.dirs=d ssl.key.password ZQXJ",
    ];
    let env_lines = [
        "KAFKA_SSL_KEY_PASSWORD=\nZQXJ==",
        "KAFKA_SSL_KEY_PASSWORDZQXJ=a",
        "CLUSTER_ID=\"a KAFKA_SSL_KEY_PASSWORD=ZQXJ\"",
        "KAFKA_NUM_IO_THREADS=\"8 DB_PASSWORD=ZQXJ\"",
        "KAFKA_NUM_IO_THREADS=\"8 KAFKA_SSL_KEY_PASSWORD=ZQXJ\"",
    ];
    let mut cases = vec![("a.yml", &service, "      KAFKA_SSL_KEY_PASSWORD:ZQXJ: WVKY")];
    cases.extend(property_lines.map(|line| ("a.properties", &properties, line)));
    cases.extend(env_lines.map(|line| ("a.env", &variables, line)));
    for (file, valid_config, line) in cases {
        dir.write(file, format!("{valid_config}{line}\n"));
        let rehearse = "rehearse --on 4.4.0 --seeds 1";
        for command in [
            &format!("{rehearse} -v -c"),
            &format!("{rehearse} --json -c"),
            "info --kafka 4.4.0 -c",
            "inspect",
        ]
        .into_iter()
        // The other commands do not read Compose files.
        .filter(|command| file != "a.yml" || command.starts_with(rehearse))
        {
            let (_, text) = dir.output(&format!("{command} {file}"));
            assert_eq!(find_marker(text.as_bytes(), 3), None, "{command}: {line}");
        }
    }
}

#[test]
fn a_credential_passed_to_the_wrong_option_is_redacted() {
    let dir = Workdir::new();
    dir.write("server.properties", CONTROLLER);
    for option in ["-f", "-r", "-I", "-t", "-c"] {
        let line = format!(
            "format -c server.properties -t {CLUSTER_ID} {option} SCRAM-SHA-256=[name=a,password=ZQXJ]"
        );
        assert_ne!(status_without_marker(&dir, &line), 0, "{option}");
    }
}

#[test]
fn a_password_inside_another_scenario_setting_is_redacted() {
    let set = "set num.io.threads \"8 ssl.key.password=ZQXJ\"";
    let dir = Workdir::with_scenario(&format!("controllers 1\n{set}\nformat 1\nstart 1\n"));
    assert_eq!(status_without_marker(&dir, "run a.scenario"), 2);
}
