use std::sync::Arc;

use config::{MetadataLogSettings, ProcessRole};
use determinism::{Rng, Time};
use disk::{Disk, DiskError, path};
use image::{FaultPolicy, Loader, LoaderConfig};
use listener::{ListenerId, ReadMode};
use quorum_controller::bootstrap::{self, Choice, LegacyFile, ZeroCheckpoint};
use quorum_controller::{
    BootstrapError, BootstrapMetadata, Controller, ControllerConfig, LegacyBootstrap,
    RegistrationConfig, RegistrationManager,
};
use raft::{RaftConfig, RaftFault, Replica};
use raft_log::file::read_if_exists;
use raft_log::legacy;
use raft_log::log::{LogConfig, METADATA_LOG_DIR_NAME};
use records::Uuid;
use records::control::ControlRecord;
use releases::bootstrap::LegacyControlRecords;
use releases::storage::BootstrapFile;
use releases::{Rules, mutant};

use crate::components::{Components, Listeners};
use crate::directories::{self, DirectoriesError, DirectoryRefusal};
use crate::legacy_file::{DeletionState, log_has_records, zero_checkpoint_has_records};
use crate::metadata::{Metadata, PublishedFeatures};
use crate::registrar::Registrar;
use crate::snapshots::Snapshots;
use crate::{Broker, ExitReason, Node, NodeConfig, NodeRng, RunningState, exception};

/// The arguments of [`Node::start`].
#[derive(Clone, Debug)]
pub struct NodeStart {
    pub config: Arc<NodeConfig>,
    /// The behaviour of the process's Kafka release.
    pub rules: Arc<Rules>,
    /// The components to run in addition to the raft client.
    pub components: Components,
    /// The random number streams of the process.
    pub rng: NodeRng,
    /// The wall clock of the node's machine.
    pub wall_clock: raft::WallClock,
}

/// Why a process did not start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StartError {
    /// An injected crash killed the process during a disk operation.
    Crashed,
    Refused(StartRefusal),
    /// The process reached an endless loop; the text describes it.
    Hangs(String),
}

