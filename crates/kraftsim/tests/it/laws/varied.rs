//! What `--vary` has not run has not passed, and a bug or a rule set without effect gives no verdict wherever it is named.

use determinism::Rng;

use super::meaning::{expect, pick, scenario, with_path};
use crate::tier::scaled;
use crate::workdir::{Workdir, column};

const START: &str = "start all;run until stable";
/// The options with which each command is quick.
const SEARCHES: [&str; 3] = ["run", "run --seeds 2", "sweep --only crashes --accept all"];

#[test]
fn a_value_that_ran_nowhere_has_no_verdict() {
    for seed in 0..scaled(3, 20, 200) {
        let rng = &mut Rng::from_seed(seed);
        let mut values = [pick(rng, &["3.7-IV9", "9.9", "4.0-IV7"]), "3.9-IV0"];
        let reason = format!("was checked about level={}", values[0]);
        rng.shuffle(&mut values);
        let (axis, format) = (
            format!("level={}", values.join(",")),
            "format all metadata-version $level",
        );
        let dir = with_path(
            1,
            &format!("parameter level 3.9-IV0;on 3.9.2;{format};roll to 4.4.0"),
        );
        expect(
            &dir,
            &format!("rehearse --path a.path --seeds 1 --vary {axis}"),
            2,
            &reason,
        );
        let header = "parameter level 3.9-IV0;parameter release 4.4.0;environment ideal;release $release;controllers 1";
        let text = scenario(rng, &format!("{header};{format};{START}"));
        dir.write("a.scenario", &text);
        let command = SEARCHES[seed as usize % SEARCHES.len()];
        expect(
            &dir,
            &format!("{command} a.scenario --vary {axis}"),
            2,
            &reason,
        );
        assert!(!kraftsim::vary(&text, &[&axis]).unwrap().passed());

        // Each of these values runs, although one combination cannot.
        let both = ["level=3.9-IV0,4.0-IV3", "release=3.9.2,4.4.0"];
        let table = format!("run a.scenario --vary {}", both.join(" --vary "));
        expect(&dir, &table, 0, "passed with warnings");
        expect(
            &dir,
            &format!("{table} --deny-warnings"),
            1,
            "--deny-warnings",
        );
        assert!(kraftsim::vary(&text, &both).unwrap().passed());
    }
}

/// These need two bootstrap files, or a voter change.
const WITHOUT_EFFECT: [[&str; 2]; 3] = [
    ["release $change", "4.4.0+both_files=LegacyFile"],
    ["with $change", "KAFKA-16530"],
    ["with $change", "both_files=LegacyFile"],
];

#[test]
#[cfg(feature = "full-tests")]
fn a_change_without_effect_has_no_verdict_wherever_it_is_named() {
    for seed in 0..scaled(3, 18, 90) {
        let rng = &mut Rng::from_seed(seed);
        let [line, change] = WITHOUT_EFFECT[seed as usize % WITHOUT_EFFECT.len()];
        let lines = format!(
            "parameter change {change};parameter wait 1ms;environment ideal;seed {};{line};controllers 1;format all;{START};run $wait",
            rng.below(100)
        );
        let text = scenario(rng, &lines);
        let first = if line.starts_with("with") {
            "on 4.4.0"
        } else {
            ""
        };
        let dir = with_path(
            1,
            &format!("{first};{};roll", line.replace("$change", change)),
        );
        dir.write("a.scenario", &text);
        let search = pick(rng, &SEARCHES);
        for command in [
            "run a.scenario".to_owned(),
            format!("{search} a.scenario --vary change={change}"),
            "exhaust a.scenario --drops 0 --accept all".to_owned(),
            "rehearse --path a.path --seeds 1".to_owned(),
        ] {
            expect(&dir, &command, 2, "changed no run");
        }
        let table = dir.json("run a.scenario --vary wait=1ms,2ms");
        assert_eq!(
            column(&table["combinations"], "/passed"),
            serde_json::json!([false, false])
        );
        assert!(!kraftsim::judge(&text).unwrap().passed());
        assert!(!kraftsim::vary(&text, &["wait=1ms,2ms"]).unwrap().passed());
        dir.write("a.scenario", text.replace(line, &format!("try {line}")));
        dir.run_ok("run a.scenario");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn only_the_row_of_an_unused_rule_set_has_no_verdict() {
    let lines = format!(
        "parameter release 4.4.0;environment ideal;release $release;controllers 1;format all;{START}"
    );
    let dir = Workdir::with_scenario(&scenario(&mut Rng::from_seed(1), &lines));
    dir.write(
        "design.toml",
        "version = 1\nbase = \"4.4.0\"\n[rules]\nboth_files = \"LegacyFile\"\n",
    );
    for command in SEARCHES {
        let command = format!("{command} a.scenario --vary release=4.4.0,design.toml");
        let table = dir.json(&command)["combinations"].take();
        assert_eq!(
            column(&table, "/passed"),
            serde_json::json!([true, false]),
            "{command}"
        );
        assert!(
            table[1]["cause"]
                .as_str()
                .unwrap()
                .ends_with("changed no run")
        );
    }
}
