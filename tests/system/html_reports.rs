//! Tests the run data that `--report` embeds in an HTML report. `tests/system/page` tests the report's JavaScript.
#![cfg(feature = "full-tests")]

use std::fs;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use flate2::read::GzDecoder;
use kraftsim_tests::cli::run_cli;
use kraftsim_tests::repository::root;
use serde_json::Value;

use crate::support::{Workdir, assert_contains, elements, text};

/// Decodes the runs that an HTML report embeds, in order.
pub(crate) fn runs(html: &str) -> Vec<Value> {
    let texts = (0..).map_while(|number| script_text(html, "text/plain", &format!("run-{number}")));
    let decoded_runs = texts.map(|text| {
        let bytes = BASE64_STANDARD.decode(text).unwrap();
        serde_json::from_reader(GzDecoder::new(bytes.as_slice())).unwrap()
    });
    decoded_runs.collect()
}

fn summary(html: &str) -> Value {
    serde_json::from_str(script_text(html, "application/json", "about").unwrap()).unwrap()
}

fn script_text<'a>(html: &'a str, kind: &str, id: &str) -> Option<&'a str> {
    let (_, rest) = html.split_once(&format!(r#"<script type="{kind}" id="{id}">"#))?;
    Some(rest.split_once("</script>")?.0)
}

/// Returns the events of `kind`. An event is an array, whose item 2 is the index of its kind in the run's `names`.
fn events<'a>(run: &'a Value, kind: &str) -> Vec<&'a Value> {
    let names = run["names"].as_array().unwrap();
    let kind = names.iter().position(|name| name == kind);
    let has_kind = |event: &&Value| event[2].as_u64().map(|at| at as usize) == kind;
    elements(&run["events"]).filter(has_kind).collect()
}

#[test]
fn a_report_embeds_its_runs() {
    let folder = Workdir::new();
    let file = folder.arg("run.html");
    let scenario = root().join("simulations/museum/KAFKA-20839.scenario");
    let args = ["run", scenario.to_str().unwrap(), "--report", &file];
    let output = run_cli(&args);
    output.assert_code(0);
    let html = fs::read_to_string(&file).unwrap();
    let runs = runs(&html);
    let hash = runs[0]["hash"].as_str().unwrap();
    assert_contains(&output.out, &format!("hash {hash}"));
    assert_eq!(runs[0]["violations"][0]["id"], "BOOT-1");
    assert_eq!(events(&runs[0], "violation").len(), 1);
    for pattern in ["src=", "href=\"http", "@import", "url(http", "fetch("] {
        assert!(
            !html.contains(pattern),
            "the page loads something: {pattern}"
        );
    }
}

const PASSING: &str =
    "version 3\ncontrollers 1 2 3\nformat all\nstart all\nrun until quiescent within 10s\n";

#[test]
fn a_report_replaces_an_earlier_one_but_no_other_file() {
    let folder = Workdir::new();
    folder.write(
        "a.scenario",
        "version 3\ncontrollers 1\nformat 1\nstart 1\nrun 1s\n",
    );
    folder
        .run("run @a.scenario --report @a.html")
        .assert_code(0);
    let first = folder.read("a.html");
    std::os::unix::fs::symlink(folder.arg("a.html"), folder.arg("link.html")).unwrap();
    let others = [
        ("empty.html", String::new()),
        (
            "notes.html",
            "<!doctype html>\n<title>kraftsim</title>\n".to_owned(),
        ),
        ("quoted.html", format!("<p>My notes</p>\n{first}")),
        ("appended.html", format!("{first}<p>My notes</p>\n")),
    ];
    for (name, content) in &others {
        folder.write(name, content);
    }
    for command in [
        "run @a.scenario --kafka 4.3.1",
        "sweep @a.scenario --only crashes",
        "matrix --kafka 4.4.0",
        "explore --profile tiny --kafka 4.4.0 --seeds 1",
        "explore --profile tiny --kafka 4.4.0 --seeds 1..3 --no-failures",
    ] {
        let earlier = folder.read("a.html");
        for name in [
            "empty.html",
            "notes.html",
            "quoted.html",
            "appended.html",
            "link.html",
            "a.scenario",
        ] {
            let content = folder.read(name);
            let output = folder.run(&format!("{command} --report @{name}"));
            output.assert_err(2, "not a report of kraftsim");
            assert_eq!(
                (folder.read(name), &*output.out),
                (content, ""),
                "{command}"
            );
        }
        folder.run(&format!("{command} --report @a.html"));
        let later = folder.read("a.html");
        assert!(later != earlier && !runs(&later).is_empty(), "{command}");
    }
    folder.write("bad.scenario", "no such command\n");
    let output = folder.run("run @bad.scenario --report @a.html");
    output.assert_err(2, "--report shows no run");
    let page = folder.read("a.html");
    assert!(page.contains("bad.scenario:1") && runs(&page).is_empty());
}

