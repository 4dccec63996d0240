//! Tests the one rule for exit statuses, and the forms in which every command gives its verdict.

use kraftsim_tests::cli::{CliOutput, run_line};
use tempfile::TempDir;

const START: &str = "version 5\ncontrollers 1\nformat all\nstart all\nrun until stable\n";

/// A folder with the scenario `a`. `$` in a command line stands for it.
struct Folder(TempDir);

impl Folder {
    fn with(text: &str) -> Self {
        let folder = Folder(tempfile::tempdir().unwrap());
        std::fs::write(folder.0.path().join("a"), text).unwrap();
        folder
    }

    fn run(&self, line: &str) -> CliOutput {
        run_line(&line.replace('$', self.0.path().to_str().unwrap()))
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.0.path().join(name)).unwrap()
    }

    /// Asserts that the status, the first words, `result` and both files say the same. Returns the JSON.
    fn assert_verdict(&self, line: &str, status: u8, label: &str) -> serde_json::Value {
        let output = self.run(&format!("{line} --json --junit=$/j --markdown=$/m"));
        output.assert_code(status);
        let (document, markdown) = (output.json(), self.read("m"));
        assert!(
            markdown.contains(&format!("\n### {label}")),
            "{line}: {markdown}"
        );
        let result = label.replace(" (accepted)", "").replace(' ', "-");
        assert_eq!(
            document["result"].as_str(),
            (status < 2).then_some(&*result),
            "{line}"
        );
        assert_eq!(document["passed"], status == 0, "{line}");
        let counts = ["<failure", "<error"].map(|tag| self.read("j").contains(tag));
        assert_eq!(counts, [status == 1, status > 1], "{line}");
        document
    }
}

#[test]
fn a_stopped_safety_check_gives_no_verdict_unless_the_scenario_accepts_it() {
    let text = format!(
        "{START}admin set-credential alice SCRAM-SHA-256\nstop 1\n\
         truncate 1:__cluster_metadata-0/00000000000000000000.log to 1 batches\nstart 1\nrun until stable\n"
    );
    let folder = Folder::with(&text);
    folder.assert_verdict("run $/a", 2, "no verdict");
    folder.assert_verdict("run $/a --accept all", 2, "no verdict");
    folder.assert_verdict("exhaust $/a --crashes 0 --drops 0", 2, "no verdict");
    assert!(!kraftsim::judge(&text).unwrap().passed());
    let line = "accept LOG-1/changed-files";
    assert!(folder.run("run $/a").out.contains(line));
    let text = text.replace("controllers", &format!("{line}\ncontrollers"));
    Folder::with(&text).assert_verdict("run $/a", 0, "passed");
    assert!(kraftsim::judge(&text).unwrap().passed());
}

#[test]
fn formatting_every_disk_again_gives_no_verdict_after_a_confirmed_change() {
    let again = "stop 1\nformat all again\nstart 1\nrun until stable\n";
    Folder::with(&format!("{START}{again}")).assert_verdict("run $/a", 0, "passed");
    let text = format!("{START}admin set-credential alice SCRAM-SHA-256\n{again}");
    Folder::with(&text).assert_verdict("run $/a", 2, "no verdict");
}

#[test]
fn an_injected_change_without_effect_gives_no_verdict() {
    let folder = Folder::with(START);
    for command in [
        "run $/a",
        "explore --profile tiny --seeds 2 --no-failures --accept all",
    ] {
        folder.assert_verdict(&format!("{command} --with KAFKA-16530"), 2, "no verdict");
    }
}

