//! A temporary copy of the fixture files of a past kraftsim release, in which the current `kraftsim` binary runs.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::Path;
use std::process::Output;

use crate::compat::release::Release;
use crate::workdir::Workdir;

const TESTS_DIR: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests");

/// Reads a file below `tests/compat`. These files are frozen: they are never regenerated.
pub(crate) fn read_frozen(name: &str) -> Vec<u8> {
    fs::read(Path::new(TESTS_DIR).join("compat").join(name)).unwrap()
}

fn decompress(name: &str) -> Vec<u8> {
    let mut tar = Vec::new();
    lzma_rust2::XzReader::new(read_frozen(name).as_slice(), false)
        .read_to_end(&mut tar)
        .unwrap();
    tar
}

pub(crate) struct Fixture(pub Workdir);

impl Fixture {
    pub(crate) fn extract(release: &Release) -> Self {
        let archive = format!("{}/files.tar.xz", release.name);
        Self::unpack(release.tar.get_or_init(|| decompress(&archive)))
    }

    /// The scenarios of format version 0, with the recordings that some of them load.
    pub(crate) fn extract_version_0() -> Self {
        let files = Self::unpack(&decompress("scenarios-0.tar.xz"));
        std::os::unix::fs::symlink(TESTS_DIR, files.0.join("tests")).unwrap();
        files
    }

    fn unpack(tar: &[u8]) -> Self {
        let folder = Workdir::new();
        tar::Archive::new(tar).unpack(folder.path()).unwrap();
        Fixture(folder)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        self.0.read(name)
    }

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
        let output = self.run(line);
        let text = String::from_utf8([output.stdout, output.stderr].concat());
        (output.status.code(), text.unwrap())
    }
}
