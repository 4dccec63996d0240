//! [`Checkpoint`]: reads a checkpoint (snapshot) file.

use std::sync::Arc;

use bytes::Bytes;
use disk::SharedFiles;
use records::OffsetAndEpoch;
use records::control::{ControlRecord, SnapshotHeaderRecord};

use crate::batch::{Batch, BatchReader, Checksum, read_batches_with};
use crate::{Corrupt, CorruptionKind, Damage};

/// Size of the header prefix that ends with the magic byte. It includes the batch's length field.
const HEADER_SIZE_UP_TO_MAGIC: u64 = 17;

/// A checkpoint file: name, id and shared bytes. The content is checked only when it is read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkpoint {
    name: String,
    id: OffsetAndEpoch,
    bytes: Bytes,
    checksum: Checksum,
}

impl Checkpoint {
    /// The file with this name, id and content.
    pub fn new(name: &str, id: OffsetAndEpoch, bytes: Bytes) -> Checkpoint {
        Checkpoint {
            name: name.to_owned(),
            id,
            bytes,
            checksum: Checksum::Verify,
        }
    }

    /// Disables the verification of checksums, to reproduce the bug KAFKA-14104.
    #[must_use]
    pub fn unverified(self) -> Checkpoint {
        Checkpoint {
            checksum: Checksum::Ignore,
            ..self
        }
    }

    /// Path or name of the file, as errors show it.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// End offset (exclusive) and epoch of the last record.
    pub fn id(&self) -> OffsetAndEpoch {
        self.id
    }

    /// Offset of the last log record that the checkpoint covers.
    pub fn last_contained_log_offset(&self) -> i64 {
        self.id.offset - 1
    }

    pub fn bytes(&self) -> &Bytes {
        &self.bytes
    }

    pub fn size(&self) -> u64 {
        self.bytes.len() as u64
    }

    /// At most `max_bytes` of the content from `position` on, for a `FetchSnapshot` response.
    pub fn slice(&self, position: u64, max_bytes: u64) -> Bytes {
        let size = self.bytes.len() as u64;
        let from = position.min(size);
        let to = from.saturating_add(max_bytes).min(size);
        self.bytes.slice(from as usize..to as usize)
    }

    /// Iterates over the batches, with the same checks as Kafka's `RecordsSnapshotReader`.
    pub fn batches(&self) -> CheckpointBatches {
        CheckpointBatches {
            reader: read_batches_with(&self.name, &self.bytes, 0, self.checksum),
            name: self.name.clone(),
            header: None,
            torn: None,
            is_finished: false,
            size: self.size(),
        }
    }

    /// The header record; `None` if the file ends before the end of its first batch.
    pub fn header(&self) -> Result<Option<SnapshotHeaderRecord>, Corrupt> {
        let mut batches = self.batches();
        batches.next().transpose()?;
        Ok(batches.header)
    }

    /// The items of [`Self::batches`], except for valid data batches. The result is cached if `shared` contains this file.
    pub fn control_batches_and_errors(
        &self,
        shared: &SharedFiles,
    ) -> Arc<Vec<Result<Batch, Corrupt>>> {
        let read = || -> Vec<_> {
            let batches = self.batches().map(|item| item.map(|(_, batch)| batch));
            batches
                .filter(|item| !item.as_ref().is_ok_and(Batch::is_valid_data))
                .collect()
        };
        let items = shared.cached(&self.bytes, self.checksum, read);
        // Errors contain the file name, and the same content can have several names.
        if items
            .iter()
            .any(|item| item.as_ref().is_err_and(|error| error.file != self.name))
        {
            return shared.cached(&self.bytes, (self.checksum, self.name.clone()), read);
        }
        items
    }

    /// All control records in order, header and footer included.
    pub fn control_records(&self) -> Result<Vec<ControlRecord>, Corrupt> {
        let mut records = Vec::new();
        for batch in self.batches() {
            let (position, batch) = batch?;
            if batch.is_control() {
                let decoded = batch.shared_control_records();
                records.extend_from_slice(
                    &decoded.map_err(|error| error.in_file(&self.name, position))?,
                );
            }
        }
        Ok(records)
    }
}

/// Iterator over the batches of a checkpoint and their positions.
///
/// The checks are the same as in Kafka. The first batch must be a control batch that begins with a header, and the
/// checksums must be valid. A footer is not required. If the file ends inside a batch, iteration ends
/// without an error, and [`CheckpointBatches::torn`] returns the details.
#[derive(Clone, Debug)]
pub struct CheckpointBatches {
    reader: BatchReader,
    name: String,
    header: Option<SnapshotHeaderRecord>,
    torn: Option<Corrupt>,
    is_finished: bool,
    size: u64,
}

impl CheckpointBatches {
    /// The header record, after the first batch has been read.
    pub fn header(&self) -> Option<&SnapshotHeaderRecord> {
        self.header.as_ref()
    }

    /// The error for an incomplete last batch; `None` if there is none, or the iterator has not reached it yet.
    pub fn torn(&self) -> Option<&Corrupt> {
        self.torn.as_ref()
    }

    /// Position after the last complete batch so far.
    pub fn position(&self) -> u64 {
        self.reader.position()
    }

    fn read_header(&self, position: u64, batch: &Batch) -> Result<SnapshotHeaderRecord, Corrupt> {
        const EXPECTED: &str = "a control batch that begins with a SnapshotHeader";
        let missing_header = |found| {
            Corrupt::invalid(&self.name, position, EXPECTED, found)
                .with_kind(CorruptionKind::NoSnapshotHeader)
        };
        if !batch.is_control() {
            return Err(missing_header("a data batch"));
        }
        let records = batch
            .shared_control_records()
            .map_err(|error| error.in_file(&self.name, position))?;
        match records.first() {
            Some(ControlRecord::SnapshotHeader(header)) => Ok(header.clone()),
            other => {
                let found = other.map_or("no record", ControlRecord::type_name);
                Err(missing_header(found))
            }
        }
    }
}

impl Iterator for CheckpointBatches {
    type Item = Result<(u64, Batch), Corrupt>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.is_finished {
            return None;
        }
        let position = self.reader.position();
        let next = match self.reader.next()? {
            // A file too short to give the size of its first batch is an error in Kafka, not a torn tail
            // (4.4:raft/…/internals/RecordsIterator.java).
            Err(error) if position == 0 && self.size < HEADER_SIZE_UP_TO_MAGIC => Some(Err(error)),
            Err(error) if error.damage == Damage::Torn => {
                self.torn = Some(error);
                None
            }
            Err(error) => Some(Err(error)),
            Ok(batch) if self.header.is_none() => {
                Some(self.read_header(position, &batch).map(|header| {
                    self.header = Some(header);
                    (position, batch)
                }))
            }
            Ok(batch) => Some(Ok((position, batch))),
        };
        self.is_finished = !matches!(next, Some(Ok(_)));
        next
    }
}
