//! Tests edge cases of the command line: interruptions, redaction of secrets, and writing of output files.
#![cfg(feature = "full-tests")]
#![cfg(feature = "cli")]

mod embedded_secrets;
mod interruptions;
mod output_files;
mod secrets;

use std::process::{Command, Output};

use crate::workdir::{CLUSTER_ID, PROGRAM, Workdir};

const CONTROLLER: &str = "process.roles=controller\nnode.id=1\nlisteners=CONTROLLER://c1:9093\n\
    controller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@c1:9093\nlog.dirs=data\n";

impl Workdir {
    /// Builds a command that runs the shell code `setup` and then execs `kraftsim`, which inherits the shell's process id.
    fn command_with_setup(&self, setup: &str, arguments: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", &format!("{setup}; exec \"$0\" \"$@\""), PROGRAM]);
        command.args(arguments.split(' ')).current_dir(self.path());
        command
    }

    /// Formats one controller's storage, with `lines` appended to its `server.properties` and `options` to the command line.
    fn format(&self, lines: &str, options: &str) -> Output {
        self.write("server.properties", format!("{CONTROLLER}{lines}"));
        self.run_ok(&format!(
            "format --kafka 4.4.0 -c server.properties -t {CLUSTER_ID}{options}"
        ))
    }
}
