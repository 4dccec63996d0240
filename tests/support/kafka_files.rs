//! Extracts the files that real Kafka wrote from the archives of the recorded test cases.

use std::collections::BTreeMap;
use std::path::Path;

use bytes::Bytes;
use disk::tree::{Budget, ReadFile, ReadPolicy};
use files::archive;
use rayon::prelude::*;

use crate::repository::{files, root};

/// A file from the directory of a real controller.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KafkaFile {
    /// The test case and the path of the file. For identical files, this is the first occurrence.
    pub origin: String,
    /// The file name, without its directory.
    pub name: String,
    pub content: Bytes,
    /// Whether the file may have been corrupted on purpose.
    pub tampered: bool,
}

/// Name prefixes of the cases whose input was corrupted on purpose.
const TAMPERED_PREFIXES: [&str; 9] = [
    "e-boot-", "e-zero-", "e-log-", "e-state-", "e-left-", "e-meta-", "g-empty-", "g-torn-", "x-",
];

/// All files of the recorded restarts (`tests/kafka-recordings/restarts`) and cluster histories (`tests/kafka-recordings/histories`), once for each name and content.
pub fn distinct_files() -> Vec<KafkaFile> {
    let tests = root().join("tests/kafka-recordings");
    let mut archives = files(&tests.join("restarts"), &["input.tar.gz"]);
    archives.extend(files(&tests.join("histories"), &["controllers.tar.xz"]));
    let files_by_archive: Vec<Vec<KafkaFile>> =
        archives.par_iter().map(|path| files_of(path)).collect();
    let mut distinct: BTreeMap<(String, Bytes), KafkaFile> = BTreeMap::new();
    for file in files_by_archive.into_iter().flatten() {
        let key = (file.name.clone(), file.content.clone());
        let entry = distinct.entry(key).or_insert_with(|| file.clone());
        // A file that is also in an untampered case is intact.
        entry.tampered &= file.tampered;
    }
    distinct.into_values().collect()
}

/// The files of an archive in the repository, with their paths in the archive.
pub fn read_archive(path: &Path) -> Vec<(String, Bytes)> {
    let contents = archive::open(path, &mut Budget::default(), &mut |_| ReadPolicy::Whole);
    let (_, contents) = contents
        .expect("an archive of the repository can be read")
        .expect("an archive of the repository has a known format");
    let files = contents.into_complete_files();
    let files = files.unwrap_or_else(|error| panic!("{}: {error:?}", path.display()));
    let content = |file: ReadFile| (file.path, file.content.expect("whole files were read"));
    files.into_iter().map(content).collect()
}

fn files_of(path: &Path) -> Vec<KafkaFile> {
    let case = path
        .parent()
        .and_then(Path::file_name)
        .unwrap_or_default()
        .to_string_lossy();
    let tampered = TAMPERED_PREFIXES
        .iter()
        .any(|prefix| case.starts_with(prefix));
    let file = |(path, content): (String, Bytes)| KafkaFile {
        origin: format!("{case}/{path}"),
        name: path.rsplit('/').next().unwrap_or_default().to_owned(),
        content,
        tampered,
    };
    read_archive(path).into_iter().map(file).collect()
}
