//! Replays the recorded failures of leaders: a leader was killed while writing, or could not complete its activation.

use engine::observer::JournalEvent;
use records::NodeId;

use super::actions::is_registration_of;
use super::header::join_ids;
use super::player::{Player, StepResult, has_active_controller};
use super::recording::{LogEffect, log_effects};
use crate::recorded::histories::{KillDuring, RecordedAction};
use crate::recorded::{Batch, Record};

impl Player<'_> {
    /// Replays a failover: the leader is killed while it writes, another node is elected, and the killed node restarts.
    pub(super) fn kill_during_write(
        &mut self,
        entry: &RecordedAction,
        action: &KillDuring,
    ) -> StepResult<()> {
        let number = entry.number;
        let Some(killed) = action.killed.map(NodeId) else {
            self.report_difference("the recording does not say who was killed");
            return Ok(());
        };
        let effects = log_effects(entry);
        let election_index = effects.iter().position(LogEffect::is_election);
        let (before, after) = effects.split_at(election_index.unwrap_or(effects.len()));
        self.await_effects(before)?;
        let truncated = entry.truncated.iter();
        let lost_offsets: Vec<i64> = truncated
            .filter(|batch| {
                !batch.control && !batch.records.iter().all(Record::is_controller_registration)
            })
            .map(|batch| batch.offset)
            .collect();
        let log_end_offset = self
            .sim
            .node(killed)
            .map(|node| node.replica().log_end_offset());
        if let (Some(first), Some(last)) = (lost_offsets.first(), lost_offsets.last()) {
            // Let all followers catch up first, so that the log of the recorded successor is recent enough to win the election.
            self.await_catch_up()?;
            self.execute(&format!("isolate {killed}"))?;
            self.inject_batches(
                &format!("{number}/truncated/{first}-{last}"),
                " uncommitted",
            )?;
        }
        self.execute(&format!("crash {killed}"))?;
        self.last_stopped = vec![killed];
        self.cancel_registration_delay(killed);
        self.heal()?;
        if let Some((LogEffect::NewLeader(candidate, batch), rest)) = after.split_first() {
            self.favour_candidate(*candidate)?;
            self.await_new_epoch(*candidate, batch)?;
            self.heal()?;
            let registration_index = rest
                .iter()
                .position(|effect| is_registration_of(effect, killed));
            let (while_down, after_restart) =
                rest.split_at(registration_index.unwrap_or(rest.len()));
            self.await_effects(while_down)?;
            self.restart_killed(
                killed,
                registration_index.is_none() && self.should_delay_registration(number, killed),
            )?;
            self.await_effects(after_restart)?;
        } else {
            self.restart_killed(killed, self.should_delay_registration(number, killed))?;
        }
        self.await_catch_up()?;
        if !lost_offsets.is_empty() {
            self.check_truncation(killed, log_end_offset);
        }
        Ok(())
    }

    fn restart_killed(&mut self, killed: NodeId, delay_registration: bool) -> StepResult<()> {
        self.execute(&format!("start {killed}"))?;
        if delay_registration {
            self.delay_registration(killed)?;
        }
        Ok(())
    }

    /// Checks that the node's last truncation was to `log_end_offset`, its end offset before the uncommitted records.
    fn check_truncation(&mut self, id: NodeId, log_end_offset: Option<i64>) {
        let truncated_to = self
            .sim
            .run
            .observer()
            .journal()
            .iter()
            .rev()
            .find_map(|entry| {
                let JournalEvent::Truncated { to, .. } = entry.what else {
                    return None;
                };
                (entry.node == Some(id)).then_some(to)
            });
        if truncated_to != log_end_offset {
            self.report_difference(format!(
                "node {id} should cut its log to {log_end_offset:?}, and last cut it to {truncated_to:?}"
            ));
        }
    }

    /// Replays an interrupted activation: data batches are not replicated until one process becomes active for the second time.
    pub(super) fn interrupt_activation(&mut self, entry: &RecordedAction) -> StepResult<()> {
        let effects = log_effects(entry);
        let elections = effects.iter().take_while(|effect| effect.is_election());
        let election_count = elections.count();
        self.execute("drop data-fetch-response")?;
        let voters = self.recording.voters();
        self.execute(&format!("start {}", join_ids(&voters)))?;
        for id in &voters {
            self.register_directory_id(*id);
        }
        self.delay_pending_registrations(&effects)?;
        for (index, effect) in effects[..election_count].iter().enumerate() {
            let LogEffect::NewLeader(candidate, batch) = effect else {
                continue;
            };
            // If a leader is re-elected without having written data, no follower replicated its first epoch.
            let is_reelected = matches!(effects.get(index + 1), Some(LogEffect::NewLeader(next, _)) if next == candidate);
            let is_unreplicated = is_reelected && !has_data_in_epoch(entry, batch);
            if is_unreplicated {
                self.execute("drop fetch-response")?;
            }
            self.favour_candidate(*candidate)?;
            if self.await_leader(*candidate)? && !is_unreplicated {
                self.await_commit(batch.end())?;
            }
            if is_unreplicated {
                self.await_resignation(*candidate)?;
            }
            self.heal()?;
            self.execute("drop data-fetch-response")?;
        }
        self.run_until("active and no writable", 10, has_active_controller)?;
        self.heal()?;
        self.await_effects(&effects[election_count..])?;
        self.execute("run 5s").map(|_| ())
    }
}

/// Whether the action wrote any data batch in the epoch of `batch`, including batches that were later truncated.
fn has_data_in_epoch(entry: &RecordedAction, batch: &Batch) -> bool {
    let mut batches = entry.records.iter().chain(&entry.truncated);
    batches.any(|other| !other.control && other.epoch == batch.epoch)
}
