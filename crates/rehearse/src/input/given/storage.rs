//! The `kafka-storage format` call that an entry point or a start script makes before every start.

use std::collections::BTreeSet;
use std::fmt;

use config::{ProcessRole, ServerConfig};
use determinism::Rng;
use disk::path;
use records::NodeId;
use scenario::action::{Format, FormatVoters};
use storage_tool::{
    AlreadyFormatted, FormatRequest, QuorumFlag, SeededValues, ValueSource as _, plan,
};
use world::SimDisk;

use super::container::bitnami;
use super::container::image::Image;
use super::directories::Node;
use super::entry_point_exit::{Exit, script_name};
use super::node_source::{NewNode, NodeSource};
use super::not_checked::UncheckedInput;
use super::setting::Setting;
use crate::diagnose::Cause;
use crate::planning::Setup;
use crate::stored::{is_formatted, meta_properties_in};

const FALLBACK_CLUSTER_ID: &str = "bmV3LWNsdXN0ZXItMDAwMQ";

/// Prepares `--new-cluster`: sets the cluster id and initial voters of each node that is not formatted by a container's entry point.
pub(super) fn plan_new_cluster(nodes: &mut [Node], setup: &Setup) {
    let of_container = nodes.iter().find_map(|Node { source, .. }| {
        let default = || source.entry_point_image()?.default_cluster_id();
        source.container_cluster_id().or_else(default)
    });
    let cluster_id = of_container.unwrap_or(FALLBACK_CLUSTER_ID).to_owned();
    let mut random = SeededValues::new(Rng::from_seed(u64::MAX), 0);
    let voter = |Node { source, config, .. }: &Node| {
        let unadvertised = config.release.rules().config.unadvertised_controller;
        let listeners = config.effective_advertised_controller_listeners(unadvertised);
        let listener = listeners.into_iter().next()?;
        let id = config.node_id;
        let host = listener.host.or_else(|| source.service()?.name.clone());
        let host = match host.unwrap_or_else(|| format!("node-{id}")) {
            address if address.contains(':') => format!("[{address}]"),
            name => name,
        };
        let directory_id = random.directory_id("");
        Some(format!("{id}@{host}:{}:{directory_id}", listener.port))
    };
    let (added, initial): (Vec<_>, Vec<_>) = nodes
        .iter()
        .filter(|node| node.config.has_role(ProcessRole::Controller))
        .partition(|node| setup.is_later(node.config.node_id));
    // A quorum needs a first voter, so the steps cannot add all of them, unless they also format one.
    let is_formatted_by_step = |node: &&Node| setup.formatted.contains(&node.config.node_id);
    let has_initial = !initial.is_empty() || added.iter().any(is_formatted_by_step);
    let has_all = added.is_empty() || !has_initial;
    let voters = if has_initial { initial } else { added };
    let voters: Vec<String> = voters.into_iter().filter_map(voter).collect();
    for Node { source, config, .. } in nodes {
        source.format = setup.format_of(config).map(Format::with_unquoted_scram);
        if source.may_get_cluster_id_from_command() {
            source.cluster_id = Some(cluster_id.clone());
        }
        if source.container_with_entry_point().is_some() {
            continue;
        }
        let id = source.container_cluster_id().unwrap_or(&cluster_id);
        source.cluster_id.get_or_insert(id.to_owned());
        let is_among = |nodes: &BTreeSet<NodeId>| has_initial && nodes.contains(&config.node_id);
        source.new_node = Some(if is_among(&setup.formatted) {
            NewNode::Unformatted
        } else if is_among(&setup.added) {
            NewNode::Added
        } else {
            let voters = voters.join(",");
            NewNode::Initial { voters, has_all }
        });
    }
}

