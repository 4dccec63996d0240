//! The archives of the real clusters in `tests/kafka-recordings/samples/collected`.

use serde_json::Value;

use crate::workdir::Workdir;

pub(super) struct Copies {
    pub(super) dir: Workdir,
    arguments: String,
}

impl Copies {
    pub(super) fn new(name: &str, release: &str) -> Self {
        Copies::of_inputs(name, release, "*.gz")
    }

    /// `inputs` is a shell pattern for the archives.
    pub(super) fn of_inputs(name: &str, release: &str, inputs: &str) -> Self {
        let dir = Workdir::copy_of(&format!("tests/kafka-recordings/samples/collected/{name}"));
        dir.shell(&format!("echo {inputs} >inputs"));
        Copies {
            arguments: format!("--on {release} --seeds 2 {}", dir.read("inputs").trim()),
            dir,
        }
    }

    pub(super) fn json(&self, command: &str) -> Value {
        self.dir.json(&format!("{command} {}", self.arguments))
    }

    pub(super) fn text(&self, command: &str) -> String {
        self.dir.stdout(&format!("{command} {}", self.arguments))
    }
}

#[test]
fn a_log_that_retention_has_cut_between_two_copies_is_no_loss() {
    let mut copies = Copies::new("gap-between-copies", "4.4.0");
    copies.arguments = copies.arguments.replace("--seeds 2", "--seeds 8");
    let document = copies.json("diagnose");
    assert_eq!(document["verdict"]["exit_status"], 0);
    super::assert_no_procedure(&document);
}
