//! Reports the content of formatted disks to the invariants.

use config::{ProcessRole, ServerConfig, meta_properties};
use disk::path;
use invariants::Observed;
use invariants::format_model::{DirectoryState, FormatOptions, QuorumOption};
use invariants::inspection::{Fact, FormattedDirectory, FormattedFiles, Inspection};
use invariants::observation::FormattedDisk;
use raft_log::checkpoint::{BOOTSTRAP_SNAPSHOT_ID, ZERO_CHECKPOINT_PATH};
use raft_log::legacy;
use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION, MetadataVersion, UnstableFeatureVersions};
use releases::Rules;
use releases::storage::BootstrapFile;
use scenario::action::{Format, FormatVoters, ReformatPolicy};
use world::{Machine, SimDisk};

use super::disk::meta_properties_of;
use super::tool::Tool;
use crate::observer::{changed_files, checkpoint_content, legacy_records};
use crate::run::Run;

impl Run {
    /// The files that the tool has changed since `before`. The list is empty if neither a check nor a comparison needs it.
    pub(super) fn files_changed_by_tool(&self, id: NodeId, before: &SimDisk) -> Vec<String> {
        let machine = self.machine(id);
        let machine = machine.filter(|_| self.spec.is_strict || self.keeps_tool_runs());
        let changed = machine.map(|machine| changed_files(before, machine.disk()));
        changed.into_iter().flatten().map(str::to_owned).collect()
    }

    /// In strict mode, reports which files the tool has `changed` since `before`.
    pub(super) fn check_files(
        &mut self,
        id: NodeId,
        (config, tool): (&ServerConfig, &Rules),
        (before, changed): (&SimDisk, &[String]),
        has_succeeded: bool,
    ) {
        let (true, Some(disk)) = (self.spec.is_strict, self.machine(id).map(Machine::disk)) else {
            return;
        };
        let mut files = FormattedFiles::default();
        for path in config.all_directories() {
            let has = |disk: &SimDisk, name| disk.has_entry(&path::join(&path, name));
            let mut directory = FormattedDirectory::default();
            directory.path = path::normalize(&path);
            directory.was_formatted = has(before, meta_properties::FILE_NAME);
            directory.is_of_controller_log = config.has_role(ProcessRole::Controller)
                && directory.path == path::normalize(&config.metadata_log_dir);
            directory.has_bootstrap_file =
                has(disk, ZERO_CHECKPOINT_PATH) || has(disk, legacy::FILE_NAME);
            files.directories.push(directory);
        }
        files.changed = changed
            .iter()
            .map(|file| (path::normalize(file), disk.has_entry(file)))
            // A power loss during this run can take a file that an earlier, interrupted run had not synced.
            .filter(|(_, exists)| has_succeeded || *exists)
            .collect();
        files.has_succeeded = has_succeeded;
        // A build of Kafka may write that file on purpose, for older servers. `--baseline` shows it as a difference.
        files.forbids_legacy_file = tool.storage.bootstrap_file != BootstrapFile::LegacyFile
            && !tool.release.runs_on_jars();
        let now = self.now();
        self.observer
            .inspect(now, id, &Inspection::Fact(Fact::FormattedFiles(&files)));
    }

    /// In strict mode, checks a controller's metadata log directory if it looks formatted after this run of the `tool`.
    pub(super) fn check_directory(
        &mut self,
        id: NodeId,
        tool: Tool<'_>,
        (was_unformatted, has_succeeded): (bool, bool),
    ) {
        let machine = self.world.machine(id).filter(|_| self.spec.is_strict);
        let Some(machine) = machine.filter(|machine| meta_properties_of(machine).is_some()) else {
            return;
        };
        let (directory, file) = (machine.metadata_dir(), tool.rules.storage.bootstrap_file);
        if was_unformatted {
            // The files of an interrupted run cannot be trusted, so the command is repeated on an empty disk.
            let complete = (!has_succeeded).then(|| {
                let mut disk = SimDisk::new();
                tool.run(&mut disk);
                disk
            });
            let disk = complete.as_ref().unwrap_or(machine.disk());
            self.observer.record_format(id, disk, directory, file);
        }
        self.observer
            .check_formatted(self.world.now(), machine, directory);
    }

