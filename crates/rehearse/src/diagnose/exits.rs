//! Findings about processes that exited, did not start, or hang.

use std::collections::BTreeSet;

use config::ProcessRole;
use disk::path;
use engine::describe::nodes;
use itertools::Itertools as _;
use node::{DirectoryRefusal, ExitReason, NodeView, StartRefusal, Termination};
use raft_log::quorum_state::{self, QuorumStateVersion};
use raft_log::{FileKind, legacy};
use records::NodeId;
use records::feature::METADATA_VERSION;
use releases::raft::StoredElection;
use world::{DownReason, Machine, World};

use super::addresses::{set_static_voters, voters_at_start};
use super::cause::Cause;
use super::directories::{
    LOG_DIRS, format_procedures, mismatched_node_id, reformat, remove_foreign_folders,
    remove_log_dirs, restore_node_ids, resync, start_last,
};
use super::facts::{FileLocation, NodeFacts};
use super::finding::{Finding, RecoveryProcedure};
use super::quorum::{Quorum, meta_property};
use super::shared_procedures::{
    missing_version_procedures, move_away, newer_release, raise_level_on_older_release,
    set_property, write_meta_properties,
};
use crate::facts::{QuorumFacts, has_leader, processes, unsupported};
use crate::lists::{distinct, non_empty};
use crate::plan::Edit;
use crate::stored::{directory_id_in, quorum_state_in, snapshot_id};

/// Explains why a machine's process is down, unless it was stopped on purpose.
pub(super) fn finding(quorum: &Quorum<'_>, machine: &Machine) -> Option<Finding> {
    let down = machine
        .down_reason()
        .filter(|down| down.is_error_exit() || down.hangs())?;
    let facts = &quorum.facts[&machine.id()];
    let (id, release) = (machine.id(), machine.rules().release);
    let verb = if down.hangs() { "hangs" } else { "exits" };
    let exit_finding = |cause: Cause, why: &str| {
        Finding::for_node(cause, id, &format!("{verb} on {release}: {why}"))
    };
    if let Some((cause, why, procedure)) =
        duplicate_log_dir(machine).or_else(|| misnamed_files(machine))
    {
        return Some(exit_finding(cause, &why).with_procedures([procedure]));
    }
    // These exits come from the broker role, so the metadata log procedures below cannot fix them.
    if let Some(
        ExitReason::BrokerRegistration | ExitReason::PartitionFolders | ExitReason::TopicConfig,
    ) = machine.exit_reason()
        && let DownReason::Ended(Termination::Fault { reason, .. }) = down
    {
        return Some(
            exit_finding(Cause::BrokerExits, reason)
                .with_procedures(remove_foreign_folders(machine)),
        );
    }
    if let DownReason::Refused(StartRefusal::Directories(refusal)) = down
        && let Some(finding) = directory_finding(quorum, machine, refusal, &exit_finding)
    {
        return Some(finding);
    }
    if facts.damage.is_empty()
        && !matches!(down, DownReason::Refused(StartRefusal::Config(_)))
        && let Some(former) = former_voters(machine)
    {
        let finding = exit_finding(Cause::OtherVoters, &down.to_string());
        return Some(finding.with_procedures(changed_voters_procedures(quorum, &former)));
    }
    let (cause, why, evidence) = classify_exit(quorum, machine, facts, down);
    let finding = exit_finding(cause, &why).with_evidence(evidence);
    Some(finding.with_procedures(recovery_procedures(quorum, machine, down, cause)))
}

