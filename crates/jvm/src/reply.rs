//! Decodes the JVM's replies. `Pipe.java` encodes them, and defines the numeric tags.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use bytes::{Buf as _, Bytes};
use determinism::Time;
use itertools::Itertools as _;
use listener::LeaderAndEpoch;
use node::external::{ActivationReport, Fault, Metadata, Output, Severity, State};
use node::{Callback, Listener};
use raft::{Address, Endpoints, ListenerName, Role, SupportedVersionRange, VoterNode};
use records::{NodeId, OffsetAndEpoch, ReplicaKey, Uuid};

use crate::logs::LogEntry;
use crate::mirror::Operation;

#[derive(Debug)]
pub(crate) enum Item {
    End,
    /// The JVM waits for the simulated result of the last disk operation.
    AwaitDiskResult,
    /// The Java code that drives Kafka has failed with this message.
    Failure(String),
    /// Kafka's code hangs, and the JVM exits. The string holds the top stack frames.
    Hang(String),
    Log(LogEntry),
    Disk(Operation),
    /// The node's real files with their sizes, for comparison with the simulated disk.
    Listing(Vec<(String, i64)>),
    /// A message for the user about a part of the build that is not tested.
    Note(String),
    Output(Output),
}

/// Decodes the remaining bytes of a frame. Every method returns `None` if the frame is malformed.
pub(crate) struct Reader(pub(crate) Bytes);

impl Reader {
    fn long(&mut self) -> Option<i64> {
        let mut zigzag = 0_u64;
        for shift in (0..64).step_by(7) {
            let byte = self.0.try_get_u8().ok()?;
            zigzag |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Some((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed());
            }
        }
        None
    }

    fn int<T: TryFrom<i64>>(&mut self) -> Option<T> {
        self.long()?.try_into().ok()
    }

    fn flag(&mut self) -> Option<bool> {
        Some(self.long()? != 0)
    }

    fn blob(&mut self) -> Option<Bytes> {
        let length = self.int().filter(|length| *length <= self.0.len())?;
        Some(self.0.split_to(length))
    }

    fn string(&mut self) -> Option<String> {
        String::from_utf8(self.blob()?.into()).ok()
    }

    fn list<T>(&mut self, read: impl Fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        (0..self.long()?).map(|_| read(self)).collect()
    }

    fn uuid(&mut self) -> Option<Uuid> {
        let halves = [self.long()?.to_be_bytes(), self.long()?.to_be_bytes()];
        Some(Uuid::from_bytes(halves.as_flattened().try_into().ok()?))
    }

    fn replica_key(&mut self) -> Option<ReplicaKey> {
        Some(ReplicaKey::new(NodeId(self.int()?), self.uuid()?))
    }

    fn address(&mut self) -> Option<Address> {
        Some(Address::new(&self.string()?, self.int()?))
    }

    fn leader_and_epoch(&mut self) -> Option<LeaderAndEpoch> {
        let leader = non_negative(self.int()?).map(NodeId);
        Some(LeaderAndEpoch::new(leader, self.int()?))
    }

    fn snapshot_id(&mut self) -> Option<OffsetAndEpoch> {
        Some(OffsetAndEpoch::new(self.long()?, self.int()?))
    }

    pub(crate) fn item(&mut self) -> Option<Item> {
        Some(match self.long()? {
            -1 => Item::Log(LogEntry {
                at: Time::from_micros(self.int()?),
                is_fault: self.flag()?,
                is_of_tool: false,
                text: self.string()?,
            }),
            0 => Item::End,
            1 => Item::AwaitDiskResult,
            2 => Item::Failure(self.string()?),
            3 => Item::Hang(self.string()?),
            4 => Item::Disk(Operation {
                tag: self.long()?,
                path: self.string()?,
                // A slice would keep the whole frame alive for as long as the file exists.
                argument: Bytes::copy_from_slice(&self.blob()?),
                size: self.int()?,
            }),
            5 => Item::Listing(self.list(|reader| Some((reader.string()?, reader.long()?)))?),
            // The build supports a newer version of this API than the one to which kraftsim has pinned it.
            18 => Item::Note(format!(
                "{} requests are sent in version {}, so newer versions are not tested",
                self.string()?,
                self.long()?
            )),
            20 => Item::Note(self.string()?),
            tag => Item::Output(self.output(tag)?),
        })
    }

