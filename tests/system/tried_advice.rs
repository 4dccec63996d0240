//! Advice is printed only with evidence, and the commands in it are those that Kafka's tools accept.

use kraftsim_tests::cli::{CliOutput, run_cli};

use crate::support::{Workdir, run_scenario, set_property};

const START: &str = "version 5\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\n";

/// The output without its line breaks.
fn text(output: &CliOutput) -> String {
    let both = format!("{}{}", output.out, output.err);
    both.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_says(output: &CliOutput, wanted: &[&str], unwanted: &[&str]) {
    let text = text(output);
    assert!(
        wanted.iter().all(|part| text.contains(part)),
        "{wanted:?}: {text}"
    );
    assert!(
        !unwanted.iter().any(|part| text.contains(part)),
        "{unwanted:?}: {text}"
    );
}

fn run(lines: &str) -> CliOutput {
    run_scenario(&format!("{START}{lines}\n"), &[])
}

/// Runs a scenario, and returns the path of each node's configuration after it.
fn kept(folder: &Workdir, scenario: &str, ids: &[u32]) -> Vec<String> {
    let file = folder.write("a.scenario", scenario);
    let kept = folder.join("kept").display().to_string();
    run_cli(&["run", &file, "--keep", &kept, "--accept", "all"]).assert_code(0);
    ids.iter()
        .map(|id| format!("{kept}/a/node-{id}/server.properties"))
        .collect()
}

fn diagnose(configs: &[String], options: &str) -> CliOutput {
    let mut args = vec!["diagnose", "--seeds", "2", "--assume", "stopped"];
    args.extend(
        options
            .split(' ')
            .chain(configs.iter().flat_map(|config| ["-c", config])),
    );
    run_cli(&args)
}

#[test]
#[cfg(feature = "full-tests")]
fn a_remedy_is_printed_only_if_it_helps_in_a_rerun() {
    let fails = "run 5s\nrun until writable within 5s";
    assert_says(
        &run(&format!("crash 2 3\n{fails}")),
        &["quorum is lost", "`start 2 3`", "tried"],
        &[],
    );
    assert_says(
        &run(&format!("split 1 | 2 | 3\n{fails}")),
        &["`heal`", "tried"],
        &[],
    );
    // The cut is in effect, and is not why the user is missing.
    assert_says(
        &run("cut 1 2\nrun 1s\nexpect scram-user alice"),
        &["one minute later either"],
        &["heal", "to fix"],
    );
    assert_says(
        &run(&format!("crash 2 3\nwipe 2 3\n{fails}")),
        &["quorum is lost"],
        &["`start 2 3`"],
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_condition_that_repeated_faults_prevent_is_not_only_late() {
    let start = START.replace("\nformat", "\nbrokers 11\nstart-time 0s\nformat");
    let round = "restart leader\nrun 8s\n";
    for rounds in [format!("repeat 3\n{round}end\n"), round.repeat(3)] {
        let output = run_scenario(&format!("{start}crash 11\n{rounds}expect fenced 11\n"), &[]);
        assert_says(
            &output,
            &["once the faults have stopped", "session again"],
            &["only late", "to fix"],
        );
    }
    let output = run_scenario(&format!("{start}crash 11\nrun 1s\nexpect fenced 11\n"), &[]);
    assert_says(&output, &["only late", "run until fenced 11 within"], &[]);
}

#[test]
fn a_failed_wait_or_bound_says_where_the_time_went() {
    let old = START.replace("version 5", "version 5\nrelease 3.9.2");
    let output = run_scenario(
        &format!("{old}pause leader\nrun until writable within 1s\n"),
        &[],
    );
    let parts = [
        "until the fetch timeout of node",
        "a split vote in epoch",
        "s of back-off",
        "for the election of node",
        "gave up after 1.00 s",
    ];
    assert_says(&output, &parts, &[]);
    let output = run("mark-leader\ncrash leader\nrun 9s\nexpect outage at-most 1s");
    assert_says(
        &output,
        &["until the fetch timeout"],
        &["gave up", "one minute later either"],
    );
    assert_says(
        &run("expect scram-user alice"),
        &[],
        &["After the last command"],
    );
}

#[test]
fn a_refused_command_is_reported_before_the_line_that_it_breaks() {
    let text = "version 5\ncontrollers 1\nformat 1 with 4.3.1\ncopy 1:bootstrap.checkpoint as old\nformat 1 standalone again\n";
    assert_says(
        &run_scenario(text, &[]),
        &[
            "format refused",
            ":3:",
            "bootstrap.checkpoint does not exist",
        ],
        &[],
    );
}

#[test]
fn a_level_that_was_never_raised_is_refused_by_design() {
    let start = "version 5\nrelease 3.9.2\ncontrollers 1\nformat all metadata-version 3.3-IV2\nstart all\nrun until stable\n";
    let upgrade = "upgrade 1 to 4.4.0\nrun 10s\n";
    assert_says(
        &run_scenario(&format!("{start}{upgrade}"), &[]),
        &["by design", "Raise the level"],
        &["first-level-too-old"],
    );
    let raised = format!("{start}admin upgrade-feature metadata.version 3.9-IV0\n{upgrade}");
    assert_says(
        &run_scenario(&raised, &[]),
        &["first-level-too-old"],
        &["by design"],
    );
}

#[test]
fn explain_knows_the_lines_of_known_bugs() {
    for (line, meaning) in [
        (
            "the manager timed out before sending the request",
            "KAFKA-20247",
        ),
        (
            "requirement failed: the nonroutable meta-address 0.0.0.0",
            "KAFKA-18281",
        ),
        (
            "IllegalStateException: Expected to be Follower, but",
            "LEADER-WITHOUT-ADDRESS",
        ),
        (
            "the config must be empty when process.roles=controller",
            "before 3.9",
        ),
        ("voters are VoterSet(voters={})", "initial voter"),
        (
            "ConfigException: 'listeners' values must not be empty.",
            "trailing comma",
        ),
    ] {
        let output = run_cli(&["explain", line]);
        assert!(
            text(&output)
                .to_lowercase()
                .contains(&meaning.to_lowercase()),
            "{output:?}"
        );
    }
    assert_says(
        &run_cli(&["explain", "4.4.0", "kip-1170"]),
        &["4 rules"],
        &["min-isr-overridden"],
    );
}

#[test]
fn a_level_below_3_7_is_raised_through_a_broker() {
    let folder = Workdir::new();
    let scenario = "version 5\nrelease 3.9.2\ncontrollers 1\nformat all metadata-version 3.3-IV0\nstart all\nrun until stable\nstop all\n";
    let output = diagnose(&kept(&folder, scenario, &[1]), "--on 4.4.0 --procedure 1");
    assert_says(
        &output,
        &[
            "kafka-features.sh --bootstrap-server",
            "needs a running broker",
        ],
        &["--bootstrap-controller"],
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn add_controller_gets_its_own_file_and_a_trial_before_the_removal() {
    let folder = Workdir::new();
    let scenario = "version 5\ncontrollers 1 2 3\nformat all initial-controllers\nstart all\nrun until stable\nstop all\nwipe 3\n";
    let configs = kept(&folder, scenario, &[1, 2, 3]);
    for config in &configs {
        set_property(config, "listeners", "CONTROLLER://0.0.0.0:9093");
    }
    let output = diagnose(&configs, "--on 4.4.0 --procedure 1");
    let wanted = [
        "listeners=CONTROLLER://node-3:9093",
        "add-controller --dry-run && kafka-metadata-quorum.sh",
    ];
    assert_says(
        &output,
        &wanted,
        &["localhost", "server.properties add-controller"],
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_cluster_without_an_initial_voter_gets_the_format_that_cures_it() {
    for setting in ["", "set controller.quorum.auto.join.enable true\n"] {
        let folder = Workdir::new();
        let scenario = format!(
            "version 5\ncontrollers 1 2 3\nquorum dynamic\n{setting}format all no-initial-controllers\nstart all\nrun 6s\nstop all\n"
        );
        let configs = kept(&folder, &scenario, &[1, 2, 3]);
        assert_says(
            &diagnose(&configs, "--on 4.4.0"),
            &["as an initial voter"],
            &["no safe recovery"],
        );
        assert_says(
            &diagnose(&configs, "--on 4.4.0 --procedure 1"),
            &["kafka-storage.sh format", "--standalone"],
            &[],
        );
    }
}

#[test]
fn a_step_that_takes_the_broker_role_from_replicas_is_named() {
    let folder = Workdir::new();
    let scenario = "version 5\ncontrollers 1\nbrokers 1 11\nformat all\nstart all\nrun until stable\nadmin create-topic orders on 1\nrun until stable\nstop all\n";
    let configs = kept(&folder, scenario, &[1, 11]);
    let later = folder.write(
        "later.properties",
        std::fs::read_to_string(&configs[0]).unwrap(),
    );
    set_property(&later, "process.roles", "controller");
    set_property(&later, "listeners", "CONTROLLER://node-1:9093");
    let then = format!("1={later}");
    let args = [
        "rehearse",
        "--on",
        "4.4.0",
        "--seeds",
        "1",
        "--assume",
        "stopped",
        "-c",
        &configs[0],
        "-c",
        &configs[1],
        "--then-config",
        &then,
        "--roll",
        "4.4.0",
    ];
    assert_says(
        &run_cli(&args),
        &["takes the broker role", "reassign"],
        &["is not a given broker"],
    );
}

#[test]
fn a_command_with_a_control_character_is_left_out() {
    let folder = Workdir::new();
    let file = folder.write("a\nb.scenario", format!("{START}expect scram-user alice\n"));
    assert_says(
        &run_cli(&["run", &file, "--seeds", "1"]),
        &["left out"],
        &["kraftsim run --seed"],
    );
}

const USERS: &str = "admin set-credential a SCRAM-SHA-256\nadmin set-credential b SCRAM-SHA-256\n";

#[test]
fn a_workaround_is_printed_as_tried_only_if_it_helps() {
    let deletion = "admin delete-credential a SCRAM-SHA-256";
    let restarted = run(&format!("{USERS}{deletion}\nrestart 3\nrun until stable"));
    assert_says(
        &restarted,
        &[
            "LOST-SCRAM-USERS",
            "wait for a new .checkpoint",
            "tried on this run",
        ],
        &[],
    );
    // A node that is down writes no snapshot, however long the operator waits.
    let absent = run(&format!(
        "stop 3\n{USERS}{deletion}\nstart 3\nrun until stable"
    ));
    assert_says(
        &absent,
        &["LOST-SCRAM-USERS", "is not enough"],
        &["wait for a new .checkpoint"],
    );
}

#[test]
fn a_user_that_was_never_committed_is_not_reported_as_lost() {
    let text = "version 5\ncontrollers 1 2 3\nformat 1 2 release-version 4.1 scram admin\nformat 3 release-version 4.1 scram ghost\n\
        start 1 2\nrun until stable\nstart 3 on 4.2.1\nrun until stable\nexpect no scram-user ghost on 3\n";
    let output = run_scenario(text, &[]);
    let (headline, _) = output.out.split_once("cause").unwrap();
    assert!(
        headline.contains("can have SCRAM users") && !headline.contains("lost"),
        "{output:?}"
    );
}

#[test]
fn a_failed_wait_is_compared_with_a_passing_seed() {
    let old = START.replace("version 5", "version 5\nrelease 3.9.2");
    let output = run_scenario(
        &format!("{old}pause leader\nrun until writable within 3500ms\n"),
        &["--seeds", "12"],
    );
    assert_says(
        &output,
        &["gave up after 3.50 s", "compare It holds with"],
        &[],
    );
}

#[cfg(feature = "full-tests")]
#[test]
fn the_checklist_says_what_remains_with_its_precautions() {
    let output = run_cli(&[
        "explore",
        "--from",
        "3.9.2",
        "--to",
        "4.4.0",
        "--seed",
        "10",
        "--no-failures",
        "--accept",
        "all",
    ]);
    assert_says(
        &output,
        &["first-level-too-old, in 1 path, and in none with the precautions"],
        &[],
    );
}

#[test]
fn a_voter_with_a_new_disk_is_named_before_a_stopped_one() {
    let text = "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all initial-controllers\nstart all\nrun until stable\nstop 3\nwipe 3\n\
                format 3 no-initial-controllers\nstart 3\nrun until stable\nstop 2\nrun 5s\nrun until writable within 5s\n";
    assert_says(
        &run_scenario(text, &[]),
        &[
            "Node 3 cannot vote",
            "`admin remove-voter 3` and `admin add-voter 3`",
            "That was tried",
        ],
        &["Node 2 is down"],
    );
}

#[test]
fn a_refused_upgrade_names_the_nodes_to_roll() {
    let text = "version 5\nrelease 4.1.2\ncontrollers 1\nbrokers 11\nformat all metadata-version 4.0\nstart 1\nstart 11 on 4.0.2\nrun until stable\n\
                admin upgrade-feature metadata.version 4.1-IV1\n";
    assert_says(
        &run_scenario(text, &[]),
        &["by design", "`roll 11 to 4.1.2`", "That was tried"],
        &[],
    );
}
