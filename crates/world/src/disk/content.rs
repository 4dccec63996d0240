use bytes::Bytes;
use disk::SharedFiles;

/// The content of a file as a list of extents. Extents share the writer's buffers, so a replicated batch is in memory only once.
#[derive(Clone, Debug, Default)]
pub(super) struct FileContent {
    extents: Vec<Bytes>,
    size: u64,
}

impl FileContent {
    pub(super) fn new(bytes: Bytes) -> Self {
        let mut content = FileContent::default();
        content.append(bytes);
        content
    }

    pub(super) fn size(&self) -> u64 {
        self.size
    }

    pub(super) fn append(&mut self, bytes: Bytes) {
        if !bytes.is_empty() {
            self.size += bytes.len() as u64;
            self.extents.push(bytes);
        }
    }

    /// Appends bytes. If they directly follow the last extent in one of the `shared` buffers, that extent grows instead.
    pub(super) fn append_shared(&mut self, bytes: &Bytes, shared: &SharedFiles) {
        if let Some(last) = self.extents.last_mut()
            && let Some((part_count, joined)) = shared.join([&*last, bytes])
            && part_count == 2
        {
            *last = joined;
            self.size += bytes.len() as u64;
        } else {
            self.append(bytes.clone());
        }
    }

    /// Truncates to `size` bytes. A larger size changes nothing.
    pub(super) fn truncate(&mut self, size: u64) {
        while self.size > size {
            let last = self.extents.pop().expect("a file with bytes has an extent");
            let extent_start = self.size - last.len() as u64;
            self.size = extent_start;
            if extent_start < size {
                self.append(last.slice(..(size - extent_start) as usize));
            }
        }
    }

    /// Returns all extents. Leading ones that are slices of `shared` buffers stay as they are; the rest are first merged into one.
    pub(super) fn read_extents(&mut self, shared: &SharedFiles) -> &[Bytes] {
        let shared_count = self
            .extents
            .iter()
            .take_while(|extent| shared.find(extent).is_some())
            .count();
        if self.extents.len() > shared_count + 1 {
            let rest = self.extents.split_off(shared_count);
            self.extents.push(concat(&rest));
        }
        &self.extents
    }

    /// Returns the content as one buffer, which requires a copy if several extents remain.
    pub(super) fn read(&mut self, shared: &SharedFiles) -> Bytes {
        concat(self.read_extents(shared))
    }

    /// Reads up to `length` bytes from `position`. Bytes are copied only if the range spans several extents.
    pub(super) fn read_at(&self, position: u64, length: u64) -> Bytes {
        concat(&self.extents_at(position, length))
    }

    /// Up to `length` bytes from `position`, without a copy.
    pub(super) fn extents_at(&self, position: u64, length: u64) -> Vec<Bytes> {
        let end = position.saturating_add(length).min(self.size);
        let mut from = position.min(end);
        let mut parts = Vec::new();
        let mut extent_start = self.size;
        let mut first = self.extents.len();
        // Readers usually need the end, so the search for `from` begins there.
        while first > 0 && extent_start > from {
            first -= 1;
            extent_start -= self.extents[first].len() as u64;
        }
        for extent in &self.extents[first..] {
            if from >= end {
                break;
            }
            let end_in_extent = extent.len().min((end - extent_start) as usize);
            parts.push(extent.slice((from - extent_start) as usize..end_in_extent));
            extent_start += extent.len() as u64;
            from = extent_start.min(end);
        }
        parts
    }

    /// Whether the content begins with `prefix`. Leading extents that share a buffer are not compared byte by byte.
    pub(super) fn starts_with(&self, prefix: &FileContent) -> bool {
        let mut position = 0;
        for (extent, other) in self.extents.iter().zip(&prefix.extents) {
            if extent.as_ptr() != other.as_ptr() {
                break;
            }
            position += extent.len().min(other.len()) as u64;
            if extent.len() != other.len() {
                break;
            }
        }
        self.size >= prefix.size
            && self.read_at(position, prefix.size - position) == prefix.read_at(position, u64::MAX)
    }
}

fn concat(extents: &[Bytes]) -> Bytes {
    match extents {
        [only] => only.clone(),
        several => several.concat().into(),
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::FileContent;

    #[test]
    fn reads_and_truncations_match_a_vec() {
        let mut content = FileContent::default();
        let mut reference = Vec::new();
        for part in [&b"abc"[..], b"d", b"", b"efgh"] {
            content.append(Bytes::copy_from_slice(part));
            reference.extend_from_slice(part);
        }
        for position in 0..12_usize {
            for length in 0..12_usize {
                let (from, to) = (position.min(8), (position + length).min(8));
                let bytes = content.read_at(position as u64, length as u64);
                assert_eq!(bytes, reference[from..to], "{position} {length}");
            }
        }
        for size in 0..10_usize {
            let mut truncated = content.clone();
            truncated.truncate(size as u64);
            let expected = &reference[..size.min(8)];
            assert_eq!(truncated.size(), expected.len() as u64);
            assert_eq!(truncated.read(&disk::SharedFiles::default()), expected);
        }
    }
}
