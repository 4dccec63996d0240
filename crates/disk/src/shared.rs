//! [`SharedFiles`]: immutable file contents, with caches for the results derived from them.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use crate::Memo;

/// The contents of a simulation's input files. Each has a [`Memo`] that caches what is computed from it, such as decoded records.
///
/// Files are looked up by memory address, so any zero-copy slice of an input file maps to its memo. A modified copy does not.
#[derive(Clone, Default)]
pub struct SharedFiles {
    by_address: Arc<BTreeMap<usize, Arc<SharedFile>>>,
}

struct SharedFile {
    content: Bytes,
    memo: Memo,
}

/// The location of a slice in a shared file.
#[non_exhaustive]
pub struct SharedRange<'a> {
    /// The whole file.
    pub content: &'a Bytes,
    /// The results that were derived from the file.
    pub memo: &'a Memo,
    pub range: Range<usize>,
}

impl SharedFiles {
    /// Adds a file, unless `content` is a slice of a file that was already added.
    pub fn insert(&mut self, content: &Bytes) {
        self.insert_file(&Arc::new(SharedFile {
            content: content.clone(),
            memo: Memo::default(),
        }));
    }

    /// Adds the files of `other`, and shares their memos.
    pub fn extend(&mut self, other: &SharedFiles) {
        if !Arc::ptr_eq(&self.by_address, &other.by_address) {
            for file in other.by_address.values() {
                self.insert_file(file);
            }
        }
    }

    fn insert_file(&mut self, file: &Arc<SharedFile>) {
        if !file.content.is_empty() && self.find(&file.content).is_none() {
            Arc::make_mut(&mut self.by_address).insert(file.content.as_ptr().addr(), file.clone());
        }
    }

    /// The memo of an arbitrary file, for caching results that depend on several files; `None` if there are no files.
    pub fn any_memo(&self) -> Option<&Memo> {
        self.by_address.values().next().map(|file| &file.memo)
    }

    /// Locates `bytes` in a shared file; `None` if it is empty or not a slice of one.
    pub fn find(&self, bytes: &[u8]) -> Option<SharedRange<'_>> {
        let address = bytes.as_ptr().addr();
        let (start, file) = self.by_address.range(..=address).next_back()?;
        let range = address - start..address - start + bytes.len();
        (!range.is_empty() && range.end <= file.content.len()).then_some(SharedRange {
            content: &file.content,
            memo: &file.memo,
            range,
        })
    }

    /// Joins the leading `parts` that are adjacent in one shared file, and returns their count and the joined slice.
    /// `None` if the first part is not in a shared file.
    pub fn join<'a>(&self, parts: impl IntoIterator<Item = &'a Bytes>) -> Option<(usize, Bytes)> {
        let mut parts = parts.into_iter();
        let SharedRange {
            content, mut range, ..
        } = self.find(parts.next()?)?;
        let mut count = 1;
        for part in parts {
            let rest = &content[range.end..];
            if part.as_ptr() != rest.as_ptr() || part.len() > rest.len() {
                break;
            }
            range.end += part.len();
            count += 1;
        }
        Some((count, content.slice(range)))
    }

    /// The result of `compute`, a pure function of `bytes` and `key`. For a slice of a shared file, it is computed only once.
    /// The result must not contain a `SharedFiles`: that reference cycle would leak the file.
    pub fn cached<K, V>(&self, bytes: &[u8], key: K, compute: impl FnOnce() -> V) -> Arc<V>
    where
        K: PartialEq + Send + Sync + 'static,
        V: Send + Sync + 'static,
    {
        match self.find(bytes) {
            Some(location) => location.memo.get_or_compute((location.range, key), compute),
            None => Arc::new(compute()),
        }
    }
}

/// Two pools are equal if their files are at the same addresses.
impl PartialEq for SharedFiles {
    fn eq(&self, other: &Self) -> bool {
        self.by_address.keys().eq(other.by_address.keys())
    }
}

impl Eq for SharedFiles {}

impl fmt::Debug for SharedFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SharedFiles({})", self.by_address.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_is_reused_only_for_the_same_bytes_and_key() {
        let content = Bytes::from(b"abcdef".to_vec());
        let (mut first, mut files) = (SharedFiles::default(), SharedFiles::default());
        first.insert(&content);
        files.extend(&first);
        assert_eq!(*first.cached(&content, 'a', || 1), 1);
        assert_eq!(*files.cached(&content, 'a', || 2), 1);
        assert_eq!(*files.cached(&content, 'b', || 3), 3);
        assert_eq!(*files.cached(&content[..5], 'a', || 4), 4);
        let copy = content.to_vec();
        assert_eq!(*files.cached(&copy, 'a', || 5), 5);
        assert_eq!(*files.cached(&copy, 'a', || 6), 6);
    }

    #[test]
    fn only_adjacent_slices_of_the_file_are_joined() {
        let memory = Bytes::from(b"abcdef".to_vec());
        let mut files = SharedFiles::default();
        files.insert(&memory.slice(..5));
        let join = |ranges: [Range<usize>; 3]| files.join(&ranges.map(|range| memory.slice(range)));
        assert_eq!(join([0..1, 1..3, 4..5]), Some((2, memory.slice(..3))));
        assert_eq!(join([1..2, 2..5, 5..6]), Some((2, memory.slice(1..5))));
        assert_eq!(join([4..6, 0..1, 1..2]), None);
    }
}
