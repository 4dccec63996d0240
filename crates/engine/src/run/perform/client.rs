//! Performs the commands that act as an admin client or a broker, such as `add-voter`, `create-topic` and `broker-heartbeat`.

use node::broker_features;
use quorum_controller::request::{
    BrokerHeartbeat, BrokerRegistration, ConfigResource, Endpoint, Execution, FeatureUpdate,
    NewTopic, RequestedBrokerState, ResourceKind, SetConfigs, UpgradeType,
};
use quorum_controller::{ControllerRequest, UpdateFeatures};
use raft::message::{AddRaftVoterRequest, Errors, RemoveRaftVoterRequest, Request};
use records::build::Build;
use records::feature::{
    Capability, FeatureTable, METADATA_VERSION, MetadataVersion, ReleaseLine,
    UnstableFeatureVersions,
};
use records::metadata::RegisterBrokerRecord;
use records::{NodeId, Uuid};
use releases::Release;
use scenario::action::{self, ClientAction, MetadataRequest, NodeSelector, RELEASE_VERSION};
use scenario::{Problem, Spanned, feature_level};
use world::AdminRequest;

use super::metadata::broker_endpoints;
use crate::observer::CommandKind;
use crate::run::Run;
use crate::run::effects::{Effect, Expectation, Refusal};
use crate::run::responses::LastRequest;

/// The timeout of requests, which is `request.timeout.ms` in Kafka's tools.
const TIMEOUT_MS: i32 = 30_000;

impl Run {
    pub(in crate::run) fn perform_client(&mut self, action: &ClientAction) -> Result<(), Problem> {
        if let ClientAction::StartBroker(..) | ClientAction::StopBroker(_) = action {
            return self.send_requests(action);
        }
        let last_open_number = self.requests.open.keys().next_back().copied();
        self.requests.last = None;
        self.send_requests(action)?;
        let newest_first = self.requests.open.keys().rev();
        let sent_numbers = newest_first.take_while(|number| Some(**number) > last_open_number);
        let expectation_for = if *action == ClientAction::InjectException {
            Expectation::InjectedError
        } else {
            Expectation::Response
        };
        for number in sent_numbers {
            self.effects.add_pending(expectation_for(*number));
        }
        if let Some(number) = self.requests.last.and_then(|request| request.number)
            && self.effects.is_tracked
        {
            let request = self.pin_request(action);
            self.requests.add_rival(number, request);
        }
        if self.requests.last.is_none() {
            self.effects.no_effect("no request was sent");
        }
        Ok(())
    }

    fn send_requests(&mut self, action: &ClientAction) -> Result<(), Problem> {
        if let ClientAction::DescribeFeatures(node) = action {
            if let Some(id) = self.select_one(node) {
                self.send_request(id, AdminRequest::Features, action.to_string());
            }
            return Ok(());
        }
        if let ClientAction::StopBroker(id) = action {
            self.stop_registered_broker(*id);
            return Ok(());
        }
        let Some(leader) = self.leader() else {
            self.effects
                .no_effect("there is no leader to send the request to");
            return Ok(());
        };
        if let Some(admin_request) = self.admin_request(leader, action)? {
            let mut text = action.to_string();
            if action.may_have_secret(&text) {
                text = self.spec.echo(&text);
            }
            self.send_request(leader, admin_request, text);
        }
        Ok(())
    }

