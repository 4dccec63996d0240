//! Tests `kraftsim explore`, which runs seeded random simulations.
#![cfg(feature = "full-tests")]

use kraftsim::Exit;
use kraftsim_tests::cli::unwrapped;
use search::explore::Workload;

use crate::support::{
    Workdir, assert_contains, assert_starts_with, files, run_captured, split_args,
};

fn explore(args: &[&str]) -> (Exit, String) {
    run_without_warnings(&[&["explore", "--no-failures"], args].concat())
}

/// Runs kraftsim, and asserts that stderr is empty.
fn run_without_warnings(args: &[&str]) -> (Exit, String) {
    let (exit, out, err) = run_captured(args);
    assert_eq!(err, "");
    (exit, out)
}

/// Arguments that inject a bug. It fails the seeds with a dynamic quorum, which are about half.
const WITH_BUG: [&str; 8] = [
    "--profile",
    "bootstrap",
    "--voters",
    "3",
    "--with",
    "KAFKA-16842",
    "--seeds",
    "1..7",
];

#[test]
fn output_does_not_depend_on_the_number_of_jobs() {
    let serial = explore(&[&WITH_BUG[..], &["--jobs", "1"]].concat());
    let parallel = explore(&[&WITH_BUG[..], &["--jobs", "3"]].concat());
    assert_eq!(serial, parallel);
    assert_eq!(serial.0, Exit::Failed, "{}", serial.1);
}

#[test]
fn the_printed_command_reproduces_a_failing_seed() {
    let verbose = [&["explore", "--no-failures", "--verbose"], &WITH_BUG[..]].concat();
    let (_, printed, _) = run_captured(&verbose);
    let rerun_args = printed
        .lines()
        .find_map(|line| line.split_once("  kraftsim explore "))
        .expect("a failing seed prints its command")
        .1;
    let (exit, rerun_output) = explore(&split_args(rerun_args, &["--json"]));
    assert_eq!(exit, Exit::Failed, "{rerun_output}");
    let rerun: serde_json::Value = serde_json::from_str(&rerun_output).unwrap();
    assert_contains(&printed, rerun["failures"][0]["hash"].as_str().unwrap());
}

#[test]
fn a_seed_exported_as_a_scenario_has_the_same_hash() {
    for (seed, bug_args) in [("1", &["--with", "KAFKA-16842"][..]), ("3", &[])] {
        let folder = Workdir::new();
        let file = folder.arg("seed.scenario");
        let one_seed = split_args(
            "--profile bootstrap --quorum dynamic --voters 3 --new-only --json",
            &["--seed", seed, "--write", &file],
        );
        let (exit, exploration) = explore(&[&one_seed[..], bug_args].concat());
        let exploration: serde_json::Value = serde_json::from_str(&exploration).unwrap();

        let (replay_exit, out, err) = run_captured(&["run", &file, "--json"]);
        assert_eq!(err, "");
        let replay: serde_json::Value = serde_json::from_str(&out).unwrap();
        assert_eq!(
            replay["scenarios"][0]["hash"], exploration["hash"],
            "seed {seed}"
        );
        assert!(exploration["hash"].is_string());
        assert_eq!(
            replay["scenarios"][0]["events"], exploration["events"],
            "seed {seed}"
        );
        assert_eq!(
            (exit == Exit::Success, replay_exit == Exit::Success),
            (bug_args.is_empty(), bug_args.is_empty())
        );
    }
}

#[test]
fn an_upgrade_path_is_reported_with_its_cause_and_exported() {
    let folder = Workdir::new();
    let file = folder.arg("path.scenario");
    let steps = crate::support::PATH_WITH_OLD_FIRST_LEVEL;
    let (exit, printed) = explore(&[
        "--to", "4.4.0", "--steps", steps, "--seed", "1", "--write", &file, "--accept", "all",
    ]);
    assert_eq!(exit, Exit::Success, "{printed}");
    assert_contains(&printed, "<- known bug");
    assert_contains(&printed, "first-level-too-old");
    let hash = &printed.split("hash ").nth(1).unwrap()[..16];
    let (_, replay, _) = run_captured(&["run", &file]);
    assert!(replay.contains(hash), "{hash}: {replay}");
}