    fn output(&mut self, tag: i64) -> Option<Output> {
        Some(match tag {
            6 => Output::Request {
                id: self.int()?,
                address: self.address()?,
                frame: self.blob()?,
            },
            7 => {
                let (token, length_prefixed) = (self.int()?, self.blob()?);
                let frame = length_prefixed.slice(length_prefixed.len().min(4)..);
                Output::Response { token, frame }
            }
            8 => Output::Registration(self.blob()?),
            9 => {
                let listener = if self.flag()? {
                    Listener::Controller
                } else {
                    Listener::Loader
                };
                Output::Callback(listener, self.callback()?)
            }
            10 => Output::RequestDequeued(self.int()?),
            11 => Output::Voters(self.list(Self::voter)?),
            12 => Output::Epochs(self.list(|reader| Some((reader.int()?, reader.long()?)))?),
            13 => Output::Image(self.metadata()?),
            14 => Output::Activated(ActivationReport {
                epoch: self.int()?,
                uses_zero_checkpoint: self.flag()?,
                bootstrap_records: self.int()?,
                open_transaction: non_negative(self.long()?),
                records: self.list(Self::blob)?,
            }),
            15 => Output::Fault(self.fault()?),
            16 => Output::State(self.state()?),
            17 => Output::Stopped,
            // The last stable offset, with the metadata at that offset if it has changed.
            19 => match (self.long()?, self.flag()?) {
                (offset, true) => Output::Stable(offset, Some(self.metadata()?)),
                (offset, false) => Output::Stable(offset, None),
            },
            _ => return None,
        })
    }

    fn metadata(&mut self) -> Option<Metadata> {
        Some(Metadata {
            has_version: self.flag()?,
            is_complete: self.flag()?,
            records: self.list(Self::blob)?,
        })
    }

    fn callback(&mut self) -> Option<Callback> {
        Some(match self.long()? {
            0 => Callback::LoadSnapshot(self.snapshot_id()?),
            1 => Callback::LoadBootstrap(self.snapshot_id()?),
            2 => Callback::Commit(self.long()?, self.long()?),
            3 => Callback::LeaderChange(self.leader_and_epoch()?),
            _ => self.snapshot_id().map(|_| Callback::BeginShutdown)?,
        })
    }

    fn voter(&mut self) -> Option<VoterNode> {
        Some(VoterNode {
            voter_key: self.replica_key()?,
            supported_kraft_version: SupportedVersionRange {
                min: self.int()?,
                max: self.int()?,
            },
            listeners: Endpoints::new(self.list(|reader| {
                let name = ListenerName::normalised(&reader.string()?);
                Some((name, reader.address()?))
            })?),
        })
    }

    fn time(&mut self) -> Option<Time> {
        Some(match self.long()? {
            i64::MAX => Time::MAX,
            micros => Time::from_micros(micros.max(0).cast_unsigned()),
        })
    }

    fn role(&mut self) -> Option<Role> {
        Some(match &*self.blob()? {
            b"Unattached" | b"Voted" => Role::Unattached,
            b"Prospective" => Role::Prospective,
            b"Candidate" => Role::Candidate,
            b"Follower" => Role::Follower,
            b"Leader" => Role::Leader,
            b"Resigned" => Role::Resigned,
            _ => return None,
        })
    }

    fn fault(&mut self) -> Option<Fault> {
        let severities = [Severity::Logged, Severity::Fatal, Severity::Endless];
        let severity = *severities.get(self.int::<usize>()?)?;
        Some(Fault {
            severity,
            exception: Some(self.string()?)
                .filter(|name| !name.is_empty())
                .map(intern),
            method: intern(self.string()?),
            message: self.string()?,
            stack_trace: match severity {
                Severity::Logged => self.string()?,
                Severity::Fatal | Severity::Endless => String::new(),
            },
        })
    }

    fn state(&mut self) -> Option<State> {
        Some(State {
            // The time of each thread's next event.
            next_at: std::iter::from_fn(|| self.time()).next_array()?,
            directory_id: self.uuid()?,
            role: self.role()?,
            leader: self.leader_and_epoch()?,
            voted: Some(self.replica_key()?).filter(|key| key.id.0 >= 0),
            high_watermark: non_negative(self.long()?),
            log_start: self.long()?,
            log_end: self.long()?,
            snapshot: Some(self.snapshot_id()?).filter(|id| id.offset >= 0),
            voters_offset: Some((self.flag()?, self.long()?))
                .and_then(|(is_present, offset)| is_present.then_some(offset)),
            kraft_version: self.int()?,
            log_kraft_version: self.int()?,
            idle_polls: self.long()?,
            waiting_fetches: self.long()?,
            loaded_offset: self.long()?,
            is_catching_up: self.flag()?,
            loader_leader: self.leader_and_epoch()?,
            is_registered: self.flag()?,
            claim_epoch: non_negative(self.int()?),
            next_write_offset: non_negative(self.long()?),
            last_change: self.long()?,
            last_periodic_change: non_negative(self.long()?),
        })
    }
}

/// Maps a negative number, Kafka's sentinel for an unknown value, to `None`.
fn non_negative<T: Default + PartialOrd>(number: T) -> Option<T> {
    (number >= T::default()).then_some(number)
}

/// Leaks each distinct name once, because faults store exception and method names as `&'static str`. A build has few such names.
fn intern(name: String) -> &'static str {
    static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    let known = names.get(name.as_str()).copied();
    let static_name = known.unwrap_or_else(|| name.leak());
    names.insert(static_name);
    static_name
}
