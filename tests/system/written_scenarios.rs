//! Tests the scenarios, reports and recordings that commands write. They must work from their output folder and overwrite nothing.

use std::fs;

use kraftsim_tests::cli::{CliOutput, run_cli};

use crate::support::{Workdir, assert_contains, read_repo_file, split_args};

/// A scenario that loads a directory that 3.9.2 formatted. `sweep` reruns it with a crash at each possible point. After
/// some crashes, the restarted controller has no bootstrap records to write, so the last expectation fails.
const LOAD_SCENARIO: &str = "\
controllers 1
quorum dynamic
load 1 from \"../some data/make/node-1/data\" into /data
start 1 on 4.0.2
run until active within 10s
run until quiet within 10s
run 2s
expect source legacy-file
";

fn create_fixture() -> Workdir {
    let root = Workdir::new();
    root.write(
        "make.scenario",
        "controllers 1\nquorum dynamic\nformat 1 with 3.9.2 standalone\n",
    );
    let setup_output = run_in(&root, &["run", "make.scenario", "--keep", "some data"]);
    assert!(
        root.join("some data/make/node-1").is_dir(),
        "{setup_output:?}"
    );
    for folder in ["one", "other/deep"] {
        fs::create_dir_all(root.join(folder)).unwrap();
    }
    root.write("one/loads.scenario", LOAD_SCENARIO);
    root
}

/// Runs a command line. An argument with a slash, a dot or a space is resolved as a path relative to `root`.
fn run_in(root: &Workdir, line: &[&str]) -> CliOutput {
    let arg = |arg: &&str| {
        if arg.contains('/') || arg.contains('.') || arg.contains(' ') {
            root.arg(arg)
        } else {
            (*arg).to_owned()
        }
    };
    run_cli(&line.iter().map(arg).collect::<Vec<_>>())
}

#[test]
fn an_exported_scenario_has_adjusted_relative_paths() {
    let root = create_fixture();
    let sweep_output = run_in(
        &root,
        &split_args(
            "sweep one/loads.scenario --only crashes --write other/deep/swept --json",
            &[],
        ),
    );
    sweep_output.assert_code(1);
    let text = root.read("other/deep/swept/1.scenario");
    assert_contains(
        &text,
        "load 1 from \"../../../one/../some data/make/node-1/data\"",
    );
    let rerun = run_in(&root, &["run", "other/deep/swept/1.scenario", "--json"]);
    rerun.assert_code(1);
    let report = sweep_output.json();
    let mut groups = report["endings"].as_array().unwrap().iter();
    let failed = groups.find(|group| group["failed"] == true).unwrap();
    let outcome = failed["outcome"].as_str().unwrap();
    assert!(rerun.out.contains(outcome), "{outcome}\n{rerun:?}");
}

/// `sweep` and `shrink` would also reject `idle.scenario` itself. They check the output path first, so the error must name that path.
#[test]
fn an_existing_target_is_refused_before_the_run() {
    let root = Workdir::new();
    root.write("idle.scenario", "controllers 1\nrun 1s\n");
    root.write("kept.txt", "kept");
    for (command, option) in [
        ("sweep", "--write"),
        ("shrink", "--write"),
        ("run", "--report"),
    ] {
        let output = run_in(&root, &[command, "idle.scenario", option, "kept.txt"]);
        assert_eq!((output.code, output.out.as_str()), (2, ""), "{output:?}");
        assert_contains(&output.err, "kept.txt");
        assert_contains(&output.err, "hint:");
    }
    let missing_folder = run_in(
        &root,
        &["run", "idle.scenario", "--report", "no/such/page.html"],
    );
    assert_contains(&missing_folder.err, "create the folder first");
    assert_eq!(root.read("kept.txt"), "kept");
}

#[test]
fn a_recording_of_another_scenario_is_refused() {
    let root = Workdir::new();
    let text = "controllers 1\nstart-time 0s\nformat 1\nstart 1\nrun 2s\n";
    root.write("one.scenario", text);
    root.write("same.scenario", format!("# The same.\n{text}"));
    root.write("other.scenario", text.replace("2s", "3s"));
    let run_output = run_in(&root, &["run", "--trace", "--json", "one.scenario"]);
    root.write("run.json", run_output.out);
    let replay = |file| run_in(&root, &["replay", file, "--recorded", "run.json"]);
    assert_eq!(replay("same.scenario").code, 0);
    replay("other.scenario").assert_err(2, "another scenario");
}

#[test]
fn a_recording_of_another_repeat_is_refused() {
    let root = Workdir::new();
    let text = "version 5\nenvironment ideal\ncontrollers 1\nformat all\nstart all\nrepeat 2\nrun 1s\nend\n";
    root.write("one.scenario", text);
    root.write("other.scenario", text.replace("1s", "2s"));
    let recording = run_in(&root, &["run", "--trace", "--json", "one.scenario"]).out;
    root.write("run.json", &recording);
    let replay = |file| run_in(&root, &["replay", file, "--recorded", "run.json"]);
    assert_eq!(replay("one.scenario").code, 0);
    replay("other.scenario").assert_err(2, "another scenario");
}

#[test]
fn replay_uses_the_recorded_trace_level_and_reports_release_differences() {
    let root = Workdir::new();
    let text = "release 4.3.0\ncontrollers 1 2\nstart-time 0s\nformat all\nstart all\nrun 2s\n";
    root.write("one.scenario", text);
    let mut counts = Vec::new();
    for trace in [
        "--trace",
        "--trace=messages",
        "--trace=disk",
        "--trace=messages,disk",
    ] {
        let run_output = run_in(&root, &["run", trace, "--json", "one.scenario"]);
        root.write("run.json", run_output.out);
        let replay_output = run_in(&root, &["replay", "one.scenario", "--recorded", "run.json"]);
        assert_eq!(replay_output.code, 0, "{trace}: {replay_output:?}");
        let count = replay_output.out.strip_prefix("identical: ").unwrap();
        let count: u64 = count.split(' ').next().unwrap().parse().unwrap();
        counts.push(count);
    }
    let [default_count, messages, disk, both] = counts[..] else {
        panic!("{counts:?}");
    };
    assert!(messages > default_count && disk > default_count && both > messages.max(disk));
    let file = root.arg("one.scenario");
    let on_4_3_1 = run_cli(&["replay", &file, "--kafka", "4.3.1"]);
    on_4_3_1.assert_code(0);
    let releases = "only the releases differ: 4.3.0 in the first run, 4.3.1 in the second\n";
    assert!(on_4_3_1.out.ends_with(releases), "{on_4_3_1:?}");
}

#[test]
fn shrink_with_a_zero_budget_leaves_a_scenario_unchanged() {
    let root = Workdir::new();
    let text = read_repo_file("simulations/museum/KAFKA-20839.scenario");
    root.write("input.scenario", &text);
    let shrunk = run_in(&root, &["shrink", "input.scenario", "--effort", "0"]);
    assert_eq!((shrunk.code, &shrunk.out), (0, &text), "{shrunk:?}");
    assert_contains(&shrunk.err, "a larger --effort tries more");
}
