//! Models broker registrations, heartbeats and controlled shutdowns (KIP-631, KIP-841).

use std::collections::BTreeMap;
use std::ops::Range;

use determinism::Time;
use protocol::api_error::ErrorCode;
use protocol::controller::{
    BrokerHeartbeat, BrokerRegistration, HeartbeatReply, RequestError, RequestedBrokerState,
};
use records::feature::Capability;

use super::handler::{RequestHandler, Session};
use super::metadata::{Broker, Metadata, Partition};
use super::partition::{ChangeOptions, NO_LEADER};
use super::response::ModelError::{NotModelled, Refused};
use super::response::{Outcome, Response, require};

const PRODUCER_IDS_PER_BLOCK: i32 = 1000;

pub(super) fn sessions_at_activation(metadata: &Metadata, now: Time) -> BTreeMap<i32, Session> {
    let session = |broker: &Broker| Session {
        last_contact: (!broker.is_fenced).then_some(Time::ZERO..now),
        ..Session::default()
    };
    metadata
        .brokers
        .iter()
        .map(|(id, broker)| (*id, session(broker)))
        .collect()
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Fenced,
    Unfenced,
    ControlledShutdown,
    Stopped,
}

impl<'a> RequestHandler<'a> {
    pub(super) fn registration(&self, id: i32, epoch: i64) -> Outcome<&'a Broker> {
        self.before
            .brokers
            .get(&id)
            .filter(|broker| broker.epoch == epoch)
            .ok_or(ErrorCode::StaleBrokerEpoch.into())
    }

    /// Updates each affected partition. `options` names the broker to remove from the ISR, or the broker that may lead again.
    fn update_partitions(
        &mut self,
        options: ChangeOptions,
        is_affected: impl Fn(&Partition) -> bool,
    ) -> Outcome<()> {
        for (key, old) in self
            .before
            .partitions
            .iter()
            .filter(|(_, partition)| is_affected(partition))
        {
            let mut new = old.clone();
            new.isr.retain(|id| Some(*id) != options.broker_to_remove);
            let options = ChangeOptions {
                may_be_unclean: self.options_for_topic(&key.0).may_be_unclean,
                ..options
            };
            let new = self.compute_change(&key.0, old, new, options)?;
            self.after.partitions.insert(key.clone(), new);
        }
        Ok(())
    }

    /// Whether the broker's session is still valid. The model knows times only as ranges, so near the timeout it accepts the controller's
    /// decision.
    fn has_valid_session(&self, id: i32) -> bool {
        let timeout_ms = self.exchange.config.quorum.broker_session_timeout_ms;
        let timeout = Time::from_millis(timeout_ms.max(0).unsigned_abs().into());
        let now = self.exchange.times();
        let session = self.sessions.get(&id);
        let last_contact = session.and_then(|session| session.last_contact.clone());
        last_contact.is_some_and(|last_contact| {
            let is_refused =
                *self.actual_response == Err(ErrorCode::DuplicateBrokerRegistration.into());
            now.end <= last_contact.start + timeout
                || (now.start <= last_contact.end + timeout && is_refused)
        })
    }

    pub(super) fn register(&mut self, request: &BrokerRegistration) -> Outcome {
        let id = request.broker_id.0;
        let registration = self.before.brokers.get(&id);
        let same_incarnation =
            registration.filter(|broker| broker.incarnation == request.incarnation_id);
        require(
            same_incarnation.is_some() || registration.is_none() || !self.has_valid_session(id),
            ErrorCode::DuplicateBrokerRegistration,
        )?;
        let has_directories = self.supports(Capability::DirectoryAssignment);
        let invalid_registration = node::error_code(&RequestError::InvalidRegistration {
            reason: String::new(),
        });
        require(
            !has_directories || !request.log_dirs.is_empty(),
            Refused(invalid_registration),
        )?;
        // Refusals for unsupported features are checked by `State::allowed_codes`.
        require(
            *self.actual_response != Err(ErrorCode::UnsupportedVersion.into()),
            NotModelled,
        )?;
        let epoch = if let Some(same_incarnation) = same_incarnation {
            let session = self.sessions.entry(id).or_default();
            session.metadata_offset = None;
            session.shutdown = None;
            same_incarnation.epoch
        } else {
            let may_have_lost_data = self.has_elr()
                && (registration.is_none()
                    || registration.map(|broker| broker.epoch) != request.previous_epoch);
            let options = ChangeOptions {
                broker_to_remove: Some(id),
                may_have_lost_data,
                ..ChangeOptions::default()
            };
            self.update_partitions(options, |partition| {
                partition.isr.contains(&id) || (may_have_lost_data && partition.elr.contains(&id))
            })?;
            self.sessions.insert(id, Session::default());
            let actual_epoch = self.actual.brokers.get(&id).map(|broker| broker.epoch);
            actual_epoch
                .filter(|epoch| self.exchange.offsets().contains(epoch))
                .unwrap_or(self.exchange.offsets().start)
        };
        let broker = Broker {
            epoch,
            incarnation: request.incarnation_id,
            is_fenced: same_incarnation.is_none_or(|broker| broker.is_fenced),
            in_controlled_shutdown: same_incarnation
                .is_some_and(|broker| broker.in_controlled_shutdown),
            directories: request
                .log_dirs
                .iter()
                .copied()
                .filter(|_| has_directories)
                .collect(),
            cordoned: None,
            endpoints: request
                .endpoints
                .iter()
                .map(|endpoint| (endpoint.name.clone(), endpoint.host.clone(), endpoint.port))
                .collect(),
            features: request
                .features
                .iter()
                .map(|(name, range)| (name.clone(), (range.min, range.max)))
                .collect(),
        };
        self.after.brokers.insert(id, broker);
        Ok(Response::Registered { epoch })
    }

    pub(super) fn unregister(&mut self, id: i32) -> Outcome {
        require(
            self.after.brokers.remove(&id).is_some(),
            ErrorCode::BrokerIdNotRegistered,
        )?;
        self.sessions.remove(&id);
        self.update_partitions(ChangeOptions::removing(id), |partition| {
            partition.isr.contains(&id) || partition.elr.contains(&id)
        })?;
        Ok(Response::Done)
    }

    /// Whether all active brokers have read the records that began a controlled shutdown, the last of which is in `shutdown_offsets`.
    fn can_complete_shutdown(&self, shutdown_offsets: &Range<i64>) -> bool {
        let is_active = |(id, session): &(&i32, &Session)| {
            session.shutdown.is_none()
                && self
                    .before
                    .brokers
                    .get(id)
                    .is_some_and(|broker| !broker.is_fenced)
        };
        let min_offset = self
            .sessions
            .iter()
            .filter(is_active)
            .map(|(_, session)| session.metadata_offset.unwrap_or(-1))
            .min()
            .unwrap_or(i64::MAX);
        let controller_allows_stop = matches!(self.actual_response, Ok(Response::Heartbeat(heartbeat)) if heartbeat.should_shut_down);
        min_offset >= shutdown_offsets.end - 1
            || (min_offset >= shutdown_offsets.start && controller_allows_stop)
    }

    fn current_and_next_state(&self, request: &BrokerHeartbeat, broker: &Broker) -> (State, State) {
        let id = request.broker_id.0;
        let is_leader = self
            .before
            .partitions
            .values()
            .any(|partition| partition.leader == id && partition.isr.contains(&id));
        if let Some(shutdown_offsets) = self
            .sessions
            .get(&id)
            .and_then(|session| session.shutdown.as_ref())
        {
            let can_stop = !is_leader && self.can_complete_shutdown(shutdown_offsets);
            let current = State::ControlledShutdown;
            return (current, if can_stop { State::Stopped } else { current });
        }
        let requested_state = request.wish;
        let next = match requested_state {
            RequestedBrokerState::ShutDown if is_leader && !broker.is_fenced => {
                State::ControlledShutdown
            }
            RequestedBrokerState::ShutDown | RequestedBrokerState::FenceAndShutDown => {
                State::Stopped
            }
            RequestedBrokerState::Serve
                if !broker.is_fenced || request.metadata_offset >= broker.epoch =>
            {
                State::Unfenced
            }
            RequestedBrokerState::Serve | RequestedBrokerState::Fence => State::Fenced,
        };
        if broker.is_fenced {
            (State::Fenced, next)
        } else {
            (State::Unfenced, next)
        }
    }

    pub(super) fn heartbeat(&mut self, request: &BrokerHeartbeat) -> Outcome {
        let id = request.broker_id.0;
        let registration = self.registration(id, request.broker_epoch)?;
        let mut broker = registration.clone();
        let (current, next) = self.current_and_next_state(request, &broker);
        let removal = ChangeOptions::removing(id);
        match next {
            _ if next == current => {}
            State::Unfenced => self.update_partitions(
                ChangeOptions {
                    broker_to_add: Some(id),
                    ..ChangeOptions::default()
                },
                |partition| partition.leader == NO_LEADER,
            )?,
            _ => self.update_partitions(removal, |partition| partition.isr.contains(&id))?,
        }
        broker.is_fenced = matches!(next, State::Fenced | State::Stopped);
        broker.in_controlled_shutdown |=
            next == State::ControlledShutdown && self.supports(Capability::InControlledShutdown);
        for offline_dir in &request.offline_log_dirs {
            if broker.directories.contains(offline_dir) {
                // Not modelled: Kafka would write two changes for one partition, both computed from its old state.
                require(
                    next == current && request.offline_log_dirs.len() == 1,
                    NotModelled,
                )?;
                self.update_partitions(removal, |partition| {
                    partition.directories.get(&id) == Some(offline_dir)
                })?;
                // The last directory stays, because an empty list in a change record means "unchanged".
                if broker.directories.len() > 1 {
                    broker.directories.remove(offline_dir);
                }
            }
        }
        if let Some(cordoned) = request
            .cordoned_log_dirs
            .as_ref()
            .filter(|_| self.supports(Capability::CordonedLogDirs))
        {
            broker.cordoned = Some(cordoned.iter().copied().collect());
        }
        let session = self.sessions.entry(id).or_default();
        session.last_contact = Some(self.exchange.times());
        // Kafka clears the session's metadata offset when it replays a change of the registration.
        let is_unchanged = *registration == broker
            && !request
                .offline_log_dirs
                .iter()
                .any(|offline_dir| registration.directories.contains(offline_dir));
        session.metadata_offset = is_unchanged.then_some(request.metadata_offset);
        session.shutdown = (next == State::ControlledShutdown)
            .then(|| session.shutdown.take().unwrap_or(self.exchange.offsets()));
        let heartbeat = HeartbeatReply {
            is_caught_up: request.metadata_offset >= broker.epoch,
            is_fenced: broker.is_fenced,
            in_controlled_shutdown: next == State::ControlledShutdown,
            should_shut_down: next == State::Stopped,
        };
        self.after.brokers.insert(id, broker);
        Ok(Response::Heartbeat(heartbeat))
    }

    pub(super) fn allocate_producer_ids(&mut self, id: i32, epoch: i64) -> Outcome {
        self.registration(id, epoch)?;
        let first = self.before.next_producer_id;
        self.after.next_producer_id = first
            .checked_add(PRODUCER_IDS_PER_BLOCK.into())
            .ok_or(NotModelled)?;
        Ok(Response::ProducerIds {
            first,
            count: PRODUCER_IDS_PER_BLOCK,
        })
    }
}