#[test]
fn a_report_repeats_the_warnings_and_what_was_not_checked() {
    let folder = Workdir::new();
    // LIN-3 does not model the last heartbeat.
    let passing = format!(
        "{PASSING}admin register-broker 11 directories 2\nadmin broker-heartbeat 11\nadmin create-topic t on 11\n\
         admin assign-directory t 0 broker 11 directory 2\nadmin broker-heartbeat 11 fence offline 2\n"
    );
    folder.write("passing.scenario", &passing);
    folder.write("failing.scenario", format!("{passing}expect down 1\n"));
    folder.write(
        "warning.scenario",
        "version 5\ncontrollers 1\nformat 1\nstart 1\nrepeat 0\nrun 1s\nend\n",
    );
    for command in [
        "run @passing.scenario",
        "run @failing.scenario",
        "run @warning.scenario",
        "run @warning.scenario --deny-warnings",
        "run @passing.scenario @failing.scenario --seeds 2",
        "sweep @warning.scenario --only crashes",
    ] {
        let output = folder.run(&format!("{command} --verbose --report @a.html"));
        let html = folder.read("a.html");
        let notes = output
            .out
            .lines()
            .filter(|line| line.contains(" checked: "));
        let is_warning = |line: &&str| line.contains(": warning: ") && command.starts_with("run");
        let warnings = output.out.lines().filter(is_warning);
        assert!(
            notes.clone().count() > 0 || command.contains("@warning"),
            "{command}"
        );
        assert_eq!(
            warnings.clone().count() > 0,
            command.starts_with("run @warning")
        );
        for line in notes.chain(warnings) {
            // Text between backticks becomes an element.
            let start = line.trim().split('`').next().unwrap();
            assert!(html.contains(start), "{command}: {line}");
        }
    }
}

#[test]
fn each_hazard_of_an_upgrade_links_to_its_run() {
    let folder = Workdir::new();
    let line = "explore --from 4.3.1 --to 4.4.0 --seeds 12 --accept all --json --report @a.html";
    let result = folder.run(line).json();
    let html = folder.read("a.html");
    let runs = runs(&html);
    assert!(elements(&result["hazards"]).len() > 1, "{result}");
    for hazard in elements(&result["hazards"]).filter(|hazard| hazard["paths"] != 0) {
        let (name, seed) = (text(&hazard["name"]), &hazard["first_seed"]);
        let (before, _) = html.split_once(&format!("\">{name}, in ")).unwrap();
        let (_, index) = before.rsplit_once("<a href=\"#run=").unwrap();
        let title = text(&runs[index.parse::<usize>().unwrap()]["title"]);
        assert_contains(title, name);
        assert_contains(title, &format!("Seed {seed} of"));
    }
}

#[test]
fn a_report_contains_no_secrets() {
    let folder = Workdir::new();
    let text =
        "controllers 1\nstart-time 0s\nset 1 ssl.key.password hunter2\nformat 1\nstart 1\nrun 1s\n";
    let scenario = folder.write("a.scenario", text);
    let file = folder.arg("run.html");
    run_cli(&["run", &scenario, "--report", &file]);
    let html = fs::read_to_string(file).unwrap();
    let run = runs(&html)[0].to_string();
    assert!(run.contains("ssl.key.password"));
    assert!(!run.contains("hunter2") && !html.contains("hunter2"));
}

