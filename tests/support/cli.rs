//! Runs command lines, and collects their output as text for a comparison.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use kraftsim::{Console, Style};
use tempfile::TempDir;

use crate::agree::{UnpackedCase, cases_in, node_folders, relocate_config};
use crate::kafka_files::read_archive;
use crate::repository::{golden, root};
pub use crate::words::unwrapped;

/// The log directories of a golden case (a recording of real Kafka in `tests/kafka-recordings/restarts`), unpacked in a temporary folder.
pub struct GoldenDir {
    case: UnpackedCase,
}

pub fn unpack_golden(id: &str) -> GoldenDir {
    let cases = cases_in(&golden().join(id)).expect("the golden case is readable");
    let case = cases
        .first()
        .unwrap_or_else(|| panic!("there is no case {id}"));
    let case = case.unpack().expect("a recorded case can be unpacked");
    GoldenDir { case }
}

/// Unpacks the controller directories that a recorded cluster history saved under `label`. Returns the temporary folder and the
/// path of each `server.properties`.
pub fn unpack_history(case: &str, label: &str) -> (TempDir, Vec<String>) {
    unpack_saved(
        &root().join("tests/kafka-recordings/histories").join(case),
        label,
    )
}

/// Like [`unpack_history`], for a cluster history in any folder.
pub fn unpack_saved(case: &Path, label: &str) -> (TempDir, Vec<String>) {
    let archive = case.join("controllers.tar.xz");
    let work = tempfile::tempdir().expect("a temporary folder");
    for (name, content) in read_archive(&archive) {
        if let Some(name) = name.strip_prefix(&format!("{label}/")) {
            let path = work.path().join(name);
            let folder = path.parent().expect("a file has a parent");
            fs::create_dir_all(folder).expect("a temporary folder can be written");
            fs::write(path, content).expect("a temporary folder can be written");
        }
    }
    let nodes = node_folders(work.path()).into_iter();
    let configs = nodes.map(|(_, node)| {
        relocate_config(&node, work.path()).expect("a case's configuration can be written")
    });
    let configs = configs.collect();
    (work, configs)
}

impl GoldenDir {
    pub fn path(&self) -> &Path {
        self.case.work_dir()
    }

    /// Points the `server.properties` in `node`, a relative path such as `phase-1/node-1`, at the unpacked directories. Returns its path.
    pub fn config(&self, node: &str) -> String {
        let folder = self.path().join(node);
        let base = folder.parent().expect("a node's folder has a parent");
        relocate_config(&folder, base).expect("a case's configuration can be written")
    }

    /// Writes a file in the folder, and returns its path.
    pub fn write(&self, name: &str, text: &str) -> String {
        let path = self.path().join(name);
        fs::write(&path, text).expect("a temporary folder can be written");
        path.display().to_string()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CliOutput {
    pub code: u8,
    pub out: String,
    pub err: String,
}

impl CliOutput {
    #[track_caller]
    pub fn assert_code(&self, code: u8) {
        assert_eq!(self.code, code, "{self:?}");
    }

    /// Asserts the exit status, and that stdout contains `text`.
    #[track_caller]
    pub fn assert_out(&self, code: u8, text: &str) {
        self.assert_code(code);
        assert!(
            unwrapped(&self.out).contains(&unwrapped(text)),
            "no `{text}` in stdout: {self:?}"
        );
    }

    /// Asserts the exit status, and that stderr contains `text`.
    #[track_caller]
    pub fn assert_err(&self, code: u8, text: &str) {
        self.assert_code(code);
        assert!(
            unwrapped(&self.err).contains(&unwrapped(text)),
            "no `{text}` in stderr: {self:?}"
        );
    }

    pub fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.out).unwrap_or_else(|_| panic!("{self:?}"))
    }
}

/// Runs one command line, without the name of the program.
pub fn run_cli<A: AsRef<str>>(args: &[A]) -> CliOutput {
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let command_line = std::iter::once("kraftsim").chain(args.iter().map(AsRef::as_ref));
    let exit = kraftsim::run(
        command_line,
        &mut Console::new(&mut out, &mut err, Style::Plain),
    );
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    CliOutput {
        code: exit.code(),
        out: text(&out),
        err: text(&err),
    }
}

/// Runs a command line whose arguments are separated by single spaces.
pub fn run_line(line: &str) -> CliOutput {
    run_cli(&line.split_whitespace().collect::<Vec<_>>())
}

/// A transcript of several command lines, with their output and exit status.
#[derive(Default)]
pub struct Session {
    text: String,
    masked_path: Option<String>,
}

impl Session {
    /// Creates a session whose transcript shows the path of `work` as `<work>`.
    pub fn in_folder(work: &GoldenDir) -> Self {
        Session {
            text: String::new(),
            masked_path: Some(work.path().display().to_string()),
        }
    }

    /// Runs one command line, without the name of the program.
    pub fn run(&mut self, args: &[&str]) {
        let CliOutput { code, out, err } = run_cli(args);
        write!(self.text, "$ kraftsim {}\n{out}", args.join(" "))
            .expect("writing to a String cannot fail");
        for line in err.lines() {
            writeln!(self.text, "stderr: {line}").expect("writing to a String cannot fail");
        }
        write!(self.text, "exit {code}\n\n").expect("writing to a String cannot fail");
    }

    pub fn finish(self) -> String {
        match self.masked_path {
            Some(folder) => self.text.replace(&folder, "<work>"),
            None => self.text,
        }
    }
}