/// Why Kafka would refuse to start.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StartRefusal {
    #[error("{0}")]
    Config(String),
    /// The directories belong to another node, or are not formatted.
    #[error(transparent)]
    Directories(#[from] DirectoryRefusal),
    /// `bootstrap.checkpoint` cannot be read.
    #[error("cannot read {path}: {reason}")]
    LegacyFile { path: String, reason: String },
    /// The bootstrap records are not valid for this release.
    #[error(transparent)]
    Bootstrap(#[from] BootstrapError),
    /// The metadata log, its snapshots or the quorum state cannot be opened.
    #[error("cannot open the metadata log: {0}")]
    Raft(#[source] RaftFault),
    #[error(transparent)]
    Disk(DiskError),
}

impl From<StartRefusal> for StartError {
    fn from(refusal: StartRefusal) -> Self {
        StartError::Refused(refusal)
    }
}

impl From<DiskError> for StartError {
    fn from(error: DiskError) -> Self {
        match error {
            DiskError::Crash => StartError::Crashed,
            other => StartError::Refused(StartRefusal::Disk(other)),
        }
    }
}

impl From<RaftFault> for StartError {
    fn from(fault: RaftFault) -> Self {
        match fault {
            RaftFault::Disk(error) => StartError::from(error),
            endless @ RaftFault::EndlessRead { .. } => StartError::Hangs(endless.to_string()),
            other => StartRefusal::Raft(other).into(),
        }
    }
}

impl From<DirectoriesError> for StartError {
    fn from(error: DirectoriesError) -> Self {
        match error {
            DirectoriesError::Refused(refusal) => StartRefusal::Directories(refusal).into(),
            DirectoriesError::Disk(error) => error.into(),
        }
    }
}

impl Node {
    /// Starts a process on a disk in Kafka's order: directories, bootstrap records, raft, loader, controller.
    ///
    /// Source: `4.4:core/…/server/KafkaRaftServer.scala`, `SharedServer.scala`, `ControllerServer.scala`.
    pub fn start(start: NodeStart, now: Time, disk: &mut impl Disk) -> Result<Node, StartError> {
        Self::start_as(start, RunningState::default(), now, disk)
    }

    /// Like [`Self::start`], but continues the roles of a process that has run until now. It reads its files as at any start.
    pub fn start_as(
        start: NodeStart,
        running: RunningState,
        now: Time,
        disk: &mut impl Disk,
    ) -> Result<Node, StartError> {
        let NodeStart {
            config,
            rules,
            components,
            rng: rngs,
            wall_clock,
        } = start;
        let (rng, config) = (rngs.process, reparse_for_release(config, &rules)?);
        let server = config.server();
        check_config(server, &rules)?;
        let is_controller = server.has_role(ProcessRole::Controller);
        let is_broker = components == Components::AllRoles && server.has_role(ProcessRole::Broker);
        if !is_controller && !is_broker {
            let reason = "process.roles does not contain controller";
            return Err(StartRefusal::Config(reason.to_owned()).into());
        }
        let timestamp = config::java_date(wall_clock.millis(now));
        let dirs = directories::open(server, &timestamp, rng.fork("directory ids"), disk)?;
        let bootstrap = bootstrap_metadata(&config, &rules, disk)?;
        let partition_dir = path::join(&server.metadata_log_dir, METADATA_LOG_DIR_NAME);
        disk.create_dir_all(&partition_dir)?;
        let raft_config = RaftConfig {
            clock: wall_clock,
            cluster_id: dirs.cluster_id.as_str().into(),
            ..raft_config(&config, dirs.metadata_directory_id, &partition_dir)
        };
        let mut replica = Replica::open(raft_config, &rules, now, rngs.raft, disk)?;
        if running.is_leader {
            replica = replica.keep_leading(now, disk)?;
        }
        let metadata = match components {
            Components::Server | Components::AllRoles => {
                let listener = replica.register(ReadMode::Later); // Reads commits asynchronously.
                let mut metadata = start_loader(&config, &rules, &rng, listener, now, disk);
                if is_broker {
                    // An earlier run with the same seed may have written this log. Mix in its end offset to get a fresh incarnation id.
                    let rng = rng.fork(&format!("broker at {}", replica.log_end_offset()));
                    let ids = (new_incarnation_id(rng), dirs.log_dirs);
                    let broker = Broker::start(config.clone(), rules.clone(), ids, now, disk)?;
                    metadata.broker = Some(Box::new(broker.with_session(running.session)));
                }
                Some(metadata)
            }
            Components::Controller { .. } | Components::Recorder => None,
        };
        let controller = match components {
            Components::AllRoles if !is_controller => None,
            Components::Server | Components::AllRoles | Components::Controller { .. } => {
                let listener = replica.register(ReadMode::Later);
                let config = ControllerConfig {
                    background_work: components.background_work(),
                    fatal_faults: components.fatal_faults(),
                    ..controller_config(&config, listener)
                };
                let controller = Controller::with_shared_files(
                    config,
                    rules.clone(),
                    bootstrap,
                    disk.shared_files(),
                );
                Some(components.adapt(controller.with_rng(rngs.controller)))
            }
            Components::Recorder => {
                // No controller: only a listener that reads commits synchronously and never appends.
                replica.register(ReadMode::AtOnce);
                None
            }
        };
        let listeners = Listeners {
            metadata,
            controller,
        };
        Ok(Node::new(config, rules, replica, components, listeners))
    }
}

fn check_config(server: &config::ServerConfig, rules: &Rules) -> Result<(), StartError> {
    if let Some(cause) = config::preflight::exit_causes(server).first() {
        return Err(StartRefusal::Config(cause.to_string()).into());
    }
    if let Some(problem) = server.startup_error() {
        return Err(StartRefusal::Config(problem).into());
    }
    if server.quorum_voters.is_empty() && !rules.safeguards.voters_can_be_unset.is_present() {
        let problem = "controller.quorum.voters must contain the controllers".to_owned();
        return Err(StartRefusal::Config(problem).into());
    }
    Ok(())
}

fn start_loader(
    config: &NodeConfig,
    rules: &Rules,
    rng: &Rng,
    listener: ListenerId,
    now: Time,
    disk: &dyn Disk,
) -> Metadata {
    let is_controller = config.server().has_role(ProcessRole::Controller);
    let loader_config = LoaderConfig {
        listener,
        // Loader faults are only logged, except on a controller with the KAFKA-14275 fix (`4.4:core/…/server/SharedServer.scala`).
        fault_policy: if is_controller && rules.safeguards.standby_ends_at_bad_record.is_present() {
            FaultPolicy::Fatal
        } else {
            FaultPolicy::Logged
        },
    };
    let mut loader = Loader::with_shared_files(loader_config, rules, disk.shared_files());
    loader.install_publishers(now);
    let incarnation = new_incarnation_id(rng.fork("incarnation"));
    let registration = registration_config(config, rules, incarnation);
    let manager = RegistrationManager::new(registration, rules, rng.fork("registration"));
    Metadata {
        loader,
        registrar: is_controller.then(|| Registrar::new(manager, config.server(), now)),
        broker: None,
        snapshots: Snapshots::new(now, &config.server().metadata_log, rules),
        features: PublishedFeatures::default(),
        deletion: DeletionState::default(),
    }
}

/// Parses the configuration again if it was parsed for a Kafka release other than `rules.release`.
fn reparse_for_release(
    config: Arc<NodeConfig>,
    rules: &Rules,
) -> Result<Arc<NodeConfig>, StartRefusal> {
    if config.server().release == rules.release {
        return Ok(config);
    }
    let config = config.reparse_with(rules);
    let config = config.map_err(|error| StartRefusal::Config(error.to_string()))?;
    Ok(Arc::new(config))
}

/// Reads the bootstrap records from the legacy file, `bootstrap.checkpoint`, as the release with these `rules` does at startup.
pub fn bootstrap_metadata(
    config: &NodeConfig,
    rules: &Rules,
    disk: &mut impl Disk,
) -> Result<BootstrapMetadata, StartError> {
    let server = config.server();
    let path = path::join(&server.metadata_log_dir, legacy::FILE_NAME);
    let unreadable = |reason: String| StartRefusal::LegacyFile {
        path: path.clone(),
        reason,
    };
    let legacy = match read_if_exists(disk, &path)? {
        None => None,
        Some(bytes) => {
            let file = legacy::LegacyFile::parse(&path, &bytes)
                .map_err(|corrupt| unreadable(corrupt.to_string()))?;
            if let Some(record) = file
                .control_records()
                .find(|record| !is_allowed_in_legacy_file(record, rules))
            {
                let reason = format!("it holds a control record {}", record.type_name());
                return Err(unreadable(reason).into());
            }
            if mutant!(rules, LegacyFileDeletedAtStart)
                && rules.storage.bootstrap_file != BootstrapFile::LegacyFile
            {
                disk.remove(&path)?;
            }
            Some(LegacyBootstrap {
                records: file.records().cloned().collect(),
                path: path.clone(),
            })
        }
    };
    let file = if legacy.is_some() {
        LegacyFile::Present
    } else {
        LegacyFile::Absent
    };
    // Kafka leaves the zero checkpoint to raft, so the start reads it only if its content could be a reason to refuse.
    let choice_if = |zero_checkpoint| bootstrap::choose(&rules.bootstrap, file, zero_checkpoint);
    if choice_if(ZeroCheckpoint::WithMetadata) == Choice::RefuseBothFiles
        && zero_checkpoint_has_records(&server.metadata_log_dir, disk)?
    {
        return Err(StartRefusal::Bootstrap(BootstrapError::BothFiles(path)).into());
    }
    if choice_if(ZeroCheckpoint::WithoutMetadata) == Choice::RefuseMissingFile
        && server.has_role(ProcessRole::Controller)
        && !zero_checkpoint_has_records(&server.metadata_log_dir, disk)?
        && !log_has_records(&server.metadata_log_dir, disk)?
    {
        return Err(StartRefusal::Bootstrap(BootstrapError::MissingFile).into());
    }
    let ibp_version = server.inter_broker_protocol_version.as_deref();
    Ok(BootstrapMetadata::at_start(rules, legacy, ibp_version).map_err(StartRefusal::Bootstrap)?)
}

fn is_allowed_in_legacy_file(record: &ControlRecord, rules: &Rules) -> bool {
    match rules.bootstrap.legacy_control_records {
        LegacyControlRecords::AlsoVoters => true,
        LegacyControlRecords::WithoutVoters => !matches!(
            record,
            ControlRecord::KRaftVersion(_) | ControlRecord::KRaftVoters(_)
        ),
    }
}

/// The configuration of raft for this node. The caller sets the clock and the cluster id.
pub fn raft_config(config: &NodeConfig, directory_id: Uuid, partition_dir: &str) -> RaftConfig {
    let server = config.server();
    let address =
        |endpoint: &config::HostAndPort| raft::Address::new(&endpoint.host, endpoint.port);
    let quorum = &server.quorum;
    let voters = server.quorum_voters.iter();
    RaftConfig {
        static_voters: voters
            .map(|(id, endpoint)| (*id, address(endpoint)))
            .collect(),
        bootstrap_servers: server
            .quorum_bootstrap_servers
            .iter()
            .map(address)
            .collect(),
        listener_name: config.controller_listener(),
        local_listeners: config.endpoints().clone(),
        auto_join: match quorum.auto_join {
            config::AutoJoin::Disabled => raft::AutoJoinSetting::Disabled,
            config::AutoJoin::Enabled => raft::AutoJoinSetting::Enabled,
        },
        election_timeout_ms: quorum.election_timeout_ms,
        election_backoff_max_ms: quorum.election_backoff_max_ms,
        fetch_timeout_ms: quorum.fetch_timeout_ms,
        request_timeout_ms: quorum.request_timeout_ms,
        retry_backoff_ms: quorum.retry_backoff_ms,
        append_linger_ms: quorum.append_linger_ms,
        fetch_max_bytes: quorum.fetch_max_bytes,
        fetch_snapshot_max_bytes: quorum.fetch_snapshot_max_bytes,
        shared_batches: match config.small_appends() {
            Some(_) => raft::SharedBatches::Never, // Each append gets its own batch.
            None => raft::SharedBatches::UntilDrain,
        },
        log: log_config(&server.metadata_log),
        ..RaftConfig::defaults(server.node_id, directory_id, partition_dir)
    }
}

fn log_config(settings: &MetadataLogSettings) -> LogConfig {
    LogConfig {
        segment_bytes: u64::from(settings.segment_bytes.unsigned_abs()),
        segment_ms: settings.segment_ms,
        retention_bytes: settings.max_retention_bytes,
        retention_ms: settings.max_retention_ms,
        ..LogConfig::default()
    }
}

/// The configuration of the quorum controller for this node.
pub fn controller_config(config: &NodeConfig, listener: ListenerId) -> ControllerConfig {
    let server = config.server();
    let voters = server.quorum_voters.iter().map(|(id, _)| *id).collect();
    let session_timeout_ms = server.quorum.broker_session_timeout_ms.max(0);
    let idle_ms = server.metadata_log.max_idle_interval_ms;
    ControllerConfig {
        max_idle_interval: (idle_ms > 0).then(|| Time::from_millis(idle_ms.unsigned_abs().into())),
        small_appends: config.small_appends().map(|size| size as usize),
        min_insync_replicas: server.min_insync_replicas.unsigned_abs(),
        unstable_feature_versions: config.server().unstable_feature_versions,
        zk_migration: server.zookeeper_migration,
        session_timeout: Time::from_millis(session_timeout_ms.unsigned_abs().into()),
        leader_imbalance_check_interval: server
            .topics
            .leader_imbalance_check_interval_seconds
            .map(|seconds| Time::from_millis(seconds.unsigned_abs().saturating_mul(1000))),
        default_replication_factor: server.topics.default_replication_factor,
        default_partitions: server.topics.num_partitions,
        static_config: server.lines.clone(),
        ..ControllerConfig::new(server.node_id, listener, voters)
    }
}

fn registration_config(
    config: &NodeConfig,
    rules: &Rules,
    incarnation_id: Uuid,
) -> RegistrationConfig {
    let fallback_rule = rules.config.unadvertised_controller;
    let listeners = config
        .server()
        .effective_advertised_controller_listeners(fallback_rule);
    RegistrationConfig {
        node_id: config.node_id(),
        incarnation_id,
        endpoints: listeners
            .into_iter()
            .map(|listener| config.endpoint_of(listener))
            .collect(),
        unstable_feature_versions: config.server().unstable_feature_versions,
        zk_migration_ready: false,
    }
}

fn new_incarnation_id(mut rng: Rng) -> Uuid {
    loop {
        if let Some(id) = Uuid::generate_from(rng.bytes16()) {
            return id;
        }
    }
}

impl StartRefusal {
    /// The simple class name of the Java exception that Kafka logs as the root cause, if it is known.
    pub fn exception(&self) -> Option<&'static str> {
        match self {
            StartRefusal::Directories(refusal) => exception::for_directories(refusal),
            StartRefusal::Bootstrap(refusal) => exception::for_bootstrap(refusal),
            StartRefusal::Raft(fault) => exception::for_raft_at_start(fault),
            StartRefusal::Disk(error) => exception::for_disk(error),
            StartRefusal::Config(_) | StartRefusal::LegacyFile { .. } => None,
        }
    }
}

impl From<&StartRefusal> for ExitReason {
    fn from(refusal: &StartRefusal) -> Self {
        match refusal {
            StartRefusal::Config(_) => ExitReason::Configuration,
            StartRefusal::Directories(_) => ExitReason::Directories,
            StartRefusal::LegacyFile { .. } => ExitReason::DamagedFile,
            StartRefusal::Bootstrap(refusal) => refusal.into(),
            StartRefusal::Raft(fault) => fault.into(),
            StartRefusal::Disk(_) => ExitReason::DiskError,
        }
    }
}

#[cfg(test)]
mod tests {
    use config::ServerConfig;
    use releases::Release;

    use super::*;

    /// KAFKA-20380: a voter with a wildcard listener registers its machine's host name before the fix, and its voter address after it.
    #[test]
    fn kafka_20380_registered_host_depends_on_the_release() {
        let server = ServerConfig::parse(
            &Release::V4_4_0.rules(),
            [
                ("process.roles", "controller"),
                ("node.id", "1"),
                ("listeners", "CONTROLLER://:9093"),
                ("controller.listener.names", "CONTROLLER"),
                ("controller.quorum.voters", "1@first:9093,2@second:9093"),
                ("log.dirs", "/data"),
            ],
        );
        let config = NodeConfig::new(server.expect("a configuration"));
        for (release, host) in [(Release::V4_2_0, "machine-1"), (Release::V4_2_1, "first")] {
            let registration = registration_config(&config, &release.rules(), Uuid::ZERO);
            assert_eq!(registration.endpoints[0].host, host, "{release}");
        }
    }
}
