//! Registrations, heartbeats and controlled shutdowns (KIP-631, KIP-841).

use std::collections::BTreeMap;
use std::ops::Range;

use determinism::Time;
use protocol::api_error::ErrorCode;
use protocol::controller::{
    BrokerHeartbeat, BrokerRegistration, HeartbeatReply, RequestError, RequestedBrokerState,
};
use records::feature::Capability;

use super::metadata::{Broker, Metadata, Partition};
use super::partition::{Change, NO_LEADER};
use super::response::{Outcome, Response, Stop, require};
use super::step::{Session, Step};

const PRODUCER_IDS_PER_BLOCK: i32 = 1000;

pub(super) fn at_activation(metadata: &Metadata, before: Time) -> BTreeMap<i32, Session> {
    let session = |broker: &Broker| Session {
        last_contact: (!broker.is_fenced).then_some(Time::ZERO..before),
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

impl<'a> Step<'a> {
    pub(super) fn registration(&self, id: i32, epoch: i64) -> Outcome<&'a Broker> {
        self.before
            .brokers
            .get(&id)
            .filter(|broker| broker.epoch == epoch)
            .ok_or(ErrorCode::StaleBrokerEpoch.into())
    }

    /// Removes a broker from the ISR, or makes it leader again, in each affected partition.
    fn move_broker(
        &mut self,
        change: Change,
        is_concerned: impl Fn(&Partition) -> bool,
    ) -> Outcome<()> {
        for (at, old) in self
            .before
            .partitions
            .iter()
            .filter(|(_, partition)| is_concerned(partition))
        {
            let mut new = old.clone();
            new.isr.retain(|id| Some(*id) != change.leaves);
            let change = Change {
                may_be_unclean: self.change_of(&at.0).may_be_unclean,
                ..change
            };
            let new = self.settle(&at.0, old, new, change)?;
            self.after.partitions.insert(at.clone(), new);
        }
        Ok(())
    }

    fn has_session(&self, id: i32) -> bool {
        let timeout = Time::from_millis(
            self.exchange
                .config
                .quorum
                .broker_session_timeout_ms
                .max(0)
                .unsigned_abs()
                .into(),
        );
        let (now, last_contact) = (
            self.exchange.times(),
            self.sessions
                .get(&id)
                .and_then(|session| session.last_contact.clone()),
        );
        last_contact.is_some_and(|last_contact| {
            let is_refused = *self.found == Err(ErrorCode::DuplicateBrokerRegistration.into());
            now.end <= last_contact.start + timeout
                || (now.start <= last_contact.end + timeout && is_refused)
        })
    }

    pub(super) fn register(&mut self, request: &BrokerRegistration) -> Outcome {
        let id = request.broker_id.0;
        let known = self.before.brokers.get(&id);
        let same = known.filter(|broker| broker.incarnation == request.incarnation_id);
        require(
            same.is_some() || known.is_none() || !self.has_session(id),
            ErrorCode::DuplicateBrokerRegistration,
        )?;
        let has_directories = self.can(Capability::DirectoryAssignment);
        let invalid = node::error_code(&RequestError::InvalidRegistration {
            reason: String::new(),
        });
        require(
            !has_directories || !request.log_dirs.is_empty(),
            Stop::Refused(invalid),
        )?;
        // LIN-2 checks the supported features.
        require(
            *self.found != Err(ErrorCode::UnsupportedVersion.into()),
            Stop::NotModelled,
        )?;
        let epoch = if let Some(same) = same {
            let last_contact = self
                .sessions
                .remove(&id)
                .and_then(|session| session.last_contact);
            self.sessions.insert(
                id,
                Session {
                    last_contact,
                    ..Session::default()
                },
            );
            same.epoch
        } else {
            let is_lossy = self.has_elr()
                && (known.is_none() || known.map(|broker| broker.epoch) != request.previous_epoch);
            let change = Change {
                leaves: Some(id),
                is_lossy,
                ..Change::default()
            };
            self.move_broker(change, |partition| {
                partition.isr.contains(&id) || (is_lossy && partition.elr.contains(&id))
            })?;
            self.sessions.insert(id, Session::default());
            let chosen = self.actual.brokers.get(&id).map(|broker| broker.epoch);
            chosen
                .filter(|epoch| self.exchange.offsets().contains(epoch))
                .unwrap_or(self.exchange.offsets().start)
        };
        let broker = Broker {
            epoch,
            incarnation: request.incarnation_id,
            is_fenced: same.is_none_or(|broker| broker.is_fenced),
            in_controlled_shutdown: same.is_some_and(|broker| broker.in_controlled_shutdown),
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
        self.move_broker(
            Change {
                leaves: Some(id),
                ..Change::default()
            },
            |partition| partition.isr.contains(&id) || partition.elr.contains(&id),
        )?;
        Ok(Response::Done)
    }

    /// Whether every other active broker has read the records that move all leaderships away from this broker.
    fn may_stop(&self, written: &Range<i64>) -> bool {
        let is_active = |(id, session): &(&i32, &Session)| {
            session.shutdown.is_none()
                && self
                    .before
                    .brokers
                    .get(id)
                    .is_some_and(|broker| !broker.is_fenced)
        };
        let lowest = self
            .sessions
            .iter()
            .filter(is_active)
            .map(|(_, session)| session.offset.unwrap_or(-1))
            .min()
            .unwrap_or(i64::MAX);
        let is_granted =
            matches!(self.found, Ok(Response::Heartbeat(reply)) if reply.should_shut_down);
        lowest >= written.end - 1 || (lowest >= written.start && is_granted)
    }

    /// The states before and after a heartbeat.
    fn states(&self, beat: &BrokerHeartbeat, broker: &Broker) -> (State, State) {
        let id = beat.broker_id.0;
        let leads = self
            .before
            .partitions
            .values()
            .any(|partition| partition.leader == id && partition.isr.contains(&id));
        if let Some(written) = self
            .sessions
            .get(&id)
            .and_then(|session| session.shutdown.as_ref())
        {
            let stops = !leads && self.may_stop(written);
            return (
                State::ControlledShutdown,
                if stops {
                    State::Stopped
                } else {
                    State::ControlledShutdown
                },
            );
        }
        let next = match beat.wish {
            RequestedBrokerState::ShutDown if leads && !broker.is_fenced => {
                State::ControlledShutdown
            }
            RequestedBrokerState::ShutDown | RequestedBrokerState::FenceAndShutDown => {
                State::Stopped
            }
            RequestedBrokerState::Serve
                if !broker.is_fenced || beat.metadata_offset >= broker.epoch =>
            {
                State::Unfenced
            }
            RequestedBrokerState::Serve | RequestedBrokerState::Fence => State::Fenced,
        };
        (
            if broker.is_fenced {
                State::Fenced
            } else {
                State::Unfenced
            },
            next,
        )
    }

    pub(super) fn heartbeat(&mut self, beat: &BrokerHeartbeat) -> Outcome {
        let id = beat.broker_id.0;
        let known = self.registration(id, beat.broker_epoch)?;
        let mut broker = known.clone();
        let (current, next) = self.states(beat, &broker);
        let leaves = Change {
            leaves: Some(id),
            ..Change::default()
        };
        match next {
            _ if next == current => {}
            State::Unfenced => self.move_broker(
                Change {
                    returns: Some(id),
                    ..Change::default()
                },
                |partition| partition.leader == NO_LEADER,
            )?,
            _ => self.move_broker(leaves, |partition| partition.isr.contains(&id))?,
        }
        broker.is_fenced = matches!(next, State::Fenced | State::Stopped);
        broker.in_controlled_shutdown |=
            next == State::ControlledShutdown && self.can(Capability::InControlledShutdown);
        for lost in &beat.offline_log_dirs {
            if broker.directories.contains(lost) {
                // Two records for one partition would both be computed from its old state.
                require(
                    next == current && beat.offline_log_dirs.len() == 1,
                    Stop::NotModelled,
                )?;
                self.move_broker(leaves, |partition| {
                    partition.directories.get(&id) == Some(lost)
                })?;
                // In a record, an empty list means no change.
                if broker.directories.len() > 1 {
                    broker.directories.remove(lost);
                }
            }
        }
        if let Some(cordoned) = beat
            .cordoned_log_dirs
            .as_ref()
            .filter(|_| self.can(Capability::CordonedLogDirs))
        {
            broker.cordoned = Some(cordoned.iter().copied().collect());
        }
        let session = self.sessions.entry(id).or_default();
        session.last_contact = Some(self.exchange.times());
        // Kafka forgets the offset when it replays a change of the registration.
        let is_unchanged = *known == broker
            && !beat
                .offline_log_dirs
                .iter()
                .any(|lost| known.directories.contains(lost));
        session.offset = is_unchanged.then_some(beat.metadata_offset);
        session.shutdown = (next == State::ControlledShutdown)
            .then(|| session.shutdown.take().unwrap_or(self.exchange.offsets()));
        let reply = HeartbeatReply {
            is_caught_up: beat.metadata_offset >= broker.epoch,
            is_fenced: broker.is_fenced,
            in_controlled_shutdown: next == State::ControlledShutdown,
            should_shut_down: next == State::Stopped,
        };
        self.after.brokers.insert(id, broker);
        Ok(Response::Heartbeat(reply))
    }

    pub(super) fn producer_ids(&mut self, id: i32, epoch: i64) -> Outcome {
        self.registration(id, epoch)?;
        let first = self.before.next_producer_id;
        self.after.next_producer_id = first
            .checked_add(PRODUCER_IDS_PER_BLOCK.into())
            .ok_or(Stop::NotModelled)?;
        Ok(Response::ProducerIds {
            first,
            count: PRODUCER_IDS_PER_BLOCK,
        })
    }
}
