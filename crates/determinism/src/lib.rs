//! Simulated time, random numbers and hashes, which make two runs with the same seed identical.
//!
//! A run can be repeated, shrunk and debugged only if nothing outside it influences it. So time is a number that the caller passes
//! in, and every random choice comes from one seed. Each purpose forks its own named stream, so that an additional draw in one
//! place changes no other place. Where Kafka's behaviour depends on the order of a `HashMap`, the model computes the order that
//! Java would have.
//!
//! This crate has no Kafka-specific code. It never reads the system clock or the system
//! random number generator. Every value depends only on the inputs.
//!
//! Reading order: [`Time`] (simulated microseconds), [`Rng`] (xoshiro256++ with named streams), [`Draws`] (random numbers that a test can
//! override and log), [`Digest`] (the hash with which runs are compared), [`java`] (the iteration orders of Java's collections).
//! The output of [`escape_unprintable`] is stored in scenario files, so it must not change. [`unless_stopped`] makes a run
//! cancellable.
//!
//! ```
//! use determinism::{Digest, Rng, Time};
//! let mut rng = Rng::from_seed(7).fork("election");
//! let timeout = Time::from_millis(1000 + rng.below(1000));
//! let mut digest = Digest::new();
//! digest.write_u64(timeout.as_micros());
//! assert_eq!(digest.value(), digest.clone().value());
//! ```

mod digest;
mod draws;
mod escape;
mod fingerprint;
pub mod java;
mod recent;
mod rng;
mod stop;
mod time;

pub use digest::Digest;
pub use draws::{Draw, Draws};
pub use escape::{escape_unprintable, needs_escape, push_escape};
pub use fingerprint::Fingerprint;
pub use recent::RecentResults;
pub use rng::Rng;
pub use stop::{unless_stopped, unwind_if_stopped};
pub use time::Time;
