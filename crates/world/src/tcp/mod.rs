//! The connections between servers: Kafka's network client on top of Linux's TCP.
//!
//! A request waits in its `client` until that has an open connection with nothing in flight. Opening one takes TCP's handshake and an
//! exchange of `ApiVersions`, and so needs both directions. `socket` carries each of these steps, and sends it again if the network
//! loses it. When a request times out, the client closes the connection. The kernel goes on sending, so the request can still arrive.
//!
//! The admin client is no part of this: no fault of the network affects it.

mod client;
mod socket;
