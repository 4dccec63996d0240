//! Tests size limits, typos, secrets, control characters, and a closed stdout pipe.
#![cfg(feature = "full-tests")]

use std::fs;
use std::io::{self, Write};
use std::time::{Duration, Instant};

use kraftsim::{Console, Style};
use kraftsim_tests::cli::{run_cli, unpack_golden};
use serde_json::Value;

use crate::support::{
    Workdir, assert_bad_input, assert_contains, run_scenario, split_args, write_file,
};

#[test]
fn oversized_input_is_refused_early_with_its_limit() {
    let node_ids: Vec<String> = (1..=2000).map(|id| id.to_string()).collect();
    let node_ids = node_ids.join(" ");
    let start_time = Instant::now();
    for (text, limit) in [
        (
            format!("controllers {node_ids}\nstart-time 0s\nformat all\nstart all\nrun 1s\n"),
            "64",
        ),
        (
            format!("controllers 1\nobservers {}\n", &node_ids[2..]),
            "64",
        ),
        (
            format!("controllers 1\n{}stop 1\n", "when active ".repeat(5000)),
            "16",
        ),
        (
            format!("controllers 1\n{}stop 1\n", "at 1s ".repeat(9000)),
            "16",
        ),
        (
            format!("controllers 1\n{}", "repeat 2\n".repeat(100_000)),
            "16",
        ),
        (
            format!("controllers 1\ntitle {}\n", "x".repeat(900_000)),
            "65536",
        ),
        (
            "controllers 1\nrepeat 4000000000\nquorum\nend\n".to_owned(),
            "100000",
        ),
        ("controllers 1\nrun 1000000h\n".to_owned(), "336h"),
        (
            format!("controllers 1\n# {}\n", "x".repeat(2 << 20)),
            "1048576",
        ),
    ] {
        let output = run_scenario(&text, &[]);
        let excerpt = &text[..text.len().min(60)];
        assert_bad_input(&output, excerpt);
        assert!(output.err.contains(limit), "{excerpt}: {output:?}");
        assert!(
            output.err.len() < 4096,
            "{excerpt}: {} bytes of output",
            output.err.len()
        );
    }
    // Matching a file pattern with thousands of wildcards must not take exponential time.
    let scenario_prefix = "controllers 1\nformat 1\ncrash 1 at sync 1 of ".to_owned();
    run_scenario(
        &format!(
            "{scenario_prefix}{}log\nstart 1\nrun 1s\n",
            "*0".repeat(4000)
        ),
        &[],
    );
    assert!(
        start_time.elapsed() < Duration::from_mins(1),
        "{:?}",
        start_time.elapsed()
    );
}

/// A scenario may send an unknown feature on purpose, to see the response.
#[test]
fn a_request_for_an_unknown_feature_gets_a_warning() {
    let output = run_scenario("controllers 1\nupgrade-feature kraft.verson 1\n", &[]);
    assert!(
        output.code != 2 && output.out.contains("kraft.version"),
        "{output:?}"
    );
}

#[test]
fn a_typo_gets_a_suggestion() {
    let assert_hint = |line: &str, hint: &str| {
        let output = run_scenario(&format!("controllers 1\n{line}\n"), &[]);
        assert_bad_input(&output, line);
        assert_contains(&output.err, hint);
    };
    for (line, suggestion) in [
        (
            "never records BeginTransacionRecord at-least 1",
            "BeginTransactionRecord",
        ),
        (
            "never records BEGIN_TRANSACION_RECORD 1",
            "BEGIN_TRANSACTION_RECORD",
        ),
        ("expect no feature group.verison=1", "group.version"),
        ("never metadata-version 4.4-IV22", "4.4-IV2"),
        ("never file 1:bootstrap.checkpont", "bootstrap.checkpoint"),
        (
            "never file 1:__cluster_metdata-0/quorum-state",
            "__cluster_metadata-0/quorum-state",
        ),
        ("crash 1 at sync 1 of quorum-stat", "quorum-state"),
        ("crash 1 at sycn 1 of quorum-state", "sync"),
        ("never source legcy-file", "legacy-file"),
        ("never actve", "active"),
        ("expect violation LOG1", "LOG-1"),
        ("expect active else LIVE1", "LIVE-1"),
        ("drop vote-requst", "vote-request"),
        ("format 1 feature kraft.verson=1", "kraft.version"),
        ("run untl active within 1s", "until"),
    ] {
        assert_hint(line, &format!("did you mean `{suggestion}`?"));
    }
    assert_hint("with KAFKA-20838", "did you mean KAFKA-20832?");
    assert_hint("start 1 on 4.4.1", "another release of Kafka 4.4 (4.4.0)");
    assert_hint("never violation", "`kraftsim explain conditions`");
}

