//! The simulation crates under one name. This crate has no code of its own.
//!
//! Reading order: [`world`] (machines, network, disks, and the order of events), [`invariants`], [`scenario`] (the language
//! and its execution), [`run`] and [`observer`] (the engine), [`explore`] and [`search`] (random runs, shrinking),
//! [`rehearse`] and [`upgrade`], [`drive`] (step-by-step comparison with Kafka's classes).
//!
//! ```
//! use disk::Disk as _;
//! use simulator::SimDisk;
//! let mut disk = SimDisk::new();
//! disk.create_dir_all("/data")?;
//! disk.create("/data/quorum-state")?;
//! disk.power_loss();
//! assert_eq!(disk.size("/data/quorum-state")?, None, "the name was never synced");
//! # Ok::<(), disk::DiskError>(())
//! ```

pub use ::rehearse::upgrade;
pub use ::search::explore;
pub use engine::{describe, observer};
pub use world::{
    ADMINISTRATOR, AdministratorAnswer, Detail, Direction, DiskFault, DiskState, Down, Fate,
    FaultEffect, FileSight, LinkState, Machine, MessageFate, MessageRule, NamePattern, Network,
    Question, Resolved, Sight, SimDisk, Wire, World,
};
pub use {drive, invariants, rehearse, search, world};

/// The scenario language, and its execution.
pub mod scenario {
    pub use ::scenario::*;
    pub use engine::playback as run;
}

/// Actions, conditions, and the loop that advances time.
pub mod run {
    pub use ::scenario::{
        Action, Condition, Place, Problem, Span, Spanned, action, condition, duration,
        feature_level, moment, nearest, nearest_key,
    };
    pub use engine::run::*;
}
