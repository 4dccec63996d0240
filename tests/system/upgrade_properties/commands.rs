//! Tests that paths read and print their steps as scenario commands.

use kraftsim::Release::{V4_3_1, V4_4_0};
use kraftsim::property::{Checker, Error, Fault, Generator, Step, Unsupported, UpgradePath};
use kraftsim::{EnvironmentKind, EventData};
use kraftsim_tests::cli::run_cli;

use crate::support::split_args;

fn parse(text: &str) -> Result<UpgradePath, Error> {
    UpgradePath::parse(1, text)
}

#[test]
fn generated_and_shrunk_paths_survive_their_text() {
    let generator = Generator::new(Generator::all_releases(), Generator::all_releases());
    let generators = [generator.clone(), generator.unsupported()];
    for (seed, generator) in (0..300).zip(generators.iter().cycle()) {
        let path = generator.generate(seed).unwrap();
        let simpler = (seed < 20).then(|| path.simpler());
        for path in simpler.into_iter().flatten().chain([path]) {
            assert_eq!(UpgradePath::parse(seed, &path.to_text()).unwrap(), path);
        }
    }
}

#[test]
fn shrinking_joins_the_parts_of_a_roll() {
    let refusal = "refused admin upgrade-feature eligible.leader.replicas.version 1";
    let in_parts =
        format!("on 3.8.1; roll to 4.3.1; stop-after 1; {refusal}; old-node-down; roll to 4.3.1");
    let joined = parse(&format!("on 3.8.1; roll to 4.3.1; {refusal}")).unwrap();
    assert!(parse(&in_parts).unwrap().simpler().contains(&joined));
}

#[test]
fn stored_spellings_are_read_and_printed_as_commands() {
    for (cluster, stored, printed) in [
        ("", "roll 4.4.0 leaderlast", "roll to 4.4.0"),
        (
            "",
            "roll 4.4.0 LeaderFirst; fault Partition",
            "roll leader all to 4.4.0; fault isolation",
        ),
        (
            "brokers 1",
            "roll 4.4.0 BrokersFirst",
            "roll brokers all to 4.4.0",
        ),
        (
            "",
            "restart 4.4.0; fault Crash",
            "restart all on 4.4.0; fault crash-at-a-disk-operation",
        ),
        (
            "",
            "roll 4.4.0 Random 2; refused update release-version=4.4",
            "roll to 4.4.0; random-order; stop-after 2; refused admin upgrade-feature release-version 4.4-IV2",
        ),
        (
            "",
            "roll 4.4.0 LeaderLast 1; refused upgrade-while-down metadata.version=4.4-IV2",
            "roll to 4.4.0; stop-after 1; refused admin upgrade-feature metadata.version 4.4-IV2; old-node-down",
        ),
        (
            "",
            "refused update metadata.version=3.3-IV3",
            "refused admin downgrade-feature metadata.version 3.3-IV3",
        ),
        (
            "",
            "refused unsafe-downgrade metadata.version=3.3-IV3",
            "refused admin downgrade-feature metadata.version 3.3-IV3 unsafe",
        ),
        (
            "",
            "downgrade group.version=0; upgrade group.version=1",
            "admin downgrade-feature group.version 0; admin upgrade-feature group.version 1",
        ),
        (
            "dynamic",
            "remove-voter 3; add-voter 3; refused add-voter 3",
            "admin remove-voter 3; admin add-voter 3; refused admin add-voter 3",
        ),
        (
            "",
            "unsupported restart 3.9.2",
            "unsupported restart all on 3.9.2",
        ),
        (
            "",
            "unsupported ReformatLeader",
            "unsupported reformat-leader",
        ),
    ] {
        let [old, new] = [stored, printed]
            .map(|steps| parse(&format!("on 4.3.1\r\n {cluster}; {steps};")).unwrap());
        assert_eq!(old, new);
        assert!(old.to_text().ends_with(printed), "{}", old.to_text());
    }
}

#[test]
fn the_printed_steps_run_in_a_scenario() {
    let steps = "roll leader all to 4.4.0; restart all on 4.3.1; roll brokers all to 4.4.0; roll 3 1 to 4.4.0; \
        admin upgrade-feature release-version 4.4; refused admin add-voter 1; admin remove-voter 3";
    let path = parse(&format!("on 4.3.1; dynamic; brokers 1; {steps}")).unwrap();
    let lines = path
        .steps()
        .into_iter()
        .map(|step| format!("{step}\nrun until stable\n"));
    let scenario = format!(
        "version 5\nrelease 4.3.1\ncontrollers 1 2 3\nbrokers 11\nformat 1 2 3 initial-controllers\nformat 11\nstart all\nrun until stable\n{}\
         expect metadata-version 4.4-IV2 and non-voter 3\n",
        lines.collect::<String>()
    );
    let judgement = kraftsim::judge(&scenario).unwrap();
    assert_eq!(judgement.failed_lines().count(), 0, "{judgement}");
}

