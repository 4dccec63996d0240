//! The first records that a new active controller writes
//! (`4.4:metadata/…/controller/ActivationRecordsGenerator.java`).

use determinism::Time;
use image::MetadataImage;
use image::parts::configs::BROKER;
use records::feature::{
    Capability, ELIGIBLE_LEADER_REPLICAS_VERSION, FeatureTable, KRAFT_VERSION, METADATA_VERSION,
    MetadataVersion,
};
use records::metadata::{
    AbortTransactionRecord, BeginTransactionRecord, ConfigRecord, EndTransactionRecord,
    MetadataRecord, VersionedRecord, ZkMigrationStateRecord,
};
use releases::bootstrap::MissingFile;
use releases::controller::{ElrConfigRecord, ZkMigration, ZkStateRecord};
use releases::{ControllerRules, Mutants, mutant}; // `mutant!` is true if a test has injected that bug.

use crate::bootstrap::{BootstrapError, BootstrapMetadata, BootstrapSource, version_name};
use crate::config::{ControllerConfig, ZkMigrationConfig};
use crate::result::{Atomicity, ControllerResult};
use crate::zk_migration;

#[doc(hidden)]
pub use crate::compat::ActivationRefusal;

/// Whether the activation considers the log empty. Kafka releases use different criteria.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogContent {
    /// The controller considers the log empty, so the bootstrap records are written.
    Empty,
    NotEmpty,
}

/// The records that a controller wrote when it became active, and the state that determined them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Activation {
    pub at: Time,
    /// The epoch in which the controller became active.
    pub epoch: i32,
    pub log: LogContent,
    /// The source of the bootstrap records; `None` if none were written.
    pub source: Option<BootstrapSource>,
    /// The number of bootstrap records that were written.
    pub bootstrap_records: usize,
    pub records: Vec<VersionedRecord>,
    /// The atomicity of the write: whether all records had to be in one batch.
    pub shape: Atomicity,
    /// Start offset of the transaction that was aborted, if there was one.
    pub aborted_transaction: Option<i64>,
    /// The name of the bootstrap metadata.version if the log was empty, and otherwise of the current one.
    pub metadata_version: String,
    /// The diagnostic message that the controller logs for this activation.
    pub message: String,
}

/// Why an activation fails. The failure is fatal.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ActivationError {
    /// A transaction is open, but the current metadata.version does not support transactions.
    #[error(
        "the transaction that began at offset {start} is open, but metadata.version {version} has no transactions"
    )]
    TransactionUnsupported {
        /// Start offset of the transaction.
        start: i64,
        /// Name of the current metadata.version.
        version: String,
    },
    #[error(transparent)]
    Bootstrap(#[from] BootstrapError),
    /// A migration from `ZooKeeper` cannot begin in this cluster (3.9).
    #[error("the migration from ZooKeeper is enabled, but {0}")]
    ZkMigration(String),
}

pub(crate) struct ActivationInput<'a> {
    pub(crate) now: Time,
    pub(crate) epoch: i32,
    pub(crate) config: &'a ControllerConfig,
    pub(crate) rules: &'a ControllerRules,
    pub(crate) mutants: Mutants,
    pub(crate) features: &'static FeatureTable,
    pub(crate) bootstrap: &'a BootstrapMetadata,
    pub(crate) missing_file: MissingFile,
    pub(crate) log: LogContent,
    pub(crate) transaction_start: Option<i64>,
    /// The current metadata.version, if the log is not empty.
    pub(crate) current_version: Option<MetadataVersion>,
    pub(crate) image: &'a MetadataImage,
}

impl ActivationInput<'_> {
    /// The bootstrap records, or an error if no bootstrap file exists and the release does not fall back to defaults.
    fn usable_bootstrap(&self) -> Result<&BootstrapMetadata, BootstrapError> {
        match (self.missing_file, self.bootstrap.source()) {
            (MissingFile::Default, _)
            | (_, BootstrapSource::LegacyFile(_) | BootstrapSource::ZeroCheckpoint) => {
                Ok(self.bootstrap)
            }
            _ => Err(BootstrapError::MissingFile),
        }
    }
}

