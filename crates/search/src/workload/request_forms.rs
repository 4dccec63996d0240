//! Turns generated requests into other forms: with several items, older, or with a flaw.

use std::collections::BTreeSet;

use determinism::Rng;
use quorum_controller::request::{ConfigChange, ConfigOperation};
use scenario::action::{ClientAction, CompoundRequest, MetadataRequest, RegistrationFlaw};
use strum::VariantArray;

use crate::workload::Draw;
use crate::workload::metadata_requests::MetadataRequests;

/// The flaws that are drawn: all but another cluster id and a migration from `ZooKeeper`.
const FLAWS: &[RegistrationFlaw] = RegistrationFlaw::VARIANTS
    .split_at(RegistrationFlaw::OtherClusterId as usize)
    .0;
/// How many candidates are drawn for the further items of a request. Many belong to another API, or have other options.
const CANDIDATES: usize = 12;

impl MetadataRequests<'_> {
    /// Like [`Self::generate`], but the request can also have several items, an older form or a flaw.
    pub fn generate_in_any_form(&mut self, kind: u64) -> ClientAction {
        let (is_older, image) = (self.rng.chance(1, 4), self.image);
        let item = |rng: &mut Rng| {
            let item = MetadataRequests { rng, image }.generate(kind);
            if is_older {
                other_form(rng, item)
            } else {
                item
            }
        };
        let first = item(self.rng);
        let Ok(mut request) = CompoundRequest::new(first.clone()) else {
            return first;
        };
        if self.rng.chance(1, 2) {
            add_items(&mut request, self.rng, |rng| Some(item(rng)));
        }
        if is_older {
            // Most APIs have no version to choose.
            request.set_api_version(self.rng.range(1, 3) as u32).ok();
        }
        request.into()
    }
}

/// Adds up to three of the items that `draw` gives. They may repeat a topic, a resource, a user or a feature, with two exceptions, which
/// Kafka's own clients cannot send:
///
/// * For a repeated partition, Kafka computes both changes from the old state.
/// * If a legacy `AlterConfigs` repeats a resource and fails as a whole, Kafka never responds, because `errors` in
///   `4.4:clients/…/AlterConfigsResponse.java` throws.
pub(crate) fn add_items(
    request: &mut CompoundRequest,
    rng: &mut Rng,
    mut draw: impl FnMut(&mut Rng) -> Option<ClientAction>,
) {
    let count = rng.range(2, 4) as usize;
    let mut keys: BTreeSet<_> = request.items().iter().filter_map(unique_key).collect();
    for _ in 0..CANDIDATES {
        let Some(item) = draw(rng).filter(|_| request.items().len() < count) else {
            return;
        };
        if unique_key(&item).is_none_or(|key| keys.insert(key)) {
            // An item that does not fit is dropped.
            request.push(item).ok();
        }
    }
}

/// What no other item of the request may have: a topic with a partition, or a resource with its type.
fn unique_key(item: &ClientAction) -> Option<(String, i32)> {
    match item {
        ClientAction::Metadata(
            MetadataRequest::Reassign {
                topic, partition, ..
            }
            | MetadataRequest::ElectLeader {
                topic, partition, ..
            }
            | MetadataRequest::AlterPartition {
                topic, partition, ..
            }
            | MetadataRequest::AssignDirectory {
                topic, partition, ..
            },
        ) => Some((topic.clone(), *partition)),
        ClientAction::Metadata(MetadataRequest::ReplaceConfig { resource, .. }) => {
            Some((resource.name.clone(), resource.kind as i32))
        }
        _ => None,
    }
}

/// The less common way to ask for nearly the same; `item` itself if there is none.
fn other_form(rng: &mut Rng, item: ClientAction) -> ClientAction {
    ClientAction::Metadata(match item {
        ClientAction::DeleteTopic(name) => MetadataRequest::DeleteTopicById(name.value),
        ClientAction::Metadata(MetadataRequest::ElectLeader { kind, .. }) => {
            MetadataRequest::ElectAllLeaders(kind)
        }
        ClientAction::Metadata(MetadataRequest::AlterConfig {
            resource,
            changes,
            execution,
        }) => {
            let is_set = |change: &ConfigChange| change.operation == ConfigOperation::Set;
            let sets = changes.into_iter().filter(is_set);
            let configs = sets.filter_map(|change| Some((change.name, change.value?)));
            MetadataRequest::ReplaceConfig {
                resource,
                configs: configs.collect(),
                execution,
            }
        }
        ClientAction::Metadata(MetadataRequest::RegisterBroker { broker, .. }) => {
            MetadataRequest::RegisterFlawedBroker {
                broker,
                flaw: rng.choose(FLAWS),
            }
        }
        other => return other,
    })
}
