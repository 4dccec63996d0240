//! Gives the same runs to every command and to the library, which must name the same violations and causes, and accept the same ones.

use std::collections::BTreeSet;

use engine::judge::Status;
use engine::run::BugOverrides;
use kraftsim::Release;
use kraftsim::judge::{AcceptedBugs, Judgement, RunResult};
use kraftsim_tests::tier;
use search::explore::{Exploration, Profile};
use serde_json::{Value, json};

use super::entry_points::{ScenarioFile, json_results, results, run_json_command};
use super::generator::scenarios;
use crate::support::elements;

/// Steps that hit a known bug on the release that the second line names.
const WITH_KNOWN_BUGS: [&str; 3] = [
    "version 3\nrelease 4.3.1\ncontrollers 1\nformat all with 4.4.0 metadata-version 4.0-IV3 scram alice\nstart all\nrun until stable\n",
    "version 3\nrelease 3.8.1\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\nrestart all\nrun until stable\n",
    "version 3\nrelease 4.4.0\nwith KAFKA-17333\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\nrestart all\nrun until stable\n",
];

/// What a command says about a run.
#[derive(Debug, PartialEq)]
struct Answer {
    result: String,
    /// Each known bug, with whether it is accepted.
    bugs: BTreeSet<String>,
    /// Each violated invariant, with its status and causes.
    violated: BTreeSet<String>,
}

fn violated(checks: super::entry_points::CheckResults) -> BTreeSet<String> {
    let violated = checks
        .into_iter()
        .filter(|(_, (result, _))| result == "failed" || result == "accepted");
    violated.map(|check| format!("{check:?}")).collect()
}

impl Answer {
    fn of_library(judgement: &Judgement) -> Self {
        let bugs = judgement.known_bugs();
        Answer {
            result: judgement.result().name().to_owned(),
            bugs: bugs
                .iter()
                .map(|(name, acceptance)| json!([name, acceptance.name()]).to_string())
                .collect(),
            violated: violated(results(&judgement.checks())),
        }
    }

    fn of_command(report: &Value) -> Self {
        let bugs = elements(&report["known_bugs_hit"]);
        Answer {
            result: report["result"].as_str().unwrap_or("no-verdict").to_owned(),
            bugs: bugs
                .map(|bug| json!([bug["name"], bug["acceptance"]]).to_string())
                .collect(),
            violated: violated(json_results(report)),
        }
    }
}

/// Compares the commands that take a scenario with the library, and returns the library's verdict.
fn compare_commands(text: &str, accept: &str) -> Judgement {
    let mut judgement = kraftsim::judge(text).unwrap();
    judgement.policy = judgement
        .policy
        .clone()
        .accepting(Some(AcceptedBugs::named([accept])));
    let (file, expected) = (ScenarioFile::new(text), Answer::of_library(&judgement));
    let context = format!("--accept {accept}\n{text}{judgement}");

    let (status, run) = file.run_json(&format!("run --accept {accept}"));
    assert_eq!(
        Answer::of_command(&run["scenarios"][0]),
        expected,
        "run {context}"
    );
    assert_eq!(status == 0, judgement.passed(), "run {context}");

    let (status, shrunk) = file.run_json(&format!("shrink --effort 0 --accept {accept}"));
    if judgement.first_failure().is_some() {
        assert_eq!(
            (status, &Answer::of_command(&shrunk)),
            (0, &expected),
            "shrink {context}"
        );
    } else if judgement.passed() {
        let expects_nothing = judgement.with_status(Status::Expected).next().is_none();
        assert_eq!(status, u8::from(expects_nothing), "shrink {context}");
    }
    judgement
}

/// A search adds faults and waits to the run, so it can find more, but never less.
fn compare_searches(text: &str, accept: &str, judgement: &Judgement) {
    let (file, expected) = (ScenarioFile::new(text), Answer::of_library(judgement));
    let first_start = 1 + text
        .lines()
        .position(|line| line.starts_with("start"))
        .unwrap();
    // A sole controller sends no message, so a sweep would have nothing to lose.
    let sweep = text
        .contains("controllers 1 2")
        .then(|| "sweep --only losses".to_owned());
    for command in sweep.into_iter().chain([format!(
        "exhaust --crashes 0 --drops 0 --from-line {first_start}"
    )]) {
        let (status, report) = file.run_json(&format!("{command} --accept {accept}"));
        let (answer, context) = (
            Answer::of_command(&report),
            format!("{command} --accept {accept}\n{text}{judgement}"),
        );
        assert_eq!(
            (status == 0, &answer.result),
            (judgement.passed(), &expected.result),
            "{context}"
        );
        assert!(
            answer.bugs.is_superset(&expected.bugs)
                && answer.violated.is_superset(&expected.violated),
            "{answer:?} {context}"
        );
    }
}

#[test]
fn a_scenario_gets_one_answer() {
    let generated = scenarios(
        tier::by_tier(0, 24, tier::overnight(24, 60)),
        tier::by_tier(
            &["1"][..],
            &["1"],
            tier::overnight(&["1"][..], &["1", "1 2 3"]),
        ),
        1,
    )
    .into_iter()
    .map(|case| case.text);
    let fixed =
        (WITH_KNOWN_BUGS.iter().step_by(tier::by_tier(3, 2, 1))).map(|text| (*text).to_owned());
    let mut seen = BTreeSet::new();
    for text in fixed.chain(generated) {
        for accept in ["all", "none"] {
            let judgement = compare_commands(&text, accept);
            // A failed line means something else to a search: see its policy.
            if judgement.failed_lines().next().is_none() {
                compare_searches(&text, accept, &judgement);
            }
            seen.insert((judgement.result(), judgement.passed()));
        }
    }
    assert!(seen.is_superset(&[(RunResult::KnownBug, true), (RunResult::KnownBug, false)].into()));
    assert!(
        tier::IS_DEFAULT
            || seen.is_superset(&[(RunResult::Passed, true), (RunResult::Failed, false)].into())
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_seed_gets_the_answer_of_its_scenario() {
    let mut seen = BTreeSet::new();
    for (profile, release) in [
        ("bootstrap", Release::V3_9_2),
        ("membership", Release::V4_4_0),
    ] {
        for seed in 1..=tier::by_tier(
            u64::from(profile == "bootstrap"),
            5,
            tier::overnight(10, 200),
        ) {
            let exploration = Exploration::new(
                profile.parse::<Profile>().unwrap(),
                &[release],
                BugOverrides::default(),
            );
            let text = exploration.unwrap().run_seed(seed).scenario().to_string();
            for accept in ["all", "none"] {
                let judgement = compare_commands(&text, accept);
                let command = format!(
                    "kraftsim explore --no-failures --jobs 1 --profile {profile} --kafka {release} --seed {seed} --accept {accept}"
                );
                let (status, report) = run_json_command(&command);
                assert_eq!(
                    (status == 0, Answer::of_command(&report)),
                    (judgement.passed(), Answer::of_library(&judgement)),
                    "{command}"
                );
                seen.insert(judgement.result());
            }
        }
    }
    assert!(
        tier::IS_DEFAULT || seen.is_superset(&[RunResult::Passed, RunResult::KnownBug].into()),
        "{seen:?}"
    );
}
