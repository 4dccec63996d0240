//! Tests that a failure caused by a mutant (a deliberately injected bug) is reported as new, and is never attributed to a
//! known bug.
#![cfg(feature = "full-tests")]

use engine::observer::JournalEntry;
use engine::playback as scenarios;
use engine::playback::Options;
use kraftsim::property::{Checker, Outcome, RunResult, UpgradePath};
use kraftsim_tests::cli::run_cli;
use kraftsim_tests::mutants::searched_mutants;
use kraftsim_tests::tier::{by_tier, overnight};
use rayon::prelude::*;
use releases::Mutant;
use scenario::parse;
use search::cause_of_violation;
use world::TraceEvent;
use world::TraceOptions;

use crate::support::{Workdir, split_args};

/// Runs `check`, which returns an error message or `None`, on each mutant of the tier's sample.
fn check_every_mutant(check: impl Fn(Mutant) -> Option<String> + Sync) {
    let describe_error = |mutant: &Mutant| Some(format!("{}: {}", mutant.name(), check(*mutant)?));
    let mutants = searched_mutants();
    let mutants = mutants.par_iter().step_by(by_tier(12, 12, overnight(5, 1)));
    let errors: Vec<String> = mutants.filter_map(describe_error).collect();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

/// The known bugs of the release remain enabled, so that a wrong attribution is possible. `hit` is a recorded run that finds the mutant.
#[test]
#[cfg(feature = "long-tests")]
fn no_known_bug_is_blamed_for_a_mutant_in_random_runs() {
    use kraftsim_tests::bug_search::read_searches;
    use kraftsim_tests::cli::{CliOutput, run_line};
    use kraftsim_tests::mutants::{RESULTS, mutant_target};

    use crate::support::{elements, list};

    let searches = read_searches(RESULTS).unwrap();
    check_every_mutant(|mutant| {
        let name = mutant.name();
        let hit = searches[name].median.as_ref()?;
        let releases = mutant_target(mutant).releases(&hit.profile);
        let release_list = releases
            .iter()
            .map(|release| release.name())
            .collect::<Vec<_>>()
            .join(",");
        let line = format!(
            "explore --profile {} --seed {} --kafka {release_list} --with {name} --no-failures --jobs 1 --json",
            hit.profile, hit.seed
        );
        let causes = |output: &CliOutput| -> Vec<serde_json::Value> {
            let document = output.json();
            let findings =
                elements(&document["failures"]).flat_map(|seed| list(&seed["violations"]));
            let mutant_findings =
                findings.filter(|finding| hit.invariants.iter().any(|id| finding["id"] == **id));
            mutant_findings
                .map(|finding| finding["known_bugs"].clone())
                .collect()
        };
        let mut output = run_line(&line);
        let without_mutant = run_line(&line.replace(&format!(" --with {name}"), ""));
        if causes(&output).is_empty() || causes(&output) == causes(&without_mutant) {
            // A known bug changed the schedule and masked the mutant. Retry with known bugs disabled.
            output = run_line(&format!("{line} --new-only"));
        }
        let causes = causes(&output);
        let is_new = !causes.is_empty() && causes.iter().all(|bugs| list(bugs).is_empty());
        (output.code != 1 || !is_new).then(|| format!("{line}: {}, {causes:?}", output.code))
    });
}

#[test]
fn no_known_bug_is_blamed_for_a_mutant_on_an_upgrade_path() {
    let texts = [
        "on 3.9.2; no-clients; roll 4.4.0; fault Crash; upgrade release-version=4.4",
        "on 4.2.1; no-clients; dynamic; observers 1; add-voter 4; restart 4.4.0; fault LeaderIsolation",
        "on 4.3.1; no-clients; unsupported roll 4.1.2; roll 4.3.1",
    ];
    let paths = texts.map(|text| UpgradePath::parse(1, text).unwrap());
    for path in &paths {
        Checker::strict().check(path).unwrap();
    }
    check_every_mutant(|mutant| {
        let checker = Checker::accepting_known_hazards().with_bug(mutant.name());
        let mut verdicts = paths.iter().filter_map(|path| checker.verdict(path).ok());
        let excused = verdicts.find(|verdict| verdict.result() == RunResult::KnownBug);
        excused.map(|verdict| verdict.to_string())
    });
    let checker = Checker::accepting_known_hazards().with_bug("MUTANT-COMMITTED-WITHOUT-MAJORITY");
    for path in &paths {
        assert_eq!(checker.verdict(path).unwrap().outcome(), Outcome::Failed);
    }
}

/// One request is correctly refused, and the mutant does not write the record of the other.
#[test]
fn an_expected_rejection_does_not_hide_another_failed_request() {
    let text =
        "on 4.3.1; voters 1; level 29; refused add-voter 1; upgrade metadata.version=4.3-IV0";
    let (path, checker) = (
        UpgradePath::parse(1, text).unwrap(),
        Checker::accepting_known_hazards(),
    );
    checker.check(&path).unwrap();
    assert!(
        checker
            .with_bug("MUTANT-UPDATE-IS-NOT-WRITTEN")
            .check(&path)
            .is_err()
    );
}

#[test]
fn a_quote_in_a_profile_name_is_escaped() {
    let folder = Workdir::new();
    let file = folder.arg("a.scenario");
    let profile = folder.write(
        "a \"b\\.toml",
        "voters = [3]\nfaults-for = [\"1s\", \"2s\"]\nlongest-pause = \"1s\"\n[faults]\ncrash = 1\n",
    );
    let paths = ["--profile", &profile, "--write", &file];
    run_cli(&split_args("explore --kafka 4.4.0 --seeds 1", &paths)).assert_code(0);
    run_cli(&["run", &file]).assert_code(0);
}

fn journal_with_messages(scenario: &scenario::Scenario) -> Vec<JournalEntry> {
    let detail = TraceOptions {
        messages: true,
        ..TraceOptions::default()
    };
    let options = Options {
        detail,
        ..Options::default()
    };
    scenarios::run(scenario, &options, &mut |_| Err(String::new()))
        .unwrap()
        .journal
}

/// The causal slice lists the events that led to a violation. It must include the last message that the violating node received.
#[test]
fn the_causal_slice_has_the_triggering_event() {
    check_every_mutant(|mutant| {
        let text = crate::stored::text_of(&format!("mutants/{}", mutant.name()));
        let journal = journal_with_messages(&parse(&text).unwrap());
        let slice = cause_of_violation(&journal);
        let violation = *slice.last().expect("the run has a violation");
        let is_message_arrival = |entry: &JournalEntry| {
            entry.node == journal[violation].node
                && matches!(entry.what.as_trace(), Some(TraceEvent::Arrived { .. }))
        };
        let trigger = journal[..violation].iter().rposition(is_message_arrival);
        // Nothing precedes a violation of the first `format`.
        let lacks_causes = slice.len() < 2 && violation > 0;
        (lacks_causes || trigger.is_some_and(|index| !slice.contains(&index)))
            .then(|| format!("{slice:?} lacks {trigger:?}"))
    });

    let text = "controllers 1 2 3 4 5\nstart-time 0s\nwith MUTANT-VOTE-NOT-STORED\nformat all\nstart all\nrun 2s\n";
    let journal = journal_with_messages(&parse(text).unwrap());
    let is_vote = |index: &usize| {
        matches!(
            journal[*index].what.as_trace(),
            Some(TraceEvent::Arrived {
                kind: "vote-request",
                ..
            })
        )
    };
    assert!(cause_of_violation(&journal).iter().any(is_vote));
}

#[test]
fn other_seeds_expose_a_timing_dependency() {
    let scenarios = kraftsim_tests::repository::root().join("simulations/kip-1170");
    let seeds = by_tier("1", "2", overnight("20", "100"));
    run_cli(&["run", "--seeds", seeds, scenarios.to_str().unwrap()]).assert_code(0);

    let folder = Workdir::new();
    let exit_codes = |leader: u8| {
        let file = folder.write(
            "lucky.scenario",
            format!("controllers 1 2 3\nformat all\nstart all\nrun 9s\nexpect active {leader}\n"),
        );
        run_cli(&["run", "--bless", &file]);
        (
            run_cli(&["run", &file]).code,
            run_cli(&["run", "--seeds", "20", &file]).code,
        )
    };
    assert!((1..=3).map(exit_codes).any(|codes| codes == (0, 1)));
}

#[test]
fn an_invalid_scenario_produces_no_html_report() {
    let folder = Workdir::new();
    let report = folder.join("a.html");
    for (text, code) in [("controllers 1\nstrat 1\n", 2), ("controllers 1\n", 0)] {
        let file = folder.write("a.scenario", text);
        let output = run_cli(&["run", &file, "--report", report.to_str().unwrap()]);
        output.assert_code(code);
        assert_eq!(report.exists(), code == 0);
    }
}