/// Formats the node's directories on the simulated disk, if its entry point or start script would do so.
pub(super) fn format(
    source: &mut NodeSource,
    config: &ServerConfig,
    disk: &mut SimDisk,
    clock_ms: i64,
) -> Result<(), Exit> {
    let image = source.entry_point_image();
    if image == Some(Image::Bitnami) {
        let image = Image::Bitnami.name();
        source
            .not_checked
            .push(UncheckedInput::ImageChecks { image });
        if let Some("true" | "yes" | "1") = variable(source, "KAFKA_SKIP_KRAFT_STORAGE_INIT") {
            return Ok(());
        }
    } else if image.is_none() && source.cluster_id.is_none()
        || source.new_node == Some(NewNode::Unformatted)
    {
        return Ok(());
    }
    let dirs = config.all_directories();
    let formatted_count = dirs.iter().filter(|dir| is_formatted(disk, dir)).count();
    let stored = dirs
        .iter()
        .filter_map(|dir| Some((dir.as_str(), meta_properties_in(disk, dir)?.cluster_id?)));
    let mut random = SeededValues::new(Rng::from_seed(config.node_id.0 as u64), clock_ms);
    let id =
        choose_cluster_id(source, stored)?.unwrap_or_else(|| random.directory_id("").to_string());
    let formats_remaining_dirs = matches!(image, None | Some(Image::Bitnami));
    if formatted_count == dirs.len() || formatted_count > 0 && !formats_remaining_dirs {
        return Ok(());
    }
    let (request, flag_note) = format_request(source, config, id);
    let release = source.format.as_ref().and_then(|format| format.release);
    let release = release.unwrap_or(config.release);
    let format_error = |error: &dyn fmt::Display| Exit {
        is_of_format: true,
        ..Exit::new(
            image,
            &format!("its `kafka-storage format` fails: {error}"),
            "correct the configuration, so that kafka-storage accepts it",
        )
    };
    let reparsed = (release != config.release).then(|| config.reparse_with(&release.rules()));
    let reparsed = reparsed.transpose().map_err(|error| format_error(&error))?;
    let config = reparsed.as_ref().unwrap_or(config);
    // Plan on a clone, so that the simulated disk's operation count does not change.
    let plan = plan(
        &release.rules(),
        config,
        &request,
        &mut disk.clone(),
        &mut random,
    )
    .map_err(|error| format_error(&error))?;
    plan.write(disk, &mut random)
        .map_err(|error| format_error(&error))?;
    disk.sync_all();
    if let Some(new_node) = &source.new_node {
        let note = match new_node {
            _ if flag_note.is_empty() => "",
            NewNode::Initial { has_all: true, .. } => {
                ", with all given controllers as the initial voters"
            }
            _ => "; the initial voters are the given controllers that no step formats or adds",
        };
        let note = format!("--new-cluster formats in memory with {release}{note}");
        let is_controller = config.has_role(ProcessRole::Controller);
        source.notes.extend(is_controller.then_some(note));
        return Ok(());
    }
    let formatted_by = script_name(image);
    source.notes.extend(plan.directories.iter().map(|directory| {
        let (id, path) = (config.node_id, &directory.path);
        format!("node {id}: {path} is not formatted, so {formatted_by} formats it as a new directory of {release}{flag_note}")
    }));
    Ok(())
}

/// The arguments of `kafka-storage format`, and a description of the quorum flag that kraftsim has chosen.
fn format_request(
    source: &mut NodeSource,
    config: &ServerConfig,
    cluster_id: String,
) -> (FormatRequest, &'static str) {
    let format = source.format.clone();
    let format = format.unwrap_or_else(|| Format::new([], None, None));
    let (quorum, note) = match format.voters {
        _ if !config.has_role(ProcessRole::Controller) => (QuorumFlag::None, ""),
        None if !config.quorum_voters.is_empty() => (QuorumFlag::None, ""),
        Some(FormatVoters::Standalone) => (QuorumFlag::Standalone, ""),
        Some(FormatVoters::NoInitialControllers) => (QuorumFlag::NoInitialControllers, ""),
        _ => choose_quorum_flag(source),
    };
    let features = format.features.iter();
    let request = FormatRequest {
        quorum,
        release_version: format.metadata_version.clone(),
        features: features
            .map(|(name, level)| format!("{name}={level}"))
            .collect(),
        scram: format.scram_arguments().collect(),
        already_formatted: AlreadyFormatted::Skipped,
        cluster_id: format.cluster_id.unwrap_or(cluster_id),
    };
    (request, note)
}

fn variable<'a>(source: &'a NodeSource, name: &str) -> Option<&'a str> {
    source.service()?.environment.get(name)
}