pub(crate) fn generate(input: &ActivationInput<'_>) -> Result<Activation, ActivationError> {
    match input.log {
        LogContent::Empty => for_empty_log(input),
        LogContent::NotEmpty => for_non_empty_log(input),
    }
}

impl Activation {
    /// Whether the records must be written in one append.
    pub fn atomicity(&self) -> Atomicity {
        self.shape
    }

    pub(crate) fn result(&self) -> ControllerResult {
        ControllerResult {
            records: self.records.clone(),
            shape: self.shape,
        }
    }
}

fn abort_record() -> VersionedRecord {
    let reason = Some("Controller failover".to_owned());
    let record = AbortTransactionRecord {
        reason,
        ..Default::default()
    };
    VersionedRecord::new(0, record)
}

fn begin_record() -> VersionedRecord {
    let name = Some("Bootstrap records".to_owned());
    let record = BeginTransactionRecord {
        name,
        ..Default::default()
    };
    VersionedRecord::new(0, record)
}

fn for_empty_log(input: &ActivationInput<'_>) -> Result<Activation, ActivationError> {
    let bootstrap = input.usable_bootstrap()?;
    let version = bootstrap.metadata_version(input.features)?;
    let version_label = version_name(input.features, version);
    let supports_transactions = input
        .features
        .supports(version, Capability::MetadataTransactions);
    let mutants = input.mutants;
    // Injected bug: an open transaction is continued instead of being aborted and begun again.
    let continues_transaction =
        input.transaction_start.is_some() && mutant!(mutants, OpenTransactionGoesOn);
    let writes_markers = supports_transactions && !mutant!(mutants, BootstrapWithoutTransaction);
    let count = bootstrap.records().len();
    let summary = format!(
        "{count} bootstrap record(s) at metadata.version {version_label} from {}, {}",
        bootstrap.source().description(),
        if supports_transactions {
            "in a metadata transaction"
        } else {
            "in one atomic batch"
        }
    );
    let mut records = Vec::with_capacity(count + 4);
    let mut message_parts = Vec::new();
    if let Some(start) = input.transaction_start {
        if !supports_transactions {
            return Err(ActivationError::TransactionUnsupported {
                start,
                version: version_label,
            });
        }
        if !continues_transaction {
            records.push(abort_record());
        }
        message_parts.push(format!(
            "the bootstrap transaction left open at offset {start} is aborted and written anew: {summary}"
        ));
    } else {
        message_parts.push(format!("the log is empty: {summary}"));
    }
    if writes_markers && !continues_transaction {
        records.push(begin_record());
    }
    let bootstrap_start = records.len();
    records.extend_from_slice(bootstrap.records());
    if mutant!(mutants, BootstrapLacksARecord) {
        records.pop();
    }
    if mutant!(mutants, MetadataVersionIsLast) {
        records[bootstrap_start..].reverse();
    }
    if let Some(text) = push_zk_state(input, supports_transactions, &version_label, &mut records)? {
        message_parts.push(text);
    }
    if !mutant!(mutants, MinIsrNotWritten) {
        push_elr_config(input, &mut records);
    }
    if writes_markers && !mutant!(mutants, BootstrapWithoutEnd) {
        records.push(VersionedRecord::new(0, EndTransactionRecord::default()));
    }
    Ok(Activation {
        at: input.now,
        epoch: input.epoch,
        log: LogContent::Empty,
        source: Some(bootstrap.source().clone()),
        bootstrap_records: count,
        records,
        shape: if supports_transactions {
            Atomicity::MayBeSplit
        } else {
            Atomicity::Atomic
        },
        aborted_transaction: input.transaction_start,
        metadata_version: version_label,
        message: message_parts.join("; "),
    })
}

