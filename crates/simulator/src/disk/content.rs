use bytes::{Bytes, BytesMut};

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

    /// All bytes. This joins the byte strings, so that the next reader can share the result.
    pub(super) fn read(&mut self) -> Bytes {
        if self.extents.len() > 1 {
            let mut joined = BytesMut::with_capacity(self.size as usize);
            for extent in &self.extents {
                joined.extend_from_slice(extent);
            }
            self.extents = vec![joined.freeze()];
        }
        self.extents.first().cloned().unwrap_or_default()
    }

    /// Up to `length` bytes from position `at`. Bytes are copied only if the range covers several byte strings.
    pub(super) fn read_at(&self, at: u64, length: u64) -> Bytes {
        let end = at.saturating_add(length).min(self.size);
        let mut from = at.min(end);
        let mut parts: Vec<Bytes> = Vec::new();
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
            let start = (from - base) as usize;
            let stop = extent.len().min((end - base) as usize);
            let part = extent.slice(start..stop);
            if parts.is_empty() && base + stop as u64 == end {
                return part;
            }
            parts.push(part);
            base += extent.len() as u64;
            from = base.min(end);
        }
        parts.concat().into()
    }
}

#[cfg(test)]
mod tests {
    use super::FileContent;
    use bytes::Bytes;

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
            assert_eq!(
                (cut.size(), cut.read()),
                (
                    size.min(8) as u64,
                    Bytes::copy_from_slice(&plain[..size.min(8)])
                )
            );
        }
    }
}
