use bytes::Bytes;
use disk::SharedFiles;

/// The content of a file as a list of byte strings, which share the writer's memory. A batch is therefore in memory
/// only once, even if many disks, logs and messages contain it.
#[derive(Clone, Debug, Default)]
pub(super) struct FileContent {
    extents: Vec<Bytes>,
    size: u64,
}

impl FileContent {
    pub(super) fn of(bytes: Bytes) -> Self {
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

    /// Appends bytes. If they continue a slice of a shared file, as fetched bytes do, this slice grows.
    pub(super) fn append_shared(&mut self, bytes: &Bytes, shared: &SharedFiles) {
        if let Some(last) = self.extents.last_mut()
            && let Some((2, joined)) = shared.join([&*last, bytes])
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
            let before = self.size - last.len() as u64;
            self.size = before;
            if before < size {
                self.append(last.slice(..(size - before) as usize));
            }
        }
    }

    /// All bytes: the slices of shared files at the start, and then the rest. The rest is joined, so that the next reader can share it.
    pub(super) fn read_extents(&mut self, shared: &SharedFiles) -> &[Bytes] {
        let kept = self
            .extents
            .iter()
            .take_while(|extent| shared.find(extent).is_some())
            .count();
        if self.extents.len() > kept + 1 {
            let rest = self.extents.split_off(kept);
            self.extents.push(joined(&rest));
        }
        &self.extents
    }

    /// The content in one piece. This copies a shared file to which something was appended.
    pub(super) fn read(&mut self, shared: &SharedFiles) -> Bytes {
        joined(self.read_extents(shared))
    }

    /// Up to `length` bytes from position `at`. Bytes are copied only if the range covers several byte strings.
    pub(super) fn read_at(&self, at: u64, length: u64) -> Bytes {
        joined(&self.extents_at(at, length))
    }

    /// Up to `length` bytes from position `at`, without a copy.
    pub(super) fn extents_at(&self, at: u64, length: u64) -> Vec<Bytes> {
        let end = at.saturating_add(length).min(self.size);
        let mut from = at.min(end);
        let mut parts = Vec::new();
        let mut base = self.size;
        let mut first = self.extents.len();
        // Readers usually need the end, so the search for `from` begins there.
        while first > 0 && base > from {
            first -= 1;
            base -= self.extents[first].len() as u64;
        }
        for extent in &self.extents[first..] {
            if from >= end {
                break;
            }
            let stop = extent.len().min((end - base) as usize);
            parts.push(extent.slice((from - base) as usize..stop));
            base += extent.len() as u64;
            from = base.min(end);
        }
        parts
    }

    /// Whether the content begins with `prefix`. Bytes that both have at the same place in memory are not compared.
    pub(super) fn starts_with(&self, prefix: &FileContent) -> bool {
        let mut at = 0;
        for (own, other) in self.extents.iter().zip(&prefix.extents) {
            if own.as_ptr() != other.as_ptr() {
                break;
            }
            at += own.len().min(other.len()) as u64;
            if own.len() != other.len() {
                break;
            }
        }
        self.size >= prefix.size
            && self.read_at(at, prefix.size - at) == prefix.read_at(at, u64::MAX)
    }
}

fn joined(extents: &[Bytes]) -> Bytes {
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
    fn every_range_and_every_cut_equals_the_plain_vector() {
        let mut content = FileContent::default();
        let mut plain = Vec::new();
        for part in [&b"abc"[..], b"d", b"", b"efgh"] {
            content.append(Bytes::copy_from_slice(part));
            plain.extend_from_slice(part);
        }
        for at in 0..12_usize {
            for length in 0..12_usize {
                let (from, to) = (at.min(8), (at + length).min(8));
                assert_eq!(
                    content.read_at(at as u64, length as u64),
                    plain[from..to],
                    "{at} {length}"
                );
            }
        }
        for size in 0..10_usize {
            let mut cut = content.clone();
            cut.truncate(size as u64);
            let expected = &plain[..size.min(8)];
            assert_eq!(cut.size(), expected.len() as u64);
            assert_eq!(cut.read(&disk::SharedFiles::default()), expected);
        }
    }
}