#[test]
fn the_builder_takes_commands() {
    let builder = || UpgradePath::builder(V4_3_1).environment(EnvironmentKind::Ideal);
    let typed = builder()
        .roll(V4_4_0)
        .with_fault(Fault::PowerLoss)
        .finalize();
    let written = builder()
        .command("roll to 4.4.0; fault power-loss")
        .command("run until stable");
    let written = written.command("admin upgrade-feature release-version 4.4");
    assert_eq!(typed.build().unwrap(), written.build().unwrap());
    assert!(matches!(
        builder().command("roll to 9.9").build(),
        Err(Error::InvalidArgument(_))
    ));
}

#[test]
fn rolls_of_named_nodes_keep_their_order_and_add_up() {
    let steps = "roll 3 1 to 4.4.0; upgrade 1 to 4.3.1; roll brokers to 4.4.0; roll 2 to 4.4.0; restart 1 on 4.4.0";
    let finalize = "admin upgrade-feature release-version 4.4";
    let path = parse(&format!(
        "on 4.3.1; brokers 1; no-clients; {steps}; {finalize}"
    ))
    .unwrap();
    assert_eq!(parse(&path.to_text()).unwrap(), path);
    let verdict = Checker::accepting_known_hazards().check(&path).unwrap();
    assert!(
        matches!(verdict.steps[6].step, Step::Upgrade(_)),
        "{verdict}"
    );
    let journal = kraftsim::play(&verdict.scenario().to_string())
        .unwrap()
        .journal;
    let starts = journal.iter().filter_map(|entry| match entry.data {
        EventData::Start(release) => Some((entry.node?.0, release)),
        _ => None,
    });
    let expected = [
        (3, V4_4_0),
        (1, V4_4_0),
        (1, V4_3_1),
        (11, V4_4_0),
        (2, V4_4_0),
        (1, V4_4_0),
    ];
    assert_eq!(starts.skip(4).collect::<Vec<_>>(), expected);
    for steps in [
        format!("roll controllers to 4.4.0; {finalize}"),
        "roll to 4.4.0; stop-after 1; roll 2 3 to 4.4.0".to_owned(),
    ] {
        let result = parse(&format!("on 4.3.1; brokers 1; {steps}"));
        assert!(
            matches!(
                result,
                Err(Error::UnsupportedStep {
                    step: 2,
                    reason: Unsupported::RollIncomplete
                })
            ),
            "{result:?}"
        );
    }
}

#[test]
fn steps_begin_on_the_release_of_from_and_are_printed_with_their_faults() {
    let line = "explore --from 3.9.2 --to 4.4.0 --seed 1 --with MUTANT-UPGRADE-WITHOUT-MIN-ISR --no-failures --json --steps";
    let steps = [
        "roll to 4.4.0; fault clock-skew",
        "admin upgrade-feature release-version 4.4-IV2",
    ];
    let output = run_cli(&split_args(line, &[&steps.join("; ")]));
    assert_eq!(
        (output.code, &output.json()["distinct"][0]["steps"]),
        (1, &serde_json::json!(steps))
    );
}

#[test]
fn an_item_that_a_path_cannot_take_is_refused_with_advice() {
    let line = "explore --from 4.3.1 --to 4.4.0 --seed 1 --no-failures --steps";
    for (steps, advice) in [
        ("on 9.9", "begins with `on`"),
        ("roll to 4.4.9", "no release"),
        ("roll to 4.4.0+jars", "cannot name jars"),
        ("roll leader to 4.4.0", "name them by id"),
        ("roll 7 to 4.4.0", "does not have these nodes"),
        ("roll to 4.4.0 until ready", "cannot take"),
        ("crash leader", "`fault KIND`"),
        (
            "admin upgrade-feature group.version 1 dry-run",
            "cannot take",
        ),
        ("try admin add-voter 1", "leave out `try`"),
        ("refused roll to 4.4.0", "only a request"),
        ("roll to 4.4.0; fault flood", "power-loss"),
        ("fault pause; fault cut", "a fault already"),
        ("stop-after 1", "must follow a roll"),
        ("voters -1", "not valid"),
    ] {
        run_cli(&split_args(line, &[steps])).assert_err(2, advice);
    }
}
