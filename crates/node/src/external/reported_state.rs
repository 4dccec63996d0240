//! [`ReportedState`]: the state that a process running real Kafka classes has reported, converted to the simulator's types.

use bytes::Bytes;
use config::ServerConfig;
use determinism::Time;
use disk::{Disk, path};
use image::{Delta, Dialect, MetadataImage};
use quorum_controller::{Activation, Atomicity, BootstrapSource, LogContent};
use raft::VoterSet;
use records::OffsetAndEpoch;
use records::build::Schemas;
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::Rules;
use releases::bootstrap::DefaultSource;

use super::driver::{ActivationReport, DriverError, Fault, Metadata, Severity, State};
use crate::{Callback, ExitReason, Listener, Termination, Thread};

/// Kafka's methods that throw if a feature level is unsupported.
const FEATURE_LEVEL_CHECKS: [&str; 3] = [
    "FeatureControlManager.replay",
    "FeaturesDelta.replay",
    "MetadataVersion.fromFeatureLevel",
];

#[derive(Clone, Debug)]
pub(crate) struct ReportedState {
    pub(crate) state: State,
    pub(crate) voters: VoterSet,
    /// The leader epoch cache: each epoch with its start offset.
    pub(crate) epochs: Vec<(i32, i64)>,
    pub(crate) image: MetadataImage,
    pub(crate) is_image_complete: bool,
    pub(crate) fetched_snapshot: Option<OffsetAndEpoch>,
    pub(crate) callbacks: Vec<(Listener, Callback)>,
    pub(crate) activations: Vec<Activation>,
    /// Kafka's log messages for its fatal and non-fatal faults.
    pub(crate) warnings: Vec<String>,
    pub(crate) logged_faults: Vec<Fault>,
    /// The controller's last non-fatal fault.
    pub(crate) controller_fault: Option<String>,
    /// The exit reason and Java exception class of the first fatal fault.
    pub(crate) exit: Option<(ExitReason, Option<&'static str>)>,
    /// The path of `bootstrap.checkpoint`, if the file existed at startup.
    legacy_file: Option<String>,
}

fn has_file(disk: &mut dyn Disk, directory: &str, name: &str) -> bool {
    let entries = disk.list(directory).unwrap_or_default();
    entries.iter().any(|entry| entry.name == name)
}

impl ReportedState {
    pub(super) fn new(state: State, server: &ServerConfig, disk: &mut dyn Disk) -> Self {
        let (directory, name) = (&server.metadata_log_dir, raft_log::legacy::FILE_NAME);
        ReportedState {
            state,
            voters: VoterSet::empty(),
            epochs: Vec::new(),
            image: MetadataImage::empty(),
            is_image_complete: true,
            fetched_snapshot: None,
            callbacks: Vec::new(),
            activations: Vec::new(),
            warnings: Vec::new(),
            logged_faults: Vec::new(),
            controller_fault: None,
            exit: None,
            legacy_file: has_file(disk, directory, name).then(|| path::join(directory, name)),
        }
    }

    pub(super) fn record_activation(
        &mut self,
        at: Time,
        report: &ActivationReport,
        rules: &Rules,
    ) -> Result<(), DriverError> {
        let records = decode_records(&report.records)?;
        let has_record = |predicate: fn(&MetadataRecord) -> bool| {
            records.iter().any(|entry| predicate(&entry.record))
        };
        let is_bootstrap = has_record(|record| matches!(record, MetadataRecord::FeatureLevel(_)));
        let version = records
            .iter()
            .rev()
            .find_map(|entry| entry.record.metadata_version());
        let version = version.or(self.image.features().metadata_version());
        let version_info = version.and_then(|version| rules.features.metadata_version(version));
        let version_name = version_info.map_or_else(String::new, |info| info.name.to_owned());
        let source = match (&self.legacy_file, rules.bootstrap.default_source) {
            _ if report.uses_zero_checkpoint => BootstrapSource::ZeroCheckpoint,
            (Some(path), _) => BootstrapSource::LegacyFile(path.clone()),
            (None, DefaultSource::NewestProduction) => BootstrapSource::Default,
            (None, DefaultSource::Configured) => BootstrapSource::Configured(version_name.clone()),
        };
        let has_transaction =
            has_record(|record| matches!(record, MetadataRecord::BeginTransaction(_)));
        let has_abort = has_record(|record| matches!(record, MetadataRecord::AbortTransaction(_)));
        self.activations.push(Activation {
            at,
            epoch: report.epoch,
            log: if is_bootstrap {
                LogContent::Empty
            } else {
                LogContent::NotEmpty
            },
            source: is_bootstrap.then_some(source),
            bootstrap_records: if is_bootstrap {
                report.bootstrap_records
            } else {
                0
            },
            records,
            atomicity: if has_transaction {
                Atomicity::MayBeSplit
            } else {
                Atomicity::Atomic
            },
            aborted_transaction: report.open_transaction.filter(|_| has_abort),
            metadata_version: version_name,
            message: String::new(),
        });
        Ok(())
    }

