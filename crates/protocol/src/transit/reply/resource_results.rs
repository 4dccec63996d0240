//! Converts the wire responses for topics, configs, ACLs, quotas and credentials, which have no top-level error code.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Debug;

use records::Uuid;
use records::feature::ReleaseLine;
use releases::Release;
use releases::admin::AdminRules;
use releases::topic_configs::TopicConfig;

use super::status::{Failure, ResponseResult, Status, check_request_wide_error, status};
use super::validation::{DecodeResult, require_default, require_same_keys, unexpected};
use crate::controller::{
    Acl, AclBinding, AclFilter, AlterClientQuotas, AlterConfigs, AlterScramCredentials,
    ConfigResource, ConfigSource, ConfiguredTopic, ControllerResponse, CreatePartitions,
    CreateTopics, CreatedTopic, EffectiveConfig, Outcomes, QuotaEntity, SetConfigs,
    TopicProperties,
};
use crate::message::Errors;
use crate::wire::controller_rpc::{
    AlterClientQuotasResponse, AlterUserScramCredentialsResponse, AlteredResource,
    CreateAclsResponse, CreatePartitionsResponse, CreateTopicsResponse, CreatedConfig,
    CreatedTopicData, DeleteAclsMatchingAcl, DeleteAclsResponse, DeleteTopicsResponse,
};

/// The request-level error for a request that would write too many records.
const TOO_MANY_RECORDS: Option<Errors> = Some(Errors::POLICY_VIOLATION);
/// The first version of `CREATE_TOPICS` whose response has the partition count and the replication factor.
const FIRST_VERSION_WITH_COUNTS: i16 = 5;

/// Converts the items' statuses to results, in response order. Fails if their keys differ from `requested_keys`, or if all items repeat
/// one request-level error: a generic one such as `NOT_CONTROLLER`, or the API-specific `request_wide_code`.
fn to_outcomes<'a, K: Debug + Ord + 'a>(
    requested_keys: impl IntoIterator<Item = &'a K>,
    items: Vec<(K, Status)>,
    request_wide_code: Option<Errors>,
) -> Result<Outcomes<K>, Failure> {
    let requested_keys: Vec<&K> = requested_keys.into_iter().collect();
    require_same_keys(requested_keys, items.iter().map(|(key, _)| key))?;
    check_request_wide_error(items.iter().map(|(_, status)| status), request_wide_code)?;
    let convert = |(key, status): (K, Status)| Ok((key, status.into_item_result()?));
    items.into_iter().map(convert).collect()
}

/// Sorts `results` into the order of `names`. A repeated name may have fewer results than occurrences: Kafka returns only one.
fn order_by_names<'a, T>(
    names: impl IntoIterator<Item = &'a String>,
    results: impl IntoIterator<Item = (String, T)>,
) -> DecodeResult<Vec<(String, T)>> {
    let mut by_name: BTreeMap<String, VecDeque<T>> = BTreeMap::new();
    for (name, result) in results {
        by_name.entry(name).or_default().push_back(result);
    }
    let next_result = |name: &String| Some((name.clone(), by_name.get_mut(name)?.pop_front()?));
    let ordered = names.into_iter().filter_map(next_result).collect();
    match by_name.iter().find(|(_, rest)| !rest.is_empty()) {
        Some((name, _)) => Err(unexpected("results", "one result for each topic", name)),
        None => Ok(ordered),
    }
}

pub(super) fn created_topics(
    request: &CreateTopics,
    data: &CreateTopicsResponse,
    version: i16,
) -> ResponseResult {
    let names = || request.topics.iter().map(|topic| &topic.topic.name);
    let items = data
        .topics
        .iter()
        .map(|topic| (topic.name.clone(), status!(topic)));
    let results = to_outcomes(names(), items.collect(), TOO_MANY_RECORDS)?;
    let mut by_name: BTreeMap<&String, Vec<&ConfiguredTopic>> = BTreeMap::new();
    for topic in &request.topics {
        by_name.entry(&topic.topic.name).or_default().push(topic);
    }
    let mut created = Vec::new();
    for ((name, outcome), topic) in results.into_iter().zip(&data.topics) {
        let outcome = match outcome {
            Ok(()) => Ok(topic_properties(by_name[&name][0], topic, version)?),
            Err(error) => Err(error),
        };
        created.push((name, outcome));
    }
    // Like the simulated controller, list duplicated topic names last.
    let unique = names().filter(|name| by_name[name].len() == 1);
    let duplicates = by_name.iter().filter(|(_, entries)| entries.len() > 1);
    let ordered = order_by_names(unique.chain(duplicates.map(|(name, _)| *name)), created)?;
    let topics = ordered
        .into_iter()
        .map(|(name, outcome)| CreatedTopic { name, outcome });
    Ok(ControllerResponse::TopicsCreated(topics.collect()))
}

