//! Tests the paths that begin at `kafka-storage format`, and the other inputs of the generator.

use kraftsim::Release::{V3_9_2, V4_0_2, V4_3_1, V4_4_0};
use kraftsim::property::{
    Brokers, Checker, EarlyUpgrade, Error, FeatureLevel, FormatOptions, Generator, History,
    Mistake, Outcome, RollOrder, Step, Unsupported, UpgradePath, UpgradePathBuilder,
};
use kraftsim::{EnvironmentKind, NodeId, QuorumKind, Release};
use kraftsim_tests::cli::{run_cli, run_line};
use serde_json::json;

use crate::support::split_args;

fn small(release: Release) -> UpgradePathBuilder {
    UpgradePath::builder(release)
        .history(History::None)
        .without_clients()
}

fn level(feature: &str, level: &str) -> FeatureLevel {
    FeatureLevel::parse(feature, level).unwrap()
}

fn hazards(path: UpgradePathBuilder) -> Vec<&'static str> {
    let verdict = Checker::accepting_known_hazards()
        .check(&path.build().unwrap())
        .unwrap();
    verdict.hazards().iter().map(|hazard| hazard.name).collect()
}

#[test]
fn the_new_release_bootstraps_in_each_state_of_kip_1170() {
    let old_tool = FormatOptions::default().with_scram_users(1);
    let new_tool = old_tool.by(V4_4_0);
    let states = [
        (QuorumKind::Static, old_tool, false),
        (QuorumKind::Dynamic, old_tool, false),
        (QuorumKind::Static, new_tool, true),
        (QuorumKind::Dynamic, new_tool.over_leftover_of(V4_3_1), true),
    ];
    let mutant = Checker::strict().with_bug("MUTANT-ZERO-CHECKPOINT-IGNORED");
    for (quorum, format, reads_zero_checkpoint) in states {
        let path = small(V4_3_1).quorum(quorum).format(format);
        let path = path
            .early_upgrade(V4_4_0, EarlyUpgrade::BeforeStart)
            .build()
            .unwrap();
        assert_eq!(
            Checker::strict().check(&path).unwrap().outcome(),
            Outcome::Passed
        );
        assert_eq!(
            mutant.check(&path).is_err(),
            reads_zero_checkpoint,
            "{path}"
        );
    }
}

#[test]
fn an_upgrade_can_overlap_with_the_first_activation() {
    for moment in [EarlyUpgrade::OfSomeNodes, EarlyUpgrade::DuringActivation] {
        for seed in 1..=4 {
            let path = small(V4_3_1)
                .seed(seed)
                .early_upgrade(V4_4_0, moment)
                .roll(V4_4_0)
                .finalize();
            assert_eq!(hazards(path), [""; 0], "{moment} {seed}");
        }
    }
}

#[test]
fn a_format_decides_which_releases_can_run() {
    let replace = |path: UpgradePathBuilder| {
        path.roll(V4_4_0)
            .step(Step::ReplaceController(NodeId(2)))
            .roll(V4_3_1)
    };
    let refused = replace(small(V4_3_1)).build();
    assert!(matches!(
        refused,
        Err(Error::UnsupportedStep {
            step: 3,
            reason: Unsupported::NewerFormat
        })
    ));
    let old_tool = FormatOptions::default()
        .by(V4_3_1)
        .default_version()
        .with_scram_users(2);
    assert_eq!(
        hazards(replace(small(V4_3_1).later_format(old_tool))),
        [""; 0]
    );
    assert_eq!(
        hazards(small(V4_4_0).formatted_by(V3_9_2).finalize()),
        [""; 0]
    );
    let newer_tool = small(V4_3_1).formatted_by(V4_4_0).build();
    assert!(matches!(
        newer_tool,
        Err(Error::UnsupportedCluster(Unsupported::NewerFormat))
    ));
}

