//! Compatibility with earlier kraftsim releases: old names, old wording, and which violations each of them saw.

pub(crate) mod frozen_view;
mod two_lists;
pub(crate) mod wording;
