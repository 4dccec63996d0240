//! Models the creation of topics and partitions, and the deletion of topics.

use std::collections::{BTreeMap, BTreeSet};

use image::parts::configs::TOPIC;
use protocol::api_error::ErrorCode;
use protocol::controller::{ConfiguredTopic, NewPartitions};
use records::Uuid;

use super::allowed::{MAX_NEW_PARTITIONS, check_new_topic};
use super::handler::{RequestHandler, group_by};
use super::plain_image::Partition;
use super::response::ModelError::{InvalidChoice, NotModelled};
use super::response::{Outcome, Response, require};
use crate::metadata::changed;

/// The largest partition count that the model covers. Above it, a request may hit the limit on records per operation.
const MAX_MODELLED_PARTITIONS: i32 = 9_000;

type Assignments = Vec<Vec<i32>>;

fn check_placement(
    assignments: &[Vec<i32>],
    factor: usize,
    usable: &[i32],
    unfenced: &[i32],
) -> Outcome<()> {
    for replicas in assignments {
        let distinct: BTreeSet<_> = replicas.iter().filter(|id| usable.contains(id)).collect();
        require(
            replicas.len() == factor && distinct.len() == factor,
            InvalidChoice("the replicas are not enough different usable brokers"),
        )?;
        let is_unfenced_first = replicas
            .iter()
            .take(unfenced.len())
            .all(|id| unfenced.contains(id));
        require(
            is_unfenced_first,
            InvalidChoice("a fenced broker is placed before an unfenced one"),
        )?;
    }
    let has_distinct_leaders = |round: &[Vec<i32>]| {
        let leaders: BTreeSet<_> = round.iter().map(|replicas| replicas[0]).collect();
        leaders.len() == round.len()
    };
    require(
        assignments.chunks(unfenced.len()).all(has_distinct_leaders),
        InvalidChoice("the leaders are not assigned round-robin"),
    )
}