    pub(super) fn record_fault(
        &mut self,
        thread: Thread,
        fault: &Fault,
    ) -> Result<(), Termination> {
        let exit = termination_for(thread, fault);
        if exit.is_none() && thread == Thread::Controller {
            self.controller_fault = Some(fault.summary());
        }
        let is_same = |other: &Fault| other.summary() == fault.summary();
        if exit.is_none() && !self.logged_faults.iter().any(is_same) {
            self.logged_faults.push(fault.clone());
        }
        if fault.severity != Severity::Endless {
            self.warnings
                .push(format!("Kafka logs {}: {}", fault.summary(), fault.message));
        }
        exit.map_or(Ok(()), |(termination, reason)| {
            self.exit.get_or_insert((reason, fault.exception));
            Err(termination)
        })
    }
}

impl Fault {
    /// The exception and the method that threw it. The message is omitted, because its ids differ between runs.
    pub(super) fn summary(&self) -> String {
        let exception = self.exception.unwrap_or("a fault");
        match self.method {
            "" => exception.to_owned(),
            method => format!("{exception} in {method}"),
        }
    }
}

pub(super) fn decode_image(
    metadata: &Metadata,
    rules: &Rules,
) -> Result<MetadataImage, DriverError> {
    let (mut image, dialect) = (MetadataImage::empty(), Dialect::from_rules(rules));
    for record in decode_records(&metadata.records)? {
        if metadata.has_version || record.record.metadata_version().is_none() {
            let result = image.apply(&record, &dialect, &mut Delta::default());
            result.map_err(|error| {
                DriverError(format!("kraftsim cannot load the node's metadata: {error}"))
            })?;
        }
    }
    Ok(image)
}

/// The termination and exit reason that a fault causes; `None` if the fault is only logged.
pub(super) fn termination_for(thread: Thread, fault: &Fault) -> Option<(Termination, ExitReason)> {
    let reason = match fault.severity {
        Severity::Logged => return None,
        Severity::Endless => {
            let reason = fault.message.clone();
            return Some((
                Termination::Hangs { thread, reason },
                ExitReason::EndlessLoop,
            ));
        }
        Severity::Fatal if fault.exception == Some("IOException") => ExitReason::DiskError,
        Severity::Fatal
            if FEATURE_LEVEL_CHECKS.contains(&fault.method)
                && matches!(
                    fault.exception,
                    Some("RuntimeException" | "IllegalArgumentException")
                ) =>
        {
            ExitReason::LevelTooNew
        }
        // Kafka's `ApiException`s have no stack trace.
        Severity::Fatal if fault.method.is_empty() => {
            ExitReason::Thrown(fault.exception.unwrap_or_default())
        }
        Severity::Fatal => ExitReason::Thrown(fault.method),
    };
    let termination = Termination::Fault {
        thread,
        reason: fault.summary(),
    };
    Some((termination, reason))
}

fn decode_records(records: &[Bytes]) -> Result<Vec<VersionedRecord>, DriverError> {
    let decoded = records.iter().map(|bytes| Schemas::Declared.decode(bytes));
    decoded.collect::<Result<_, _>>().map_err(|error| {
        DriverError(format!(
            "the node has a record that kraftsim cannot decode: {error}"
        ))
    })
}
