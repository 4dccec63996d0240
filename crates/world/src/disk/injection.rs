//! Fires the armed faults of a disk.

use bytes::Bytes;
use disk::{DiskError, DiskState, Operation, Result};

use super::fault::{DiskFault, FaultEffect};
use super::sim_disk::{CrashState, SimDisk};

pub(super) const NO_SPACE: &str = "no space left on device";

impl SimDisk {
    /// Counts the operation and fires any fault that is due. Returns an error if the operation must fail.
    pub(super) fn check_faults(&mut self, operation: Operation, path: &str) -> Result<()> {
        self.check_faults_for_paths(operation, path, None)
    }

    /// Like `check_faults`. For a rename, `source` is the source path, and a fault can match either name.
    pub(super) fn check_faults_for_paths(
        &mut self,
        operation: Operation,
        path: &str,
        source: Option<&str>,
    ) -> Result<()> {
        if self.crash_state == CrashState::Crashed {
            return Err(DiskError::Crash);
        }
        if let Some(operation_log) = &mut self.operation_log {
            operation_log.push((operation, path.into()));
        }
        if operation.changes_disk() {
            if !matches!(
                operation,
                Operation::Append | Operation::Sync | Operation::SyncDirectory
            ) {
                self.before_change();
            }
            self.operations += 1;
        }
        if self.disk_state != DiskState::Healthy {
            if let DiskState::Slow(latency) = self.disk_state {
                self.disk_latency += latency;
                self.degraded_operations += 1;
            }
            self.check_state(operation, path)?;
        }
        if self.faults.is_empty() {
            return Ok(());
        }
        self.fire_due_fault(operation, path, source, |_| true)
    }

    /// Like `check_faults`, for [`disk::Disk::probe`]. The operation has no number, so only an error that names its kind can hit it.
    pub(super) fn check_omitted_operation(
        &mut self,
        operation: Operation,
        path: &str,
    ) -> Result<()> {
        self.check_state(operation, path)?;
        self.fire_due_fault(operation, path, None, |fault| {
            fault.operation.is_some() && matches!(fault.effect, FaultEffect::Fail(_))
        })
    }

    /// Fails an operation that a full or read-only disk refuses. An append to a full disk fails later, as a partial write.
    fn check_state(&mut self, operation: Operation, path: &str) -> Result<()> {
        let reason = match (self.disk_state, operation) {
            // Creating a directory is exempt: after a node's first start, its directories exist and nothing is written.
            (_, Operation::CreateDirectory) => return Ok(()),
            (DiskState::Full, Operation::Create) if self.freed_bytes == 0 => NO_SPACE,
            (DiskState::ReadOnly, _) if operation.changes_disk() => "read-only file system",
            _ => return Ok(()),
        };
        self.errors += 1;
        self.degraded_operations += 1;
        self.record_fault(reason, operation);
        Err(DiskError::failed(operation, path, reason))
    }

    /// Like `check_faults`, for a sync. Returns false if a fault turns the sync into a no-op.
    pub(super) fn check_sync_faults(&mut self, operation: Operation, path: &str) -> Result<bool> {
        self.check_faults(operation, path)?;
        // Kafka syncs a segment's offset index and time index with it, and the model has no index files
        // (`flush` in `4.4:storage/…/log/LogSegment.java`).
        let is_segment = operation == Operation::Sync && path.strip_suffix(".log").is_some();
        self.sync_count = self
            .sync_count
            .saturating_add(if is_segment { 3 } else { 1 });
        Ok(!std::mem::take(&mut self.ignores_sync))
    }

    pub(super) fn apply_flip(&mut self, bytes: Bytes) -> Bytes {
        let Some(bit) = self.pending_flip.take() else {
            return bytes;
        };
        // A flip in a one-byte read goes unnoticed: a running node has its log in memory, and reads a byte only to probe for I/O errors.
        self.ineffective_flips += u64::from(bytes.len() <= 1);
        let mut bytes = bytes.to_vec();
        let bits = bytes.len() as u64 * 8;
        if let Some(bit) = bit.checked_rem(bits) {
            bytes[(bit / 8) as usize] ^= 1 << (bit % 8);
        }
        bytes.into()
    }

    fn fire_due_fault(
        &mut self,
        operation: Operation,
        path: &str,
        source: Option<&str>,
        can_fire: impl Fn(&DiskFault) -> bool,
    ) -> Result<()> {
        let mut due_fault = None;
        for (index, fault) in self.faults.iter_mut().enumerate() {
            let matches = |path| can_fire(fault) && fault.matches(operation, path);
            if matches(path) || source.is_some_and(matches) {
                if fault.after == 0 {
                    due_fault = due_fault.or(Some(index));
                } else {
                    fault.after -= 1;
                }
            }
        }
        let Some(index) = due_fault else {
            return Ok(());
        };
        let effect = self.faults.remove(index).effect;
        self.errors += u64::from(!matches!(
            effect,
            FaultEffect::Crash | FaultEffect::PowerLoss(_)
        ));
        self.record_fault(effect.name(), operation);
        match effect {
            FaultEffect::Crash => {
                self.crash_state = CrashState::Crashed;
                Err(DiskError::Crash)
            }
            FaultEffect::PowerLoss(seed) => {
                self.lose_unsynced(seed);
                self.crash_state = CrashState::Crashed;
                Err(DiskError::Crash)
            }
            FaultEffect::IgnoreSync => {
                self.ignores_sync = true;
                Ok(())
            }
            FaultEffect::FlipBit(bit) => {
                self.pending_flip = Some(bit);
                Ok(())
            }
            FaultEffect::Fail(reason) => Err(DiskError::failed(operation, path, &reason)),
        }
    }
}