/// Reports the brokers that the controller refuses because their releases lack a finalized feature level.
pub(super) fn outdated_brokers(world: &World) -> Option<Finding> {
    let leader = processes(world).find(|node| node.role() == raft::Role::Leader)?;
    let outdated = world.machines().filter(|machine| {
        let broker = machine.last_process().and_then(NodeView::broker);
        let level = || QuorumFacts::of_node(leader).unsupported_by(machine.rules());
        broker.is_some_and(|broker| broker.refusal().is_some()) && level().is_some()
    });
    let named = nodes(&non_empty(outdated.map(Machine::id))?);
    let releases = world.machines().map(|machine| machine.rules().release);
    let release = releases.max()?;
    let description = format!("the release of {named} is too old for the finalized features");
    let procedure =
        RecoveryProcedure::starting_on(release, format!("start all nodes on {release}"));
    Some(Finding::new(Cause::UnsupportedMetadataVersion, description).with_procedures([procedure]))
}

/// The voters in `quorum-state`, if the machine's release refuses to start because the configured ones differ.
fn former_voters(machine: &Machine) -> Option<Vec<NodeId>> {
    let state = quorum_state_in(machine.disk(), machine.partition_dir())?;
    let QuorumStateVersion::V0 {
        mut current_voters, ..
    } = state.version
    else {
        return None;
    };
    current_voters.sort_unstable();
    let configured = machine.config().server().quorum_voters.iter();
    let configured: BTreeSet<NodeId> = configured.map(|(id, _)| *id).collect();
    (machine.rules().raft.stored_election == StoredElection::SameVoters
        && !current_voters.is_empty()
        && !configured.iter().eq(&current_voters))
    .then_some(current_voters)
}

/// The procedures after a change of the static voters: return to `former`, or let all nodes forget them.
fn changed_voters_procedures(quorum: &Quorum<'_>, former: &[NodeId]) -> Vec<RecoveryProcedure> {
    let machines = || quorum.world.machines();
    let affected = || machines().filter(|machine| former_voters(machine).is_some());
    let removals = affected().map(|machine| Edit::Remove {
        node: machine.id(),
        file: path::join(machine.partition_dir(), quorum_state::FILE_NAME),
    });
    let title = format!(
        "move quorum-state of {} away: it has the former voters, and the last vote",
        nodes(&affected().map(Machine::id).collect_vec())
    );
    let voters =
        |machine: &Machine| voters_at_start(&quorum.facts[&machine.id()], machine.config());
    let restore = set_static_voters(quorum, &machines().flat_map(voters).collect_vec(), former);
    let removal = RecoveryProcedure::new(title, removals);
    restore.into_iter().chain([removal]).collect()
}

fn directory_finding(
    quorum: &Quorum<'_>,
    machine: &Machine,
    refusal: &DirectoryRefusal,
    exit_finding: &dyn Fn(Cause, &str) -> Finding,
) -> Option<Finding> {
    let (id, error) = (machine.id(), machine.down_reason()?.to_string());
    let remove = |dir: &String| remove_log_dirs(machine, std::slice::from_ref(dir));
    Some(match refusal {
        // The `before_start` module proposes the procedures for misplaced logs.
        DirectoryRefusal::MetadataLogElsewhere { .. } => exit_finding(Cause::LogElsewhere, &error),
        DirectoryRefusal::OtherNode { dir, found, .. } => {
            let owner = quorum.world.machine(*found);
            let swapped = owner.and_then(mismatched_node_id);
            let hint = swapped.map_or("", |_| "; if the disks were swapped, swap them back");
            let why = format!(
                "its configuration has node.id={id}, but {dir} belongs to node {found}{hint}"
            );
            let rewrite = rewrite_meta_properties(quorum, machine, machine.metadata_dir());
            let procedures = restore_node_ids(quorum).into_iter().chain(rewrite);
            exit_finding(Cause::OtherNodeId, &why).with_procedures(procedures)
        }
        DirectoryRefusal::NotFormatted { dir } if dir != machine.metadata_dir() => {
            exit_finding(Cause::NotFormatted, &error)
                .with_procedures(format_procedures(quorum, machine))
                .with_procedures(rewrite_meta_properties(quorum, machine, dir))
        }
        DirectoryRefusal::DuplicateDirectoryId { first, second, .. } => {
            exit_finding(Cause::Unclassified, &error)
                .with_procedures(remove(second))
                .with_procedures(remove(first))
        }
        DirectoryRefusal::OtherCluster { dir, .. } => {
            exit_finding(Cause::OtherClusterId, &error).with_procedures(remove(dir))
        }
        _ => return None,
    })
}

