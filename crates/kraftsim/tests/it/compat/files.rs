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
    /// The files of a release. An incremental one stores only how they differ from those of its predecessor.
    pub(crate) fn extract(release: &Release) -> Self {
        let base = release.earlier().last().filter(|_| release.is_incremental);
        let files = base.map_or_else(|| Fixture(Workdir::new()), Self::extract);
        let archive = format!("{}/files.tar.xz", release.name);
        files.unpack(release.tar.get_or_init(|| decompress(&archive)));
        if release.is_incremental {
            for name in files.read("removed.txt").lines() {
                fs::remove_file(files.0.join(name)).unwrap();
            }
        }
        files
    }

    /// The scenarios of format version 0, with the recordings that some of them load.
    pub(crate) fn extract_version_0() -> Self {
        let files = Fixture(Workdir::new());
        files.unpack(&decompress("scenarios-0.tar.xz"));
        std::os::unix::fs::symlink(TESTS_DIR, files.0.join("tests")).unwrap();
        files
    }

    fn unpack(&self, tar: &[u8]) {
        tar::Archive::new(tar).unpack(self.0.path()).unwrap();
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
