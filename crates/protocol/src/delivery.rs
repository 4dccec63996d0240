//! How a simulated network delivers messages. The network and the scenario language share these types.

use determinism::Time;

/// Whether messages are encoded and decoded on their way.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Wire {
    /// Messages arrive as the original values. This is faster.
    #[default]
    Off,
    /// Messages are encoded and decoded in the version that both sides agree on. Fields that this version does not
    /// have are lost.
    On,
}

/// What happens to single messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageFate {
    /// `drop …`: the message is lost.
    Dropped,
    /// `delay …`: the message arrives so much later, and so do the messages behind it: a connection keeps their order.
    Delayed(Time),
    /// `strand …`: the connection of the message breaks. A request arrives so much later, and newer ones can overtake it; a
    /// response never arrives. The sender of the request learns that the connection is lost.
    Stranded(Time),
}
