//! A line means what its writer meant, or is refused with the reason.

use determinism::Rng;
use kraftsim::Cluster;

use crate::common::unwrapped;
use crate::tier::{by_tier, scaled};
use crate::workdir::{PROPERTIES, Workdir, assert_contains, column};

const ONE: &str = "environment ideal;controllers 1;format all;start all;run until stable";
const THREE: &str = "environment ideal;controllers 1 2 3;format all;start all;run until stable";
const COMMANDS: [&str; 4] = ["run", "sweep", "exhaust", "shrink"];

pub(super) fn pick<T: Copy>(rng: &mut Rng, items: &[T]) -> T {
    *rng.pick(items).unwrap()
}

/// A scenario of the current or the previous version. Semicolons separate its lines.
pub(super) fn scenario(rng: &mut Rng, lines: &str) -> String {
    format!("version {};{lines};", rng.range(5, 7)).replace(';', "\n")
}

/// A folder with `a.path`, which creates this many controllers and then has these steps.
pub(super) fn with_path(voters: u8, steps: &str) -> Workdir {
    let dir = Workdir::new();
    let list: Vec<String> = (1..=voters).map(|id| format!("{id}@c{id}:9093")).collect();
    let mut configs = Vec::new();
    for id in 1..=voters {
        let text = (PROPERTIES.replace("1@localhost:9093", &list.join(",")))
            .replace("localhost", &format!("c{id}"))
            .replace("node.id=1", &format!("node.id={id}"));
        dir.write(&format!("{id}.properties"), text);
        configs.push(format!("config {id}.properties"));
    }
    let text = format!("version 2;new-cluster;{};{steps};", configs.join(";"));
    dir.write("a.path", text.replace(';', "\n"));
    dir
}

/// Asserts the status of a command, and that its output has this text, however it is wrapped.
#[track_caller]
pub(super) fn expect(dir: &Workdir, command: &str, status: i32, text: &str) -> String {
    let output = unwrapped(&dir.expect(command, status, &[]));
    assert_contains(&output, text);
    output
}

#[test]
fn a_word_that_looks_like_a_parameter_is_one_or_is_refused() {
    for seed in 0..scaled(6, 40, 400) {
        let rng = &mut Rng::from_seed(seed);
        let name = pick(rng, &["user", "the-name", "n_2"]);
        let word = pick(rng, &["$N", "${N}", "app-$N", "app$N", "${N}-x"]).replace('N', name);
        let line = pick(
            rng,
            &[
                "expect no scram-user W",
                "never scram-user W",
                "admin set-credential W SCRAM-SHA-256",
            ],
        );
        let (header, line, reason) = if rng.chance(1, 2) {
            (
                String::new(),
                line.replace('W', &word),
                format!("there is no parameter `{name}`"),
            )
        } else {
            let header = format!("parameter {name} alice;never topic ${name};");
            (
                header,
                line.replace('W', &format!("\"{word}\"")),
                format!("is not the parameter `{name}`"),
            )
        };
        let text = scenario(rng, &format!("{ONE};{header}{line}"));
        let command = format!("{} a.scenario", pick(rng, &COMMANDS));
        expect(&Workdir::with_scenario(&text), &command, 2, &reason);
        assert_contains(&kraftsim::judge(&text).unwrap_err().message, &reason);

        let dir = with_path(1, &format!("on 4.4.0;{header}{line}"));
        expect(&dir, "rehearse --path a.path", 2, &reason);
        dir.write("a.scenario", scenario(rng, &format!("{ONE};{header}")));
        expect(
            &dir,
            &format!("run a.scenario --insert '{line}'"),
            2,
            &reason,
        );
        if header.is_empty() {
            let mut cluster = Cluster::described("controllers 1").unwrap();
            assert_contains(&cluster.execute(&line).unwrap_err().message, &reason);
            let error =
                cluster.run_until(&format!("no scram-user {word}"), std::time::Duration::ZERO);
            assert_contains(&error.unwrap_err().message, &reason);
        }
    }
}

#[test]
fn a_dollar_that_is_surely_text_keeps_its_meaning_in_an_older_file() {
    for (version, line) in [
        (
            4,
            "admin set-credential $a SCRAM-SHA-256;expect scram-user $a",
        ),
        (5, "try set principal.builder.class a.Outer$Inner"),
        (5, "try set ssl.key.password $a"),
    ] {
        let text = format!("version {version};{ONE};{line};").replace(';', "\r\n");
        let dir = Workdir::with_scenario(&text);
        let hash = dir.run_result("a.scenario")["hash"].take();
        dir.run_ok("migrate a.scenario");
        dir.run_ok("run a.scenario");
        assert_eq!(dir.run_result("a.scenario")["hash"], hash, "{line}");
    }
}

