//! Reads archives like directories: `.tar`, `.tar.gz` and `.tar.xz`. The format is detected from the content.
//!
//! Nothing is written. Only regular files, sparse files, hard links and directories are used. All other members are reported
//! as skipped, as are members whose paths escape the archive, and duplicate names. An archive without an end-of-archive
//! marker counts as truncated.
//!
//! Reading order: `gzip` and `unpacked` (the bytes), `header` and `sparse` (one member), `members` (one pass).

mod gzip;
mod header;
mod members;
mod sparse;
mod unpacked;

use std::fs::File;
use std::io::ErrorKind::{NotADirectory, NotFound};
use std::io::{self, BufReader, Read, Seek as _};
use std::path::{Path, PathBuf};

use disk::path;
use disk::regular::{self, RegularFile};
use disk::tree::{Budget, Candidate, ReadFile, ReadPolicy, TreeContents};
use lzma_rust2::XzReader;

use self::gzip::Gzip;
use self::members::run_pass;
use self::unpacked::{ByteLimit, Input, LimitedReader};
use crate::limits::{
    MAX_COMPRESSION_RATIO, MAX_UNPACKED_BYTES, MAX_XZ_MEMORY_KIB, MIN_UNPACK_LIMIT_BYTES,
};

const TAR_MAGIC_OFFSET: usize = 257;
/// Number of leading bytes needed to detect the format.
const HEAD_BYTES: u64 = 512;
/// Maximum file content that the first pass keeps in memory. A second pass reads the rest, if the total fits the budget.
const FIRST_PASS_BYTES: u64 = 128 << 20;

/// The compression of an archive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
pub enum Compression {
    #[strum(serialize = "tar")]
    Plain,
    #[strum(serialize = "tar.gz")]
    Gzip,
    #[strum(serialize = "tar.xz")]
    Xz,
}

/// Detects the compression from the first bytes of a file. Returns `None` if they do not start a supported archive.
fn detect_compression(head: &[u8]) -> Option<Compression> {
    if head.starts_with(&[0x1f, 0x8b]) {
        Some(Compression::Gzip)
    } else if head.starts_with(b"\xfd7zXZ\0") {
        Some(Compression::Xz)
    } else if head.get(TAR_MAGIC_OFFSET..TAR_MAGIC_OFFSET + 5) == Some(b"ustar")
        || header::parse_verified(head).is_some()
    {
        Some(Compression::Plain)
    } else {
        None
    }
}

/// Splits a path such as `a.tar/dir` into the path of an existing file and the path inside that file.
pub fn split(path: &Path) -> Result<(PathBuf, String), String> {
    let not_found = || format!("{}: no such directory or archive", path.display());
    let existing = path
        .ancestors()
        .find_map(|ancestor| match ancestor.symlink_metadata() {
            // Nothing exists at this path, or a parent of it is a file.
            Err(error) if matches!(error.kind(), NotFound | NotADirectory) => None,
            result => Some(result.map(|_| ancestor)),
        });
    let existing = existing.ok_or_else(not_found)?;
    let file = existing.map_err(|error| format!("{}: {error}", path.display()))?;
    let rest = path
        .strip_prefix(file)
        .expect("an ancestor is the beginning of a path");
    let rest = rest.to_string_lossy();
    if rest.is_empty() {
        return Ok((file.to_path_buf(), String::new()));
    }
    // The nearest existing ancestor is not an archive file, so the path does not exist.
    if file.is_dir() || file.as_os_str().is_empty() {
        return Err(not_found());
    }
    let subdir = path::sanitize_relative(&rest)
        .map_err(|error| format!("{}: within it, {error}", file.display()))?;
    Ok((file.to_path_buf(), subdir))
}

/// The path of a member relative to `subdir`, which is empty for the archive's root. `None` if the member is outside `subdir`.
pub fn strip_subdir<'a>(path: &'a str, subdir: &str) -> Option<&'a str> {
    match subdir {
        "" => Some(path),
        _ => path.strip_prefix(subdir)?.strip_prefix('/'),
    }
}

