//! Converts a scenario's [`MetadataRequest`] (a change, not Kafka's Metadata API) to a controller request with the leader's ids and epochs.

use bytes::Bytes;
use image::MetadataImage;
use node::{NodeView, broker_features};
use quorum_controller::ControllerRequest;
use quorum_controller::request::{
    AlterClientQuotas, AlterConfigs, AlterPartition, AlterScramCredentials, AlteredTopic,
    AssignReplicas, BrokerHeartbeat, BrokerOrigin, BrokerRegistration, ConfigChange,
    ConfigOperation, ConfiguredTopic, CreatePartitions, CreateTopics, ElectLeaders, Endpoint,
    IsrChange, NewPartitions, NewTopic, Reassign, ReplicationFactorChange, ScramUpsertion,
    TopicAddressing,
};
use records::feature::{METADATA_VERSION, UnstableFeatureVersions, VersionRange};
use records::{NodeId, Uuid};
use scenario::action::{Incarnation, MetadataRequest, RegistrationFlaw, RequestFlaw, WrongEpoch};

use crate::run::Run;

pub(super) fn broker_endpoints(broker: NodeId) -> Vec<Endpoint> {
    vec![Endpoint {
        name: "PLAINTEXT".to_owned(),
        host: format!("broker-{broker}"),
        port: 9092,
        security_protocol: 0,
    }]
}

fn raw_ids(brokers: &[NodeId]) -> Vec<i32> {
    brokers.iter().map(|id| id.0).collect()
}

fn broker_epoch(image: &MetadataImage, broker: NodeId) -> i64 {
    let record = image.cluster().broker(broker);
    record.map_or(-1, |record| record.broker_epoch)
}

fn topic_id(image: &MetadataImage, name: &str) -> Uuid {
    let topic = image.topics().by_name(name);
    topic.map_or(Uuid::ZERO, image::parts::topics::TopicImage::id)
}

impl Run {
    /// The id by which a request names a topic that does not exist.
    pub(crate) fn unknown_topic_id(&self, name: &str) -> Uuid {
        self.seeded_id(&format!("unknown topic {name}"))
    }

    pub(super) fn metadata_request(
        &self,
        leader: NodeId,
        request: &MetadataRequest,
    ) -> Option<ControllerRequest> {
        let node = self.process(leader)?;
        let image = node.newest_image();
        let directory = |broker, number: u32| {
            let record = image.cluster().broker(broker).zip(number.checked_sub(1));
            let id =
                record.and_then(|(record, index)| record.log_dirs.get(index as usize).copied());
            id.unwrap_or_else(|| {
                self.seeded_id(&format!("lost directory {number} of broker {broker}"))
            })
        };
        Some(match *request {
            MetadataRequest::RegisterBroker {
                broker,
                directories,
                incarnation,
            } => ControllerRequest::RegisterBroker(self.registration(
                node,
                broker,
                directories,
                incarnation,
            )),
            MetadataRequest::RegisterFlawedBroker { broker, flaw } => {
                let registration = self.registration(node, broker, 1, Incarnation::AfterCrash);
                flawed_registration(registration, flaw, image)?
            }
            MetadataRequest::DeleteTopicById(ref name) => {
                let known = Some(topic_id(image, name)).filter(|id| *id != Uuid::ZERO);
                let id = known.unwrap_or_else(|| self.unknown_topic_id(name));
                ControllerRequest::DeleteTopicsById(vec![id])
            }
            MetadataRequest::Heartbeat {
                broker,
                requested_state,
                is_behind,
                is_stale,
                offline,
                ref cordoned,
            } => ControllerRequest::BrokerHeartbeat(BrokerHeartbeat {
                broker_id: broker,
                broker_epoch: broker_epoch(image, broker) - i64::from(is_stale),
                metadata_offset: node.high_watermark().filter(|_| !is_behind).unwrap_or(0) - 1,
                wish: requested_state,
                offline_log_dirs: Vec::from_iter(offline.map(|number| directory(broker, number))),
                cordoned_log_dirs: cordoned.as_ref().map(|numbers| {
                    let ids = numbers.iter().map(|number| directory(broker, *number));
                    ids.collect()
                }),
            }),
            MetadataRequest::AssignDirectory {
                ref topic,
                partition,
                broker,
                directory: number,
            } => ControllerRequest::AssignReplicas(AssignReplicas {
                broker: broker.0,
                broker_epoch: broker_epoch(image, broker),
                directories: vec![(
                    directory(broker, number),
                    vec![(topic_id(image, topic), vec![partition])],
                )],
            }),
            MetadataRequest::AllocateProducerIds(broker) => {
                ControllerRequest::AllocateProducerIds {
                    broker,
                    broker_epoch: broker_epoch(image, broker),
                }
            }
            _ => {
                return alter_partition(image, request).or_else(|| admin_request(request.clone()));
            }
        })
    }