fn duplicate_log_dir(machine: &Machine) -> Option<(Cause, String, RecoveryProcedure)> {
    let dirs = machine.config().server().log_dirs.iter();
    let dirs = dirs.map(|dir| path::clean(dir)).collect_vec();
    let duplicate = (0..dirs.len()).rfind(|at| dirs[..*at].contains(&dirs[*at]))?;
    let procedure = set_property(machine.id(), LOG_DIRS, &distinct(dirs.clone()).join(","));
    let why = format!("{LOG_DIRS} has {} twice", dirs[duplicate]);
    Some((Cause::Configuration, why, procedure))
}

fn misnamed_files(machine: &Machine) -> Option<(Cause, String, RecoveryProcedure)> {
    let folder = machine.partition_dir();
    let files = machine.disk().files_in(folder);
    let files = files.filter(|file| FileKind::is_misnamed(file.name));
    let procedures = files.map(|file| {
        let file = path::join(folder, file.name);
        move_away(machine.id(), &file, "its name has no offset")
    });
    let procedure = procedures.reduce(|all, next| all.and(&next))?;
    Some((
        Cause::DamagedFile,
        format!(
            "{folder} has a file that is named like a segment or an index, but without an offset"
        ),
        procedure,
    ))
}

/// The first metadata.version in the files that the release does not support: its location, the level, and the explanation.
fn unsupported_level<'a>(
    machine: &Machine,
    facts: &'a NodeFacts,
) -> Option<(&'a FileLocation, i16, String)> {
    facts.metadata_versions.iter().find_map(|(place, level)| {
        let why = unsupported(METADATA_VERSION, *level, machine.rules())?;
        Some((place, *level, why))
    })
}

/// The cause of an exit, its explanation, and the evidence.
fn classify_exit(
    quorum: &Quorum<'_>,
    machine: &Machine,
    facts: &NodeFacts,
    down: &DownReason,
) -> (Cause, String, Option<FileLocation>) {
    let damage = |is_selected: &dyn Fn(&str) -> bool| {
        let mut damage = facts.damage.iter();
        let (place, why) = damage.find(|(place, _)| is_selected(path::file_name(&place.file)))?;
        let why = format!("{} cannot be used: {why}", path::file_name(&place.file));
        Some((Cause::DamagedFile, why, Some(place.clone())))
    };
    let error = down.to_string();
    let exited_empty = facts.batches.is_empty() && matches!(down, DownReason::Ended(_));
    if machine.exit_reason() == Some(ExitReason::DiskError)
        && machine.disk().degraded_operations() > 0
    {
        // A write that fails can leave a damaged file, which is then the consequence of the exit.
        (Cause::Unclassified, error, None)
    } else if let Some(damage) = damage(&|name| error.contains(name)) {
        // A fatal fault carries only its text, so the damaged file is recognized by its name.
        damage
    } else if let Some((place, _, why)) = unsupported_level(machine, facts) {
        let why = format!("{} has {why}", path::file_name(&place.file));
        (Cause::UnsupportedMetadataVersion, why, Some(place.clone()))
    } else if exited_empty && has_leader(quorum.world) {
        let why = "its log is empty, and it learned of a leader before it knew the voters: it has to start after the others";
        (Cause::StartedTooEarly, why.into(), None)
    } else if let Some(damage) = damage(&|name| name.ends_with(".checkpoint")) {
        damage
    } else if facts.log_start() == 0 && facts.lacks_metadata_version() {
        let why = "its log holds metadata records but no metadata.version, since a controller was interrupted at its first activation";
        let log = facts.log_location();
        (Cause::NoMetadataVersion, why.into(), Some(log))
    } else {
        (Cause::Unclassified, error, None)
    }
}

