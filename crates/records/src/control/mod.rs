//! Control records: the records that Raft itself writes into the log, and at both ends of a checkpoint.
//!
//! * [`ControlRecord`] is the key and the value of one record.
//! * `messages` describes the values.

mod control_record;
mod messages;

pub use control_record::{ControlKind, ControlRecord};
pub use messages::{
    KRaftVersionFeature, KRaftVersionRecord, LeaderChangeMessage, LeaderChangeVoter,
    SnapshotFooterRecord, SnapshotHeaderRecord, Voter, VoterEndpoint, VotersRecord,
};