#[test]
fn migration_keeps_the_line_endings() {
    let lines = "version 4;controllers 1;format all;start all;run until stable;admin set-credential a SCRAM-SHA-256;stop 1;\
                 format 1 again;start 1;run until stable;upgrade 1 to 4.0.2;run 5s;";
    let dir = Workdir::with_scenario(&lines.replace(';', "\r\n"));
    dir.run_ok("migrate a.scenario --expect-violations");
    let new = dir.read("a.scenario");
    assert!(
        new.contains("\naccept ") && new.contains("\nexpect violation "),
        "{new}"
    );
    assert_eq!(
        new.matches('\n').count(),
        new.matches("\r\n").count(),
        "{new}"
    );
}

#[test]
fn no_error_shows_a_part_of_a_secret() {
    for seed in 0..scaled(8, 60, 600) {
        let rng = &mut Rng::from_seed(seed);
        let value = pick(
            rng,
            &[
                "x$Hush42",
                "${Hush42}",
                "$Hush42.x",
                "x Hush42",
                "x$wait$Hush42",
            ],
        );
        let line = pick(
            rng,
            &[
                "set ssl.keystore.password V",
                "admin alter-config broker 1 set ssl.key.password V",
            ],
        );
        let lines = format!("parameter wait 1s;{};run $wait", line.replace('V', value));
        let text = scenario(rng, &format!("{ONE};{lines}"));
        let dir = with_path(1, &format!("on 4.4.0;{lines}"));
        dir.write("a.scenario", &text);
        let command = format!("{} a.scenario", pick(rng, &COMMANDS));
        let errors = [
            dir.expect(&command, 2, &[]),
            dir.expect("run a.scenario --vary wait=1s,2s", 2, &[]),
            dir.expect("rehearse --path a.path", 2, &[]),
            kraftsim::judge(&text).unwrap_err().to_string(),
            kraftsim::vary(&text, &["wait=2s"]).unwrap_err().to_string(),
        ];
        assert!(!errors.concat().contains("Hush42"), "{errors:?}");
    }
}

#[test]
fn a_declaration_without_effect_does_not_pass() {
    for seed in 0..scaled(1, 6, 60) {
        let rng = &mut Rng::from_seed(seed);
        let (time, [a, b]) = (rng.range(1, 50), pick(rng, &[["a", "b"], ["b", "a"]]));
        let zones = "zone a 1;zone b 2 3";
        for (header, end, status, reason) in [
            (
                String::new(),
                "start-time 90s;run 1s",
                1,
                "no process has started with this time",
            ),
            (
                format!("start-time {time}s;start-time 1s"),
                "",
                1,
                "no process has started with this time",
            ),
            (
                format!("{zones};latency a b {time}ms;latency {a} {b} 1ms"),
                "",
                2,
                "already sets this latency",
            ),
            (
                format!("{zones};latency {time}ms;latency 1ms"),
                "",
                2,
                "already sets this latency",
            ),
            (
                format!("{zones};latency {a} {b} {time}ms;latency 1ms"),
                "",
                2,
                "replaces the latencies",
            ),
            (
                format!("{zones};latency {time}ms;latency {a} {b} 1ms"),
                "",
                2,
                "replace this latency",
            ),
            (
                "release 3.9.2;release 4.3.1".to_owned(),
                "",
                2,
                "replaces `release 3.9.2`",
            ),
            ("small appends 0".to_owned(), "", 2, "at least one record"),
            (
                format!("zone a 1;zone b 2;latency {time}ms"),
                "",
                1,
                "no zone has node 3",
            ),
            (zones.to_owned(), "", 1, "zone a has no effect"),
            (
                "observers 4;observers 5".to_owned(),
                "format 4 5 no-initial-controllers;expect file 4:meta.properties",
                0,
                "passed",
            ),
        ] {
            let lines = format!(
                "environment ideal;controllers 1 2 3;{header};format 1 2 3;start 1 2 3;run until stable;{end}"
            );
            let dir = Workdir::with_scenario(&scenario(rng, &lines));
            expect(&dir, "run a.scenario --deny-warnings", status, reason);
        }
        let dir = with_path(1, &format!("on 4.4.0;roll;start-time {time}s;run 1s"));
        expect(
            &dir,
            "rehearse --path a.path",
            2,
            "no node starts with this time",
        );
    }
}

