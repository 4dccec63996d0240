//! Every kind of run ends when it is stopped, and no command reports it as passed.

use std::cell::Cell;

use determinism::unless_stopped;
use kraftsim::Release;
use kraftsim::upgrade::{Path, Scope, run};
use simulator::explore::{BugOverrides, Exploration, Profile};
use simulator::run::until_stopped;

thread_local! {
    static POLLS: Cell<u64> = const { Cell::new(0) };
    static STOP_AT: Cell<u64> = const { Cell::new(0) };
}

/// Requests a stop after a given number of polls. A loop that outlives its run fails here, instead of blocking the tests.
fn should_stop() -> bool {
    POLLS.set(POLLS.get() + 1);
    assert!(
        POLLS.get() < STOP_AT.get().saturating_add(5_000),
        "the run goes on"
    );
    POLLS.get() > STOP_AT.get()
}

/// Stops a run at several points, with `unless_stopped` and `until_stopped`. `hash` runs it, and returns the hash of its events.
fn assert_stoppable(name: &str, hash: impl Fn() -> u64) {
    let stop_at = |poll| {
        POLLS.set(0);
        STOP_AT.set(poll);
    };
    stop_at(u64::MAX);
    let full_hash = unless_stopped(should_stop, &hash).unwrap();
    let polls = POLLS.get();
    for poll in [0, 1, polls / 8, polls / 3, polls / 2] {
        stop_at(poll);
        assert_eq!(unless_stopped(should_stop, &hash), None, "{name}, {poll}");
        assert_eq!(POLLS.get(), poll + 1, "{name}");
        stop_at(poll);
        assert_ne!(
            until_stopped(should_stop, &hash),
            full_hash,
            "{name}, {poll}"
        );
    }
}

#[test]
fn a_seed_of_every_profile_can_be_stopped() {
    for profile in Profile::all() {
        let exploration =
            Exploration::new(profile, &[Release::V4_4_0], BugOverrides::default()).unwrap();
        assert_stoppable(profile.name(), || exploration.seed(1).hash);
    }
}

#[test]
fn an_upgrade_can_be_stopped() {
    let path = Path::generate(2, Scope::Supported);
    assert_stoppable("upgrade", || run(&path, 7).rehearsal.hash);
}

#[cfg(target_os = "linux")]
mod signals {
    use std::fs;
    use std::os::unix::process::ExitStatusExt as _;
    use std::process::{Command, ExitStatus, Stdio};

    use serde_json::Value;

    use super::super::Work;
    use super::Profile;

    /// Whether a process handles SIGTERM, and for how many clock ticks it has computed.
    fn state(pid: &str) -> (bool, u64) {
        let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap();
        let fields: Vec<&str> = stat.rsplit_once(") ").unwrap().1.split(' ').collect();
        // In proc(5), field 14 is `utime` and field 34 is `sigcatch`.
        let number = |field: usize| fields[field - 3].parse::<u64>().unwrap();
        (
            stat.contains("(kraftsim)") && number(34) & (1 << 14) != 0,
            number(14),
        )
    }

