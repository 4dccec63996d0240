//! The names of earlier kraftsim releases. They keep working, and nothing else in this crate uses them.

pub use crate::has_simulator as is_alive;
