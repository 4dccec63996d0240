//! Puts a marker in every password, in every kind of input, and searches all outputs for its parts.

use std::fmt::Write as _;
use std::io::Read as _;

use super::{CONTROLLER, Work};

const PARTS: [&str; 3] = ["ZQXJ", "WVKY", "JXQZ"];
const ALL_LOGS: &str = "raft=trace,quorum_controller=trace,image=trace,node=trace";
const MARKER: &str = "ZQXJ-$WVKY JXQZ";

/// The keys that some release defines with the type PASSWORD, and one of them for a listener.
fn keys() -> Vec<&'static str> {
    let rows = include_str!("../../../../releases/data/definitions.tsv").lines();
    let mut keys: Vec<&str> = rows
        .filter_map(|row| Some(row.split_once("\tPASSWORD\t")?.0))
        .collect();
    assert!(keys.contains(&"sasl.jaas.config"));
    keys.push("listener.name.x.ssl.key.password");
    keys.sort_unstable();
    keys.dedup();
    keys
}

fn for_each_key(line: impl Fn(&str) -> String) -> String {
    keys().into_iter().map(line).collect()
}

fn from_base64(text: &str) -> Vec<u8> {
    const DIGITS: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let (mut bytes, mut pending, mut bits) = (Vec::new(), 0_usize, 0);
    for letter in text.bytes() {
        pending =
            ((pending << 6) | DIGITS.iter().position(|digit| *digit == letter).unwrap()) & 0xffff;
        bits += 6;
        if bits >= 8 {
            bits -= 8;
            bytes.push((pending >> bits).to_le_bytes()[0]);
        }
    }
    bytes
}

/// The surroundings of a part of the marker, also within base64 and gzip.
fn find_marker(bytes: &[u8], depth: u8) -> Option<String> {
    let mut unpacked = Vec::new();
    let is_packed = flate2::read::GzDecoder::new(bytes)
        .read_to_end(&mut unpacked)
        .is_ok();
    let text = String::from_utf8_lossy(if is_packed { &unpacked } else { bytes });
    // The player is compiled in, and its encoded bytes could spell a part by chance.
    let is_encoded = |word: &&str| word.len() >= 16;
    let words =
        || text.split(|letter: char| !letter.is_ascii_alphanumeric() && !"+/".contains(letter));
    if let Some(word) =
        words().find(|word| word.len() < 200 && PARTS.iter().any(|part| word.contains(part)))
    {
        let at = text.find(word).unwrap();
        return Some(
            text[text.floor_char_boundary(at.saturating_sub(120))..at + word.len()].to_owned(),
        );
    }
    let depth = depth.checked_sub(1)?;
    words()
        .filter(is_encoded)
        .find_map(|word| find_marker(&from_base64(word), depth))
}

/// Searches both streams of a command, and the page if it asks for one.
fn leak(work: &Work, arguments: &str) -> Option<String> {
    let output = work.run(&arguments.replace("ALL", ALL_LOGS));
    assert!(
        matches!(output.status.code(), Some(0 | 1)),
        "{arguments}: {output:?}"
    );
    let mut all = [output.stdout, output.stderr].concat();
    if arguments.contains("--report page.html") {
        all.extend(work.read("page.html").into_bytes());
        std::fs::remove_file(work.0.path().join("page.html")).unwrap();
    }
    find_marker(&all, 3)
}

fn assert_hidden(work: &Work, command: &str, forms: &[&str]) {
    for form in forms {
        let arguments = format!("{command} {form}");
        assert_eq!(leak(work, arguments.trim_end()), None, "{arguments}");
    }
}

fn assert_shown_on_demand(work: &Work, arguments: &str) {
    assert_hidden(work, arguments, &[""]);
    assert!(
        leak(work, &format!("{arguments} --show-secrets")).is_some(),
        "{arguments}"
    );
}

const REHEARSALS: [&str; 4] = [
    "-v --log ALL --report page.html",
    "--json",
    "--junit",
    "--markdown",
];

