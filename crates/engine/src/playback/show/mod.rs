//! The output of the commands that print the state.

mod diff;
mod files;
mod image;
mod log;

pub(super) use diff::diff;
pub(super) use files::files;
pub(super) use image::{abridged_image, image, registrations};
pub(super) use log::log;
