//! A temporary copy of the fixture files of a past kraftsim release.

use std::fs;
use std::io::Read as _;
use std::path::Path;

use crate::compat::release::Release;
use crate::workdir::Workdir;

pub(crate) const TESTS_DIR: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests");

/// Reads a file below `tests/compat`. These files are frozen: they are never regenerated.
pub(crate) fn read_frozen(name: &str) -> Vec<u8> {
    fs::read(Path::new(TESTS_DIR).join("compat").join(name)).unwrap()
}

pub(crate) fn decompress(name: &str) -> Vec<u8> {
    let mut tar = Vec::new();
    lzma_rust2::XzReader::new(read_frozen(name).as_slice(), false)
        .read_to_end(&mut tar)
        .unwrap();
    tar
}

fn tar(release: &Release) -> &[u8] {
    let archive = format!("{}/files.tar.xz", release.name);
    release.tar.get_or_init(|| decompress(&archive))
}

/// Reads one file from the archive of a release, without unpacking the others.
pub(crate) fn read_archived(release: &Release, name: &str) -> String {
    let mut archive = tar::Archive::new(std::io::Cursor::new(tar(release)));
    let mut entries = archive.entries_with_seek().unwrap().map(Result::unwrap);
    let entry = entries.find(|entry| entry.path().unwrap() == Path::new(".").join(name));
    std::io::read_to_string(entry.expect(name)).unwrap()
}

pub(crate) struct Fixture(pub Workdir);

impl Fixture {
    /// The files of a release. An incremental one stores only how they differ from those of its predecessor.
    pub(crate) fn extract(release: &Release) -> Self {
        let base = release.earlier().last().filter(|_| release.is_incremental);
        let files = base.map_or_else(|| Fixture(Workdir::new()), Self::extract);
        files.unpack(tar(release));
        if release.is_incremental {
            for name in files.read("removed.txt").lines() {
                fs::remove_file(files.0.join(name)).unwrap();
            }
        }
        files
    }

    pub(crate) fn unpack(&self, tar: &[u8]) {
        tar::Archive::new(tar).unpack(self.0.path()).unwrap();
    }

    pub(crate) fn read(&self, name: &str) -> String {
        self.0.read(name)
    }
}
