use std::fmt;

use determinism::Time;
use records::NodeId;

use crate::{Event, LeaderAndEpoch};

/// Checks the events of one listener against the contract between raft and its listeners. Keeps the first violation.
///
/// | id (CB: callback) | invariant |
/// |---|---|
/// | CB-1 | snapshots neither rewind nor repeat; commits have no gaps; a leader change is news; leadership is announced only past the epoch's start offset |
/// | CB-2 | no snapshot or bootstrap load while the local replica is the leader |
/// | CB-3 | within a bounded time, a raft leader's controller becomes active in the same epoch, or raft resigns |
///
/// The dispatcher reports the events for CB-1 and CB-2 itself. CB-3 concerns both raft and the controller, so the node
/// that runs them must call [`Contract::observe_leadership`].
#[derive(Clone, Debug)]
pub struct Contract {
    local: NodeId,
    /// The listener's position, which is its next expected offset; `None` before the first event with an offset.
    position: Option<i64>,
    /// Whether a snapshot was loaded after the last commit. The next snapshot must then have a higher end offset.
    last_event_was_load: bool,
    /// The epoch that the local replica leads, according to the delivered events.
    leader_epoch: Option<i32>,
    /// The epoch that raft leads without an active controller, and the time when this was first observed.
    inactive_since: Option<(i32, Time)>,
    sequence: Sequence,
    violation: Option<ContractViolation>,
}

/// The part of CB-1 that needs only the arguments of one listener's callbacks, and so can also check Kafka's own classes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Sequence {
    leader: Option<LeaderAndEpoch>,
    committed: Option<(i64, i64)>,
}

impl Sequence {
    /// A leader change must bring a higher epoch, or the first leader of the same one (`shouldFireLeaderChange` in
    /// `4.4:raft/…/KafkaRaftClient.java`).
    pub fn on_leader_change(&mut self, new: LeaderAndEpoch) -> Option<ContractViolation> {
        let old = self.leader.replace(new)?;
        let is_news = (new.epoch, new.leader.is_some()) > (old.epoch, old.leader.is_some());
        (!is_news).then_some(ContractViolation::StaleLeaderChange { epoch: new.epoch })
    }

    /// The offsets `first` to `last` must begin later than the previous commit. The two may overlap, because raft delivers again what a
    /// listener left unread, as it does after a fatal error (`ListenerContext.onClose` in `4.4:raft/…/KafkaRaftClient.java`).
    pub fn on_commit(&mut self, first: i64, last: i64) -> Option<ContractViolation> {
        let (previous_first, previous_last) = self.committed.replace((first, last))?;
        (first <= previous_first).then_some(ContractViolation::Gap {
            expected: previous_last.saturating_add(1),
            base_offset: first,
        })
    }
}

impl Contract {
    /// Maximum time for which raft may lead without an active controller. After that, CB-3 is violated.
    pub const ACTIVATION_BOUND: Time = Time::from_secs(60);

    /// The contract of a listener of the replica `local`.
    pub fn new(local: NodeId) -> Self {
        Contract {
            local,
            position: None,
            last_event_was_load: false,
            leader_epoch: None,
            inactive_since: None,
            sequence: Sequence::default(),
            violation: None,
        }
    }

    /// Checks a leader change when the dispatcher queues it. `position` is the offset after the last acknowledged record.
    pub(crate) fn on_leader_announced(
        &mut self,
        leader: LeaderAndEpoch,
        epoch_start_offset: Option<i64>,
        position: i64,
    ) {
        if !leader.is_leader(self.local) {
            return;
        }
        match epoch_start_offset {
            Some(start) if position > start => {}
            start => self.record_violation(ContractViolation::LedBeforeCaughtUp {
                epoch: leader.epoch,
                epoch_start_offset: start,
                position,
            }),
        }
    }

    /// Checks an event as it is delivered to the listener.
    pub fn observe(&mut self, event: &Event) {
        match event {
            Event::LoadSnapshot(reader) | Event::LoadBootstrap(reader) => {
                let end = reader.snapshot_id.offset;
                if let Some(epoch) = self.leader_epoch {
                    self.record_violation(ContractViolation::LoadWhileActive {
                        epoch,
                        end_offset: end,
                    });
                }
                let is_behind = self.position.is_some_and(|position| end < position);
                if is_behind || self.last_event_was_load && self.position == Some(end) {
                    self.record_violation(ContractViolation::LoadWithoutJump {
                        position: self.position.unwrap_or(-1),
                        end_offset: end,
                    });
                }
                self.position = Some(end);
                self.last_event_was_load = true;
            }
            Event::Commit(committed) => {
                let expected = self.position.unwrap_or(0);
                if committed.base_offset != expected {
                    self.record_violation(ContractViolation::Gap {
                        expected,
                        base_offset: committed.base_offset,
                    });
                }
                let mut next_offset = committed.base_offset;
                for batch in &committed.batches {
                    let starts_late = batch.base_offset() > next_offset;
                    if starts_late || batch.last_offset() < next_offset {
                        self.record_violation(ContractViolation::Gap {
                            expected: next_offset,
                            base_offset: batch.base_offset(),
                        });
                    }
                    next_offset = batch.last_offset() + 1;
                }
                self.position = Some(next_offset);
                self.last_event_was_load = false;
            }
            Event::LeaderChange(leader) => {
                if let Some(violation) = self.sequence.on_leader_change(*leader) {
                    self.record_violation(violation);
                }
                self.leader_epoch = leader.is_leader(self.local).then_some(leader.epoch);
            }
            Event::BeginShutdown => self.leader_epoch = None,
        }
    }