/// The failure folder holds the original and the shrunk scenario. A second run must not change the folder.
#[test]
fn a_failure_is_written_once_and_attributed_to_its_known_bug() {
    let folder = Workdir::new();
    let dir = folder.path().to_str().unwrap();
    let command_line = ["explore", "--failures", dir, "--effort", "200000", "--jobs"];
    let (exit, printed) = run_without_warnings(&[&command_line[..], &["1"], &WITH_BUG].concat());
    assert_eq!(exit, Exit::Failed);
    assert_contains(
        &printed,
        "kraftsim explain KAFKA-16842  # violates EXIT-1, LIVE-",
    );
    let failures = files(folder.path(), "");
    let [failure] = &failures[..] else {
        panic!("the violations share one folder: {failures:?}");
    };
    let read = |name: &str| std::fs::read_to_string(failure.join(name)).unwrap();
    let (shrunk, original) = (read("shrunk.scenario"), read("original.scenario"));
    assert!(
        shrunk.lines().count() * 2 < original.lines().count(),
        "{shrunk}"
    );
    assert!(read("events.txt").contains("exits"));
    let summary: serde_json::Value = serde_json::from_str(&read("failure.json")).unwrap();
    assert_eq!(summary["violation"]["id"], "EXIT-1");

    let (_, rerun_output) = run_without_warnings(&[&command_line[..], &["2"], &WITH_BUG].concat());
    assert_contains(&rerun_output, "exists already and was not changed");
    assert_eq!(read("shrunk.scenario"), shrunk);
}

#[test]
fn passing_seeds_exit_with_zero() {
    let line = "--profile quorum --new-only --seeds 1..5 --json";
    let (exit, printed) = explore(&line.split(' ').collect::<Vec<_>>());
    assert_eq!(exit, Exit::Success, "{printed}");
    let document: serde_json::Value = serde_json::from_str(&printed).unwrap();
    assert_eq!(document["ran"], 4);
    assert_eq!(document["passed_count"], 4);
}

/// Runs `explore --table`. Returns the exit status, and the output lines without their padding.
fn explore_table(args: &[&str]) -> (Exit, Vec<String>) {
    let common = [
        "--profile",
        "quorum",
        "--table",
        "--new-only",
        "--seeds",
        "1..3",
    ];
    let (exit, printed) = explore(&[&common, args].concat());
    (exit, printed.lines().map(unwrapped).collect())
}

#[test]
fn a_table_has_a_line_for_each_fault_situation_and_cluster_setup() {
    let selection = [
        "--situation",
        "split,disk-lost",
        "--kafka",
        "3.9.2",
        "--kafka",
        "4.3.1,4.4.0",
    ];
    let serial = explore_table(&[&selection[..], &["--jobs", "1"]].concat());
    let parallel = explore_table(&[&selection[..], &["--jobs", "2"]].concat());
    assert_eq!(serial, parallel);
    let (exit, lines) = serial;
    assert_eq!(exit, Exit::Success, "{lines:#?}");
    let split = lines
        .iter()
        .filter(|line| line.starts_with("4.3.1,4.4.0 5 dynamic split 2 0 "));
    assert_eq!(split.count(), 1, "{lines:#?}");
    assert_eq!(lines[0], "passed: no failure in 32 seeds of 16 cells");
}

fn bad_input_error(args: &[&str]) -> String {
    let (exit, out, err) = run_captured(&[&["explore"], args].concat());
    assert_eq!((exit, out.as_str()), (Exit::BadInput, ""));
    err
}

#[test]
fn bad_arguments_are_reported() {
    let quorum = ["--profile", "quorum", "--kafka", "4.4.0"];
    for (args, phrase) in [
        (&["--jobs", "0"][..], "0 is not in 1..=1024"),
        (&["--jobs", "70000"], "70000 is not in 1..=1024"),
        (&["--seeds", "9..3"], "the range is empty"),
        (&["--seeds", "3..3"], "the range is empty"),
        (&["--seeds", "x"], "the number of seeds"),
        (&["--kafka", "4.9"], "is not modelled"),
        (&["--with", "KAFKA-1"], "invalid value 'KAFKA-1'"),
        (&["--situation", "leader-kiled"], "'leader-killed'"),
        (
            &["--situation", "cut-while-led", "--voters", "4"],
            "it needs 3 or 5",
        ),
        (&["--voters", "6"], "6 is not in 1..=5"),
        (
            &["--for", "0s"],
            "nothing would run; name a time such as 60s",
        ),
        (&["--for=-2s"], "`-2s` is negative"),
    ] {
        let printed = bad_input_error(&[&quorum[..], args].concat());
        assert!(printed.contains(phrase), "{args:?}: {printed}");
    }
    let bootstrap = ["--profile", "bootstrap", "--kafka", "4.4.0", "--table"];
    assert!(bad_input_error(&bootstrap).contains("--table is for --profile quorum"));
    assert!(bad_input_error(&["--profile", "quorun"]).contains("`quorum`"));
}