#[test]
fn a_stored_config_that_the_new_release_lacks_or_rejects_is_a_hazard() {
    let stored = |key, value| {
        UpgradePath::builder(V3_9_2)
            .voters(1)
            .without_clients()
            .topic_config(key, value)
    };
    let with_broker = |value| {
        stored("segment.bytes", value)
            .brokers(Brokers::Separate(1))
            .roll(V4_4_0)
    };
    assert!(hazards(with_broker("1048575")).contains(&"stored-config-rejected"));
    assert!(!hazards(with_broker("1048576")).contains(&"stored-config-rejected"));
    let is_blocked = |to| {
        (1..=4).any(|seed| {
            hazards(
                stored("message.downconversion.enable", "false")
                    .seed(seed)
                    .roll(to),
            )
            .contains(&"KAFKA-19851")
        })
    };
    assert_eq!([V4_0_2, V4_4_0].map(is_blocked), [true, false]);
    assert!(matches!(
        stored("segment.byte", "1").build(),
        Err(Error::InvalidArgument(_))
    ));
}

#[test]
fn mistakes_must_be_refused_and_other_requests_are_no_mistakes() {
    let too_new = level("metadata.version", "4.4-IV2");
    let mistakes = [
        Mistake::Upgrade(too_new),
        Mistake::Upgrade(level("group.version", "0")),
        Mistake::UnsafeDowngrade(level("metadata.version", "3.3-IV3")),
        Mistake::AddVoter(NodeId(1)),
    ];
    let path = mistakes
        .into_iter()
        .map(Step::Mistake)
        .fold(small(V4_3_1), UpgradePathBuilder::step);
    let path = path.step(Step::PartialRoll(V4_4_0, RollOrder::LeaderFirst, 2));
    assert_eq!(
        hazards(path.step(Step::Mistake(Mistake::UpgradeWhileOldNodeIsDown(too_new)))),
        [""; 0]
    );
    let valid = small(V4_3_1)
        .roll(V4_4_0)
        .step(Step::Mistake(Mistake::Upgrade(too_new)))
        .build();
    assert!(matches!(valid, Err(Error::UnsupportedStep { step: 2, .. })));
}

#[test]
fn the_command_of_a_failure_repeats_its_shrunk_path() {
    let checker = Checker::accepting_known_hazards().with_bug("MUTANT-UPGRADE-WITHOUT-MIN-ISR");
    let path = UpgradePath::builder(V3_9_2)
        .seed(7)
        .roll(V4_4_0)
        .roll(V4_4_0)
        .finalize()
        .build()
        .unwrap();
    let error = checker.check_and_shrink(&path).unwrap_err();
    let Error::Failed(verdict) = &error else {
        panic!("{error}")
    };
    let command = verdict.command().unwrap();
    assert!(
        error
            .to_string()
            .ends_with(&format!("seed {}; again: {command}\n", verdict.path.seed))
    );
    let (options, steps) = command.split_once(" --steps ").unwrap();
    let mut arguments: Vec<_> = options.split(' ').skip(1).collect();
    arguments.extend([
        "--steps",
        steps.trim_matches('\''),
        "--no-failures",
        "--json",
        "--effort",
        "0",
    ]);
    let output = run_cli(&arguments);
    assert_eq!(output.code, 1);
    assert_eq!(
        output.json()["failures"][0]["outcome"],
        format!("{verdict}\n")
    );
}

#[test]
fn the_program_and_the_library_generate_the_same_paths() {
    let generator = Generator::new([V4_3_1], [V4_4_0]);
    let path = generator.generate(1).unwrap();
    assert_eq!(generator.latest().generate(1).unwrap(), path);
    let verdict = Checker::accepting_known_hazards().check(&path).unwrap();
    for profile in ["", " --profile latest"] {
        let line = format!("explore{profile} --from 4.3.1 --to 4.4.0 --no-failures --seeds 1");
        run_line(&line).assert_out(0, &format!("{:016x}", verdict.hash));
    }
}

