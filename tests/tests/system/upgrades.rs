//! Tests upgrade paths with directories of real controllers: the first lines of the output, and the results for
//! scripts.

use std::fs;
use std::path::Path;

use kraftsim_tests::cli::{Answer, ask, unpack_history};
use serde_json::Value;
use tempfile::TempDir;

use crate::support::assert_contains;

/// Three controllers of 3.9.2 from a cluster with a broker.
fn three() -> (TempDir, Vec<String>) {
    unpack_history("l4-upgrade-static", "at-3.9.2")
}

fn rehearse(configs: &[String], more: &[&str]) -> Answer {
    let mut args = vec!["rehearse"];
    for config in configs {
        args.extend(["-c", config]);
    }
    args.extend(more);
    ask(&args)
}

const TO_4_4: [&str; 8] = [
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
fn a_rolling_upgrade_fits_on_one_screen_and_names_the_point_of_no_return() {
    let (_work, configs) = three();
    let answer = rehearse(&configs, &TO_4_4);
    assert_eq!(answer.code, 0, "{}{}", answer.out, answer.err);
    let lines: Vec<&str> = answer.out.lines().collect();
    assert!(lines.len() <= 30, "{}", answer.out);
    assert!(
        lines[0].starts_with("a controller is active at the end in each of 32 seeds"),
        "{}",
        answer.out
    );
    assert!(answer.out.contains("3. roll to 4.4.0, the leader last"));
    assert_contains(&answer.out, "metadata.version 3.9-IV0 → 4.4-IV2");
    let no_rollback =
        "cannot roll back to 4.0.2: metadata.version 4.4-IV2: 4.0.2 supports 3.3-IV3 to 4.0-IV3";
    assert!(answer.out.contains(no_rollback), "{}", answer.out);
    assert!(
        answer
            .out
            .contains("copy every node's directories before step 4"),
        "{}",
        answer.out
    );
}

#[test]
fn requirements_set_the_exit_status() {
    let (_work, configs) = three();
    let with = |more: &[&str]| {
        let few = ["--seeds", "2", "--json"];
        rehearse(&configs, &[&TO_4_4[..], &few[..], more].concat()).code
    };
    assert_eq!(with(&["--require", "active", "--require", "no-loss"]), 0);
    assert_eq!(with(&["--require", "way-back"]), 1);
}

#[test]
fn an_incomplete_rolling_restart_is_reported_first() {
    let (_work, configs) = three();
    let back = ["--roll", "4.0.2", "--seeds", "2", "--require", "active"];
    let answer = rehearse(&configs, &[&TO_4_4[..], &back].concat());
    assert_eq!(answer.code, 1, "{}", answer.out);
    let first = answer.out.lines().next().unwrap();
    assert!(
        first.contains("a rolling restart stops halfway"),
        "{}",
        answer.out
    );
}

#[test]
fn a_path_file_says_the_same_as_options() {
    let (work, configs) = three();
    let typed = rehearse(&configs, &[&TO_4_4[..], &["--seeds", "2"]].concat());
    let text = "# one option a line\nconfig node-1/server.properties\nconfig node-2/server.properties\n\
                config node-3/server.properties\n\non 3.9.2\nroll 4.0.2\nroll 4.4.0\nupgrade-feature metadata.version=4.4-IV2\n\
                seeds 2\n";
    let file = work.path().join("upgrade.path");
    fs::write(&file, text).unwrap();
    let read = ask(&["rehearse", "--path", file.to_str().unwrap()]);
    assert_eq!(read, typed);
    fs::write(&file, text.replace("roll 4.0.2", "path other.path")).unwrap();
    let nested = ask(&["rehearse", "--path", file.to_str().unwrap()]);
    assert_eq!(nested.code, 2, "a line that does nothing is refused");
    fs::write(&file, text.replace("roll 4.0.2", "rol 4.0.2")).unwrap();
    let refused = ask(&["rehearse", "--path", file.to_str().unwrap()]);
    assert_eq!(refused.code, 2);
    assert_contains(&refused.err, "upgrade.path:7");
    assert_contains(&refused.err, "did you mean `roll`?");
}

#[test]
fn every_order_of_a_roll_is_a_run_of_its_own() {
    let (_work, configs) = three();
    let answer = rehearse(
        &configs,
        &[
            "--on",
            "3.9.2",
            "--roll",
            "4.0.2",
            "every-order",
            "--seeds",
            "1",
        ],
    );
    assert_eq!(answer.code, 0, "{}", answer.err);
    for order in [
        "1, 2, 3", "1, 3, 2", "2, 1, 3", "2, 3, 1", "3, 1, 2", "3, 2, 1",
    ] {
        assert!(
            answer.out.contains(&format!("nodes {order}")),
            "{}",
            answer.out
        );
    }
}

/// A static quorum that grows from one node to three, as in published reports.
fn grown_quorum() -> (TempDir, Vec<String>) {
    let work = tempfile::tempdir().unwrap();
    let config = |id: u8, voters: &str| {
        let text = format!(
            "process.roles=controller\nnode.id={id}\ncontroller.listener.names=CONTROLLER\n\
             listeners=CONTROLLER://localhost:2909{id}\ncontroller.quorum.voters={voters}\nlog.dirs={}/data-{id}\n",
            work.path().display()
        );
        let path = work.path().join(format!("n{id}.properties"));
        fs::write(&path, text).unwrap();
        path.to_str().unwrap().to_owned()
    };
    let cluster = "c2NlbmFyaW8tY2x1c3Rlcg";
    let format = |config: &str| {
        let answer = ask(&["format", "-c", config, "-t", cluster, "--kafka", "3.9.2"]);
        assert_eq!(answer.code, 0, "{}", answer.err);
    };
    let alone = config(1, "1@localhost:29091");
    format(&alone);
    let kept = work.path().join("kept");
    let lived = ask(&[
        "rehearse",
        "-c",
        &alone,
        "--on",
        "3.9.2",
        "--seeds",
        "1",
        "--keep",
        kept.to_str().unwrap(),
    ]);
    assert_eq!(lived.code, 0, "{}", lived.err);
    let left = fs::read_dir(kept.join("ending-1/node-1")).unwrap();
    let data = left
        .map(|entry| entry.unwrap().path())
        .find(|path| path.is_dir())
        .unwrap();
    fs::remove_dir_all(work.path().join("data-1")).unwrap();
    fs::rename(data, work.path().join("data-1")).unwrap();
    let all = "1@localhost:29091,2@localhost:29092,3@localhost:29093";
    let configs: Vec<String> = (1..=3).map(|id| config(id, all)).collect();
    format(&configs[1]);
    format(&configs[2]);
    (work, configs)
}

#[test]
fn a_loss_comes_first_and_fails() {
    let (_work, configs) = grown_quorum();
    let answer = rehearse(&configs, &["--on", "4.0.2"]);
    assert_eq!(answer.code, 1, "{}", answer.err);
    let mut lines = answer.out.lines();
    let first = lines.next().unwrap();
    assert!(
        first.starts_with("LOSS in ") && first.ends_with(" of 32 seeds"),
        "{first}"
    );
    let second = lines.next().unwrap();
    assert!(
        second.starts_with(
            "  node 1's offsets 0 to 5 of epoch 1 are gone: node 2 or 3 leads without them"
        ),
        "{second}"
    );
    assert_contains(
        &answer.out,
        "before the start, nodes 2 and 3 are behind: offsets 0 to 5 are only in the log of node 1",
    );
}

#[test]
fn the_start_order_decides_who_leads() {
    let (_work, configs) = grown_quorum();
    let answer = rehearse(
        &configs,
        &[
            "--on",
            "4.0.2",
            "--start-order",
            "1,2,+20s,3",
            "--seeds",
            "8",
        ],
    );
    // Node 1 has more records than node 2, so node 2 cannot win. A majority is running.
    assert_eq!(answer.code, 0, "{}", answer.out);
    assert_contains(&answer.out, "1. start on 4.0.2: node 1 is active");
}

#[test]
fn each_outcome_exports_as_a_scenario_with_the_same_hash() {
    let (work, configs) = grown_quorum();
    let kept = work.path().join("kept-scenarios");
    let page = work.path().join("rehearsal.html");
    let (folder, file) = (kept.to_str().unwrap(), page.to_str().unwrap());
    let answer = rehearse(
        &configs,
        &[
            "--on", "4.0.2", "--json", "--write", folder, "--report", file,
        ],
    );
    let document: Value = serde_json::from_str(&answer.out).unwrap();
    let outcomes = document["outcomes"].as_array().unwrap();
    assert!(
        outcomes.len() > 1,
        "some seeds lose records, and some do not"
    );
    for (at, outcome) in outcomes.iter().enumerate() {
        let file = kept.join(format!("ending-{}.scenario", at + 1));
        let run = ask(&["run", "--json", file.to_str().unwrap()]);
        let run: Value = serde_json::from_str(&run.out).unwrap();
        assert_eq!(
            run["scenarios"][0]["hash"],
            outcome["hash"],
            "{}",
            file.display()
        );
    }
    // The page alone has the same runs as the page beside the scenarios, and another command that repeats them.
    let beside = fs::read_to_string(kept.join("report.html")).unwrap();
    let alone = fs::read_to_string(&page).unwrap();
    let runs = |page: &str| page[page.find("id=\"run-0\"").unwrap()..].to_owned();
    assert!(runs(&alone) == runs(&beside));
    assert!(alone.contains("\"made_by\":\"kraftsim rehearse "));
    assert!(beside.contains("\"made_by\":null"));
    let again = rehearse(
        &configs,
        &["--on", "4.0.2", "--write", kept.to_str().unwrap()],
    );
    assert_eq!(again.code, 2, "an existing folder is left alone");
}

#[test]
fn nothing_is_written_into_the_directories_that_are_read() {
    let (_work, configs) = three();
    let data = Path::new(&configs[0]).parent().unwrap().join("data");
    assert!(data.is_dir(), "{}", data.display());
    for option in ["--write", "--keep", "--report"] {
        let inside = data.join("new/deeper");
        let answer = rehearse(
            &configs,
            &["--on", "3.9.2", option, inside.to_str().unwrap()],
        );
        assert_eq!(
            (answer.code, answer.out.as_str()),
            (2, ""),
            "{}",
            answer.err
        );
        assert_contains(&answer.err, "only read");
        assert!(!data.join("new").exists());
    }
}

#[test]
fn a_crash_at_every_point_of_a_restart_loses_nothing() {
    let (_work, configs) = three();
    let answer = rehearse(&configs, &["--on", "3.9.2", "--crash-each"]);
    assert_eq!(answer.code, 0, "{}", answer.out);
    let first = answer.out.lines().next().unwrap();
    let count: Vec<u32> = first
        .split(' ')
        .filter_map(|word| word.parse().ok())
        .collect();
    assert!(
        count[0] > 100 && first.contains("metadata is kept"),
        "{first}"
    );
}

#[test]
fn a_report_has_a_case_for_each_phase() {
    let (_work, configs) = three();
    let few = [&TO_4_4[..], &["--seeds", "1"]].concat();
    let junit = rehearse(&configs, &[&few[..], &["--junit"]].concat());
    assert!(junit.out.starts_with("<?xml"), "{}", junit.out);
    assert_eq!(junit.out.matches("<testcase ").count(), 4, "{}", junit.out);
    let markdown = rehearse(&configs, &[&few[..], &["--markdown"]].concat());
    assert_eq!(
        markdown
            .out
            .lines()
            .filter(|line| line.starts_with("| "))
            .count(),
        5
    );
    assert_eq!(
        rehearse(&configs, &[&few[..], &["--markdown", "--junit"]].concat()).code,
        2
    );
}

#[test]
fn invalid_input_is_refused() {
    let (work, configs) = three();
    let config = Path::new(&configs[0]);
    assert!(config.starts_with(work.path()));
    for (options, expected) in [
        (&["--unsafe"][..], "must follow a downgrade"),
        (&["--roll", "4.0.2", "2,2"][..], "node 2 is rolled twice"),
        (
            &["--roll", "4.0.2", "2,7"][..],
            "no configuration is given for node 7",
        ),
        (
            &["--add-voter", "9"][..],
            "no configuration is given for node 9",
        ),
        (
            &["--upgrade-feature", "metadata.versoin=4.0-IV3"][..],
            "did you mean `metadata.version`?",
        ),
        (
            &["--upgrade-feature", "metadata.version=4.9"][..],
            "there is no metadata.version `4.9`",
        ),
        (
            &["--upgrade-feature", "group.version=1", "--start-order", "1"][..],
            "must follow a start of all nodes",
        ),
        (
            &["--then-config", "2=@1"][..],
            "this is not a configuration of node 2",
        ),
    ] {
        let options: Vec<String> = options
            .iter()
            .map(|option| option.replace("@1", &configs[0]))
            .collect();
        let mut all = vec!["--on", "3.9.2"];
        all.extend(options.iter().map(String::as_str));
        let answer = rehearse(&configs, &all);
        assert_eq!(answer.code, 2, "{options:?}: {}", answer.out);
        assert!(answer.err.contains(expected), "{options:?}: {}", answer.err);
    }
}