/// The candidate procedures, from the least invasive to the most destructive.
fn recovery_procedures(
    quorum: &Quorum<'_>,
    machine: &Machine,
    down: &DownReason,
    cause: Cause,
) -> Vec<RecoveryProcedure> {
    let (id, release) = (machine.id(), machine.rules().release);
    let (facts, dir, mut procedures) = (&quorum.facts[&id], machine.metadata_dir(), Vec::new());
    if cause == Cause::UnsupportedMetadataVersion
        && let Some((_, level, _)) = unsupported_level(machine, facts)
    {
        procedures.extend(newer_release(release, level));
        procedures.extend(raise_level_on_older_release(quorum, release, level));
    }
    for (location, _) in &facts.damage {
        procedures.extend(remove_damaged_file(facts, location));
    }
    if matches!(down, DownReason::Refused(StartRefusal::Directories(_))) {
        procedures.extend(format_procedures(quorum, machine));
        procedures.extend(rewrite_meta_properties(quorum, machine, dir));
    }
    let file = path::join(dir, legacy::FILE_NAME);
    if machine.disk().peek(&file).is_some() {
        let why = if facts.finalized_metadata_version().is_some() {
            "the log has a metadata.version of its own"
        } else {
            "a controller then begins with the metadata.version of its release"
        };
        procedures.push(move_away(id, &file, why));
    }
    if facts.lacks_metadata_version() {
        procedures.extend(missing_version_procedures(quorum, release));
    }
    if quorum.facts.len() > 1 {
        procedures.insert(0, start_last(id));
        procedures.push(resync(machine));
    }
    procedures.extend(reformat(quorum));
    procedures
}

/// A procedure that rewrites the `meta.properties` of `dir` with the ids that are still known.
fn rewrite_meta_properties(
    quorum: &Quorum<'_>,
    machine: &Machine,
    dir: &str,
) -> Option<RecoveryProcedure> {
    let id = machine.id();
    // With a new node id, a broker marks its partitions as stray. That is harmless only if the disk is a clone and the original exists.
    let is_broker = machine.has_role(ProcessRole::Broker);
    let owner = mismatched_node_id(machine);
    let is_clone = owner
        .and_then(|id| quorum.world.machine(id))
        .is_some_and(|owner| {
            mismatched_node_id(owner).is_none() && meta_property(owner, "cluster.id").is_some()
        });
    // An empty directory must be formatted instead: with its old ids, it would vote as if it still had its log.
    let is_empty = machine
        .disk()
        .files_in(dir)
        .all(|file| file.name.starts_with('.'));
    if is_empty || (is_broker && owner.is_some() && !is_clone) {
        return None;
    }
    let stored_id = directory_id_in(machine.disk(), dir);
    let stored_id = stored_id.filter(|id| !id.is_reserved() && !is_clone);
    let voter_id = quorum
        .voter_directory(id)
        .filter(|_| dir == machine.metadata_dir());
    let directory = voter_id.or(stored_id);
    let cluster = meta_property(machine, "cluster.id");
    let cluster = cluster.as_deref().or(quorum.cluster_id());
    Some(write_meta_properties(id, dir, cluster, directory))
}

/// A procedure that moves a damaged file away, if the node can start without it.
fn remove_damaged_file(facts: &NodeFacts, location: &FileLocation) -> Option<RecoveryProcedure> {
    let name = path::file_name(&location.file);
    let why = match FileKind::from_name(name) {
        FileKind::QuorumState => "the node forgets for whom it voted last",
        FileKind::Checkpoint if snapshot_id(name).is_none() => "no controller wrote it",
        FileKind::Checkpoint if facts.log_start() == 0 => {
            "the log holds the same from its beginning"
        }
        FileKind::Segment => "the log goes on where it ended before",
        FileKind::Unknown => "no controller needs it",
        _ => return None,
    };
    Some(move_away(facts.node, &location.file, why))
}
