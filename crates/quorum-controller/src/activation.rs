//! The first records that a new active controller writes (`4.4:metadata/…/controller/ActivationRecordsGenerator.java`).
//!
//! An activation asks whether the log is empty (`log_content`), and makes a plan: for an empty log, to write the records that
//! [`bootstrap::choose`](crate::bootstrap::choose) has selected. The plan then gives the records and the log message.

mod input;
mod message;
mod mutants;
mod plan;

use config::ZookeeperMigration;
use determinism::Time;
use image::MetadataImage;
use records::feature::{Capability, ELIGIBLE_LEADER_REPLICAS_VERSION, MetadataVersion};
use records::metadata::VersionedRecord;
use releases::bootstrap::Rewrite;
use releases::controller::{
    ElrConfigRecord, EmptyLogTest, OpenTransactionRecords, ZkMigration, ZkStateRecord,
};

pub(crate) use self::input::ActivationInput;
use self::plan::{Plan, Transactions};
use crate::bootstrap::{BootstrapError, BootstrapSource, version_name};
use crate::config_control::min_isr_record;
use crate::result::{Atomicity, ControllerResult};
use crate::zk_migration::{self, ZkStep};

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
    /// Whether all records had to be in one batch.
    pub atomicity: Atomicity,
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

impl Activation {
    pub(crate) fn result(&self) -> ControllerResult {
        ControllerResult {
            records: self.records.clone(),
            atomicity: self.atomicity,
        }
    }
}

pub(crate) fn generate(input: &ActivationInput<'_>) -> Result<Activation, ActivationError> {
    let log = log_content(input);
    let mut plan = match (log, input.rules.bootstrap.rewrite) {
        (LogContent::Empty, _) | (_, Rewrite::EvenIfWritten) => plan_for_empty_log(input)?,
        (LogContent::NotEmpty, Rewrite::UnlessWritten) => plan_for_non_empty_log(input)?,
    };
    mutants::apply(input, &mut plan);
    Ok(Activation {
        at: input.now,
        epoch: input.epoch,
        log,
        source: plan.bootstrap.map(|bootstrap| bootstrap.source().clone()),
        bootstrap_records: plan
            .bootstrap
            .map_or(0, |bootstrap| bootstrap.records().len()),
        records: plan.to_records(),
        atomicity: plan.atomicity(),
        aborted_transaction: input.transaction_start,
        message: message::describe(&plan, log == LogContent::Empty, input.transaction_start),
        metadata_version: plan.version,
    })
}

/// Whether the cluster still has to be bootstrapped. A wrong "no" leaves the log without a metadata.version (KAFKA-20839).
fn log_content(input: &ActivationInput<'_>) -> LogContent {
    let rules = &input.rules.controller;
    let image = match rules.open_transaction_records {
        OpenTransactionRecords::NotCounted => input.image_before_transaction.unwrap_or(input.image),
        OpenTransactionRecords::Counted => input.image,
    };
    let is_empty = match rules.empty_log_test {
        EmptyLogTest::NoRecordEverReplayed => !input.has_ever_replayed,
        EmptyLogTest::NoRecordInState => *image == MetadataImage::empty(),
        EmptyLogTest::MetadataVersionUnknown => image.features().metadata_version().is_none(),
    };
    if is_empty && !mutants::counts_open_transaction(input) {
        LogContent::Empty
    } else {
        LogContent::NotEmpty
    }
}

fn plan_for_empty_log<'a>(input: &ActivationInput<'a>) -> Result<Plan<'a>, ActivationError> {
    let bootstrap = input.bootstrap;
    bootstrap.check_source(input.rules)?;
    let version = bootstrap.metadata_version(input.rules.features)?;
    let plan = abort_open_transaction(input, Some(version))?;
    let uses_transaction = plan.transactions == Transactions::Supported;
    Ok(Plan {
        bootstrap: Some(bootstrap),
        begin: uses_transaction,
        records: bootstrap.records().to_vec(),
        zk: initial_zk_state(input, &plan)?,
        elr_config: elr_config(input),
        end: uses_transaction,
        ..plan
    })
}

fn plan_for_non_empty_log<'a>(input: &ActivationInput<'a>) -> Result<Plan<'a>, ActivationError> {
    let plan = abort_open_transaction(input, input.current_version)?;
    Ok(Plan {
        zk: next_zk_state(input)?,
        ..plan
    })
}

/// The plan that only aborts the open transaction, if there is one. `version` is the metadata.version that applies.
fn abort_open_transaction<'a>(
    input: &ActivationInput<'a>,
    version: Option<MetadataVersion>,
) -> Result<Plan<'a>, ActivationError> {
    let features = input.rules.features;
    let name = version.map_or_else(
        || "unknown".to_owned(),
        |version| version_name(features, version),
    );
    let transactions = match version {
        Some(version) if features.supports(version, Capability::MetadataTransactions) => {
            Transactions::Supported
        }
        _ => Transactions::Unsupported,
    };
    match (input.transaction_start, transactions) {
        (Some(start), Transactions::Unsupported) => Err(ActivationError::TransactionUnsupported {
            start,
            version: name,
        }),
        (start, _) => Ok(Plan {
            version: name,
            transactions,
            abort: start.is_some(),
            ..Plan::default()
        }),
    }
}

/// The first state of the migration from `ZooKeeper` (3.9). A migration requires transactions.
fn initial_zk_state(
    input: &ActivationInput<'_>,
    plan: &Plan<'_>,
) -> Result<ZkStep, ActivationError> {
    let config = input.config.zk_migration;
    match (
        input.rules.controller.zk_state_record,
        plan.transactions,
        config,
    ) {
        (ZkStateRecord::Never, ..)
        | (ZkStateRecord::InTransaction, Transactions::Unsupported, ZookeeperMigration::Disabled) => {
            Ok(ZkStep::default())
        }
        (ZkStateRecord::InTransaction, Transactions::Unsupported, ZookeeperMigration::Enabled) => {
            let text = format!(
                "the bootstrap metadata.version {} does not support it",
                plan.version
            );
            Err(ActivationError::ZkMigration(text))
        }
        (ZkStateRecord::InTransaction, Transactions::Supported, _) => {
            Ok(zk_migration::initial_state(config))
        }
    }
}

/// The next state of the migration from `ZooKeeper` (3.9).
fn next_zk_state(input: &ActivationInput<'_>) -> Result<ZkStep, ActivationError> {
    let features = input.rules.features;
    match input.rules.controller.zk_migration {
        ZkMigration::Gone => Ok(ZkStep::default()),
        ZkMigration::Supported => {
            // In 3.9 there is always a current version.
            let version = input.current_version.unwrap_or(features.minimum_supported);
            let state = input.image.features().zk_migration_state();
            zk_migration::continue_migration(input.config.zk_migration, features, version, state)
                .map_err(ActivationError::ZkMigration)
        }
    }
}

/// A cluster-wide `min.insync.replicas`, if the bootstrap records enable eligible leader replicas, which require it.
fn elr_config(input: &ActivationInput<'_>) -> Option<VersionedRecord> {
    let is_elr_enabled = input
        .bootstrap
        .feature_level(ELIGIBLE_LEADER_REPLICAS_VERSION)
        > 0;
    match input.rules.controller.elr_config_record {
        ElrConfigRecord::Never => None,
        ElrConfigRecord::WhenElrEnabled => {
            is_elr_enabled.then(|| min_isr_record("", Some(input.config.min_insync_replicas)))
        }
    }
}
