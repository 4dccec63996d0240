//! The details that traces add to the recorded text of events.

use serde_json::Value;

use crate::workdir::{STABLE_QUORUM, Workdir, has_row, list, rows_with, strings_at};

const FOREIGN_NODE: &str = "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat 1 2\nformat 3 cluster-id AAAAAAAAAAAAAAAAAAAABw\nstart all\n";

fn printed(dir: &Workdir, option: &str) -> String {
    dir.stdout(&format!("run a.scenario {option}"))
}

fn result(dir: &Workdir, option: &str) -> Value {
    dir.run_result(&format!("a.scenario {option}"))
}

#[test]
fn a_message_has_its_content_beside_its_recorded_text() {
    let dir = Workdir::with_scenario(&format!("{FOREIGN_NODE}run 5s\n"));
    let trace = printed(&dir, "--trace=messages");
    for line in [
        "node 3 receives fetch-response from 1: INCONSISTENT_CLUSTER_ID\n",
        ": epoch 1, offset 0, last epoch 0\n",
        ": epoch 1, granted\n",
    ] {
        assert!(trace.contains(line), "{line}");
    }
    let result = result(&dir, "--trace=messages");
    let what = "node 3 receives fetch-response from 1";
    let fields = [("error", "INCONSISTENT_CLUSTER_ID"), ("what", what)];
    assert!(has_row(&result["trace"], &fields));
}

#[test]
fn a_failed_wait_names_the_last_error_but_its_transcript_does_not() {
    for wait in ["stable within 5s", "caught-up 3 within 5s"] {
        let dir = Workdir::with_scenario(&format!("{FOREIGN_NODE}run until {wait}\n"));
        let result = result(&dir, "--transcript");
        let error = &result["last_errors"][0];
        assert_eq!([&error["line"], &error["node"]], [7, 3]);
        assert_eq!(error["error"], "INCONSISTENT_CLUSTER_ID");
        let names_it = |text: &Value| text.as_str().unwrap().contains("INCONSISTENT_CLUSTER_ID");
        assert!(names_it(&result["failures"][0]["message"]));
        assert!(!names_it(&result["transcript"]));
    }
}

#[test]
fn an_error_that_is_obsolete_or_unrelated_is_not_named() {
    for text in [
        format!("{STABLE_QUORUM}run until down 1 within 1s\n"),
        format!("{STABLE_QUORUM}run until down 2 within 1s\n"),
        format!("{FOREIGN_NODE}run until active within 10s\nrun until down 2 within 1s\n"),
    ] {
        let result = result(&Workdir::with_scenario(&text), "--trace");
        assert_eq!(result["passed"], false);
        assert!(list(&result["last_errors"]).is_empty(), "{text}");
    }
}

#[test]
fn a_trace_shows_each_fencing_and_restart_once() {
    let dir = Workdir::with_scenario(
        "version 5\nenvironment ideal\ncontrollers 1 2 3\nbrokers 11 12\nformat all with 4.3.1\nstart all on 4.3.1\nrun until stable\n\
         crash 11\nrun until stable\nrestart 2\nstart 11 on 4.4.0\nrun until stable\n",
    );
    let (trace, transcript) = (printed(&dir, "--trace"), printed(&dir, "--transcript"));
    for line in ["broker 11 is fenced", "node 2 restarts on 4.3.1\n"] {
        assert_eq!(transcript.matches(line).count(), 1, "{line}\n{transcript}");
    }
    for line in [
        "broker 11 is fenced",
        "broker 11 is no longer fenced",
        "node 2 restarts on 4.3.1\n",
        "node 11 restarts on 4.4.0, after running 4.3.1\n",
    ] {
        assert_eq!(trace.matches(line).count(), 1, "{line}\n{trace}");
    }
}

#[test]
fn a_trace_shows_the_kraft_version_of_describe_features() {
    let dir = Workdir::with_scenario(
        "version 5\nenvironment ideal\ncontrollers 1\nformat all\nstart all\nrun until stable\nadmin describe-features 1\n\
         admin upgrade-feature kraft.version 1\nrun until stable\nadmin describe-features 1\n",
    );
    let result = result(&dir, "--trace");
    let responses = rows_with(&result["trace"], "kind", "response");
    assert_eq!(
        strings_at(&responses, "detail"),
        ["kraft.version 0", "kraft.version 1"]
    );
}

#[test]
fn a_callback_is_listed_once_although_a_sync_or_a_command_follows_it() {
    for environment in ["lan", "ideal"] {
        let dir = Workdir::with_scenario(&format!(
            "version 5\ncontrollers 1 2 3\nenvironment {environment}\nformat all\nstart all\n\
             run until committed at-least 1 on 3 within 10s\npause 3\nrun 1ms\nresume 3\nrun until stable\ncallbacks 3\n"
        ));
        let result = result(&dir, "--transcript");
        let transcript = result["transcript"].as_str().unwrap();
        let lines = transcript.lines().filter(|line| line.contains(" handle"));
        let callbacks: Vec<_> = lines.collect();
        let distinct: std::collections::BTreeSet<_> = callbacks.iter().collect();
        assert_eq!(callbacks.len(), distinct.len(), "{transcript}");
        // Kafka 4.4.0 logs four: each of two listeners hears of the epoch, and then of its leader.
        assert_eq!(transcript.matches("handleLeaderChange").count(), 4);
    }
}
