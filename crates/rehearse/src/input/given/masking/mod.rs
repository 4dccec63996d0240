//! Masks the secrets in a node's files, so that every reader finds the same records, offsets and damage as in the original.
//!
//! The result depends only on the content, so equal batches stay equal on all hosts.
//!
//! Reading order: `batches` (files of record batches), `records` (the content of one batch), `text` (Kafka's small text files).

mod batches;
mod erase;
mod records;
#[cfg(test)]
mod tests;
mod text;

use std::io::{self, Read};

use bytes::Bytes;
use disk::path;
use raft_log::batch::Checksum;
use raft_log::{FileKind, legacy};

use self::batches::MaskedBatches;
pub(super) use self::records::Masker;
pub use self::records::Masking;

/// The size of a producer snapshot without producers. The metadata log has none.
const EMPTY_PRODUCER_SNAPSHOT_BYTES: u64 = 10;

impl Masker {
    /// The masked content of the file at `file`, which has `size` bytes. Only a compressed batch can change the size.
    pub(super) fn mask<'a>(
        &'a mut self,
        file: &str,
        size: u64,
        input: impl Read + 'a,
    ) -> io::Result<Box<dyn Read + 'a>> {
        let (name, mut input) = (path::file_name(file), input.take(size));
        let kind = kind_of(name);
        let checksum = match kind {
            FileKind::Producers if size <= EMPTY_PRODUCER_SNAPSHOT_BYTES => {
                return Ok(Box::new(input));
            }
            FileKind::MetaProperties
            | FileKind::QuorumState
            | FileKind::LeaderEpochs
            | FileKind::PartitionMetadata
            | FileKind::Text => {
                let mut content = Vec::new();
                input.read_to_end(&mut content)?;
                text::mask(kind, &mut content);
                return Ok(Box::new(io::Cursor::new(content)));
            }
            FileKind::Legacy => Checksum::Ignore,
            _ => Checksum::Verify,
        };
        Ok(Box::new(MaskedBatches::new(input, checksum, self)))
    }

    pub(super) fn mask_bytes(&mut self, file: &str, content: &[u8]) -> Bytes {
        let mut masked = Vec::with_capacity(content.len());
        self.mask(file, content.len() as u64, content)
            .and_then(|mut reader| reader.read_to_end(&mut masked))
            .expect("memory can be read");
        masked.into()
    }
}

/// A renamed copy, such as `meta.properties.bak`, has the kind of its original.
fn kind_of(name: &str) -> FileKind {
    let mut originals = [config::meta_properties::FILE_NAME, legacy::FILE_NAME].into_iter();
    FileKind::from_name(
        originals
            .find(|original| name.starts_with(original))
            .unwrap_or(name),
    )
}