    /// The request that a command sends to `leader`; `None` if it has sent its requests itself, or cannot send one.
    pub(super) fn admin_request(
        &mut self,
        leader: NodeId,
        action: &ClientAction,
    ) -> Result<Option<AdminRequest>, Problem> {
        Ok(match action {
            ClientAction::AddVoter(node) => self.add_voter(node, None),
            ClientAction::AddVoterWithDirectory { node, directory } => {
                self.add_voter(node, Some(self.parse_directory_id(directory)?))
            }
            ClientAction::RemoveVoter { node, directory } => {
                self.remove_voter(leader, node, directory.as_ref())?
            }
            ClientAction::UnregisterController(node) => self
                .select_one(node)
                .map(|id| AdminRequest::Controller(ControllerRequest::UnregisterController(id))),
            ClientAction::RegisterBrokers(release) | ClientAction::AmendBrokers(release) => {
                let keeps_incarnation = matches!(action, ClientAction::AmendBrokers(_));
                self.register_brokers(leader, *release, keeps_incarnation);
                None
            }
            ClientAction::StartBroker(id, release) => {
                self.start_registered_broker(*id, *release);
                None
            }
            ClientAction::DescribeQuorum => self.describe_quorum(leader),
            ClientAction::Metadata(MetadataRequest::Compound(request)) => {
                self.compound_request(leader, request)?
            }
            ClientAction::Metadata(request) => {
                self.requests
                    .first_change
                    .get_or_insert(self.effects.span.clone());
                self.metadata_request(leader, request)
                    .map(AdminRequest::Controller)
            }
            ClientAction::BrokerHeartbeat(id) => self.heartbeat(leader, *id),
            ClientAction::CreateTopic { .. }
            | ClientAction::DeleteTopic(_)
            | ClientAction::SetTopicConfig { .. }
            | ClientAction::DescribeFeatures(_)
            | ClientAction::StopBroker(_)
            | ClientAction::InjectException => {
                stateless_request(action).map(AdminRequest::Controller)
            }
            ClientAction::UpdateFeature {
                feature,
                level,
                change,
                execution,
            } => {
                let levels =
                    requested_levels(self.tool_features(), &feature.value, level, *change)?;
                Some(update_features(levels, *change, *execution))
            }
        })
    }

