//! The assumptions that a run makes about its input.

use std::fmt;

use engine::describe::nodes;
use itertools::Itertools as _;
use records::NodeId;
use releases::Release;

/// A condition that the simulation relies on and that the input files do not prove. Until the operator confirms it, the verdict is at
/// best a warning, and there is none if the assumption [decides the answer](Self::decides_answer).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Assumption {
    /// Each of these addresses reaches its voter, although the voter listens on a different address.
    #[non_exhaustive]
    VoterAddresses {
        addresses: Vec<(NodeId, String)>,
        /// Whether no leader can be elected without these voters.
        decides_leader: bool,
    },
    /// The other nodes can resolve the host names that these controllers advertise (KAFKA-20380).
    #[non_exhaustive]
    MachineNames {
        nodes: Vec<NodeId>,
        release: Release,
    },
    /// The other nodes can resolve the names of these controllers' machines, which a step puts into the voter set.
    #[non_exhaustive]
    VoterNames {
        nodes: Vec<NodeId>,
        /// Whether no leader can be elected without these voters.
        decides_leader: bool,
    },
    /// The parts of the deployment that are not simulated, such as a custom command, do not keep a node from working.
    #[non_exhaustive]
    Deployment {
        /// A description of those parts.
        what: String,
        /// Whether no leader can be elected without the affected controllers.
        decides_leader: bool,
    },
    /// Each of these advertised addresses reaches the inter-broker listener of its broker.
    #[non_exhaustive]
    BrokerAddresses { addresses: Vec<(NodeId, String)> },
    /// The unusually low values of these configuration keys, which the simulation ignores, still let the nodes start.
    #[non_exhaustive]
    LowLimits { keys: Vec<&'static str> },
    /// The principals of the controllers, which only their certificates or JAAS files show, are in `super.users`.
    Principals,
    /// Like `Principals`, in a cluster that has never shown that it can elect a leader.
    PrincipalsOfNewCluster,
    /// These bootstrap servers reach the controllers, although no listener has their address.
    #[non_exhaustive]
    Aliases { addresses: Vec<String> },
    /// These nodes were stopped when they were copied. Nothing is wrong if they were running.
    #[non_exhaustive]
    Stopped { nodes: Vec<NodeId> },
    /// These nodes were running when they were copied, as those of the archives were. Something is wrong if they were stopped.
    #[non_exhaustive]
    Running { nodes: Vec<NodeId> },
}

impl Assumption {
    /// The name with which the user states that plain copies were taken from stopped nodes.
    pub const STOPPED: &str = "stopped";
    pub(crate) const VOTER_ADDRESSES: &str = "voter-addresses";
    pub(crate) const OBSERVERS: &str = "observers";
    pub(crate) const HOST_NAMES: &str = "host-names";
    /// The names that `--assume` accepts. `host-names` and `observers` have no variant: they suppress a finding instead.
    pub const NAMES: &[&str] = &[
        Self::VOTER_ADDRESSES,
        "machine-names",
        "deployment",
        "broker-addresses",
        "low-limits",
        "principals",
        Self::STOPPED,
        Self::HOST_NAMES,
        Self::OBSERVERS,
    ];

    /// The name in `--json`.
    pub fn name(&self) -> &'static str {
        Self::NAMES[match self {
            Self::VoterAddresses { .. } | Self::Aliases { .. } => 0,
            Self::MachineNames { .. } | Self::VoterNames { .. } => 1,
            Self::Deployment { .. } => 2,
            Self::BrokerAddresses { .. } => 3,
            Self::LowLimits { .. } => 4,
            Self::Principals | Self::PrincipalsOfNewCluster => 5,
            Self::Stopped { .. } => 6,
            Self::Running { .. } => return "running",
        }]
    }

    /// The option that confirms it.
    pub fn option(&self) -> String {
        match self {
            Self::Running { .. } => "--live-copies".to_owned(),
            _ => format!("--assume {}", self.name()),
        }
    }

    /// Whether the verdict would be another if the assumption is wrong.
    pub fn decides_answer(&self) -> bool {
        self.is_needed_for_quorum()
            || matches!(
                self,
                Self::Aliases { .. } | Self::Stopped { .. } | Self::Running { .. }
            )
    }

    /// Whether no leader can be elected if the assumption is wrong.
    pub fn is_needed_for_quorum(&self) -> bool {
        match self {
            Self::VoterAddresses { decides_leader, .. }
            | Self::VoterNames { decides_leader, .. }
            | Self::Deployment { decides_leader, .. } => *decides_leader,
            Self::LowLimits { .. } | Self::PrincipalsOfNewCluster => true,
            // A cluster with a log has elected leaders with its principals.
            Self::Principals
            | Self::MachineNames { .. }
            | Self::BrokerAddresses { .. }
            | Self::Aliases { .. }
            | Self::Stopped { .. }
            | Self::Running { .. } => false,
        }
    }

    pub(crate) fn is_implied_by(&self, other: &Assumption) -> bool {
        match (self, other) {
            (
                Self::VoterAddresses { addresses, .. },
                Self::VoterAddresses {
                    addresses: known, ..
                },
            ) => addresses.iter().all(|address| known.contains(address)),
            _ => std::mem::discriminant(self) == std::mem::discriminant(other),
        }
    }
}

impl fmt::Display for Assumption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |role: &str, addresses: &[(NodeId, String)]| {
            let entry = |(id, address): &(NodeId, String)| format!("{role} {id} at {address}");
            addresses.iter().map(entry).join(", ")
        };
        match self {
            Self::VoterAddresses { addresses, .. } => {
                let otherwise = if self.is_needed_for_quorum() {
                    " (there is no leader otherwise)"
                } else {
                    ""
                };
                write!(
                    f,
                    "the nodes reach {}, although the listeners have other addresses{otherwise}",
                    list("voter", addresses)
                )
            }
            Self::MachineNames {
                nodes: ids,
                release,
            } => write!(
                f,
                "all nodes can resolve the machine names of {}, which {release} advertises instead of the voter addresses (KAFKA-20380)",
                nodes(ids)
            ),
            Self::VoterNames { nodes: ids, .. } => write!(
                f,
                "all nodes can resolve the machine names of {}, which the voter set gets without controller.quorum.voters (a host in advertised.listeners avoids that)",
                nodes(ids)
            ),
            Self::Deployment { what, .. } => {
                write!(f, "these unchecked parts do no harm ({what})")
            }
            Self::LowLimits { keys } => write!(
                f,
                "the unusually low {} still lets the nodes start",
                keys.join(", ")
            ),
            Self::Principals => f.write_str(
                "the principals of the controllers are in super.users (there is no leader after a full restart otherwise)",
            ),
            Self::PrincipalsOfNewCluster => f.write_str(
                "the principals of the controllers are in super.users (there is no leader otherwise)",
            ),
            Self::Aliases { addresses } => write!(
                f,
                "the nodes reach a controller at {} of controller.quorum.bootstrap.servers, although no given listener has that address",
                addresses.join(", ")
            ),
            Self::Stopped { nodes: ids } => {
                write!(f, "Kafka was not running on {} during the copy", nodes(ids))
            }
            Self::Running { nodes: ids } => {
                write!(f, "Kafka was running on {} during the copy", nodes(ids))
            }
            Self::BrokerAddresses { addresses } => {
                write!(
                    f,
                    "the brokers reach {}, although no given file shows that these addresses lead there",
                    list("broker", addresses)
                )
            }
        }
    }
}
