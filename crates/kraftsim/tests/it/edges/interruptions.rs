//! Tests that every kind of run can be interrupted, and that no command reports an interrupted run as passed.

use std::cell::Cell;

use determinism::unless_stopped;
use kraftsim::Release;
use kraftsim::property::{Checker, UpgradePath};
use search::explore::{BugOverrides, Exploration, Profile};

thread_local! {
    static POLLS: Cell<u64> = const { Cell::new(0) };
    static STOP_AT: Cell<u64> = const { Cell::new(0) };
}

/// Requests a stop after `STOP_AT` polls. Panics if the caller keeps polling, so that the test fails instead of hanging.
fn should_stop() -> bool {
    POLLS.set(POLLS.get() + 1);
    assert!(
        POLLS.get() < STOP_AT.get().saturating_add(5_000),
        "the run ignored the stop request"
    );
    POLLS.get() > STOP_AT.get()
}

/// Interrupts `run` at several points. `unless_stopped` must then discard the result.
fn assert_stoppable(name: &str, run: impl Fn() -> u64) {
    let stop_at = |poll| {
        POLLS.set(0);
        STOP_AT.set(poll);
    };
    stop_at(u64::MAX);
    unless_stopped(should_stop, &run).unwrap();
    let polls = POLLS.get();
    for poll in [0, 1, polls / 8, polls / 3, polls / 2] {
        stop_at(poll);
        assert_eq!(unless_stopped(should_stop, &run), None, "{name}, {poll}");
        assert_eq!(POLLS.get(), poll + 1, "{name}");
    }
}

#[test]
fn a_seed_of_every_profile_can_be_stopped() {
    for profile in Profile::all() {
        let exploration =
            Exploration::new(profile, &[Release::V4_4_0], BugOverrides::default()).unwrap();
        assert_stoppable(profile.name(), || exploration.run_seed(1).hash);
    }
}

#[test]
fn an_upgrade_can_be_stopped() {
    let path = UpgradePath::builder(Release::V4_3_1).roll(Release::V4_4_0);
    let (path, checker) = (path.build().unwrap(), Checker::accepting_known_hazards());
    assert_stoppable("upgrade", || checker.verdict(&path).unwrap().hash);
}

#[cfg(target_os = "linux")]
mod signals {
    use std::fs;
    use std::os::unix::process::ExitStatusExt as _;
    use std::process::{Command, ExitStatus, Stdio};

    use serde_json::Value;

    use super::super::Workdir;
    use super::Profile;

    /// Returns whether a process has installed a SIGTERM handler, and its user CPU time in clock ticks.
    fn process_state(pid: &str) -> (bool, u64) {
        let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap();
        let fields: Vec<&str> = stat.rsplit_once(") ").unwrap().1.split(' ').collect();
        // In proc(5), field 14 is `utime` and field 34 is `sigcatch`.
        let number = |field: usize| fields[field - 3].parse::<u64>().unwrap();
        (
            stat.contains("(kraftsim)") && number(34) & (1 << 14) != 0,
            number(14),
        )
    }

