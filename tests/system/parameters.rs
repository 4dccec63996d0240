//! Tests parameters, `--vary` and `--observe`.

use serde_json::{Value, json};

use crate::support::{Workdir, assert_contains, elements};

/// Passes unless `limit` is too short for an election. 3.9.2 cannot format 3.0-IV1.
const START: &str = "\
version 5
parameter level 3.9-IV0
parameter limit 10s
release 3.9.2
controllers 1 2 3
format all metadata-version $level
start all
run until active within $limit
";

fn folder_with(text: &str) -> Workdir {
    let folder = Workdir::new();
    folder.write("a", text);
    folder
}

fn results(document: &Value) -> Vec<&str> {
    let cells = elements(&document["combinations"]);
    cells
        .map(|cell| cell["result"].as_str().unwrap_or("none"))
        .collect()
}

/// Runs a printed command, and returns its exit status.
fn repeat(command: &Value) -> u8 {
    let words = shlex::split(command.as_str().unwrap()).unwrap();
    let words: Vec<&str> = words[1..].iter().map(String::as_str).collect();
    kraftsim_tests::cli::run_cli(&words).code
}

#[test]
fn each_combination_has_the_result_of_its_printed_command_and_of_the_library() {
    let axes = ["level=3.0-IV1,3.8-IV0,3.9-IV0", "limit=1ms,10s"];
    let line = format!("run @a --vary {} --json", axes.join(" --vary "));
    let folder = folder_with(START);
    let output = folder.run(&line);
    output.assert_code(1);
    let document = output.json();
    assert_eq!(
        results(&document),
        ["none", "none", "failed", "passed", "failed", "passed"]
    );
    let table = kraftsim::vary(START, &axes).unwrap();
    assert!(!table.passed());
    for (cell, own) in elements(&document["combinations"]).zip(&table.cells) {
        assert_eq!(cell["set_up"], own.verdict.is_ok());
        assert_eq!(repeat(&cell["again"]) == 0, cell["passed"] == true);
        assert_eq!(
            own.verdict
                .as_ref()
                .is_ok_and(engine::judge::Judgement::passed),
            cell["passed"] == true
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn equal_neighbours_share_a_row_in_every_form() {
    let folder = folder_with(START);
    let line = "run @a --vary limit=1ms,10s --vary level=3.7-IV4..3.9-IV0 --seeds 2";
    let output = folder.run(
        &format!("{line} --report @page.html --junit=@j --markdown=@m")
            .replace("=@", &format!("={}/", folder.path().display())),
    );
    output.assert_code(1);
    let cause = "line 8 fails: run until active within $limit, in 2 of 2 seeds";
    assert_contains(
        &folder.read("m"),
        &format!("| 1ms | 3.7-IV4..3.9-IV0 | **failed** | {cause} |"),
    );
    assert_contains(&folder.read("m"), "| 10s | 3.7-IV4..3.9-IV0 | passed |");
    assert_contains(&folder.read("page.html"), "3.7-IV4..3.9-IV0");
    assert_eq!(folder.read("j").matches("<failure").count(), 3);
}

#[test]
fn a_combination_that_cannot_be_set_up_is_no_failure_and_no_pass() {
    let folder = folder_with(START);
    let output = folder.run("run @a --vary level=3.0-IV1,3.9-IV0");
    output.assert_code(2);
    assert_contains(&output.out, "1 passed, 0 failed, 1 cannot be set up");
    assert_contains(
        &folder
            .run("run @a --vary level=3.0-IV1,3.9-IV0 --junit")
            .out,
        "<skipped",
    );
    folder
        .run("run @a --vary level=3.0-IV1,3.1-IV0")
        .assert_code(2);
    // A format that is refused after the start is a failure of the scenario.
    let late =
        format!("{START}parameter late 3.9-IV0\nstop 1\nformat 1 again metadata-version $late\n");
    folder_with(&late)
        .run("run @a --vary late=3.0-IV1,3.9-IV0")
        .assert_code(1);
}

#[test]
fn ranges_include_both_ends() {
    let values = |text: &str| {
        let axis: scenario::axis::Axis = format!("a={text}").parse().unwrap();
        axis.values.concat().join(" ")
    };
    assert_eq!(values("4.3.0..4.4.0"), "4.3.0 4.3.1 4.3.2 4.4.0");
    assert_eq!(values("3.7-IV4..3.9-IV0"), "3.7-IV4 3.8-IV0 3.9-IV0");
    assert_eq!(values("3.9..4.1"), "3.9 4.0 4.1");
    assert_eq!(values("1..3,10..=25:10"), "1 2 3 10 20 25");
    assert_eq!(values("1s..2s:500ms"), "1s 1.5s 2s");
    assert_eq!(values("0%..1%:0.4%"), "0% 0.4% 0.8% 1%");
    assert_eq!(values("0s..1s").split(' ').count(), 11);
}

#[test]
fn bad_values_are_refused_before_any_run() {
    let folder = folder_with(START);
    for (options, message) in [
        ("--vary levle=1,2", "there is no parameter `levle`"),
        ("--vary limit=1ms..9s:1ms", "more than 1000 combinations"),
        (
            "--vary limit=1ms..99ms:1ms --vary level=3.3-IV0..3.9-IV0",
            "more than 1000 combinations",
        ),
        ("--vary limit=1s,soon", "limit=soon"),
        ("--vary limit=2s..1s", "is not a range"),
        ("--vary limit=1s --vary limit=2s", "varied twice"),
        (
            "--vary limit=1s,2s --keep @kept",
            "--keep is for one combination",
        ),
        (
            "--vary level=3.8.1,3.9.2 --kafka 4.4.0",
            "--kafka would replace",
        ),
        ("--observe voters", "add --seeds"),
        ("--seeds 2 --observe votrs", "expected features, voters"),
    ] {
        let output = folder.run(&format!("run @a {options}"));
        output.assert_code(2);
        assert_contains(&output.err, message);
    }
}

#[test]
fn a_value_is_never_parsed_as_further_commands() {
    for value in [
        "10s\nstop 1",
        "10s # a comment",
        "10s else LIVE-1",
        "10s; stop 1",
    ] {
        assert!(
            kraftsim::vary(START, &[&format!("limit={value}")]).is_err(),
            "{value}"
        );
    }
    let text = START.replace("controllers 1 2 3", "parameter ids 1\ncontrollers $ids");
    let table = kraftsim::vary(&text, &["ids=1,1 2 3"]).unwrap();
    let counts = table
        .cells
        .iter()
        .map(|cell| kraftsim::play(&cell.text).unwrap().final_states.len());
    assert_eq!(counts.collect::<Vec<_>>(), [1, 3]);
}

#[test]
fn a_mistake_with_a_parameter_is_an_error_at_its_line() {
    for (lines, message) in [
        ("expect no topic $nmae", "there is no parameter `nmae`"),
        ("parameter user alice", "no line uses the parameter `user`"),
        ("parameter limit 1s", "declared twice"),
        ("parameter verb = heal", "one word"),
        ("$limit", "not for a command"),
        ("set ssl.key.password $level", "cannot stand for a secret"),
    ] {
        let problem = kraftsim::play(&format!("{START}{lines}\n")).unwrap_err();
        assert_contains(&problem.to_string(), message);
        assert_eq!(problem.line, Some(9), "{lines}");
    }
}

#[test]
fn an_injected_bug_must_change_some_combination() {
    let folder = folder_with(START);
    folder
        .run("run @a --vary limit=10s,20s --with KAFKA-16530")
        .assert_code(2);
}

#[test]
fn observed_groups_add_up_and_their_commands_have_their_answers() {
    let folder = folder_with(START);
    let words = [
        "run",
        &folder.arg("a"),
        "--seeds",
        "12",
        "--json",
        "--observe",
        "voters",
        "--observe",
        "active 1",
    ];
    let document = kraftsim_tests::cli::run_cli(&words).json();
    let groups: Vec<_> = elements(&document["scenarios"][0]["seeds"]["observed"]).collect();
    assert_eq!(groups.len(), 2);
    assert_eq!(
        groups
            .iter()
            .filter_map(|group| group["count"].as_u64())
            .sum::<u64>(),
        12
    );
    for group in groups {
        assert_eq!(group["answers"]["voters"], json!([1, 2, 3]));
        let command = format!(
            "{} --insert 'expect active 1'",
            group["again"].as_str().unwrap()
        );
        assert_eq!(
            repeat(&json!(command)) == 0,
            group["answers"]["active 1"] == true
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn sweep_and_exhaust_observe_and_vary() {
    let text = "version 5\nparameter user alice\ncontrollers 1\nformat all\nstart all\nrun until stable\n\
        try set-credential $user SCRAM-SHA-256\nrun 3s\n";
    let folder = folder_with(text);
    for command in [&["sweep"][..], &["exhaust", "--drops", "0"]] {
        let file = folder.arg("a");
        let options = [
            &file,
            "--from-line",
            "7",
            "--vary",
            "user=bob",
            "--observe",
            "scram-user bob",
            "--json",
        ];
        let document = kraftsim_tests::cli::run_cli(&[command, &options].concat()).json();
        let answers = elements(&document["observed"])
            .filter_map(|group| group["answers"]["scram-user bob"].as_bool());
        assert_eq!(
            answers.collect::<std::collections::BTreeSet<_>>().len(),
            2,
            "{document}"
        );
    }
    let runs =
        |options| folder.run(&format!("sweep @a {options}")).json()["results"]["passed"].as_u64();
    assert!(runs("--json --from-line 7") < runs("--json"));
    let table = folder
        .run("sweep @a --from-line 7 --vary user=alice,bob --json")
        .json();
    assert_eq!(results(&table), ["passed"; 2]);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_sweep_observes_the_half_done_finalization() {
    let file = kraftsim_tests::repository::root().join("simulations/questions/finalize.scenario");
    let line = format!(
        "sweep {} --only crashes --from-line 13 --observe features --json",
        file.display()
    );
    let document = kraftsim_tests::cli::run_line(&line).json();
    let mut levels = elements(&document["observed"]).map(|group| &group["answers"]["features"]);
    assert!(
        levels.any(|features| features["kraft.version"] == 1 && features["metadata.version"] == 21)
    );
}

#[test]
fn a_runbook_takes_parameters() {
    let folder = folder_with(
        "version 2\nparameter to 4.4.0\nparameter level 4.3-IV0\nnew-cluster\nconfig 1.properties\non 4.3.1\nseeds 1\n\
         format all metadata-version $level\nroll to $to\n",
    );
    folder.write(
        "1.properties",
        "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\nlisteners=CONTROLLER://c1:9093\n\
         controller.quorum.voters=1@c1:9093\nlog.dirs=data\n",
    );
    folder.run("rehearse --path @a").assert_code(0);
    let output = folder.run("rehearse --path @a --vary to=4.0.2,4.4.0 --json --report @page.html");
    output.assert_code(1);
    let document = output.json();
    assert_eq!(results(&document), ["failed", "passed"]);
    for cell in elements(&document["combinations"]) {
        assert_eq!(repeat(&cell["again"]) == 0, cell["passed"] == true);
    }
    assert_contains(&folder.read("page.html"), "of 2 combinations");
    folder
        .run("rehearse --path @a --vary too=4.4.0")
        .assert_code(2);
    let output = folder.run("rehearse --path @a --vary level=4.4-IV0,4.3-IV0");
    output.assert_code(2);
    assert_contains(&output.out, "Nothing was checked about level=4.4-IV0,");
    let output = folder.run("rehearse --path @a --vary level=4.4-IV0,4.4-IV1");
    output.assert_code(2);
}
