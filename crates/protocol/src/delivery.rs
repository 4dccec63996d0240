//! How a simulated network delivers messages. The network and the scenario language share these types.

use determinism::Time;

/// Whether messages are encoded and decoded in transit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Wire {
    /// Messages are passed as in-memory values, without serialization. This is faster.
    #[default]
    Off,
    /// Messages are encoded and decoded in the negotiated API version. Fields that this version does not have are lost.
    On,
}

/// A fault that a scenario injects into individual messages. Each variant's description starts with its scenario command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageFault {
    /// `drop …`: the message is lost.
    Dropped,
    /// `delay …`: delays the message by this duration, and with it all later messages of its connection.
    Delayed(Time),
    /// `strand …`: the connection breaks while the message is in flight, and the requester is notified of the disconnect. A request
    /// still arrives after this delay, possibly after newer ones; a response is lost.
    Stranded(Time),
}
