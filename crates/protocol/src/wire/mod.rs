//! Encoding and decoding of messages, in the version that two Kafka releases negotiate.
//!
//! [`crate::message`] describes each message once, field by field. The description defines the bytes in every
//! version, the names in Kafka's JSON, and the values that a version cannot represent. Before memory is allocated,
//! every length is compared with the number of remaining bytes. Syntax errors report the position and the field. Unknown
//! tagged fields are returned separately from the message. Two kinds of input are errors here but accepted by Kafka:
//! text that is not UTF-8, and a tagged field whose stated size differs from its content.
//!
//! If a version does not have a field, its value is lost, as in Kafka. The receiver then reads the default (no
//! directory id, no endpoint, −1). In two cases the encoder returns [`EncodeError::Unsupported`] instead, because
//! Kafka's schemas do not allow the field to be ignored: a pre-vote before version 2 of Vote, and `ackWhenCommitted = false`
//! before version 1 of `AddRaftVoter`. Raft does not use throttle times, fetch sessions, racks, aborted transactions,
//! the error texts of `DescribeQuorum`, and the list of APIs in `ApiVersions`. They are written with their defaults,
//! and ignored when read.
//!
//! Overview: [`Api`], [`Kind`], [`Message`]; [`version_for`]; [`encode`], [`decode`] and their `_with_unknown_tags`
//! variants; [`frame`] (headers and sizes); [`visit`] and [`visit_message`] (named fields); [`apply_server_rewrites`] (how a server changes
//! a response before sending it). The private module `codec` maps each request and response to its wire struct.
//!
//! ```
//! use protocol::message::{Request, VoteRequest};
//! use protocol::wire;
//! use protocol::wire::{Api, Message};
//! use protocol::message::ApiKey;
//! use records::Uuid;
//! use releases::Release;
//!
//! let (old, new) = ("3.9.2".parse::<Release>()?.rules(), "4.4.0".parse::<Release>()?.rules());
//! let api = Api::from(ApiKey::Vote);
//! let version = wire::version_for(api, &new.raft, &old.raft).ok_or("no common version")?;
//! assert_eq!(version, 1);
//!
//! let vote = VoteRequest {
//!     cluster_id: Some("a3JhZnRzaW0tdGVzdHMtMQ".into()),
//!     voter_id: 2,
//!     replica_epoch: 5,
//!     replica_id: 1,
//!     replica_directory_id: Uuid::ZERO,
//!     voter_directory_id: Uuid::ZERO,
//!     last_offset_epoch: 4,
//!     last_offset: 17,
//!     pre_vote: false,
//! };
//! let message = Message::Request(Request::Vote(vote));
//! let bytes = wire::encode(&message, version)?;
//! assert_eq!(wire::decode(api.request(), version, &bytes)?, message);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod api;
mod codec;
pub mod controller_rpc;
mod error;
pub mod frame;
mod message;
mod server_rewrites;
mod unknown;
mod version;

pub use api::{Api, Kind, Side};
pub use codec::{
    decode, decode_with_unknown_tags, encode, encode_with_unknown_tags, schema, visit,
    visit_message,
};
pub use error::{DecodeError, EncodeError};
pub use message::Message;
pub use server_rewrites::apply_server_rewrites;
pub use unknown::UnknownTaggedFields;
pub use version::{version_between, version_for};

pub use crate::message::{
    ControllerRegistrationRequest, ControllerRegistrationResponse, RegisteredFeature,
    RegisteredListener,
};