#[test]
fn the_commands_of_a_scenario() {
    let work = Work::new();
    let declared = for_each_key(|key| format!("set {key} \"{MARKER}\"\n"));
    let requests = for_each_key(|key| {
        let pair = format!("{key} \"{MARKER}\"");
        format!(
            "alter-config broker 11 set {pair}\nalter-config cluster append {pair}\nset-topic-config t {pair}\n\
             create-topic u config {pair}\nwhen active alter-config broker 11 set {pair}\nrun 100ms\n"
        )
    });
    let start =
        "format all\nstart all\nrun until unfenced brokers within 30s\ncreate-topic t\nrun 1s\n";
    let late = format!("at 1h alter-config broker 11 set ssl.key.password \"{MARKER}\"\n");
    work.write(
        "a.scenario",
        &format!("controllers 1\nbrokers 11\n{declared}{start}{requests}{late}log 1\nimage 1\n"),
    );
    for form in [
        "",
        " --json --trace",
        " --trace --log ALL",
        " --kafka 4.4.0 --report page.html",
    ] {
        assert_shown_on_demand(&work, &format!("run a.scenario{form}"));
    }
    assert_hidden(&work, "replay a.scenario --kafka 4.3.1", &["", "--json"]);

    // The records of these requests are in the directory now.
    work.succeeds("run a.scenario --kafka 4.4.0 --keep kept");
    let config = "kept/a/node-1/server.properties";
    assert_shown_on_demand(&work, "inspect kept/a/node-1");
    assert_shown_on_demand(&work, "inspect kept/a/node-1 --json");
    assert_hidden(
        &work,
        &format!("rehearse -c {config} --on 4.4.0 --seeds 1"),
        &REHEARSALS,
    );
}

#[test]
fn a_page_has_the_password_of_a_request_only_on_demand() {
    let work = Work::new();
    let text = "controllers 1\nbrokers 11\nformat all\nstart all\nrun until unfenced brokers within 30s\n\
                alter-config broker 11 set listener.name.x.ssl.key.password ZQXJ\nrun 1s\n";
    work.write("a.scenario", text);
    for (page, flag) in [("masked.html", ""), ("shown.html", " --show-secrets")] {
        work.succeeds(&format!(
            "run a.scenario --kafka 4.4.0 --report {page}{flag}"
        ));
        assert_eq!(
            find_marker(work.read(page).as_bytes(), 3).is_some(),
            !flag.is_empty()
        );
    }
}

#[test]
fn searches_that_print_a_scenario() {
    let work = Work::new();
    let declared = format!("set ssl.key.password \"{MARKER}\"\n");
    work.write(
        "a.scenario",
        &format!("controllers 1\n{declared}format 1\nstart 1\nrun until active within 10s\n"),
    );
    assert_shown_on_demand(&work, "sweep a.scenario --report page.html");
    let loss = "format all\nisolate 3\nstart 1 2 4\nrun until committed at-least 10 on 2 within 10s\n\
                crash all\nheal\nwipe 1 2\nformat 1 2\nstart all\nrun 10s\n";
    work.write(
        "b.scenario",
        &format!("controllers 1 2 3 4\n{declared}{loss}"),
    );
    assert_shown_on_demand(&work, "shrink b.scenario --effort 1");
}

#[test]
fn properties_and_scram() {
    let work = Work::new();
    let lines = for_each_key(|key| format!("{key}={MARKER}\n"));
    let output = work.format(
        &lines,
        " --add-scram SCRAM-SHA-256=[name=a,password=ZQXJ,salt=WlFYSi1XVktZLUpYUVo=]",
    );
    assert_eq!(
        find_marker(&[output.stdout, output.stderr].concat(), 3),
        None
    );
    assert_shown_on_demand(&work, "inspect server.properties");
    assert_shown_on_demand(&work, "inspect data --json");
    let input = "-c server.properties --on 4.4.0 --seeds 1";
    assert_shown_on_demand(&work, &format!("rehearse {input} --report page.html"));
    assert_hidden(&work, &format!("rehearse {input}"), &REHEARSALS);
    assert_hidden(
        &work,
        &format!("diagnose {input}"),
        &["-v --log ALL", "--json"],
    );
}

#[test]
fn environment_and_compose_files() {
    let work = Work::new();
    work.format("", "");
    let data = work.0.path().join("data");
    let plain = CONTROLLER.lines().map(|line| line.split_once('=').unwrap());
    let plain = plain.map(|(key, value)| {
        (
            key,
            if key == "log.dirs" {
                data.to_str().unwrap()
            } else {
                value
            },
        )
    });
    let values = [MARKER, "$WVKY", "ZQXJ-${WVKY}"].into_iter().cycle();
    let (mut lines, mut map, mut list) = (String::new(), String::new(), String::new());
    for (key, value) in plain.chain(keys().into_iter().zip(values)) {
        let name = format!("KAFKA_{}", key.to_uppercase().replace('.', "_"));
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
        work.write(file, &text);
        let input = format!("-c {file} --on 4.4.0 --seeds 1");
        assert_hidden(&work, &format!("rehearse {input}"), &REHEARSALS);
        assert_hidden(&work, &format!("diagnose {input}"), &["-v", "--json"]);
    }
}

