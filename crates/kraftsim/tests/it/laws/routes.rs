//! The route does not matter: every way to ask gives the same verdict, and every form tells it, errors included.

use std::process::Command;

use determinism::Rng;
use itertools::Itertools as _;
use kraftsim::Release;
use kraftsim::rehearsal::{Request, rehearse};
use serde_json::Value;

use crate::common::unwrapped;
use crate::tier::scaled;
use crate::workdir::{PROGRAM, PROPERTIES, Workdir, assert_contains};

const START: &str = "controllers 1\nformat all\nstart all\nrun until stable\n";
const FILES: &str = "--junit=r.xml --markdown=r.md";
/// Hits LOST-SCRAM-USERS.
const LOSS: [&str; 4] = [
    "admin set-credential alice SCRAM-SHA-256",
    "admin set-credential bob SCRAM-SHA-256",
    "admin delete-credential bob SCRAM-SHA-256",
    "restart 1",
];

/// Asserts that the status, the JSON, and the files of [`FILES`] all give this status and contain `words`. Returns the JSON.
#[track_caller]
fn assert_forms(dir: &Workdir, line: &str, status: i32, words: &str) -> Value {
    let output = dir.run(line);
    assert_eq!(output.status.code(), Some(status), "{line}: {output:?}");
    let json = String::from_utf8(output.stdout).unwrap();
    let document: Value = serde_json::from_str(&json).expect(line);
    assert_eq!(document["passed"], status == 0, "{line}");
    assert_eq!(document["result"].is_null(), status == 2, "{line}");
    let (xml, markdown) = (dir.read("r.xml"), dir.read("r.md").replace('\\', ""));
    let tags = ["<failure", "<error"].map(|tag| xml.contains(tag));
    assert_eq!(tags, [status == 1, status == 2], "{line}: {xml}");
    let labels: &[&str] = match status {
        0 => &["passed", "as expected", "known bug (accepted)"],
        1 => &["failed:", "known bug:"],
        _ => &["no verdict:"],
    };
    let has_label = |label: &&str| markdown.contains(&format!("\n### {label}"));
    assert!(labels.iter().any(has_label), "{line}: {markdown}");
    for form in [json, xml, markdown] {
        assert_contains(&form, words);
    }
    document
}