#[test]
fn seeds_are_a_count_and_those_that_did_not_run_make_a_search_incomplete() {
    let folder = Folder::with("");
    let explore = "explore --profile tiny --new-only --no-failures --jobs 1";
    let ran =
        |options| folder.run(&format!("{explore} {options} --json")).json()["seeds"].to_string();
    assert_eq!(ran("--seeds 3"), r#"{"from":1,"to":4}"#);
    assert_eq!(ran("--seed 3"), r#"{"from":3,"to":4}"#);
    folder.assert_verdict(
        &format!("{explore} --for 1ms --seeds 100000"),
        130,
        "incomplete",
    );
    folder.run(&format!("{explore} --for 1ms")).assert_code(0);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_fault_may_meet_nothing_in_some_seeds_but_not_in_all() {
    let start = START.replace("controllers 1", "controllers 1 2 3");
    let folder = Folder::with(&format!("{start}isolate leader\nrun 300ms\nheal\nrun 1s\n"));
    let document = folder.assert_verdict("run $/a --seeds 8", 0, "passed");
    let missed = document["scenarios"][0]["seeds"]["missed_faults"]["6"].as_u64();
    assert!(missed.is_some_and(|count| count < 8), "{document}");
    let alone = (1..=8).map(|seed| folder.run(&format!("run $/a --seed {seed}")));
    let alone = alone.inspect(|output| output.assert_code(0));
    assert_eq!(
        Some(
            alone
                .filter(|output| output.out.contains("met nothing"))
                .count() as u64
        ),
        missed
    );

    let folder = Folder::with(&format!("{start}crash 3\ncrash 3\n"));
    folder.assert_verdict("run $/a --seeds 2", 1, "failed");
    folder.assert_verdict("run $/a --seed 2", 1, "failed");
}

#[test]
fn an_accepted_name_that_does_not_occur_gets_a_note() {
    let folder = Folder::with(START);
    let line = "run $/a --accept KAFKA-18106";
    folder.run(line).assert_out(0, "--accept names KAFKA-18106");
    let document = folder.assert_verdict(line, 0, "passed");
    assert_eq!(document["unused_accept"][0], "KAFKA-18106");
}

#[test]
fn one_form_is_printed_and_no_foreign_file_is_replaced() {
    let folder = Folder::with(START);
    folder
        .run("run $/a --junit")
        .assert_out(0, "<testcase name=");
    folder.run("run --markdown $/a").assert_out(0, "### passed");
    folder.run("run $/a --junit=$/j").assert_out(0, "passed: ");
    folder
        .run("run $/a --junit --json")
        .assert_err(2, "only one");
    for options in [
        "--junit=$/a",
        "--markdown=$/a",
        "--markdown=$/j",
        "--junit=$/n --markdown=$/n",
    ] {
        folder.run(&format!("run $/a {options}")).assert_code(2);
    }
    assert_eq!(folder.read("a"), START);
}

#[test]
#[cfg(feature = "full-tests")]
fn every_search_follows_the_rule() {
    let idle = Folder::with("version 5\ncontrollers 1\nformat all\nstart all\n");
    idle.assert_verdict("sweep $/a --only losses", 2, "no verdict");
    let folder = Folder::with(
        "version 5\nrelease 3.9.2\ncontrollers 1\nstart-time 0s\nformat all\nstart all\nrun 3s\n",
    );
    folder.assert_verdict(
        "sweep $/a --only crashes --accept all",
        0,
        "known bug (accepted)",
    );
    folder.assert_verdict("sweep $/a --only crashes", 1, "known bug");
    let rule = "--rule bootstrap.zero_checkpoint=Discarded";
    folder.assert_verdict(
        &format!("matrix --kafka 4.4.0 {rule} --accept all"),
        1,
        "failed",
    );
    folder.assert_verdict("matrix --kafka 4.3.1,4.4.0", 1, "known bug");
    folder.assert_verdict(
        "matrix --kafka 4.3.1,4.4.0 --accept all",
        0,
        "known bug (accepted)",
    );
    let upgrades = "explore --from 3.9.2 --to 4.4.0 --seeds 6 --no-failures";
    folder.assert_verdict(upgrades, 1, "known bug");
    let text = folder.run(upgrades).out;
    let gate = text
        .lines()
        .find_map(|line| line.strip_prefix("only new"))
        .unwrap();
    let gate = gate.trim().strip_prefix("kraftsim ").unwrap();
    folder.assert_verdict(gate, 0, "known bug (accepted)");
}
