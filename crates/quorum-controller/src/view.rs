//! A read-only view of the controller's configuration and state, for the control managers that handle requests.

use image::MetadataImage;
use records::feature::{Capability, MetadataVersion, VersionRange};
use records::metadata::{PartitionRecord, RecordKind, RegisterBrokerRecord, record_version_for};
use records::{NodeId, Uuid};
use releases::Rules;
use releases::controller::MetadataVersionBeforeRecords;
use releases::replication::EligibleLeaders;

use crate::api_error::ErrorCode;
use crate::bootstrap::version_name;
use crate::broker_partitions::TopicPartition;
use crate::config::ControllerConfig;
use crate::control_state::ControlState;
use crate::request::RequestError;
use crate::result::{ItemResult, WriteFailure, refuse};

/// Placeholder id for a replica whose broker has not reported its log directory yet (`DirectoryId.MIGRATING`).
const MIGRATING: Uuid = Uuid::ZERO;
/// Placeholder id for a replica whose broker has yet to choose a log directory (`DirectoryId.UNASSIGNED`).
const UNASSIGNED: Uuid = Uuid::from_bytes([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]);
/// Placeholder id for a replica in an unspecified offline log directory (`DirectoryId.LOST`).
const LOST: Uuid = Uuid::from_bytes([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2]);

/// If a node does not know a feature, it supports only level 0 (`QuorumFeatures.DISABLED`).
pub(crate) const DISABLED: VersionRange = VersionRange { min: 0, max: 0 };

/// A controller's configuration and current state, including the effects of uncommitted records.
#[derive(Clone, Copy)]
pub(crate) struct View<'a> {
    pub(crate) config: &'a ControllerConfig,
    pub(crate) rules: &'a Rules,
    pub(crate) state: &'a ControlState,
}

impl<'a> View<'a> {
    pub(crate) fn image(self) -> &'a MetadataImage {
        self.state.image()
    }

    /// The finalized metadata.version, or, until a record sets one, the default of this Kafka release; `None` if it has no default.
    pub(crate) fn metadata_version(self) -> Option<MetadataVersion> {
        let finalized = self.image().features().metadata_version();
        finalized.or_else(|| self.assumed_metadata_version())
    }

    pub(crate) fn assumed_metadata_version(self) -> Option<MetadataVersion> {
        match self.rules.controller.metadata_version_before_records {
            MetadataVersionBeforeRecords::Oldest => Some(self.rules.features.minimum_supported),
            MetadataVersionBeforeRecords::NewestProduction => {
                Some(self.rules.features.latest_production)
            }
            MetadataVersionBeforeRecords::Absent => None,
        }
    }

    pub(crate) fn require_metadata_version(self) -> Result<MetadataVersion, WriteFailure> {
        self.metadata_version()
            .ok_or_else(|| WriteFailure::Unexpected("the metadata.version is not known".to_owned()))
    }

    pub(crate) fn supports(self, capability: Capability) -> bool {
        let version = self.metadata_version();
        version.is_some_and(|version| self.rules.features.supports(version, capability))
    }

    /// Refuses the operation `what` unless the metadata.version has the capability.
    pub(crate) fn require(
        self,
        capability: Capability,
        what: &'static str,
    ) -> Result<(), WriteFailure> {
        if self.supports(capability) {
            return Ok(());
        }
        let version = version_name(self.rules.features, self.require_metadata_version()?);
        Err(RequestError::UnsupportedVersion { version, what }.into())
    }

    pub(crate) fn record_version(self, kind: RecordKind) -> i16 {
        let version = self.metadata_version();
        version
            .and_then(|version| record_version_for(self.rules.features.line, kind, version))
            .unwrap_or(0)
    }

    pub(crate) fn is_elr_enabled(self) -> bool {
        match self.rules.replication.eligible_leaders {
            EligibleLeaders::Never => false,
            EligibleLeaders::ByFeature => self.image().features().is_elr_enabled(),
        }
    }

    /// Whether a topic has this name. A name also stays taken if a later `TopicRecord` reused its topic's id under another name.
    pub(crate) fn is_name_taken(self, name: &str) -> bool {
        self.image().topics().by_name(name).is_some() || self.state.orphaned_names.contains(name)
    }

    pub(crate) fn find_partition(
        self,
        topic: &str,
        index: i32,
    ) -> ItemResult<(TopicPartition, &'a PartitionRecord)> {
        if let Some(topic) = self.image().topics().by_name(topic)
            && let Some(partition) = topic.partition(index)
        {
            return Ok((TopicPartition::new(topic.id(), index), partition));
        }
        let text = format!("there is no partition {index} of a topic {topic}");
        refuse(ErrorCode::UnknownTopicOrPartition, text)
    }

    pub(crate) fn broker(self, id: i32) -> Option<&'a RegisterBrokerRecord> {
        self.image().cluster().broker(NodeId(id))
    }

    /// Whether a broker is registered, unfenced and not in controlled shutdown.
    pub(crate) fn is_broker_active(self, broker: i32) -> bool {
        let registration = self.broker(broker);
        registration.is_some_and(|registration| {
            !registration.fenced && !registration.in_controlled_shutdown
        })
    }

    pub(crate) fn has_online_directory(self, broker: i32, directory: Uuid) -> bool {
        let Some(registration) = self.broker(broker) else {
            return false;
        };
        match directory {
            MIGRATING | UNASSIGNED => true,
            LOST => false,
            _ => registration.log_dirs.is_empty() || registration.log_dirs.contains(&directory),
        }
    }

    /// The directory id to record for a new replica: the broker's log directory if it has exactly one, or else a placeholder.
    pub(crate) fn default_directory(self, broker: i32) -> Uuid {
        if !self.supports(Capability::DirectoryAssignment) {
            return MIGRATING;
        }
        let registration = self.broker(broker);
        match registration.map(|registration| registration.log_dirs.as_slice()) {
            Some([]) => MIGRATING,
            Some([directory]) => *directory,
            Some(_) | None => UNASSIGNED,
        }
    }

    /// The levels of the feature `name` that this node supports.
    pub(crate) fn supported_range(self, name: &str) -> VersionRange {
        let supported = self
            .rules
            .features
            .supported_features(self.config.unstable_feature_versions);
        supported
            .into_iter()
            .find(|(feature, _)| *feature == name)
            .map_or(DISABLED, |(_, range)| range)
    }
}