    fn registration(
        &self,
        node: NodeView<'_>,
        broker: NodeId,
        directories: u32,
        incarnation: Incarnation,
    ) -> BrokerRegistration {
        let record = node.newest_image().cluster().broker(broker);
        let current_id = record
            .filter(|_| incarnation == Incarnation::Same)
            .map(|record| record.incarnation_id);
        let epoch = broker_epoch(node.newest_image(), broker);
        let purpose = format!("broker {broker} after epoch {epoch}");
        BrokerRegistration {
            broker_id: broker,
            incarnation_id: current_id.unwrap_or_else(|| self.seeded_id(&purpose)),
            endpoints: broker_endpoints(broker),
            features: broker_features(node.rules(), UnstableFeatureVersions::Disabled),
            rack: None,
            log_dirs: (1..=directories)
                .map(|number| self.seeded_id(&format!("directory {number} of broker {broker}")))
                .collect(),
            previous_epoch: record
                .filter(|_| incarnation == Incarnation::AfterShutdown)
                .map(|record| record.broker_epoch),
        }
    }

    pub(super) fn seeded_id(&self, purpose: &str) -> Uuid {
        Uuid::from_bytes(self.world.fork_rng(purpose).bytes16())
    }
}

/// `None` if the metadata lack what the flaw refers to: another broker's directory, or a metadata.version.
fn flawed_registration(
    mut registration: BrokerRegistration,
    flaw: RegistrationFlaw,
    image: &MetadataImage,
) -> Option<ControllerRequest> {
    use ControllerRequest::RegisterForeignBroker;
    let foreign = |registration, origin| Some(RegisterForeignBroker(registration, origin));
    let (directories, features) = (&mut registration.log_dirs, &mut registration.features);
    match flaw {
        RegistrationFlaw::ReservedDirectory => directories.push(Uuid::ZERO),
        RegistrationFlaw::RepeatedDirectory => directories.extend_from_within(..),
        RegistrationFlaw::ForeignDirectory => {
            let others = image
                .cluster()
                .brokers()
                .filter(|other| other.broker_id != registration.broker_id.0);
            directories.push(*others.flat_map(|other| &other.log_dirs).next()?);
        }
        RegistrationFlaw::OldMetadataVersion => {
            let max = image.features().metadata_version()?.0 - 1;
            let (_, range) = features
                .iter_mut()
                .find(|(name, _)| name == METADATA_VERSION)?;
            *range = VersionRange {
                min: range.min.min(max),
                max,
            };
        }
        RegistrationFlaw::MissingFeatures => features.retain(|(name, _)| name == METADATA_VERSION),
        RegistrationFlaw::UnknownFeature => features.push((
            "unknown.version".to_owned(),
            VersionRange { min: 0, max: 1 },
        )),
        RegistrationFlaw::OtherClusterId => {
            return foreign(registration, BrokerOrigin::OtherCluster);
        }
        RegistrationFlaw::ZkMigration => return foreign(registration, BrokerOrigin::ZooKeeper),
        _ => return None,
    }
    Some(ControllerRequest::RegisterBroker(registration))
}

