use std::sync::Arc;

use determinism::Time;
use disk::{Disk, DiskError};
use image::{LoadingFault, MetadataImage};
use protocol::controller::{
    AlterPartition, AssignReplicas, BrokerRegistration, Endpoint, TopicAddressing,
};
use quorum_controller::{ControllerRequest, ControllerResponse, RequestError, advertised_features};
use records::feature::{Capability, FeatureTable, UnstableFeatureVersions, VersionRange};
use records::metadata::RegisterBrokerRecord;
use records::{NodeId, Uuid};
use releases::{Rules, mutant}; // `mutant!` is true if a test has injected that bug.

use super::fault::BrokerFault;
use super::lifecycle::{BrokerState, HeartbeatStatus, Lifecycle};
use super::log_dirs::LogDirs;
use super::metadata_checks::{check_topic_configs, ignored_broker_configs};
use super::replicas::IsrExpansions;
use crate::controller_channel::{ChannelAction, RequestChannel, Timeouts};
use crate::{Channel, NodeConfig};

/// The time that a broker takes, after a metadata change, to create its replicas and let its followers catch up.
const RECONCILE_DELAY: Time = Time::from_millis(500);
/// The time that a process takes to end if it has nothing to close.
const JVM_EXIT_TIME: Time = Time::from_millis(1);

/// One broker, without I/O. A [`Node`](crate::Node) supplies its disk and its metadata images. A broker that is
/// [known only by its registration](Self::from_registration) has no disk, and receives another node's images.
#[derive(Clone, Debug)]
pub struct Broker {
    config: Arc<NodeConfig>,
    /// `None` if the broker's release is unknown.
    rules: Option<Arc<Rules>>,
    features: &'static FeatureTable,
    lifecycle: Lifecycle,
    log_dirs: Option<LogDirs>,
    cordoned_dirs: Vec<Uuid>,
    image: MetadataImage,
    image_offset: Option<i64>,
    has_loaded_logs: bool,
    /// When the broker next reconciles its replicas with the image.
    replicas_due: Option<Time>,
    replica_channel: RequestChannel<ControllerRequest>,
    max_replica_timeout: Time,
    /// The time of a state change that [`Self::poll`] has not handled yet.
    wakeup_at: Option<Time>,
    is_stopped: bool,
    has_wrong_metadata: bool,
    warnings: Vec<String>,
}

impl Broker {
    /// Starts the broker of a node. `directories` has the path and id of each readable directory in `log.dirs`.
    pub(crate) fn start(
        config: Arc<NodeConfig>,
        rules: Arc<Rules>,
        (incarnation_id, directories): (Uuid, Vec<(String, Uuid)>),
        now: Time,
        disk: &mut dyn Disk,
    ) -> Result<Self, DiskError> {
        let server = config.server();
        let log_dirs = LogDirs::new(server.node_id, directories, server.log_dirs.len());
        let mut log_dir_ids = log_dirs.ids(|_, _| true);
        log_dir_ids.sort_unstable();

        let registration = BrokerRegistration {
            broker_id: server.node_id,
            incarnation_id,
            endpoints: server
                .advertised_broker_listeners()
                .cloned()
                .map(|listener| config.endpoint_of(listener))
                .collect(),
            features: advertised_features(&rules, server.unstable_feature_versions),
            rack: None,
            log_dirs: log_dir_ids,
            previous_epoch: log_dirs.previous_epoch(disk)?,
        };
        let cordoned_paths = server
            .lines
            .get("cordoned.log.dirs")
            .map_or("", String::as_str);
        let cordoned_dirs = log_dirs.ids(|path, _| {
            cordoned_paths
                .split(',')
                .any(|entry| [path, "*"].contains(&entry.trim()))
        });
        let features = rules.features;
        Ok(Broker {
            log_dirs: Some(log_dirs),
            cordoned_dirs,
            ..Broker::new(config, Some(rules), features, registration, now)
        })
    }

    /// Continues as the unfenced broker with this incarnation id and epoch, if there is one.
    pub(crate) fn with_session(mut self, session: Option<(Uuid, i64)>) -> Self {
        if let Some((incarnation_id, epoch)) = session {
            self.lifecycle.registration.incarnation_id = incarnation_id;
            self.lifecycle.resume(epoch);
        }
        self
    }

