//! Findings about processes that exited, did not start, or hang.

use config::ProcessRole;
use disk::path;
use node::{DirectoryRefusal, Ended, ExitReason, StartRefusal};
use raft_log::checkpoint::{parse_name, snapshot_file_name};
use raft_log::{FileKind, legacy};
use records::feature::METADATA_VERSION;
use world::{Down, Machine};

use super::cause::Cause;
use super::directories::{
    LOG_DIRS, other_node_id, reformat, restore_node_ids, resync, set, start_last, unformatted,
    without_dirs, without_foreign_folders,
};
use super::facts::{NodeFacts, Place};
use super::finding::{Finding, RecoveryProcedure};
use super::quorum::{Quorum, stored, stored_in};
use super::shared_procedures::{
    meta_properties, move_away, newer_release, raise_before, without_version,
};
use crate::facts::unsupported;

/// Explains why a machine's process is down, unless it was stopped on purpose.
pub(super) fn finding(quorum: &Quorum<'_>, machine: &Machine) -> Option<Finding> {
    let down = machine
        .down()
        .filter(|down| down.by_itself() || down.hangs())?;
    let facts = &quorum.facts[&machine.id()];
    let (id, release) = (machine.id(), machine.rules().release);
    let verb = if down.hangs() { "hangs" } else { "exits" };
    let exit_finding = |cause: Cause, why: &str| {
        Finding::for_node(cause, id, &format!("{verb} on {release}: {why}"))
    };
    if let Some((cause, why, procedure)) = listed_twice(machine).or_else(|| misnamed_files(machine))
    {
        return Some(exit_finding(cause, &why).with_procedures([procedure]));
    }
    // No change of the metadata log helps here.
    if let Some(
        ExitReason::BrokerRegistration | ExitReason::PartitionFolders | ExitReason::TopicConfig,
    ) = machine.exit_reason()
        && let Down::Ended(Ended::Fault { reason, .. }) = down
    {
        return Some(
            exit_finding(Cause::BrokerExits, reason)
                .with_procedures(without_foreign_folders(machine)),
        );
    }
    if let Down::Refused(StartRefusal::Directories(refusal)) = down
        && let Some(finding) = directory_finding(quorum, machine, refusal, &exit_finding)
    {
        return Some(finding);
    }
    let finding = match reason(quorum, machine, facts, down) {
        Reason::Damage(place, why) => {
            let file = path::file_name(&place.file);
            exit_finding(Cause::DamagedFile, &format!("{file} cannot be used: {why}")).with_evidence(Some(place.clone()))
        }
        Reason::Level(place, _, why) => {
            let file = path::file_name(&place.file);
            exit_finding(Cause::UnsupportedMetadataVersion, &format!("{file} has {why}")).with_evidence(Some(place.clone()))
        }
        Reason::TooEarly => exit_finding(
            Cause::StartedTooEarly,
            "its log is empty, and it learned of a leader before it knew the voters: it has to start after the others",
),
        Reason::NoMetadataVersion => exit_finding(
            Cause::NoMetadataVersion,
            "its log holds metadata records but no metadata.version, since a controller was interrupted at its first activation",
)
        .with_evidence(Some(facts.log_place())),
        Reason::Other => exit_finding(Cause::OwnWords, &down.to_string()),
    };
    Some(finding.with_procedures(recovery_procedures(quorum, machine, facts, down)))
}

