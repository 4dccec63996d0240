//! Decides what `format` writes, before anything is written.

use config::meta_properties::{self, MetaProperties};
use config::{ProcessRole, ServerConfig};
use determinism::java::{HashTable, hash_string};
use disk::Disk;
use raft_log::batch::{BATCH_OVERHEAD, BatchBuilder, MAX_BATCH_SIZE_BYTES};
use raft_log::checkpoint::ZERO_CHECKPOINT_PATH;
use raft_log::legacy;
use records::control::VotersRecord;
use records::feature::{Capability, KRAFT_VERSION, METADATA_VERSION, MetadataVersionInfo};
use records::metadata::VersionedRecord;
use releases::storage::{
    BootstrapFile, FormatOptions, SeveralLogDirs, StaticVotersWithDynamicFlag,
};
use releases::{Mutants, Rules, Safeguard, mutant};

use crate::directory_scan::DirectoryScan;
use crate::dynamic_voters::{self, DynamicVoters, voters_record};
use crate::{
    AlreadyFormatted, FormatError, FormatRequest, QuorumFlag, ValidationError, ValueSource, levels,
    scram, version,
};

/// The purpose of a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DirectoryKind {
    Data,
    /// The metadata log directory of a node that is formatted without initial voters.
    Metadata,
    /// The metadata log directory of a voter in a dynamic quorum.
    DynamicVoter,
    /// The metadata log directory of a node that is not among the initial voters.
    DynamicNonVoter,
}

impl DirectoryKind {
    /// The description of this kind in the output of `kafka-storage format`.
    pub fn name(self) -> &'static str {
        match self {
            DirectoryKind::Data => "data directory",
            DirectoryKind::Metadata => "metadata directory",
            DirectoryKind::DynamicVoter => "dynamic metadata voter directory",
            DirectoryKind::DynamicNonVoter => "dynamic metadata directory",
        }
    }
}

/// One directory that will be formatted.
#[derive(Clone, Debug)]
pub struct PlannedDirectory {
    pub path: String,
    pub kind: DirectoryKind,
    /// The future content of its `meta.properties`.
    pub meta: MetaProperties,
}

/// Everything that one `format` command will write.
#[derive(Clone, Debug)]
pub struct FormatPlan {
    /// The initial metadata.version of the cluster.
    pub version: &'static MetadataVersionInfo,
    /// The records that the first active controller appends to the log.
    pub bootstrap_records: Vec<VersionedRecord>,
    /// The directories in the order in which they are written; empty if all are already formatted.
    pub directories: Vec<PlannedDirectory>,
    /// Directories whose `meta.properties` cannot be read, with the reasons. They are not changed.
    pub unreadable: Vec<(String, String)>,
    pub(crate) kraft_version: i16,
    pub(crate) voters: Option<VotersRecord>,
    pub(crate) bootstrap_file: BootstrapFile,
    pub(crate) legacy_file_sync: Safeguard,
    pub(crate) is_controller: bool,
    pub(crate) mutants: Mutants,
}

impl FormatPlan {
    /// The names of the files that are written into one of the directories, in the order of writing.
    pub fn files_of(&self, directory: &str) -> Vec<String> {
        let Some(directory) = self.directories.iter().find(|dir| dir.path == directory) else {
            return Vec::new();
        };
        let mut files = Vec::new();
        if self.writes_legacy_file() {
            files.push(legacy::FILE_NAME.to_owned());
        }
        if self.writes_zero_checkpoint(directory) {
            files.push(ZERO_CHECKPOINT_PATH.to_owned());
        }
        files.push(meta_properties::FILE_NAME.to_owned());
        files
    }

    /// Whether the bootstrap records are written to the legacy file, `bootstrap.checkpoint`.
    pub(crate) fn writes_legacy_file(&self) -> bool {
        self.bootstrap_file == BootstrapFile::LegacyFile
    }

    /// Whether a directory gets a zero checkpoint, the snapshot at offset 0 and epoch 0.
    pub(crate) fn writes_zero_checkpoint(&self, directory: &PlannedDirectory) -> bool {
        let is_needed = if self.writes_legacy_file() {
            self.voters.is_some()
        } else {
            self.is_controller
        };
        is_needed && directory.kind != DirectoryKind::Data
    }
}

fn build_voters_record(rules: &Rules, voters: &DynamicVoters, listener_name: &str) -> VotersRecord {
    let mut record = voters_record(voters, listener_name);
    // `mutant!` guards a deliberate bug for mutation testing; it is `false` in normal builds.
    if mutant!(rules, FormatLosesAVoter) && record.voters.len() > 1 {
        record.voters.pop();
    }
    record
}

