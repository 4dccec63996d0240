//! Interruptions, secrets, and files that are written under awkward conditions.
#![cfg(feature = "cli")]

mod interruptions;
mod markers;
mod writing;

use std::fs;
use std::process::{Command, Output};

use tempfile::TempDir;

const PROGRAM: &str = env!("CARGO_BIN_EXE_kraftsim");
const CLUSTER_ID: &str = "a3JhZnRzaW0tb3JhY2xlMQ";
const CONTROLLER: &str = "process.roles=controller\nnode.id=1\nlisteners=CONTROLLER://c1:9093\n\
    controller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@c1:9093\nlog.dirs=data\n";

/// A temporary folder in which the program runs.
struct Work(TempDir);

impl Work {
    fn new() -> Self {
        Work(tempfile::tempdir().unwrap())
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.path().join(name), text).unwrap();
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).expect(name)
    }

    /// The program, which replaces a shell after `before` and so has its process id.
    fn command_after(&self, before: &str, arguments: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", &format!("{before}; exec \"$0\" \"$@\""), PROGRAM]);
        command.args(arguments.split(' ')).current_dir(&self.0);
        command
    }

    fn run(&self, arguments: &str) -> Output {
        self.command_after(":", arguments).output().unwrap()
    }

    #[track_caller]
    fn succeeds(&self, arguments: &str) -> Output {
        let output = self.run(arguments);
        assert!(output.status.success(), "{arguments}: {output:?}");
        output
    }

    /// Formats one controller with these further lines in its `server.properties`.
    fn format(&self, lines: &str, options: &str) -> Output {
        self.write("server.properties", &format!("{CONTROLLER}{lines}"));
        self.succeeds(&format!(
            "format --kafka 4.4.0 -c server.properties -t {CLUSTER_ID}{options}"
        ))
    }
}