/// A folder with the result files of a command that has passed, and their contents.
fn after_success() -> (Workdir, [(&'static str, String); 3]) {
    let dir = Workdir::with_scenario(&format!("version 5\n{START}"));
    dir.run_ok(&format!("run a.scenario {FILES} --report r.html"));
    let files = ["r.xml", "r.md", "r.html"].map(|name| (name, dir.read(name)));
    (dir, files)
}

#[test]
fn every_form_has_the_error_and_no_earlier_result_remains() {
    let (dir, earlier) = after_success();
    for seed in 0..scaled(1, 4, 30) {
        let rng = &mut Rng::from_seed(seed);
        let word = format!("wrong{}", rng.below(1000));
        dir.write("typo.scenario", format!("version 5\n{START}{word} all\n"));
        dir.write("typo.path", format!("version 2\n{word} all\n"));
        dir.write(&format!("{word}.json"), "{}");
        // Each command with whether it has `--report`, and inputs of which each is wrong in another way.
        let commands = [
            (
                "run",
                true,
                vec![
                    "a.scenario typo.scenario",
                    "a.scenario WORD",
                    "a.scenario --kafka WORD",
                ],
            ),
            ("examples run", true, vec!["WORD"]),
            (
                "sweep",
                true,
                vec!["typo.scenario", "WORD", "a.scenario --accept WORD"],
            ),
            ("exhaust", false, vec!["typo.scenario", "WORD"]),
            ("explore", true, vec!["--profile WORD"]),
            ("merge", true, vec!["WORD.json"]),
            ("matrix", true, vec!["--kafka WORD"]),
            ("test-plan", false, vec!["--only WORD"]),
            (
                "rehearse",
                true,
                vec!["--path typo.path", "--on 4.4.0 -c WORD"],
            ),
            ("diagnose", false, vec!["--on 4.4.0 WORD"]),
        ];
        for (command, has_report, inputs) in commands {
            for input in inputs.into_iter().chain(["--WORD"]) {
                for (name, text) in &earlier {
                    dir.write(name, text);
                }
                let report = ["--report r.html", "--report=r.html"][rng.below(2) as usize];
                let mut parts = [input, FILES, "--json", if has_report { report } else { "" }];
                rng.shuffle(&mut parts);
                let line = format!("{command} {}", parts.join(" ").replace("WORD", &word));
                let document = assert_forms(&dir, &line, 2, "");
                let errors = document["errors"].as_array().expect(&line);
                let message = errors[0]["message"].as_str().unwrap();
                assert_contains(&dir.stderr(&line), message);
                assert_contains(
                    &dir.read("r.md").replace('\\', ""),
                    &message.replace('\\', ""),
                );
                let page = dir.read("r.html");
                assert_eq!(page.contains("<pre>no verdict"), has_report, "{line}");
            }
        }
    }
}

#[test]
fn a_syntax_error_has_its_position_in_every_form() {
    let dir = Workdir::with_scenario(&format!("version 5\n{START}"));
    for seed in 0..scaled(1, 4, 30) {
        let blank_lines = Rng::from_seed(seed).below(9);
        let gap = "\n".repeat(blank_lines as usize);
        dir.write("typo.scenario", format!("version 5\n{gap}formt all\n"));
        for command in ["run .", "sweep typo.scenario", "exhaust typo.scenario"] {
            let place = format!("typo.scenario:{}", blank_lines + 2);
            let document = assert_forms(&dir, &format!("{command} {FILES} --json"), 2, &place);
            assert_eq!(document["errors"][0]["line"], blank_lines + 2);
            for form in ["--junit", "--markdown"] {
                assert_contains(
                    &dir.stdout(&format!("{command} {form}")),
                    "is not a command",
                );
            }
        }
    }
}

#[test]
fn a_file_that_cannot_be_written_at_the_end_is_in_the_printed_verdict() {
    let dir = Workdir::with_scenario(&format!("version 5\nparameter time 1s\n{START}run $time\n"));
    dir.write("1.properties", PROPERTIES);
    for line in [
        "run a.scenario --junit=r.xml",
        "run a.scenario --markdown=r.md",
        "run a.scenario --report r.html",
        "run a.scenario --keep kept",
        "run a.scenario --vary time=1s,2s --report r.html",
        "sweep a.scenario --only crashes --from-line 7 --report r.html",
        "explore --profile tiny --seeds 1..3 --accept all --no-failures --report r.html",
        "rehearse --new-cluster -c 1.properties --on 4.4.0 --seeds 1 --report r.html",
    ] {
        // The early checks only create a file, which this limit allows.
        let script = format!("trap '' XFSZ; ulimit -f 0; exec \"$0\" {line} --json");
        let mut shell = Command::new("sh");
        shell.args(["-c", &script, PROGRAM]).current_dir(dir.path());
        let output = shell.output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{line}: {output:?}");
        let document: Value = serde_json::from_slice(&output.stdout).expect(line);
        assert_eq!(document["passed"], false, "{line}");
        assert!(document["result"].is_null(), "{line}");
        assert_contains(&document["errors"].to_string(), "too large");
        assert_ne!(document["results"]["passed"], 0, "{line}");
    }
}

#[test]
fn the_result_files_of_a_path_file_get_its_error_too() {
    let (dir, _) = after_success();
    dir.write(
        "a.path",
        "version 2\nmisspelt\njunit r.xml\nmarkdown r.md # For the summary.\nreport r.html\njson\n",
    );
    assert_forms(&dir, "rehearse --path a.path", 2, "misspelt");
    assert_contains(&dir.read("r.html"), "misspelt");
}

#[test]
fn only_an_earlier_result_is_replaced_and_help_replaces_nothing() {
    let (dir, earlier) = after_success();
    let scenario = dir.read("a.scenario");
    for options in [
        "--junit=a.scenario --markdown=a.scenario --report a.scenario",
        "--junit=r.md --markdown=r.html --report r.xml",
        "--junit r.xml --markdown r.md",
        "--junit=r.xml --markdown=r.md --report r.html --help",
        "-- --junit=r.xml",
    ] {
        dir.run(&format!("run missing.scenario {options}"));
        assert_eq!(dir.read("a.scenario"), scenario, "{options}");
        for (name, text) in &earlier {
            assert!(dir.read(name) == *text, "{options}: {name}");
        }
    }
}

#[test]
fn junit_has_only_characters_that_xml_allows() {
    let codes = [0x1, 0x8, 0xb, 0x1b, 0x1f, 0xfffe, 0xffff];
    let name = codes.map(|code| format!("\\u{{{code:x}}}")).concat();
    let dir = Workdir::new();
    let text = format!("version 5\n{START}expect scram-user $\"a{name}\"\n");
    dir.write("b\u{1}\u{fffe}.scenario", text);
    dir.write("c\u{2}\u{ffff}.scenario", "\u{3}\u{ffff}\n");
    dir.run("run . --junit=r.xml");
    let xml = dir.read("r.xml");
    assert_contains(&xml, "\\uffff");
    let is_allowed = |c| matches!(c, '\t' | '\n' | '\r' | ' '..='\u{fffd}' | '\u{10000}'..);
    assert!(xml.chars().all(is_allowed), "{xml}");
}

/// The lines after [`START`], the options, and the result that they are built to have.
fn ending(seed: u64) -> (String, &'static str, &'static str) {
    let loss = format!("{}\nrun until stable\n", LOSS.join("\n"));
    let request = "admin set-credential carol SCRAM-SHA-256\n";
    let time = Rng::from_seed(seed).range(1, 400);
    match seed % 6 {
        0 => (loss, "", "known-bug"),
        1 => (
            format!("run until scram-user nobody within {time}ms\n{request}"),
            "",
            "failed",
        ),
        2 => (
            format!("expect down 1\n{request}run {time}ms\n"),
            "",
            "failed",
        ),
        3 => (
            format!("restart 1 on 4.0.2\nrun {}ms\n", 8000 + time),
            "",
            "failed",
        ),
        4 => (
            format!("admin delete-credential nobody SCRAM-SHA-256\nrun {time}ms\n"),
            "",
            "failed",
        ),
        _ => (request.to_owned(), "--accept none", "passed"),
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn run_sweep_and_exhaust_agree_on_the_run_without_faults() {
    for seed in 0..scaled(6, 18, 120) {
        let (lines, options, result) = ending(seed);
        let text = format!("version 5\nseed {seed}\n{START}{lines}");
        let (dir, last) = (Workdir::with_scenario(&text), text.lines().count());
        let search = "exhaust --crashes 0 --drops 0 --jobs 1";
        let commands = [
            "run".to_owned(),
            format!("sweep --only crashes --from-line {last} --jobs 1"),
            search.to_owned(),
            format!("{search} --from-line {last}"),
        ];
        let workarounds = commands.map(|command| {
            let line = format!("{command} a.scenario {options} {FILES} --json");
            let document = assert_forms(&dir, &line, i32::from(result != "passed"), "");
            assert_eq!(document["result"], result, "{line}\n{text}");
            let markdown = dir.read("r.md");
            let lines = markdown
                .lines()
                .filter(|line| line.starts_with("* workaround"));
            lines.map(unwrapped).collect_vec()
        });
        assert_eq!(workarounds[0].is_empty(), result != "known-bug");
        assert!(workarounds.iter().all_equal(), "{workarounds:#?}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn an_option_a_line_a_parameter_and_the_library_agree() {
    let body = format!("{START}{}\nrun until stable\n", LOSS.join("\n"));
    for seed in 0..scaled(3, 12, 60) {
        let number = Rng::from_seed(seed).range(2, 1000).to_string();
        let (option, verb, value, result, status) = match seed % 3 {
            0 => ("--accept", "accept", "LOST-SCRAM-USERS", "known-bug", 0),
            1 => ("--without", "without", "LOST-SCRAM-USERS", "passed", 0),
            _ => ("--seed", "seed", number.as_str(), "known-bug", 1),
        };
        let with_line = format!("version 5\n{verb} {value}\n{body}");
        let dir = Workdir::with_scenario(&format!("version 5\n{body}"));
        dir.write("line.scenario", &with_line);
        let declared = format!("version 5\nparameter value {value}\n{verb} $value\n{body}");
        dir.write("parameter.scenario", declared);
        for route in [
            format!("a.scenario {option} {value}"),
            format!("a.scenario --insert '2:{verb} {value}'"),
            "line.scenario".to_owned(),
            "parameter.scenario".to_owned(),
            format!("parameter.scenario --vary value={value}"),
        ] {
            let document = assert_forms(&dir, &format!("run {route} {FILES} --json"), status, "");
            assert_eq!(document["result"], result, "{route}");
        }
        let judgement = kraftsim::judge(&with_line).unwrap();
        assert_eq!(
            (judgement.result().name(), judgement.passed()),
            (result, status == 0)
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn the_options_a_path_file_and_the_library_agree() {
    for seed in 0..scaled(3, 6, 30) {
        let rng = &mut Rng::from_seed(seed);
        let release = *rng.pick(&[Release::V4_3_1, Release::V4_4_0]).unwrap();
        let (steps, accept, status) = match seed % 3 {
            0 => (&LOSS[..], None, 1),
            1 => (&LOSS[..], Some("LOST-SCRAM-USERS"), 0),
            _ => (&["stop 1"][..], None, 1),
        };
        let dir = Workdir::new();
        let config = dir.write("1.properties", PROPERTIES);
        let mut request = Request::new(release).config(config).new_cluster().seeds(1);
        let mut settings = vec![
            "new-cluster".to_owned(),
            "config 1.properties".to_owned(),
            format!("on {release}"),
            "seeds 1".to_owned(),
        ];
        if let Some(name) = accept {
            settings.push(format!("accept {name}"));
            request = request.accept(name);
        }
        rng.shuffle(&mut settings);
        let (lines, commands) = (settings.join("\n"), steps.join("\n"));
        dir.write("steps.path", format!("version 2\n{commands}\n"));
        dir.write("whole.path", format!("version 2\n{lines}\n{commands}\n"));
        for route in [
            format!("--{} --path steps.path", settings.join(" --")),
            "--path whole.path".to_owned(),
        ] {
            assert_forms(
                &dir,
                &format!("rehearse {route} {FILES} --json"),
                status.into(),
                "",
            );
        }
        let report = rehearse(&steps.iter().fold(request, |all, step| all.step(step))).unwrap();
        assert_eq!(report.verdict().exit_status(), status, "{commands}");
    }
}