/// Checks a request and decides what to write, including the random ids. It writes nothing.
pub fn plan(
    rules: &Rules,
    config: &ServerConfig,
    request: &FormatRequest,
    disk: &mut impl Disk,
    values: &mut impl ValueSource,
) -> Result<FormatPlan, FormatError> {
    check_options_supported(rules, request)?;
    if config.process_roles.is_empty() {
        return Err(ValidationError::NoRoles.into());
    }
    if config.metadata_log_dir.is_empty() {
        return Err(ValidationError::NoMetadataDirectory.into());
    }
    // The checks are in Kafka's order, so that the same error is found first.
    let named_version = version::requested(rules, config, request.release_version.as_deref())?;
    // A safeguard is a fix that some Kafka releases lack. Without this one, `--feature` is silently ignored.
    let features = match rules.safeguards.features_are_written {
        Safeguard::Present => request.features.as_slice(),
        Safeguard::Missing => &[],
    };
    let requested_levels = levels::parse_requested(features)?;
    let voters = initial_voters(rules, config, &request.quorum, values)?;
    let requested_version_level = requested_levels.get(METADATA_VERSION).copied();
    let version = version::choose(rules, config, named_version, requested_version_level)?;
    let levels =
        levels::effective_levels(rules, config, &request.quorum, version, &requested_levels)?;
    check_log_dirs(rules, config, version)?;
    version::check_bootstrap(rules, version)?;
    let mut bootstrap_records = levels::bootstrap_records(&levels);
    if mutant!(rules, FormatLosesAFeature) && bootstrap_records.len() > 1 {
        bootstrap_records.pop();
    }
    if mutant!(rules, FormatPutsVersionLast) {
        bootstrap_records.reverse();
    }
    if rules.safeguards.scram_is_written.is_present() {
        bootstrap_records.extend(scram_records(rules, version, &request.scram, values)?);
    }
    let is_controller = config.has_role(ProcessRole::Controller);
    check_batch_size(rules, is_controller, &bootstrap_records)?;
    let scan = DirectoryScan::read(config, disk)?;
    scan.check(&request.cluster_id, config.node_id)?;
    if request.already_formatted == AlreadyFormatted::Refused
        && let Some((directory, _)) = scan.formatted.first().cloned()
    {
        return Err(ValidationError::AlreadyFormatted { directory }.into());
    }
    scan.check_readable(rules.storage.unreadable_directory)?;
    let directories = plan_directories(config, request, &scan, voters.as_ref(), values);
    let listener_name = &config.controller_listener_names[0];
    Ok(FormatPlan {
        version,
        bootstrap_records,
        directories,
        unreadable: scan.unreadable,
        kraft_version: levels.get(KRAFT_VERSION).copied().unwrap_or(0),
        voters: voters.map(|voters| build_voters_record(rules, &voters, listener_name)),
        bootstrap_file: rules.storage.bootstrap_file,
        legacy_file_sync: rules.safeguards.legacy_file_synced,
        is_controller,
        mutants: rules.mutants,
    })
}

fn check_options_supported(rules: &Rules, request: &FormatRequest) -> Result<(), ValidationError> {
    let has_features = !request.features.is_empty();
    let (option, since) = match (rules.storage.format_options, &request.quorum) {
        (FormatOptions::FeaturesAndQuorum, _) => return Ok(()),
        (_, QuorumFlag::Standalone) => ("--standalone", "3.9"),
        (_, QuorumFlag::InitialControllers(_)) => ("--initial-controllers", "3.9"),
        (_, QuorumFlag::NoInitialControllers) => ("--no-initial-controllers", "3.9"),
        (FormatOptions::Basic, _) if has_features => ("--feature", "3.8"),
        _ if has_features && request.release_version.is_some() => {
            ("--feature together with --release-version", "3.9")
        }
        _ => return Ok(()),
    };
    Err(ValidationError::UnknownOption { option, since })
}

fn check_log_dirs(
    rules: &Rules,
    config: &ServerConfig,
    version: &MetadataVersionInfo,
) -> Result<(), ValidationError> {
    if rules.storage.several_log_dirs == SeveralLogDirs::Checked
        && config.has_role(ProcessRole::Broker)
        && config.log_dirs.len() > 1
        && !rules
            .features
            .supports(version.version, Capability::DirectoryAssignment)
    {
        return Err(ValidationError::SeveralLogDirs {
            found: version.name,
        });
    }
    Ok(())
}

/// Checks the batch size limit. A zero checkpoint needs all records in one batch, but `bootstrap.checkpoint` can use several batches.
fn check_batch_size(
    rules: &Rules,
    is_controller: bool,
    records: &[VersionedRecord],
) -> Result<(), ValidationError> {
    let mut sizes = Vec::new();
    for record in records {
        let length = record
            .encoded_len()
            .expect("feature levels and credentials have a version 0");
        sizes.push(BatchBuilder::record_size(sizes.len() as i32, length));
    }
    let records_bytes: usize = match rules.storage.bootstrap_file {
        BootstrapFile::LegacyFile => sizes.into_iter().max().unwrap_or(0),
        _ if is_controller => sizes.into_iter().sum(),
        _ => 0,
    };
    let batch_bytes = BATCH_OVERHEAD + records_bytes;
    if batch_bytes > MAX_BATCH_SIZE_BYTES {
        return Err(ValidationError::BatchTooLarge {
            found: batch_bytes,
            limit: MAX_BATCH_SIZE_BYTES,
        });
    }
    Ok(())
}