/// The `kafka-storage format` quorum flag for a controller without static voters, and a description of the flag for the user.
fn choose_quorum_flag(source: &mut NodeSource) -> (QuorumFlag, &'static str) {
    let has_entry_point = source.container_with_entry_point().is_some();
    let from_variable = variable(source, "KAFKA_INITIAL_CONTROLLERS").filter(|_| has_entry_point);
    let of_new_cluster = match &source.new_node {
        Some(NewNode::Initial { voters, .. }) => Some(voters.as_str()),
        _ => None,
    };
    if let Some(voters) = from_variable.or(of_new_cluster) {
        let flag = QuorumFlag::InitialControllers(voters.to_owned());
        return (flag, ", with --initial-controllers");
    }
    if has_entry_point {
        return (QuorumFlag::Standalone, ", with --standalone");
    }
    if source.new_node.is_none() {
        source.not_checked.push(UncheckedInput::QuorumFlag);
    }
    let note = ", with --no-initial-controllers";
    (QuorumFlag::NoInitialControllers, note)
}

/// The cluster id to format with; `None` for a random one. `ids` has the path and the stored cluster id of each directory that has one.
fn choose_cluster_id<'a>(
    source: &mut NodeSource,
    mut ids: impl Iterator<Item = (&'a str, String)> + Clone,
) -> Result<Option<String>, Exit> {
    let container = source.container_with_entry_point();
    let image = container.map(|container| container.image);
    let image_reuses_id =
        |dir: &str| image == Some(Image::Bitnami) && path::clean(dir) == bitnami::DATA_DIR;
    if let Some((_, id)) = ids.clone().find(|(dir, _)| image_reuses_id(dir)) {
        return Ok(Some(id));
    }
    let from_file = container.and_then(|container| {
        let (name, id) = container.cluster_id()?;
        Some((Some(container.service.setting(name)), id.to_owned()))
    });
    if let (Some(cli_id), Some((Some(setting), id))) = (&source.cluster_id, &from_file)
        && cli_id != id
        && !id.contains("${")
    {
        source
            .notes
            .push(format!("--cluster-id replaces {setting}"));
    }
    let configured = source.cluster_id.clone().map(|id| (None, id)).or(from_file);
    let default = image.and_then(Image::default_cluster_id).map(str::to_owned);
    match (configured, ids.clone().next()) {
        (Some((setting, configured)), _) if !configured.contains("${") => {
            match ids.find(|(_, stored)| *stored != configured) {
                Some((_, stored)) => Err(other_cluster_id(image, setting, &configured, &stored)),
                None => Ok(Some(configured)),
            }
        }
        // The id is often passed outside the input files, so assume that it matches the stored id.
        (configured, Some((_, stored))) => {
            let variable = image.and_then(|image| image.cluster_id_variables().first());
            let is_assumed = configured.is_some() || default.as_ref() != Some(&stored);
            if is_assumed && let Some(variable) = variable {
                let stored = stored.clone();
                let assumption = UncheckedInput::ClusterId { variable, stored };
                source.not_checked.push(assumption);
            }
            Ok(Some(stored))
        }
        (configured, None) => {
            // Such a command is an assumption of the verdict, which includes that it gives all nodes one id.
            let shared = source.may_get_cluster_id_from_command();
            let shared = shared.then(|| FALLBACK_CLUSTER_ID.to_owned());
            Ok(configured.map(|(_, id)| id).or(default).or(shared))
        }
    }
}

/// `setting` is where the `configured` id is set; `None` if it comes from `--cluster-id`.
fn other_cluster_id(
    image: Option<Image>,
    setting: Option<Setting>,
    configured: &str,
    stored: &str,
) -> Exit {
    let advice = match &setting {
        Some(setting) => format!("set {setting} to {stored}"),
        None => format!("if this is the right volume, let the script format with {stored}"),
    };
    let name = setting.map_or("the id for `kafka-storage format`".to_owned(), |setting| {
        setting.name
    });
    let problem =
        format!("{name} is {configured}, but meta.properties has the cluster id {stored}");
    Exit {
        cause: Cause::OtherClusterId,
        ..Exit::new(image, &problem, advice)
    }
}
