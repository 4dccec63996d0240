//! The actions that change the simulated cluster (the "world"). Both scenario files and generated runs use them.
//!
//! An [`Action`] happens at one moment of simulated time. It identifies nodes by their id, or by their role at
//! this moment. [`Declaration`]s describe the world. The [scenario](crate) language defines how both are
//! written as text.

mod client;
mod compound;
mod declaration;
mod disk;
mod machine;
mod network;
mod nodes;
mod process;
mod zone;

pub use client::CompoundRequest;
pub use client::{ClientAction, RELEASE_VERSION, UpgradeType};
pub use client::{Incarnation, MetadataRequest, RegistrationFlaw, RequestFlaw, WrongEpoch};
pub use compound::CompoundError;
pub use declaration::{Declaration, EnvironmentKind, QuorumKind};
pub use disk::FileRef;
pub use disk::{DiskAction, Format, FormatVoters, ReformatPolicy, TruncateTo, VoterListFlaw};
pub use machine::{ClockChange, MachineAction};
pub use network::{LinkEnds, MessageKind, MessageRange, NetworkAction};
pub use nodes::{NodeSelector, Nodes};
pub use process::{DiskPoint, PausedThread, PowerLoss, ProcessAction};
pub use protocol::delivery::MessageFault;
pub use zone::ZoneName;

/// An action that changes the world at one moment.
#[derive(Clone, Debug, PartialEq, Eq, strum::Display)]
pub enum Action {
    /// A change to the disks of stopped nodes.
    #[strum(transparent)]
    Disk(DiskAction),
    #[strum(transparent)]
    Process(ProcessAction),
    #[strum(transparent)]
    Network(NetworkAction),
    /// A change to a machine's clock or disk while its process keeps running.
    #[strum(transparent)]
    Machine(MachineAction),
    /// A request from an admin client or a simulated broker.
    #[strum(transparent)]
    Client(ClientAction),
}

macro_rules! impl_from {
    ($($source:ty => $variant:ident,)*) => {$(
        impl From<$source> for Action {
            fn from(action: $source) -> Self {
                Action::$variant(action)
            }
        }
    )*};
}

impl_from! {
    DiskAction => Disk,
    ProcessAction => Process,
    NetworkAction => Network,
    MachineAction => Machine,
    ClientAction => Client,
}

impl From<MetadataRequest> for Action {
    fn from(request: MetadataRequest) -> Self {
        Action::Client(ClientAction::Metadata(request))
    }
}
