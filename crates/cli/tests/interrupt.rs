//! Tests what commands say after Ctrl-C. The signal affects the whole process, so this is a program of its own.
#![cfg(unix)]

use std::process::Command;

use terminal::{Console, Exit, Interrupt, Style};

#[test]
fn an_interrupted_command_says_so() {
    let interrupt = Interrupt::install();
    let kill = format!("kill -INT {}", std::process::id());
    let status = Command::new("sh").args(["-c", &kill]).status();
    assert!(status.unwrap().success());
    while !interrupt.is_received() {
        std::thread::yield_now();
    }
    for (line, expected) in [
        ("matrix", "interrupted before all cells were judged"),
        ("run ../../simulations/tours", "interrupted after 0 of"),
    ] {
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let mut console = Console::new(&mut out, &mut err, Style::Plain);
        let exit = cli::run(format!("kraftsim {line}").split(' '), &mut console);
        let out = String::from_utf8(out).unwrap();
        assert_eq!(exit, Exit::Interrupted, "{line}: {out}");
        assert!(out.starts_with(&format!("incomplete: {expected}")), "{out}");
    }
}
