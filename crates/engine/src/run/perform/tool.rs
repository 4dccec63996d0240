//! Runs `kafka-storage format` on one disk: either its simulated version (the model), or the real tool from Kafka's jars.

use std::fmt;

use config::ServerConfig;
use determinism::{Rng, Time};
use disk::path;
use node::external::{CommandContext, DriverError, FormatCommand, Output, Runner};
use raft_log::checkpoint::ZERO_CHECKPOINT_PATH;
use records::Uuid;
use records::feature::{MetadataVersion, MetadataVersionInfo};
use releases::Rules;
use storage_tool::{
    AlreadyFormatted, FormatRequest, PresetValues, QuorumFlag, SeededValues, ValueSource as _,
};
use world::{EPOCH_MS, SimDisk};

use crate::observer::data_records;
use crate::run::effects::{Effect, Refusal};

#[derive(Clone)]
pub(super) struct Tool<'a> {
    pub(super) rules: &'a Rules,
    pub(super) config: &'a ServerConfig,
    pub(super) request: &'a FormatRequest,
    pub(super) rng: Rng,
    /// The id for the first directory; `None` generates a random one.
    pub(super) directory_id: Option<Uuid>,
}

pub(super) enum ToolResult {
    Formatted(&'static MetadataVersionInfo),
    AlreadyFormatted,
    Refused(String),
    /// A disk operation has failed, or the real tool could not be run.
    Failed(String),
}

impl Tool<'_> {
    pub(super) fn run(mut self, disk: &mut SimDisk) -> ToolResult {
        let Some(driver) = Runner::for_release(self.rules.release) else {
            return self.run_model(disk);
        };
        let format = FormatCommand {
            context: CommandContext {
                now: Time::ZERO,
                wall_ms: EPOCH_MS,
                seed: self.rng.next_u64(),
            },
            properties: &self.config.lines,
            directories: self.config.all_directories(),
            arguments: arguments(self.request),
            first_directory: self
                .directory_id
                .unwrap_or_else(|| SeededValues::new(self.rng.clone(), EPOCH_MS).directory_id("")),
        };
        let counts_before = (disk.operations(), disk.errors());
        let outputs = driver.format(&format, disk);
        outputs
            .and_then(|outputs| self.interpret_real_output(&outputs, disk, counts_before))
            .unwrap_or_else(|error| {
                let why = error.to_string();
                driver.fail(error);
                ToolResult::Failed(why)
            })
    }

    fn run_model(self, disk: &mut SimDisk) -> ToolResult {
        let mut ids = PresetValues::with_fallback(SeededValues::new(self.rng, EPOCH_MS));
        if let Some(id) = self.directory_id {
            ids.push_directory_id(id);
        }
        match storage_tool::plan(self.rules, self.config, self.request, disk, &mut ids) {
            Ok(plan) if plan.directories.is_empty() => ToolResult::AlreadyFormatted,
            Ok(plan) => match plan.write(disk, &mut ids) {
                Ok(()) => ToolResult::Formatted(plan.version),
                Err(error) => ToolResult::Failed(error.to_string()),
            },
            Err(error) => ToolResult::Refused(error.to_string()),
        }
    }

    fn planned_level(&self) -> MetadataVersion {
        let (disk, ids) = (
            &mut SimDisk::new(),
            &mut SeededValues::new(self.rng.clone(), EPOCH_MS),
        );
        let plan = storage_tool::plan(self.rules, self.config, self.request, disk, ids);
        plan.map_or(self.rules.features.latest_production, |plan| {
            plan.version.version
        })
    }

    fn interpret_real_output(
        &self,
        outputs: &[Output],
        disk: &SimDisk,
        (operations_before, errors_before): (u64, u64),
    ) -> Result<ToolResult, DriverError> {
        match outputs.first() {
            Some(Output::Fault(fault)) if disk.errors() == errors_before => {
                return Ok(ToolResult::Refused(fault.message.clone()));
            }
            Some(Output::Fault(fault)) => return Ok(ToolResult::Failed(fault.message.clone())),
            Some(_) => return Ok(ToolResult::Failed(disk::DiskError::Crash.to_string())),
            None if disk.operations() == operations_before => {
                return Ok(ToolResult::AlreadyFormatted);
            }
            None => {}
        }
        let directories = self.config.all_directories();
        let paths = directories.iter().flat_map(|dir| {
            [ZERO_CHECKPOINT_PATH, raft_log::legacy::FILE_NAME].map(|name| path::join(dir, name))
        });
        let mut records = paths
            .filter_map(|path| disk.peek(&path))
            .flat_map(|file| data_records(&file));
        let level = records.find_map(|entry| entry.record.metadata_version());
        // Formatting can succeed without writing bootstrap records, as on a broker. No file then shows which level the tool has chosen.
        let level = level.unwrap_or_else(|| self.planned_level());
        let info = self.rules.features.metadata_version(level);
        let unknown_level = || {
            DriverError(format!(
                "the tool has written metadata.version level {}, which its jars do not declare",
                level.0
            ))
        };
        info.map(ToolResult::Formatted).ok_or_else(unknown_level)
    }
}

fn arguments(request: &FormatRequest) -> Vec<String> {
    let mut args = vec![format!("--cluster-id={}", request.cluster_id)];
    args.extend(match &request.quorum {
        QuorumFlag::None => None,
        QuorumFlag::Standalone => Some("--standalone".to_owned()),
        QuorumFlag::InitialControllers(voters) => Some(format!("--initial-controllers={voters}")),
        QuorumFlag::NoInitialControllers => Some("--no-initial-controllers".to_owned()),
    });
    if let Some(name) = &request.release_version {
        args.push(format!("--release-version={name}"));
    }
    for level in &request.features {
        args.push(format!("--feature={level}"));
    }
    for user in &request.scram {
        args.push(format!("--add-scram={user}"));
    }
    if request.already_formatted == AlreadyFormatted::Skipped {
        args.push("--ignore-formatted".to_owned());
    }
    args
}

impl ToolResult {
    pub(super) fn effect(&self) -> Effect {
        match self {
            ToolResult::Formatted(_) => Effect::Succeeded,
            ToolResult::AlreadyFormatted => Effect::None,
            ToolResult::Refused(_) => Effect::Refused(Refusal::Format),
            ToolResult::Failed(_) => Effect::Undecided(Refusal::Format),
        }
    }
}

/// Stored transcripts contain these texts, so they cannot change.
impl fmt::Display for ToolResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ToolResult::Formatted(version) => {
                write!(f, "formatted with metadata.version {}", version.name)
            }
            ToolResult::AlreadyFormatted => {
                f.write_str("all its directories are formatted already")
            }
            ToolResult::Refused(why) => write!(f, "format refused: {why}"),
            ToolResult::Failed(why) => write!(f, "formatting failed: {why}"),
        }
    }
}
