//! The inputs and outputs of a server. The *driver* is the caller, which performs the actual I/O.

use bytes::Bytes;
use determinism::{Digest, Time};
use node::{Connection, Node, Payload, Sender, Termination, Thread, Versions};
use protocol::Address;
use protocol::wire::{DecodeError, EncodeError};
use records::NodeId;

/// An event for the server to handle. Frames come without their size prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Input {
    /// One of the node's simulated Kafka threads handles one event.
    Run(Thread),
    /// Fails the outgoing requests whose deadline has passed.
    Timeout,
    /// A request, with a unique id from the driver. Like Kafka, the driver reads no further request of that connection until it has
    /// the [`Output::Respond`].
    Request(u64, Bytes),
    /// A response, with the id of the outgoing connection ([`Output::Connect`]) on which it arrived.
    Response(u64, Bytes),
    /// An outgoing connection was refused or lost.
    Disconnected(u64),
    /// Begins a clean shutdown.
    Stop,
}

impl Input {
    /// Splits the input into its name, its request or connection id, and its frame, for recording.
    pub fn parts(&self) -> (&'static str, u64, &[u8]) {
        match self {
            Input::Run(thread) => (thread.name(), 0, &[]),
            Input::Timeout => ("timeout", 0, &[]),
            Input::Request(id, frame) => ("request", *id, frame),
            Input::Response(connection, frame) => ("response", *connection, frame),
            Input::Disconnected(connection) => ("disconnected", *connection, &[]),
            Input::Stop => ("stop", 0, &[]),
        }
    }

    /// The inverse of [`Self::parts`]; `None` for an unknown name.
    pub fn from_parts(name: &str, id: u64, frame: Bytes) -> Option<Self> {
        let others = [
            Input::Timeout,
            Input::Request(id, frame.clone()),
            Input::Response(id, frame),
            Input::Disconnected(id),
            Input::Stop,
        ];
        let mut all = Thread::ALL.map(Input::Run).into_iter().chain(others);
        all.find(|input| input.parts().0 == name)
    }
}

/// An I/O action for the driver. Frames include their size prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Output {
    /// Send the response to the request with this id, or close its connection on `Err`.
    Respond(u64, Result<Bytes, Rejection>),
    /// Open a connection, which has this id from now on.
    Connect(u64, Address),
    /// Send a request on the connection with this id, as soon as it is open.
    Send(u64, Bytes),
    Disconnect(u64),
}

impl Output {
    pub(crate) fn digest(&self, digest: &mut Digest) {
        let (kind, id, bytes): (u64, _, &[u8]) = match self {
            Output::Respond(id, response) => (0, id, response.as_deref().unwrap_or_default()),
            Output::Connect(id, to) => {
                (4 << u16::BITS | u64::from(to.port), id, to.host.as_bytes())
            }
            Output::Send(id, frame) => (1, id, frame),
            Output::Disconnect(id) => (2, id, &[]),
        };
        digest.write_u64(kind);
        digest.write_u64(*id);
        digest.write_bytes(bytes);
    }
}

/// Why the server closes a connection instead of responding to a request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Rejection {
    #[error("malformed request: {0}")]
    Malformed(#[from] DecodeError),
    #[error("version {version} of API {api_key} is not served")]
    NotServed { api_key: i16, version: i16 },
    #[error("the response does not fit the version of its request: {0}")]
    Response(String),
}

impl From<EncodeError> for Rejection {
    fn from(error: EncodeError) -> Self {
        Rejection::Response(error.to_string())
    }
}

impl From<records::EncodeError> for Rejection {
    fn from(error: records::EncodeError) -> Self {
        Rejection::Response(error.to_string())
    }
}

/// A message that the node has received or sent, for traces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Traffic {
    pub is_received: bool,
    /// `None` if the message does not identify the peer.
    pub peer: Option<NodeId>,
    /// The message type as named in scenario files, such as `fetch-request`.
    pub kind: &'static str,
}

/// The result of one [`Input`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Step {
    pub outputs: Vec<Output>,
    pub traffic: Vec<Traffic>,
    /// A hash of the outputs, the new state of the node, and the last batch of its log.
    pub hash: u64,
    /// The termination status, if the node has stopped or failed. The driver then applies the outputs, and exits.
    pub ended: Option<Termination>,
}

impl Step {
    /// Delivers to the node a message from `peer`. `id` identifies the incoming request, or the outgoing connection of a response.
    pub(crate) fn deliver(
        &mut self,
        node: &mut Node,
        now: Time,
        (peer, id): (Option<NodeId>, u64),
        version: i16,
        message: Payload,
    ) {
        self.traffic.push(Traffic {
            is_received: true,
            peer,
            kind: message.kind(),
        });
        let sender = Sender {
            node: peer.unwrap_or(NodeId(-1)),
            versions: Versions::Exactly(version),
            connection: Connection(id),
        };
        node.deliver(now, sender, message);
    }

    pub(crate) fn record_sent(&mut self, peer: Option<NodeId>, kind: &'static str) {
        self.traffic.push(Traffic {
            is_received: false,
            peer,
            kind,
        });
    }
}
