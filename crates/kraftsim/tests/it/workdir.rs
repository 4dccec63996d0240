//! Helpers that run the `kraftsim` binary in a temporary directory, and check its output.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

pub(crate) use crate::common::{Workdir, assert_contains, list};

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_kraftsim");
/// The configuration of a sole controller.
pub(crate) const PROPERTIES: &str = "process.roles=controller
node.id=1
controller.quorum.voters=1@localhost:9093
listeners=CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
log.dirs=data
";

pub(crate) fn repo_root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

impl Workdir {
    /// Builds a `kraftsim` command from space-separated arguments.
    pub(crate) fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(PROGRAM);
        command.args(arguments.split(' ')).current_dir(self.path());
        command
    }

    pub(crate) fn run(&self, arguments: &str) -> Output {
        self.command(arguments).output().unwrap()
    }

    pub(crate) fn json(&self, arguments: &str) -> serde_json::Value {
        let output = self.run(&format!("{arguments} --json"));
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{arguments}: {output:?}"))
    }

    pub(crate) fn shell(&self, script: &str) {
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(self.path());
        let output = shell.output().unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
    }

    #[track_caller]
    pub(crate) fn run_ok(&self, arguments: &str) -> Output {
        let output = self.run(arguments);
        assert!(output.status.success(), "{arguments}: {output:?}");
        output
    }
}
