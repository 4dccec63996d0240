//! Accepting one thing hides no other.

use determinism::Rng;
use kraftsim::judge::RunResult;
use kraftsim::{Cluster, Error};

use crate::tier::scaled;
use crate::workdir::{Workdir, assert_contains, repo_file, strings_at};

const HEADER: &str = "controllers 1 2 3\nbrokers 11\n";
const START: &str = "format all\nstart all\nrun until stable\n";
/// Both bugs violate SNAP-3 with the same symptom.
const BUGS: [&str; 2] = ["CONFIG-OF-A-DELETED-TOPIC", "LOST-SCRAM-USERS"];

/// The commands with which a restarted node hits a bug, and the names of the records that it then has wrong.
fn episode(bug: &str, node: u64, rng: &mut Rng) -> (String, Vec<String>) {
    let mut name = || format!("n{}", rng.range(100, 1_000_000));
    let names = vec![name(), name(), name()];
    let mut lines = Vec::new();
    for name in &names {
        if bug == BUGS[0] {
            lines.push(format!(
                "create-topic {name} partitions 1 config retention.ms 1000"
            ));
            lines.push(format!("delete-topic {name}"));
            lines.push(format!("create-topic {name} partitions 1"));
        } else {
            lines.push(format!("set-credential {name} SCRAM-SHA-256"));
        }
    }
    // Kafka loses the users that follow the deleted one in a hash map, and this name comes first there.
    if bug == BUGS[1] {
        lines.insert(0, "set-credential p SCRAM-SHA-256".to_owned());
        lines.push("delete-credential p SCRAM-SHA-256".to_owned());
    }
    let requests = lines.join("\nadmin ");
    (
        format!("admin {requests}\nrestart {node}\nrun until stable\n"),
        names,
    )
}

/// Two bugs one after the other, on the same node or on two.
struct Case {
    seed: u64,
    bugs: [&'static str; 2],
    episodes: [String; 2],
    /// The records that the second bug makes wrong.
    names: Vec<String>,
}

impl Case {
    fn new(seed: u64, is_same_bug: bool) -> Self {
        let mut rng = Rng::from_seed(seed);
        let first = seed as usize % 2;
        let bugs = [
            BUGS[first],
            BUGS[if is_same_bug { first } else { 1 - first }],
        ];
        let [(first, _), (second, names)] = bugs.map(|bug| episode(bug, rng.range(1, 3), &mut rng));
        let episodes = [first, second];
        Case {
            seed,
            bugs,
            episodes,
            names,
        }
    }

