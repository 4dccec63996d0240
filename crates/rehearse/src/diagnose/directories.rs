//! Recovery procedures for log directories that do not fit the configuration. None of them changes a topic's partition folder.

use itertools::Itertools as _;
use releases::with_commands;
use std::collections::BTreeMap;

use config::ProcessRole;
use config::meta_properties::FILE_NAME as META;
use disk::path;
use engine::describe::nodes;
use raft_log::legacy;
use raft_log::log::METADATA_LOG_DIR_NAME as LOG;
use records::NodeId;
use records::feature::METADATA_VERSION;
use scenario::action::{Format, FormatVoters, ReformatPolicy};
use world::Machine;
use world::unloaded_copies::is_renamed_by_kafka;

use super::finding::RecoveryProcedure;
use super::quorum::{Quorum, bootstrap_level, meta_property};
use super::shared_procedures::{set_property, supports};
use crate::edits::NODE_ID;
use crate::facts::level_name;
use crate::plan::{Edit, Step};
use crate::stored::{folders_in, is_formatted, meta_property_in};

pub(super) const METADATA_LOG_DIR: &str = "metadata.log.dir";
const NEVER_FORMATTED: &str = with_commands!(
    "no given node was ever formatted: `{}` makes a cluster id",
    RandomUuid
);
pub(super) const VOTERS: &str = "controller.quorum.voters";
pub(super) const LOG_DIRS: &str = "log.dirs";

/// Simulates moving a file or folder aside by removing it.
fn move_aside(node: NodeId, dir: &str, name: &str) -> Edit {
    let file = path::join(dir, name);
    Edit::Remove { node, file }
}

/// The node id in `meta.properties`, or `None` if it is missing or equals the configured `node.id`.
pub(super) fn mismatched_node_id(machine: &Machine) -> Option<NodeId> {
    let id = NodeId(meta_property(machine, NODE_ID)?.parse().ok()?);
    (id != machine.id()).then_some(id)
}

/// Sets each `node.id` back to the id in `meta.properties`. If a static voter list has the wrong ids, a second procedure also fixes it.
pub(super) fn restore_node_ids(quorum: &Quorum<'_>) -> Vec<RecoveryProcedure> {
    let machines = || quorum.world.machines();
    let old = machines().filter_map(|machine| Some((machine.id(), mismatched_node_id(machine)?)));
    let old: BTreeMap<NodeId, NodeId> = old.collect();
    let (mut id_edits, mut list_edits) = (Vec::new(), Vec::new());
    for machine in machines() {
        let (node, server) = (machine.id(), machine.config().server());
        if let Some(id) = old.get(&node) {
            let keys = [NODE_ID, "broker.id"].into_iter();
            let keys = keys.filter(|key| *key == NODE_ID || server.lines.contains_key(*key));
            id_edits.extend(keys.map(|key| Edit::set(node, key, Some(id.to_string()))));
        }
        let voters = server.quorum_voters.iter();
        if voters.clone().any(|(id, _)| old.contains_key(id)) {
            let mut voters = voters.map(|(id, at)| format!("{}@{at}", old.get(id).unwrap_or(id)));
            let value = voters.join(",");
            list_edits.push(Edit::set(node, VOTERS, Some(value)));
        }
    }
    let mut changes = old
        .iter()
        .map(|(configured, old)| format!("to {old} in the configuration that has {configured}"));
    let title = format!("set {NODE_ID} back {}", changes.join(", "));
    let mut procedures = vec![RecoveryProcedure::new(&title, id_edits.clone())];
    if !list_edits.is_empty() {
        let title = format!("{title}, also in {VOTERS}, where the brokers need the same list");
        procedures.push(RecoveryProcedure::new(
            title,
            [id_edits, list_edits].concat(),
        ));
    }
    procedures
}

/// The procedures for a metadata log that is in `dir` instead of the configured metadata directory.
pub(super) fn misplaced_log_procedures(
    quorum: &Quorum<'_>,
    machine: &Machine,
    dir: &str,
) -> Vec<RecoveryProcedure> {
    let (node, server) = (machine.id(), machine.config().server());
    let index = server
        .log_dirs
        .iter()
        .position(|log_dir| path::clean(log_dir) == dir);
    let set = |key| set_property(node, key, dir);
    let mut procedures = match index {
        Some(0) => {
            let title = format!(
                "undo the setting: remove {METADATA_LOG_DIR} from the configuration of node {node}"
            );
            vec![RecoveryProcedure::new(
                title,
                [Edit::set(node, METADATA_LOG_DIR, None)],
            )]
        }
        None if !server.lines.contains_key(METADATA_LOG_DIR) => {
            vec![set(LOG_DIRS), set(METADATA_LOG_DIR)]
        }
        _ => vec![set(METADATA_LOG_DIR)],
    };
    // A dynamic voter's directory id must move with its log, unless the broker's partitions are assigned to that id too.
    let holds_partitions = index.is_some() && server.has_role(ProcessRole::Broker);
    let moves_directory_id = !quorum.is_static(node) && !holds_partitions;
    let names = std::iter::once(LOG).chain(moves_directory_id.then_some(META));
    let to = machine.metadata_dir();
    let title = format!(
        "move {} of node {node} from {dir} into {to}, and format the emptied directory",
        names.clone().join(" and ")
    );
    let moves = names.map(|name| Edit::Move {
        node,
        from: path::join(dir, name),
        to: path::join(to, name),
    });
    let format = Format {
        cluster_id: meta_property_in(machine.disk(), dir, "cluster.id"),
        ..format_action(quorum, machine)
    };
    procedures.push(RecoveryProcedure::new(
        title,
        moves.chain([Edit::Format(format)]),
    ));
    procedures
}