fn initial_voters(
    rules: &Rules,
    config: &ServerConfig,
    quorum: &QuorumFlag,
    values: &mut impl ValueSource,
) -> Result<Option<DynamicVoters>, ValidationError> {
    let flag = match quorum {
        QuorumFlag::Standalone => Some("--standalone"),
        QuorumFlag::InitialControllers(_) => Some("--initial-controllers"),
        QuorumFlag::None | QuorumFlag::NoInitialControllers => None,
    };
    let is_static = !config.quorum_voters.is_empty();
    if is_static
        && rules.storage.static_voters_with_dynamic_flag == StaticVotersWithDynamicFlag::Refused
        && let Some(flag) = flag
    {
        return Err(ValidationError::StaticVoters { flag });
    }
    let is_controller = config.has_role(ProcessRole::Controller);
    let flag_is_required = rules.safeguards.quorum_flag_is_required.is_present();
    match quorum {
        QuorumFlag::InitialControllers(list) => Ok(Some(dynamic_voters::parse(list)?)),
        QuorumFlag::Standalone if is_controller => {
            Ok(Some(standalone_voter(rules, config, values)?))
        }
        QuorumFlag::Standalone => Err(ValidationError::StandaloneBroker),
        QuorumFlag::None if is_controller && !is_static && flag_is_required => {
            Err(ValidationError::NoQuorumFlag)
        }
        QuorumFlag::None | QuorumFlag::NoInitialControllers => Ok(None),
    }
}

/// This node as the only voter, with the advertised address of its first controller listener.
fn standalone_voter(
    rules: &Rules,
    config: &ServerConfig,
    values: &mut impl ValueSource,
) -> Result<DynamicVoters, ValidationError> {
    let listeners =
        config.effective_advertised_controller_listeners(rules.config.unadvertised_controller);
    let listener = listeners
        .first()
        .expect("a checked controller configuration has a controller listener");
    let host = listener.host.as_deref().unwrap_or("localhost");
    let id = values.directory_id(&config.metadata_log_dir);
    // Kafka converts the voter to text, without brackets around an address, and then parses this text.
    let text = format!("{}@{host}:{}:{id}", config.node_id, listener.port);
    dynamic_voters::parse(&text).map_err(|_| ValidationError::StandaloneAddress {
        host: host.to_owned(),
        port: listener.port,
    })
}

fn scram_records(
    rules: &Rules,
    version: &MetadataVersionInfo,
    arguments: &[String],
    values: &mut impl ValueSource,
) -> Result<Vec<VersionedRecord>, ValidationError> {
    if !arguments.is_empty() && !rules.features.supports(version.version, Capability::Scram) {
        return Err(ValidationError::ScramUnsupported {
            found: version.name,
        });
    }
    let mut records = Vec::new();
    for argument in arguments {
        records.push(scram::credential(argument, || values.salt())?);
    }
    Ok(records)
}

/// The unformatted directories with their ids, in the iteration order of Kafka's hash maps. Ids are generated in
/// ascending order of the paths.
fn plan_directories(
    config: &ServerConfig,
    request: &FormatRequest,
    scan: &DirectoryScan,
    voters: Option<&DynamicVoters>,
    values: &mut impl ValueSource,
) -> Vec<PlannedDirectory> {
    let mut planned = Vec::new();
    for path in &scan.unformatted {
        let (kind, id) = match voters.map(|voters| voters.get(&config.node_id)) {
            _ if *path != config.metadata_log_dir => (DirectoryKind::Data, None),
            None => (DirectoryKind::Metadata, None),
            Some(Some(voter)) => (DirectoryKind::DynamicVoter, Some(voter.directory_id)),
            Some(None) => (DirectoryKind::DynamicNonVoter, None),
        };
        let id = id.unwrap_or_else(|| values.directory_id(path));
        planned.push(PlannedDirectory {
            path: path.clone(),
            kind,
            meta: MetaProperties::v1(request.cluster_id.as_str(), config.node_id, id),
        });
    }
    sort_in_hash_order(planned, scan)
}

/// Sorts the new directories into Kafka's write order. Kafka passes them through two Java hash maps: first a copy of the map of
/// formatted directories, then an initially empty map.
fn sort_in_hash_order(
    mut planned: Vec<PlannedDirectory>,
    scan: &DirectoryScan,
) -> Vec<PlannedDirectory> {
    let formatted = scan.formatted.iter().map(|(path, _)| path.clone());
    let unformatted = planned.iter().map(|directory| directory.path.clone());
    let mut order: Vec<String> = formatted.chain(unformatted).collect();
    HashTable::copy_of_map(scan.formatted.len()).sort(&mut order, |path| hash_string(path));
    order.retain(|path| planned.iter().any(|directory| directory.path == *path));
    HashTable::new().sort(&mut order, |path| hash_string(path));
    planned.sort_by_key(|directory| order.iter().position(|path| *path == directory.path));
    planned
}
