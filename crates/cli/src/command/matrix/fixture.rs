//! Prepares the disks with which the matrix starts servers.

use bytes::Bytes;
use config::ServerConfig;
use determinism::{Rng, Time};
use disk::{Disk as _, DiskError};
use invariants::SourceKind;
use node::NodeConfig;
use node::external::{CommandContext, Driver, FormatCommand, Output, Runner};
use raft_log::batch::read_batches;
use releases::{Release, Rules};
use scenario::action::QuorumKind;
use storage_tool::{FormatRequest, QuorumFlag, SeededValues, ValueSource as _, plan};
use world::SimDisk;

const DIRECTORY: &str = "/kafka";
const LEGACY_FILE: &str = "/kafka/bootstrap.checkpoint";
pub(super) const PARTITION_DIR: &str = "/kafka/__cluster_metadata-0";
const ZERO_CHECKPOINT: &str =
    "/kafka/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";
const CLUSTER_ID: &str = "kraftsim-matrix";
/// The wall-clock time during formatting. No result depends on it.
const NOW_MS: i64 = 1_700_000_000_000;

fn config_of(rules: &Rules, quorum: QuorumKind) -> Result<ServerConfig, config::ConfigError> {
    let (key, value) = match quorum {
        QuorumKind::Static => ("controller.quorum.voters", "1@localhost:9093"),
        QuorumKind::Dynamic => ("controller.quorum.bootstrap.servers", "localhost:9093"),
    };
    let lines = [
        ("process.roles", "controller"),
        ("node.id", "1"),
        ("controller.listener.names", "CONTROLLER"),
        ("listeners", "CONTROLLER://localhost:9093"),
        ("log.dirs", DIRECTORY),
        (key, value),
    ];
    ServerConfig::parse(rules, lines)
}

/// Two metadata.versions that `server` supports: one for `bootstrap.checkpoint` (the legacy file), and one for the zero checkpoint.
pub(super) fn metadata_versions(server: Release) -> [&'static str; 2] {
    if server >= Release::V3_9_0 {
        ["3.8-IV0", "3.9-IV0"]
    } else {
        ["3.6-IV2", "3.7-IV4"]
    }
}

/// KIP-1170's directory states: combinations of the legacy file (`bootstrap.checkpoint`) and the zero checkpoint (snapshot at offset 0).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DirectoryState {
    Neither,
    LegacyOnly,
    /// The legacy file, and a zero checkpoint with control records only.
    LegacyAndControl,
    /// A zero checkpoint with metadata records.
    ZeroOnly,
    /// The legacy file and a zero checkpoint, both with metadata records.
    Both,
}

impl DirectoryState {
    pub(super) const ALL: [DirectoryState; 5] = [
        DirectoryState::Neither,
        DirectoryState::LegacyOnly,
        DirectoryState::LegacyAndControl,
        DirectoryState::ZeroOnly,
        DirectoryState::Both,
    ];

    /// The state's number in KIP-1170; 0 for `Neither`, which the KIP does not list.
    pub(super) fn number(self) -> u8 {
        self as u8
    }

    /// Names the files of this state, with the metadata.versions that they hold for `server`.
    pub(super) fn describe_files(self, server: Release) -> String {
        let [legacy, zero] = metadata_versions(server);
        let legacy = format!("bootstrap.checkpoint ({legacy})");
        let zero = format!("zero checkpoint with metadata records ({zero})");
        match self {
            DirectoryState::Neither => "neither file".to_owned(),
            DirectoryState::LegacyOnly => format!("{legacy} only"),
            DirectoryState::LegacyAndControl => {
                format!("{legacy}, zero checkpoint without metadata records")
            }
            DirectoryState::ZeroOnly => format!("{zero} only"),
            DirectoryState::Both => format!("{legacy} and {zero}"),
        }
    }

    /// The file that should supply the bootstrap records. A zero checkpoint with metadata records takes precedence.
    fn expected_source(self) -> Option<SourceKind> {
        match self {
            Self::Neither => None,
            Self::LegacyOnly | Self::LegacyAndControl => Some(SourceKind::LegacyFile),
            Self::ZeroOnly | Self::Both => Some(SourceKind::ZeroCheckpoint),
        }
    }

    pub(super) fn has_legacy_file(self) -> bool {
        matches!(self, Self::LegacyOnly | Self::LegacyAndControl | Self::Both)
    }
}

/// The configuration and disk of a controller before its first start.
#[derive(Clone, Debug)]
pub(super) struct Fixture {
    pub config: NodeConfig,
    pub disk: SimDisk,
    /// The file that should supply the bootstrap records; `None` if neither file exists.
    pub expected_source: Option<SourceKind>,
}

