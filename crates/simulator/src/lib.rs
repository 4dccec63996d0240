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

// Earlier names of enums are re-exports, because a type alias would not allow `use Enum::Variant`.

pub use ::rehearse::upgrade;
pub use ::search::explore;
pub use ::world::{
    ADMINISTRATOR, AdminRequest, AdminResponse, Detail, Direction, DiskFault, DiskState, Down,
    Fate, FaultEffect, FileView, LinkState, Machine, MessageFate, MessageRule, NamePattern,
    Network, Resolved, SimDisk, TraceEvent, Wire, World,
};
pub use engine::describe;
#[doc(hidden)]
pub use world::{AdministratorAnswer, Question, Sight};
pub use {drive, search};

#[deprecated = "use `FileView`"]
pub type FileSight<'a> = FileView<'a>;

/// Machines, network, disks, and the order of events.
pub mod world {
    pub use ::world::*;
    #[doc(hidden)]
    pub use ::world::{
        AdminRequest as Question, AdminResponse as AdministratorAnswer, TraceEvent as Sight,
    };

    #[deprecated = "use `PendingMessage`"]
    pub type Letter = PendingMessage;
}

/// The safety and liveness properties.
pub mod invariants {
    #[doc(hidden)]
    pub use ::invariants::LIVENESS_PROPERTIES as JUDGED;
    pub use ::invariants::*;

    #[deprecated = "use `LivenessProperty`"]
    pub type Judged = LivenessProperty;

    /// What the invariants see of a run.
    pub mod observation {
        #[doc(hidden)]
        pub use ::invariants::observation::AdminChange as Wish;
        pub use ::invariants::observation::*;

        #[deprecated = "use `ElectionState`"]
        pub type Beliefs = ElectionState;
    }
}

/// The journal of events.
pub mod observer {
    #[doc(hidden)]
    pub use engine::observer::JournalEvent as Happening;
    pub use engine::observer::*;
    #[doc(hidden)]
    pub use node::{Callback as Heard, Listener as Hearer};
}

/// Upgrades and restarts of given directories.
pub mod rehearse {
    #[doc(hidden)]
    pub use ::rehearse::PhaseFault as Trouble;
    pub use ::rehearse::*;

    #[deprecated = "use `Rollback`"]
    pub type WayBack = Rollback;

    /// The causes of an outage, and recovery procedures.
    pub mod diagnose {
        pub use ::rehearse::diagnose::*;

        #[deprecated = "use `RecoveryProcedure`"]
        pub type WayOut = RecoveryProcedure;
    }
}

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