fn directory_finding(
    quorum: &Quorum<'_>,
    machine: &Machine,
    refusal: &DirectoryRefusal,
    exit_finding: &dyn Fn(Cause, &str) -> Finding,
) -> Option<Finding> {
    let (id, error) = (machine.id(), machine.down()?.to_string());
    match refusal {
        // `before_start` has the procedures: it also finds logs that Kafka does not notice.
        DirectoryRefusal::MetadataLogElsewhere { .. } => {
            return Some(exit_finding(Cause::LogElsewhere, &error));
        }
        DirectoryRefusal::OtherNode { dir, found, .. } => {
            let why = format!(
                "its configuration has node.id={id}, but {dir} belongs to node {found}{}",
                if quorum
                    .world
                    .machine(*found)
                    .is_some_and(|other| other_node_id(other).is_some())
                {
                    "; if the disks were swapped, swap them back"
                } else {
                    ""
                }
            );
            let finding =
                exit_finding(Cause::OtherNodeId, &why).with_procedures(restore_node_ids(quorum));
            return Some(finding.with_procedures(rewrite_meta_properties(quorum, machine)));
        }
        DirectoryRefusal::NotFormatted { dir } if dir != machine.metadata_dir() => {
            return Some(
                exit_finding(Cause::NotFormatted, &error)
                    .with_procedures(unformatted(quorum, machine)),
            );
        }
        DirectoryRefusal::DuplicateDirectoryId { first, second, .. } => {
            let procedures = [second, first]
                .into_iter()
                .filter_map(|dir| without_dirs(machine, std::slice::from_ref(dir)));
            return Some(exit_finding(Cause::OwnWords, &error).with_procedures(procedures));
        }
        DirectoryRefusal::OtherCluster { dir, .. } => {
            let finding = exit_finding(Cause::OtherClusterId, &error);
            return Some(finding.with_procedures(without_dirs(machine, std::slice::from_ref(dir))));
        }
        _ => {}
    }
    None
}

fn listed_twice(machine: &Machine) -> Option<(Cause, String, RecoveryProcedure)> {
    let (id, mut dirs) = (machine.id(), Vec::new());
    let mut duplicate = None;
    for dir in &machine.config().server().log_dirs {
        let dir = path::clean(dir);
        if dirs.contains(&dir) {
            duplicate = Some(dir);
        } else {
            dirs.push(dir);
        }
    }
    let value = dirs.join(",");
    let procedure = RecoveryProcedure::new(
        format!("set {LOG_DIRS}={value} in the configuration of node {id}"),
        vec![set(id, LOG_DIRS, Some(value))],
    );
    Some((
        Cause::Configuration,
        format!("{LOG_DIRS} has {} twice", duplicate?),
        procedure,
    ))
}

