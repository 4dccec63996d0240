use std::collections::VecDeque;
use std::sync::Arc;

use determinism::Time;
use disk::Disk;
use raft_log::log::{LogConfig, MetadataLog, MissingSnapshot, SafetySteps, Step};

use releases::raft::SingleVoterStart;
use releases::{Rules, Safeguard, mutant}; // `mutant!` is true if a test has injected that bug.

use super::shared::{Cx, PollSchedule, Shared, WaitState};
use super::{Replica, mutants};
use crate::buffer_pool::BufferPool;
use crate::message::Node;
use crate::partition_state::PartitionState;
use crate::purgatory::Purgatory;
use crate::request_manager::RequestManager;
use crate::role::{ElectionWin, Role, State, Unattached};
use crate::timer::Timer;
use crate::{Draws, RaftConfig, RaftFault, VoterSet};

/// Interval between two cleanups of snapshots and segments.
pub(super) const CLEANUP_INTERVAL_MS: i64 = 60_000;

impl Replica {
    /// Opens the partition and restores the role from the stored election state. A sole voter becomes the leader immediately.
    ///
    /// # Errors
    ///
    /// Returns an error if a real process would exit at startup: unreadable files, a missing snapshot, or neither
    /// voters nor bootstrap servers.
    pub fn open(
        config: RaftConfig,
        rules: &Rules,
        now: Time,
        draws: Draws,
        disk: &mut dyn Disk,
    ) -> Result<Replica, RaftFault> {
        let now_ms = config.clock.millis(now);
        let missing_snapshot = match rules.raft.missing_snapshot {
            releases::raft::MissingSnapshot::Fails => MissingSnapshot::Fails,
            releases::raft::MissingSnapshot::Forgotten => MissingSnapshot::Forgotten,
        };
        let log_config = LogConfig {
            missing_snapshot,
            steps: safety_steps(rules),
            ..config.log
        };
        let mut log = MetadataLog::open(disk, &config.partition_dir, log_config, now_ms)?;
        if rules.safeguards.log_is_synced_at_start.is_present() {
            log.flush(disk).map_err(raft_log::log::OpenError::from)?;
        }
        let mut replica = Replica::uninitialized(config, rules, now, now_ms, draws, log)?;
        let mut cx = Cx { now_ms, disk };
        let shared = &mut replica.shared;
        shared.partition.update_state(&mut shared.log, cx.disk)?;
        replica.initialize(&mut cx)?;
        Ok(replica)
    }

    /// Lets a replica that was opened on the files of a running leader go on leading its epoch. Kafka has no such step: a process that
    /// has led must resign at its start. The caller must know that no log has more records of this epoch.
    ///
    /// # Errors
    ///
    /// Returns an error if the replica cannot write.
    pub fn keep_leading(mut self, now: Time, disk: &mut dyn Disk) -> Result<Replica, RaftFault> {
        if self.role.role() == Role::Resigned && self.shared.is_voter() {
            let now_ms = self.shared.config.clock.millis(now);
            let election_win = ElectionWin {
                epoch: self.role.epoch(),
                granting_voters: self.shared.voters().voter_ids().collect(),
            };
            self.on_become_candidate(&mut Cx { now_ms, disk }, Some(election_win))?;
        }
        Ok(self)
    }

    fn uninitialized(
        config: RaftConfig,
        rules: &Rules,
        now: Time,
        now_ms: i64,
        draws: Draws,
        log: MetadataLog,
    ) -> Result<Replica, RaftFault> {
        let static_voters = VoterSet::from_addresses(&config.listener_name, &config.static_voters);
        let servers = bootstrap_nodes(&config);
        if servers.is_empty() {
            return Err(RaftFault::illegal(
                "no value for controller.quorum.bootstrap.servers, and no static voters",
            ));
        }
        let requests =
            RequestManager::new(servers, config.retry_backoff_ms, config.request_timeout_ms);
        let unattached = Unattached {
            epoch: 0,
            leader: None,
            voted_key: None,
            high_watermark: None,
            election_timer: Timer::new(now_ms, i64::MAX),
        };
        let shared = Shared {
            config: Arc::new(config),
            rules: Arc::new(rules.clone()),
            draws,
            log,
            partition: PartitionState::new(static_voters, rules),
            requests,
            waiting_fetches: Purgatory::default(),
            uncommitted: Purgatory::default(),
            buffers: BufferPool::default(),
            listeners: Vec::new(),
            active_listener_count: 0,
            shutdown: None,
            cleanup_timer: Timer::new(now_ms, CLEANUP_INTERVAL_MS),
            outbox: VecDeque::new(),
            next_correlation_id: 0,
            fetched_snapshot: None,
            part_file_count: 0,
            schedule: PollSchedule {
                wait: WaitState {
                    woken: false,
                    timeout_ms: None,
                },
                last_poll: now,
                has_synced: false,
                due: now,
            },
        };
        Ok(Replica {
            role: State::Unattached(unattached),
            shared,
        })
    }

