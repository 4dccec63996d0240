//! Tests the text and machine-readable output of `rehearse` for upgrades on the directories of real controllers.
#![cfg(feature = "full-tests")]

use std::fs;
use std::path::Path;

use kraftsim_tests::cli::{CliOutput, run_cli, unpack_history};
use tempfile::TempDir;

use crate::support::{
    Workdir, assert_bad_input, assert_contains, assert_starts_with, files, run_format,
    run_with_configs, split_args, write_file,
};

/// Unpacks three controllers of a recorded 3.9.2 cluster that also had a broker. Returns the folder and the config paths.
fn three_controllers() -> (TempDir, Vec<String>) {
    unpack_history("l4-upgrade-static", "at-3.9.2")
}

fn rehearse(configs: &[String], options: &[&str]) -> CliOutput {
    run_with_configs(&[&["rehearse"], options].concat(), configs)
}

fn rehearse_line(configs: &[String], options: &str) -> CliOutput {
    rehearse(configs, &options.split(' ').collect::<Vec<_>>())
}

const UPGRADE: [&str; 8] = [
    "--on",
    "3.9.2",
    "--roll",
    "4.0.2",
    "--roll",
    "4.4.0",
    "--upgrade-feature",
    "metadata.version=4.4-IV2",
];

#[test]
fn an_upgrade_report_is_short_and_identifies_the_irreversible_step() {
    let (_tmp, configs) = three_controllers();
    let output = rehearse(&configs, &UPGRADE);
    assert_eq!(output.code, 0, "{}{}", output.out, output.err);
    let lines: Vec<&str> = output.out.lines().collect();
    assert!(lines.len() <= 32, "{}", output.out);
    assert_starts_with(
        &output.out,
        "passed with warnings: a controller is active at the end, but partitions go offline during step 4",
    );
    assert_contains(&output.out, "3. roll to 4.4.0, the leader last");
    let verbose = rehearse(&configs, &[&UPGRADE[..], &["--seeds", "1", "-v"]].concat());
    assert_contains(&verbose.out, "metadata.version 3.9-IV0 → 4.4-IV2");
    let no_rollback =
        "cannot roll back to 4.0.2 (metadata.version 4.4-IV2: 4.0.2 supports 3.3-IV3 to 4.0-IV3)";
    assert_contains(&output.out, no_rollback);
    assert_contains(&output.out, "copy every node's directories before step 4");
}

#[test]
fn requirements_set_the_exit_status() {
    let (_tmp, configs) = three_controllers();
    let exit_code = |options: &[&str]| {
        let quick_args = ["--seeds", "2", "--json"];
        rehearse(&configs, &[&UPGRADE[..], &quick_args[..], options].concat()).code
    };
    assert_eq!(
        exit_code(&["--require", "active", "--require", "no-loss"]),
        0
    );
    assert_eq!(exit_code(&["--require", "rollback"]), 1);
}

#[test]
fn an_incomplete_rolling_restart_is_reported_first() {
    let (_tmp, configs) = three_controllers();
    let rollback_args = ["--roll", "4.0.2", "--seeds", "2", "--require", "active"];
    let output = rehearse(&configs, &[&UPGRADE[..], &rollback_args].concat());
    output.assert_code(1);
    let first = output.out.lines().next().unwrap();
    assert_contains(first, "cannot roll back to 4.0.2");
}

#[test]
fn a_path_file_is_equivalent_to_options() {
    let (tmp, configs) = three_controllers();
    let from_options = rehearse(&configs, &[&UPGRADE[..], &["--seeds", "2"]].concat());
    let text = "# one option a line\nconfig node-1/server.properties\nconfig node-2/server.properties\n\
                config node-3/server.properties\n\non 3.9.2\nroll 4.0.2\nroll 4.4.0\nupgrade-feature metadata.version=4.4-IV2\n\
                seeds 2\n";
    let file = tmp.path().join("upgrade.path");
    write_file(&file, text);
    let from_file = run_cli(&["rehearse", "--path", file.to_str().unwrap()]);
    assert_eq!(from_file, from_options);
    write_file(&file, text.replace("roll 4.0.2", "path other.path"));
    let nested_output = run_cli(&["rehearse", "--path", file.to_str().unwrap()]);
    assert_eq!(nested_output.code, 2, "a line that does nothing is refused");
    write_file(&file, text.replace("roll 4.0.2", "rol 4.0.2"));
    let typo_output = run_cli(&["rehearse", "--path", file.to_str().unwrap()]);
    typo_output.assert_err(2, "upgrade.path:7");
    assert_contains(&typo_output.err, "did you mean `roll`?");
}

