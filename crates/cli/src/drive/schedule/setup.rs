use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;
use records::feature::UnstableFeatureVersions;
use releases::{Rules, is_known_key};
use scenario::action::QuorumKind;
use scenario::nearest_key;
use serde_json::{Map, Value};

use super::fields::{Fields, as_i32, type_error};
use super::limits;
use crate::drive::exception::Exception;
use crate::drive::setup::Setup;

const DEFAULT_CLUSTER_ID: &str = "a3JhZnRzaW0tb3JhY2xlMQ";

/// Parses the `init` command, which creates the cluster. The defaults are those of the Java harness.
pub(super) fn parse(command: &Value, rules: &Rules) -> Result<Setup, Exception> {
    let fields = Fields::from_command(command)?;
    let mut nodes = fields.required("nodes", id_list)?;
    let observers = id_list(&fields, "observers")?.unwrap_or_default();
    let node_ids = unique_node_ids(&nodes, &observers)?;
    nodes.sort_unstable();
    let quorums = [
        ("static", QuorumKind::Static),
        ("dynamic", QuorumKind::Dynamic),
    ];
    let properties = match fields.entries("props")? {
        Some(entries) => parse_properties("props", entries)?,
        None => BTreeMap::new(),
    };
    let mut setup = Setup {
        rules: rules.clone(),
        supported_features: Vec::new(),
        nodes,
        properties,
        observers,
        quorum: fields
            .keyword("quorum", &quorums)?
            .unwrap_or(QuorumKind::Static),
        seed: fields.integer("seed")?.unwrap_or(1),
        node_properties: by_node(&fields, "node_props", &node_ids, |value| {
            let error = || type_error("`node_props` of a node", "an object", value);
            parse_properties("node_props", value.as_object().ok_or_else(error)?)
        })?,
        draws: by_node(&fields, "draws", &node_ids, random_values)?,
        release_version: fields.text("release_version")?.map(str::to_owned),
        features: feature_options(&fields)?,
        scram: scram_options(&fields)?,
        cluster_id: fields
            .text("cluster_id")?
            .unwrap_or(DEFAULT_CLUSTER_ID)
            .to_owned(),
        clock_ms: fields.integer("clock")?.unwrap_or(1_700_000_000_000),
        starts_nodes: fields.flag("start")?.unwrap_or(true),
        has_controller: fields.flag("controller")?.unwrap_or(true),
        traces_changes: fields.flag("trace")?.unwrap_or(false),
    };
    let mut unstable = UnstableFeatureVersions::Disabled;
    if fields.flag("unstable")? == Some(true) {
        unstable = UnstableFeatureVersions::Enabled;
        // Set both names of the property, which Kafka 3.8 renamed. A release ignores the name that it does not define.
        for kind in ["feature", "metadata"] {
            let key = format!("unstable.{kind}.versions.enable");
            setup.properties.insert(key, "true".to_owned());
        }
    }
    let mut supported = rules.features.supported_features(unstable);
    supported.sort_by_key(|(name, _)| *name);
    let supported = supported
        .into_iter()
        .map(|(name, range)| (name.to_owned(), range));
    setup.supported_features = supported.collect();
    fields.check_no_unknown()?;
    Ok(setup)
}

/// Returns the ids of all voters and observers. Fails if there are no voters, too many nodes, or duplicate ids.
fn unique_node_ids(nodes: &[NodeId], observers: &[NodeId]) -> Result<BTreeSet<NodeId>, Exception> {
    if nodes.is_empty() {
        return Err(Exception::NullPointer("nodes"));
    }
    let (count, max) = (nodes.len() + observers.len(), limits::MAX_NODES);
    if count > max {
        return Err(Exception::malformed(format!(
            "{count} nodes and observers: `drive` takes at most {max}"
        )));
    }
    let mut node_ids = BTreeSet::new();
    let mut all = nodes.iter().chain(observers);
    match all.find(|id| !node_ids.insert(**id)) {
        Some(duplicate) => Err(Exception::malformed(format!(
            "node {duplicate} is named twice"
        ))),
        None => Ok(node_ids),
    }
}

