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
pub use nodes::{NodeName, NodeSelector, Nodes};
pub use process::{DiskPoint, PausedThread, PowerLoss, ProcessAction};
pub use protocol::delivery::MessageFault;
pub use zone::ZoneName;

use crate::Spanned;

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
    /// `let victim = follower`: gives a name to the node that has this role now.
    #[strum(to_string = "let {0} = {1}")]
    Let(Spanned<NodeName>, Spanned<NodeSelector>),
}

impl Action {
    /// Whether it ends a fault of a running process, of the network or of a machine.
    pub fn ends_fault(&self) -> bool {
        use NetworkAction::{Heal, HealLink, HealOneWay, Resolve};
        match self {
            Action::Network(Resolve { name, to, .. }) => to.as_ref() == Some(name),
            Action::Network(Heal | HealLink(..) | HealOneWay(_))
            | Action::Process(ProcessAction::Resume(_) | ProcessAction::Disarm(_))
            | Action::Machine(
                MachineAction::Clock(_, ClockChange::Steady)
                | MachineAction::Disk(_, ::disk::DiskState::Healthy),
            ) => true,
            _ => false,
        }
    }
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
