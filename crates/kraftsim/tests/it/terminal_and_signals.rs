//! Tests the binary with and without a terminal, and its handling of Ctrl-C and other signals.
#![cfg(feature = "cli")]

#[cfg(target_os = "linux")]
use std::io::{Read as _, Write as _};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use crate::workdir::{PROGRAM, Workdir, assert_contains};

const SCENARIO: &str = "simulations/tours/01-first-activation.scenario";

/// Without a terminal, the interactive `kraftsim step` must neither print control codes nor wait for key presses.
#[test]
fn step_without_a_terminal_suggests_run() {
    let (dir, line) = (Workdir::with_examples(), format!("step {SCENARIO}"));
    let parts = ["error: `kraftsim step` needs a terminal", "kraftsim run"];
    dir.expect_error(&line, &parts);
    assert_eq!(dir.stdout(&line), "");
}

/// Runs a shell command in a terminal of `script`, from the repository root, to which the sample cluster's paths are relative.
#[cfg(target_os = "linux")]
fn open_terminal(script: &mut Command, line: &str) -> Child {
    let line = format!("stty rows 24 cols 80; {line}");
    script
        .args(["--quiet", "--return", "--command", &line, "/dev/null"])
        .env("TERM", "xterm")
        .current_dir("../..")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("`script` of util-linux is installed")
}

/// Reads from a terminal until `is_ready` accepts the output so far, or the terminal closes.
#[cfg(target_os = "linux")]
fn read_until(script: &mut Child, is_ready: fn(&str) -> bool) -> String {
    let (mut output, mut buffer) = (String::new(), [0; 4096]);
    let stdout = script.stdout.as_mut().unwrap();
    while !is_ready(&output)
        && let Ok(length @ 1..) = stdout.read(&mut buffer)
    {
        output.push_str(&String::from_utf8_lossy(&buffer[..length]));
    }
    output
}

/// Runs the program in a terminal, sends `key` once `is_ready` accepts the output so far, and returns the exit code and the output.
#[cfg(target_os = "linux")]
fn run_in_terminal(
    arguments: &str,
    is_ready: fn(&str) -> bool,
    key: &[u8],
) -> (Option<i32>, String) {
    // A deadlock must fail the test, and not block all others.
    let mut timeout = Command::new("timeout");
    timeout.args(["--signal=KILL", "300", "script"]);
    let mut script = open_terminal(&mut timeout, &format!("exec {PROGRAM} {arguments}"));
    let mut output = read_until(&mut script, is_ready);
    assert!(is_ready(&output), "{output}");
    script.stdin.as_mut().unwrap().write_all(key).unwrap();
    output += &read_until(&mut script, |_| false);
    (script.wait().unwrap().code(), output)
}

#[test]
#[cfg(target_os = "linux")]
fn the_terminal_is_restored_on_exit() {
    for (key, code) in [(&b"q"[..], 0), (b"\x03", 130)] {
        let arguments = "step simulations/tours/01-first-activation.scenario";
        let (status, output) = run_in_terminal(arguments, |output| output.contains("? keys"), key);
        // `?1049h` enters the alternate screen, and `?1049l` leaves it.
        let leave_position = output.rfind("\u{1b}[?1049l").unwrap();
        assert!(leave_position > output.find("\u{1b}[?1049h").unwrap());
        assert!(
            output.rfind("\u{1b}[?25h") > output.rfind("\u{1b}[?25l"),
            "the cursor is still hidden"
        );
        assert_eq!(status, Some(code));
    }
}

