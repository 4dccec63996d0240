//! `bootstrap.checkpoint`: the bootstrap records in a log directory. `kafka-storage format` writes this file up to Kafka 4.3,
//! and every release reads it. It is called legacy because later releases write the records to the snapshot at offset 0.
//!
//! The file has the batches of a [checkpoint](crate::checkpoint), with epoch 0 and no records about the quorum.

use bytes::Bytes;
use disk::{Disk, DiskError, path};
use records::EncodeError;
use records::build::Schemas;
use records::control::{ControlRecord, SnapshotFooterRecord, SnapshotHeaderRecord};
use records::metadata::VersionedRecord;

use crate::batch::{
    Batch, BatchBuilder, Checksum, MAX_BATCH_SIZE_BYTES, RecordRules, read_batches_with,
};
use crate::file::{Step, remove_if_exists};
use crate::{Corrupt, Damage};

/// Name of the file in a log directory.
pub const FILE_NAME: &str = "bootstrap.checkpoint";

/// One batch of the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LegacyBatch {
    /// Control records: header and footer.
    Control(Vec<ControlRecord>),
    Data(Vec<VersionedRecord>),
}

/// The content of the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LegacyFile {
    pub batches: Vec<LegacyBatch>,
    /// The error for an incomplete last batch, which Kafka ignores; `None` if all batches are complete.
    pub torn: Option<Corrupt>,
}

impl LegacyFile {
    /// Reads the file like Kafka's `BatchFileReader`. It requires neither header nor footer, and does not verify
    /// checksums. An incomplete last batch is skipped, and reported in `torn`.
    pub fn parse(file: &str, bytes: &Bytes) -> Result<LegacyFile, Corrupt> {
        let mut parsed = LegacyFile {
            batches: Vec::new(),
            torn: None,
        };
        let mut reader = read_batches_with(file, bytes, 0, Checksum::Ignore);
        loop {
            let position = reader.position();
            match reader.next() {
                None => return Ok(parsed),
                Some(Err(error)) if error.damage == Damage::Torn => {
                    parsed.torn = Some(error);
                    return Ok(parsed);
                }
                Some(batch) => parsed.batches.push(decode_batch(file, position, &batch?)?),
            }
        }
    }

    /// The bootstrap records in order.
    pub fn records(&self) -> impl Iterator<Item = &VersionedRecord> {
        self.batches.iter().flat_map(|batch| match batch {
            LegacyBatch::Data(records) => records.as_slice(),
            LegacyBatch::Control(_) => &[],
        })
    }

    /// The control records in order. Their types are not checked here, because releases differ: 4.4 accepts all types, and earlier
    /// releases accept only leader change, header and footer.
    pub fn control_records(&self) -> impl Iterator<Item = &ControlRecord> {
        self.batches.iter().flat_map(|batch| match batch {
            LegacyBatch::Control(records) => records.as_slice(),
            LegacyBatch::Data(_) => &[],
        })
    }
}

fn decode_batch(file: &str, position: u64, batch: &Batch) -> Result<LegacyBatch, Corrupt> {
    let views = batch.records_with(RecordRules::Plain);
    let parsed = if batch.is_control() {
        views
            .map(|view| view?.control(batch))
            .collect::<Result<_, _>>()
            .map(LegacyBatch::Control)
    } else {
        views
            .map(|view| view?.value_as_data(batch, Schemas::Published))
            .collect::<Result<_, _>>()
            .map(LegacyBatch::Data)
    };
    parsed.map_err(|error| error.in_file(file, position))
}

/// The content of a file with these records. `clock` is called once for each batch, when the batch begins.
///
/// The content is a header with timestamp 0, the records, and a footer, all with epoch 0. There are no kraft.version or voters records
/// (4.3:metadata/…/BatchFileWriter.java).
pub fn to_bytes(
    records: &[VersionedRecord],
    mut clock: impl FnMut() -> i64,
) -> Result<Bytes, EncodeError> {
    let header = SnapshotHeaderRecord::default().into();
    let mut batches = vec![control_batch(&header, 0, clock())?];
    let mut next_offset = 1;
    let mut open_batch: Option<BatchBuilder> = None;
    for record in records {
        let mut value = Vec::new();
        record.encode(&mut value)?;
        let is_full = |builder: &BatchBuilder| {
            let size = builder.size() + BatchBuilder::record_size(builder.count(), value.len());
            size > MAX_BATCH_SIZE_BYTES
        };
        if open_batch.as_ref().is_some_and(is_full) {
            batches.extend(open_batch.take().map(BatchBuilder::finish));
        }
        let builder = open_batch.get_or_insert_with(|| BatchBuilder::data(next_offset, 0, clock()));
        builder.append_value(&value);
        next_offset = builder.next_offset();
    }
    batches.extend(open_batch.map(BatchBuilder::finish));
    let footer = SnapshotFooterRecord::default().into();
    batches.push(control_batch(&footer, next_offset, clock())?);
    let bytes: Vec<&[u8]> = batches.iter().map(|batch| &batch.bytes()[..]).collect();
    Ok(Bytes::from(bytes.concat()))
}

