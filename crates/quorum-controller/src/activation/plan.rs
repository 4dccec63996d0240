//! [`Plan`]: what an activation will write.

use records::metadata::{
    AbortTransactionRecord, BeginTransactionRecord, EndTransactionRecord, VersionedRecord,
};

use crate::bootstrap::BootstrapMetadata;
use crate::result::Atomicity;
use crate::zk_migration::ZkStep;

/// The steps of an activation. The fields from `abort` on are in the order of their records.
#[derive(Default)]
pub(super) struct Plan<'a> {
    /// The name of the metadata.version that applies.
    pub(super) version: String,
    pub(super) transactions: Transactions,
    /// The origin of `records`; `None` if no bootstrap records are written.
    pub(super) bootstrap: Option<&'a BootstrapMetadata>,
    /// Whether to abort the transaction that an earlier leader has left open.
    pub(super) abort: bool,
    pub(super) begin: bool,
    pub(super) records: Vec<VersionedRecord>,
    pub(super) zk: ZkStep,
    pub(super) elr_config: Option<VersionedRecord>,
    pub(super) end: bool,
}

/// Whether a metadata.version has metadata transactions.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Transactions {
    Supported,
    #[default]
    Unsupported,
}

impl Plan<'_> {
    /// The bootstrap records are committed all or none. Without a transaction, only a single batch ensures that.
    pub(super) fn atomicity(&self) -> Atomicity {
        match (self.bootstrap, self.transactions) {
            (Some(_), Transactions::Supported) => Atomicity::MayBeSplit,
            (Some(_), Transactions::Unsupported) | (None, _) => Atomicity::Atomic,
        }
    }

    pub(super) fn to_records(&self) -> Vec<VersionedRecord> {
        let mut records = Vec::new();
        records.extend(self.abort.then(abort_record));
        records.extend(self.begin.then(begin_record));
        records.extend_from_slice(&self.records);
        records.extend(self.zk.record.clone());
        records.extend(self.elr_config.clone());
        records.extend(
            self.end
                .then(|| VersionedRecord::new(0, EndTransactionRecord::default())),
        );
        records
    }
}

fn abort_record() -> VersionedRecord {
    let reason = Some("Controller failover".to_owned());
    VersionedRecord::new(
        0,
        AbortTransactionRecord {
            reason,
            ..Default::default()
        },
    )
}

fn begin_record() -> VersionedRecord {
    let name = Some("Bootstrap records".to_owned());
    VersionedRecord::new(
        0,
        BeginTransactionRecord {
            name,
            ..Default::default()
        },
    )
}