    fn initialize(&mut self, cx: &mut Cx<'_>) -> Result<(), RaftFault> {
        let log_end = self.shared.end_of_log()?;
        let stored = self.read_election(cx)?;
        let state = self.initial_state(cx, &stored, log_end)?;
        if state.role() == Role::Resigned && mutant!(self.shared.rules, LastBatchWrittenAgain) {
            mutants::rewrite_last_batch(&mut self.shared.log, cx)?;
        }
        if !mutant!(self.shared.rules, FirstRoleNotStored) {
            self.store_election(cx, &*state)?;
        }
        self.transition_in_memory(cx, state)?;
        match self.shared.rules.raft.single_voter_start {
            SingleVoterStart::CandidateAtStart => {
                self.resume_role(cx)?;
                if self.shared.is_only_voter() && self.role.role() != Role::Candidate {
                    self.transition_to_candidate(cx)?;
                }
            }
            SingleVoterStart::LeaderDuringInitialize => {
                if self.shared.is_only_voter() && self.role.role() != Role::Candidate {
                    self.start_election(cx)?;
                } else {
                    self.resume_role(cx)?;
                }
            }
        }
        Ok(())
    }

    /// Runs the entry actions of the role that was restored from disk.
    fn resume_role(&mut self, cx: &mut Cx<'_>) -> Result<(), RaftFault> {
        match &self.role {
            State::Candidate(candidate) => {
                let order = self.shared.rules.raft.granting_voters_order;
                let election_win = candidate.election_win(order);
                self.on_become_candidate(cx, election_win)
            }
            State::Follower(_) => {
                self.on_become_follower();
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

/// Selects the syncs and checks that the log performs. A step is omitted if the release lacks it or an injected bug removes it.
fn safety_steps(rules: &Rules) -> SafetySteps {
    let safeguards = &rules.safeguards;
    let omit_if = |is_omitted: bool| {
        if is_omitted {
            Step::Omitted
        } else {
            Step::Done
        }
    };
    let step = |rule: Safeguard| omit_if(!rule.is_present());
    SafetySteps {
        sync_new_names: step(safeguards.new_segment_names_synced),
        sync_epochs: step(safeguards.leader_epochs_synced),
        sync_snapshots: step(safeguards.snapshots_synced),
        verify_snapshots: step(safeguards.snapshot_checksums_verified),
        keep_old_segments: step(safeguards.only_snapshots_free_segments),
        require_first_snapshot: step(safeguards.log_start_needs_snapshot),
        sync_snapshot_names: omit_if(mutant!(rules, CheckpointNameNotSynced)),
        cut_torn_ends: omit_if(mutant!(rules, TornEndStays)),
        fail_on_io_errors: step(safeguards.recovery_error_keeps_log),
        start_at_snapshot: omit_if(mutant!(rules, LogStartsTooLate)),
        keep_first_snapshot: omit_if(mutant!(rules, CheckpointDeletedEarly)),
        keep_first_segment: omit_if(mutant!(rules, StartSegmentDeleted)),
        complete_epochs: step(safeguards.epochs_are_complete),
        note_epochs: omit_if(mutant!(rules, EpochsNotNoted)),
        find_divergence: omit_if(mutant!(rules, DivergenceOverlooked)),
    }
}

/// The bootstrap servers, with ids counting down from −2; or the static voters if no servers are configured.
fn bootstrap_nodes(config: &RaftConfig) -> Vec<Node> {
    if config.bootstrap_servers.is_empty() {
        let voters = config.static_voters.iter().map(|(id, address)| Node {
            id: id.0,
            address: address.clone(),
        });
        return voters.collect();
    }
    (0..)
        .zip(&config.bootstrap_servers)
        .map(|(index, address)| Node {
            id: -2 - index,
            address: address.clone(),
        })
        .collect()
}
