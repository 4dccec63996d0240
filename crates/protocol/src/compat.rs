//! Aliases for names that earlier kraftsim releases exported.

pub use crate::controller::{
    IsrChange as InSync, PartitionState as PartitionStanding, RequestedBrokerState as BrokerWish,
};
pub use crate::payload::FinalizedFeatures as ToldFeatures;