    /// Checks CB-3. The arguments are the epoch that raft leads (without having resigned), and the epoch in which
    /// the controller is active. `None` means not leading and not active, respectively.
    pub fn observe_leadership(
        &mut self,
        now: Time,
        raft_leader_epoch: Option<i32>,
        active_epoch: Option<i32>,
    ) {
        let Some(epoch) = raft_leader_epoch.filter(|epoch| active_epoch != Some(*epoch)) else {
            self.inactive_since = None;
            return;
        };
        match self.inactive_since {
            Some((inactive_epoch, since)) if inactive_epoch == epoch => {
                if now.since(since) > Self::ACTIVATION_BOUND {
                    self.record_violation(ContractViolation::LeaderWithoutController { epoch });
                }
            }
            _ => self.inactive_since = Some((epoch, now)),
        }
    }

    fn record_violation(&mut self, violation: ContractViolation) {
        self.violation.get_or_insert(violation);
    }

    /// Removes and returns the first recorded violation.
    pub fn take_violation(&mut self) -> Option<ContractViolation> {
        self.violation.take()
    }
}

/// A violation of the contract of `RaftClient.Listener`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}: {}", self.id(), self.description())]
pub enum ContractViolation {
    /// CB-1: the committed batches do not continue at the position of the listener.
    Gap {
        /// Position of the listener.
        expected: i64,
        base_offset: i64,
    },
    /// CB-1: the snapshot ends before the listener's position, or it follows a snapshot with the same end offset.
    LoadWithoutJump { position: i64, end_offset: i64 },
    /// CB-1: the listener was notified of its leadership before it had acknowledged all records up to the start of the epoch.
    LedBeforeCaughtUp {
        epoch: i32,
        /// Start offset of the epoch, if raft knew it.
        epoch_start_offset: Option<i64>,
        position: i64,
    },
    /// CB-1: a leader change repeats or contradicts the previous one.
    StaleLeaderChange { epoch: i32 },
    /// CB-2: the listener received a snapshot while its replica was the leader.
    LoadWhileActive { epoch: i32, end_offset: i64 },
    /// CB-3: raft leads, but the controller is not active.
    LeaderWithoutController { epoch: i32 },
}

impl ContractViolation {
    pub fn id(self) -> &'static str {
        match self {
            ContractViolation::Gap { .. }
            | ContractViolation::LoadWithoutJump { .. }
            | ContractViolation::StaleLeaderChange { .. }
            | ContractViolation::LedBeforeCaughtUp { .. } => "CB-1",
            ContractViolation::LoadWhileActive { .. } => "CB-2",
            ContractViolation::LeaderWithoutController { .. } => "CB-3",
        }
    }

    /// Describes the violation, without the invariant id.
    pub fn description(self) -> impl fmt::Display {
        fmt::from_fn(move |f| match self {
            ContractViolation::Gap {
                expected,
                base_offset,
            } => write!(
                f,
                "committed batches begin at {base_offset}, but the listener was at {expected}"
            ),
            ContractViolation::LoadWithoutJump {
                position,
                end_offset,
            } => write!(
                f,
                "a snapshot up to {end_offset} for a listener that was at {position}"
            ),
            ContractViolation::LedBeforeCaughtUp {
                epoch,
                epoch_start_offset,
                position,
            } => write!(
                f,
                "leadership of epoch {epoch}, which starts at {}, announced at position {position}",
                epoch_start_offset.map_or_else(|| "an unknown offset".into(), |o| o.to_string()),
            ),
            ContractViolation::StaleLeaderChange { epoch } => write!(
                f,
                "a leader change in epoch {epoch} that is no newer than the previous one"
            ),
            ContractViolation::LoadWhileActive { epoch, end_offset } => write!(
                f,
                "a snapshot up to {end_offset} for the active listener of epoch {epoch}"
            ),
            ContractViolation::LeaderWithoutController { epoch } => write!(
                f,
                "raft leads epoch {epoch}, the controller is not active and raft did not resign"
            ),
        })
    }
}

#[cfg(test)]
mod tests {
    use records::NodeId;

    use super::{Contract, ContractViolation, Sequence};
    use crate::{Event, LeaderAndEpoch};

    fn violation(changes: &[(Option<i32>, i32)]) -> Option<ContractViolation> {
        let mut contract = Contract::new(NodeId(3));
        for &(leader, epoch) in changes {
            let leader = leader.map(NodeId);
            contract.observe(&Event::LeaderChange(LeaderAndEpoch { leader, epoch }));
        }
        contract.take_violation()
    }

    #[test]
    fn a_leader_change_must_be_news() {
        assert_eq!(
            violation(&[(None, 1), (Some(1), 1), (Some(1), 2), (None, 3)]),
            None
        );
        for changes in [
            [(None, 1), (None, 1)],
            [(Some(1), 1), (Some(1), 1)],
            [(Some(1), 1), (Some(2), 1)],
            [(Some(1), 1), (None, 1)],
            [(None, 2), (Some(1), 1)],
        ] {
            let stale = ContractViolation::StaleLeaderChange { epoch: 1 };
            assert_eq!(violation(&changes), Some(stale), "{changes:?}");
        }
    }

    #[test]
    fn a_commit_must_not_repeat() {
        let mut sequence = Sequence::default();
        assert_eq!(sequence.on_commit(0, 4), None);
        assert_eq!(sequence.on_commit(5, 9), None);
        assert_eq!(sequence.on_commit(7, 9), None);
        assert!(sequence.on_commit(7, 9).is_some());
        assert!(sequence.on_commit(0, 4).is_some());
    }
}
