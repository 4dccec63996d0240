//! Tests the paths with a step that Kafka does not support.

use kraftsim::property::{
    Checker, ClusterState, Error, Generator, Outcome, RunResult, Step, UnsupportedOperation,
    UpgradePath, Verdict,
};
use kraftsim_tests::cli::{run_cli, run_line};
use kraftsim_tests::tier::{by_tier, overnight};
use serde_json::json;

use crate::support::{read_repo_file, split_args};

const SMALL: &str = "history None; no-clients; environment lan";

fn path(seed: u64, release: &str, items: &str) -> UpgradePath {
    UpgradePath::parse(seed, &format!("on {release}; {SMALL}; {items}")).unwrap()
}

fn hazards(verdict: &Verdict) -> Vec<&'static str> {
    verdict.hazards().iter().map(|hazard| hazard.name).collect()
}

#[test]
fn the_manual_has_the_table_of_expected_outcomes() {
    let page = read_repo_file("docs/upgrade-properties.md");
    let has_row = |first: &str, cell: &dyn Fn(ClusterState) -> &'static str| {
        let cells: Vec<_> = ClusterState::ALL.iter().map(|state| cell(*state)).collect();
        page.contains(&format!("\n| {first} | {} |\n", cells.join(" | ")))
    };
    assert!(has_row("the operator", &ClusterState::name));
    for operation in UnsupportedOperation::ALL {
        let cell = |state| if operation.allows(state) { "yes" } else { "" };
        assert!(has_row(operation.name(), &cell), "{operation:?}");
    }
}

#[test]
fn an_expected_outcome_passes_also_as_a_scenario() {
    use ClusterState::{AllDown, NoLeader, NodesDown, NotAsRequested, Refused};
    use UnsupportedOperation as Operation;
    #[rustfmt::skip]
    let cases = [
        ("4.3.1", "voters 1; unsupported restart 4.1.2", Operation::UnknownLevel, AllDown),
        ("4.3.1", "unsupported roll 4.1.2; roll 4.3.1", Operation::UnknownLevel, NodesDown),
        ("3.9.2", "voters 1; level 27; format by 4.1.2; unsupported FirstStart", Operation::UnknownLevel, AllDown),
        ("3.9.1", "voters 1; brokers 1; level 4; unsupported restart 4.3.1; roll 3.7.2", Operation::UnknownLevel, NoLeader),
        ("4.4.0", "voters 1; unsupported restart 4.3.1", Operation::OlderThanTool, AllDown),
        ("4.0.2", "voters 1; unsupported UpgradeKRaftVersion", Operation::KRaftVersionTooEarly, NotAsRequested),
        ("4.4.0", "voters 1; dynamic; unsupported RemoveLastVoter", Operation::LastVoterRemoved, Refused),
        ("4.4.0", "voters 1; dynamic; unsupported ReformatMajority", Operation::MajorityReformatted, NoLeader),
    ];
    for (release, items, operation, state) in cases {
        let verdict = Checker::strict().check(&path(1, release, items)).unwrap();
        assert_eq!(
            (verdict.unsupported, verdict.result()),
            (Some((operation, state)), RunResult::AsExpected),
            "{verdict}"
        );
        let replay = kraftsim::play(&verdict.scenario().to_string()).unwrap();
        assert_eq!(replay.hash, verdict.hash, "{verdict}");
        assert!(replay.judgement.passed(), "{items}: {}", replay.judgement);
    }
}

#[test]
fn no_unsupported_step_excuses_a_violation() {
    #[rustfmt::skip]
    let cases = [
        ("4.3.1", "voters 1; format by 4.4.0; format scram-users 1; unsupported FirstStart", "formatted-by-4.4-for-an-older-server"),
        ("4.4.0", "start-time 0s; unsupported ReformatLeader", "leader-with-an-empty-disk"),
        ("4.4.0", "unsupported ReformatMajority", "formatted-during-an-outage"),
    ];
    for (release, items, cause) in cases {
        let mut verdicts = (1..=10).map(|seed| path(seed, release, items));
        let verdict = verdicts.find_map(|path| match Checker::strict().check(&path) {
            Err(Error::Failed(verdict)) => Some(verdict),
            _ => None,
        });
        let verdict = verdict.expect(cause);
        assert_eq!(hazards(&verdict), [cause], "{verdict}");
        Checker::strict()
            .accept(cause)
            .check(&verdict.path)
            .unwrap();
    }
}

