//! Tests that output files are written despite stale temporary files and unusual configuration values.

use super::Workdir;
use crate::workdir::{assert_contains, list};

#[test]
fn a_shard_is_saved_despite_a_stale_temp_file_with_the_same_pid() {
    let dir = Workdir::new();
    for shard in [1, 2] {
        let explore = format!(
            "explore --profile tiny --kafka 4.4.0 --seeds 1..5 --new-only --shard {shard}/2 --out {shard}.json"
        );
        let output = dir
            .command_with_setup(&format!(": > {shard}.json.$$.tmp"), &explore)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    dir.run_ok("merge 1.json 2.json");
    // The two shards, and the two files that are not kraftsim's to remove.
    assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 4);
}

#[test]
fn an_exported_scenario_escapes_a_line_break_in_a_config_value() {
    let dir = Workdir::new();
    dir.format(
        "ssl.principal.mapping.rules=RULE:^CN=(.*?)$/$1/,\\nDEFAULT\n",
        "",
    );
    dir.run_ok("rehearse --on 4.4.0 --seeds 1 -c server.properties --write out");
    let text = dir.read("out/ending-1.scenario");
    assert_contains(&text, r#"$"RULE:^CN=(.*?)$/$1/,\nDEFAULT""#);
    dir.run_ok("run out");
}

#[test]
fn shrink_does_not_ask_for_an_expectation_that_the_scenario_has() {
    let text = "version 5\nenvironment ideal\ncontrollers 1\nformat all\nstart all\nrun 3s\nrestart 1 on 4.0.2\nrun 3s\n";
    for (expectation, is_asked) in [("", true), ("expect exited 1\n", false)] {
        let dir = Workdir::with_scenario(&format!("{text}{expectation}"));
        let printed = dir.stderr("shrink a.scenario --effort 1");
        assert_eq!(printed.contains("if intended"), is_asked, "{printed}");
    }
}

#[test]
fn a_refused_format_is_printed_without_its_consequences() {
    let text = "version 5\nenvironment ideal\ncontrollers 1\nobservers 4\nformat all\nstart all\nrun 1s\nexpect running 4\n";
    let dir = Workdir::with_scenario(text);
    let printed = dir.stdout("run a.scenario");
    assert_eq!(printed.matches(" a.scenario:5: ").count(), 1, "{printed}");
    assert_eq!(printed.matches("if intended").count(), 1, "{printed}");
    assert_contains(&printed, "`format 4 no-initial-controllers`");
    assert_eq!(list(&dir.run_result("a.scenario")["failures"]).len(), 3);
}
