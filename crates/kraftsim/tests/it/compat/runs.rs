//! Runs the current `kraftsim` binary on the files of a past release.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::Path;
use std::process::Output;
use std::sync::Mutex;

use crate::compat::files::Fixture;
use crate::compat::inputs::{Inputs, files_below, named_files};

/// A command line with the files that it reads.
type Invocation = (String, Inputs);

/// The output of each invocation so far, and these files as it left them.
static RESULTS: Mutex<BTreeMap<Invocation, (Output, Inputs)>> = Mutex::new(BTreeMap::new());

/// The exit status, and stdout followed by stderr.
pub(crate) fn status_and_text(output: Output) -> (Option<i32>, String) {
    let text = String::from_utf8([output.stdout, output.stderr].concat());
    (output.status.code(), text.unwrap())
}

impl Fixture {
    /// Runs a `kraftsim` command line, which may end in `< FILE` to redirect stdin.
    pub(crate) fn run(&self, line: &str) -> Output {
        let mut parts = line.split(" < ");
        let mut command = self.0.command(parts.next().unwrap());
        if let Some(input) = parts.next() {
            command.stdin(File::open(self.0.join(input)).unwrap());
        }
        command.output().unwrap()
    }

    /// Runs a command line, and returns its exit status and its stdout followed by its stderr.
    pub(crate) fn output(&self, line: &str) -> (Option<i32>, String) {
        status_and_text(self.run(line))
    }

    /// Like [`Self::run`], but if the line has run on the same files before, as in another release, this only repeats its effect.
    pub(crate) fn run_once(&self, line: &str) -> Output {
        let inputs = || self.inputs_of(line);
        let invocation = (line.to_owned(), inputs());
        let known = RESULTS.lock().unwrap().get(&invocation).cloned();
        let Some((output, left)) = known else {
            let output = self.run(line);
            let result = (output.clone(), inputs());
            RESULTS.lock().unwrap().insert(invocation, result);
            return output;
        };
        let before = invocation.1;
        for path in before.keys().filter(|path| !left.contains_key(*path)) {
            fs::remove_file(self.0.path().join(path)).unwrap();
        }
        for (path, content) in left
            .iter()
            .filter(|(path, content)| before.get(*path) != Some(content))
        {
            let path = self.0.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
        }
        output
    }

    /// The files that a command names, and those that it finds by itself.
    fn inputs_of(&self, line: &str) -> Inputs {
        let named = |text: &str| named_files(self, Path::new(""), text);
        let mut inputs = named(line);
        if line.starts_with("explore") && !line.contains("failures") && !line.contains("--out") {
            inputs.extend(named("failures"));
        }
        if line.starts_with("rehearse") || line.starts_with("diagnose") {
            // These search the surroundings of a log directory for others of its cluster.
            let clusters: BTreeSet<_> = inputs
                .keys()
                .filter_map(|file| self.cluster_id(file))
                .collect();
            for file in files_below(self.0.path(), Path::new("")) {
                if self
                    .cluster_id(&file)
                    .is_some_and(|id| clusters.contains(&id))
                {
                    inputs.extend(named(file.parent().unwrap().to_str().unwrap()));
                }
            }
        }
        inputs
    }

    fn cluster_id(&self, file: &Path) -> Option<String> {
        let path = file
            .ends_with("meta.properties")
            .then(|| self.0.path().join(file))?;
        let text = fs::read_to_string(path).ok()?;
        let id = text
            .lines()
            .find_map(|line| line.strip_prefix("cluster.id="));
        id.map(str::to_owned)
    }
}
