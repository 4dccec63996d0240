//! The rules for every change of a partition: KIP-455 (reassignment), KIP-704 (recovery), KIP-858 (directories), KIP-966 (ELR).

use records::Uuid;
use records::feature::Capability;
use releases::replication::ReassignmentEnd;

use super::metadata::Partition;
use super::response::{Outcome, Stop};
use super::step::Step;

pub(super) const NO_LEADER: i32 = -1;
/// The reserved ids of directories, in their last byte.
const UNASSIGNED: u8 = 1;
const LOST: u8 = 2;

fn reserved(id: u8) -> Uuid {
    Uuid::from_bytes(u128::from(id).to_be_bytes())
}

/// The circumstances of a change.
#[derive(Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Change {
    pub(super) prefers_first: bool,
    pub(super) may_be_unclean: bool,
    pub(super) ignores_elr: bool,
    /// `leaves` is treated as out of service and `returns` as in service, regardless of their registrations.
    pub(super) leaves: Option<i32>,
    pub(super) returns: Option<i32>,
    /// The broker that leaves may have lost data.
    pub(super) is_lossy: bool,
}

impl Step<'_> {
    /// The directory of a new replica. A broker with several directories chooses later.
    pub(super) fn first_directory(&self, broker: i32) -> Uuid {
        let directories = self
            .before
            .brokers
            .get(&broker)
            .map(|broker| &broker.directories);
        match directories.filter(|_| self.can(Capability::DirectoryAssignment)) {
            Some(all) if all.len() > 1 => reserved(UNASSIGNED),
            all => all
                .and_then(|all| all.first().copied())
                .unwrap_or(Uuid::ZERO),
        }
    }

    pub(super) fn is_online(&self, broker: i32, directory: Uuid) -> bool {
        self.before.brokers.get(&broker).is_some_and(|broker| {
            directory != reserved(LOST)
                && (directory.is_reserved()
                    || broker.directories.is_empty()
                    || broker.directories.contains(&directory))
        })
    }

    /// A change in which the topic's config decides about unclean elections.
    pub(super) fn change_of(&self, topic: &str) -> Change {
        let value = self.effective(topic, "unclean.leader.election.enable");
        Change {
            may_be_unclean: value.is_some_and(|value| value.eq_ignore_ascii_case("true")),
            ..Change::default()
        }
    }

    /// The state that results from requesting the change from `old` to `new`.
    pub(super) fn settle(
        &self,
        topic: &str,
        old: &Partition,
        mut new: Partition,
        change: Change,
    ) -> Outcome<Partition> {
        let has_elr = self.has_elr() && !change.ignores_elr;
        self.end_reassignment(&mut new);
        if has_elr {
            let is_safe = new.isr.len() >= self.min_isr(topic)?;
            let lost = change.leaves.filter(|_| change.is_lossy);
            new.elr.extend(&old.isr);
            new.elr
                .retain(|id| !is_safe && !new.isr.contains(id) && Some(*id) != lost);
        }
        let is_unclean;
        (new.leader, is_unclean) = self.leader(old, &new, change, has_elr);
        if new.leader != old.leader && (new.elr.remove(&new.leader) || is_unclean) {
            new.isr = vec![new.leader];
            if is_unclean {
                new.elr.clear();
                new.is_recovering |= !old.is_recovering;
            }
        }
        if !has_elr {
            new.elr.clear();
            if new.isr.is_empty() {
                new.isr.clone_from(&old.isr);
            }
        }
        let lacks = |now: &[i32], before: &[i32]| before.iter().any(|id| !now.contains(id));
        let is_new_epoch = new.leader != old.leader
            || lacks(&new.replicas, &old.replicas)
            || (lacks(&new.isr, &old.isr) && !self.can(Capability::LeaderEpochKeptOnIsrShrink));
        if is_new_epoch && has_elr && new.leader != NO_LEADER {
            new.last_known_leader.clear();
        } else if is_new_epoch && has_elr && old.last_known_leader.is_empty() {
            new.last_known_leader = vec![old.leader];
        }
        let directory = |id: &i32| {
            (
                *id,
                new.directories
                    .get(id)
                    .copied()
                    .unwrap_or_else(|| self.first_directory(*id)),
            )
        };
        new.directories = new.replicas.iter().map(directory).collect();
        new.leader_epoch = old.leader_epoch.wrapping_add(is_new_epoch.into());
        new.epoch = old.epoch.wrapping_add((new != *old).into());
        Ok(new)
    }

    /// The effective minimum ISR size, which is capped at the replica count of the topic's first partition.
    fn min_isr(&self, topic: &str) -> Outcome<usize> {
        let configured = self
            .effective(topic, "min.insync.replicas")
            .map_or(Ok(1), str::parse);
        let replicas = self
            .before
            .partitions_of(topic)
            .next()
            .map_or(0, |first| first.replicas.len());
        Ok(replicas.min(configured.map_err(|_| Stop::NotModelled)?))
    }

    fn end_reassignment(&self, new: &mut Partition) {
        if new.adding.is_empty() && new.removing.is_empty() {
            return;
        }
        let staying = |all: &[i32]| -> Vec<i32> {
            all.iter()
                .copied()
                .filter(|id| !new.removing.contains(id))
                .collect()
        };
        let (replicas, isr) = (staying(&new.replicas), staying(&new.isr));
        let has_all = replicas.iter().all(|id| isr.contains(id));
        let is_complete = match self.rules().replication.reassignment_end {
            ReassignmentEnd::AllInSync => has_all,
            _ => {
                new.adding.iter().all(|id| isr.contains(id))
                    && (has_all || new.adding.len() >= new.removing.len())
            }
        };
        if is_complete && !isr.is_empty() {
            (new.replicas, new.isr) = (replicas, isr);
            new.adding.clear();
            new.removing.clear();
        }
    }

    /// The leader, and whether it may lack committed data.
    fn leader(
        &self,
        old: &Partition,
        new: &Partition,
        change: Change,
        has_elr: bool,
    ) -> (i32, bool) {
        let is_alive = |id: &i32| {
            Some(*id) != change.leaves
                && (Some(*id) == change.returns || self.before.is_in_service(*id))
                && old
                    .directories
                    .get(id)
                    .is_some_and(|directory| self.is_online(*id, *directory))
        };
        let is_complete = |id: &i32| {
            if new.isr.is_empty() {
                new.elr.contains(id)
            } else {
                new.isr.contains(id)
            }
        };
        let preferred = new.replicas.first().filter(|_| change.prefers_first);
        let mut clean = preferred
            .into_iter()
            .chain([&old.leader])
            .chain(&new.replicas)
            .copied();
        if let Some(leader) = clean.find(|id| is_complete(id) && is_alive(id)) {
            return (leader, false);
        }
        let last_known = old
            .last_known_leader
            .iter()
            .filter(|_| has_elr && new.isr.is_empty() && new.elr.is_empty());
        let mut unclean = last_known
            .chain(new.replicas.iter().filter(|_| change.may_be_unclean))
            .copied();
        unclean
            .find(is_alive)
            .map_or((NO_LEADER, false), |leader| (leader, true))
    }
}