#[test]
fn mistyped_lines() {
    let work = Work::new();
    work.format("", "");
    let properties = work.read("server.properties");
    let variable = |line: &str| {
        let (key, value) = line.split_once('=').unwrap();
        format!("KAFKA_{}={value}\n", key.to_uppercase().replace('.', "_"))
    };
    let variables: String = properties.lines().map(variable).collect();
    let entry = |line| {
        format!(
            "      {}\"\n",
            variable(line).trim_end().replacen('=', ": \"", 1)
        )
    };
    let service = "services:\n  c1:\n    image: apache/kafka\n    environment:\n".to_owned()
        + &properties.lines().map(entry).collect::<String>();
    for (file, start, line) in [
        ("a.properties", &properties, "ssl.key.passwordZQXJ"),
        ("a.properties", &properties, "ssl.key.password-ZQXJ"),
        (
            "a.properties",
            &properties,
            "num.io.threads=8 ssl.key.password=ZQXJ",
        ),
        (
            "a.properties",
            &properties,
            "num.io.threads=8\\\nssl.key.password=ZQXJ",
        ),
        ("a.properties", &properties, "ssl.key.password=a\\uZQXJ"),
        (
            "a.properties",
            &properties,
            "log.dirs=d ssl.key.password=ZQXJ",
        ),
        (
            "a.properties",
            &properties,
            "log.dirs=d ssl.key.pasword=ZQXJ",
        ),
        (
            "a.properties",
            &properties,
            "num.io.threads=8ssl.kye.password=ZQXJ",
        ),
        (
            "a.properties",
            &properties,
            "num.io.threads=8 ssl.key.password\\n:ZQXJ",
        ),
        ("a.yml", &service, "      KAFKA_SSL_KEY_PASSWORD:ZQXJ: WVKY"),
        ("a.properties", &properties, "ssl.key.password=\nZQXJ.a"),
        ("a.env", &variables, "KAFKA_SSL_KEY_PASSWORD=\nZQXJ=="),
        ("a.env", &variables, "KAFKA_SSL_KEY_PASSWORDZQXJ=a"),
        (
            "a.env",
            &variables,
            "CLUSTER_ID=\"a KAFKA_SSL_KEY_PASSWORD=ZQXJ\"",
        ),
        (
            "a.env",
            &variables,
            "KAFKA_NUM_IO_THREADS=\"8 DB_PASSWORD=ZQXJ\"",
        ),
        (
            "a.properties",
            &properties,
            "log.dirs=d ssl.key.password ZQXJ",
        ),
        (
            "a.env",
            &variables,
            "KAFKA_NUM_IO_THREADS=\"8 KAFKA_SSL_KEY_PASSWORD=ZQXJ\"",
        ),
    ] {
        work.write(file, &format!("{start}{line}\n"));
        let rehearse = "rehearse --kafka 4.4.0 --seeds 1";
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
            let output = work.run(&format!("{command} {file}"));
            let all = [output.stdout, output.stderr].concat();
            assert_eq!(find_marker(&all, 3), None, "{command}: {line}");
        }
    }
}

#[test]
fn a_credential_behind_another_option() {
    let work = Work::new();
    work.write("server.properties", CONTROLLER);
    for option in ["-f", "-r", "-I", "-t", "-c"] {
        let output = work.run(&format!(
            "format -c server.properties -t {} {option} SCRAM-SHA-256=[name=a,password=ZQXJ]",
            super::CLUSTER_ID
        ));
        assert!(!output.status.success(), "{option}");
        assert_eq!(
            find_marker(&[output.stdout, output.stderr].concat(), 3),
            None
        );
    }
}

#[test]
fn a_joined_line_in_a_scenario() {
    let work = Work::new();
    let set = "set num.io.threads \"8 ssl.key.password=ZQXJ\"";
    work.write(
        "a.scenario",
        &format!("controllers 1\n{set}\nformat 1\nstart 1\n"),
    );
    let output = work.run("run a.scenario");
    assert_eq!(output.status.code(), Some(2));
    assert_eq!(
        find_marker(&[output.stdout, output.stderr].concat(), 3),
        None
    );
}