/// `None` if a request of this kind cannot have the flaw.
fn flawed_request(request: MetadataRequest, flaw: RequestFlaw) -> Option<ControllerRequest> {
    let mut request = admin_request(request)?;
    match (&mut request, flaw) {
        (ControllerRequest::CreateConfiguredTopics(body), _) => {
            add_topic_flaw(body.topics.first_mut()?, flaw)?;
        }
        (ControllerRequest::AlterConfigs(body), RequestFlaw::NullValues) => {
            for change in &mut body.resources.first_mut()?.1 {
                change
                    .value
                    .take_if(|_| change.operation == ConfigOperation::Set);
            }
        }
        _ => return None,
    }
    Some(request)
}

fn add_topic_flaw(topic: &mut ConfiguredTopic, flaw: RequestFlaw) -> Option<()> {
    let mut indexes = topic.assignments.iter_mut().map(|(index, _)| index);
    match flaw {
        RequestFlaw::PartitionGap => *indexes.next_back()? += 1,
        RequestFlaw::PartitionsFromOne => indexes.for_each(|index| *index += 1),
        RequestFlaw::RepeatedPartition => *indexes.next_back()? = 0,
        RequestFlaw::ReversedPartitions => topic.assignments.reverse(),
        RequestFlaw::DefaultPartitions => topic.topic.partitions = -1,
        RequestFlaw::NullValues => topic
            .configs
            .iter_mut()
            .for_each(|(_, value)| *value = None),
        _ => return None,
    }
    Some(())
}

fn alter_partition(image: &MetadataImage, request: &MetadataRequest) -> Option<ControllerRequest> {
    let MetadataRequest::AlterPartition {
        topic,
        partition,
        isr,
        is_recovering,
        sender,
        wrong_epoch,
    } = request
    else {
        return None;
    };
    let record = image
        .topics()
        .by_name(topic)
        .and_then(|topic| topic.partition(*partition));
    let leader = record
        .map(|record| NodeId(record.leader))
        .filter(|leader| leader.0 >= 0);
    let sender = sender.or(leader).or(isr.first().copied())?;
    let off_by = |epoch| i32::from(*wrong_epoch == Some(epoch));
    let mut isr: Vec<(i32, i64)> = isr
        .iter()
        .map(|id| (id.0, broker_epoch(image, *id)))
        .collect();
    if let Some((_, epoch)) = isr.last_mut() {
        *epoch -= i64::from(off_by(WrongEpoch::OldReplica));
    }
    let change = IsrChange {
        partition: *partition,
        leader_epoch: record
            .map_or(0, |partition| partition.leader_epoch)
            .wrapping_add(off_by(WrongEpoch::NewLeader) - off_by(WrongEpoch::OldLeader)),
        partition_epoch: record
            .map_or(0, |partition| partition.partition_epoch)
            .wrapping_add(off_by(WrongEpoch::NewPartition) - off_by(WrongEpoch::OldPartition)),
        isr,
        recovery_state: i8::from(*is_recovering),
    };
    Some(ControllerRequest::AlterPartition(AlterPartition {
        broker: sender.0,
        broker_epoch: broker_epoch(image, sender) - i64::from(off_by(WrongEpoch::OldBroker)),
        form: TopicAddressing::ById,
        topics: vec![AlteredTopic {
            name: String::new(),
            id: topic_id(image, topic),
            partitions: vec![change],
        }],
    }))
}

