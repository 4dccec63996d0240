//! Each symptom of the promises about metadata, with a control that differs in one step.

mod brokers;
mod causes;
mod cluster;
mod exemptions;
mod operations;
mod partitions;
mod records;
mod voters;