/// The action that formats the directories without `meta.properties`. It uses the cluster's current metadata.version, because a newer level
/// in the bootstrap files would prevent a rollback.
pub(super) fn format_action(quorum: &Quorum<'_>, machine: &Machine) -> Format {
    let (id, release) = (machine.id(), machine.rules().release);
    let levels = quorum.newest_log().into_iter().chain(quorum.facts.values());
    let mut levels = levels
        .flat_map(|facts| &facts.metadata_versions)
        .map(|(_, level)| *level);
    let level = levels.next().or_else(|| bootstrap_level(machine));
    let can_format = |level: &i16| {
        supports(release, *level) && *level >= machine.rules().features.minimum_bootstrap.0
    };
    let voters = (!quorum.is_static(id)).then_some(FormatVoters::NoInitialControllers);
    Format {
        formatted: Some(ReformatPolicy::IgnoreFormatted),
        cluster_id: meta_property(machine, "cluster.id")
            .or_else(|| quorum.cluster_id().map(str::to_owned)),
        metadata_version: level
            .filter(can_format)
            .map(|level| level_name(METADATA_VERSION, level)),
        ..Format::new([id], Some(release), voters)
    }
}

pub(super) fn remove_log_dirs(machine: &Machine, dirs: &[String]) -> Option<RecoveryProcedure> {
    let id = machine.id();
    let all = machine.config().server().log_dirs.iter().cloned();
    let (removed, kept): (Vec<String>, Vec<String>) = all.partition(|dir| dirs.contains(dir));
    // The title gives the whole value, because an earlier procedure may have changed it.
    let value = kept.join(",");
    let title = format!(
        "undo the setting: set {LOG_DIRS}={value} for node {id}, without {}",
        removed.join(" and ")
    );
    (!removed.is_empty() && !kept.is_empty())
        .then(|| RecoveryProcedure::new(title, [Edit::set(id, LOG_DIRS, Some(value))]))
}

/// The procedures for configured directories without `meta.properties`.
pub(super) fn format_procedures(quorum: &Quorum<'_>, machine: &Machine) -> Vec<RecoveryProcedure> {
    let (id, server) = (machine.id(), machine.config().server());
    let is_unformatted = |dir: &String| !is_formatted(machine.disk(), dir);
    let mut unformatted = server.all_directories();
    unformatted.retain(is_unformatted);
    if unformatted.is_empty() {
        return Vec::new();
    }
    let names = unformatted.join(" and ");
    let is_empty = |dir: &String| {
        machine
            .disk()
            .files_in(dir)
            .all(|file| !file.name.contains('/'))
    };
    // Without a directory that has partitions, these can stay offline, depending on a race at the broker's start.
    let removal =
        remove_log_dirs(machine, &unformatted).filter(|_| unformatted.iter().all(is_empty));
    let mut procedures = Vec::from_iter(removal);
    let mut title = format!("format {names} of node {id} with --ignore-formatted");
    // The titles of several nodes' procedures are concatenated, so only the first title gets the hint.
    if is_new_cluster(quorum) && quorum.ids().first() == Some(&id) {
        title = format!("{title} ({NEVER_FORMATTED})");
    }
    let mut format = RecoveryProcedure::new(title, [Edit::Format(format_action(quorum, machine))]);
    let mut all = quorum.facts.values();
    let others_have_a_log = all.any(|facts| facts.node != id && facts.log_end() > 0);
    if is_unformatted(&server.metadata_log_dir) && others_have_a_log {
        format = format.and(&start_last(id));
        if quorum.voter_directory(id).is_some() {
            format = format.and(&replace_voter(id));
        }
    }
    procedures.push(format);
    if unformatted.iter().any(is_empty) {
        let condition = empty_dirs_precondition(&[format!("{names} of node {id}")]);
        for procedure in &mut procedures {
            procedure.only_if = Some(condition.clone());
        }
    }
    procedures
}

pub(super) fn empty_dirs_precondition(dirs: &[String]) -> String {
    let prefix = if dirs.len() > 1 { "each of " } else { "" };
    format!(
        "{prefix}{} is meant to be empty, and is not a wrong path or a volume that failed to mount",
        dirs.join(", ")
    )
}

