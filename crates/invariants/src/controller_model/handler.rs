//! Dispatches one request to the part of the reference model that handles it.

use std::collections::BTreeMap;
use std::ops::Range;

use determinism::Time;
use protocol::controller::{ControllerRequest, Execution};
use raft::message::Errors;
use records::feature::Capability;
use releases::Rules;
use releases::replication::EligibleLeaders;

use super::exchange::{Circumstances, Exchange};
use super::metadata::Metadata;
use super::response::{ModelError, Outcome, single_item};
use crate::Skip;

/// A broker's session. The model observes the controller only before and after a request, so times and write offsets are ranges.
#[derive(Clone, Debug, Default)]
pub(super) struct Session {
    pub(super) last_contact: Option<Range<Time>>,
    /// The offset that the broker reported in its last heartbeat; `None` after a change of its registration.
    pub(super) metadata_offset: Option<i64>,
    /// An offset range that contains the last record of the write that began the controlled shutdown.
    pub(super) shutdown: Option<Range<i64>>,
    /// An offset above that of the registration's record, which need not be the broker epoch; `None` until the next request shows one.
    pub(super) registered_before: Option<i64>,
    /// Whether an unchecked request may have changed the first three fields.
    pub(super) is_unknown: bool,
}

/// The handling of one request. As in Kafka, every decision is based on the metadata before the request.
pub(super) struct RequestHandler<'a> {
    pub(super) exchange: Exchange<'a>,
    pub(super) circumstances: Circumstances<'a>,
    pub(super) before: &'a Metadata,
    pub(super) after: Metadata,
    pub(super) sessions: &'a mut BTreeMap<i32, Session>,
    /// The controller's actual metadata after the request, and its response. They are read only to learn its nondeterministic choices.
    pub(super) actual: &'a Metadata,
    pub(super) actual_response: &'a Outcome,
    /// Why the model has adopted a decision of the controller that it should have predicted.
    pub(super) assumption: Option<Skip>,
}

impl<'a> RequestHandler<'a> {
    /// Returns the expected response, and leaves the expected metadata in `after`.
    pub(super) fn run(&mut self) -> Outcome {
        use ControllerRequest as Request;
        let outcome = match self.exchange.request {
            Request::RegisterBroker(registration) => self.register(registration),
            Request::UnregisterBroker(id) => self.unregister(id.0),
            Request::BrokerHeartbeat(heartbeat) => self.heartbeat(heartbeat),
            Request::AllocateProducerIds {
                broker,
                broker_epoch,
            } => self.allocate_producer_ids(broker.0, *broker_epoch),
            Request::CreateConfiguredTopics(request) => {
                self.create_topic(single_item(&request.topics)?)
            }
            Request::CreatePartitions(request) => {
                self.create_partitions(single_item(&request.topics)?)
            }
            Request::DeleteTopics(names) => self.delete_topic(single_item(names)?),
            Request::AlterConfigs(request) => self.alter_config(request),
            Request::ElectLeaders(request) => self.elect_leader(request),
            Request::Reassign(request) => self.reassign(request),
            Request::AlterPartition(request) => self.alter_partition(request),
            Request::AssignReplicas(request) => self.assign_directory(request),
            Request::CreateAcls(acls) => self.create_acl(single_item(acls)?),
            Request::DeleteAcls(filters) => self.delete_acls(single_item(filters)?),
            Request::AlterScramCredentials(request) => self.alter_credential(request),
            Request::AlterClientQuotas(request) => self.alter_quota(single_item(&request.entries)?),
            _ => Err(ModelError::NotModelled),
        };
        if self.is_dry_run() {
            self.after = self.before.clone();
        }
        outcome
    }

    pub(super) fn is_dry_run(&self) -> bool {
        Execution::ValidateOnly
            == match self.exchange.request {
                ControllerRequest::CreateConfiguredTopics(request) => request.execution,
                ControllerRequest::CreatePartitions(request) => request.execution,
                ControllerRequest::AlterConfigs(request) => request.execution,
                ControllerRequest::AlterClientQuotas(request) => request.execution,
                _ => Execution::Apply,
            }
    }

    /// The controller's image before the request.
    pub(super) fn image(&self) -> &image::MetadataImage {
        &self.exchange.states[0].image
    }

    pub(super) fn rules(&self) -> &'a Rules {
        self.circumstances.rules
    }

    /// Adopts the controller's decision whether to refuse with `code`, so that the rest of the request can still be checked.
    pub(super) fn assume(&mut self, code: impl Into<Errors>, reason: Skip) -> Outcome<()> {
        self.assumption = Some(reason);
        let refusal = ModelError::Refused(code.into());
        if *self.actual_response == Err(refusal) {
            Err(refusal)
        } else {
            Ok(())
        }
    }

    pub(super) fn supports(&self, capability: Capability) -> bool {
        let table = self.exchange.config.release.features();
        self.image()
            .features()
            .metadata_version()
            .is_some_and(|version| table.supports(version, capability))
    }

    pub(super) fn has_elr(&self) -> bool {
        self.rules().replication.eligible_leaders == EligibleLeaders::ByFeature
            && self
                .image()
                .features()
                .level("eligible.leader.replicas.version")
                > 0
    }
}
