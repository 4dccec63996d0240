//! The part of a broker that concerns the quorum: its lifecycle, its log directories, and the ISRs of its partitions.
//!
//! Produced records and their replication are not modelled. Source: `4.4:core/…/server/BrokerServer.scala`.

#[expect(
    clippy::module_inception,
    reason = "the file is named after its main type"
)]
mod broker;
mod fault;
mod lifecycle;
mod log_dirs;
mod metadata_checks;
mod replicas;

pub use broker::Broker;
pub use fault::BrokerFault;
pub use lifecycle::BrokerState;
pub use replicas::IsrExpansions;
