//! Writes the files of a [`FormatPlan`] with the same disk operations as Kafka.

use config::{java_date, meta_properties};
use disk::{Disk, DiskError, path};
use raft_log::checkpoint::{
    BOOTSTRAP_SNAPSHOT_ID, CheckpointWriter, KRaftRecords, RawSnapshotWriter,
};
use raft_log::file::{Step, TempFileCleanup};
use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::{file, legacy};
use records::control::KRaftVersionRecord;
use releases::storage::BootstrapFile;
use releases::{Safeguard, mutant};

use crate::ValueSource;
use crate::plan::{FormatPlan, PlannedDirectory};

/// The `expect` message for encoding errors, which planning has already ruled out.
const PLAN_INVARIANT: &str = "the plan holds records that can be encoded and fit into a batch";

impl FormatPlan {
    /// Formats the directories one after the other. In each directory, `meta.properties` is written last.
    ///
    /// If the process crashes partway, earlier directories are formatted, and later ones are unchanged. The
    /// current directory may contain a bootstrap file but no `meta.properties`. It is treated as unformatted, and
    /// formatting it again replaces the file. A `.tmp` or `.part` file may remain, but no reader uses it.
    pub fn write(
        &self,
        disk: &mut impl Disk,
        values: &mut impl ValueSource,
    ) -> Result<(), DiskError> {
        for directory in &self.directories {
            self.write_directory(directory, disk, values)?;
        }
        Ok(())
    }

    fn write_directory(
        &self,
        directory: &PlannedDirectory,
        disk: &mut impl Disk,
        values: &mut impl ValueSource,
    ) -> Result<(), DiskError> {
        disk.create_dir_all(&path::normalize(&directory.path))?;
        if mutant!(self.mutants, FormatWritesMetaFirst) {
            write_meta_properties(directory, disk, values)?;
            return self.write_bootstrap_files(directory, disk, values);
        }
        match self.write_bootstrap_files(directory, disk, values) {
            Err(DiskError::Failed { .. }) if mutant!(self.mutants, FormatIgnoresDiskError) => {}
            result => result?,
        }
        write_meta_properties(directory, disk, values)
    }

    fn write_bootstrap_files(
        &self,
        directory: &PlannedDirectory,
        disk: &mut impl Disk,
        values: &mut impl ValueSource,
    ) -> Result<(), DiskError> {
        let dir = &directory.path;
        if self.writes_legacy_file() {
            let content = legacy::to_bytes(&self.bootstrap_records, || values.now_ms())
                .expect(PLAN_INVARIANT);
            let sync = match self.legacy_file_sync {
                Safeguard::Present => Step::Done,
                Safeguard::Missing => Step::Omitted,
            };
            legacy::write_with_optional_sync(disk, dir, &content, sync)?;
        }
        let seems_written = mutant!(self.mutants, FormatTrustsLeftovers)
            && disk
                .list(&path::normalize(dir))?
                .iter()
                .any(|entry| entry.name == METADATA_LOG_DIR_NAME);
        if self.writes_zero_checkpoint(directory) && !seems_written {
            self.write_zero_checkpoint(dir, disk, values)?;
        }
        if self.bootstrap_file == BootstrapFile::ZeroCheckpointAndLegacyDeleted {
            file::remove_if_exists(disk, &path::join(dir, legacy::FILE_NAME))?;
        }
        Ok(())
    }

    /// Writes the snapshot at offset 0. Before 4.4 it contains only control records, because `bootstrap.checkpoint`
    /// contains the metadata records.
    fn write_zero_checkpoint(
        &self,
        dir: &str,
        disk: &mut impl Disk,
        values: &mut impl ValueSource,
    ) -> Result<(), DiskError> {
        let kraft_records = match self.kraft_version {
            0 => KRaftRecords::Absent,
            kraft_version => KRaftRecords::Present {
                version: KRaftVersionRecord {
                    kraft_version,
                    ..KRaftVersionRecord::default()
                },
                voters: self.voters.clone(),
            },
        };
        let last_contained_log_timestamp = values.now_ms();
        let partition_dir = path::join(dir, METADATA_LOG_DIR_NAME);
        let id = BOOTSTRAP_SNAPSHOT_ID;
        let mut snapshot =
            RawSnapshotWriter::create(disk, &partition_dir, id, values.file_number())?;
        let mut writer = CheckpointWriter::new(
            id,
            last_contained_log_timestamp,
            kraft_records,
            values.now_ms(),
        )
        .expect(PLAN_INVARIANT);
        let mut batches = Vec::new();
        if !self.writes_legacy_file() {
            let appended = writer.append(&self.bootstrap_records, values.now_ms());
            batches.extend(appended.expect(PLAN_INVARIANT));
        }
        batches.extend(writer.finish(values.now_ms()).expect(PLAN_INVARIANT));
        for batch in batches {
            snapshot.append(disk, batch.bytes())?;
        }
        snapshot.freeze(disk)?;
        Ok(())
    }
}

fn write_meta_properties(
    directory: &PlannedDirectory,
    disk: &mut impl Disk,
    values: &mut impl ValueSource,
) -> Result<(), DiskError> {
    let date = java_date(values.now_ms());
    let meta = directory.meta.to_bytes(&date);
    let target = path::join(&directory.path, meta_properties::FILE_NAME);
    file::replace(disk, &target, &meta, TempFileCleanup::Remove)
}
