//! The program in a terminal, without one, and after Ctrl-C.
#![cfg(feature = "cli")]

use std::process::{Command, Stdio};

/// `kraftsim step` must not write control codes into a file, and must not wait for keys that cannot come.
#[test]
fn without_a_terminal_it_says_what_to_use_instead() {
    let output = Command::new(env!("CARGO_BIN_EXE_kraftsim"))
        .args([
            "step",
            "../../simulations/tours/01-first-activation.scenario",
        ])
        .stdin(Stdio::null())
        .output()
        .expect("the program runs");
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{stderr}");
    assert!(output.stdout.is_empty());
    assert!(
        stderr.starts_with("error: `kraftsim step` needs a terminal"),
        "{stderr}"
    );
    assert!(stderr.contains("kraftsim run"), "{stderr}");
}

#[cfg(target_os = "linux")]
fn in_a_terminal(key: &[u8]) -> (Option<i32>, String) {
    let arguments = "step simulations/tours/01-first-activation.scenario";
    typed_into(arguments, |seen| seen.contains("? keys"), key)
}

/// Runs the program in a terminal, sends a key once the screen is drawn, and returns the exit status and the output.
#[cfg(target_os = "linux")]
fn typed_into(arguments: &str, is_ready: fn(&str) -> bool, key: &[u8]) -> (Option<i32>, String) {
    use std::io::{Read as _, Write as _};
    let program = env!("CARGO_BIN_EXE_kraftsim");
    let line = format!("stty rows 24 cols 80; exec {program} {arguments}");
    // A deadlock must fail the test, and not block all others.
    let mut script = Command::new("timeout")
        .args([
            "--signal=KILL",
            "300",
            "script",
            "--quiet",
            "--return",
            "--command",
            &line,
            "/dev/null",
        ])
        .env("TERM", "xterm")
        // The sample cluster names its directories from the root of the repository.
        .current_dir("../..")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("`script` of util-linux is installed");
    let mut keys = script.stdin.take().expect("it is piped");
    let mut screen = script.stdout.take().expect("it is piped");
    let (mut seen, mut part) = (String::new(), [0; 4096]);
    let mut is_sent = false;
    while let Ok(length @ 1..) = screen.read(&mut part) {
        seen.push_str(&String::from_utf8_lossy(&part[..length]));
        if !is_sent && is_ready(&seen) {
            keys.write_all(key).expect("it reads keys");
            is_sent = true;
        }
    }
    let status = script.wait().expect("it ends");
    (status.code(), seen)
}

#[test]
#[cfg(target_os = "linux")]
fn the_terminal_is_as_before_at_the_end() {
    for (key, code) in [(&b"q"[..], 0), (b"\x03", 130)] {
        let (status, seen) = in_a_terminal(key);
        let leaves = seen
            .rfind("\u{1b}[?1049l")
            .expect("it leaves the second screen");
        assert!(leaves > seen.find("\u{1b}[?1049h").expect("it uses a second screen"));
        assert!(
            seen.rfind("\u{1b}[?25h") > seen.rfind("\u{1b}[?25l"),
            "the cursor is visible"
        );
        assert_eq!(status, Some(code));
    }
}