    /// The scenario with a declaration, a line between the two bugs, and one after them.
    fn text(&self, [top, between, end]: [&str; 3]) -> String {
        let (seed, [first, second]) = (self.seed, &self.episodes);
        format!("seed {seed}\n{top}\n{HEADER}{START}{first}{between}\n{second}{end}\n")
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_second_bug_with_the_same_symptom_is_named_however_the_first_is_excused() {
    for seed in 0..scaled(1, 4, 40) {
        let case = Case::new(seed, false);
        let [first, second] = case.bugs;
        let (accept, expect) = (format!("accept {first}"), "expect violation SNAP-3");
        for (lines, option) in [
            (["", "", ""], format!("--{accept}")),
            ([&*accept, "", ""], String::new()),
            (["", expect, ""], String::new()),
            (["", "", expect], String::new()),
        ] {
            let text = case.text(lines);
            let dir = Workdir::with_scenario(&text);
            let output = dir.expect(&format!("run a.scenario --verbose {option}"), 1, &[second]);
            for name in &case.names {
                assert_contains(&output, name);
            }
            if option.is_empty() {
                let judgement = kraftsim::judge(&text).unwrap();
                assert!(
                    !judgement.passed() && judgement.causes().contains(second),
                    "{text}{judgement}"
                );
            }
        }
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn searches_and_clusters_name_the_second_bug_too() {
    for seed in 0..scaled(0, 2, 10) {
        let case = Case::new(seed, false);
        let [first, second] = case.bugs;
        let text = case.text(["", "", "run 10ms"]);
        let dir = Workdir::with_scenario(&text);
        let last = text.lines().count();
        for command in [
            "run a.scenario --seeds 2".to_owned(),
            format!("sweep a.scenario --from-line {} --only crashes", last - 1),
            format!("exhaust a.scenario --from-line {last}"),
        ] {
            dir.expect(
                &format!("{command} --jobs 1 --accept {first}"),
                1,
                &[second],
            );
        }
        dir.expect(
            &format!("shrink a.scenario --effort 1 --accept {first}"),
            0,
            &[second],
        );
        let mut cluster =
            Cluster::described(&format!("seed {seed}\naccept {first}\n{HEADER}")).unwrap();
        cluster
            .execute(&format!("{START}{}", case.episodes[0]))
            .unwrap();
        assert_eq!(cluster.check(), Ok(()));
        cluster.execute(&case.episodes[1]).unwrap();
        assert!(matches!(cluster.check(), Err(Error::Violated(_))));
    }
}

#[test]
fn each_cause_needs_one_line_and_no_more() {
    for seed in 0..scaled(1, 4, 40) {
        let expect = "expect violation SNAP-3";
        for text in [
            Case::new(seed, true).text(["", expect, ""]),
            Case::new(seed, false).text(["", expect, expect]),
        ] {
            let judgement = kraftsim::judge(&text).unwrap();
            assert_eq!(
                judgement.result(),
                RunResult::AsExpected,
                "{text}{judgement}"
            );
        }
        let dir = Workdir::with_scenario(&Case::new(seed, false).text(["", "", ""]));
        let result = dir.run_result(&format!("a.scenario --accept {}", BUGS.join(",")));
        assert_eq!(strings_at(&result["known_bugs_hit"], "name"), BUGS);
        assert_eq!(result["passed"], true);
    }
}

#[test]
fn a_line_that_names_a_bug_is_not_met_by_an_accepted_one() {
    let text = repo_file("simulations/museum/PARTIAL-BOOTSTRAP.scenario");
    let text = text.replace("expect violation BOOT-1", "expect violation KAFKA-20839");
    let command = "run a.scenario --accept PARTIAL-BOOTSTRAP";
    let message = "Expected a violation by KAFKA-20839";
    Workdir::with_scenario(&text).expect(command, 1, &[message]);
}

#[test]
fn every_lost_bootstrap_user_is_named() {
    for seed in 0..scaled(1, 6, 40) {
        let mut rng = Rng::from_seed(seed);
        let users: Vec<_> = (0..rng.range(2, 6))
            .map(|_| format!("u{}", rng.next_u64()))
            .collect();
        let options = users.join(" scram ");
        let text = format!(
            "controllers 1 2 3\nformat 1 2\nformat 3 scram {options}\nstart 1 2\nrun until ready within 1min\n"
        );
        let judgement = kraftsim::judge(&text).unwrap();
        let message = judgement.first_failure().unwrap().violation.message();
        assert!(users.iter().all(|user| message.contains(user)), "{message}");
    }
}

#[test]
#[should_panic(expected = "SNAP-3 violated")]
fn a_cluster_whose_violation_was_never_read_fails_its_test() {
    let mut cluster = Cluster::described(HEADER).unwrap();
    let (commands, _) = episode(BUGS[1], 2, &mut Rng::from_seed(1));
    cluster.execute(&format!("{START}{commands}")).unwrap();
}

/// The leader counts three voters because of the bug, so the search stops it. The two real voters then have no majority.
#[test]
#[cfg(feature = "full-tests")]
fn a_wait_that_only_follows_from_a_known_bug_is_named_after_it() {
    let text = repo_file("tests/inputs/saved-seeds/stop-of-a-needed-voter.scenario");
    let command = "run a.scenario --accept VOTERS-AFTER-TRUNCATION";
    Workdir::with_scenario(&text).expect(command, 0, &[]);
    // No cluster could fulfil this wait, with or without the bug.
    let text = text.replace("s stop 1\n", "s crash all\n");
    Workdir::with_scenario(&text).expect(command, 1, &["LIVE-4"]);
}