#[test]
fn each_matrix_cell_links_to_its_run() {
    let folder = Workdir::new();
    folder.run("matrix --report @matrix.html").assert_code(1);
    let html = folder.read("matrix.html");
    let (runs, grids) = (runs(&html), &summary(&html)["grids"]);
    let rows = elements(grids).flat_map(|grid| elements(&grid["rows"]));
    let cells: Vec<&Value> = rows.flat_map(|row| elements(&row["cells"])).collect();
    assert_eq!(cells.len(), runs.len());
    for cell in cells {
        let run = &runs[usize::try_from(cell["run"].as_u64().unwrap()).unwrap()];
        // The text of the first activation event names the source of the bootstrap records.
        let active = events(run, "active");
        let decision = active.first().map_or("", |event| text(&event[4]));
        let expected = match cell["text"].as_str().unwrap() {
            "legacy file" => "from the legacy file",
            "zero checkpoint" => "from the zero checkpoint",
            "default" => "from the release's default",
            "configuration" => "from the configuration",
            "nothing" => "nothing to write",
            _ => continue,
        };
        assert!(decision.contains(expected), "{cell}: {decision}");
    }
}

#[test]
fn a_sweep_shows_the_first_run_of_each_outcome() {
    let folder = Workdir::new();
    let file = folder.arg("a.html");
    let scenario = folder.write(
        "a.scenario",
        "title \"A start\"\ncontrollers 1\nstart-time 0s\nformat 1\nstart 1\nrun 1s\n",
    );
    let output = run_cli(&[
        "sweep", &scenario, "--only", "crashes", "--json", "--report", &file,
    ]);
    let report = output.json();
    let titles: Vec<&str> = elements(&report["endings"])
        .filter(|entry| entry["passed"] == true || entry["failed"] == true)
        .map(|entry| entry["outcome"].as_str().unwrap())
        .collect();
    let html = fs::read_to_string(file).unwrap();
    let runs = runs(&html);
    assert!(!runs.is_empty());
    let report_titles: Vec<&str> = runs.iter().map(|run| text(&run["title"])).collect();
    assert_eq!(report_titles, titles);
}

#[test]
fn several_seeds_show_each_distinct_failure_or_one_run() {
    let explore = |options: &str| {
        let folder = Workdir::new();
        let line = format!("explore --kafka 4.4.0 --no-failures {options} --report @a.html");
        (folder.run(&line).code, runs(&folder.read("a.html")))
    };
    let (code, shown) = explore("--profile bootstrap --seeds 2 --new-only");
    assert_eq!((code, shown.len()), (0, 1));
    let folder = Workdir::new();
    let (steps, file) = (
        "on 4.3.1; voters 1; no-clients; roll 4.4.0",
        folder.arg("a.html"),
    );
    let line = "explore --to 4.4.0 --no-failures --seeds 1..3";
    run_cli(&crate::support::split_args(
        line,
        &["--steps", steps, "--report", &file],
    ))
    .assert_code(0);
    assert_eq!(runs(&folder.read("a.html")).len(), 1);
    let (code, runs) = explore(
        "--profile bootstrap --quorum dynamic --voters 3 --with KAFKA-16842 --seeds 1..3 --effort 1",
    );
    assert_eq!(code, 1);
    assert_eq!(runs[0]["violations"][0]["id"], "EXIT-1");
    assert!(text(&runs[0]["title"]).contains("for example seed "));
}

/// `playground` works only in a build that embeds the simulator, as `.ci/long` does. Other builds must print a hint.
#[test]
fn playground_embeds_scenarios_or_prints_a_build_hint() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("playground.html");
    let tour = root().join("simulations/tours/01-first-activation.scenario");
    let output = run_cli(&["playground", file.to_str().unwrap(), tour.to_str().unwrap()]);
    if option_env!("KRAFTSIM_PAGE_SIMULATOR").is_none() {
        output.assert_err(2, "cargo xtask dist");
        assert!(!file.exists());
        return;
    }
    output.assert_code(0);
    let html = fs::read_to_string(file).unwrap();
    let text = summary(&html)["runs"][0]["text"].clone();
    assert_eq!(text.as_str(), fs::read_to_string(tour).ok().as_deref());
}