/// A fault that takes the node `N` out of its role, a line that is true only of that node, and the line that ends the fault.
const FAULTS: [[&str; 3]; 3] = [
    ["stop N", "expect no running N", "start N"],
    ["crash N", "expect no caught-up N", "start N"],
    ["lose-unsynced N", "expect no registered N", "start N"],
];

#[test]
fn a_follower_that_has_become_another_node_is_refused() {
    for seed in 0..scaled(4, 40, 400) {
        let rng = &mut Rng::from_seed(seed);
        let [fault, check, end] = pick(rng, &FAULTS);
        let later = pick(
            rng,
            &[
                check,
                end,
                "run until caught-up N within 1s",
                "never no running N",
                "isolate N",
            ],
        );
        let lines = format!("{fault};run {}ms;{later}", rng.range(1, 900)).replace('N', "follower");
        let advice = "write `let victim = follower`";
        expect(
            &with_path(3, &format!("on 4.4.0;{lines}")),
            "rehearse --path a.path --seeds 1",
            1,
            advice,
        );
        let lines = lines.replace(
            "start follower",
            pick(rng, &["try start follower", "when leader start follower"]),
        );
        let text = scenario(rng, &format!("{THREE};{lines}"));
        let command = format!("{} a.scenario", pick(rng, &COMMANDS[..3]));
        expect(&Workdir::with_scenario(&text), &command, 2, advice);
        assert_contains(&kraftsim::judge(&text).unwrap_err().to_string(), advice);
    }
    // Before 4.0, an isolated follower becomes a candidate, and the role moves during the wait.
    for line in [
        "run 5s;expect scram-user a on follower",
        "run until scram-user a on follower within 9s",
    ] {
        let lines = format!(
            "release 3.9.2;{THREE};isolate follower;admin set-credential a SCRAM-SHA-256;{line}"
        );
        let dir = Workdir::with_scenario(&scenario(&mut Rng::from_seed(1), &lines));
        expect(
            &dir,
            "run a.scenario",
            2,
            "`isolate follower` still affects",
        );
    }
}

#[test]
fn the_output_says_that_another_role_has_moved() {
    let rng = &mut Rng::from_seed(1);
    for role in ["leader", "active", "followers"] {
        let lines = format!("{THREE};crash {role};run 5s;start {role}");
        let dir = Workdir::with_scenario(&scenario(rng, &lines));
        let output = expect(
            &dir,
            "run a.scenario",
            1,
            &format!("`crash {role}` still affects"),
        );
        assert_contains(&output, "mean node");
    }
    let lines =
        format!("{THREE};crash follower;start all;run until stable;crash follower;crash leader");
    let output = Workdir::with_scenario(&scenario(rng, &lines)).stdout_ok("run a.scenario");
    assert!(!output.contains("still affects"), "{output}");
}