    /// The feature table that `kafka-features` uses: that of the newest custom Kafka build on any node, or else of the newest release.
    fn tool_features(&self) -> &'static FeatureTable {
        let builds = self
            .machines()
            .filter_map(|machine| Build::for_features(machine.rules().features));
        let newest = builds
            .map(|build| &build.features)
            .max_by_key(|table| table.latest_production);
        newest.unwrap_or(FeatureTable::for_line(
            ReleaseLine::ALL[ReleaseLine::ALL.len() - 1],
        ))
    }

    fn add_voter(
        &mut self,
        node: &Spanned<NodeSelector>,
        directory: Option<Uuid>,
    ) -> Option<AdminRequest> {
        let id = self.select_one(node)?;
        let Some(directory) = directory.or_else(|| self.directory_id_on_disk(id)) else {
            self.effects.no_effect(format!(
                "node {id} is not formatted: it has no directory id"
            ));
            return None;
        };
        let machine = self.machine(id)?;
        let request = AddRaftVoterRequest {
            cluster_id: None,
            timeout_ms: TIMEOUT_MS,
            voter_id: id.0,
            voter_directory_id: directory,
            listeners: machine.config().endpoints().clone(),
            ack_when_committed: true,
        };
        Some(AdminRequest::Raft(Request::AddRaftVoter(request)))
    }

    fn remove_voter(
        &mut self,
        leader: NodeId,
        node: &Spanned<NodeSelector>,
        directory: Option<&Spanned<String>>,
    ) -> Result<Option<AdminRequest>, Problem> {
        let Some(id) = self.select_one(node) else {
            return Ok(None);
        };
        let directory = match directory {
            Some(text) => Some(self.parse_directory_id(text)?),
            None => self.directory_id_of(leader, id),
        };
        let Some(directory) = directory else {
            self.effects
                .no_effect(format!("node {id} has no directory id"));
            return Ok(None);
        };
        let request = RemoveRaftVoterRequest {
            cluster_id: None,
            voter_id: id.0,
            voter_directory_id: directory,
        };
        Ok(Some(AdminRequest::Raft(Request::RemoveRaftVoter(request))))
    }

    /// Parses a directory id, or resolves a placeholder such as `<dir 3>`.
    fn parse_directory_id(&self, text: &Spanned<String>) -> Result<Uuid, Problem> {
        let id = self.placeholders.id_of(&text.value).unwrap_or(&text.value);
        id.parse().map_err(|_| {
            let problem = format!("`{}` is not the id of a directory", text.value);
            Problem::new(text.span.clone(), problem)
                .with_suggestion("write an id, or its placeholder, such as \"<dir 3>\"")
        })
    }

    /// The directory id of a node in the leader's voter set, or, if the node is not a voter, the one on its disk.
    pub(in crate::run) fn directory_id_of(&self, leader: NodeId, id: NodeId) -> Option<Uuid> {
        let process = self.process(leader)?;
        let voter = process.voters().voter(id);
        let directory = voter.and_then(|voter| voter.voter_key.directory_id);
        directory.or_else(|| self.directory_id_on_disk(id))
    }

    /// Re-registers every broker with the features of `release`. Each gets a new incarnation id unless `keeps_incarnation` is set.
    fn register_brokers(&mut self, leader: NodeId, release: Release, keeps_incarnation: bool) {
        let features =
            broker_features(&self.spec.rules(release), UnstableFeatureVersions::Disabled);
        let node = self.process(leader);
        let brokers = node.map(|node| node.image().cluster().brokers().cloned().collect());
        let brokers: Vec<RegisterBrokerRecord> = brokers.unwrap_or_default();

        if brokers.is_empty() {
            self.effects.no_effect("the metadata names no broker");
        }
        for broker in brokers {
            let id = NodeId(broker.broker_id);
            let purpose = format!("broker {id} after epoch {}", broker.broker_epoch);
            let incarnation = if keeps_incarnation {
                broker.incarnation_id
            } else {
                self.seeded_id(&purpose)
            };
            let endpoints = broker.end_points.into_iter().map(|end_point| Endpoint {
                name: end_point.name,
                host: end_point.host,
                port: end_point.port,
                security_protocol: end_point.security_protocol,
            });
            let registration = BrokerRegistration {
                broker_id: id,
                incarnation_id: incarnation,
                endpoints: endpoints.collect(),
                features: features.clone(),
                rack: None,
                log_dirs: broker.log_dirs,
                previous_epoch: Some(broker.broker_epoch),
            };
            let request = ControllerRequest::RegisterBroker(registration);
            let command = format!("register broker {id} on {release}");
            self.send_request(leader, AdminRequest::Controller(request), command);
        }
    }

    /// A heartbeat from a caught-up broker, or a registration request if the leader does not know the broker.
    fn heartbeat(&self, leader: NodeId, broker: NodeId) -> Option<AdminRequest> {
        let node = self.process(leader)?;
        let image = node.newest_image();
        let request = if let Some(record) = image.cluster().broker(broker) {
            ControllerRequest::BrokerHeartbeat(BrokerHeartbeat {
                broker_id: broker,
                broker_epoch: record.broker_epoch,
                metadata_offset: node.high_watermark().unwrap_or(0),
                wish: RequestedBrokerState::Serve,
                offline_log_dirs: Vec::new(),
                cordoned_log_dirs: None,
            })
        } else {
            let mut rng = self.world.fork_rng(&format!("broker {broker}"));
            ControllerRequest::RegisterBroker(BrokerRegistration {
                broker_id: broker,
                incarnation_id: Uuid::from_bytes(rng.bytes16()),
                endpoints: broker_endpoints(broker),
                features: broker_features(node.rules(), UnstableFeatureVersions::Disabled),
                rack: None,
                log_dirs: vec![Uuid::from_bytes(rng.bytes16())],
                previous_epoch: None,
            })
        };
        Some(AdminRequest::Controller(request))
    }

    /// Records a refusal and returns `None` unless the metadata.version supports controller registration, because Kafka's tool first
    /// requests the list of controllers (`handleDescribeCluster` in `4.4:core/…/server/ControllerApis.scala`).
    fn describe_quorum(&mut self, leader: NodeId) -> Option<AdminRequest> {
        let node = self.process(leader)?;
        let version = node.image().features().metadata_version();
        let features = node.rules().features;
        let has_registration =
            |version| features.supports(version, Capability::ControllerRegistration);
        if version.is_some_and(has_registration) {
            return Some(AdminRequest::Raft(Request::DescribeQuorum));
        }
        let why = "controllers do not say who they are under the present metadata.version";
        let request = (ClientAction::DescribeQuorum.to_string(), CommandKind::Other);
        let error = Errors::UNSUPPORTED_VERSION;
        self.requests.last = Some(LastRequest {
            number: None,
            code: Some(error.into()),
        });
        let (effect, now) = (Effect::Refused(Refusal::Request(None)), self.now());
        self.effects
            .record(effect, format!("the request was refused with {error}"));
        let outcome = (format!("{error}: {why}"), error.into());
        self.observer.record_response(now, leader, request, outcome);
        None
    }

    /// The node that a selector matches. Warns and returns `None` unless there is exactly one.
    pub(crate) fn select_one(&mut self, node: &Spanned<NodeSelector>) -> Option<NodeId> {
        match self.select(node.value).as_slice() {
            [id] => Some(*id),
            ids => {
                let count = ids.len();
                self.effects
                    .no_effect(format!("`{node}` is not one node now, but {count}"));
                None
            }
        }
    }

    fn directory_id_on_disk(&self, id: NodeId) -> Option<Uuid> {
        super::disk::meta_properties_of(self.machine(id)?)?.directory_id
    }
}