/// When the window of the terminal is closed, the program must exit, and not read the end of its input forever.
#[test]
#[cfg(target_os = "linux")]
fn step_exits_when_its_terminal_closes() {
    use std::io::Read as _;
    use std::path::Path;
    use std::time::{Duration, Instant};
    let program = env!("CARGO_BIN_EXE_kraftsim");
    let file = "../../simulations/tours/01-first-activation.scenario";
    let line = format!("stty rows 24 cols 80; echo \"[$$]\"; exec {program} step {file}");
    let mut script = Command::new("script")
        .args(["--quiet", "--command", &line, "/dev/null"])
        .env("TERM", "xterm")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("`script` of util-linux is installed");
    let mut screen = script.stdout.take().expect("it is piped");
    let (mut seen, mut part) = (String::new(), [0; 4096]);
    while !seen.contains("? keys") {
        let length = screen.read(&mut part).expect("it can be read");
        assert!(length > 0, "{seen}");
        seen.push_str(&String::from_utf8_lossy(&part[..length]));
    }
    let process = seen
        .split(['[', ']'])
        .nth(1)
        .expect("the shell says its id");
    let process = Path::new("/proc").join(process);
    assert!(process.exists(), "{}", process.display());
    script.kill().expect("it runs");
    script.wait().expect("it ends");
    let closed = Instant::now();
    while process.exists() {
        assert!(closed.elapsed() < Duration::from_secs(30), "it still runs");
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// The counts are written every few seconds, and the next run resumes from them.
#[test]
fn a_run_that_is_killed_loses_only_its_last_seconds() {
    let work = tempfile::tempdir().expect("a temporary folder");
    let explore = |seeds: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kraftsim"));
        let tiny = [
            "explore",
            "--profile",
            "tiny",
            "--kafka",
            "4.4.0",
            "--resume",
        ];
        let counts = ["--coverage", "reached.tsv", "--seeds", seeds];
        command.args(tiny).args(counts).current_dir(work.path());
        command
    };
    let mut running = explore("1..1000000000000").spawn().expect("it runs");
    let finished_seeds = || {
        let text = std::fs::read_to_string(work.path().join("reached.tsv")).unwrap_or_default();
        let mut lines = text.lines();
        let line = lines.find_map(|line| line.strip_suffix("\taction\theal"));
        line.and_then(|seeds| seeds.parse::<u64>().ok())
            .unwrap_or_default()
    };
    let began = std::time::Instant::now();
    while finished_seeds() == 0 {
        assert!(began.elapsed().as_secs() < 120, "nothing is counted");
        std::thread::sleep(std::time::Duration::from_millis(50));
    }
    running.kill().expect("it runs");
    running.wait().expect("it ends");
    let ran = finished_seeds();
    let seeds = format!("1..{}", ran + 3);
    let output = explore(&seeds).output().expect("it runs");
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(
        printed.contains("tiny, 4.4.0: 2 seeds: "),
        "{ran}: {printed}"
    );
    assert_eq!(finished_seeds(), ran + 2);
}

/// Ctrl-C ends the runs, which would take minutes.
#[test]
fn ctrl_c_ends_runs_in_the_middle() {
    let work = tempfile::tempdir().expect("a temporary folder");
    let scenario = work.path().join("long.scenario");
    let text = "controllers 1 2 3\nformat all\nstart all\nrun 15h\nexpect active\n";
    std::fs::write(&scenario, text).expect("a temporary folder can be written");
    for command in ["sweep", "shrink"] {
        let mut running = Command::new(env!("CARGO_BIN_EXE_kraftsim"))
            .arg(command)
            .arg(&scenario)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("the program runs");
        std::thread::sleep(std::time::Duration::from_secs(1));
        let pid = running.id().to_string();
        let killed = Command::new("kill").args(["-INT", &pid]).status();
        assert!(
            killed.expect("`kill` is installed").success(),
            "{command} still runs"
        );
        let began = std::time::Instant::now();
        let status = running.wait().expect("it ends");
        assert_eq!(status.code(), Some(130), "{command}");
        assert!(began.elapsed().as_secs() < 20, "{command}");
    }
}

/// `timeout` sends its signal twice: to the process, and to the process group.
#[test]
#[cfg(target_os = "linux")]
fn explore_prints_its_summary_under_timeout() {
    for profile in ["chaos3", "upgrade"] {
        let work = tempfile::tempdir().expect("a temporary folder");
        let output = Command::new("timeout")
            .args([
                "2",
                env!("CARGO_BIN_EXE_kraftsim"),
                "explore",
                "--kafka",
                "4.3.1",
            ])
            .args(["--seeds", "1..100000", "--json", "--profile", profile])
            .current_dir(&work)
            .output()
            .expect("`timeout` is installed");
        let summary: serde_json::Value = serde_json::from_slice(&output.stdout).expect(profile);
        assert_eq!(summary["interrupted"], true, "{summary}");
    }
}

/// The bar shows finished runs. After Ctrl-C they are reported, but never as a pass.
#[test]
#[cfg(target_os = "linux")]
fn an_interrupted_rehearsal_prints_a_partial_result() {
    let arguments = "rehearse --path simulations/upgrades/restart.path --seeds 10000 --jobs 1";
    let has_finished_runs = |seen: &str| {
        seen.matches(" of 10000 runs").count()
            > seen.matches(" 0 of 10000 runs").count() + seen.matches(" 1 of 10000 runs").count()
    };
    let (status, seen) = typed_into(arguments, has_finished_runs, b"\x03");
    assert_eq!(status, Some(130), "{seen}");
    assert!(
        seen.contains("interrupted after") && seen.contains("start on 3.9.2"),
        "{seen}"
    );
    assert!(!seen.contains("nothing is lost"), "{seen}");
}
