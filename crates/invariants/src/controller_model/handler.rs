//! Dispatches one request to the part of the reference model that handles it.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::Range;

use determinism::Time;
use protocol::api_error::ErrorCode;
use protocol::controller::{ControllerRequest, Execution};
use raft::message::Errors;
use records::feature::Capability;
use releases::Rules;
use releases::replication::EligibleLeaders;

use super::exchange::{Circumstances, Exchange};
use super::plain_image::PlainImage;
use super::response::{ModelError, Outcome, Response, combine};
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
    pub(super) before: &'a PlainImage,
    pub(super) after: PlainImage,
    pub(super) sessions: &'a mut BTreeMap<i32, Session>,
    /// The controller's actual metadata after the request, and its response. They are read only to learn its nondeterministic choices.
    pub(super) actual: &'a PlainImage,
    pub(super) actual_response: &'a Outcome,
    /// Why the model has adopted a decision of the controller that it should have predicted.
    pub(super) assumption: Option<Skip>,
    /// Whether it has adopted one that it cannot predict.
    pub(super) has_adopted: Cell<bool>,
}

/// The items with each key, in their order.
pub(super) fn group_by<T, K: Ord>(items: &[T], key: fn(&T) -> &K) -> BTreeMap<&K, Vec<&T>> {
    let mut groups: BTreeMap<&K, Vec<&T>> = BTreeMap::new();
    for item in items {
        groups.entry(key(item)).or_default().push(item);
    }
    groups
}

impl<'a> RequestHandler<'a> {
    /// Returns the expected response, and leaves the expected metadata in `after`.
    pub(super) fn run(&mut self) -> Outcome {
        use ControllerRequest as Request;
        let outcome = match self.exchange.request {
            Request::RegisterBroker(registration) => self.register(registration),
            Request::RegisterForeignBroker(registration, origin) => {
                self.register_foreign(registration, *origin)
            }
            Request::UnregisterBroker(id) => self.unregister(id.0),
            Request::BrokerHeartbeat(heartbeat) => self.heartbeat(heartbeat),
            Request::AllocateProducerIds {
                broker,
                broker_epoch,
            } => self.allocate_producer_ids(broker.0, *broker_epoch),
            Request::CreateConfiguredTopics(request) => self.create_topics(&request.topics),
            Request::CreatePartitions(request) => self.create_partitions(&request.topics),
            Request::DeleteTopics(names) => {
                self.for_each_unique(names, |name| name, |this, name| this.delete_topic(name))
            }
            Request::DeleteTopicsById(ids) => {
                self.for_each_unique(ids, |id| id, |this, id| this.delete_topic_by_id(*id))
            }
            Request::AlterConfigs(request) => self.for_each_unique(
                &request.resources,
                |(resource, _)| resource,
                |this, (resource, changes)| this.alter_config(request.form, resource, changes),
            ),
            Request::ElectLeaders(request) => self.elect_leaders(request),
            Request::ElectAllLeaders(kind) => self.elect_all_leaders(*kind),
            Request::Reassign(request) => self.reassign(request),
            Request::AlterPartition(request) => self.alter_partition(request),
            Request::AssignReplicas(request) => self.assign_directory(request),
            Request::CreateAcls(acls) => self.for_each(acls.iter(), Self::create_acl),
            Request::DeleteAcls(filters) => self.for_each(filters.iter(), Self::delete_acls),
            Request::AlterScramCredentials(request) => self.alter_credentials(request),
            Request::AlterClientQuotas(request) => self.alter_quotas(&request.entries),
            _ => Err(ModelError::NotModelled),
        };
        if self.is_dry_run() {
            self.after = self.before.clone();
        }
        outcome
    }

    /// Handles the items in the order of [`Response::Each`]. Meanwhile, `actual_response` is the controller's result for the current item.
    pub(super) fn for_each<T>(
        &mut self,
        items: impl Iterator<Item = T>,
        mut handle: impl FnMut(&mut Self, T) -> Outcome,
    ) -> Outcome {
        let whole = self.actual_response;
        let outcome = combine(items.enumerate().map(|(index, item)| {
            if let Ok(Response::Each(results)) = whole {
                self.actual_response = results.get(index).unwrap_or(whole);
            }
            handle(self, item)
        }));
        self.actual_response = whole;
        outcome
    }

    /// Like [`Self::for_each`], by key. A key that occurs twice gets one refusal (`4.4:core/…/server/ControllerApis.scala`).
    pub(super) fn for_each_unique<T, K: Ord>(
        &mut self,
        items: &[T],
        key: fn(&T) -> &K,
        mut handle: impl FnMut(&mut Self, &T) -> Outcome,
    ) -> Outcome {
        self.for_each(
            group_by(items, key).into_values(),
            |this, group| match group[..] {
                [item] => handle(this, item),
                _ => Err(ErrorCode::InvalidRequest.into()),
            },
        )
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
    pub(super) fn image(&self) -> &'a image::MetadataImage {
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

    /// Returns `is_chosen`, which says that the controller has made a choice that the model can neither demand nor rule out.
    pub(super) fn adopt(&self, is_chosen: bool) -> bool {
        self.has_adopted.set(self.has_adopted.get() || is_chosen);
        is_chosen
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
