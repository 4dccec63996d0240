//! Models broker registrations, heartbeats and controlled shutdowns (KIP-631, KIP-841).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use determinism::Time;
use protocol::api_error::ErrorCode;
use protocol::controller::{
    BrokerHeartbeat, BrokerOrigin, BrokerRegistration, ControllerRequest, HeartbeatReply,
    RequestError, RequestedBrokerState,
};
use records::Uuid;
use records::feature::{Capability, METADATA_VERSION};
use releases::Rules;
use releases::replication::{
    BrokerRegistration as RegistrationRule, NewIncarnation, SessionTracking, SessionsAtActivation,
};

use super::exchange::{ControllerState, Exchange};
use super::handler::{RequestHandler, Session};
use super::partition::ChangeOptions;
use super::plain_image::{Broker, Partition, PlainImage};
use super::response::ModelError::{NotModelled, Refused, Unknown};
use super::response::{Outcome, Response, require};
use crate::Skip;
use crate::metadata::{NO_LEADER, levels_of};

const PRODUCER_IDS_PER_BLOCK: i32 = 1000;

pub(super) fn sessions_at_activation(
    state: &ControllerState,
    rules: &Rules,
) -> BTreeMap<i32, Session> {
    let includes_fenced =
        rules.replication.sessions_at_activation == SessionsAtActivation::AllBrokers;
    let sessions = state.image.cluster().brokers().map(|broker| {
        let session = Session {
            last_contact: (includes_fenced || !broker.fenced).then_some(Time::ZERO..state.at),
            registered_before: Some(state.next_offset),
            ..Session::default()
        };
        (broker.broker_id, session)
    });
    sessions.collect()
}

