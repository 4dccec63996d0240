//! A temporary copy of a release's files, in which today's program runs.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use tempfile::TempDir;

use crate::compat::release::Release;

const TESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests");

/// The content of a file below `tests/compat`.
pub(crate) fn frozen(name: &str) -> Vec<u8> {
    fs::read(Path::new(TESTS).join("compat").join(name)).unwrap()
}

fn decompressed(name: &str) -> Vec<u8> {
    let mut tar = Vec::new();
    lzma_rust2::XzReader::new(frozen(name).as_slice(), false)
        .read_to_end(&mut tar)
        .unwrap();
    tar
}

pub(crate) struct Files(TempDir);

impl Files {
    pub(crate) fn of(release: &Release) -> Self {
        let archive = format!("{}/files.tar.xz", release.name);
        Self::unpack(release.tar.get_or_init(|| decompressed(&archive)))
    }

    /// The scenarios of format version 0, with the recordings that some of them load.
    pub(crate) fn of_version_0() -> Self {
        let files = Self::unpack(&decompressed("scenarios-0.tar.xz"));
        std::os::unix::fs::symlink(TESTS, files.path("tests")).unwrap();
        files
    }

    fn unpack(tar: &[u8]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        tar::Archive::new(tar).unpack(&folder).unwrap();
        Files(folder)
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    pub(crate) fn run(&self, line: &str) -> Output {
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

    /// The exit status of a command line, and all that it prints.
    pub(crate) fn output(&self, line: &str) -> (Option<i32>, String) {
        let output = self.run(line);
        let text = String::from_utf8([output.stdout, output.stderr].concat());
        (output.status.code(), text.unwrap())
    }
}