#[test]
fn conflicting_release_and_bug_options_are_refused() {
    let tmp = unpack_golden("a-static-f4.3.1-s4.4.0");
    let config = tmp.config("phase-1/node-1");
    let invalid_options: [&[&str]; 5] = [
        &["--on", "3.9.2", "--on", "4.0.2"],
        &["--on", "1=3.9.2", "--on", "1=4.0.2"],
        &["--on", "4.4.0", "--then", "4.0.2,4.4.0"],
        &["--on", "4.4.0", "--then", "1=4.0.2,1=4.4.0"],
        &["--on", "4.4.0", "--on", "2=4.4.0"],
    ];
    for options in invalid_options {
        let output = run_cli(&[&["rehearse", "-c", &config][..], options].concat());
        assert_bad_input(&output, options);
    }
    let conflicting_args = ["--with", "KAFKA-20839", "--without", "20839"];
    let scenario = tmp.write("a.scenario", "controllers 1\n");
    let explore = "explore --profile bootstrap --seeds 1..3 --kafka 4.4.0";
    let format = "format -t a3JhZnRzaW0tb3JhY2xlMQ --kafka 4.4.0";
    let commands: [&[&str]; 4] = [
        &["rehearse", "-c", &config, "--on", "4.4.0"],
        &split_args(explore, &[]),
        &["run", &scenario],
        &split_args(format, &["-c", &config]),
    ];
    for command in commands {
        let output = run_cli(&[command, &conflicting_args].concat());
        assert_bad_input(&output, command);
        assert_contains(&output.err, "--without KAFKA-20839 contradict each other");
    }
}

const SCRAM_SCENARIO: &str =
    "controllers 1\nformat 1 scram alice\nstart 1\nrun until quiet within 10s\n";

#[test]
fn no_output_shows_a_secret() {
    let folder = Workdir::new();
    let text = format!(
        "{SCRAM_SCENARIO}log 1\nimage 1\nfiles 1\ncallbacks 1\ntimeline\ndiff 1 1\nversions 1\n"
    );
    let scenario = folder.write("a.scenario", text);
    let run_output = folder.run("run @a.scenario --keep @keep");
    assert_ne!(run_output.code, 2, "{run_output:?}");
    let data = folder.arg("keep/a/node-1/data");
    let config = folder.arg("keep/a/node-1/server.properties");
    let unredacted_output = run_cli(&["inspect", &data, "--json", "--show-secrets"]);
    let mut secrets = Vec::new();
    collect_secrets(&unredacted_output.json(), &mut secrets);
    assert!(secrets.len() >= 3, "a salt and two keys: {secrets:?}");
    // A second seed gives a different salt, so `--diff` reports the credential record and must redact both sides.
    folder.write("b.scenario", format!("seed 2\n{SCRAM_SCENARIO}"));
    folder.run("run @b.scenario --keep @keep");
    let other = folder.arg("keep/b/node-1/data");
    let unredacted_output = run_cli(&["inspect", &other, "--json", "--show-secrets"]);
    let first_count = secrets.len();
    collect_secrets(&unredacted_output.json(), &mut secrets);
    assert_ne!(secrets[0], secrets[first_count], "two salts");
    for format_args in [&[][..], &["--json"]] {
        run_cli(&[&["inspect", &data, "--diff", &other][..], format_args].concat()).assert_code(1);
    }
    let commands: [&[&str]; 10] = [
        &["inspect", &data],
        &["inspect", &data, "--json"],
        &["inspect", &data, "--brief"],
        &["inspect", &data, "--diff", &other, "--json"],
        &["inspect", &data, "--diff", &other],
        &["run", &scenario],
        &["run", &scenario, "--trace"],
        &["run", &scenario, "--trace", "--json"],
        &["rehearse", "-c", &config, "--on", "4.4.0"],
        &["rehearse", "-c", &config, "--on", "4.4.0", "--json"],
    ];
    for command in commands {
        let output = run_cli(command);
        let printed = format!("{}{}", output.out, output.err);
        for secret in &secrets {
            assert!(
                !printed.contains(secret),
                "{command:?} shows {secret}: {output:?}"
            );
        }
    }
}

/// Collects the SCRAM salts and keys at any depth of `value`.
fn collect_secrets(value: &Value, secrets: &mut Vec<String>) {
    match value {
        Value::Object(fields) => {
            for (name, value) in fields {
                match value.as_str() {
                    Some(text) if ["salt", "storedKey", "serverKey"].contains(&name.as_str()) => {
                        secrets.push(text.to_owned());
                    }
                    _ => collect_secrets(value, secrets),
                }
            }
        }
        Value::Array(items) => items.iter().for_each(|item| collect_secrets(item, secrets)),
        _ => {}
    }
}