/// Reads the members of an archive file that `select` accepts. `None` if the file is not an archive.
pub fn open(
    path: &Path,
    budget: &mut Budget,
    select: &mut dyn FnMut(&Candidate) -> ReadPolicy,
) -> io::Result<Option<(Compression, TreeContents)>> {
    let Some(archive) = ArchiveFile::open(path)? else {
        return Ok(None);
    };
    let limit = unpacked_limit(archive.size);
    let mut first = run_pass(archive.input()?, limit, FIRST_PASS_BYTES, budget, select);
    let mut reason = "reading stopped before this member".to_owned();
    if !first.deferred.is_empty() && !first.is_over_budget {
        let mut select = |entry: &Candidate| {
            if first.deferred.contains_key(entry.path) {
                ReadPolicy::File
            } else {
                ReadPolicy::Ignore
            }
        };
        let budget = &mut Budget::default();
        let second = run_pass(archive.input()?, limit, u64::MAX, budget, &mut select);
        let (stored, not_read) = second.tree.into_parts();
        for ReadFile { path, content, .. } in stored {
            for mut file in first.deferred.remove(&path).unwrap_or_default() {
                file.content.clone_from(&content);
                first.tree.add(file);
            }
        }
        if let Some(cause) = not_read.first() {
            reason = cause.to_string();
        }
    }
    for file in first.deferred.into_values().flatten() {
        first.tree.add_skipped(file.path, &reason);
    }
    Ok(Some((archive.compression, first.tree)))
}

/// Whether the name of the first member begins with `prefix`. `None` if the file is not an archive.
pub fn first_member_starts_with(path: &Path, prefix: &str) -> Option<bool> {
    let (archive, mut start) = (ArchiveFile::open(path).ok()??, vec![0; prefix.len()]);
    let no_limit = &ByteLimit::new(u64::MAX);
    let read = LimitedReader::new(archive.input().ok()?, no_limit).read_exact(&mut start);
    Some(read.is_ok() && start == prefix.as_bytes())
}

/// Calls `read(name, size, content)` for each wanted member of a previously read archive. Stops and returns `None` at the first error.
pub fn stream_members(
    path: &Path,
    is_wanted: impl Fn(&str) -> bool,
    mut read: impl FnMut(&str, u64, &mut dyn Read),
) -> Option<()> {
    let file = ArchiveFile::open(path).ok()??;
    // The limits were already enforced when the archive was first read.
    let no_limit = &ByteLimit::new(u64::MAX);
    let mut archive = tar::Archive::new(LimitedReader::new(file.input().ok()?, no_limit));
    for entry in archive.entries_with_seek().ok()? {
        let mut entry = entry.ok()?;
        if let (name, header::Kind::File { size, sparse: None }) =
            header::describe(&mut entry).ok()?
            && let Ok(name) = path::sanitize_relative(&name)
            && is_wanted(&name)
        {
            read(&name, size, &mut entry);
        }
    }
    Some(())
}

struct ArchiveFile {
    file: File,
    size: u64,
    compression: Compression,
}

impl ArchiveFile {
    /// `None` if the file is not an archive.
    fn open(path: &Path) -> io::Result<Option<Self>> {
        let RegularFile { file, metadata } = regular::open(path)?;
        let (mut head, size) = (Vec::new(), metadata.len());
        (&file).take(HEAD_BYTES).read_to_end(&mut head)?;
        Ok(detect_compression(&head).map(|compression| ArchiveFile {
            file,
            size,
            compression,
        }))
    }

    /// The unpacked bytes, from the start.
    fn input(&self) -> io::Result<Input<'_>> {
        (&self.file).rewind()?;
        Ok(match self.compression {
            Compression::Plain => Input::File(&self.file, self.size),
            compression => decompress(compression, &self.file),
        })
    }
}

fn decompress<'a>(compression: Compression, compressed: impl Read + 'a) -> Input<'a> {
    Input::Stream(match compression {
        Compression::Plain => Box::new(compressed),
        Compression::Gzip => Box::new(Gzip::new(BufReader::new(compressed))),
        Compression::Xz => Box::new(XzReader::new_mem_limit(
            BufReader::new(compressed),
            true,
            MAX_XZ_MEMORY_KIB,
        )),
    })
}

/// The decompression limit for an archive of this size. The `members` module exempts the files of Kafka's partition directories.
fn unpacked_limit(size: u64) -> u64 {
    size.saturating_mul(MAX_COMPRESSION_RATIO)
        .clamp(MIN_UNPACK_LIMIT_BYTES, MAX_UNPACKED_BYTES)
}

#[cfg(test)]
mod tests;