    /// Creates a broker from its registration record. The broker uses the timeouts of `host`, the node that provides its images.
    ///
    /// With `rules`, or if it is fenced or shutting down, the broker starts a new incarnation, as after a clean shutdown. `new_ids` are
    /// the id of that incarnation and a fallback log directory id. Without `rules`, it registers the feature ranges in `record` and
    /// looks up metadata versions in `features`.
    pub fn from_registration(
        record: &RegisterBrokerRecord,
        rules: Option<Arc<Rules>>,
        (host, features): (Arc<NodeConfig>, &'static FeatureTable),
        new_ids: [Uuid; 2],
        now: Time,
    ) -> Self {
        let keeps_incarnation = rules.is_none() && !record.fenced && !record.in_controlled_shutdown;
        let registered_features = record.features.iter().map(|feature| {
            let (min, max) = (feature.min_supported_version, feature.max_supported_version);
            (feature.name.clone(), VersionRange { min, max })
        });
        let endpoints = record.end_points.iter().map(|endpoint| Endpoint {
            name: endpoint.name.clone(),
            host: endpoint.host.clone(),
            port: endpoint.port,
            security_protocol: endpoint.security_protocol,
        });
        let registration = BrokerRegistration {
            broker_id: NodeId(record.broker_id),
            incarnation_id: new_ids[0],
            endpoints: endpoints.collect(),
            features: match &rules {
                Some(rules) => advertised_features(rules, UnstableFeatureVersions::Disabled),
                None => registered_features.collect(),
            },
            rack: None,
            log_dirs: if record.log_dirs.is_empty() {
                vec![new_ids[1]]
            } else {
                record.log_dirs.clone()
            },
            previous_epoch: Some(record.broker_epoch),
        };
        let features = rules.as_ref().map_or(features, |rules| rules.features);
        let mut broker = Broker::new(host, rules, features, registration, now);
        broker.cordoned_dirs = record.cordoned_log_dirs.clone().unwrap_or_default();
        broker
            .with_session(keeps_incarnation.then_some((record.incarnation_id, record.broker_epoch)))
    }

    fn new(
        config: Arc<NodeConfig>,
        rules: Option<Arc<Rules>>,
        features: &'static FeatureTable,
        registration: BrokerRegistration,
        now: Time,
    ) -> Self {
        Broker {
            lifecycle: Lifecycle::new(registration, config.server(), rules.as_deref(), now),
            replica_channel: RequestChannel::new(Timeouts::of(
                Channel::AlterPartition,
                config.server(),
            )),
            config,
            rules,
            features,
            log_dirs: None,
            cordoned_dirs: Vec::new(),
            image: MetadataImage::empty(),
            image_offset: None,
            has_loaded_logs: false,
            replicas_due: None,
            max_replica_timeout: Time::MAX,
            wakeup_at: None,
            is_stopped: false,
            has_wrong_metadata: false,
            warnings: Vec::new(),
        }
    }

    /// Shortens the timeouts of the requests about partitions and directories.
    pub fn limit_replica_timeouts(&mut self, limit: Time) {
        self.max_replica_timeout = limit;
    }

    /// Handles a new image from the metadata loader. `image_offset` is the last offset in the image.
    pub fn image_published(&mut self, now: Time, image: &MetadataImage, image_offset: i64) {
        let is_first = self.image_offset.replace(image_offset).is_none();
        let drops_update = self
            .rules
            .as_ref()
            .is_some_and(|rules| mutant!(rules, BrokerMissesConfigs))
            && image.configs() != self.image.configs()
            && image.topics() == self.image.topics();
        if !is_first && (image.hash() == self.image.hash() || drops_update) {
            return;
        }
        let had_jbod_support = self.supports(Capability::DirectoryAssignment);
        self.image = image.clone();
        self.replicas_due.get_or_insert(now + RECONCILE_DELAY);
        if is_first {
            self.wakeup_at = Some(now);
        }
        // Register again once metadata.version supports directory ids (`4.4:metadata/…/publisher/BrokerRegistrationTracker.java`).
        let lacks_dirs = self
            .registration()
            .is_some_and(|record| record.log_dirs.is_empty())
            && !self
                .rules
                .as_ref()
                .is_some_and(|rules| mutant!(rules, DirectoriesNeverRegistered));
        if lacks_dirs && !had_jbod_support && self.supports(Capability::DirectoryAssignment) {
            self.lifecycle.register_again(now);
        }
    }

    /// Records a loader fault, which is not fatal on a broker-only node. Only the first fault becomes a warning.
    pub(crate) fn loader_failed(&mut self, fault: &LoadingFault) {
        if !std::mem::replace(&mut self.has_wrong_metadata, true) {
            self.warnings
                .push(format!("it continues with wrong metadata: {fault}"));
        }
    }

    /// Handles a response; `None` means a lost connection. `number` is the correlation id: even for registrations and
    /// heartbeats, odd for requests on the replica channel (`AlterPartition`, `AssignReplicasToDirs`).
    pub fn on_response(
        &mut self,
        now: Time,
        number: u32,
        outcome: Option<&Result<ControllerResponse, RequestError>>,
    ) {
        if number % 2 == 1 {
            if self.replica_channel.on_response(now, number / 2, outcome) {
                self.replicas_due.get_or_insert(now + RECONCILE_DELAY);
            }
        } else if self.lifecycle.channel.on_response(now, number / 2, outcome)
            && let Some(outcome) = outcome
        {
            self.lifecycle.on_response(now, outcome);
            self.wakeup_at = Some(now);
        }
    }

    /// Begins a shutdown. It is a controlled shutdown if the broker is `Running` and `controlled.shutdown.enable` is true (the default).
    pub fn begin_stop(&mut self, now: Time) {
        let setting = self.config.server().lines.get("controlled.shutdown.enable");
        let is_controlled = setting.is_none_or(|value| value.trim().eq_ignore_ascii_case("true"));
        match self.state() {
            BrokerState::PendingControlledShutdown => {}
            BrokerState::Running if is_controlled => self.lifecycle.begin_controlled_shutdown(now),
            _ => {
                self.lifecycle.begin_shutdown();
                let delay = self.is_startup_aborted().then_some(JVM_EXIT_TIME);
                self.wakeup_at = Some(now + delay.unwrap_or_default());
            }
        }
    }

    /// The time at which [`Self::poll`] has work.
    pub fn next_at(&self) -> Option<Time> {
        let replicas_due = self
            .replicas_due
            .filter(|_| self.has_loaded_logs && !self.replica_channel.is_busy());
        let deadlines = [
            self.wakeup_at,
            self.lifecycle.next_at(),
            replicas_due,
            self.replica_channel.next_at(),
        ];
        deadlines
            .into_iter()
            .flatten()
            .min()
            .filter(|_| !self.is_stopped)
    }

    /// Does the work that is due, and returns the requests to send, each with its destination and correlation id. `leader` is the
    /// leader that raft knows. After an error, the broker must not run again.
    pub fn poll(
        &mut self,
        now: Time,
        leader: Option<NodeId>,
        mut disk: Option<&mut dyn Disk>,
        expansions: &mut IsrExpansions,
    ) -> Result<Vec<(NodeId, u32, ControllerRequest)>, BrokerFault> {
        self.wakeup_at = None;
        if self.lifecycle.poll_shutdown(now) {
            let is_clean = self.has_loaded_logs && !self.is_startup_aborted();
            let epoch = (self.lifecycle.epoch).filter(|_| is_clean && !self.is_stopped);
            if let (Some(dirs), Some(disk), Some(epoch)) = (&mut self.log_dirs, disk, epoch) {
                dirs.mark_clean_shutdown(disk, epoch)?;
            }
            self.is_stopped = true;
            return Ok(Vec::new());
        }
        // Logs load only after a response to the registration, because Kafka registers before it installs its metadata publishers.
        let has_response = self.lifecycle.epoch.is_some() || self.lifecycle.last_error.is_some();
        if !self.has_loaded_logs && self.image_offset.is_some() && has_response {
            self.load_logs(disk.as_mut().map(|disk| &mut **disk as &mut dyn Disk))?;
        }
        if self.has_loaded_logs {
            self.lifecycle.on_logs_loaded(now);
            if !self.replica_channel.is_busy()
                && self.replicas_due.take_if(|at| *at <= now).is_some()
            {
                self.reconcile_replicas(now, disk, expansions)?;
            }
        }
        if self.lifecycle.is_due(now) {
            self.lifecycle.poll(now, self.heartbeat_status())?;
        }
        let mut requests = Vec::new();
        match self.lifecycle.channel.poll(now, leader) {
            ChannelAction::Nothing => {}
            ChannelAction::Send(to, number, request) => requests.push((to, number * 2, request)),
            ChannelAction::TimedOut => self.lifecycle.on_failure(now),
        }
        match self.replica_channel.poll(now, leader) {
            ChannelAction::Nothing => {}
            ChannelAction::Send(to, number, request) => {
                requests.push((to, number * 2 + 1, request));
            }
            ChannelAction::TimedOut => self.replicas_due = Some(now),
        }
        Ok(requests)
    }

    fn heartbeat_status(&self) -> HeartbeatStatus {
        let reports_cordoned = self.rules.is_some()
            && self.state() != BrokerState::Starting
            && self.supports(Capability::CordonedLogDirs);
        HeartbeatStatus {
            metadata_offset: self.image_offset.unwrap_or(-1),
            offline_log_dirs: self
                .log_dirs
                .as_ref()
                .map_or(Vec::new(), |dirs| dirs.ids(|_, is_online| !is_online)),
            cordoned_log_dirs: reports_cordoned.then(|| self.cordoned_dirs.clone()),
        }
    }

    fn load_logs(&mut self, disk: Option<&mut dyn Disk>) -> Result<(), BrokerFault> {
        let server = self.config.server();
        if let Some(rules) = &self.rules {
            check_topic_configs(&self.image, rules)?;
            self.warnings.extend(ignored_broker_configs(
                &self.image,
                self.id(),
                server,
                rules,
            ));
        }
        let supports_jbod = self.supports(Capability::DirectoryAssignment);
        if let (Some(dirs), Some(disk)) = (&mut self.log_dirs, disk) {
            // Kafka only logs this error and continues (`4.4:metadata/…/MetadataVersionConfigValidator.java`).
            if server.log_dirs.len() > 1 && !supports_jbod {
                let warning = "several log.dirs (JBOD) need metadata.version 3.7-IV2: \
                            until then, the controller does not learn of a failed directory";
                self.warnings.push(warning.to_owned());
            }
            dirs.load(
                disk,
                &self.image,
                self.lifecycle.registration.incarnation_id,
            )?;
        }
        self.has_loaded_logs = true;
        Ok(())
    }

    fn reconcile_replicas(
        &mut self,
        now: Time,
        disk: Option<&mut dyn Disk>,
        expansions: &mut IsrExpansions,
    ) -> Result<(), BrokerFault> {
        let directories = match (&mut self.log_dirs, disk) {
            (Some(dirs), Some(disk)) => dirs.reconcile(disk, &self.image)?,
            _ => Vec::new(),
        };
        // `AssignReplicasToDirs` carries the broker epoch from the image, even if that epoch belongs to an earlier incarnation.
        let Some(record) = self.image.cluster().broker(self.id()) else {
            return Ok(());
        };
        let (broker, broker_epoch) = (record.broker_id, record.broker_epoch);
        let topics = expansions.for_leader(&self.image, self.id());
        let request = if !directories.is_empty() && !record.log_dirs.is_empty() {
            ControllerRequest::AssignReplicas(AssignReplicas {
                broker,
                broker_epoch,
                directories,
            })
        } else if !topics.is_empty() && self.registration().is_some() {
            ControllerRequest::AlterPartition(AlterPartition {
                broker,
                broker_epoch,
                form: TopicAddressing::ById,
                topics,
            })
        } else {
            return Ok(());
        };
        let timeouts = Timeouts::of(Channel::of_broker(&request), self.config.server());
        self.replica_channel.timeouts = timeouts.at_most(self.max_replica_timeout);
        self.replica_channel.enqueue(now, request);
        Ok(())
    }

    fn supports(&self, capability: Capability) -> bool {
        let version = self.image.features().metadata_version();
        version.is_some_and(|version| self.features.supports(version, capability))
    }

    /// The registration of this incarnation in the broker's image; `None` if the image has none.
    pub fn registration(&self) -> Option<&RegisterBrokerRecord> {
        self.image
            .cluster()
            .broker(self.id())
            .filter(|record| record.incarnation_id == self.incarnation())
    }

    pub fn id(&self) -> NodeId {
        self.lifecycle.registration.broker_id
    }

    pub fn incarnation(&self) -> Uuid {
        self.lifecycle.registration.incarnation_id
    }

    /// The rules of the broker's release; `None` if the release is unknown.
    pub fn rules(&self) -> Option<&Arc<Rules>> {
        self.rules.as_ref()
    }

    pub fn state(&self) -> BrokerState {
        self.lifecycle.state
    }

    pub fn is_stopped(&self) -> bool {
        self.is_stopped
    }

    /// Whether the broker was stopped before it was unfenced. It then closes no log, as if it were killed.
    pub(crate) fn is_startup_aborted(&self) -> bool {
        self.lifecycle.is_startup_aborted
    }

    /// Whether the broker is running and has no pending requests other than heartbeats.
    pub fn is_settled(&self) -> bool {
        self.state() == BrokerState::Running
            && self.replicas_due.is_none()
            && !self.replica_channel.is_busy()
    }

    /// The controller that acknowledged the last heartbeat, and when. `None` if the next one has news of the log directories.
    pub fn last_heartbeat(&self) -> Option<(NodeId, Time)> {
        let (reported, controller, at) = self.lifecycle.acknowledged.as_ref()?;
        let current = self.heartbeat_status();
        let is_current = reported.offline_log_dirs == current.offline_log_dirs
            && reported.cordoned_log_dirs == current.cordoned_log_dirs;
        is_current.then_some((*controller, *at))
    }

    pub fn heartbeat_interval(&self) -> Time {
        self.lifecycle.heartbeat_interval
    }

    /// Why the controller rejected the broker's last registration or heartbeat; `None` if it did not.
    pub fn refusal(&self) -> Option<String> {
        self.lifecycle.last_rejection()
    }

    /// The broker's metadata image and the last offset in that image; `None` before the first image.
    pub fn metadata(&self) -> Option<(&MetadataImage, i64)> {
        self.image_offset.map(|offset| (&self.image, offset))
    }

    /// The non-fatal errors that the broker has logged.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }
}