#[test]
fn each_restart_order_is_simulated_separately() {
    let (_tmp, configs) = three_controllers();
    let output = rehearse_line(&configs, "--on 3.9.2 --roll 4.0.2 every-order --seeds 1");
    output.assert_code(0);
    for order in [
        "1, 2, 3", "1, 3, 2", "2, 1, 3", "2, 3, 1", "3, 1, 2", "3, 2, 1",
    ] {
        assert_contains(&output.out, &format!("nodes {order}"));
    }
}

/// Expands a static quorum from one voter to three, so only node 1 has a log. Returns the folder and the config paths.
fn expanded_quorum() -> (Workdir, Vec<String>) {
    let tmp = Workdir::new();
    let config = |id: u8, voters: &str| {
        let text = format!(
            "process.roles=controller\nnode.id={id}\ncontroller.listener.names=CONTROLLER\n\
             listeners=CONTROLLER://localhost:2909{id}\ncontroller.quorum.voters={voters}\nlog.dirs={}/data-{id}\n",
            tmp.path().display()
        );
        tmp.write(&format!("n{id}.properties"), text)
    };
    let cluster = "c2NlbmFyaW8tY2x1c3Rlcg";
    let format = |config: &str| run_format(config, cluster, "3.9.2").assert_code(0);
    let standalone = config(1, "1@localhost:29091");
    format(&standalone);
    let keep = tmp.arg("kept");
    let options = ["--on", "3.9.2", "--seeds", "1", "--keep", &keep];
    rehearse(&[standalone], &options).assert_code(0);
    let entries = files(&tmp.join("kept/ending-1/node-1"), "");
    let data = entries.iter().find(|path| path.is_dir()).unwrap();
    fs::remove_dir_all(tmp.path().join("data-1")).unwrap();
    fs::rename(data, tmp.path().join("data-1")).unwrap();
    let all_voters = "1@localhost:29091,2@localhost:29092,3@localhost:29093";
    let configs: Vec<String> = (1..=3).map(|id| config(id, all_voters)).collect();
    format(&configs[1]);
    format(&configs[2]);
    (tmp, configs)
}

#[test]
fn data_loss_is_reported_first_and_fails() {
    let (_tmp, configs) = expanded_quorum();
    let output = rehearse_line(&configs, "--on 4.0.2");
    output.assert_code(1);
    let mut lines = output.out.lines();
    let first = lines.next().unwrap();
    assert!(
        first.starts_with("failed: a start causes a LOSS in ") && first.ends_with(" of 32 seeds"),
        "{first}"
    );
    let second = lines.next().unwrap();
    assert_starts_with(
        second,
        "metadata     node 1's offsets 0 to 5 of epoch 1 are gone: node 2 or 3 leads without them",
    );
    assert_contains(
        &output.out,
        "before the start, nodes 2 and 3 are behind: offsets 0 to 5 are only in the log of node 1",
    );
}

#[test]
fn the_start_order_decides_who_leads() {
    let (_tmp, configs) = expanded_quorum();
    let output = rehearse_line(&configs, "--on 4.0.2 --start-order 1,2,+20s,3 --seeds 8 -v");
    // Node 1 has more records than node 2, so node 2 cannot win. A majority is running.
    output.assert_out(0, "1. start on 4.0.2: node 1 is active");
}