fn misnamed_files(machine: &Machine) -> Option<(Cause, String, RecoveryProcedure)> {
    let folder = machine.partition_dir();
    let files = machine
        .disk()
        .files_in(folder)
        .filter(|file| raft_log::FileKind::is_misnamed(file.name));
    let procedures = files.map(|file| {
        move_away(
            machine.id(),
            &path::join(folder, file.name),
            "its name has no offset",
        )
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

enum Reason<'a> {
    /// The error message of the process names this file.
    Damage(&'a Place, String),
    /// A level that the release does not support, and why not.
    Level(&'a Place, i16, String),
    /// The log is empty, and the other nodes already have a leader.
    TooEarly,
    /// The log has metadata records but no `metadata.version`.
    NoMetadataVersion,
    Other,
}

fn reason<'a>(
    quorum: &Quorum<'_>,
    machine: &Machine,
    facts: &'a NodeFacts,
    down: &Down,
) -> Reason<'a> {
    let error = down.to_string();
    let is_in_error = |place: &Place| error.contains(path::file_name(&place.file));
    let is_checkpoint = |place: &Place| place.file.ends_with(".checkpoint");
    let damage = |is_selected: &dyn Fn(&Place) -> bool| {
        let mut damage = facts.damage.iter();
        let found = damage.find(|(place, _)| is_selected(place));
        found.map(|(place, why)| Reason::Damage(place, why.clone()))
    };
    let mut levels = facts.metadata_versions.iter();
    let unsupported_level = levels.find_map(|(place, level)| {
        let why = unsupported(METADATA_VERSION, *level, machine.rules())?;
        Some(Reason::Level(place, *level, why))
    });
    let is_new = facts.batches.is_empty() && matches!(down, Down::Ended(_));
    let too_early = is_new && quorum.has_leader();
    damage(&is_in_error)
        .or(unsupported_level)
        .or(too_early.then_some(Reason::TooEarly))
        .or_else(|| damage(&is_checkpoint))
        .unwrap_or(
            if facts.log.0 == 0 && facts.holds_metadata && facts.finalized().is_none() {
                Reason::NoMetadataVersion
            } else {
                Reason::Other
            },
        )
}

/// The candidate procedures, from the least invasive to the most destructive.
fn recovery_procedures(
    quorum: &Quorum<'_>,
    machine: &Machine,
    facts: &NodeFacts,
    down: &Down,
) -> Vec<RecoveryProcedure> {
    let (id, release) = (machine.id(), machine.rules().release);
    let mut procedures = Vec::new();
    if let Reason::Level(_, level, _) = reason(quorum, machine, facts, down) {
        procedures.extend(newer_release(release, level));
        procedures.extend(raise_before(quorum, release, level));
    }
    for (place, _) in &facts.damage {
        procedures.extend(remove_damaged_file(facts, place));
    }
    if matches!(down, Down::Refused(StartRefusal::Directories(_))) {
        procedures.extend(unformatted(quorum, machine));
        procedures.extend(rewrite_meta_properties(quorum, machine));
    }
    let file = path::join(machine.metadata_dir(), legacy::FILE_NAME);
    if machine.disk().look(&file).is_some() {
        let why = if facts.finalized().is_some() {
            "the log has a metadata.version of its own"
        } else {
            "a controller then begins with the metadata.version of its release"
        };
        procedures.push(move_away(id, &file, why));
    }
    if facts.holds_metadata && facts.finalized().is_none() {
        procedures.extend(without_version(quorum, release));
    }
    if quorum.facts.len() > 1 {
        procedures.insert(0, start_last(id));
        procedures.push(resync(machine));
    }
    procedures.extend(reformat(quorum));
    procedures
}

/// A new `meta.properties` for the metadata directory, with the ids that are still known.
fn rewrite_meta_properties(quorum: &Quorum<'_>, machine: &Machine) -> Option<RecoveryProcedure> {
    let (id, dir) = (machine.id(), machine.metadata_dir());
    // Under another id, a broker's partitions become stray. That is harmless only for a clone of a disk that still exists.
    let is_broker = machine.config().server().has_role(ProcessRole::Broker);
    let owner = other_node_id(machine);
    let is_clone = owner
        .and_then(|id| quorum.world.machine(id))
        .is_some_and(|owner| {
            other_node_id(owner).is_none() && stored(owner, "cluster.id").is_some()
        });
    // An empty directory must be formatted instead: with its old ids, it would vote as if it still had its log.
    let is_empty = machine
        .disk()
        .files_in(dir)
        .all(|file| file.name.starts_with('.'));
    if is_empty || (is_broker && owner.is_some() && !is_clone) {
        return None;
    }
    let own = stored_in(machine, dir, "directory.id").and_then(|text| text.parse().ok());
    let own = own.filter(|own: &records::Uuid| !own.is_reserved() && !is_clone);
    let directory = quorum.voter_directory(id).or(own);
    let cluster = stored(machine, "cluster.id");
    Some(meta_properties(
        id,
        dir,
        cluster.as_deref().or(quorum.cluster_id()),
        directory,
    ))
}

/// A procedure that moves a damaged file away, if the node can start without it.
fn remove_damaged_file(facts: &NodeFacts, place: &Place) -> Option<RecoveryProcedure> {
    let name = path::file_name(&place.file);
    let why = match FileKind::of_name(name) {
        FileKind::QuorumState => "the node forgets for whom it voted last",
        FileKind::Checkpoint if !is_checkpoint(name) => "no controller wrote it",
        FileKind::Checkpoint if facts.log.0 == 0 => "the log holds the same from its beginning",
        FileKind::Segment => "the log goes on where it ended before",
        FileKind::Unknown => "no controller needs it",
        _ => return None,
    };
    Some(move_away(facts.node, &place.file, why))
}

/// Whether Kafka would give this name to a snapshot.
fn is_checkpoint(name: &str) -> bool {
    let parsed = parse_name(name).ok().flatten();
    parsed.is_some_and(|parsed| snapshot_file_name(parsed.id) == name)
}
