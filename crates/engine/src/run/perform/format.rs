//! Performs `format`.

use config::meta_properties::{FILE_NAME, MetaProperties};
use determinism::Rng;
use invariants::format_model::DirectoryState;
use itertools::Itertools as _;
use node::NodeConfig;
use records::{NodeId, Uuid};
use releases::Release;
use scenario::Problem;
use scenario::action::{Format, FormatVoters, ReformatPolicy, VoterListFlaw};
use storage_tool::{AlreadyFormatted, FormatRequest, QuorumFlag};
use world::{Machine, SimDisk};

use super::disk::meta_properties_of;
use super::tool::{Tool, ToolResult};
use crate::observer::DiskChange;
use crate::run::Run;
use crate::run::effects::Effect;
use crate::run::setting::{CLUSTER_ID, address};

fn disk_change<E>(result: Option<&Result<(), E>>) -> DiskChange {
    match result {
        Some(Ok(())) => DiskChange::Formatted,
        Some(Err(_)) => DiskChange::LeftUnformatted,
        None => DiskChange::Edited,
    }
}

impl Run {
    fn config_for_release(&self, id: NodeId, release: Release) -> Result<NodeConfig, Problem> {
        let current = self.machine(id).map(Machine::config);
        match current.filter(|config| config.server().release == release) {
            Some(config) => Ok(config.clone()),
            None => self.spec.config(id, release),
        }
    }

    pub(super) fn format(&mut self, format: &Format) -> Result<(), Problem> {
        let format = &format.with_unquoted_scram();
        let release = self.spec.tool_release(format.release);
        self.spec.check_rules(release, &self.effects.span)?;
        let mut had_effect = false;
        for id in self.select_or_warn(&format.nodes) {
            self.ensure_down(id)?;
            let mut request = self.format_request(format);
            // Omit the quorum option for broker-only nodes, so that `format all initial-controllers` can format them too.
            let is_controller = self.has_role(id, config::ProcessRole::Controller);
            if !is_controller {
                request.quorum = QuorumFlag::None;
            }
            if format.formatted == Some(ReformatPolicy::Again) {
                self.replace_disk(id, SimDisk::new())?;
            }
            self.format_count += 1;
            let config = self.config_for_release(id, release)?;
            let rng = self.format_rng(&format!("format {}", self.format_count));
            let directory_id =
                (format.voters == Some(FormatVoters::Standalone)).then(|| self.directory_id(id));
            let rules = self.spec.rules(release);
            let directory = self.directory_state(id, &request);
            let was_unformatted = self.machine(id).and_then(meta_properties_of).is_none();
            let Some(disk) = self.world.disk_mut(id) else {
                continue;
            };
            let tool = Tool {
                rules: &rules,
                config: config.server(),
                request: &request,
                rng,
                directory_id,
            };
            let before = disk.clone();
            let result = tool.clone().run(disk);
            let (message, effect) = (result.to_string(), result.effect());
            let was_skipped = matches!(result, ToolResult::AlreadyFormatted);
            let (formatted_version, result_to_check) = match result {
                ToolResult::Formatted(version) => (Some(version.version), Some(Ok(()))),
                ToolResult::Refused(why) => (None, was_unformatted.then_some(Err(why))),
                ToolResult::AlreadyFormatted | ToolResult::Failed(_) => (None, None),
            };
            disk.recover();
            self.world.finish_tool(id);
            let has_succeeded = formatted_version.is_some();
            let changed = self.files_changed_by_tool(id, &before);
            let files = (&before, &changed[..]);
            self.check_files(id, (config.server(), &rules), files, has_succeeded);
            self.record_tool_run(id, format, &changed, effect);
            if has_succeeded && directory == DirectoryState::Formatted {
                self.observer.directory_added(self.world.now(), id);
            } else {
                self.report_disk_change(id, before, disk_change(result_to_check.as_ref()));
                if let Some(version) = formatted_version.filter(|_| is_controller) {
                    self.report_formatted_disk(id, format, version, &rules);
                }
            }
            if is_controller {
                self.check_directory(id, tool, (was_unformatted, has_succeeded));
                let result = result_to_check.or(was_skipped.then_some(Ok(())));
                self.check_format(id, (format, directory), &rules, result);
            }
            had_effect |= effect != Effect::None;
            if effect != Effect::None || self.selects_individually(&format.nodes, id) {
                let advice = self.observer_advice(id, format, effect);
                self.effects
                    .record(effect, format!("node {id}: {message}{advice}"));
            }
            self.output.push(format!("node {id}: {message}"));
            self.effects.record_release_use(format.release);
            self.effects.record_config_read(id, release);
        }
        if !had_effect {
            self.effects.no_effect("no directory is formatted");
        }
        Ok(())
    }