    /// Sends SIGTERM in the middle of a command, once it handles the signal if `is_handled`.
    fn terminated(work: &Work, arguments: &str, is_handled: bool) -> ExitStatus {
        // The limit of CPU time ends a process that spins.
        let mut command = work.command_after("ulimit -t 30; exec >stdout", arguments);
        let mut child = command.stdin(Stdio::null()).spawn().unwrap();
        let (pid, mut start_ticks) = (child.id().to_string(), None);
        loop {
            assert_eq!(child.try_wait().unwrap(), None, "{arguments}");
            if let (handles, ticks) = state(&pid)
                && (handles || !is_handled)
                && ticks >= *start_ticks.get_or_insert(ticks) + 10
            {
                break;
            }
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        assert!(Command::new("kill").arg(&pid).status().unwrap().success());
        child.wait().unwrap()
    }

    /// Interrupts a command, and returns its JSON, if it prints any.
    fn interrupted(work: &Work, arguments: &str) -> Value {
        // The result of a shard is its file.
        let json = if arguments.contains("--shard") {
            ""
        } else {
            " --json"
        };
        let status = terminated(work, &format!("{arguments} --jobs 1{json}"), true);
        let printed = work.read("stdout");
        assert_eq!(status.code(), Some(130), "{arguments}: {printed}");
        if printed.is_empty() || json.is_empty() {
            return Value::Null;
        }
        serde_json::from_str(&printed).expect(arguments)
    }

    #[test]
    fn explore_exits_on_a_signal_with_every_profile() {
        for profile in Profile::ALL
            .map(Profile::name)
            .into_iter()
            .chain(["upgrade"])
        {
            let explore = format!("explore --profile {profile} --kafka 4.4.0 --seeds 1..1000000");
            let new_only = if profile == "upgrade" {
                ""
            } else {
                " --new-only"
            };
            let summary = interrupted(&Work::new(), &(explore + new_only));
            assert_eq!(summary["interrupted"], true, "{profile}: {summary}");
        }
    }

    #[test]
    fn tables_and_benchmarks_end() {
        let work = Work::new();
        interrupted(
            &work,
            "explore --table --profile quorum --seeds 1..1000000 --new-only",
        );
        // These have no partial result, so the signal ends them at once.
        for command in ["matrix --jobs 1", "bench idle3 --runs 1000000"] {
            assert_eq!(terminated(&work, command, false).signal(), Some(15));
            assert_eq!(work.read("stdout"), "");
        }
    }

    #[test]
    fn an_interrupted_rehearsal_neither_passes_nor_fails_a_step() {
        let work = Work::new();
        work.format("", "");
        let rehearse = "rehearse -c server.properties --on 4.4.0 --seeds 10000 --jobs 1";
        // There is no report if the signal comes before the end of the first run.
        let reports = (0..20).map(|_| {
            let status = terminated(&work, &format!("{rehearse} --junit"), true);
            assert_eq!(status.code(), Some(130));
            work.read("stdout")
        });
        let report = { reports }.find(|report| !report.is_empty()).unwrap();
        assert!(report.contains("failures=\"0\" errors=\"1\""), "{report}");
    }

    #[test]
    fn a_page_has_the_result_of_its_command() {
        let work = Work::new();
        let start = "controllers 1 2 3\nformat all\nstart all\nrun until active within 10s\n";
        work.write("a.scenario", start);
        work.write("luck.scenario", &format!("{start}expect leader 1\n"));
        work.succeeds("run a.scenario --bless");
        work.run("run luck.scenario --bless");
        let has_result = |page: &str, class: &str| {
            work.read(page)
                .contains(&format!("<section id=\"result\" class=\"{class}\""))
        };
        work.run("run luck.scenario --seeds 9 --report luck.html");
        assert!(has_result("luck.html", "failed"));
        let alive = "controllers 1\nformat 1\nstart 1\nrun 30ms\nexpect no running 1\n";
        work.write("alive.scenario", alive);
        // No run on these pages fails.
        for (command, page) in [
            ("sweep alive.scenario --only crashes", "alive.html"),
            (
                "explore --profile upgrade --seeds 1 --with MUTANT-EPOCHS-NOT-NOTED --no-failures",
                "upgrade.html",
            ),
        ] {
            let output = work.run(&format!("{command} --report {page}"));
            assert_eq!(output.status.code(), Some(1), "{command}");
            assert!(has_result(page, "failed"), "{command}");
        }
        for (command, page) in [
            ("run a.scenario --seeds 1000000", "run.html"),
            ("sweep a.scenario", "sweep.html"),
            (
                "explore --profile tiny --kafka 4.4.0 --seeds 1..1000000 --new-only",
                "explore.html",
            ),
        ] {
            interrupted(&work, &format!("{command} --report {page}"));
            assert!(has_result(page, "warning"), "{command}");
        }
    }

    #[test]
    fn progress_files_are_continued() {
        let work = Work::new();
        let explore = "explore --profile tiny --kafka 4.4.0 --seeds 1..1000000 --new-only";
        for progress in [
            "--shard 1/1 --out shard.json",
            "--resume --coverage reached.tsv",
        ] {
            for _ in 0..2 {
                interrupted(&work, &format!("{explore} {progress}"));
            }
        }
        assert!(work.read("reached.tsv").contains("\taction\t"));
        assert!(serde_json::from_str::<Value>(&work.read("shard.json")).is_ok());
        assert!(!work.run("merge shard.json").status.success());
    }

    #[test]
    fn no_long_command_passes() {
        let work = Work::new();
        let start = "controllers 1 2 3\nformat all\nstart all\nrun until active within 10s\n";
        work.write("short.scenario", start);
        work.succeeds("run short.scenario --bless");
        work.write("long.scenario", &format!("{start}run 15h\n"));
        for command in ["sweep", "shrink", "exhaust --crashes 1"] {
            assert_eq!(
                interrupted(&work, &format!("{command} long.scenario")),
                Value::Null
            );
        }
        assert_eq!(
            interrupted(&work, "sweep short.scenario")["interrupted"],
            true
        );
        interrupted(
            &work,
            "exhaust short.scenario --crashes 3 --drops 3 --window 600ms",
        );
        let run = interrupted(&work, "run short.scenario --seeds 1000000");
        assert_eq!(run["held"], 0, "{run}");
        assert_eq!(run["scenarios"][0]["verdict"], "interrupted");
        work.format("", "");
        for command in ["rehearse", "diagnose"] {
            interrupted(
                &work,
                &format!("{command} -c server.properties --on 4.4.0 --seeds 10000"),
            );
        }
    }
}