/// Delays a node's start. Before the others have a leader, a node with a short log could help to elect one that lacks committed records.
pub(super) fn start_last(id: NodeId) -> RecoveryProcedure {
    let title = format!("start node {id} once the other nodes have a leader");
    RecoveryProcedure::new(title, [Edit::StartLast(id)])
}

pub(super) fn replace_voter(id: NodeId) -> RecoveryProcedure {
    let title = format!("remove voter {id} with its old directory id, and add node {id} again");
    RecoveryProcedure::new(title, []).then([Step::RemoveVoter(id), Step::AddVoter(id)])
}

/// Moves a node's metadata log aside, so that the node keeps its ids and fetches the log again.
pub(super) fn resync(machine: &Machine) -> RecoveryProcedure {
    let (id, dir) = (machine.id(), machine.metadata_dir());
    let title = format!(
        "move {} of node {id} aside, so that it fetches the log again",
        path::join(dir, LOG)
    );
    RecoveryProcedure::new(title, [move_aside(id, dir, LOG)]).and(&start_last(id))
}

/// Creates a new, empty metadata log for the whole cluster. Doing so on only some controllers would create a second cluster.
///
/// A dynamic quorum begins with one voter, because `--initial-controllers` would need directory ids that nobody has generated yet.
pub(super) fn reformat(quorum: &Quorum<'_>) -> Option<RecoveryProcedure> {
    let ids = quorum.controllers();
    let (mut edits, mut steps) = (Vec::new(), Vec::new());
    for machine in quorum.world.machines() {
        let (id, server) = (machine.id(), machine.config().server());
        let voters = quorum.facts[&id].voter_ids();
        let are_all_voters_in_input = voters.iter().all(|voter| ids.contains(voter))
            && server.quorum_bootstrap_servers.len() <= ids.len();
        // A broker's metadata log is a copy from which the cluster could be restored instead.
        let has_copy = !ids.contains(&id) && quorum.facts[&id].holds_metadata;
        if !are_all_voters_in_input || has_copy || mismatched_node_id(machine).is_some() {
            return None;
        }
        if !ids.contains(&id) {
            continue;
        }
        let mut format = format_action(quorum, machine);
        if format.voters.is_some() && id == ids[0] {
            format.voters = Some(FormatVoters::Standalone);
        } else if format.voters.is_some() {
            edits.push(Edit::StartLast(id));
            // Kafka refuses to add a controller that has joined by itself.
            let joins = crate::configs::joins_by_itself(server, machine.rules());
            steps.extend((!joins).then_some(Step::AddVoter(id)));
        }
        edits.extend(
            [LOG, legacy::FILE_NAME, META].map(|name| move_aside(id, machine.metadata_dir(), name)),
        );
        edits.push(Edit::Format(format));
    }
    let names = nodes(&ids);
    let title = if is_new_cluster(quorum) {
        format!("format {names} as a new cluster ({NEVER_FORMATTED})")
    } else {
        format!("move the metadata files of {names} aside, and format a new, empty cluster")
    };
    let condition = format!("no backup, broker or other directory has a copy of {LOG}");
    let procedure = RecoveryProcedure::new(title, edits).only_if(condition);
    Some(procedure.then(steps))
}

/// Moves away the non-partition folders that keep a broker from starting, such as `lost+found`. A folder with a topic id may be the
/// only copy of a partition, so it stays unless the partition's original folder exists too.
pub(super) fn remove_foreign_folders(machine: &Machine) -> Option<RecoveryProcedure> {
    let is_foreign = |name: &str| {
        let (topic, number) = name.rsplit_once('-').unwrap_or_default();
        let is_partition = !topic.is_empty() && number.parse::<i32>().is_ok();
        !is_renamed_by_kafka(name) && !is_partition && name != "remote-log-index-cache"
    };
    let (id, disk, mut folders) = (machine.id(), machine.disk(), Vec::new());
    for dir in &machine.config().server().log_dirs {
        let names = folders_in(disk, dir).into_iter();
        let (foreign, valid): (Vec<String>, Vec<String>) = names.partition(|name| is_foreign(name));
        for name in foreign {
            let folder = path::join(dir, &name);
            let topic_id = path::join(&folder, raft_log::partition_metadata::FILE_NAME);
            if disk.peek(&topic_id).is_none()
                || valid.iter().any(|original| name.contains(original))
            {
                folders.push(folder);
            }
        }
    }
    let names = folders.join(" and ");
    let title = format!("move {names} of node {id} out of {LOG_DIRS}");
    let remove = |file| Edit::Remove { node: id, file };
    (!folders.is_empty()).then(|| RecoveryProcedure::new(title, folders.into_iter().map(remove)))
}

/// Whether a disk has no files except hidden ones, such as the `.lock` of a failed start.
pub(crate) fn is_blank(disk: &world::SimDisk) -> bool {
    disk.files_in("")
        .all(|file| path::file_name(file.name).starts_with('.'))
}

fn is_new_cluster(quorum: &Quorum<'_>) -> bool {
    quorum
        .world
        .machines()
        .all(|machine| is_blank(machine.disk()))
}
