//! Helpers for the directory tree of a simulated disk, which is a sorted map from normalized paths to entries.

use std::borrow::Cow;
use std::ops::Bound;
use std::sync::Arc;

use disk::path as paths;
use imbl::OrdMap;

use super::file::FileId;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DirEntry {
    Directory,
    File(FileId),
}

pub(super) fn normalize(path: &str) -> Cow<'_, str> {
    let bytes = path.as_bytes();
    // Look for `//` and `/.`. This runs for every disk operation, and a fold without short-circuiting can be vectorized.
    let pairs = bytes.iter().zip(bytes.get(1..).unwrap_or_default());
    let needs_cleaning = pairs.fold(false, |found, (byte, next)| {
        found | ((*byte == b'/') & matches!(next, b'/' | b'.'))
    });
    let is_normalized =
        !path.starts_with("./") && !needs_cleaning && (path == "/" || !path.ends_with(['/', '.']));
    if is_normalized {
        Cow::Borrowed(path)
    } else {
        Cow::Owned(paths::clean(path))
    }
}

/// The common prefix of all paths below the directory.
pub(super) fn prefix_of(dir: &str) -> String {
    match dir {
        "" | "/" => dir.to_owned(),
        _ => [dir, "/"].concat(),
    }
}

pub(super) fn is_root(dir: &str) -> bool {
    dir.is_empty() || dir == "/"
}

pub(super) fn descendants<'a>(
    names: &'a OrdMap<Arc<str>, DirEntry>,
    prefix: &'a str,
) -> impl Iterator<Item = (&'a Arc<str>, &'a DirEntry)> {
    names
        .range::<_, str>((Bound::Included(prefix), Bound::Unbounded))
        .take_while(move |(path, _)| path.starts_with(prefix))
}

/// The direct entries of a directory. `prefix` is its path with a `/` at the end.
pub(super) fn children<'a>(
    names: &'a OrdMap<Arc<str>, DirEntry>,
    prefix: &'a str,
) -> impl Iterator<Item = (&'a Arc<str>, &'a DirEntry)> {
    descendants(names, prefix).filter(move |(path, _)| !path[prefix.len()..].contains('/'))
}

/// Whether the file is a segment or a checkpoint, whose content several disks can share in memory.
pub(super) fn is_shareable(path: &str) -> bool {
    matches!(path.rsplit_once('.'), Some((_, "log" | "checkpoint")))
}
