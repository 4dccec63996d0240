//! What was not checked has not passed: the end of a run, and slow environments.

use determinism::Rng;
use itertools::Itertools as _;

use crate::tier::{by_tier, overnight, scaled};
use crate::workdir::Workdir;

/// Asserts that `run`, the library and, in the larger tiers, `sweep` give this status, and that the program prints `part`.
#[track_caller]
fn assert_status(text: &str, status: i32, part: &str) {
    let dir = Workdir::with_scenario(text);
    let (actual, output) = dir.output("run a.scenario");
    assert!(
        actual == status && crate::common::unwrapped(&output).contains(part),
        "{text}{output}"
    );
    assert_eq!(
        kraftsim::judge(text).unwrap().passed(),
        status == 0,
        "{text}"
    );
    if status == 1 && !crate::tier::IS_DEFAULT {
        dir.expect("run a.scenario --seeds 2 --jobs 1", 1, &[]);
        dir.expect("shrink a.scenario --effort 1", 0, &[]);
    }
}

#[test]
fn a_certain_loss_is_judged_without_a_leader() {
    for seed in 0..scaled(2, 12, 100) {
        let mut rng = Rng::from_seed(seed);
        let mut nodes: Vec<u64> = (1..=*rng.pick(&[3, 5]).unwrap()).collect();
        let all = nodes.iter().join(" ");
        rng.shuffle(&mut nodes);
        // Only the holders get the write. If one of them keeps its disk, it can still win the next election.
        let (holders, others) = nodes.split_at(nodes.len() / 2 + 1);
        let is_lost = seed % 2 == 0;
        let wiped = holders[usize::from(!is_lost)..].iter().join(" ");
        let (holders, others) = (holders.iter().join(" "), others.iter().join(" "));
        let release = rng.pick(&["3.9.2", "4.1.2", "4.4.0"]).unwrap();
        let ending = match rng.below(2) {
            0 => String::new(),
            _ => format!("format {wiped}\n"),
        };
        let text = format!(
            "seed {seed}\ncontrollers {all}\nrelease {release}\nformat all\nstart all\nrun until stable\nstop {others}\n\
             run until writable within 1min\nadmin set-credential alice SCRAM-SHA-256\ncrash {holders}\nwipe {wiped}\n{ending}"
        );
        assert_status(
            &text,
            is_lost.into(),
            if is_lost { "LOG-1" } else { "passed" },
        );
    }
}

#[test]
fn erasing_every_disk_after_a_confirmed_change_has_no_verdict_without_a_start() {
    let text = "controllers 1\nformat 1\nstart 1\nrun until stable\nadmin set-credential alice SCRAM-SHA-256\nstop 1\nwipe 1\n";
    assert_status(text, 2, "LOG-1/changed-files");
}

#[test]
fn the_verdict_does_not_depend_on_when_in_a_start_the_scenario_ends() {
    for seed in 0..scaled(2, 16, 100) {
        let mut rng = Rng::from_seed(seed);
        let environment = rng.pick(&["lan", "ideal"]).unwrap();
        // 4.x cannot replay the record of the first of these levels.
        let is_too_old = seed % 2 == 0;
        let level = if is_too_old { "3.3-IV2" } else { "3.3-IV3" };
        let (target, millis) = (rng.pick(&["4.0.2", "4.4.0"]).unwrap(), rng.below(5_000));
        let text = format!(
            "seed {seed}\nenvironment {environment}\ncontrollers 1\nformat 1 with 3.9.2 metadata-version {level}\nstart 1 on 3.9.2\n\
             run until stable\nadmin upgrade-feature metadata.version 3.9-IV0\nstop 1\nstart 1 on {target}\n"
        );
        let part = if is_too_old {
            "first-level-too-old"
        } else {
            "passed"
        };
        assert_status(&format!("{text}run {millis}ms\n"), is_too_old.into(), part);
        assert_status(
            &format!("{text}try pause 1\nrun {millis}ms\n"),
            2,
            "EXIT-1/unfinished-start",
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_slow_environment_hides_no_election_storm() {
    for seed in 0..by_tier(2, 5, overnight(10, 100)) {
        let mut rng = Rng::from_seed(seed);
        let millis = rng.range(11, 100);
        let (declaration, command) = match seed % 5 {
            0 => (
                format!("zone a 1\nzone b 2\nzone c 3\nlatency {}ms", millis - 1),
                String::new(),
            ),
            1 => (String::new(), format!("loss 0.{millis}%")),
            2 => (format!("environment lan link {millis}ms"), String::new()),
            3 => (format!("environment lan sync {millis}ms"), String::new()),
            _ => (String::new(), format!("disk 2 slow {}ms", millis / 4)),
        };
        let text = |setting| {
            format!(
                "seed {seed}\ncontrollers 1 2 3\n{declaration}\n{setting}\nformat all\nstart all\n{command}\nrun 40s\n"
            )
        };
        let storm = text("set controller.quorum.fetch.timeout.ms 200");
        // On a slow link, staggered fetches can keep the first leader in office.
        let is_calm = seed % 5 == 2
            && seed > 2
            && kraftsim::judge(&format!("{storm}expect elections at-most 4\n"))
                .is_ok_and(|run| run.passed());
        if !is_calm {
            assert_status(&storm, 1, "LIVE-6");
        }
        assert_status(&text(""), 0, "passed");
    }
}

#[test]
fn a_storm_that_a_bad_network_may_explain_is_a_warning() {
    let text = "controllers 1 2 3\nenvironment lan link 300ms\nset controller.quorum.fetch.timeout.ms 600\nformat all\nstart all\nrun 40s\n";
    assert_status(text, 0, "LIVE-6 cannot judge");
}

#[test]
fn the_levels_of_the_first_leader_count() {
    let text = "controllers 1 2 3\nformat 1 release-version 4.0\nformat 2 release-version 4.2\nformat 3 release-version 4.4\n\
        start all\nrun until stable\n";
    assert_status(text, 0, "the controllers were formatted differently");
}