    /// The state of the metadata log directory, unless that of another directory decides what the tool does.
    fn directory_state(&self, id: NodeId, request: &FormatRequest) -> DirectoryState {
        let Some(machine) = self.machine(id) else {
            return DirectoryState::Unformatted;
        };
        let state = |directory: &str| {
            let Some(file) = machine.disk().peek(&disk::path::join(directory, FILE_NAME)) else {
                return DirectoryState::Unformatted;
            };
            match MetaProperties::parse(FILE_NAME, &file).map(|meta| meta.cluster_id) {
                Err(_) => DirectoryState::Unreadable,
                Ok(Some(other)) if other != request.cluster_id => DirectoryState::OfOtherCluster,
                Ok(_) => DirectoryState::Formatted,
            }
        };
        let directories = machine.config().server().all_directories();
        let states: Vec<_> = directories.iter().map(|path| state(path)).collect();
        let stops_at_formatted = request.already_formatted == AlreadyFormatted::Refused;
        match state(machine.metadata_dir()) {
            _ if states.contains(&DirectoryState::OfOtherCluster) => DirectoryState::OfOtherCluster,
            _ if stops_at_formatted && states.contains(&DirectoryState::Formatted) => {
                DirectoryState::Formatted
            }
            own @ DirectoryState::Unreadable if states.iter().any(|other| *other != own) => {
                DirectoryState::Skipped
            }
            own => own,
        }
    }

    /// An observer has no `controller.quorum.voters` even in a static quorum, so a plain `format all` cannot format it.
    fn observer_advice(&self, id: NodeId, format: &Format, effect: Effect) -> String {
        let is_refused = matches!(effect, Effect::Refused(_));
        if is_refused && format.voters.is_none() && self.spec.observers.contains(&id) {
            format!("; an observer needs its own line, `format {id} no-initial-controllers`")
        } else {
            String::new()
        }
    }

    fn format_rng(&self, purpose: &str) -> Rng {
        match self.spec.format_seed {
            Some(seed) => Rng::from_seed(seed).fork(purpose),
            None => self.world.fork_rng(purpose),
        }
    }

    fn format_request(&self, format: &Format) -> FormatRequest {
        let (cluster_id, features) = (format.cluster_id.clone(), format.features.iter());
        FormatRequest {
            quorum: match format.voters {
                None => QuorumFlag::None,
                Some(FormatVoters::Standalone) => QuorumFlag::Standalone,
                Some(FormatVoters::NoInitialControllers) => QuorumFlag::NoInitialControllers,
                Some(FormatVoters::FlawedControllers(flaw)) => {
                    QuorumFlag::InitialControllers(flawed_controllers(flaw))
                }
                Some(FormatVoters::InitialControllers) => {
                    QuorumFlag::InitialControllers(self.initial_controllers())
                }
            },
            release_version: format.metadata_version.clone(),
            features: features
                .map(|(name, level)| format!("{name}={level}"))
                .collect(),
            scram: format.scram_arguments().collect(),
            already_formatted: match format.formatted {
                Some(ReformatPolicy::IgnoreFormatted) => AlreadyFormatted::Skipped,
                Some(ReformatPolicy::Again) | None => AlreadyFormatted::Refused,
            },
            ..FormatRequest::new(cluster_id.unwrap_or_else(|| self.cluster_id()))
        }
    }

    /// The cluster id that most formatted disks have. An administrator would use the id of the existing cluster.
    fn cluster_id(&self) -> String {
        let machines = self.machines();
        let ids = machines.filter_map(|machine| meta_properties_of(machine)?.cluster_id);
        let most_common = ids.sorted().dedup_with_count().max();
        most_common.map_or_else(|| CLUSTER_ID.to_owned(), |(_, id)| id)
    }

    /// The value of `--initial-controllers`, as `ID@HOST:PORT:DIRECTORY,…`. All nodes get the same value.
    fn initial_controllers(&self) -> String {
        let voters = self.spec.controllers.iter().map(|id| {
            let configured = self.machine(*id).and_then(|machine| {
                let mut endpoints = machine.config().endpoints().iter();
                endpoints.next().map(|(_, endpoint)| endpoint.to_string())
            });
            let endpoint = configured.unwrap_or_else(|| address(*id));
            format!("{id}@{endpoint}:{}", self.directory_id(*id))
        });
        voters.collect::<Vec<_>>().join(",")
    }

    fn directory_id(&self, id: NodeId) -> Uuid {
        let mut rng = self.format_rng(&format!("directory {id}"));
        loop {
            if let Some(uuid) = Uuid::generate_from(rng.bytes16()) {
                return uuid;
            }
        }
    }
}

/// The value of `--initial-controllers` for one voter, with a mistake.
fn flawed_controllers(flaw: VoterListFlaw) -> String {
    let text = match flaw {
        VoterListFlaw::RepeatedId => "1@a:9093:DIRECTORY,1@b:9093:DIRECTORY",
        VoterListFlaw::NoId => "a:9093:DIRECTORY",
        VoterListFlaw::BadId => "one@a:9093:DIRECTORY",
        VoterListFlaw::NegativeId => "-1@a:9093:DIRECTORY",
        VoterListFlaw::NoHost => "1@",
        VoterListFlaw::OpenBracket => "1@[::1:9093:DIRECTORY",
        VoterListFlaw::NoPort => "1@a",
        VoterListFlaw::BadPort => "1@[::1]:65536:DIRECTORY",
        VoterListFlaw::NoDirectory => "1@a:9093",
        VoterListFlaw::BadDirectory => "1@a:9093:1",
        _ => ",",
    };
    text.replace("DIRECTORY", "b3RoZXItZGlyZWN0b3J5MQ")
}