#[test]
fn a_target_that_ignores_its_bootstrap_records_fails_or_is_named_as_unreached() {
    let line = "explore --from 4.3.1 --to 4.4.0 --with MUTANT-ZERO-CHECKPOINT-IGNORED --no-failures --effort 0 --json";
    let steps = "on 4.3.1; history None; no-clients; roll 4.4.0";
    let unreached = run_cli(&split_args(line, &["--seeds", "1", "--steps", steps])).json();
    assert_eq!(
        unreached["rules_not_consulted"],
        json!(["MUTANT-ZERO-CHECKPOINT-IGNORED"])
    );
    let steps =
        "on 4.3.1; history None; no-clients; early-upgrade 4.4.0 BeforeStart; format by 4.4.0";
    let reached = run_cli(&split_args(line, &["--seeds", "1", "--steps", steps]));
    assert_eq!(
        (reached.code, &reached.json()["rules_not_consulted"]),
        (1, &json!([]))
    );
}

#[cfg(feature = "long-tests")]
#[test]
fn a_search_finds_a_target_that_ignores_its_bootstrap_records() {
    let line =
        "explore --from 4.3.1 --to 4.4.0 --with MUTANT-ZERO-CHECKPOINT-IGNORED --no-failures";
    run_line(&format!("{line} --seeds 1..201")).assert_code(1);
}

#[test]
fn the_summary_separates_the_hazards_of_the_upgrade() {
    let line = "explore --from 3.9.2 --to 4.4.0 --seeds 1..6 --no-failures --json --steps";
    let steps = "on 3.9.2; level 4; history Metadata; touch-records; upgrade metadata.version=3.9-IV0; replace 2; roll 4.4.0";
    let report = run_cli(&split_args(line, &[steps])).json();
    let hazards = report["hazards"].as_array().unwrap().iter();
    let hazards: Vec<_> = hazards
        .map(|row| (row["name"].as_str().unwrap(), row["of_upgrade"] == true))
        .collect();
    assert!(
        hazards.contains(&("first-level-too-old", true)),
        "{hazards:?}"
    );
    assert!(
        hazards.iter().any(|(_, of_upgrade)| !of_upgrade),
        "{hazards:?}"
    );
    assert!(hazards.is_sorted_by_key(|(_, of_upgrade)| !of_upgrade));
    let rejected = json!({"key": "segment.bytes", "fate": "rejected", "minimum": 1_048_576});
    assert!(
        report["stored_configs"]
            .as_array()
            .unwrap()
            .contains(&rejected)
    );
}

#[test]
fn a_verdict_names_an_injected_bug_that_changed_nothing() {
    let path = UpgradePath::builder(Release::V4_3_1)
        .roll(Release::V4_4_0)
        .build()
        .unwrap();
    let without_effect = |bug| {
        Checker::accepting_known_hazards()
            .with_bug(bug)
            .check(&path)
            .unwrap()
            .without_effect
    };
    assert_eq!(without_effect("KAFKA-19192"), ["KAFKA-19192"]);
    assert_eq!(without_effect("KAFKA-17030"), [""; 0]);
}

#[test]
fn the_tool_of_a_path_survives_later_format_options() {
    let builder = || UpgradePath::builder(Release::V4_3_1);
    let options = FormatOptions::default().with_scram_users(1);
    let [first, last] = [
        builder().formatted_by(Release::V3_9_2).format(options),
        builder().format(options).formatted_by(Release::V3_9_2),
    ]
    .map(|builder| builder.build().unwrap().to_text());
    assert_eq!(first, last);
}

#[test]
fn maintenance_runs_the_tool_again_and_changes_what_it_has_created() {
    let text = "on 4.3.1; maintenance; format scram-users 2; roll 4.4.0; upgrade release-version=4.4; roll 4.4.0";
    let scripts = (1..=3).map(|seed| {
        let path = UpgradePath::parse(seed, text).unwrap();
        let verdict = Checker::accepting_known_hazards().check(&path).unwrap();
        verdict.scenario().to_string()
    });
    let scripts: String = scripts.collect();
    for command in [
        "ignore-formatted",
        "log.dirs",
        "delete-credential operator-",
    ] {
        assert!(scripts.contains(command), "{command}");
    }
}

