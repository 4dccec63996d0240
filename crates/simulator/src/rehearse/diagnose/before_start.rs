//! What the directories show before any start. Kafka's recovery removes much of this evidence.

use disk::path;
use raft_log::FileKind;

use super::cause::Cause;
use super::directories::{log_elsewhere, resync};
use super::facts::{Place, Position};
use super::finding::{Finding, WayOut};
use super::logs::{copied, differing};
use super::quorum::Quorum;
use super::remedies::{move_away, newest_release};
use crate::rehearse::inventory::{DamageKind, Inventory, Source};
use crate::rehearse::journey::Journey;
use crate::rehearse::plan::Plan;
use crate::world::Machine;

/// Corrupt files, and metadata logs in directories where no node looks for them.
pub fn before_start(plan: &Plan, inventory: &Inventory) -> Vec<Finding> {
    let suspects = inventory.sources().iter();
    let suspects: Vec<&Source> = suspects
        .filter(|log| log.is_corrupt() || !log.is_configured)
        .collect();
    if suspects.is_empty() {
        return Vec::new();
    }
    let journey = Journey::new(plan);
    let quorum = Quorum::of(journey.run().world());
    let mut findings = Vec::new();
    for log in suspects {
        let Some(machine) = quorum.world.machine(log.node) else {
            continue;
        };
        findings.extend(corrupt(inventory, machine, log));
        if !log.is_configured {
            let fact = format!(
                "has a metadata log in {}, but looks for it in {}",
                log.dir,
                machine.metadata_dir()
            );
            let finding = Finding::of(Cause::LogElsewhere, log.node, &fact)
                .seen_at(Some(whole(log.folder())));
            findings.push(
                finding
                    .ways(log_elsewhere(&quorum, machine, &log.dir))
                    .ways(leftover(inventory, log)),
            );
        }
    }
    findings
}

fn whole(file: String) -> Place {
    Place {
        file,
        at: Position::Whole,
    }
}

/// A log that was copied to its new place, not moved.
fn leftover(inventory: &Inventory, log: &Source) -> Option<WayOut> {
    let own = inventory.configured().find(|own| own.node == log.node)?;
    let why = format!("the log in {} holds all of it", own.dir);
    (own.end >= log.end && own.conflict(log).is_none())
        .then(|| move_away(log.node, &log.folder(), &why))
}

fn corrupt(inventory: &Inventory, machine: &Machine, log: &Source) -> Vec<Finding> {
    let sound = inventory
        .configured()
        .filter(|other| !other.is_corrupt() && other.end > 0);
    let best = sound
        .max_by_key(|other| other.position())
        .filter(|_| log.is_configured);
    let damage = log
        .damage
        .iter()
        .filter(|one| one.kind == DamageKind::Corrupt);
    let findings = damage.map(|damage| {
        let kind = FileKind::of_name(path::file_name(&damage.file));
        let is_snapshot = matches!(kind, FileKind::Checkpoint | FileKind::Legacy) && log.end > 0;
        let aside = is_snapshot.then(|| {
            move_away(
                log.node,
                &damage.file,
                "the node starts from its other files",
            )
        });
        let replaced = best.filter(|_| kind != FileKind::Legacy);
        let replaced = replaced.map(|best| [copied(best.node, &[log.node]), resync(machine)]);
        Finding::new(Cause::DamagedFile, damage.to_string())
            .seen_at(Some(whole(damage.file.clone())))
            .ways(aside)
            .ways(replaced.into_iter().flatten())
    });
    findings.collect()
}

/// What can explain a loss although every node starts: logs that differ, or bootstrap records that the leader does not read.
pub fn causes_of_loss(plan: &Plan, inventory: &Inventory) -> Vec<Finding> {
    if inventory.is_new_cluster() {
        let sentence = "no metadata log has content yet, and the first active controller appends only the records of its own bootstrap file, if its release reads that file";
        let release = plan.nodes.iter().map(|node| node.release).min();
        return vec![
            Finding::new(Cause::EmptyLog, sentence).ways(release.and_then(newest_release)),
        ];
    }
    differing(inventory)
}