impl Fixture {
    pub(super) fn format(
        release: Release,
        quorum: QuorumKind,
        metadata_version: Option<&str>,
    ) -> Result<Self, String> {
        let rules = release.rules();
        let format_error = |reason: String| {
            format!(
                "{release} cannot format a controller of a {} quorum: {reason}",
                quorum.name()
            )
        };
        let config = config_of(&rules, quorum).map_err(|error| format_error(error.to_string()))?;
        let request = FormatRequest {
            quorum: match quorum {
                QuorumKind::Static => QuorumFlag::None,
                QuorumKind::Dynamic => QuorumFlag::Standalone,
            },
            release_version: metadata_version.map(str::to_owned),
            ..FormatRequest::new(CLUSTER_ID)
        };
        // All disks have the same directory id, so that a zero checkpoint can be copied to another disk.
        let mut id_source = SeededValues::new(Rng::from_seed(1), NOW_MS);
        let mut disk = SimDisk::new();
        if let Some(driver) = Runner::for_release(release) {
            let directory_id = id_source.directory_id(DIRECTORY);
            format_with_jars(driver, &config, &request, directory_id, &mut disk)
                .map_err(format_error)?;
        } else {
            let plan = plan(&rules, &config, &request, &mut disk, &mut id_source)
                .map_err(|error| format_error(error.to_string()))?;
            plan.write(&mut disk, &mut id_source)
                .expect("a disk without faults can be formatted");
        }
        disk.sync_all();
        let source = if disk.has_entry(LEGACY_FILE) {
            SourceKind::LegacyFile
        } else {
            SourceKind::ZeroCheckpoint
        };
        Ok(Fixture {
            config: NodeConfig::new(config),
            disk,
            expected_source: Some(source),
        })
    }

    fn must_format(release: Release, quorum: QuorumKind, metadata_version: Option<&str>) -> Self {
        Self::format(release, quorum, metadata_version)
            .expect("every release formats the matrix's configuration")
    }

    pub(super) fn is_legacy_file_deleted_on(&self, disk: &SimDisk) -> bool {
        self.disk.has_entry(LEGACY_FILE) && !disk.has_entry(LEGACY_FILE)
    }

    /// Creates a disk for `server` in `state`, using the legacy file from 3.9.2 and the zero checkpoint from 4.4.0.
    pub(super) fn in_state(state: DirectoryState, server: Release, quorum: QuorumKind) -> Self {
        let mut fixture = Self::must_format(server.base(), quorum, None);
        fixture.expected_source = state.expected_source();
        let result = fixture.write_state(state, quorum, metadata_versions(server));
        result.expect("a write to a disk without faults succeeds");
        fixture.disk.sync_all();
        fixture
    }

    fn write_state(
        &mut self,
        state: DirectoryState,
        quorum: QuorumKind,
        [legacy_version, zero_version]: [&str; 2],
    ) -> Result<(), DiskError> {
        let disk = &mut self.disk;
        if disk.has_entry(LEGACY_FILE) {
            disk.remove(LEGACY_FILE)?;
        }
        if disk
            .list(DIRECTORY)?
            .iter()
            .any(|entry| PARTITION_DIR.ends_with(&entry.name))
        {
            disk.remove_dir(PARTITION_DIR)?;
        }
        let file_of = |release, version, path| {
            Self::must_format(release, quorum, Some(version))
                .disk
                .read(path)
        };
        if state.has_legacy_file() {
            disk.put(
                LEGACY_FILE,
                file_of(Release::V3_9_2, legacy_version, LEGACY_FILE)?,
            );
        }
        let zero_checkpoint = || file_of(Release::V4_4_0, zero_version, ZERO_CHECKPOINT);
        let content = match state {
            DirectoryState::Neither | DirectoryState::LegacyOnly => return Ok(()),
            DirectoryState::LegacyAndControl => control_batches(&zero_checkpoint()?),
            DirectoryState::ZeroOnly | DirectoryState::Both => zero_checkpoint()?,
        };
        disk.create_dir_all(PARTITION_DIR)?;
        disk.put(ZERO_CHECKPOINT, content);
        Ok(())
    }
}

/// Formats with the real kafka-storage from Kafka's jars. The error is the tool's or the driver's message.
fn format_with_jars(
    driver: &'static dyn Driver,
    config: &ServerConfig,
    request: &FormatRequest,
    directory_id: records::Uuid,
    disk: &mut SimDisk,
) -> Result<(), String> {
    let mut arguments = vec![format!("--cluster-id={}", request.cluster_id)];
    arguments.extend((request.quorum == QuorumFlag::Standalone).then(|| "--standalone".to_owned()));
    if let Some(name) = &request.release_version {
        arguments.push(format!("--release-version={name}"));
    }
    let format = FormatCommand {
        context: CommandContext {
            now: Time::ZERO,
            wall_ms: NOW_MS,
            seed: 1,
        },
        properties: &config.lines,
        directories: config.all_directories(),
        arguments,
        first_directory: directory_id,
    };
    driver
        .format(&format, disk)
        .inspect_err(|error| driver.fail(error.clone()))
        .map_err(|error| error.to_string())?
        .into_iter()
        .try_for_each(|output| match output {
            Output::Fault(fault) => Err(fault.message),
            _ => Ok(()),
        })
}

fn control_batches(content: &Bytes) -> Bytes {
    let batches = read_batches(ZERO_CHECKPOINT, content, 0).map_while(Result::ok);
    batches
        .filter(raft_log::batch::Batch::is_control)
        .flat_map(|batch| batch.bytes().to_vec())
        .collect()
}
