//! Maps Kafka's error codes, exceptions and log messages to the root causes that kraftsim diagnoses.
//!
//! The codes and their exceptions are those of `4.4:clients/…/protocol/Errors.java`. The messages are from `MetaPropertiesEnsemble`,
//! `KafkaRaftServer`, `MetadataVersion`, `FeatureControlManager`, `BrokerLifecycleManager`, `LogManager`, `MetadataLoader`, `KafkaConfig`,
//! `KafkaRaftClient`, `QuorumState`, `QuorumConfig`, `JaasConfig`, `SecurityUtils`, `ControllerApis`, `ClusterControlManager`,
//! `PartitionMetadataReadBuffer`, `UnifiedLog` and `BrokerJwtValidator`. An exception without a message is known by a method in its trace.

/// An error that a Kafka server or tool prints.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Symptom {
    /// The strings that identify the error: its protocol name, exception class or message fragments.
    pub names: &'static [&'static str],
    /// The error code in the Kafka protocol, if there is one.
    pub code: Option<i16>,
    pub meaning: &'static str,
    /// The ids of the possible causes, as `diagnose` and `rehearse` report them.
    pub causes: &'static [&'static str],
}

/// Each row is `[names] code => [causes] meaning`. Only errors of the protocol have a code.
macro_rules! symptoms {
    ($([$($name:literal),+] $($code:literal)? => [$($cause:literal),*] $meaning:literal;)+) => {
        &[$(Symptom {
            names: &[$($name),+],
            code: symptoms!(@code $($code)?),
            meaning: $meaning,
            causes: &[$($cause),*],
        }),+]
    };
    (@code) => { None };
    (@code $code:literal) => { Some($code) };
}

