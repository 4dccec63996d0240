//! Writes what differs between the releases of a path: its stored configs, and the records whose version changes.
//!
//! A request may be refused. Each one is sent alone, so that the reference model checks its response and its effect.

use quorum_controller::request::{
    ConfigChange, ConfigOperation, ConfigResource, Execution, ResourceKind,
};
use records::feature::{Capability, METADATA_VERSION, MetadataVersion};
use records::metadata::{RecordKind, record_version_for};
use scenario::action::{ClientAction, MetadataRequest};

use super::{Operator, Progress};
use crate::expected::ExpectedState;
use crate::requests;
use crate::stored_config::{Scope, StoredConfig};
use search::workload::{MetadataRequests, selector};

const OTHER_REQUESTS: usize = 12;

/// The topic of [`requests::initial_requests`] that gets the stored configs.
const TOPIC: &str = "orders";

fn record_version(state: &ExpectedState, kind: RecordKind) -> Option<i16> {
    let version = MetadataVersion(state.level(METADATA_VERSION));
    record_version_for(state.release.features().line, kind, version)
}

impl Operator<'_> {
    /// Writes each kind of record that has another version in one of the `others` than in the step's goal, and sends some
    /// requests of any kind if one has another release or other levels.
    pub(crate) fn touch_records(&mut self, others: &[ExpectedState]) -> Progress {
        let goal = self.goal;
        let differs = |kind: &&RecordKind| {
            others
                .iter()
                .any(|other| record_version(other, **kind) != record_version(goal, **kind))
        };
        let kinds = RecordKind::ALL.iter().filter(differs);
        let mut requests: Vec<u64> = kinds
            .flat_map(|kind| requests::kinds_that_write(*kind))
            .copied()
            .collect();
        // Code that depends on a level can also write the same records differently.
        if others
            .iter()
            .any(|other| other.release != goal.release || other.levels != goal.levels)
        {
            requests.extend((0..OTHER_REQUESTS).map(|_| self.rng.below(MetadataRequests::KINDS)));
        }
        // Where this request is allowed, only a retirement may send it.
        let is_too_early = !goal.has(Capability::ControllerUnregistration);
        if is_too_early
            && !requests.is_empty()
            && let Some(voter) = goal.voters.last()
        {
            self.send_alone(ClientAction::UnregisterController(selector(*voter)))?;
        }
        for kind in requests {
            self.await_writable()?;
            if let Some(request) = requests::request_of_kind(&self.cluster.run, &mut self.rng, kind)
            {
                self.send_alone(request)?;
            }
        }
        Ok(())
    }

    /// Changes a neighbour of each config, sets the config again, or deletes it.
    pub(crate) fn touch_configs(&mut self) -> Progress {
        let path = self.path;
        for config in path.configs.iter().filter(|config| !path.gives_up(config)) {
            let neighbour = match config.scope {
                Scope::Cluster => "log.retention.ms",
                _ => "retention.ms",
            };
            let retention = (3_600_000 + self.rng.below(1_000)).to_string();
            match self.rng.below(6) {
                0 => self.alter(config, &config.key, None)?,
                1 | 2 => self.alter(config, &config.key, Some(&config.value))?,
                _ => self.alter(config, neighbour, Some(&retention))?,
            }
        }
        Ok(())
    }

    /// Sets or deletes `key` in the resource of `config`.
    pub(super) fn alter(
        &mut self,
        config: &StoredConfig,
        key: &str,
        value: Option<&str>,
    ) -> Progress {
        let (kind, name) = match config.scope {
            Scope::Server => return Ok(()),
            Scope::Cluster => (ResourceKind::Broker, String::new()),
            Scope::Topic => (ResourceKind::Topic, TOPIC.to_owned()),
        };
        let operation = value.map_or(ConfigOperation::Delete, |_| ConfigOperation::Set);
        let change = ConfigChange::new(key.to_owned(), operation, value.map(str::to_owned));
        self.await_writable()?;
        self.send_alone(ClientAction::Metadata(MetadataRequest::AlterConfig {
            resource: ConfigResource { kind, name },
            changes: vec![change],
            execution: Execution::Apply,
        }))
    }

    pub(super) fn send_alone(&mut self, request: ClientAction) -> Progress {
        self.await_responses()?;
        self.cluster.perform(request);
        self.await_responses()
    }
}
