//! Lists and reads the files of a class path entry, which is a jar or a directory of classes.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use node::external::DriverError;
use rawzip::{CompressionMethod, ZipArchive, ZipArchiveEntryWayfinder};

/// The maximum number of files in a directory tree, about ten times as many as in a Kafka build.
const MAX_FILES: usize = 200_000;
const MAX_FILE_BYTES: u64 = 64 << 20;

pub(crate) fn name_of(path: &Path) -> &str {
    path.file_name()
        .and_then(|name| name.to_str())
        .unwrap_or_default()
}

/// Whether `path` is the jar of a logging backend, which Kafka does not need to run.
pub(crate) fn is_logging_backend(path: &Path) -> bool {
    let name = name_of(path);
    let is_binding = name.contains("slf4j") && !name.starts_with("slf4j-api");
    has_extension(path, "jar") && (is_binding || name.starts_with("log4j-core"))
}

pub(crate) fn has_extension(path: impl AsRef<Path>, extension: &str) -> bool {
    path.as_ref()
        .extension()
        .is_some_and(|actual| actual == extension)
}

pub(crate) fn read_error(path: &Path, error: &io::Error) -> DriverError {
    DriverError(format!("{} cannot be read: {error}", path.display()))
}

/// Returns the sorted relative paths of the regular files below `root`, except hidden files and directories.
pub(crate) fn list_files_recursively(root: &Path) -> io::Result<Vec<String>> {
    let (mut files, mut directories, mut entry_count) = (Vec::new(), vec![String::new()], 0);
    while let Some(directory) = directories.pop() {
        for child in fs::read_dir(root.join(&directory))? {
            let path = child?.path();
            entry_count += 1;
            match name_of(&path) {
                _ if entry_count > MAX_FILES => {
                    return Err(io::Error::other(format!(
                        "it has more than {MAX_FILES} files"
                    )));
                }
                name if name.is_empty() || name.starts_with('.') => {}
                name if path.is_file() => files.push(format!("{directory}{name}")),
                name if path.is_dir() => directories.push(format!("{directory}{name}/")),
                _ => {}
            }
        }
    }
    files.sort();
    Ok(files)
}

fn read_limited(reader: impl io::Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    reader.take(MAX_FILE_BYTES).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// A file in a jar or class directory.
pub(crate) struct Member {
    /// The size in the upper 32 bits and the CRC-32 in the lower. A jar's central directory lists both, so nothing is unpacked.
    pub(crate) checksum: u64,
    location: Option<(ZipArchiveEntryWayfinder, CompressionMethod)>,
}

/// An entry of the JVM's class path.
pub(crate) struct Entry {
    /// The absolute path, which does not depend on the working directory of the JVM.
    pub(crate) path: PathBuf,
    pub(crate) files: BTreeMap<String, Member>,
    modified: Option<SystemTime>,
}

fn open_archive(path: &Path, buffer: &mut [u8]) -> io::Result<ZipArchive<rawzip::FileReader>> {
    ZipArchive::from_file(File::open(path)?, buffer).map_err(io::Error::other)
}

impl Entry {
    pub(crate) fn jar(path: &Path) -> Result<Self, DriverError> {
        let list_files = || {
            if !fs::metadata(path)?.is_file() {
                return Err(io::Error::other("it is not a regular file"));
            }
            let (mut files, mut buffer) =
                (BTreeMap::new(), vec![0; rawzip::RECOMMENDED_BUFFER_SIZE]);
            let archive = open_archive(path, &mut buffer)?;
            let mut headers = archive.entries(&mut buffer);
            while let Some(header) = headers.next_entry().map_err(io::Error::other)? {
                if !header.is_dir() {
                    let member = Member {
                        checksum: header.uncompressed_size_hint() << 32 | u64::from(header.crc32()),
                        location: Some((header.wayfinder(), header.compression_method())),
                    };
                    let name = String::from_utf8_lossy(header.file_path().as_ref()).into_owned();
                    files.insert(name, member);
                }
            }
            Ok(files)
        };
        let error = |why| DriverError(format!("{} cannot be read as a jar: {why}", path.display()));
        Ok(Entry::new(path, list_files().map_err(error)?))
    }

    /// Creates an entry for the directory `path`, whose files have the relative paths `names`.
    pub(crate) fn directory(path: &Path, names: Vec<String>) -> Result<Self, DriverError> {
        let member = |name: String| {
            let (file, mut crc) = (path.join(&name), flate2::Crc::new());
            let content = File::open(&file).and_then(read_limited);
            crc.update(&content.map_err(|error| read_error(&file, &error))?);
            let checksum = u64::from(crc.amount()) << 32 | u64::from(crc.sum());
            let location = None;
            Ok((name, Member { checksum, location }))
        };
        let files: Result<_, DriverError> = names.into_iter().map(member).collect();
        Ok(Entry::new(path, files?))
    }

    fn new(path: &Path, files: BTreeMap<String, Member>) -> Self {
        let mut entry = Entry {
            path: path.to_owned(),
            files,
            modified: None,
        };
        entry.modified = entry.last_modified();
        entry
    }

    /// The names of the entry's class files, without `module-info`, `package-info` and everything in `META-INF`.
    pub(crate) fn class_files(&self) -> impl Iterator<Item = &str> {
        let is_class = |name: &&str| {
            name.strip_suffix(".class")
                .is_some_and(|class| !class.contains('-'))
        };
        self.files.keys().map(String::as_str).filter(is_class)
    }

    /// The modification time of the jar or of the newest class; `None` if the jar or a class has been deleted.
    fn last_modified(&self) -> Option<SystemTime> {
        let modified = |path: &Path| fs::metadata(path).ok()?.modified().ok();
        if !self.path.is_dir() {
            return modified(&self.path);
        }
        let mut times = self
            .class_files()
            .map(|name| modified(&self.path.join(name)));
        times.try_fold(SystemTime::UNIX_EPOCH, |newest, time| {
            Some(newest.max(time?))
        })
    }

    pub(crate) fn has_changed(&self) -> bool {
        self.modified != self.last_modified()
    }

    pub(crate) fn read(&self, name: &str) -> Result<Vec<u8>, DriverError> {
        let read = || {
            let Some((location, method)) = self.files[name].location else {
                return read_limited(File::open(self.path.join(name))?);
            };
            let archive = open_archive(&self.path, &mut vec![0; rawzip::RECOMMENDED_BUFFER_SIZE])?;
            let file = archive.get_entry(location).map_err(io::Error::other)?;
            if method == CompressionMethod::STORE {
                read_limited(file.reader())
            } else {
                read_limited(flate2::read::DeflateDecoder::new(file.reader()))
            }
        };
        read().map_err(|error| read_error(&self.path.join(name), &error))
    }
}