/// Adds the initial ZK migration state (3.9), and returns its log message. A migration requires transactions.
fn push_zk_state(
    input: &ActivationInput<'_>,
    supports_transactions: bool,
    version: &str,
    records: &mut Vec<VersionedRecord>,
) -> Result<Option<String>, ActivationError> {
    match input.rules.zk_state_record {
        ZkStateRecord::Never => Ok(None),
        ZkStateRecord::InTransaction if supports_transactions => {
            let (zk_migration_state, text) = zk_migration::initial_state(input.config.zk_migration);
            let record = ZkMigrationStateRecord {
                zk_migration_state,
                ..Default::default()
            };
            records.push(VersionedRecord::new(0, record));
            Ok(Some(text.to_owned()))
        }
        ZkStateRecord::InTransaction => match input.config.zk_migration {
            ZkMigrationConfig::Disabled => Ok(None),
            ZkMigrationConfig::Enabled => {
                let text = format!("the bootstrap metadata.version {version} does not support it");
                Err(ActivationError::ZkMigration(text))
            }
        },
    }
}

/// Adds a cluster-wide `min.insync.replicas` if the bootstrap records enable eligible leader replicas, which require it.
fn push_elr_config(input: &ActivationInput<'_>, records: &mut Vec<VersionedRecord>) {
    let is_elr_enabled = input
        .bootstrap
        .feature_level(ELIGIBLE_LEADER_REPLICAS_VERSION)
        > 0;
    match input.rules.elr_config_record {
        ElrConfigRecord::WhenElrEnabled if is_elr_enabled => {
            let record = ConfigRecord {
                resource_type: BROKER,
                resource_name: String::new(),
                name: "min.insync.replicas".to_owned(),
                value: Some(input.config.min_insync_replicas.to_string()),
                ..Default::default()
            };
            records.push(VersionedRecord::new(0, record));
        }
        ElrConfigRecord::WhenElrEnabled | ElrConfigRecord::Never => {}
    }
}

fn enables_feature(record: &VersionedRecord, image: &MetadataImage) -> bool {
    let MetadataRecord::FeatureLevel(feature) = &record.record else {
        return false;
    };
    ![METADATA_VERSION, KRAFT_VERSION].contains(&feature.name.as_str())
        && feature.feature_level > 0
        && image.features().level(&feature.name) == 0
}

fn for_non_empty_log(input: &ActivationInput<'_>) -> Result<Activation, ActivationError> {
    let supports = |capability| {
        input
            .current_version
            .is_some_and(|v| input.features.supports(v, capability))
    };
    let version_label = input
        .current_version
        .map_or_else(|| "unknown".to_owned(), |v| version_name(input.features, v));
    let mut records = Vec::new();
    let mut message_parts = Vec::new();
    if let Some(start) = input.transaction_start {
        if !supports(Capability::MetadataTransactions) {
            return Err(ActivationError::TransactionUnsupported {
                start,
                version: version_label,
            });
        }
        message_parts.push(format!(
            "the transaction left open at offset {start} is aborted"
        ));
        records.push(abort_record());
    } else {
        message_parts.push("the log is not empty: no bootstrap records are written".to_owned());
    }
    if mutant!(input.mutants, DisabledFeatureReturns) {
        // Injected bug: rewriting its bootstrap record enables a disabled feature again.
        let bootstrap = input.bootstrap.records().iter();
        records.extend(
            bootstrap
                .filter(|record| enables_feature(record, input.image))
                .cloned(),
        );
    }
    if input.rules.zk_migration == ZkMigration::Supported {
        let context = zk_migration::MigrationContext {
            config: input.config.zk_migration,
            features: input.features,
            // In 3.9 there is always a current version.
            version: input
                .current_version
                .unwrap_or(input.features.minimum_supported),
            state: input.image.features().zk_migration_state(),
        };
        let (record, migration_message) =
            zk_migration::continue_migration(&context).map_err(ActivationError::ZkMigration)?;
        records.extend(record);
        message_parts.extend(migration_message);
    }
    Ok(Activation {
        at: input.now,
        epoch: input.epoch,
        log: LogContent::NotEmpty,
        source: None,
        bootstrap_records: 0,
        records,
        shape: Atomicity::Atomic,
        aborted_transaction: input.transaction_start,
        metadata_version: version_label,
        message: message_parts.join("; "),
    })
}
