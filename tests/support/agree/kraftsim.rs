//! Runs kraftsim commands, in this process or as a subprocess.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::process::{Command, Stdio};

use kraftsim::{Console, Style};

/// Runs the commands of the kraftsim build under test.
#[derive(Clone, Debug)]
pub struct Kraftsim {
    pub invocation: Invocation,
    /// The seed for `kraftsim rehearse`; `None` for the default. A recorded case must match under every seed.
    pub seed: Option<u64>,
}

#[derive(Clone, Debug)]
pub enum Invocation {
    /// `kraftsim::run` is called in this process.
    InProcess,
    /// The executable at this path runs as a subprocess.
    Program(PathBuf),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandOutput {
    /// The exit status; `None` after a panic or a signal.
    pub exit: Option<i32>,
    pub out: Vec<u8>,
    /// The last part of standard error, for a report.
    pub stderr_tail: String,
}

const STDERR_TAIL_CHARS: usize = 300;

impl Kraftsim {
    pub fn in_process() -> Self {
        Kraftsim {
            invocation: Invocation::InProcess,
            seed: None,
        }
    }

    /// Runs one command line, without the name of the program.
    pub fn run(&self, args: &[String]) -> CommandOutput {
        let (exit, out, err) = match &self.invocation {
            Invocation::InProcess => run_in_process(args),
            Invocation::Program(program) => run_subprocess(program, args),
        };
        let text = String::from_utf8_lossy(&err);
        let text = text.trim();
        let skipped = text.chars().count().saturating_sub(STDERR_TAIL_CHARS);
        CommandOutput {
            exit,
            out,
            stderr_tail: text.chars().skip(skipped).collect(),
        }
    }
}

/// Returns (exit status, stdout, stderr).
fn run_in_process(args: &[String]) -> (Option<i32>, Vec<u8>, Vec<u8>) {
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let command_line = std::iter::once("kraftsim").chain(args.iter().map(String::as_str));
    let mut console = Console::new(&mut out, &mut err, Style::Plain);
    // A panic fails only the current test case, and must not abort the others.
    let result = catch_unwind(AssertUnwindSafe(|| {
        kraftsim::run(command_line, &mut console)
    }));
    match result {
        Ok(exit) => (Some(i32::from(exit.code())), out, err),
        Err(panic) => {
            let text = panic.downcast_ref::<String>().cloned();
            let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
            err.extend_from_slice(format!("panicked: {}", text.unwrap_or_default()).as_bytes());
            (None, out, err)
        }
    }
}

fn run_subprocess(program: &PathBuf, args: &[String]) -> (Option<i32>, Vec<u8>, Vec<u8>) {
    match Command::new(program)
        .args(args)
        .stdin(Stdio::null())
        .output()
    {
        Ok(output) => (output.status.code(), output.stdout, output.stderr),
        Err(error) => (
            None,
            Vec::new(),
            format!("{}: {error}", program.display()).into_bytes(),
        ),
    }
}
