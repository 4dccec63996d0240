//! Merges the items of a [`CompoundRequest`] into one request.

use quorum_controller::ControllerRequest;
use quorum_controller::request::{AlterPartition, TopicAddressing};
use records::NodeId;
use scenario::Problem;
use scenario::action::{ClientAction, CompoundRequest, MetadataRequest};
use world::AdminRequest;

use crate::run::Run;

impl Run {
    pub(super) fn compound_request(
        &mut self,
        leader: NodeId,
        compound: &CompoundRequest,
    ) -> Result<Option<AdminRequest>, Problem> {
        let mut requests = Vec::new();
        for item in compound.items() {
            let Some(mut request) = self.admin_request(leader, item)? else {
                return Ok(None);
            };
            if let AdminRequest::Controller(ControllerRequest::AlterPartition(alter)) = &mut request
                && let Some(version) = compound.api_version()
            {
                reduce_to_version(alter, item, version);
            }
            requests.push(request);
        }
        Ok(requests.into_iter().reduce(merge))
    }
}

/// Version 3 added the broker epochs to the ISR, and version 2 replaced topic names with ids
/// (`3.9:clients/src/main/resources/common/message/AlterPartitionRequest.json`).
fn reduce_to_version(request: &mut AlterPartition, item: &ClientAction, version: u32) {
    for topic in &mut request.topics {
        let changes = topic.partitions.iter_mut();
        for (_, epoch) in changes.flat_map(|change| &mut change.isr) {
            *epoch = -1;
        }
        if let (ClientAction::Metadata(MetadataRequest::AlterPartition { topic: name, .. }), 1) =
            (item, version)
        {
            topic.name.clone_from(name);
            request.form = TopicAddressing::ByName;
        }
    }
}

fn merge(mut request: AdminRequest, item: AdminRequest) -> AdminRequest {
    match (&mut request, item) {
        (AdminRequest::UpdateFeatures(all), AdminRequest::UpdateFeatures(next)) => {
            all.updates.extend(next.updates);
        }
        (AdminRequest::Controller(all), AdminRequest::Controller(next)) => add_item(all, next),
        _ => unreachable!("the items of a compound request belong to one API"),
    }
    request
}

fn add_item(request: &mut ControllerRequest, item: ControllerRequest) {
    use ControllerRequest as Request;
    match (request, item) {
        (Request::CreateConfiguredTopics(all), Request::CreateConfiguredTopics(next)) => {
            all.topics.extend(next.topics);
        }
        (Request::CreatePartitions(all), Request::CreatePartitions(next)) => {
            all.topics.extend(next.topics);
        }
        (Request::DeleteTopics(all), Request::DeleteTopics(next)) => all.extend(next),
        (Request::DeleteTopicsById(all), Request::DeleteTopicsById(next)) => all.extend(next),
        (Request::AlterConfigs(all), Request::AlterConfigs(next)) => {
            all.resources.extend(next.resources);
        }
        (Request::CreateAcls(all), Request::CreateAcls(next)) => all.extend(next),
        (Request::DeleteAcls(all), Request::DeleteAcls(next)) => all.extend(next),
        (Request::AlterScramCredentials(all), Request::AlterScramCredentials(next)) => {
            all.deletions.extend(next.deletions);
            all.upsertions.extend(next.upsertions);
        }
        (Request::AlterClientQuotas(all), Request::AlterClientQuotas(next)) => {
            extend_groups(&mut all.entries, next.entries);
        }
        (Request::Reassign(all), Request::Reassign(next)) => {
            extend_groups(&mut all.topics, next.topics);
        }
        (Request::ElectLeaders(all), Request::ElectLeaders(next)) => {
            extend_groups(&mut all.partitions, next.partitions);
        }
        (Request::AssignReplicas(all), Request::AssignReplicas(next)) => {
            extend_groups(&mut all.directories, next.directories);
        }
        (Request::AlterPartition(all), Request::AlterPartition(next)) => {
            for topic in next.topics {
                match all.topics.last_mut() {
                    Some(last) if (last.id, &last.name) == (topic.id, &topic.name) => {
                        last.partitions.extend(topic.partitions);
                    }
                    _ => all.topics.push(topic),
                }
            }
        }
        _ => unreachable!("the items of a compound request belong to one API"),
    }
}

/// Adjacent items with the same key share an entry. Others do not, so that a request can have duplicate entries.
fn extend_groups<K: PartialEq, T>(groups: &mut Vec<(K, Vec<T>)>, next: Vec<(K, Vec<T>)>) {
    for (key, values) in next {
        match groups.last_mut() {
            Some((last, earlier)) if *last == key => earlier.extend(values),
            _ => groups.push((key, values)),
        }
    }
}