fn random_values(value: &Value) -> Result<Vec<i32>, Exception> {
    let items = value.as_array();
    let values = items.and_then(|items| items.iter().map(as_i32).collect());
    values.ok_or_else(|| type_error("`draws` of a node", "a list of integers", value))
}

fn id_list(fields: &Fields<'_>, name: &'static str) -> Result<Option<Vec<NodeId>>, Exception> {
    let range = 0..=limits::MAX_NODE_ID;
    let type_name = format!("ids of nodes from 0 to {}", limits::MAX_NODE_ID);
    fields.list(name, &type_name, |value| {
        as_i32(value).filter(|id| range.contains(id)).map(NodeId)
    })
}

/// Builds the `--feature` options of `kafka-storage format`.
fn feature_options(fields: &Fields<'_>) -> Result<Vec<String>, Exception> {
    let entries = fields.entries("features")?.into_iter().flatten();
    entries
        .map(|(name, level)| match level.as_i64() {
            Some(level) => Ok(format!("{name}={level}")),
            None => Err(Exception::malformed(format!(
                "feature `{name}` of the command: expected an integer, found {level}"
            ))),
        })
        .collect()
}

/// Builds the `--add-scram` options. The field `users` is the number of users, and `user_bytes` the padding of each name.
fn scram_options(fields: &Fields<'_>) -> Result<Vec<String>, Exception> {
    let count = fields.integer("users")?.unwrap_or(0);
    let bytes = fields.integer("user_bytes")?.unwrap_or(0);
    let max = limits::MAX_RECORDS;
    if !(0..=max).contains(&count) || !(0..=max).contains(&(count * bytes.clamp(0, max) / 64)) {
        let message = format!(
            "`users` and `user_bytes`: expected names of at most {} bytes",
            max * 64
        );
        return Err(Exception::malformed(message));
    }
    let name = "u".repeat(bytes.clamp(0, max) as usize);
    let user = |number: i64| {
        format!("SCRAM-SHA-256=[name={name}{number},salt=\"c2FsdA==\",saltedpassword=\"c2FsdGVk\"]")
    };
    Ok((0..count).map(user).collect())
}

/// Parses server properties, whose JSON values may be strings, numbers or booleans.
fn parse_properties(
    field: &str,
    entries: &Map<String, Value>,
) -> Result<BTreeMap<String, String>, Exception> {
    let parse_value = |key: &String, value: &Value| match value {
        _ if !is_known_key(key) => {
            let hint = nearest_key(key).map(|suggestion| format!("; did you mean `{suggestion}`?"));
            Err(Exception::malformed(format!(
                "`{field}`: no release has a property `{key}`{}",
                hint.unwrap_or_default()
            )))
        }
        Value::String(text) => Ok(text.clone()),
        Value::Number(_) | Value::Bool(_) => Ok(value.to_string()),
        _ => Err(Exception::malformed(format!(
            "property `{key}` of `{field}`: expected a string, found {value}"
        ))),
    };
    entries
        .iter()
        .map(|(key, value)| Ok((key.clone(), parse_value(key, value)?)))
        .collect()
}

/// Parses the object field `name`, whose keys are node ids. `parse_value` parses each value.
fn by_node<T>(
    fields: &Fields<'_>,
    name: &'static str,
    node_ids: &BTreeSet<NodeId>,
    parse_value: impl Fn(&Value) -> Result<T, Exception>,
) -> Result<BTreeMap<NodeId, T>, Exception> {
    let entries = fields.entries(name)?.into_iter().flatten();
    entries
        .map(|(node, value)| match node.parse() {
            Ok(id) if node_ids.contains(&NodeId(id)) => Ok((NodeId(id), parse_value(value)?)),
            Ok(id) => Err(Exception::malformed(format!(
                "`{name}` of the command: there is no node {id}"
            ))),
            Err(_) => Err(Exception::number_format(node)),
        })
        .collect()
}
