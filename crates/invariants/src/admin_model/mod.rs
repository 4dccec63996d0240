//! A sequential model of the requests of an administrator, for LIN-2. It shares no code with the controller or with raft.
//!
//! Reading order: [`Request`], `state` (what the committed records say), `expected` (the responses in a state).

mod expected;
mod state;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::config_value::shown;
use raft::message::Errors;
use records::feature::VersionRange;
use records::{NodeId, ReplicaKey};
use releases::Release;

pub(crate) use expected::{is_topic_config, is_topic_name};
pub(crate) use state::{Change, State};

/// A request that the model knows.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Request {
    AddVoter(ReplicaKey),
    RemoveVoter(ReplicaKey),
    DescribeQuorum,
    UpdateFeatures {
        levels: BTreeMap<String, i16>,
        is_upgrade: bool,
        is_dry_run: bool,
    },
    UnregisterController(NodeId),
    CreateTopic {
        name: String,
        partitions: i32,
    },
    DeleteTopic(String),
    SetTopicConfig {
        topic: String,
        key: String,
        value: String,
    },
    RegisterBroker {
        id: NodeId,
        features: BTreeMap<String, VersionRange>,
    },
    Heartbeat {
        id: NodeId,
        epoch: i64,
    },
}

/// What the model must know about the process that receives a request.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Server {
    pub id: NodeId,
    pub release: Release,
    /// `controller.quorum.voters`
    pub static_voters: Vec<NodeId>,
    /// `default.replication.factor`
    pub replication_factor: usize,
    /// Whether brokers run by themselves. Their sessions and shutdowns are in no record.
    pub has_live_brokers: bool,
}

impl Server {
    /// A server of a dynamic quorum without brokers, with the default configuration.
    pub fn new(id: NodeId, release: Release) -> Self {
        Server {
            id,
            release,
            static_voters: Vec::new(),
            replication_factor: 1,
            has_live_brokers: false,
        }
    }
}

/// The part of a response that the model predicts.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Response {
    /// The first error code.
    Code(Errors),
    Quorum {
        leader: NodeId,
        high_watermark: i64,
        voters: BTreeSet<NodeId>,
    },
    /// The connection was lost.
    Missing,
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Request::AddVoter(key) => write!(f, "add voter {}", key.id),
            Request::RemoveVoter(key) => write!(f, "remove voter {}", key.id),
            Request::DescribeQuorum => f.write_str("describe the quorum"),
            Request::UpdateFeatures {
                levels, is_upgrade, ..
            } => {
                f.write_str(if *is_upgrade { "upgrade" } else { "downgrade" })?;
                levels
                    .iter()
                    .try_for_each(|(name, level)| write!(f, " {name} {level}"))
            }
            Request::UnregisterController(id) => write!(f, "unregister controller {id}"),
            Request::CreateTopic { name, .. } => write!(f, "create topic {name}"),
            Request::DeleteTopic(name) => write!(f, "delete topic {name}"),
            Request::SetTopicConfig { topic, key, value } => {
                write!(f, "{key}={} of topic {topic}", shown(key, value))
            }
            Request::RegisterBroker { id, .. } => write!(f, "register broker {id}"),
            Request::Heartbeat { id, .. } => write!(f, "heartbeat of broker {id}"),
        }
    }
}