/// When the terminal window is closed, the program must exit instead of looping on EOF.
#[test]
#[cfg(feature = "full-tests")]
#[cfg(target_os = "linux")]
fn step_exits_when_its_terminal_closes() {
    let line = format!("echo \"[$$]\"; exec {PROGRAM} step {SCENARIO}");
    let mut script = open_terminal(&mut Command::new("script"), &line);
    let output = read_until(&mut script, |output| output.contains("? keys"));
    assert!(output.contains("? keys"), "{output}");
    let process = output.split(['[', ']']).nth(1).unwrap();
    let process = std::path::Path::new("/proc").join(process);
    assert!(process.exists(), "{}", process.display());
    script.kill().unwrap();
    script.wait().unwrap();
    let closed_at = Instant::now();
    while process.exists() {
        assert!(closed_at.elapsed().as_secs() < 30, "step did not exit");
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// The coverage counts are written every few seconds, and the next run resumes from them.
#[test]
#[cfg(feature = "full-tests")]
fn a_killed_explore_resumes_from_its_last_saved_counts() {
    let dir = Workdir::new();
    let explore = "explore --profile tiny --kafka 4.4.0 --resume --coverage reached.tsv --seeds";
    let mut child = dir
        .command(&format!("{explore} 1..1000000000000"))
        .spawn()
        .unwrap();
    // Every seed heals the network once, so the count of that action is the number of finished seeds.
    let finished_seeds = || {
        let text = std::fs::read_to_string(dir.join("reached.tsv")).unwrap_or_default();
        let mut lines = text.lines();
        let line = lines.find_map(|line| line.strip_suffix("\taction\theal"));
        line.and_then(|seeds| seeds.parse::<u64>().ok())
            .unwrap_or_default()
    };
    let started_at = Instant::now();
    while finished_seeds() == 0 {
        assert!(started_at.elapsed().as_secs() < 120, "no counts were saved");
        std::thread::sleep(Duration::from_millis(50));
    }
    child.kill().unwrap();
    child.wait().unwrap();
    let seed_count = finished_seeds();
    let stdout = dir.stdout(&format!("{explore} 1..{}", seed_count + 3));
    assert_contains(&stdout, &format!("no failure in {} seeds", seed_count + 2));
    assert_eq!(finished_seeds(), seed_count + 2);
}

/// Without Ctrl-C, these commands would run for minutes.
#[test]
#[cfg(feature = "full-tests")]
fn ctrl_c_interrupts_a_running_simulation() {
    let dir = Workdir::new();
    let text = "controllers 1 2 3\nformat all\nstart all\nrun 15h\nexpect active\n";
    dir.write("long.scenario", text);
    for command in ["sweep", "shrink"] {
        let mut program = dir.command(&format!("{command} long.scenario"));
        program.stdout(Stdio::null()).stderr(Stdio::null());
        let mut child = program.spawn().expect("the program runs");
        std::thread::sleep(Duration::from_secs(1));
        dir.shell(&format!("kill -INT {}", child.id()));
        let started_at = Instant::now();
        let status = child.wait().unwrap();
        assert_eq!(status.code(), Some(130), "{command}");
        assert!(started_at.elapsed().as_secs() < 20, "{command}");
    }
}

/// `timeout` signals both the process and its process group. The duplicate signal must not suppress the summary.
#[test]
#[cfg(feature = "full-tests")]
#[cfg(target_os = "linux")]
fn explore_prints_its_summary_under_timeout() {
    for profile in ["--kafka 4.3.1 --profile chaos3", "--from 4.3.1"] {
        let dir = Workdir::new();
        let options = format!("--seeds 1..100000 --json {profile}");
        dir.shell(&format!(
            "timeout 2 '{PROGRAM}' explore {options} >out || :"
        ));
        let summary = dir.read_json("out");
        assert_eq!(summary["interrupted"], true, "{summary}");
    }
}

/// The progress bar counts finished runs. After Ctrl-C those runs are reported, but the command must not pass.
#[test]
#[cfg(feature = "full-tests")]
#[cfg(target_os = "linux")]
fn an_interrupted_rehearsal_prints_a_partial_result() {
    let arguments = "rehearse --path simulations/upgrades/restart.path --seeds 10000 --jobs 1";
    let has_finished_runs = |output: &str| {
        output.matches(" of 10000 runs").count()
            > output.matches(" 0 of 10000 runs").count()
                + output.matches(" 1 of 10000 runs").count()
    };
    let (status, output) = run_in_terminal(arguments, has_finished_runs, b"\x03");
    assert_eq!(status, Some(130), "{output}");
    assert_contains(&output, "interrupted after");
    assert_contains(&output, "start on 3.9.2");
    assert!(!output.contains(" kept"), "{output}");
}