    /// Starts a command and sends it SIGTERM while it runs. With `wait_for_handler`, first waits until it handles that signal.
    fn run_and_terminate(dir: &Workdir, arguments: &str, wait_for_handler: bool) -> ExitStatus {
        // The CPU time limit kills a process that spins.
        let mut command = dir.command_with_setup("ulimit -t 30; exec >stdout", arguments);
        let mut child = command.stdin(Stdio::null()).spawn().unwrap();
        let (pid, mut start_ticks) = (child.id().to_string(), None);
        loop {
            assert_eq!(child.try_wait().unwrap(), None, "{arguments}");
            if let (has_handler, ticks) = process_state(&pid)
                && (has_handler || !wait_for_handler)
                && ticks >= *start_ticks.get_or_insert(ticks) + 10
            {
                break;
            }
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        assert!(Command::new("kill").arg(&pid).status().unwrap().success());
        child.wait().unwrap()
    }

    /// Interrupts a command, and returns its JSON output, or `Value::Null` if there is none.
    fn run_and_interrupt(dir: &Workdir, arguments: &str) -> Value {
        // A shard writes its result to a file instead of printing JSON.
        let is_shard = arguments.contains("--shard");
        let json_flag = if is_shard { "" } else { " --json" };
        let status = run_and_terminate(dir, &format!("{arguments} --jobs 1{json_flag}"), true);
        let stdout = dir.read("stdout");
        assert_eq!(status.code(), Some(130), "{arguments}: {stdout}");
        if stdout.is_empty() || is_shard {
            return Value::Null;
        }
        serde_json::from_str(&stdout).expect(arguments)
    }

    #[test]
    fn explore_exits_on_a_signal_with_every_profile() {
        let profiles =
            Profile::all().map(|profile| format!("--profile {} --kafka 4.4.0", profile.name()));
        for profile in profiles.chain(["--from 4.3.1".to_owned()]) {
            let explore = format!("explore {profile} --new-only --seeds 1..1000000");
            let summary = run_and_interrupt(&Workdir::new(), &explore);
            assert_eq!(summary["interrupted"], true, "{profile}: {summary}");
        }
    }

    #[test]
    fn tables_and_benchmarks_exit_on_a_signal() {
        let dir = Workdir::new();
        run_and_interrupt(
            &dir,
            "explore --table --profile quorum --seeds 1..1000000 --new-only",
        );
        run_and_interrupt(&dir, "matrix");
        // A benchmark has no partial result, so the signal terminates it immediately.
        let status = run_and_terminate(&dir, "bench idle3 --runs 1000000", false);
        assert_eq!(status.signal(), Some(15));
        assert_eq!(dir.read("stdout"), "");
    }

    #[test]
    fn an_interrupted_rehearsal_neither_passes_nor_fails_a_step() {
        let dir = Workdir::new();
        dir.format("", "");
        let rehearse = "rehearse -c server.properties --on 4.4.0 --seeds 10000 --jobs 1";
        // There is no report if the signal comes before the end of the first run.
        let mut reports = (0..20).map(|_| {
            let status = run_and_terminate(&dir, &format!("{rehearse} --junit"), true);
            assert_eq!(status.code(), Some(130));
            dir.read("stdout")
        });
        let report = reports.find(|report| !report.is_empty()).unwrap();
        assert!(report.contains("failures=\"0\" errors=\"1\""), "{report}");
    }

    #[test]
    fn an_html_report_shows_the_result_of_its_command() {
        let dir = Workdir::new();
        let start = "controllers 1 2 3\nformat all\nstart all\nrun until active within 10s\n";
        dir.write("a.scenario", start);
        dir.write("flaky.scenario", format!("{start}expect leader 1\n"));
        dir.run_ok("run a.scenario --bless");
        dir.run("run flaky.scenario --bless");
        let has_banner = |report_file: &str, class: &str| {
            dir.read(report_file)
                .contains(&format!("<section id=\"result\" class=\"{class}\""))
        };
        dir.run("run flaky.scenario --seeds 9 --report flaky.html");
        assert!(has_banner("flaky.html", "failed"));
        let expects_exit =
            "controllers 1\nstart-time 0s\nformat 1\nstart 1\nrun 30ms\nexpect no running 1\n";
        dir.write("alive.scenario", expects_exit);
        // These commands fail, although every run in their HTML reports passes.
        for (command, report_file) in [
            ("sweep alive.scenario --only crashes", "alive.html"),
            (
                "explore --from 4.3.1 --seeds 1 --with MUTANT-EPOCHS-NOT-NOTED --no-failures",
                "upgrade.html",
            ),
        ] {
            dir.expect(&format!("{command} --report {report_file}"), 1, &[]);
            assert!(has_banner(report_file, "failed"), "{command}");
        }
        for (command, report_file) in [
            ("run a.scenario --seeds 1000000", "run.html"),
            ("sweep a.scenario", "sweep.html"),
            (
                "explore --profile tiny --kafka 4.4.0 --seeds 1..1000000 --new-only",
                "explore.html",
            ),
        ] {
            run_and_interrupt(&dir, &format!("{command} --report {report_file}"));
            assert!(has_banner(report_file, "warning"), "{command}");
        }
    }

    #[test]
    fn interrupted_runs_resume_from_progress_files() {
        let dir = Workdir::new();
        let explore = "explore --profile tiny --kafka 4.4.0 --seeds 1..1000000 --new-only";
        for progress in [
            "--shard 1/1 --out shard.json",
            "--resume --coverage reached.tsv",
        ] {
            for _ in 0..2 {
                run_and_interrupt(&dir, &format!("{explore} {progress}"));
            }
        }
        assert!(dir.read("reached.tsv").contains("\taction\t"));
        assert!(dir.read_json("shard.json").is_object());
        assert!(!dir.run("merge shard.json").status.success());
    }

    #[test]
    fn an_interrupted_command_never_passes() {
        let dir = Workdir::new();
        let start = "controllers 1 2 3\nformat all\nstart all\nrun until active within 10s\n";
        dir.write("short.scenario", start);
        dir.run_ok("run short.scenario --bless");
        dir.write("long.scenario", format!("{start}run 15h\n"));
        for command in ["sweep", "shrink", "exhaust --crashes 1"] {
            let document = run_and_interrupt(&dir, &format!("{command} long.scenario"));
            assert!(document["passed"] == false && document["result"].is_null());
        }
        assert_eq!(
            run_and_interrupt(&dir, "sweep short.scenario")["interrupted"],
            true
        );
        run_and_interrupt(
            &dir,
            "exhaust short.scenario --crashes 3 --drops 3 --window 600ms",
        );
        let run = run_and_interrupt(&dir, "run short.scenario --seeds 1000000");
        assert_eq!(run["passed_count"], 0, "{run}");
        assert_eq!(run["scenarios"][0]["verdict"], "interrupted");
        dir.format("", "");
        for command in ["rehearse", "diagnose"] {
            run_and_interrupt(
                &dir,
                &format!("{command} -c server.properties --on 4.4.0 --seeds 10000"),
            );
        }
    }
}
