//! Repeats the recorded failures of leaders: a leader was killed while writing, or could not complete its activation.

use records::NodeId;
use simulator::observer::JournalEvent;

use super::actions::registers;
use super::header::ids;
use super::player::{Player, StepResult, leader};
use super::recording::{Item, items};
use crate::recorded::lived::{KillDuring, RecordedAction};
use crate::recorded::{Batch, Record};

impl Player<'_, '_, '_> {
    /// The leader was killed while it wrote, another one became leader, and the killed one returned.
    pub(super) fn kill_during(
        &mut self,
        entry: &RecordedAction,
        action: &KillDuring,
    ) -> StepResult<()> {
        let n = entry.n;
        let Some(killed) = action.killed.map(NodeId) else {
            self.differ("the recording does not say who was killed");
            return Ok(());
        };
        let parts = items(entry);
        let index = parts
            .iter()
            .position(|item| matches!(item, Item::NewLeader(..)));
        let (before, after) = parts.split_at(index.unwrap_or(parts.len()));
        self.await_effect(before)?;
        let tail = entry.truncated.iter();
        let tail: Vec<i64> = tail
            .filter(|batch| !batch.control && !batch.records.iter().all(Record::is_registration))
            .map(|batch| batch.offset)
            .collect();
        let end = self
            .session
            .node(killed)
            .map(|node| node.replica().log_end_offset());
        if let (Some(first), Some(last)) = (tail.first(), tail.last()) {
            // Only a follower with the longest log can win the next election.
            self.await_catch_up()?;
            self.execute(&format!("isolate {killed}"))?;
            self.write(&format!("{n}/truncated/{first}-{last}"), " uncommitted")?;
        }
        self.execute(&format!("crash {killed}"))?;
        self.last_stopped = vec![killed];
        self.forget_held(killed);
        self.heal()?;
        if let Some((Item::NewLeader(wanted, batch), rest)) = after.split_first() {
            self.favour_candidate(*wanted)?;
            if self.await_leader(*wanted)? {
                self.await_activation(batch)?;
            }
            self.heal()?;
            let return_index = rest.iter().position(|item| registers(item, killed));
            let (rest, last) = rest.split_at(return_index.unwrap_or(rest.len()));
            self.await_effect(rest)?;
            self.restart_killed(
                killed,
                return_index.is_none() && self.should_delay_registration(n, killed),
            )?;
            self.await_effect(last)?;
        } else {
            self.restart_killed(killed, self.should_delay_registration(n, killed))?;
        }
        self.await_catch_up()?;
        if !tail.is_empty() {
            self.check_truncation(killed, end);
        }
        Ok(())
    }

    fn restart_killed(&mut self, killed: NodeId, delay_registration: bool) -> StepResult<()> {
        self.execute(&format!("start {killed}"))?;
        if delay_registration {
            self.hold(killed)?;
        }
        Ok(())
    }

    /// Checks that the node's log was truncated to the end offset before the records that were never committed.
    fn check_truncation(&mut self, id: NodeId, end: Option<i64>) {
        let cut = self.session.journal().iter().rev().find_map(|entry| {
            let JournalEvent::Truncated { to, .. } = entry.what else {
                return None;
            };
            (entry.node == Some(id)).then_some(to)
        });
        if cut != end {
            self.differ(format!(
                "node {id} should cut its log to {end:?}, and last cut it to {cut:?}"
            ));
        }
    }

    /// Batches of data records were delayed between the controllers, until one process became active for the second
    /// time.
    pub(super) fn interrupt_activation(&mut self, entry: &RecordedAction) -> StepResult<()> {
        let parts = items(entry);
        let leaders = parts
            .iter()
            .take_while(|item| matches!(item, Item::NewLeader(..)));
        let count = leaders.count();
        self.execute("drop data-fetch-response")?;
        let all = self.recording.voters();
        self.execute(&format!("start {}", ids(&all)))?;
        for id in &all {
            self.learn_directory(*id);
        }
        self.hold_unregistered(&parts)?;
        for (index, item) in parts[..count].iter().enumerate() {
            let Item::NewLeader(wanted, batch) = item else {
                continue;
            };
            // A leader began an epoch that no node followed, and then began again. The other nodes received none of
            // its batches.
            let is_reelected =
                matches!(parts.get(index + 1), Some(Item::NewLeader(next, _)) if next == wanted);
            let silent = is_reelected && !has_data_of(entry, batch);
            if silent {
                self.execute("drop fetch-response")?;
            }
            self.favour_candidate(*wanted)?;
            if self.await_leader(*wanted)? && !silent {
                self.await_activation(batch)?;
            }
            if silent {
                self.until(&format!("no leader {wanted}"), 60, |world| {
                    leader(world) != Some(*wanted)
                })?;
            }
            self.heal()?;
            self.execute("drop data-fetch-response")?;
        }
        self.until("active and no writable", 10, |world| {
            leader(world)
                .and_then(|id| world.machine(id)?.node())
                .is_some_and(node::Node::is_active)
        })?;
        self.heal()?;
        self.await_effect(&parts[count..])?;
        self.execute("run 5s").map(|_| ())
    }
}

/// Whether there are records of the epoch that a batch begins, truncated or not.
fn has_data_of(entry: &RecordedAction, batch: &Batch) -> bool {
    let mut all = entry.records.iter().chain(&entry.truncated);
    all.any(|other| !other.control && other.epoch == batch.epoch)
}