/// An unusable output path must be refused before a long run begins.
#[test]
fn output_paths_are_checked_before_the_first_seed() {
    let tmp = Workdir::new();
    let file = tmp.write("file", "kept");
    let folder = tmp.path().display().to_string();
    let subpath = tmp.arg("file/below");
    // The range is practically endless, so the test would hang if any seed ran.
    let endless = split_args("--profile tiny --kafka 4.4.0 --seeds 1..1000000000000", &[]);
    let is_a_file = "--failures needs a folder, but this is a file";
    for (args, phrase) in [
        (&["--failures", &file][..], is_a_file),
        (&["--failures", &subpath], is_a_file),
        (
            &["--failures", "/proc/failures"],
            "--failures cannot write into this folder",
        ),
        (&["--no-failures", "--coverage", &folder], "cannot be read"),
        (&["--no-failures", "--coverage", &subpath], "cannot be read"),
        (
            &["--no-failures", "--coverage", "/proc/reached"],
            "the coverage cannot be written",
        ),
        (
            &["--no-failures", "--coverage", "no/such/folder"],
            "the coverage cannot be written",
        ),
    ] {
        let printed = bad_input_error(&[&endless[..], args].concat());
        assert_contains(&printed, phrase);
        assert_contains(&printed, "hint:");
    }
    assert_eq!(tmp.read("file"), "kept");
}

#[test]
fn until_saturated_reports_that_coverage_still_grows() {
    let tiny = ["--profile", "tiny", "--kafka", "4.4.0", "--until-saturated"];
    let (_, printed) = explore(&[&tiny[..], &["--seeds", "1"]].concat());
    assert_contains(
        &printed,
        "no failure in 1 seed\nnot saturated: number 1 of these seeds still reached",
    );
}

#[test]
fn bench_reports_the_totals_of_its_runs() {
    for workload in [Workload::Activate3, Workload::Idle3] {
        let (first, second) = (workload.run(1, 3), workload.run(2, 3));
        let (exit, stdout) =
            run_without_warnings(&["bench", workload.name(), "--runs", "2", "--json"]);
        assert_eq!(exit, Exit::Success);
        let report: serde_json::Value = serde_json::from_str(&stdout).expect("the output is JSON");
        let sums = [
            ("events", first.events + second.events),
            ("messages", first.messages + second.messages),
            (
                "simulated_us",
                first.simulated.as_micros() + second.simulated.as_micros(),
            ),
        ];
        for (name, sum) in sums {
            assert_eq!(report[name], sum, "{name} of {}", workload.name());
        }
    }
}

/// Runs `explore --resume` with its state in `folder`. Returns the exit status, stdout and stderr.
fn explore_resumed(folder: &Workdir, seeds: &str) -> (Exit, String, String) {
    let (failures, coverage) = (folder.arg("failures"), folder.arg("reached.tsv"));
    let line = format!("explore --profile tiny --kafka 4.4.0 --resume --seeds {seeds}");
    let paths = ["--failures", &failures, "--coverage", &coverage];
    run_captured(&split_args(&line, &paths))
}

#[test]
fn rule_coverage_does_not_depend_on_the_number_of_jobs() {
    let tmp = Workdir::new();
    let coverage_tsv = ["1", "2"].map(|jobs| {
        let file = tmp.arg(jobs);
        let line = "explore --profile tiny --kafka 4.4.0 --seeds 1..9 --no-failures --rules";
        let command_line = split_args(line, &["--jobs", jobs, "--coverage", &file]);
        let (exit, printed, stderr) = run_captured(&command_line);
        assert_eq!(exit, Exit::Success, "{stderr}");
        assert_contains(&printed, "  known bug: MISSING-EPOCHS\n");
        assert!(!printed.contains("raft.pre_vote = "), "{printed}");
        std::fs::read_to_string(&file).expect("the file was written")
    });
    assert!(coverage_tsv[0].contains("\trule\traft.pre_vote = "));
    assert_eq!(coverage_tsv[0], coverage_tsv[1]);
}

#[test]
fn rule_coverage_reruns_old_seeds_and_counts_each_rule_once() {
    let tmp = Workdir::new();
    let folder = tmp.path().to_str().expect("UTF-8");
    let file = format!("{folder}/reached.tsv");
    let is_counted_once = ["--resume", "--resume --rules", "--rules"].map(|options| {
        let line = format!("explore --profile tiny --kafka 4.4.0 --seed 2 {options}");
        let command_line = split_args(&line, &["--failures", folder, "--coverage", &file]);
        let (exit, _, printed) = run_captured(&command_line);
        assert_eq!(exit, Exit::Success, "{printed}");
        let coverage_tsv = std::fs::read_to_string(&file).expect("the file was written");
        coverage_tsv.contains("\n1\trule\traft.pre_vote = ")
    });
    assert_eq!(is_counted_once, [false, true, true]);
}

