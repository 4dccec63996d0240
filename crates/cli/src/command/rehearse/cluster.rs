//! Loads the user's node files, and builds the plans (sequences of upgrade steps) to simulate on them.

use node_input::collect::UnreadableReason;
use node_input::given::node_files::NodeFile;
use node_input::given::{EntryPointExit, InputNode, Timestamp, UncheckedInput};
use rehearse::UnreadFolder;
use rehearse::diagnose::Cause;
use rehearse::verdict::{EarlyExit, Inputs, NodeInput};
use releases::Rules;
use terminal::{CommandError, Console, Diagnosis};

use super::args::CopiesArgs;
use super::plan::plans;
use super::step_arg::StepArg;

/// The nodes that the user has supplied, and the plans to rehearse on them.
pub(in crate::command) struct LoadedCluster {
    pub(in crate::command) sources: Vec<InputNode>,
    pub(in crate::command) inputs: Inputs,
    pub(super) copied_while_running: bool,
}

impl LoadedCluster {
    /// Reads the nodes, and builds the plans that start them and then apply `steps`.
    pub(super) fn read(
        copies: &CopiesArgs,
        steps: &[StepArg],
        console: &mut Console,
    ) -> Result<Self, CommandError> {
        let releases = release_rules(copies, steps)?;
        let mut sources = copies
            .nodes
            .read_with_archives(&copies.archives, &releases, console)?;
        let copies = &with_archive_defaults(copies, &sources);
        let plans = plans(copies, steps, &mut sources, &releases)?;
        let not_checked = sources.iter().flat_map(|source| &source.not_checked);
        let unverified_services = not_checked.filter_map(|unchecked| match unchecked {
            UncheckedInput::HostName { service, .. } => Some(service.clone()),
            _ => None,
        });
        let unverified_services: Vec<String> = unverified_services.collect();
        let nodes = sources
            .iter_mut()
            .map(|source| (source.node(), node_input(source, &unverified_services)))
            .collect();
        let mut inputs = if copies.live_copies {
            Inputs::of_running(plans, nodes)
        } else {
            Inputs::of_stopped(plans, nodes)
        };
        copies.assume.iter().for_each(|name| inputs.confirm(name));
        Ok(LoadedCluster {
            sources,
            inputs,
            copied_while_running: copies.live_copies,
        })
    }

    pub(in crate::command) fn read_for_diagnose(
        copies: &CopiesArgs,
        console: &mut Console,
    ) -> Result<Self, CommandError> {
        if copies.on.iter().any(|entry| entry.release.runs_on_jars()) {
            let error = Diagnosis::new(
                "diagnose needs the model, whose exits tell it the cause and the recovery procedure",
            );
            return Err(error
                .advice("name a modelled release; `kraftsim rehearse` takes jars")
                .into());
        }
        Self::read(copies, &[], console)
    }
}

/// Defaults `--now` to the latest collection time of the archives, and turns on `--live-copies` if any node was running when collected.
fn with_archive_defaults(copies: &CopiesArgs, sources: &[InputNode]) -> CopiesArgs {
    let collections = || sources.iter().filter_map(|source| source.collection);
    let last_collected_ms = collections().map(|collection| collection.time_ms).max();
    let mut copies = copies.clone();
    // Round up to whole seconds, so that `--now` can reproduce the run.
    copies.nodes.now = copies
        .nodes
        .now
        .or(last_collected_ms.map(|ms| Timestamp((ms + 999) / 1000 * 1000)));
    copies.live_copies |= collections().any(|collection| collection.was_running);
    copies
}

fn to_unread_folder(reason: UnreadableReason) -> UnreadFolder {
    match reason {
        UnreadableReason::SwapFile => UnreadFolder::SwapFile,
        UnreadableReason::OldFormat => UnreadFolder::OldFormat,
        UnreadableReason::WrongChecksum => UnreadFolder::WrongChecksum,
        UnreadableReason::WrongIndex => UnreadFolder::WrongIndex,
        _ => UnreadFolder::Unreadable,
    }
}

/// Converts a node's files to input for the verdict. `unverified_services` are the Docker Compose services whose host name may not match
/// their address in the quorum configuration.
fn node_input(source: &mut InputNode, unverified_services: &[String]) -> NodeInput {
    let mut node = NodeInput::default();
    node.segments = std::mem::take(&mut source.segments);
    let unreadable = std::mem::take(&mut source.unreadable_folders).into_iter();
    node.unread_folders = unreadable
        .map(|(folder, reason)| (folder, to_unread_folder(reason)))
        .collect();
    // A copy with a leftover lock file counts as complete: an unclean stop, not a partial copy, explains its missing clean-shutdown marker.
    node.is_complete = source.collection.is_some() || source.has_lock_file;
    node.was_stopped = source
        .collection
        .is_some_and(|collection| !collection.was_running);
    node.notes = [source.notes.as_slice(), &source.loaded.notes].concat();
    let service = source.setting("node.id").service;
    node.is_vote_assumed = source.has_idle_command()
        || service
            .as_ref()
            .is_some_and(|name| unverified_services.contains(name));
    for unchecked in &source.not_checked {
        node.not_checked
            .push((unchecked.name(), unchecked.to_string()));
        node.assumed
            .extend(unchecked.is_assumption().then(|| unchecked.to_string()));
        if let UncheckedInput::NoVolume { dir } = unchecked {
            node.without_volume.push(dir.clone());
        }
        if let UncheckedInput::UnknownHost { host, service } = unchecked {
            node.unknown_hosts.push((host.clone(), service.clone()));
        }
        // Unchecked log directories might make the broker exit, and on a combined node that also stops the controller's vote.
        node.is_vote_assumed |= matches!(unchecked, UncheckedInput::LogDirEntries { .. });
    }
    node.exit = source.exit.as_ref().map(early_exit);
    node.cluster_id_variable = source.cluster_id_variable();
    node.has_links = source.has_links;
    node.is_container = service.is_some();
    let on_disk = source
        .found
        .iter()
        .filter(|file| NodeFile::is_meta_properties(file));
    let files = source.loaded.disk.files_in("");
    let in_memory =
        files.filter(|file| disk::path::file_name(file.name) == config::meta_properties::FILE_NAME);
    node.is_formatted_in_memory =
        in_memory.count() > on_disk.count() + source.other_directories.len();
    node.other_directories.clone_from(&source.other_directories);
    node
}

fn early_exit(exit: &EntryPointExit) -> EarlyExit {
    let cause = match exit.name() {
        "script-has-other-cluster-id" | "image-has-other-cluster-id" => Cause::OtherClusterId,
        _ => Cause::Configuration,
    };
    let mut early = EarlyExit::new(cause, format!("{exit}; {}", exit.advice()));
    early.is_container = exit.is_container();
    early
}

pub(super) fn release_rules(
    copies: &CopiesArgs,
    steps: &[StepArg],
) -> Result<Vec<Rules>, Diagnosis> {
    let step_assignments = steps.iter().flat_map(|step| match step {
        StepArg::Then(releases) | StepArg::Roll(releases) => releases.0.as_slice(),
        _ => &[],
    });
    let releases = copies
        .on
        .iter()
        .chain(step_assignments)
        .map(|entry| entry.release);
    releases
        .chain(steps.iter().filter_map(StepArg::release))
        .map(|release| copies.override_args().rules_of(release))
        .collect()
}
