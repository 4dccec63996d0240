//! Control records: the records that Raft itself writes into the log, and at both ends of a checkpoint.
//!
//! * [`ControlRecord`] is the key and the value of one record.
//! * `messages` describes the values.
//!
//! The key is an `int16` version (0) and an `int16` type. The value is an `int16` version, and then these fields in the
//! [flexible encoding](crate::wire):
//!
//! ```text
//! type  name            fields                                          position
//! 2     LeaderChange    leader, voters, granting voters                 first in an epoch
//! 3     SnapshotHeader  append time of the last record that it covers   first in a checkpoint
//! 4     SnapshotFooter  none                                            last in a checkpoint
//! 5     KRaftVersion    level                                           from kraft.version 1 on
//! 6     KRaftVoters     for each voter: id, directory id, endpoints,    from kraft.version 1 on
//!                       and its lowest and highest kraft.version
//! ```

mod control_record;
mod messages;

pub use control_record::{ControlKind, ControlRecord};
pub use messages::{
    KRaftVersionFeature, KRaftVersionRecord, LeaderChangeMessage, LeaderChangeVoter,
    SnapshotFooterRecord, SnapshotHeaderRecord, Voter, VoterEndpoint, VotersRecord,
};
