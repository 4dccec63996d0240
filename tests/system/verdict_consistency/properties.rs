//! Tests that all entry points give the same verdict for generated runs, with and without mutants (injected bugs).

use std::collections::BTreeSet;

use campaign::{Campaign, Summary};
use engine::playback::Options;
use engine::run::BugOverrides;
use kraftsim::judge::{AddedFaults, Judgement};
use kraftsim::{EventData, Release};
use kraftsim_tests::mutants::searched_mutants;
use kraftsim_tests::tier;
use releases::Mutant;
use scenario::parse;
use search::explore::{Exploration, Profile};
use search::{InputFiles, Sweep, SweepOutcome};

use super::entry_points::{ScenarioFile, assert_same, json_results, results, run_json_command};
use super::generator::{GeneratedScenario, scenarios};

const NODE_LISTS: &[&str] = &["1", "1 2 3", "1\nbrokers 11"];

/// Each entry has the last lines of a scenario for `exhaust`, and whether their assertions pass in a run without faults.
const SCENARIO_SUFFIXES: [(&str, bool); 4] = [
    ("never epoch at-least 2", true),
    ("expect records RegisterBrokerRecord 0", true),
    (
        "start 1\nrun 1s\ntry delete-topic x\nexpect response NONE",
        false,
    ),
    (
        "start 1\nrun 1s\ndelete-topic x\nexpect response UNKNOWN_TOPIC_OR_PARTITION",
        true,
    ),
];

fn case_count(full_count: usize) -> usize {
    tier::by_tier(
        full_count.div_ceil(80),
        full_count,
        tier::overnight(2, 10) * full_count,
    )
}

/// Generates `unmutated_count` scenarios without a mutant, followed by one scenario for each mutant of the tier.
fn with_mutants(
    unmutated_count: usize,
    node_lists: &'static [&'static str],
    max_steps: usize,
) -> Vec<GeneratedScenario> {
    let stride = tier::by_tier(Mutant::ALL.len(), 3, 1);
    let mutants: Vec<_> = Mutant::ALL.iter().step_by(stride).collect();
    let mut all = scenarios(unmutated_count + mutants.len(), node_lists, max_steps);
    for (generated, mutant) in all[unmutated_count..].iter_mut().zip(mutants) {
        for text in [&mut generated.text, &mut generated.rewritten] {
            *text = text.replace("format all", &format!("with {}\nformat all", mutant.name()));
        }
        generated.is_healthy = false;
    }
    all
}

/// Asserts that `explore` and the other entry points agree on the scenario of `seed`. Known bugs count as failures.
fn cross_check_with_explore(exploration: Exploration, seed: u64) -> Judgement {
    let text = exploration.run_seed(seed).scenario().to_string();
    let campaign = Campaign::from_exploration(exploration);
    let (result, judgement) = (
        campaign.run_seed(seed, &[]),
        ScenarioFile::new(&text).cross_checked_verdict(),
    );
    assert_eq!(
        result.has_failed(),
        !judgement.passed(),
        "{text}{judgement}"
    );
    assert_same(
        &results(&Summary::of(&result).checks()),
        &results(&judgement.checks()),
        &text,
    );
    judgement
}

#[test]
#[cfg(feature = "full-tests")]
fn the_scenario_of_a_mutant_fails_in_every_entry_point() {
    for mutant in searched_mutants().into_iter().step_by(32) {
        let text = crate::stored::text_of(&format!("mutants/{}", mutant.name()));
        let text = crate::stored::without_lines(&text, "expect violation");
        let judgement = ScenarioFile::new(&text).cross_checked_verdict();
        assert!(
            !judgement.passed() && judgement.causes().is_empty(),
            "{judgement}"
        );
    }
}