#[test]
fn a_name_with_control_characters_is_shown_escaped() {
    const ESCAPES: &str = "\u{1b}]0;x\u{7}\u{9b}31m\r\u{202e}";
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().join(format!("root{ESCAPES}"));
    fs::create_dir(&root).unwrap();
    let path_of = |name: &str| root.join(name).display().to_string();
    let name = format!("{ESCAPES}.scenario");
    write_file(
        root.join(&name),
        format!(
            "title \"{ESCAPES}\"\nshows \"{ESCAPES}\"\ncontrollers 1\nset 1 x.{ESCAPES} {ESCAPES}\n"
        ),
    );
    write_file(
        path_of("bad.scenario"),
        format!("controllers 1\nfrobnicate {ESCAPES}\n"),
    );
    write_file(
        path_of("odd.scenario"),
        format!("controllers 1\nload 1 from {ESCAPES}.tar\n"),
    );
    write_file(path_of(&format!("{ESCAPES}.log")), "x");
    let properties =
        format!("process.roles=controller\nnode.id=1\nlisteners={ESCAPES}\nlog.dirs={ESCAPES}\n");
    let config = path_of("server.properties");
    write_file(&config, properties);
    let commands: [&[&str]; 10] = [
        &["run", &path_of(&name)],
        &["run", &path_of(&name), "--json", "--trace"],
        &["run", &path_of("bad.scenario")],
        &["run", &path_of("odd.scenario")],
        &["run", &path_of(ESCAPES)],
        &["inspect", &path_of("")],
        &["inspect", &path_of(""), "--diff", &path_of("")],
        &["inspect", &path_of(ESCAPES)],
        &["rehearse", "-c", &config, "--on", "4.4.0"],
        &["info", "-c", &config, "--kafka", "4.4.0"],
    ];
    for command in commands {
        let output = run_cli(command);
        let printed = format!("{}{}", output.out, output.err);
        let is_control_char = |c: char| (c.is_control() && c != '\n') || c == '\u{202e}';
        assert!(
            !printed.contains(is_control_char),
            "{command:?}: {printed:?}"
        );
    }
}

struct ClosedPipe;

impl Write for ClosedPipe {
    fn write(&mut self, _: &[u8]) -> io::Result<usize> {
        Err(io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Err(io::ErrorKind::BrokenPipe.into())
    }
}

#[test]
fn a_closed_pipe_does_not_change_the_exit_status() {
    let folder = Workdir::new();
    folder.write("passed.scenario", "controllers 1\n");
    folder.write("failed.scenario", "controllers 1\nexpect active\n");
    folder.write("bad.scenario", "controllers\n");
    fs::create_dir(folder.arg("damaged")).unwrap();
    folder.write("damaged/quorum-state", "{");
    let failing_args = split_args(
        "explore --no-failures --profile bootstrap --quorum dynamic --voters 3 --seeds 1",
        &["--with", "KAFKA-16842"],
    );
    let commands: [(&[&str], u8); 7] = [
        (&["run", &folder.arg("passed.scenario")], 0),
        (&["run", &folder.arg("failed.scenario")], 1),
        (&["run", &folder.arg("failed.scenario"), "--json"], 1),
        (&["run", &folder.arg("bad.scenario")], 2),
        (&["inspect", &folder.arg("damaged")], 1),
        (&["inspect", &folder.arg("damaged"), "--json"], 1),
        (&failing_args, 1),
    ];
    for (command, code) in commands {
        assert_eq!(run_cli(command).code, code, "{command:?}");
        let mut err = Vec::new();
        let line = std::iter::once("kraftsim").chain(command.iter().copied());
        let exit = kraftsim::run(
            line,
            &mut Console::new(&mut ClosedPipe, &mut err, Style::Plain),
        );
        assert_eq!(exit.code(), code, "{command:?}, with a closed pipe");
    }
}

fn parse_hash(text: &str) -> String {
    let (_, rest) = text.rsplit_once("hash ").expect(text);
    rest.trim_start()[..16].to_owned()
}

#[test]
fn text_and_json_output_show_the_same_run_hash() {
    let folder = Workdir::new();
    let scenario = folder.write("a.scenario", SCRAM_SCENARIO);
    folder.run("run @a.scenario --keep @keep");
    let config = folder.arg("keep/a/node-1/server.properties");
    let commands: [&[&str]; 2] = [
        &["run", &scenario],
        &["rehearse", "-c", &config, "--on", "4.4.0"],
    ];
    for command in commands {
        let text = run_cli(command).out;
        let json = run_cli(&[command, &["--json"]].concat()).json();
        assert_eq!(json["hash"], parse_hash(&text), "{command:?}");
        if let Some(scenario) = json["scenarios"][0].as_object() {
            assert_eq!(scenario["hash"], json["hash"], "one scenario, one hash");
        }
    }
}

#[test]
fn an_invalid_scenario_prints_nothing_to_stdout() {
    let output = run_scenario("controllers 1\nfrobnicate\n", &[]);
    assert_eq!((output.code, output.out.as_str()), (2, ""), "{output:?}");
}

#[test]
fn an_invalid_property_is_reported_at_its_line() {
    let text = "controllers 1\nset metadata.log.segment.bytes 0\nset controller.quorum.fetch.timeout.ms 1500\nstart 1\n";
    run_scenario(text, &[]).assert_err(2, "a.scenario:2:");
}

#[test]
fn a_node_without_a_leader_is_not_reported_as_a_follower() {
    let tmp = unpack_golden("b1-standalone-s4.3.1");
    let config = tmp.config("phase-1/node-1");
    let output = run_cli(&["rehearse", "-c", &config, "--on", "4.3.1"]);
    assert!(!output.out.contains("is a follower"), "{output:?}");
}