#[test]
fn an_unsupported_step_does_not_excuse_an_injected_bug() {
    // The step allows an exit over a level, but only the injected bug causes one: it reads the level of the stale bootstrap file.
    let items = "voters 1; level 4; history Snapshots; upgrade metadata.version=3.9-IV0; \
        unsupported restart 3.8.1; restart 4.1.2";
    let (path, checker) = (path(1, "3.9.2", items), Checker::accepting_known_hazards());
    let verdict = checker.check(&path).unwrap();
    assert_eq!(verdict.steps.len(), 4, "{verdict}");
    let Err(Error::Failed(verdict)) = checker.with_bug("KAFKA-19192").check(&path) else {
        panic!("{verdict}");
    };
    assert_eq!(verdict.steps[3].outcome, Outcome::Failed, "{verdict}");
}

#[test]
fn a_step_must_say_that_it_is_unsupported_and_be_so() {
    for text in [
        "on 4.3.1; restart 4.1.2",
        "on 4.3.1; unsupported restart 4.4.0",
        "on 4.4.0; unsupported UpgradeKRaftVersion",
        "on 4.4.0; dynamic; unsupported RemoveLastVoter",
        "on 4.4.0; roll 4.4.0; unsupported FirstStart",
        "on 4.4.0; unsupported ReformatLeader; roll 4.4.0",
    ] {
        let result = UpgradePath::parse(1, text);
        assert!(
            matches!(result, Err(Error::UnsupportedStep { .. })),
            "{text}"
        );
    }
}

#[test]
fn generated_paths_have_each_kind_of_step_and_fail_in_no_new_way() {
    let all = Generator::all_releases;
    let generator = Generator::new(all(), all()).unsupported();
    let paths: Vec<_> = (1..=1_000)
        .map(|seed| generator.generate(seed).unwrap())
        .collect();
    let texts: Vec<_> = paths.iter().map(UpgradePath::to_text).collect();
    assert!(
        texts
            .iter()
            .all(|text| text.matches("unsupported").count() == 1)
    );
    for kind in [
        "first-start",
        "roll",
        "restart",
        "admin upgrade-feature",
        "remove-last-voter",
        "reformat-majority",
        "reformat-leader",
    ] {
        let item = format!("unsupported {kind}");
        assert!(texts.iter().any(|text| text.contains(&item)), "{kind}");
    }
    let supported = Generator::new(all(), all());
    let mut steps = (1..=100).flat_map(|seed| supported.generate(seed).unwrap().steps());
    assert!(!steps.any(|step| matches!(step, Step::Unsupported(_))));
    for path in &paths[..by_tier(1, 10, overnight(40, 1_000))] {
        let verdict = Checker::accepting_known_hazards().check(path).unwrap();
        assert_ne!(verdict.outcome(), Outcome::Failed);
    }
}

#[test]
fn explore_counts_the_outcomes() {
    let line = "explore --from 4.4.0 --to 4.4.0 --seeds 1..3 --no-failures --accept none";
    let steps = format!("on 4.4.0; {SMALL}; voters 1; dynamic; unsupported RemoveLastVoter");
    run_cli(&split_args(line, &["--steps", &steps])).assert_out(0, "removes the last voter");
    let report = run_cli(&split_args(line, &["--json", "--steps", &steps])).json();
    let outcome = json!({"unsupported_step": "removes the last voter", "outcome": "refused", "paths": 2, "first_seed": 1});
    assert_eq!(
        [
            &report["result"],
            &report["outcomes"],
            &report["hazard_count"]
        ],
        [&json!("as-expected"), &json!([outcome]), &json!(0)]
    );
    let line = "explore --from any --to any --voters 1 --seeds 1 --no-failures --unsupported";
    run_line(line).assert_out(0, ". unsupported ");
}

#[test]
fn the_errors_name_the_options_to_use() {
    for line in ["explore --profile upgrade", "explore --unsupported"] {
        run_line(line).assert_err(2, "--from any --to any");
    }
}