#[test]
fn a_name_means_what_the_id_of_its_node_means() {
    for seed in 0..scaled(2, 20, 200) {
        let rng = &mut Rng::from_seed(seed);
        let leader = rng.range(1, 4);
        let (role, id) = pick(
            rng,
            &[
                ("leader", leader),
                ("follower", if leader == 1 { 2 } else { 1 }),
            ],
        );
        let [fault, _, end] = pick(rng, &FAULTS);
        let lines = format!(
            "{fault};run 5s;expect down N and voter N and no leads N epoch 99 and file N:meta.properties;back-up N as b;wipe N;\
             restore b to N;set N metadata.max.idle.interval.ms 900;when down N {end};run until caught-up N within 30s;\
             cut leader N;run 1s;repair leader N;restart N;run until stable;log N"
        );
        let results = ["victim".to_owned(), id.to_string()].map(|node| {
            let start =
                format!("{THREE};make-leader {leader};run until stable;let victim = {role}");
            let text = scenario(rng, &format!("{start};{}", lines.replace('N', &node)));
            let dir = Workdir::with_scenario(&text);
            dir.run_ok("run a.scenario");
            dir.run_result("a.scenario")["hash"].take()
        });
        assert!(
            results[0].is_string() && results[0] == results[1],
            "{lines}"
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_name_works_in_every_command() {
    let steps = "let victim = follower;crash victim;run 1s;expect down victim;start victim;run until caught-up victim within 30s";
    let dir = with_path(3, &format!("on 4.4.0;{steps}"));
    dir.run_ok("rehearse --path a.path --seeds 1 --write out");
    dir.run_ok("run out");
    let text = scenario(&mut Rng::from_seed(1), &format!("{THREE};{steps}"));
    dir.write("a.scenario", &text);
    dir.run_ok(
        "run a.scenario --seeds 2 --observe 'running victim' --insert 'expect voter victim'",
    );
    let mut cluster = Cluster::described("environment ideal\ncontrollers 1 2 3").unwrap();
    for line in THREE.split(';').skip(2).chain(steps.split(';')) {
        cluster.execute(line).unwrap();
    }
    assert!(kraftsim::judge(cluster.scenario()).unwrap().passed());

    let lines = "let victim = leader;stop victim;start victim on 4.0.2;run 5s";
    dir.write(
        "a.scenario",
        format!("version 6;{ONE};{lines};").replace(';', "\n"),
    );
    dir.expect("shrink a.scenario", 0, &["4.0.2"]);
    let lines = "let victim = leader;restart victim;run until stable;expect running victim";
    dir.write(
        "a.scenario",
        format!("version 6;{ONE};{lines};").replace(';', "\n"),
    );
    dir.run_ok("sweep a.scenario --from-line 9 --only crashes --accept all");
    dir.run_ok("exhaust a.scenario --from-line 7 --drops 0 --accept all");
    for line in [
        "let all = 1",
        "let heal = 1",
        "let a = followers",
        "crash a;let a = 1",
    ] {
        dir.write(
            "a.scenario",
            format!("version 6;{ONE};{line};").replace(';', "\n"),
        );
        assert_eq!(dir.status("run a.scenario"), 2, "{line}");
    }
}

/// The lines of each fault that has a size, with no size and with a harmless one.
const SIZED: [[&str; 3]; 9] = [
    ["loss $size;run 2s;heal", "0%", "1%"],
    ["pause leader for $size;run 1s", "0s", "100ms"],
    ["pause leader loader for $size;run 1s", "0s", "100ms"],
    ["disk all slow $size;run 2s;disk all works", "0s", "1ms"],
    ["delay 1 to all by $size;run 2s;repair 1 all", "0s", "10ms"],
    ["delay fetch-request by $size;run 2s", "0s", "10ms"],
    ["drop fetch-request next $size;run 1s", "0", "1"],
    ["clock 1 gains $size;run 1s;clock 1 steady", "0s", "1ms"],
    ["isolate leader;run $size;heal", "0s", "1s"],
];

#[test]
#[cfg(feature = "full-tests")]
fn a_varied_fault_of_size_zero_is_the_control() {
    let (rng, mut faults) = (&mut Rng::from_seed(1), SIZED);
    rng.shuffle(&mut faults);
    for (index, [lines, zero, size]) in faults.into_iter().enumerate() {
        let text = scenario(rng, &format!("parameter size {size};{THREE};{lines}"));
        let (dir, axis) = (Workdir::with_scenario(&text), format!("size={zero},{size}"));
        let table = dir.json(&format!("run a.scenario --vary {axis}"))["combinations"].take();
        assert_eq!(
            column(&table, "/result"),
            serde_json::json!(["passed", "passed"]),
            "{lines}"
        );
        if index >= by_tier(2, 9, 9) {
            continue;
        }
        dir.run_ok(
            table[0]["again"]
                .as_str()
                .unwrap()
                .strip_prefix("kraftsim ")
                .unwrap(),
        );
        assert!(kraftsim::vary(&text, &[&axis]).unwrap().passed(), "{lines}");
        expect(
            &dir,
            &format!("run a.scenario --vary size={zero}"),
            1,
            "has no effect",
        );
    }
    let lines = "parameter size 0s;pause leader for $size;run 1s";
    let dir = with_path(1, &format!("on 4.4.0;{lines}"));
    dir.run_ok("rehearse --path a.path --seeds 1 --vary size=0s,10ms");
    dir.write("a.scenario", scenario(rng, &format!("{ONE};{lines}")));
    dir.run_ok("sweep a.scenario --from-line 9 --only crashes --accept all --vary size=0s,10ms");
    dir.write(
        "a.scenario",
        scenario(rng, &format!("{THREE};parameter size 1%;loss $size;run 1s")),
    );
    let table = dir.json("run a.scenario --vary size=0%..1%:0.5%")["combinations"].take();
    assert_eq!(
        column(&table, "/values/size"),
        serde_json::json!(["0%", "0.5%", "1%"])
    );
}