fn topic_properties(
    request: &ConfiguredTopic,
    data: &CreatedTopicData,
    version: i16,
) -> DecodeResult<TopicProperties> {
    require_default("topics.topicConfigErrorCode", data.topic_config_error_code)?;
    let (partitions, replica_count) = match request.assignments.first() {
        _ if version >= FIRST_VERSION_WITH_COUNTS => {
            (data.num_partitions, data.replication_factor.into())
        }
        Some((_, replicas)) => (request.assignments.len() as i32, replicas.len() as i32),
        None => (request.topic.partitions, request.topic.replication_factor),
    };
    let to_count = |field, count: i32| {
        usize::try_from(count).map_err(|_| unexpected(field, "a known number", count))
    };
    let configs = data.configs.iter().flatten().map(effective_config);
    let mut configs = configs.collect::<DecodeResult<Vec<_>>>()?;
    configs.sort_by_key(|config| config.name);
    Ok(TopicProperties {
        id: data.topic_id,
        partitions: to_count("topics.numPartitions", partitions)?,
        replication_factor: to_count("topics.replicationFactor", replica_count)?,
        configs,
    })
}

fn effective_config(data: &CreatedConfig) -> DecodeResult<EffectiveConfig> {
    require_default("topics.configs.readOnly", data.read_only)?;
    require_default("topics.configs.isSensitive", data.is_sensitive)?;
    let definition = ReleaseLine::ALL
        .iter()
        .find_map(|line| TopicConfig::named(*line, &data.name))
        .ok_or_else(|| unexpected("topics.configs.name", "a known topic config", &data.name))?;
    let source = match data.config_source {
        1 => ConfigSource::Topic,
        2 => ConfigSource::Node,
        3 => ConfigSource::Cluster,
        4 => ConfigSource::File,
        5 => ConfigSource::Default,
        other => return Err(unexpected("topics.configs.configSource", "1 to 5", other)),
    };
    Ok(EffectiveConfig {
        name: definition.name,
        value: data.value.clone(),
        source,
    })
}

/// Restores the request order, because Kafka shuffles the results (`deleteTopics` in `4.4:core/…/server/ControllerApis.scala`).
pub(super) fn deleted_topics(names: &[String], data: &DeleteTopicsResponse) -> ResponseResult {
    let items = data.responses.iter().map(|topic| match &topic.name {
        Some(name) => Ok((name.clone(), status!(topic))),
        None => Err(unexpected("responses.name", "a name", &topic.name)),
    });
    let results = to_outcomes(names, items.collect::<DecodeResult<_>>()?, None)?;
    Ok(ControllerResponse::TopicsDeleted(order_by_names(
        names, results,
    )?))
}

/// Sorts the results by id, because Kafka shuffles them.
pub(super) fn deleted_topics_by_id(ids: &[Uuid], data: &DeleteTopicsResponse) -> ResponseResult {
    let items = data
        .responses
        .iter()
        .map(|topic| (topic.topic_id, status!(topic)));
    let outcomes = to_outcomes(ids, items.collect(), None)?;
    let mut results = Vec::new();
    for ((id, outcome), topic) in outcomes.into_iter().zip(&data.responses) {
        let name = || {
            topic
                .name
                .clone()
                .ok_or_else(|| unexpected("responses.name", "a name", &topic.name))
        };
        results.push(match outcome {
            Ok(()) => (id, Ok(name()?)),
            Err(error) => (id, Err(error)),
        });
    }
    results.sort_by_key(|(id, _)| *id);
    Ok(ControllerResponse::TopicsDeletedById(results))
}

pub(super) fn created_partitions(
    request: &CreatePartitions,
    data: &CreatePartitionsResponse,
) -> ResponseResult {
    let names = request.topics.iter().map(|topic| &topic.topic);
    let items = data
        .results
        .iter()
        .map(|result| (result.name.clone(), status!(result)));
    to_outcomes(names, items.collect(), TOO_MANY_RECORDS).map(ControllerResponse::PartitionsCreated)
}

fn resource_outcomes(
    request: &[&ConfigResource],
    responses: &[AlteredResource],
    request_wide_code: Option<Errors>,
) -> Result<Outcomes<ConfigResource>, Failure> {
    let items = responses.iter().map(|result| {
        let mut kinds = request.iter().map(|resource| resource.kind);
        let kind = kinds.find(|kind| *kind as i8 == result.resource_type);
        let kind = kind.ok_or_else(|| {
            let expected = "a type from the request";
            unexpected("responses.resourceType", expected, result.resource_type)
        })?;
        let name = result.resource_name.clone();
        Ok((ConfigResource { kind, name }, status!(result)))
    });
    to_outcomes(
        request.iter().copied(),
        items.collect::<DecodeResult<_>>()?,
        request_wide_code,
    )
}

pub(super) fn set_configs_result(
    request: &SetConfigs,
    responses: &[AlteredResource],
) -> ResponseResult {
    let results = resource_outcomes(&[&request.resource], responses, None)?;
    let [(resource, outcome)] = <[_; 1]>::try_from(results)
        .map_err(|entries| unexpected("responses", "one result", entries.len()))?;
    Ok(ControllerResponse::Configs { resource, outcome })
}

