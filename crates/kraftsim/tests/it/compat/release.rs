//! The files of the release, and its answers to commands.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::LazyLock;

use serde::Deserialize;
use sha2::{Digest as _, Sha256};
use tempfile::TempDir;

use crate::compat::json;

const SHA256: [(&str, &str); 3] = [
    (
        "../scenarios-0.tar.xz",
        "1924fff8813351500c60021e89529b055e231898d9bc87ca67850d54331beac0",
    ),
    (
        "api.rs.frozen",
        "21f291c57a2977ff8236a551b49c19d1373d125d832d7d662c82cca2ae974162",
    ),
    (
        "files.tar.xz",
        "97e698237aa2267064c21eb6bb094e9f050c05f9bdab3fdee518469bf7f8d087",
    ),
];

/// Frozen scenarios whose result was wrong, each with a text of today's answer.
pub const CORRECTED: [(&str, &str); 4] = [
    // The release expected that node 4 never finds the new leader. Real servers do:
    // tests/reproduced/observer-of-a-silent-leader@4.4.0.json.
    (
        "simulations/findings/observer-of-a-silent-leader.scenario",
        "node 4 is voter",
    ),
    // The release counted the majority among the voters that the leader remembers, and so missed that it commits without a
    // majority of those in its log. Kafka's classes have the same stale voter set:
    // tests/reproduced/voters-after-truncation@4.4.0.json.
    (
        "simulations/findings/voters-after-truncation.scenario",
        "LOG-3 violated",
    ),
    ("simulations/museum/KAFKA-17973.scenario", "LOG-3 violated"),
    (
        "simulations/museum/VOTERS-AFTER-TRUNCATION.scenario",
        "LOG-3 violated",
    ),
];

/// The release passed this seed, although a replica in it loses leader epochs of its log, which DUR-3 now checks. Real servers do so
/// too: tests/reproduced/missing-epochs@4.4.0.json.
pub const CORRECTED_SEED: &str =
    "explore --kafka 4.4.0 --seeds 1..2 --no-failures --profile profiles/snapshot.toml --json";

static TAR: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let (packed, mut tar) = (frozen("files.tar.xz"), Vec::new());
    lzma_rust2::XzReader::new(packed.as_slice(), false)
        .read_to_end(&mut tar)
        .unwrap();
    tar
});

pub fn frozen(name: &str) -> Vec<u8> {
    fs::read(
        Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("../../tests/compat/0.1.0")
            .join(name),
    )
    .unwrap()
}

pub fn is_intact(name: &str, content: &[u8]) -> bool {
    let digits: Vec<String> = Sha256::digest(content)
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect();
    SHA256.contains(&(name, &digits.concat()))
}

/// What the released program answered to one command line.
#[derive(Deserialize)]
pub struct Answer {
    group: String,
    pub line: String,
    /// The JSON paths whose values are frozen; `status` is the exit status.
    same: Vec<String>,
    status: i32,
    out: String,
}

/// A temporary copy of the files.
pub struct Release(TempDir);

impl Release {
    pub fn unpack() -> Self {
        let folder = tempfile::tempdir().unwrap();
        tar::Archive::new(TAR.as_slice()).unpack(&folder).unwrap();
        Release(folder)
    }

    /// The scenarios of format version 0, with the recordings that some of them load.
    pub fn of_version_0() -> Self {
        let (folder, packed) = (
            tempfile::tempdir().unwrap(),
            frozen("../scenarios-0.tar.xz"),
        );
        let tar = lzma_rust2::XzReader::new(packed.as_slice(), false);
        tar::Archive::new(tar).unpack(&folder).unwrap();
        let tests = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests");
        std::os::unix::fs::symlink(tests, folder.path().join("tests")).unwrap();
        Release(folder)
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    pub fn breaks(&self, group: &str) -> Vec<String> {
        self.breaks_of(|answer| answer.group == group)
    }

    /// Asks today's program, and lists where it is incompatible.
    pub fn breaks_of(&self, is_selected: impl Fn(&Answer) -> bool) -> Vec<String> {
        let mut answers: Vec<Answer> = serde_json::from_str(&self.read("answers.json")).unwrap();
        answers.retain(is_selected);
        answers.retain(|answer| answer.line != CORRECTED_SEED);
        assert!(!answers.is_empty());
        for answer in answers
            .iter_mut()
            .filter(|answer| answer.line == "run simulations --json")
        {
            answer.out = self.without_corrected(&answer.out);
        }
        let mut breaks = Vec::new();
        // Keys are compared per subcommand, because a corrected result can empty a list in one answer.
        let mut printed: BTreeMap<&str, (String, String)> = BTreeMap::new();
        for Answer {
            line,
            same,
            status,
            out,
            ..
        } in &answers
        {
            let now = self.run(line);
            let allowed = if same.iter().any(|path| path == "status") {
                *status..=*status
            } else {
                0..=1
            };
            if !now
                .status
                .code()
                .is_some_and(|code| allowed.contains(&code))
            {
                breaks.push(format!(
                    "{line}: {}: {}",
                    now.status,
                    String::from_utf8_lossy(&now.stderr)
                ));
            }
            let now = String::from_utf8(now.stdout).unwrap();
            let (old, new) = (json::flatten(out), json::flatten(&now));
            for path in same.iter().filter(|path| *path != "status") {
                let (old, new) = (&old[path], new.get(path).map_or(&[][..], Vec::as_slice));
                // The release reported only the first violation of a seed.
                let added = if path.starts_with("distinct.") {
                    0
                } else {
                    new.len()
                };
                if let Some(at) = (0..old.len().max(added)).find(|at| old.get(*at) != new.get(*at))
                {
                    breaks.push(format!(
                        "{line}: value {at} of {path} was {:?} and is {:?}",
                        old.get(at),
                        new.get(at)
                    ));
                }
            }
            let both = printed.entry(line.split(' ').next().unwrap()).or_default();
            both.0.push_str(out);
            both.1.push_str(&now);
        }
        for (command, (old, new)) in printed {
            let missing = json::missing(&json::flatten(&old), &json::flatten(&new));
            breaks.extend(
                missing
                    .iter()
                    .map(|path| format!("{command}: {path} is gone, or has another type")),
            );
        }
        breaks
    }

    /// Removes the corrected scenarios from the copy, and from the release's answer.
    fn without_corrected(&self, out: &str) -> String {
        let mut document: serde_json::Value = serde_json::from_str(out).unwrap();
        let scenarios = document["scenarios"].as_array_mut().unwrap();
        for (file, _) in CORRECTED {
            fs::remove_file(self.path(file)).unwrap();
            scenarios.retain(|scenario| scenario["file"] != file);
        }
        document["held"] = scenarios.len().into();
        document.to_string()
    }

    pub fn run(&self, line: &str) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kraftsim"));
        let mut parts = line.split(" < ");
        command
            .args(parts.next().unwrap().split(' '))
            .current_dir(&self.0);
        if let Some(input) = parts.next() {
            command.stdin(File::open(self.path(input)).unwrap());
        }
        command.output().unwrap()
    }
}