/// Converts a request that needs no ids or epochs from the metadata image; `None` for other requests.
fn admin_request(request: MetadataRequest) -> Option<ControllerRequest> {
    Some(match request {
        MetadataRequest::CreateTopic {
            name,
            partitions,
            replication_factor,
            assignments,
            configs,
            execution,
        } => {
            let default_count = if assignments.is_empty() { 1 } else { -1 };
            let partitions = partitions.map_or(default_count, |count| {
                i32::try_from(count).unwrap_or(i32::MAX)
            });
            let mut topic = ConfiguredTopic::new(NewTopic {
                name,
                partitions,
                replication_factor: replication_factor.unwrap_or(-1),
            });
            topic.assignments = (0..)
                .zip(assignments.iter().map(|replicas| raw_ids(replicas)))
                .collect();
            topic.configs = configs
                .into_iter()
                .map(|(key, value)| (key, Some(value)))
                .collect();
            ControllerRequest::CreateConfiguredTopics(CreateTopics::new(vec![topic], execution))
        }
        MetadataRequest::CreatePartitions {
            topic,
            count,
            assignments,
            execution,
        } => {
            let ids = assignments.iter().map(|replicas| raw_ids(replicas));
            let assignments = (!assignments.is_empty()).then(|| ids.collect());
            ControllerRequest::CreatePartitions(CreatePartitions::new(
                vec![NewPartitions::new(topic, count, assignments)],
                execution,
            ))
        }
        MetadataRequest::AlterConfig {
            resource,
            changes,
            execution,
        } => {
            ControllerRequest::AlterConfigs(AlterConfigs::new(vec![(resource, changes)], execution))
        }
        MetadataRequest::ReplaceConfig {
            resource,
            configs,
            execution,
        } => {
            let changes = configs
                .into_iter()
                .map(|(key, value)| ConfigChange::new(key, ConfigOperation::Set, Some(value)));
            ControllerRequest::AlterConfigs(AlterConfigs::legacy(
                vec![(resource, changes.collect())],
                execution,
            ))
        }
        MetadataRequest::Flawed(request, flaw) => flawed_request(*request, flaw)?,
        MetadataRequest::UnregisterBroker(broker) => ControllerRequest::UnregisterBroker(broker),
        other => return partition_request(other),
    })
}

fn partition_request(request: MetadataRequest) -> Option<ControllerRequest> {
    Some(match request {
        MetadataRequest::Reassign {
            topic,
            partition,
            target,
        } => ControllerRequest::Reassign(Reassign {
            replication_factor: target
                .as_ref()
                .map_or(ReplicationFactorChange::Allowed, |(_, factor)| *factor),
            topics: vec![(
                topic,
                vec![(partition, target.map(|(replicas, _)| raw_ids(&replicas)))],
            )],
        }),
        MetadataRequest::ElectLeader {
            topic,
            partition,
            kind,
        } => ControllerRequest::ElectLeaders(ElectLeaders {
            kind,
            partitions: vec![(topic, vec![partition])],
        }),
        MetadataRequest::ElectAllLeaders(kind) => ControllerRequest::ElectAllLeaders(kind),
        other => return security_request(other),
    })
}

fn security_request(request: MetadataRequest) -> Option<ControllerRequest> {
    Some(match request {
        MetadataRequest::CreateAcl(acl) => ControllerRequest::CreateAcls(vec![acl]),
        MetadataRequest::DeleteAcls(filter) => ControllerRequest::DeleteAcls(vec![filter]),
        MetadataRequest::AlterQuota {
            key,
            value,
            entity,
            execution,
        } => ControllerRequest::AlterClientQuotas(AlterClientQuotas::new(
            vec![(entity, vec![(key, value)])],
            execution,
        )),
        MetadataRequest::AlterCredential {
            user,
            mechanism,
            iterations,
        } => {
            let [salt, password] =
                ["salt", "secret"].map(|word| Bytes::from(format!("{user}-{word}")));
            ControllerRequest::AlterScramCredentials(match iterations {
                Some(count) => AlterScramCredentials::new(
                    Vec::new(),
                    vec![ScramUpsertion::new(user, mechanism, count, salt, password)],
                ),
                None => AlterScramCredentials::new(vec![(user, mechanism)], Vec::new()),
            })
        }
        _ => return None,
    })
}