pub(super) fn altered_configs(
    request: &AlterConfigs,
    responses: &[AlteredResource],
) -> ResponseResult {
    let resources: Vec<_> = request
        .resources
        .iter()
        .map(|(resource, _)| resource)
        .collect();
    let mut outcomes = resource_outcomes(&resources, responses, TOO_MANY_RECORDS)?;
    // Kafka's order depends on the identity hash of an enum constant (`4.4:clients/…/common/config/ConfigResource.java`), so it has no
    // meaning. Like the simulated controller, list the duplicated resources first, and the others in the order of the request.
    let mut positions = BTreeMap::new();
    for (position, resource) in resources.into_iter().enumerate() {
        positions
            .entry(resource)
            .and_modify(|position| *position = None)
            .or_insert(Some(position));
    }
    outcomes
        .sort_by_cached_key(|(resource, _)| (positions.get(resource).copied(), resource.clone()));
    Ok(ControllerResponse::ConfigsAltered(outcomes))
}

/// Like [`to_outcomes`], for ACL results, which are matched to the request by index.
fn to_indexed_outcomes(
    count: usize,
    items: impl Iterator<Item = Status>,
    request_wide_code: Option<Errors>,
) -> Result<Outcomes<usize>, Failure> {
    let positions: Vec<usize> = (0..count).collect();
    to_outcomes(&positions, items.enumerate().collect(), request_wide_code)
}

pub(super) fn created_acls(request: &[AclBinding], data: &CreateAclsResponse) -> ResponseResult {
    let items = data.results.iter().map(|result| status!(result));
    let results = to_indexed_outcomes(request.len(), items, TOO_MANY_RECORDS)?;
    let results = results.into_iter().map(|(_, outcome)| outcome);
    Ok(ControllerResponse::AclsCreated(results.collect()))
}

pub(super) fn deleted_acls(request: &[AclFilter], data: &DeleteAclsResponse) -> ResponseResult {
    // A valid filter gets `INVALID_REQUEST` only if the whole request matches too many ACLs.
    let limit_error = request.iter().any(is_valid_filter);
    let limit_error = limit_error.then_some(Errors::INVALID_REQUEST);
    let items = data.filter_results.iter().map(|result| status!(result));
    let results = to_indexed_outcomes(request.len(), items, limit_error)?;
    let converted = results.into_iter().map(|(position, outcome)| {
        let matching = &data.filter_results[position].matching_acls;
        Ok(match outcome {
            Ok(()) => Ok(matching
                .iter()
                .map(deleted_acl)
                .collect::<DecodeResult<_>>()?),
            Err(error) => {
                require_default("filterResults.matchingAcls", matching.len())?;
                Err(error)
            }
        })
    });
    Ok(ControllerResponse::AclsDeleted(
        converted.collect::<DecodeResult<_>>()?,
    ))
}

/// Whether the filter's enum codes are valid in every release. See [`Acl`] for the codes.
fn is_valid_filter(filter: &AclFilter) -> bool {
    let supports_operation =
        |release| (1..=AdminRules::of(release).highest_operation).contains(&filter.operation);
    (1..=7).contains(&filter.resource_type)
        && (1..=4).contains(&filter.pattern_type)
        && (1..=3).contains(&filter.permission_type)
        && Release::ALL.into_iter().all(supports_operation)
}

fn deleted_acl(acl: &DeleteAclsMatchingAcl) -> DecodeResult<AclBinding> {
    require_default("filterResults.matchingAcls.errorCode", acl.error_code)?;
    let (principal, host) = (acl.principal.clone(), acl.host.clone());
    Ok(Acl::new(
        (
            acl.resource_type,
            acl.resource_name.clone(),
            acl.pattern_type,
        ),
        (principal, host, acl.operation, acl.permission_type),
    ))
}

pub(super) fn altered_quotas(
    request: &AlterClientQuotas,
    data: &AlterClientQuotasResponse,
) -> ResponseResult {
    let items = data.entries.iter().map(|entry| {
        let names = entry.entity.iter();
        let entity = names.map(|part| (part.entity_type.clone(), part.entity_name.clone()));
        (entity.collect::<QuotaEntity>(), status!(entry))
    });
    let entities = request.entries.iter().map(|(entity, _)| entity);
    to_outcomes(entities, items.collect(), TOO_MANY_RECORDS)
        .map(ControllerResponse::ClientQuotasAltered)
}

pub(super) fn altered_credentials(
    request: &AlterScramCredentials,
    data: &AlterUserScramCredentialsResponse,
) -> ResponseResult {
    let deleted = request.deletions.iter().map(|(user, _)| user);
    let users = deleted.chain(request.upsertions.iter().map(|upsertion| &upsertion.user));
    let items = data
        .results
        .iter()
        .map(|result| (result.user.clone(), status!(result)));
    to_outcomes(users, items.collect(), None).map(ControllerResponse::ScramCredentialsAltered)
}