impl RequestHandler<'_> {
    fn configured_default(&self, key: &str) -> Outcome<i32> {
        self.exchange
            .config
            .lines
            .get(key)
            .map_or(Ok(1), |value| value.trim().parse().map_err(|_| NotModelled))
    }

    /// Validates and returns the replicas that the controller chose for the new partitions. A dry run or an error gets dummy replicas.
    fn validated_placement(
        &self,
        topic: &str,
        indexes: std::ops::Range<i32>,
        factor: usize,
    ) -> Outcome<Assignments> {
        let has_racks = self
            .image()
            .cluster()
            .brokers()
            .any(|broker| broker.rack.is_some());
        let mut usable = BTreeMap::new();
        for (id, broker) in &self.before.brokers {
            if !broker.is_cordoned() && self.shutdown(*id, broker)?.is_none() {
                usable.insert(id, broker);
            }
        }
        let unfenced: Vec<i32> = usable
            .iter()
            .filter(|(_, broker)| !broker.is_fenced)
            .map(|(id, _)| **id)
            .collect();
        require(
            !unfenced.is_empty() && factor <= usable.len(),
            ErrorCode::InvalidReplicationFactor,
        )?;
        require(!has_racks, NotModelled)?;
        // A controller that does not know of a broker's shutdown may choose only brokers that cannot lead, and then refuses.
        let (active, inactive): (Vec<i32>, Vec<i32>) =
            unfenced.iter().partition(|id| self.before.is_active(**id));
        let may_refuse = inactive.len() >= factor.min(unfenced.len());
        let is_refused = *self.actual_response == Err(ErrorCode::InvalidReplicationFactor.into());
        if active.is_empty() || self.adopt(may_refuse && is_refused) {
            // For an existing topic, Kafka still writes the partitions before the refused one.
            require(
                active.is_empty() || indexes.start == 0 || indexes.len() == 1,
                NotModelled,
            )?;
            return Err(ErrorCode::InvalidReplicationFactor.into());
        }
        if self.is_dry_run() || self.actual_response.is_err() {
            return Ok(indexes
                .map(|_| active.iter().cycle().take(factor).copied().collect())
                .collect());
        }
        let assignments = indexes.map(|index| {
            self.actual
                .partitions
                .get(&(topic.to_owned(), index))
                .map(|partition| partition.replicas.clone())
        });
        let assignments: Assignments = assignments
            .collect::<Option<_>>()
            .ok_or(InvalidChoice("a new partition is missing"))?;
        check_placement(
            &assignments,
            factor,
            &usable.into_keys().copied().collect::<Vec<_>>(),
            &unfenced,
        )?;
        let can_lead = |replicas: &Vec<i32>| replicas.iter().any(|id| active.contains(id));
        require(
            assignments.iter().all(can_lead),
            InvalidChoice("no replica of a new partition can lead"),
        )?;
        Ok(assignments)
    }

    fn check_assignments(&self, assignments: &[Vec<i32>], factor: usize) -> Outcome<()> {
        assignments.iter().try_for_each(|replicas| {
            self.check_replicas(replicas)?;
            let can_lead = replicas.iter().any(|id| self.before.is_active(*id));
            require(
                replicas.len() == factor && can_lead,
                ErrorCode::InvalidReplicaAssignment,
            )
        })
    }

    fn add_partitions(&mut self, topic: &str, first: i32, assignments: Assignments) {
        for (index, replicas) in (first..).zip(assignments) {
            let mut isr = replicas.clone();
            isr.retain(|id| self.before.is_active(*id));
            let directories = replicas
                .iter()
                .map(|id| (*id, self.initial_directory(*id)))
                .collect();
            let partition = Partition {
                leader: isr[0],
                replicas,
                isr,
                directories,
                ..Partition::default()
            };
            self.after
                .partitions
                .insert((topic.to_owned(), index), partition);
        }
    }

    fn initial_assignments(&self, request: &ConfiguredTopic, count: i32) -> Outcome<Assignments> {
        let (name, factor) = (&request.topic.name, request.topic.replication_factor);
        Ok(if request.assignments.is_empty() {
            require(
                factor == -1 || factor > 0,
                ErrorCode::InvalidReplicationFactor,
            )?;
            require(count > 0, ErrorCode::InvalidPartitions)?;
            let factor = if factor == -1 {
                self.configured_default("default.replication.factor")?
            } else {
                factor
            };
            require(factor > 0 && count <= MAX_MODELLED_PARTITIONS, NotModelled)?;
            self.validated_placement(name, 0..count, factor.unsigned_abs() as usize)?
        } else {
            require(
                (request.topic.partitions, factor) == (-1, -1),
                ErrorCode::InvalidRequest,
            )?;
            // The indexes may come in any order (`createTopic` in `4.4:metadata/…/ReplicationControlManager.java`).
            let by_index: BTreeMap<_, _> = request.assignments.iter().cloned().collect();
            require(
                by_index.keys().copied().eq(0..count),
                ErrorCode::InvalidReplicaAssignment,
            )?;
            let assignments: Assignments = by_index.into_values().collect();
            self.check_assignments(&assignments, assignments[0].len())?;
            assignments
        })
    }

    fn partition_count(&self, request: &ConfiguredTopic) -> Outcome<i32> {
        match request.topic.partitions {
            _ if !request.assignments.is_empty() => {
                Ok(i32::try_from(request.assignments.len()).unwrap_or(i32::MAX))
            }
            -1 => self.configured_default("num.partitions"),
            count => Ok(count),
        }
    }

    /// Returns `outcome` unless the request has added so many partitions that it may have hit the limit on records.
    fn unless_too_large(&self, outcome: Outcome) -> Outcome {
        let added = self.after.partitions.len() - self.before.partitions.len();
        require(added <= MAX_MODELLED_PARTITIONS as usize, NotModelled).and(outcome)
    }

    pub(super) fn create_topics(&mut self, topics: &[ConfiguredTopic]) -> Outcome {
        let mut sum = 0;
        for group in group_by(topics, |new| &new.topic.name).values() {
            if let [topic] = group[..]
                && topic.topic.name != records::METADATA_TOPIC
            {
                sum += i64::from(self.partition_count(topic)?.max(0));
            }
        }
        let safeguards = &self.rules().safeguards;
        if !safeguards.partition_sum_is_exact.is_present() {
            sum = i64::from(sum as i32);
        }
        require(
            sum <= MAX_NEW_PARTITIONS.into() || !safeguards.new_topics_are_limited.is_present(),
            ErrorCode::PolicyViolation,
        )?;
        let outcome = self.for_each_unique(topics, |new| &new.topic.name, Self::create_topic);
        self.unless_too_large(outcome)
    }

    fn create_topic(&mut self, request: &ConfiguredTopic) -> Outcome {
        let (name, count) = (&request.topic.name, self.partition_count(request)?);
        let config_overrides = check_new_topic(
            request,
            self.before.topics.contains_key(name),
            self.before.topics.keys(),
        )?;
        self.check_topic_configs(&config_overrides)?;
        let assignments = self.initial_assignments(request, count)?;
        let id = if let Ok(Response::Topic { id, .. }) = self.actual_response {
            *id
        } else {
            Uuid::ZERO
        };
        let is_new = !id.is_reserved()
            && self.image().topics().by_id(id).is_none()
            && changed(&self.after.topics, &self.before.topics).all(|(_, other)| *other != id);
        require(
            is_new || self.actual_response.is_err(),
            InvalidChoice("the id of the topic is reserved or taken"),
        )?;
        let (partitions, replication_factor) = (assignments.len(), assignments[0].len());
        self.after.topics.insert(name.clone(), id);
        self.after.configs.extend(
            config_overrides
                .iter()
                .map(|(key, value)| ((TOPIC, name.clone(), key.clone()), value.clone())),
        );
        self.add_partitions(name, 0, assignments);
        Ok(Response::Topic {
            id,
            partitions,
            replication_factor,
            config_overrides,
        })
    }

    pub(super) fn create_partitions(&mut self, topics: &[NewPartitions]) -> Outcome {
        let sum: i64 = topics.iter().map(|new| i64::from(new.count.max(0))).sum();
        require(sum <= MAX_MODELLED_PARTITIONS.into(), NotModelled)?;
        self.for_each_unique(topics, |new| &new.topic, Self::grow_topic)
    }

    fn grow_topic(&mut self, request: &NewPartitions) -> Outcome {
        let factors: Vec<usize> = self
            .before
            .partitions_of(&request.topic)
            .map(|partition| partition.replicas.len())
            .collect();
        let factor = *factors.first().ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let indexes = factors.len() as i32..request.count;
        require(!indexes.is_empty(), ErrorCode::InvalidPartitions)?;
        require(
            request
                .assignments
                .as_ref()
                .is_none_or(|requested| requested.len() == indexes.len()),
            ErrorCode::InvalidReplicaAssignment,
        )?;
        // With KAFKA-21252, Kafka takes the replication factor from an arbitrary partition.
        let is_of_first = self
            .rules()
            .safeguards
            .factor_is_of_partition_zero
            .is_present();
        require(
            is_of_first || factors.iter().all(|other| *other == factor),
            NotModelled,
        )?;
        let assignments = match &request.assignments {
            Some(requested) => self
                .check_assignments(requested, factor)
                .map(|()| requested.clone())?,
            None => self.validated_placement(&request.topic, indexes.clone(), factor)?,
        };
        self.add_partitions(&request.topic, indexes.start, assignments);
        Ok(Response::Done)
    }

    pub(super) fn delete_topic_by_id(&mut self, id: Uuid) -> Outcome {
        require(id != Uuid::ZERO, ErrorCode::InvalidRequest)?;
        let committed = self.circumstances.committed.unwrap_or(self.image());
        let topic = committed
            .topics()
            .by_id(id)
            .ok_or(ErrorCode::UnknownTopicId)?;
        self.delete_topic(topic.name())
    }

    pub(super) fn delete_topic(&mut self, name: &str) -> Outcome {
        // Kafka finds the topic's id in the committed metadata, and then deletes by id (`4.4:core/…/server/ControllerApis.scala`).
        let committed = self.circumstances.committed.unwrap_or(self.image());
        let topic = committed
            .topics()
            .by_name(name)
            .ok_or(ErrorCode::UnknownTopicOrPartition)?;
        require(
            self.before.topics.get(name) == Some(&topic.id()),
            ErrorCode::UnknownTopicId,
        )?;
        self.after.remove_topic(name);
        Ok(Response::Done)
    }
}