#[test]
fn each_outcome_exports_as_a_scenario_with_the_same_hash() {
    let (tmp, configs) = expanded_quorum();
    let output_dir = tmp.path().join("kept-scenarios");
    let report_path = tmp.path().join("rehearsal.html");
    let (folder, file) = (output_dir.to_str().unwrap(), report_path.to_str().unwrap());
    let options = split_args("--on 4.0.2 --json", &["--write", folder, "--report", file]);
    let output = rehearse(&configs, &options);
    let document = output.json();
    let outcomes = document["outcomes"].as_array().unwrap();
    assert!(
        outcomes.len() > 1,
        "some seeds lose records, and some do not"
    );
    for (index, outcome) in outcomes.iter().enumerate() {
        let file = output_dir.join(format!("ending-{}.scenario", index + 1));
        let run = run_cli(&["run", "--json", file.to_str().unwrap()]).json();
        // A scenario also checks the strict properties, and the hash covers the violations.
        let text = fs::read_to_string(&file).unwrap();
        let run = &run["scenarios"][0];
        assert!(
            run["hash"] == outcome["hash"]
                || text.contains(
                    "
| VIOLATION"
                ),
            "{}",
            file.display()
        );
    }
    // `--report` and `--write` produce HTML reports with the same runs. Only `--report` records its command line.
    let exported_html = fs::read_to_string(output_dir.join("report.html")).unwrap();
    let report_html = fs::read_to_string(&report_path).unwrap();
    let runs = |html: &str| html[html.find("id=\"run-0\"").unwrap()..].to_owned();
    assert_eq!(runs(&report_html), runs(&exported_html));
    assert!(report_html.contains("\"made_by\":\"kraftsim rehearse "));
    assert!(exported_html.contains("\"made_by\":null"));
    let second_run = rehearse(&configs, &["--on", "4.0.2", "--write", folder]);
    assert_eq!(second_run.code, 2, "an existing folder is left alone");
}

#[test]
fn nothing_is_written_into_the_directories_that_are_read() {
    let (_tmp, configs) = three_controllers();
    let data = Path::new(&configs[0]).parent().unwrap().join("data");
    assert!(data.is_dir(), "{}", data.display());
    let inside = data.join("new/deeper").display().to_string();
    for option in ["--write", "--keep", "--report"] {
        let output = rehearse(&configs, &["--on", "3.9.2", option, &inside]);
        assert_bad_input(&output, option);
        assert_contains(&output.err, "only read");
        assert!(!data.join("new").exists());
    }
}

#[test]
fn a_crash_at_every_point_of_a_restart_loses_nothing() {
    let (_tmp, configs) = three_controllers();
    let output = rehearse_line(&configs, "--on 3.9.2 --crash-each");
    output.assert_code(0);
    let first = output.out.lines().next().unwrap();
    let numbers: Vec<u32> = first
        .split(' ')
        .filter_map(|word| word.parse().ok())
        .collect();
    assert!(
        numbers[0] > 100 && first.contains("metadata is kept"),
        "{first}"
    );
}

#[test]
fn junit_and_markdown_reports_have_an_entry_per_phase() {
    let (_tmp, configs) = three_controllers();
    let quick_args = [&UPGRADE[..], &["--seeds", "1"]].concat();
    let junit = rehearse(&configs, &[&quick_args[..], &["--junit"]].concat());
    assert!(junit.out.starts_with("<?xml"), "{}", junit.out);
    assert_eq!(junit.out.matches("<testcase ").count(), 4, "{}", junit.out);
    let markdown = rehearse(&configs, &[&quick_args[..], &["--markdown"]].concat());
    let rows = markdown.out.lines().filter(|line| line.starts_with("| "));
    assert_eq!(rows.count(), 5);
    let conflicting_args = [&quick_args[..], &["--markdown", "--junit"]].concat();
    assert_eq!(rehearse(&configs, &conflicting_args).code, 2);
}

#[test]
fn invalid_input_is_refused() {
    let (tmp, configs) = three_controllers();
    let config = Path::new(&configs[0]);
    assert!(config.starts_with(tmp.path()));
    for (options, expected) in [
        ("--unsafe", "must follow a downgrade"),
        ("--roll 4.0.2 2,2", "node 2 is rolled twice"),
        ("--roll 4.0.2 2,7", "no configuration is given for node 7"),
        ("--add-voter 9", "no configuration is given for node 9"),
        (
            "--upgrade-feature metadata.versoin=4.0-IV3",
            "did you mean `metadata.version`?",
        ),
        (
            "--upgrade-feature metadata.version=4.9",
            "there is no metadata.version `4.9`",
        ),
        (
            "--upgrade-feature group.version=1 --start-order 1",
            "must follow a start of all nodes",
        ),
        (
            "--then-config 2=@1",
            "this is not a configuration of node 2",
        ),
    ] {
        let options: Vec<String> = options
            .split(' ')
            .map(|option| option.replace("@1", &configs[0]))
            .collect();
        let mut args = vec!["--on", "3.9.2"];
        args.extend(options.iter().map(String::as_str));
        let output = rehearse(&configs, &args);
        assert_eq!(output.code, 2, "{options:?}: {}", output.out);
        assert!(output.err.contains(expected), "{options:?}: {}", output.err);
    }
}