fn stateless_request(action: &ClientAction) -> Option<ControllerRequest> {
    Some(match action {
        ClientAction::CreateTopic { name, partitions } => {
            let topic = NewTopic {
                name: name.value.clone(),
                partitions: i32::try_from(*partitions).unwrap_or(i32::MAX),
                replication_factor: -1,
            };
            ControllerRequest::CreateConfiguredTopics([topic][..].into())
        }
        ClientAction::DeleteTopic(name) => {
            ControllerRequest::DeleteTopics(vec![name.value.clone()])
        }
        ClientAction::SetTopicConfig { topic, key, value } => {
            let change = SetConfigs {
                resource: ConfigResource {
                    kind: ResourceKind::Topic,
                    name: topic.value.clone(),
                },
                values: vec![(key.value.clone(), value.value.clone())],
            };
            ControllerRequest::AlterConfigs((&change).into())
        }
        ClientAction::InjectException => ControllerRequest::MeetBug,
        _ => return None,
    })
}

/// The levels that `kafka-features` requests. For the pseudo-feature `RELEASE_VERSION`, it requests the default level of
/// every feature, except upgrades to 0 (`4.4:tools/…/FeatureCommand.java`, `handleUpgradeOrDowngrade`).
fn requested_levels(
    table: &FeatureTable,
    feature: &str,
    level: &Spanned<String>,
    change: action::UpgradeType,
) -> Result<Vec<(String, i16)>, Problem> {
    // A custom Kafka build can map a version name to a different level than the published releases.
    let level_by_name = table
        .metadata_version_named(&level.value)
        .map(|info| info.version.0);
    let level = level_by_name.unwrap_or(feature_level(feature, level)?);
    if feature != RELEASE_VERSION {
        return Ok(vec![(feature.to_owned(), level)]);
    }
    let others = table.default_levels(MetadataVersion(level));
    let requested =
        others.filter(|(_, level)| change != action::UpgradeType::Upgrade || *level > 0);
    let levels = [(METADATA_VERSION, level)].into_iter().chain(requested);
    let levels = levels.map(|(name, level)| (name.to_owned(), level));
    Ok(levels.collect())
}

fn update_features(
    levels: Vec<(String, i16)>,
    change: action::UpgradeType,
    execution: Execution,
) -> AdminRequest {
    let upgrade_type = match change {
        action::UpgradeType::Upgrade => UpgradeType::Upgrade,
        action::UpgradeType::Downgrade => UpgradeType::SafeDowngrade,
        action::UpgradeType::UnsafeDowngrade => UpgradeType::UnsafeDowngrade,
    };
    let updates = levels.into_iter().map(|(feature, level)| FeatureUpdate {
        feature,
        level,
        upgrade_type,
    });
    AdminRequest::UpdateFeatures(UpdateFeatures {
        updates: updates.collect(),
        execution,
    })
}
