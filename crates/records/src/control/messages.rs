//! The values of control records. A field is `name: type = "JSON name", since <first version>`.
//! A [`Visitor`](crate::visit::Visitor) skips the fields marked `hidden`.

use crate::Uuid;
use crate::wire::message;

message! {
    /// A leader begins its epoch.
    pub struct LeaderChangeMessage {
        /// Version of this message, 0 or 1; every release writes 0.
        version: i16 = hidden "version";
        leader_id: i32 = "leaderId";
        voters: Vec<LeaderChangeVoter> = "voters";
        /// The voters that voted for the leader, including the leader itself.
        granting_voters: Vec<LeaderChangeVoter> = "grantingVoters";
    }

    /// A voter in a leader change record.
    pub struct LeaderChangeVoter {
        voter_id: i32 = "voterId";
        /// Id of the voter's metadata log directory.
        voter_directory_id: Uuid = "voterDirectoryId", since 1;
    }

    /// First record of a checkpoint.
    pub struct SnapshotHeaderRecord {
        version: i16 = hidden "version";
        /// Append time of the last log record that the checkpoint covers, in ms; 0 in `bootstrap.checkpoint`.
        last_contained_log_timestamp: i64 = "lastContainedLogTimestamp";
    }

    /// Last record of a checkpoint.
    pub struct SnapshotFooterRecord {
        version: i16 = hidden "version";
    }

    /// The finalized kraft.version.
    pub struct KRaftVersionRecord {
        version: i16 = hidden "version";
        /// 0: the voters are static; 1: the voters are in the log.
        kraft_version: i16 = "kRaftVersion";
    }

    /// The voter set that applies from this record on.
    pub struct VotersRecord {
        version: i16 = hidden "version";
        voters: Vec<Voter> = "voters";
    }

    /// A voter in a voter set.
    pub struct Voter {
        voter_id: i32 = "voterId";
        /// Id of the voter's metadata log directory; zero if unknown.
        voter_directory_id: Uuid = "voterDirectoryId";
        /// The voter's listeners; the default one comes first.
        endpoints: Vec<VoterEndpoint> = "endpoints";
        /// The levels of kraft.version that the voter's software supports.
        kraft_version_feature: KRaftVersionFeature = "kRaftVersionFeature";
    }

    /// A listener of a voter.
    pub struct VoterEndpoint {
        name: String = "name";
        host: String = "host";
        port: u16 = "port";
    }

    /// The levels of kraft.version that a voter supports.
    pub struct KRaftVersionFeature {
        min_supported_version: i16 = "minSupportedVersion";
        max_supported_version: i16 = "maxSupportedVersion";
    }
}