#[test]
fn maintenance_reaches_a_voter_that_has_not_registered() {
    let text = "on 4.1.2; dynamic; maintenance; early-upgrade 4.4.0 OfSomeNodes; roll 4.4.0";
    // In some of these runs, the voter exits before the response comes.
    for (seed, voters) in [(1, 3), (2, 3), (3, 5), (4, 5)] {
        let text = format!("{text}; voters {voters}; environment lan link 200us..10ms");
        let path = UpgradePath::parse(seed, &text).unwrap();
        let verdict = Checker::accepting_known_hazards().check(&path).unwrap();
        let names: Vec<_> = verdict.hazards().iter().map(|hazard| hazard.name).collect();
        assert_eq!(names, ["unregistered-voter-of-a-dynamic-quorum"]);
    }
}

#[test]
fn most_paths_run_in_lan_and_every_release_keeps_its_bugs() {
    let is_ideal = |path: &UpgradePath| path.setup().environment == EnvironmentKind::Ideal;
    let generator = Generator::new([V4_3_1], [V4_4_0]);
    let paths = (1..=200).map(|seed| generator.generate(seed).unwrap());
    assert!((5..70).contains(&paths.filter(is_ideal).count()));
    let ideal = generator.environment(EnvironmentKind::Ideal);
    assert!(is_ideal(&ideal.generate(1).unwrap()));
    let built = small(V4_4_0).voters(1).build().unwrap();
    assert_eq!(built.setup().environment, EnvironmentKind::LAN);
    let scenario = Checker::strict().check(&built).unwrap().scenario();
    assert!(!scenario.to_string().contains("\nwithout "), "{scenario}");
}

#[test]
fn a_kept_line_without_an_environment_stays_in_ideal() {
    let path = UpgradePath::parse(1, "on 4.3.1; roll 4.4.0").unwrap();
    assert_eq!(path.setup().environment, EnvironmentKind::Ideal);
}

#[test]
fn observers_are_rolled_and_become_voters() {
    let path = small(V4_3_1).quorum(QuorumKind::Dynamic).observers(1);
    let steps = [
        Step::ReplaceController(NodeId(4)),
        Step::Roll(V4_4_0, RollOrder::Random),
        Step::AddVoter(NodeId(4)),
        Step::RemoveVoter(NodeId(1)),
    ];
    let path = steps.into_iter().fold(path, UpgradePathBuilder::step);
    let path = path.finalize().build().unwrap();
    let verdict = Checker::accepting_known_hazards().check(&path).unwrap();
    let state = "expect voter 4 and no voter 1 and running 1 2 3 4\n";
    let judgement = kraftsim::judge(&format!("{}{state}", verdict.scenario())).unwrap();
    assert_eq!(judgement.failed_lines().count(), 0, "{judgement}");
    assert!(small(V4_3_1).observers(1).build().is_err());
}

#[test]
fn paths_have_observers_older_releases_and_isolated_leaders() {
    let generator = Generator::new([V3_9_2, V4_3_1], [V4_4_0]);
    let paths = (1..=500).map(|seed| generator.generate(seed).unwrap());
    let texts: Vec<_> = paths.map(|path| path.to_text()).collect();
    for items in [
        ["; observers 1", "; admin add-voter"],
        ["; dynamic", "; admin remove-voter"],
        ["on 4.3.1", "; roll to 3.9.2"],
        ["; roll", "; fault leader-isolation"],
    ] {
        let has_items = |text: &String| items.iter().all(|item| text.contains(item));
        assert!(texts.iter().any(has_items), "{items:?}");
    }
}

#[test]
fn a_tool_that_refuses_the_listener_formats_no_node() {
    let cluster = "on 3.8.1; voters 1; history None; wildcard-listener; maintenance";
    for seed in 1..=4 {
        let path = UpgradePath::parse(seed, &format!("{cluster}; roll 3.9.0")).unwrap();
        let verdict = Checker::accepting_known_hazards().check(&path).unwrap();
        assert_eq!(verdict.hazards()[0].name, "KAFKA-18281");
    }
    let text = format!("{cluster}; early-upgrade 3.9.0 BeforeStart; format by 3.9.0");
    let result = UpgradePath::parse(1, &text);
    assert!(matches!(result, Err(Error::UnsupportedCluster(_))));
}
