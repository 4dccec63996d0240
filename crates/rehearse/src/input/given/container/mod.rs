//! Derives the configuration of a containerized node from Compose files and environment files.
//!
//! Reading order: `variables` (an environment), `interpolation` (`${NAME:-default}`), `env_file` and `compose` (the
//! files that describe a `service` with its `mounts`), `image` (the known images), `properties` and `bitnami` (how they
//! generate a `server.properties`).

pub(super) mod bitnami;
pub(super) mod compose;
pub(super) mod env_file;
pub(super) mod image;
mod interpolation;
pub(super) mod mounts;
pub(super) mod properties;
pub(super) mod service;
pub(super) mod variables;