/// Applies what the registrations show about the time since the last request.
pub(super) fn update_sessions(
    sessions: &mut BTreeMap<i32, Session>,
    metadata: &PlainImage,
    exchange: &Exchange<'_>,
) {
    let is_shutting_down = |id| {
        sessions
            .get(&id)
            .is_some_and(|session| session.shutdown.is_some())
    };
    // Most requests are heartbeats that write nothing, and depend on no other session.
    let ids = match exchange.request {
        ControllerRequest::BrokerHeartbeat(BrokerHeartbeat { broker_id, .. })
            if exchange.offsets().is_empty() && !is_shutting_down(broker_id.0) =>
        {
            broker_id.0..=broker_id.0
        }
        _ => i32::MIN..=i32::MAX,
    };
    for (id, broker) in metadata.brokers.range(ids) {
        let session = sessions.entry(*id).or_insert(Session {
            is_unknown: true,
            ..Session::default()
        });
        session
            .registered_before
            .get_or_insert(exchange.offsets().start);
        // An expired session fences its broker between two requests, which ends a controlled shutdown.
        if broker.is_fenced {
            session.shutdown = None;
        }
    }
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

    fn known_session(&self, id: i32) -> Option<&Session> {
        self.sessions.get(&id).filter(|session| !session.is_unknown)
    }

    /// The offsets of the write that began a broker's controlled shutdown, if the controller knows of one.
    pub(super) fn shutdown(&self, id: i32, broker: &Broker) -> Outcome<Option<Range<i64>>> {
        let may_shut_down = !broker.is_fenced
            && (broker.in_controlled_shutdown || !self.supports(Capability::InControlledShutdown));
        match self.known_session(id) {
            Some(session) => Ok(session.shutdown.clone()),
            None => require(!may_shut_down, Unknown(Skip::UnknownSession)).map(|()| None),
        }
    }

    /// Refuses a new process while the session of the registered one is valid. The model knows times only as ranges, so near the timeout
    /// it accepts the controller's decision.
    fn check_session_has_ended(&mut self, request: &BrokerRegistration) -> Outcome<()> {
        let id = request.broker_id.0;
        let registered = match self.before.brokers.get(&id) {
            Some(broker) if broker.incarnation != request.incarnation_id => broker,
            _ => return Ok(()),
        };
        let duplicate = ErrorCode::DuplicateBrokerRegistration;
        let renews_on_arrival = match self.rules().replication.session_tracking {
            SessionTracking::UnfencedBrokers if registered.is_fenced => return Ok(()),
            SessionTracking::UnfencedBrokers => false,
            SessionTracking::HeartbeatTimes => true,
        };
        let Some(session) = self.known_session(id) else {
            return self.assume(duplicate, Skip::UnknownSession);
        };
        let timeout_ms = self.exchange.config.quorum.broker_session_timeout_ms;
        let timeout = Time::from_millis(timeout_ms.max(0).unsigned_abs().into());
        let now = self.exchange.times();
        let is_refused = *self.actual_response == Err(duplicate.into());
        let is_valid = session.last_contact.as_ref().is_some_and(|last_contact| {
            now.end <= last_contact.start + timeout
                || self.adopt(now.start <= last_contact.end + timeout && is_refused)
        });
        if !is_valid && is_refused && renews_on_arrival && self.circumstances.has_backlog {
            // A heartbeat that waits behind this request has already renewed the session.
            return self.assume(duplicate, Skip::UnknownSession);
        }
        require(!is_valid, duplicate)
    }

    fn check_directories(&self, request: &BrokerRegistration) -> Outcome<()> {
        let directories = &request.log_dirs;
        let mut others = self
            .before
            .brokers
            .iter()
            .filter(|(id, _)| **id != request.broker_id.0);
        let is_valid = !directories.is_empty()
            && !directories.iter().any(Uuid::is_reserved)
            && directories.iter().collect::<BTreeSet<_>>().len() == directories.len()
            && !others
                .any(|(_, other)| directories.iter().any(|id| other.directories.contains(id)));
        let error = RequestError::InvalidRegistration {
            reason: String::new(),
        };
        require(is_valid, Refused(node::error_code(&error)))
    }

    fn check_features(&mut self, request: &BrokerRegistration) -> Outcome<()> {
        let checks_unlisted = self.rules().replication.broker_registration
            == RegistrationRule::FinalizedFeatures
            && self
                .rules()
                .safeguards
                .unlisted_features_are_checked
                .is_present();
        let is_supported = |(name, level): (&str, i16)| match request
            .features
            .iter()
            .find(|(listed, _)| listed == name)
        {
            Some((_, range)) => range.contains(level),
            None => level == 0 || !(checks_unlisted || name == METADATA_VERSION),
        };
        require(
            levels_of(self.image()).all(is_supported),
            ErrorCode::UnsupportedVersion,
        )?;
        if *self.actual_response == Err(ErrorCode::UnsupportedVersion.into()) {
            // The reason can be kraft.version, which is not in the image. LIN-2 knows it.
            return self.assume(ErrorCode::UnsupportedVersion, Skip::RequestForm);
        }
        Ok(())
    }

    /// Removes a restarted broker from its partitions, as far as the release does.
    fn handle_restart(&mut self, id: i32, is_new: bool, was_clean: bool) -> Outcome<()> {
        let rules = &self.rules().replication;
        let may_have_lost_data = match (rules.broker_registration, rules.new_incarnation) {
            (_, NewIncarnation::ByShutdown) if is_new => self.has_elr() && !was_clean,
            (RegistrationRule::NamedFinalizedFeatures, _) => return Ok(()),
            (RegistrationRule::NamedFeatures, _) if was_clean => return Ok(()),
            (_, NewIncarnation::UncleanWithElrRecords) if self.supports(Capability::ElrRecords) => {
                true
            }
            (_, NewIncarnation::UncleanWithElrRecords) => return Ok(()),
            (_, NewIncarnation::ByShutdown) => self.has_elr() && !was_clean,
        };
        let options = ChangeOptions {
            may_have_lost_data,
            ..ChangeOptions::removing(id)
        };
        self.update_partitions(options, |partition| {
            partition.isr.contains(&id) || (may_have_lost_data && partition.elr.contains(&id))
        })
    }

    /// The refusal of a broker from elsewhere (`registerBroker` in `3.9:` and `4.4:metadata/…/ClusterControlManager.java`).
    pub(super) fn register_foreign(
        &mut self,
        request: &BrokerRegistration,
        origin: BrokerOrigin,
    ) -> Outcome {
        require(
            origin != BrokerOrigin::OtherCluster,
            ErrorCode::InconsistentClusterId,
        )?;
        self.check_session_has_ended(request)?;
        let lines = &self.exchange.config.lines;
        require(
            !lines.contains_key("zookeeper.metadata.migration.enable"),
            NotModelled,
        )?;
        Err(ErrorCode::BrokerIdNotRegistered.into())
    }

    pub(super) fn register(&mut self, request: &BrokerRegistration) -> Outcome {
        let id = request.broker_id.0;
        let registration = self.before.brokers.get(&id);
        let same_incarnation =
            registration.filter(|broker| broker.incarnation == request.incarnation_id);
        self.check_session_has_ended(request)?;
        let has_directories = self.supports(Capability::DirectoryAssignment);
        if has_directories {
            self.check_directories(request)?;
        }
        self.check_features(request)?;
        let (rules, offsets) = (&self.rules().replication, self.exchange.offsets());
        let epoch = match same_incarnation {
            Some(broker) if rules.broker_registration == RegistrationRule::FinalizedFeatures => {
                broker.epoch
            }
            _ => {
                let was_clean =
                    registration.is_some_and(|broker| Some(broker.epoch) == request.previous_epoch);
                self.handle_restart(id, same_incarnation.is_none(), was_clean)?;
                let actual_epoch = self.actual.brokers.get(&id).map(|broker| broker.epoch);
                actual_epoch
                    .filter(|epoch| offsets.contains(epoch))
                    .unwrap_or(offsets.start)
            }
        };
        let mut session = Session {
            registered_before: Some(offsets.end),
            ..Session::default()
        };
        if rules.session_tracking == SessionTracking::UnfencedBrokers {
            session.last_contact = Some(self.exchange.times());
        } else if let Some(old) = same_incarnation.and(self.sessions.remove(&id)) {
            (session.last_contact, session.is_unknown) = (old.last_contact, old.is_unknown);
        }
        self.sessions.insert(id, session);
        let endpoints = request
            .endpoints
            .iter()
            .map(|end| (end.name.clone(), end.host.clone(), end.port));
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
            endpoints: Arc::new(endpoints.collect()),
            features: Arc::new(request.features.iter().cloned().collect()),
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
    fn can_complete_shutdown(&self, shutdown_offsets: &Range<i64>) -> Outcome<bool> {
        let mut min_offset = i64::MAX;
        for (id, _) in self
            .before
            .brokers
            .iter()
            .filter(|(_, broker)| !broker.is_fenced)
        {
            let session = self
                .known_session(*id)
                .ok_or(Unknown(Skip::UnknownSession))?;
            if session.shutdown.is_none() {
                min_offset = min_offset.min(session.metadata_offset.unwrap_or(-1));
            }
        }
        let controller_allows_stop = matches!(self.actual_response, Ok(Response::Heartbeat(heartbeat)) if heartbeat.should_shut_down);
        Ok(min_offset >= shutdown_offsets.end - 1
            || self.adopt(min_offset >= shutdown_offsets.start && controller_allows_stop))
    }

    /// Whether the broker has read the record of its registration. The model knows the offset only as a range that begins with the broker
    /// epoch, so within that it accepts the controller's decision.
    fn is_caught_up(&self, request: &BrokerHeartbeat) -> bool {
        let session = self.sessions.get(&request.broker_id.0);
        let end = session.and_then(|session| session.registered_before);
        request.metadata_offset >= request.broker_epoch
            && (end.is_some_and(|end| request.metadata_offset >= end - 1)
                || self.adopt(matches!(self.actual_response, Ok(Response::Heartbeat(heartbeat)) if heartbeat.is_caught_up)))
    }

    fn current_and_next_state(
        &self,
        request: &BrokerHeartbeat,
        broker: &Broker,
    ) -> Outcome<(State, State)> {
        let id = request.broker_id.0;
        let is_leader = || {
            let mut partitions = self.before.partitions.values();
            partitions.any(|partition| partition.leader == id && partition.isr.contains(&id))
        };
        if let Some(shutdown_offsets) = self.shutdown(id, broker)? {
            let can_stop = !is_leader() && self.can_complete_shutdown(&shutdown_offsets)?;
            let current = State::ControlledShutdown;
            return Ok((current, if can_stop { State::Stopped } else { current }));
        }
        let requested_state = request.wish;
        let next = match requested_state {
            RequestedBrokerState::ShutDown if !broker.is_fenced && is_leader() => {
                State::ControlledShutdown
            }
            RequestedBrokerState::ShutDown | RequestedBrokerState::FenceAndShutDown => {
                State::Stopped
            }
            RequestedBrokerState::Serve if !broker.is_fenced || self.is_caught_up(request) => {
                State::Unfenced
            }
            RequestedBrokerState::Serve | RequestedBrokerState::Fence => State::Fenced,
        };
        let current = if broker.is_fenced {
            State::Fenced
        } else {
            State::Unfenced
        };
        Ok((current, next))
    }

    pub(super) fn heartbeat(&mut self, request: &BrokerHeartbeat) -> Outcome {
        let id = request.broker_id.0;
        let registration = self.registration(id, request.broker_epoch)?;
        let mut broker = registration.clone();
        let (current, next) = self.current_and_next_state(request, &broker)?;
        let is_caught_up = self.is_caught_up(request);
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
        // Only the transition is recorded, so a shutdown that began at an older metadata.version never is.
        broker.in_controlled_shutdown |= next == State::ControlledShutdown
            && next != current
            && self.supports(Capability::InControlledShutdown);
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
        if let Some(cordoned) = &request.cordoned_log_dirs
            && self.supports(Capability::CordonedLogDirs)
        {
            broker.cordoned = Some(cordoned.iter().copied().collect());
        }
        let session = self.sessions.entry(id).or_default();
        if std::mem::take(&mut session.is_unknown) {
            session.shutdown = None;
        }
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
            is_caught_up,
            is_fenced: broker.is_fenced,
            in_controlled_shutdown: next == State::ControlledShutdown,
            should_shut_down: next == State::Stopped,
        };
        if !is_unchanged {
            self.after.brokers.insert(id, broker);
        }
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