#[test]
fn coverage_counts_do_not_overflow() {
    let tmp = Workdir::new();
    let max_count_row = format!("{}\taction\theal\n", u64::MAX);
    let file = tmp.write("reached.tsv", &max_count_row);
    let (exit, _, printed) = explore_resumed(&tmp, "1..6");
    assert_eq!(exit, Exit::Success, "{printed}");
    let coverage_tsv = std::fs::read_to_string(&file).expect("the file exists");
    assert!(coverage_tsv.contains(&max_count_row), "{coverage_tsv}");
}

#[test]
fn a_resumed_run_skips_finished_seeds_and_adds_its_counts() {
    let tmp = Workdir::new();
    let (exit, first, _) = explore_resumed(&tmp, "1..6");
    assert_eq!(exit, Exit::Success);
    assert_starts_with(
        &first,
        "passed: Kafka 4.4.0, profile tiny: no failure in 5 seeds\n",
    );
    assert!(first.contains("never reached: "), "{first}");
    let (_, second, _) = explore_resumed(&tmp, "1..9");
    assert_starts_with(
        &second,
        "passed: Kafka 4.4.0, profile tiny: no failure in 8 seeds\n",
    );
    let (exit, _, printed) = explore_resumed(&tmp, "1..9");
    assert_eq!(exit, Exit::Success);
    assert_contains(&printed, "ran all of these seeds");
    assert_contains(&tmp.read("reached.tsv"), "8\taction\theal\n");
    tmp.write("reached.tsv", "eight\n");
    let (exit, _, printed) = explore_resumed(&tmp, "9..10");
    assert_eq!(exit, Exit::BadInput, "{printed}");
}

#[test]
fn a_resumed_run_keeps_earlier_failures() {
    let tmp = Workdir::new();
    let failures = tmp.arg("failures");
    let resume_on = |release: &str| {
        let seeds = split_args(
            "explore --profile bootstrap --quorum dynamic --voters 3 --with KAFKA-16842 --seeds 1 --resume",
            &[],
        );
        let options = ["--effort", "0", "--kafka", release, "--failures", &failures];
        let (exit, _, printed) = run_captured(&[&seeds[..], &options].concat());
        (exit, printed)
    };
    // Both releases have the same failure, so the second release reuses the existing failure folder.
    for release in ["4.3.1", "4.3.2"] {
        assert_eq!(resume_on(release).0, Exit::Failed);
        let (exit, printed) = resume_on(release);
        assert_eq!(exit, Exit::Failed);
        assert_contains(&printed, "failed in earlier runs: seeds 1; see");
    }
}

#[test]
fn a_profile_can_be_a_file() {
    let tmp = Workdir::new();
    let text =
        "voters = [1]\nfaults-for = [\"1s\", \"2s\"]\nlongest-pause = \"1s\"\n[faults]\nstop = 1\n";
    let file = tmp.write("mine.toml", text);
    let (exit, printed) = explore(&["--profile", &file, "--kafka", "4.4.0", "--seeds", "1..4"]);
    assert_eq!(exit, Exit::Success, "{printed}");
    tmp.write("mine.toml", text.replace("[1]", "[50]"));
    let (exit, _, printed) = run_captured(&["explore", "--profile", &file, "--kafka", "4.4.0"]);
    assert_eq!(exit, Exit::BadInput);
    assert_contains(&printed, "a number of voters is 50, and must be 1 to 9");
}

/// A simultaneous power loss on all nodes is not a fault that a cluster must recover from, so liveness is not checked after it.
#[test]
fn only_safety_is_checked_outside_the_fault_model() {
    let folder = Workdir::new();
    let profile = "voters = [3]\nfaults-for = [\"10s\", \"20s\"]\nlongest-pause = \"1s\"\npower-fails-everywhere = true\n\n[faults]\npower-loss = 1\n";
    let file = folder.write("outside.toml", profile);
    let (exit, printed) = explore(&["--profile", &file, "--seed", "2", "--verbose"]);
    assert_eq!(exit, Exit::Success, "{printed}");
    assert_contains(&printed, "outside of the fault contract");
    // Only the first election, before any fault, must succeed.
    assert_eq!(printed.matches("else LIVE-1").count(), 1, "{printed}");
}