    /// In strict mode, compares the tool's `result` with the reference model of `kafka-storage format`. `None` skips the comparison.
    pub(super) fn check_format(
        &mut self,
        id: NodeId,
        (format, directory): (&Format, DirectoryState),
        rules: &Rules,
        result: Option<Result<(), String>>,
    ) {
        let Some(result) = result.filter(|_| self.spec.is_strict) else {
            return;
        };
        let has_quorum_options =
            rules.storage.format_options == releases::storage::FormatOptions::FeaturesAndQuorum;
        let Some(machine) = self.machine(id).filter(|_| has_quorum_options) else {
            return;
        };
        let mut options = FormatOptions::default();
        options.is_static = !machine.config().server().quorum_voters.is_empty();
        options.quorum = match format.voters {
            None => QuorumOption::Nothing,
            Some(FormatVoters::FlawedControllers(_)) => QuorumOption::MalformedVoters,
            Some(FormatVoters::NoInitialControllers) => QuorumOption::NoVoters,
            Some(FormatVoters::Standalone | FormatVoters::InitialControllers) => {
                QuorumOption::Voters
            }
        };
        options.release_version = format.metadata_version.as_deref();
        let scram_arguments: Vec<String> = format.scram_arguments().collect();
        (options.features, options.scram_arguments) = (&format.features, &scram_arguments);
        options.directory = directory;
        options.ignores_formatted = format.formatted == Some(ReformatPolicy::IgnoreFormatted);
        options.allows_unstable_versions =
            machine.config().server().unstable_feature_versions == UnstableFeatureVersions::Enabled;
        let adds_records = !format.features.is_empty() || !format.scram.is_empty();
        let records = adds_records.then(|| {
            let (_, checkpoint) = checkpoint_content(machine, BOOTSTRAP_SNAPSHOT_ID);
            [legacy_records(machine), checkpoint].concat()
        });
        let inspection = Inspection::Formatted {
            options: &options,
            table: rules.features,
            outcome: match &result {
                Ok(()) => Ok(records.as_deref().unwrap_or_default()),
                Err(refusal) => Err(refusal),
            },
        };
        let now = self.now();
        self.observer.inspect(now, id, &inspection);
    }

    pub(super) fn report_formatted_disk(
        &mut self,
        id: NodeId,
        format: &Format,
        version: MetadataVersion,
        rules: &Rules,
    ) {
        let requested_voters = match format.voters {
            Some(FormatVoters::InitialControllers) => self.spec.controllers.clone(),
            Some(FormatVoters::Standalone) => vec![id],
            Some(FormatVoters::NoInitialControllers | FormatVoters::FlawedControllers(_))
            | None => Vec::new(),
        };
        // Prefer the version that the options imply, so that the check does not trust the tool's own report.
        let mut features = format.features.iter();
        let requested = features
            .find(|(name, _)| name == METADATA_VERSION)
            .map(|(_, level)| MetadataVersion(*level));
        let version = match (&format.metadata_version, requested) {
            (Some(name), _) => rules
                .features
                .metadata_version_named(name)
                .map_or(version, |info| info.version),
            (None, Some(requested)) if rules.safeguards.features_are_written.is_present() => {
                requested
            }
            (None, _) => version,
        };
        let keeps_default = |name: &str| format.features.iter().all(|(other, _)| other != name);
        let levels = rules.features.default_levels(version);
        let levels = levels
            .filter(|(name, level)| *level > 0 && *name != KRAFT_VERSION && keeps_default(name));
        let levels: Vec<(&str, i16)> = levels.chain([(METADATA_VERSION, version.0)]).collect();
        let Some(machine) = self.machine(id) else {
            return;
        };
        let (voters, checkpoint) = checkpoint_content(machine, BOOTSTRAP_SNAPSHOT_ID);
        let legacy = legacy_records(machine);
        let is_legacy = rules.storage.bootstrap_file == BootstrapFile::LegacyFile;
        self.observer
            .bootstraps
            .on_format(id, if is_legacy { &legacy } else { &checkpoint });
        self.observer.record_formatter(id, rules.release);
        let records = [legacy, checkpoint].concat();
        let disk = FormattedDisk {
            given_voters: &requested_voters,
            voters: voters.as_ref(),
            levels: &levels,
            records: &records,
        };
        let now = self.now();
        self.observer.check(now, id, Observed::Formatted(disk));
    }
}