#[test]
#[cfg(feature = "long-tests")]
fn every_mutant_fails_in_every_entry_point() {
    use kraftsim_tests::bug_search::read_searches;
    use kraftsim_tests::mutants::{RESULTS, mutant_target};

    let searches = read_searches(RESULTS).unwrap();
    for mutant in searched_mutants()
        .into_iter()
        .step_by(tier::overnight(11, 1))
    {
        let Some(hit) = &searches[mutant.name()].median else {
            continue;
        };
        let exploration = mutant_target(mutant).exploration(&hit.profile, Some(mutant.name()));
        let judgement = cross_check_with_explore(exploration, hit.seed);
        assert!(
            !judgement.passed() && judgement.causes().is_empty(),
            "{}: {judgement}",
            mutant.name()
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn all_entry_points_agree_on_random_runs() {
    let (mut passes, mut causes) = (0, BTreeSet::new());
    for (profile, release) in [
        ("bootstrap", Release::V3_9_2),
        ("membership", Release::V4_4_0),
    ] {
        for seed in 1..=tier::by_tier(1, 8, tier::overnight(16, 160)) {
            let exploration = Exploration::new(
                profile.parse::<Profile>().unwrap(),
                &[release],
                BugOverrides::default(),
            );
            let judgement = cross_check_with_explore(exploration.unwrap(), seed);
            passes += u32::from(judgement.passed());
            causes.extend(judgement.causes());
        }
    }
    assert!(
        tier::IS_DEFAULT || passes > tier::by_tier(0, 5, 10) && !causes.is_empty(),
        "{passes} {causes:?}"
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn all_entry_points_agree_on_generated_scenarios() {
    let mut causes = BTreeSet::new();
    let node_lists = tier::by_tier(&["1"][..], NODE_LISTS, NODE_LISTS);
    let generated = with_mutants(case_count(80), node_lists, 2).into_iter();
    // The generator formats each disk with the release that starts on it.
    let older_server = "version 3\nseed 1\nrandom delays\ncontrollers 1\nformat all with 4.4.0 metadata-version 4.0-IV3\nstart all on 4.3.1\nrun 1s\n";
    let restart = "version 3\nseed 1\nrandom delays\ncontrollers 1 2 3\nrelease 3.8.1\nformat all\nstart all\nrun until stable\nrestart all\nrun 9s\n";
    for (text, is_healthy) in generated
        .map(|case| (case.text, case.is_healthy))
        .chain([older_server, restart].map(|text| (text.to_owned(), false)))
    {
        let file = ScenarioFile::new(&text);
        let judgement = file.cross_checked_verdict();
        assert!(judgement.passed() || !is_healthy, "{text}{judgement}");
        causes.extend(judgement.causes());

        let seed = text
            .lines()
            .find_map(|line| line.strip_prefix("seed "))
            .unwrap();
        let (status, document) = file.run_json(&format!("run --seeds {seed}..={seed}"));
        let seeds = &document["scenarios"][0]["seeds"];
        // `--seeds` only counts a fault that meets nothing.
        if seeds["missed_faults"] == serde_json::json!({}) {
            assert_eq!(status == 0, judgement.passed(), "{text}");
        }
        assert_same(&json_results(seeds), &results(&judgement.checks()), &text);

        // Disabling a known bug that is reported as a cause must change the run.
        let outcome = kraftsim::play(&text).unwrap();
        for bug in judgement
            .causes()
            .into_iter()
            .filter(|cause| releases::KnownBug::named(cause).is_ok())
        {
            let fixed_outcome =
                kraftsim::play(&text.replace("format all", &format!("without {bug}\nformat all")))
                    .unwrap();
            assert_ne!(fixed_outcome.hash, outcome.hash, "{bug}\n{text}");
        }

        // Cross-check the verdict with the event journal: an unexpected exit must cause a failure or a warning.
        let journal = outcome.journal;
        let has_exit = journal
            .iter()
            .any(|entry| matches!(entry.data, EventData::Exit(Some(_))));
        if has_exit
            && ["fail 1", "wipe 1", "exited 1"]
                .iter()
                .all(|line| !text.contains(line))
        {
            assert!(!judgement.passed(), "{text}");
        }
    }
    assert!(tier::IS_DEFAULT || causes.len() >= 2, "{causes:?}");
}

/// Whether known bugs cause all failures, apart from exits that Kafka intends, such as that of a broker whose controller has exited.
fn fails_for_known_bugs(judgement: &Judgement) -> bool {
    let failures = judgement.failures();
    let (unknown, known): (Vec<_>, Vec<_>) =
        failures.partition(|entry| judgement.causes_of(entry).is_empty());
    let mut others = unknown.iter().map(|entry| &entry.violation.breach);
    !known.is_empty() && others.all(|breach| breach.exit_justification().is_some())
}

#[test]
fn each_sweep_run_has_the_same_verdict_as_its_exported_scenario() {
    let (mut recovery_count, mut outage_count) = (0, 0);
    let cases = with_mutants(case_count(60), NODE_LISTS, 1);
    for (number, case) in cases.into_iter().enumerate() {
        let (text, is_healthy) = (case.text, case.is_healthy);
        let (scenario, input_files) = (parse(&text).unwrap(), InputFiles::new());
        let sweep = Sweep::accepting(&scenario, &input_files, &Options::default(), None).unwrap();
        assert_eq!(
            sweep.judgement.checks(),
            kraftsim::judge(&text).unwrap().checks(),
            "{text}"
        );
        let stride = sweep.points.len() / if is_healthy { 12 } else { 2 } + 1;
        for point in sweep.points.iter().skip(number % stride).step_by(stride) {
            let trial = sweep.judge(point);
            let Some(sweep_judgement) = trial.outcome.map(|outcome| outcome.judgement) else {
                continue;
            };
            let text = trial.scenario.to_string();
            let mut judgement = kraftsim::judge(&text).unwrap();
            // A sweep asks whether the mutant has changed any of its runs, not each.
            judgement.unused_changes.clear();
            judgement.policy = sweep
                .judgement
                .policy_with(AddedFaults::RequestsMustSucceed);
            if trial.run.outcome == SweepOutcome::Unacknowledged {
                assert!(judgement.first_failure().is_none(), "{text}");
            } else {
                assert_eq!(
                    trial.run.outcome.is_failure(),
                    !judgement.passed(),
                    "{text}"
                );
            }
            assert_eq!(sweep_judgement.causes(), judgement.causes(), "{text}");
            if is_healthy {
                assert_eq!(sweep_judgement.checks(), judgement.checks(), "{text}");
                // If the sweep run passed, the cluster must recover. Otherwise, a known bug or an assertion must be the cause.
                let extended_text = format!("{text}run 20s\nexpect running all and writable\n");
                let failures = kraftsim::play(&extended_text).unwrap().failures;
                let has_failed = |verb| {
                    failures
                        .iter()
                        .any(|failure| extended_text[failure.span.clone()].starts_with(verb))
                };
                let is_up = !has_failed("expect running");
                if sweep_judgement.passed() {
                    assert!(
                        is_up && !["roll", "restart", "stop"].into_iter().any(has_failed),
                        "{text}{failures:?}"
                    );
                } else {
                    assert!(
                        fails_for_known_bugs(&sweep_judgement) || has_failed("expect working"),
                        "{text}{sweep_judgement}"
                    );
                }
                recovery_count += u32::from(is_up);
                outage_count += u32::from(!is_up);
            }
        }
    }
    assert!(
        tier::IS_DEFAULT || recovery_count > 50 && outage_count > 0,
        "{recovery_count} {outage_count}"
    );
}

#[test]
fn each_exhaust_path_has_the_same_verdict_as_its_exported_scenario() {
    let mut statuses = BTreeSet::new();
    for (number, GeneratedScenario { text, .. }) in with_mutants(case_count(10), &["1"], 0)
        .into_iter()
        .enumerate()
    {
        let (suffix, should_pass) = SCENARIO_SUFFIXES[number % SCENARIO_SUFFIXES.len()];
        let input = format!("{}{suffix}\n", text.split("start all").next().unwrap());
        let crashes = u32::from(number < case_count(10));
        let file = ScenarioFile::new(&input);
        let (status, report) = file.run_json(&format!("exhaust --drops 0 --crashes {crashes}"));
        if crashes > 0 {
            assert_eq!(
                file.run_json("exhaust --drops 0 --crashes 0").0,
                u8::from(!should_pass),
                "{input}"
            );
        }
        statuses.insert(status);
        if status == 2 {
            assert!(!kraftsim::judge(&input).unwrap().passed(), "{input}");
            continue;
        }
        for outcome in report["outcomes"].as_array().unwrap() {
            let (status, run) = run_json_command(outcome["again"].as_str().unwrap()); // `again` is the command that reruns the outcome.
            assert_eq!(
                status,
                u8::from(!outcome["failures"][0].is_null()),
                "{input}{outcome}"
            );
            if report["paths"] == 1 && report["result"] == "violation" {
                assert_same(
                    &json_results(&report),
                    &json_results(&run["scenarios"][0]),
                    &input,
                );
            }
        }
    }
    assert!(tier::IS_DEFAULT || statuses.is_superset(&[0, 1].into()));
}

#[test]
#[cfg(feature = "full-tests")]
fn equivalent_syntax_gives_the_same_verdict() {
    let mut exit_count = 0;
    for GeneratedScenario {
        text, rewritten, ..
    } in with_mutants(case_count(120), NODE_LISTS, 2)
    {
        let [first, second] = [&text, &rewritten].map(|text| {
            let judgement = kraftsim::judge(text).unwrap();
            exit_count += judgement.exits().len();
            (
                judgement.passed(),
                judgement.causes(),
                judgement.failed_lines().count(),
                judgement.checks(),
            )
        });
        assert_eq!(first, second, "{text}\n{rewritten}");
    }
    assert!(tier::IS_DEFAULT || exit_count > 20, "{exit_count}");
}

#[test]
#[cfg(feature = "full-tests")]
fn sweep_and_exhaust_detect_a_stalled_broker() {
    let mut stall_count = 0;
    for GeneratedScenario { text, .. } in scenarios(case_count(3), &["1\nbrokers 11"], 0) {
        let setup = text.split("run until").next().unwrap();
        let healthy = format!("{setup}run until unfenced 11 within 60s\nrun 3s\n");
        let text = healthy.replace(
            "format all",
            "with MUTANT-HEARTBEAT-NOT-REPEATED\nformat all",
        );
        let (scenario, input_files) = (parse(&text).unwrap(), InputFiles::new());
        let sweep = Sweep::accepting(&scenario, &input_files, &Options::default(), None).unwrap();
        for point in sweep.points.iter().rev().take(40) {
            let extended_text = format!(
                "{}run 40s\nexpect unfenced 11\n",
                sweep.scenario_with_fault(point).with_outcomes_unchecked()
            );
            let is_stalled = !kraftsim::judge(&extended_text).unwrap().passed();
            assert_eq!(
                sweep.judge(point).run.outcome.is_failure(),
                is_stalled,
                "{extended_text}"
            );
            stall_count += u32::from(is_stalled);
        }
        let status = |text| {
            ScenarioFile::new(text)
                .run_json("exhaust --crashes 0 --window 3s")
                .0
        };
        assert_eq!([status(&healthy), status(&text)], [0, 1], "{text}");
    }
    assert!(stall_count > 0);
}