fn control_batch(record: &ControlRecord, offset: i64, now_ms: i64) -> Result<Batch, EncodeError> {
    let mut builder = BatchBuilder::control(offset, 0, now_ms);
    builder.append_control(record)?;
    Ok(builder.finish())
}

/// Writes the file like Kafka: to a `.tmp` file that is then renamed, without a sync.
pub fn write(disk: &mut dyn Disk, dir: &str, content: &Bytes) -> Result<(), DiskError> {
    write_with_optional_sync(disk, dir, content, Step::Omitted)
}

/// Like [`write()`], but can sync the content before the rename, which no release of Kafka does.
#[doc(hidden)]
pub fn write_with_optional_sync(
    disk: &mut dyn Disk,
    dir: &str,
    content: &Bytes,
    sync: Step,
) -> Result<(), DiskError> {
    let target = path::join(dir, FILE_NAME);
    let temporary = format!("{target}.tmp");
    // `create` empties an old file anyway. The sync takes the place of the removal, so that a fault which counts disk operations hits
    // the same later one in both variants.
    if sync == Step::Omitted {
        remove_if_exists(disk, &temporary)?;
    }
    disk.create(&temporary)?;
    disk.append(&temporary, content)?;
    if sync == Step::Done {
        disk.sync(&temporary)?;
    }
    match disk.rename(&temporary, &target) {
        Err(error @ DiskError::Failed { .. }) => {
            remove_if_exists(disk, &temporary)?;
            Err(error)
        }
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use disk::MemDisk;

    use super::*;
    use crate::checkpoint::tests::metadata_version;

    fn sample_file() -> Bytes {
        let mut now = 0;
        let clock = || {
            now += 1;
            now
        };
        to_bytes(&[metadata_version(21)], clock).unwrap()
    }

    #[test]
    fn the_file_round_trips() {
        let bytes = sample_file();
        assert_eq!(bytes.len(), 249);
        let file = LegacyFile::parse("bootstrap.checkpoint", &bytes).unwrap();
        assert_eq!(file.records().collect::<Vec<_>>(), [&metadata_version(21)]);
        assert_eq!(file.control_records().count(), 2);
        assert_eq!(file.torn, None);
    }

    #[test]
    fn a_corrupt_feature_level_is_not_detected() {
        let mut bytes = sample_file().to_vec();
        let index = bytes.windows(2).position(|pair| pair == [0, 21]).unwrap();
        bytes[index] = 0xff;
        let file = LegacyFile::parse("f", &Bytes::from(bytes)).unwrap();
        assert_eq!(
            file.records().collect::<Vec<_>>(),
            [&metadata_version(-235)]
        );
    }

    #[test]
    fn a_truncated_file_yields_its_complete_batches() {
        let content = sample_file();
        for (length, batches) in [(0, 0), (10, 0), (83, 1), (100, 1), (174, 2), (200, 2)] {
            let file = LegacyFile::parse("f", &content.slice(..length)).unwrap();
            assert_eq!(file.batches.len(), batches);
            assert_eq!(file.torn.is_some(), ![0, 83, 174].contains(&length));
        }
    }

    #[test]
    fn an_existing_file_is_replaced() {
        let mut disk = MemDisk::new();
        disk.create("bootstrap.checkpoint").unwrap();
        disk.create("bootstrap.checkpoint.tmp").unwrap();
        write(&mut disk, "", &sample_file()).unwrap();
        assert_eq!(disk.read("bootstrap.checkpoint").unwrap(), sample_file());
        assert_eq!(disk.list("").unwrap().len(), 1);
    }
}