/// Errors that point to a root cause come first; errors that are usually only a consequence of another come last.
const SYMPTOMS: &[Symptom] = symptoms! {
    ["INCONSISTENT_CLUSTER_ID", "InconsistentClusterIdException", "Invalid cluster.id"] 104 => ["other-cluster-id"]
        "the cluster ids differ: two nodes or two directories were formatted with different ids, or a start script formats with another id than the stored one; such a node does not start, or cannot join";
    ["INVALID_VOTER_KEY", "InvalidVoterKeyException", "receiver's replica key", "sent a voter key"] 125
        => ["other-directory-id", "other-address", "voters-share-an-address"]
        "a request for one voter reached another node, or a node whose directory was formatted again: the stored address or directory id is wrong";
    ["INCONSISTENT_VOTER_SET", "InconsistentVoterSetException"] 94 => ["voter-sets-differ", "other-voters"]
        "the nodes have different ids in controller.quorum.voters; only releases up to 3.7 send this error";
    ["must be included in the set of voters", "must not be included in the set of voters"] => ["other-voters", "configuration"]
        "controller.quorum.voters lacks the node.id of this controller, or has that of this broker; a removed voter that had voted for itself has hit the known bug OWN-VOTE-OF-NO-VOTER";
    ["is different from the voter set read from the state file"] => ["other-voters"]
        "controller.quorum.voters was changed, which releases up to 3.7 refuse";
    ["since it is not one of the voters"] => ["voter-sets-differ", "other-voters"]
        "the leader is not in this node's controller.quorum.voters: give it the new list";
    ["You cannot specify controller.quorum.voters"] => ["configuration"]
        "static voters and the format of a dynamic quorum exclude each other";
    ["which is inconsistent with current leader"] => ["logs-apart", "other-voters", "empty-log"]
        "two nodes know different leaders of one epoch, as after a disk was lost or restored, or with different lists of voters; a leader that returns at once without its disk has hit the known bug leader-with-an-empty-disk";
    ["is not routeable"] => ["unroutable-voter"]
        "controller.quorum.voters has the host 0.0.0.0; use the name under which the others reach the node";
    ["nonroutable meta-address"] => ["configuration"]
        "advertised.listeners has the host 0.0.0.0; on 3.9.0, a controller listener on 0.0.0.0 is enough (the known bug KAFKA-18281), so leave its host empty";
    ["must be empty when process.roles", "must not contain KRaft controller listeners"] => ["configuration"]
        "before 3.9, a controller listener cannot be advertised: remove it from advertised.listeners, and on a pure controller the whole property";
    ["values must not be empty"] => ["configuration"]
        "since 4.2, a list must not have an empty item; look for a trailing comma";
    ["Expected to be Follower"] => ["no-voter-known", "started-too-early"]
        "a node follows a leader that is not in its voter set: controller.quorum.voters was removed at kraft.version 0, or a new node was killed early (the known bug LEADER-WITHOUT-ADDRESS)";
    ["No space left on device", "Found invalid offset during recovery"] => ["damaged-file", "empty-log"]
        "the disk is full, or a start has emptied a segment; make room before any restart, because from 4.0 to 4.4.0 a start without free space can erase the log: the known bug KAFKA-21629";
    ["AccessDeniedException"] => ["damaged-file"]
        "Kafka's user cannot read or write this file or its directory; Docker creates a missing bind mount for root";
    ["Error while writing the Quorum status", "Error while reading the Quorum status"] => ["damaged-file"]
        "quorum-state cannot be read or written; the cause follows in the log";
    ["did not match the current broker epoch", "but that broker was not registered"] => ["logs-apart", "damaged-file"]
        "a record does not fit the broker's registration in this node's metadata, so its log or snapshot differs from the leader's";
    ["Failed to acquire lock on file"] => []
        "another process uses this directory, such as a server that has not stopped yet, or a container with the same volume";
    ["Full log truncation expected but didn't happen"] => []
        "a follower has downloaded a snapshot of an earlier epoch than its last record, and exits: the known bug snapshot-of-an-older-epoch; after a restart, it catches up with the leader's next snapshot";
    ["because there is no open transaction"] => []
        "a controller that has lost the leadership within a transaction exits when the next one aborts it: the known bug FORGOTTEN-TRANSACTION";
    ["Detected in-progress transaction"] => ["no-metadata-version"]
        "the log ends inside a transaction that its metadata.version does not allow, as after the known bug PARTIAL-BOOTSTRAP";
    ["acknowledgement from non-voter"] => []
        "a voter that was just removed has responded to the leader, which exits: the known bug removed-voter-answers";
    ["Cannot transition to Candidate"] => []
        "on 3.9, the only voter was killed while it voted for itself, and its next start fails: the known bug sole-voter-killed-while-voting";
    ["unexpected invalid request error"] => []
        "a controller has rejected this node's request, as after a vote for itself that 4.x has stored: the known bug vote-left-by-4.x";
    ["existed in isrMembers"] => []
        "an index of the controller still has a deleted topic, and the controller resigns: the known bug STALE-ELR-INDEX or STALE-DIRECTORY-INDEX";
    ["TopicImage.partitions()\" because"] => []
        "the node replays the creation and deletion of a topic together with a change of min.insync.replicas: the known bug KAFKA-19497";
    ["there is no voter set in the log or checkpoint"] => ["no-voter-known"]
        "the node has kraft.version 1 and knows no voters, as after the known bug VOTERS-AFTER-CHECKPOINT";
    ["Next Producer ID from replayed record"] => ["logs-apart"]
        "a controller has given out producer ids twice, as after the known bug RECORD-AFTER-CHECKPOINT";
    ["Unexpected offset in append"] => ["logs-apart"]
        "a follower's log ends inside a batch of the leader, as after the known bug MISSING-EPOCHS; on 3.9 and 4.0, DUPLICATE-FETCH can append a batch twice";
    ["treating the log as version"] => ["no-metadata-version"]
        "the log has records and no metadata.version, as after the known bug KAFKA-20839";
    ["support adding voter"] => []
        "the quorum is static; if an upgrade of kraft.version on 4.0 has reported success, that is the known bug kraft-version-only-pretends";
    ["Attempted to atomically commit"] => []
        "one operation needs more than 10,000 records, and the controller resigns";
    ["JAAS config entry not terminated"] => ["unterminated-jaas-config"]
        "a sasl.jaas.config lacks its final semicolon";
    ["in JAAS config", "JAAS config property contains", "control flag is not available"] => ["malformed-jaas-config"]
        "a sasl.jaas.config is not one entry of the form MODULE required NAME=\"VALUE\" …; a value that begins with a digit needs quotes";
    ["The OAuth validator for the broker requires"] => ["oauth-claim-not-verified"]
        "since 4.4, a listener that validates OAuth tokens needs sasl.oauthbearer.expected.audience and sasl.oauthbearer.expected.issuer";
    ["Sensor.RecordingLevel", "size cannot be 0 or negative", "Invalid send size"] => ["invalid-at-start"]
        "metrics.recording.level or the size of a socket buffer has a value that passes Kafka's validation, but not its start";
    ["AclAuthorizer.configure"] => ["authorizer-needs-zookeeper"]
        "AclAuthorizer fails without ZooKeeper, with a NullPointerException; a KRaft cluster uses StandardAuthorizer";
    ["createRemoteStorageManager"] => ["remote-storage-without-plugin", "missing-class"]
        "tiered storage is enabled, and remote.log.storage.manager.class.name is not set or cannot be loaded";
    ["expected a string in format principalType:principalName"] => ["malformed-super-user"]
        "an entry of super.users is not TYPE:NAME; the entries are separated by semicolons";
    ["Unknown leader endpoints"] => ["started-too-early"]
        "a node with an empty log learned of a leader before it knew any voter; start it after the others";
    ["No readable meta.properties", "No `meta.properties` found"] => ["not-formatted", "log-elsewhere", "damaged-file"]
        "a log directory is not formatted, or is not the one that has the data; check the paths and mounts before you format it";
    ["Stored node id"] => ["other-node-id"]
        "node.id differs from the id in meta.properties: it was changed, or the directory is that of another node";
    ["Duplicate directory ID"] => ["duplicate-directory-id", "damaged-file"]
        "one log directory is a copy of another, including its meta.properties";
    ["unexpected metadata location"] => ["log-elsewhere"]
        "a directory other than metadata.log.dir has a __cluster_metadata-0";
    ["No MetadataVersion with", "Tried to apply FeatureLevelRecord"] => ["unsupported-metadata-version"]
        "the log or bootstrap.checkpoint has a feature level that this release does not support; if the level was changed since, see the known bugs first-level-too-old, lowered-level-in-the-log and KAFKA-19192";
    ["Unknown metadata version"] => ["no-metadata-version"]
        "the controller needs metadata.version, and the log has not set it, as after the known bug KAFKA-20839 or formatted-by-4.4-for-an-older-server";
    ["UNSUPPORTED_VERSION", "UnsupportedVersionException"] 35 => ["unsupported-metadata-version", "broker-exits"]
        "a node does not support a finalized feature level, or the version of a request";
    ["INVALID_UPDATE_VERSION", "InvalidUpdateVersionException"] 95 => []
        "the controller refuses a feature level: a registered node lacks it, or the downgrade could lose metadata";
    ["DUPLICATE_BROKER_REGISTRATION", "DuplicateBrokerRegistrationException"] 101 => ["broker-exits"]
        "another process has a session under this node.id; after a crash, this ends when the old session expires";
    ["INVALID_REGISTRATION", "InvalidRegistrationException", "is already registered with directory"] 119
        => ["duplicate-directory-id", "broker-exits"]
        "the controller refuses a registration, for example because another broker has the same directory id after a disk was cloned";
    ["Duplicate log directories", "not in the form of topic-partition"] => ["broker-exits"]
        "a broker found a partition twice, or a folder that is not a partition, such as lost+found";
    ["INCONSISTENT_TOPIC_ID", "InconsistentTopicIdException"] 103 => ["partition-without-topic-id"]
        "the topic id in a replica's partition.metadata is not the one in the metadata or in a request";
    ["partition metadata file", "does not have a topic ID"] => ["partition-without-topic-id"]
        "the partition.metadata of a replica is damaged or missing, so the broker cannot tell which topic the folder belongs to";
    ["below high watermark"] => ["replica-behind"]
        "a replica deletes committed records, because its leader lacks them; stop the brokers and copy their log directories";
    ["line in checkpoint file", "reading checkpoint file"] => ["damaged-file"]
        "a checkpoint file is damaged, and the broker takes its log directory offline";
    ["CORRUPT_MESSAGE", "CorruptRecordException"] 2 => ["damaged-file"]
        "a batch has a wrong checksum or size";
    ["KAFKA_STORAGE_ERROR", "KafkaStorageException", "Shutdown broker because all log dirs"] 56 => ["damaged-file", "broker-exits"]
        "a log directory cannot be read or written, and is offline";
    ["AuthorizerNotReadyException"] => ["authorizer-blocks-votes"]
        "until it has loaded the metadata, the authorizer admits only super.users, and loading needs a leader";
    ["CLUSTER_AUTHORIZATION_FAILED", "ClusterAuthorizationException"] 31 => ["cluster-action-denied", "replication-denied"]
        "the principal of a node is not a super user, and no ACL allows it ClusterAction";
    ["SASL_AUTHENTICATION_FAILED", "SaslAuthenticationException", "due to invalid credentials"] 58
        => ["plain-credentials-rejected", "scram-between-controllers", "unknown-scram-user"]
        "the listener rejects the credentials; SCRAM users are unknown until there is a leader, and a later format changes no password";
    ["UNSUPPORTED_SASL_MECHANISM", "UnsupportedSaslMechanismException"] 33 => ["sasl-mechanism-not-enabled"]
        "the sender's mechanism is not in sasl.enabled.mechanisms of the listener";
    ["SslAuthenticationException", "InvalidReceiveException"] => ["security-protocol-mismatch"]
        "the two sides use different security protocols, or a certificate is not trusted, which kraftsim does not check";
    ["ClassNotFoundException"] => ["missing-class"]
        "a property names a class that this release or its class path lacks";
    ["ConfigException"] => ["configuration"]
        "this release refuses a property, or a required one is missing";
    ["UnknownHostException"] => ["other-address"]
        "a host name in the configuration or in the stored voters does not resolve";
    ["could not be established"] => ["other-address", "too-few-voters"]
        "a node is down, or is not at the address that the configuration or the stored voters name";
    ["DUPLICATE_VOTER", "DuplicateVoterException"] 126 => ["other-directory-id"]
        "the node id is already a voter; after a new disk, remove the voter with the old directory id first";
    ["VOTER_NOT_FOUND", "VoterNotFoundException"] 127 => ["other-directory-id", "voter-sets-differ"]
        "no voter has this node id together with this directory id; in UPDATE_RAFT_VOTER, the leader's static voters may lack the sender";
    ["BROKER_ID_NOT_REGISTERED", "BrokerIdNotRegisteredException"] 102 => ["broker-exits"]
        "the controller has no registration of this broker, or refuses one in ZooKeeper mode";
    ["STALE_BROKER_EPOCH", "StaleBrokerEpochException"] 77 => ["logs-apart", "empty-log"]
        "the broker's registration was replaced or removed, or the controllers have lost it";
    ["unable to register with the controller quorum"] => ["broker-exits", "too-few-voters", "other-address", "other-cluster-id"]
        "no active controller accepted the broker within initial.broker.registration.timeout.ms; an earlier error says why";
    ["OFFSET_OUT_OF_RANGE", "OffsetOutOfRangeException"] 1 => ["replica-behind", "partitions-elsewhere"]
        "the leader's log does not have this offset: retention deleted it, or the leader has an older or an empty copy of the partition";
    ["Direct-to-controller communication"] => ["too-few-voters", "no-voter-known", "other-address", "no-metadata-version"]
        "the controller knows no metadata.version yet, usually because the quorum has no leader; or the level is below 3.7-IV0, too old for controller registrations";
    ["because there are no records"] => []
        "the controller resigns after a write of an exact multiple of 10,000 records: the known bug KAFKA-21129";
    ["acknowledge that we are caught up"] => ["too-few-voters", "no-voter-known", "other-address", "broker-exits"]
        "the broker did not register or catch up in time; usually the controllers have no leader";
    ["timed out before sending the request"] => ["too-few-voters", "other-address"]
        "a controller has found no active one to register with; if it stays unregistered although the quorum has a leader, restart it (the known bug KAFKA-20247)";
    ["are VoterSet(voters={})"] => ["no-voter-known"]
        "the node knows no voter, which is normal only for a new node until its first fetch; if all say so, none was formatted as an initial voter";
    ["Renouncing leadership"] => []
        "the active controller failed on a write; after NotLeaderException, it had only lost its leadership meanwhile";
    ["UNKNOWN_SERVER_ERROR", "UnknownServerException"] -1 => ["authorizer-blocks-votes"]
        "the receiver failed on the request: read its log";
    ["NOT_CONTROLLER", "NotControllerException"] 41 => ["too-few-voters", "no-voter-known"]
        "this node is not the active controller; that is normal during an election";
    ["NOT_LEADER_OR_FOLLOWER", "NotLeaderOrFollowerException"] 6 => ["too-few-voters", "no-voter-known"]
        "this node does not lead the partition or the metadata log; that is normal during an election";
    ["REQUEST_TIMED_OUT", "TimeoutException"] 7 => ["too-few-voters", "no-voter-known", "other-address", "listener-starts-late"]
        "no response arrived in time; if all requests to the controllers time out, they have no leader";
    ["still don't know the high water mark"] => ["too-few-voters", "no-voter-known", "other-address", "other-cluster-id"]
        "the node has not heard from a leader yet; that is normal for the first seconds";
};

impl Symptom {
    /// Every known symptom, with root causes before their consequences.
    pub fn all() -> &'static [Symptom] {
        SYMPTOMS
    }

    /// The first of `self.names` that `text` contains as whole words. An exception name is ignored in a line with the message of
    /// another symptom, because Kafka uses one exception for unrelated causes.
    pub fn name_in(&self, text: &str) -> Option<&'static str> {
        let has_other_message = |line: &str| {
            let mut names = SYMPTOMS.iter().flat_map(|other| other.names);
            names.any(|name| {
                name.contains(' ') && !self.names.contains(name) && contains_phrase(line, name)
            })
        };
        self.names.iter().copied().find(|name| {
            text.contains(name)
                && text.lines().any(|line| {
                    contains_phrase(line, name)
                        && !(name.ends_with("Exception") && has_other_message(line))
                })
        })
    }
}

fn contains_phrase(line: &str, phrase: &str) -> bool {
    let in_word = |ch: char| ch.is_alphanumeric() || ch == '_';
    line.match_indices(phrase).any(|(at, _)| {
        !line[..at].ends_with(in_word) && !line[at + phrase.len()..].starts_with(in_word)
    })
}
