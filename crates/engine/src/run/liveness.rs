//! Waits for conditions, and classifies the state of a cluster that violates a liveness property.

use determinism::Time;
use invariants::Breach;
use invariants::known_failures::Precondition;
use node::{ExitReason, NodeView};
use raft::Role;
use records::feature::METADATA_VERSION;
use records::metadata::MetadataRecord;
use records::{NodeId, ReplicaKey};
use releases::raft::{
    ElectionBackoff, ElectionLoss, ObserverFetchTimeout, PreVote, ZeroCheckpointOffer,
};
use scenario::condition::{Clause, Condition, Entity, Fact};
use scenario::{Problem, duration};
use world::Machine;

use super::{Agent, Run, facts_of, positive_facts};
use crate::observer::EventData;

/// On the slowest links of random runs, up to one split vote in 10 lasts for three minutes.
const MAX_SPLIT_VOTE: Time = Time::from_secs(900);

/// How far back to look for an exit when detecting a crash loop. The window exceeds the delay before an automatic restart.
const CRASH_LOOP_WINDOW: Time = Time::from_secs(5);

/// What holds if [`Run::offers_zero_checkpoint`] does.
pub(super) const ZERO_CHECKPOINT_PRECONDITIONS: [Precondition; 2] = [
    Precondition::OlderThanTool,
    Precondition::MisreadZeroCheckpoint,
];

fn is_about_partitions(fact: &Fact) -> bool {
    match fact {
        Fact::Exists(entity, _) => matches!(**entity, Entity::Partition { .. }),
        _ => matches!(fact, Fact::Partitions(..) | Fact::InIsr(_)),
    }
}

const LONGEST_SHORT_START: Time = Time::from_secs(15);

impl Run {
    /// A time limit, plus the whole seconds that the starting processes still need, and [`Self::long_start`].
    pub fn after_starts(&self, limit: Time) -> Time {
        let remaining = self.world.remaining_start_time().as_micros();
        limit + Time::from_secs(remaining.div_ceil(1_000_000)) + self.long_start()
    }

    /// What a built-in limit must add for a start during its wait, as after a crash. The limits have room for a short one.
    pub fn long_start(&self) -> Time {
        let longest = self.world.environment().start().1;
        if longest > LONGEST_SHORT_START {
            longest
        } else {
            Time::ZERO
        }
    }

    /// Waits until a condition holds, but at most for `within`. After a timeout, the inner `Err` describes the actual state, and the
    /// invariant with the id `invariant`, if any, is reported as violated.
    ///
    /// # Errors
    ///
    /// Fails if [`Self::advance`] fails.
    pub fn wait(
        &mut self,
        condition: &Condition,
        within: Time,
        invariant: Option<&str>,
        agent: &mut (impl Agent + ?Sized),
    ) -> Result<Result<(), String>, Problem> {
        let is_met = self.advance(self.now() + within, agent, |run| run.holds(condition))?;
        Ok(self.conclude_wait(condition, within, invariant, is_met))
    }

    /// The result of [`Self::wait`], for a caller that has advanced the time itself.
    #[doc(hidden)]
    pub fn conclude_wait(
        &mut self,
        condition: &Condition,
        within: Time,
        invariant: Option<&str>,
        is_met: bool,
    ) -> Result<(), String> {
        self.observer.record_liveness_check(invariant);
        if is_met {
            return Ok(());
        }
        let (text, within) = (condition.without_secrets(), duration::print(within));
        let actual = self.explain(condition);
        let message = format!("`{text}` did not hold within {within}: {actual}");
        Err(self.report_violation(invariant, condition, message))
    }

    /// Advances time by `length`, while a condition must hold. If it stops holding, this returns early, the inner `Err`
    /// describes the actual state, and `invariant`, if any, is reported as violated.
    ///
    /// # Errors
    ///
    /// Fails if [`Self::advance`] fails.
    pub fn run_while(
        &mut self,
        condition: &Condition,
        length: Time,
        invariant: Option<&str>,
        agent: &mut (impl Agent + ?Sized),
    ) -> Result<Result<(), String>, Problem> {
        self.observer.record_liveness_check(invariant);
        let (deadline, was_true) = (self.now() + length, self.holds(condition));
        if !self.advance(deadline, agent, |run| !run.holds(condition))? {
            return Ok(Ok(()));
        }
        let (text, actual) = (condition.without_secrets(), self.explain(condition));
        let unmet = format!("`{text}` stopped holding: {actual}");
        let is_about_leader =
            |clause: &Clause| matches!(clause.fact, Fact::Leads(..) | Fact::LeaderUnchanged);
        match invariant {
            Some(id) if was_true && condition.clauses.iter().any(is_about_leader) => {
                let now = self.now();
                let breach = Breach::LeaderDeposed {
                    unmet: unmet.clone(),
                };
                self.observer.report_liveness_violation(now, id, breach);
                Ok(Err(unmet))
            }
            _ => Ok(Err(self.report_violation(invariant, condition, unmet))),
        }
    }

    /// Checks that a condition holds now. If not, the error describes the actual state, and `invariant`, if any, is reported as violated.
    pub fn expect(&mut self, condition: &Condition, invariant: Option<&str>) -> Result<(), String> {
        self.observer.record_liveness_check(invariant);
        if self.holds(condition) {
            return Ok(());
        }
        let text = condition.without_secrets();
        let (actual, hint) = (self.explain(condition), self.exited_hint(condition));
        let message = format!("expected {text}; {actual}{hint}");
        Err(self.report_violation(invariant, condition, message))
    }

    /// A hint for a failed `exited` condition that probably should be `down`; otherwise empty.
    pub(crate) fn exited_hint(&self, condition: &Condition) -> &'static str {
        let was_stopped = |machine: &Machine| {
            machine
                .down_reason()
                .is_some_and(|down| !down.is_error_exit())
        };
        let suggests_down = positive_facts(condition).any(|fact| match fact {
            Fact::Exited(nodes, _) => self.select_machines(nodes).any(was_stopped),
            _ => false,
        });
        if suggests_down {
            "; `exited` excludes injected crashes and clean stops, and `down` includes them"
        } else {
            ""
        }
    }

    /// Reports a violation of the liveness property `id`, if any, and returns the message unchanged.
    fn report_violation(
        &mut self,
        id: Option<&str>,
        condition: &Condition,
        message: String,
    ) -> String {
        if let Some(id) = id {
            let (now, breach) = (self.now(), self.classify_stall(condition, message.clone()));
            for fact in facts_of(condition) {
                if self.is_blocked_by_retired_controller(fact) {
                    self.observer
                        .record_precondition(now, Precondition::RetiredController);
                }
                if is_about_partitions(fact) && self.has_cleared_elr() {
                    self.observer
                        .record_precondition(now, Precondition::ClearedElr);
                }
            }
            if self.is_impossible(condition) {
                self.observer
                    .record_precondition(now, Precondition::ImpossibleWait);
            }
            for precondition in self.preconditions_of_processes() {
                self.observer.record_precondition(now, precondition);
            }
            self.observer.report_liveness_violation(now, id, breach);
        }
        message
    }

    /// The preconditions of known bugs that currently hold for the processes.
    fn preconditions_of_processes(&self) -> Vec<Precondition> {
        let controllers = self.processes().filter(|node| node.has_controller());
        let preconditions = controllers.filter_map(|node| {
            let id = node.id();
            if node.leader()? == id && node.voters().voter_keys().all(|voter| voter.id != id) {
                return Some(Precondition::RemovedLeader);
            }
            let is_unregistered = node.registration_state() == node::RegistrationState::Pending;
            (is_unregistered && !node.rules().release.retries_registration())
                .then_some(Precondition::UnregisteredController)
        });
        let mut preconditions: Vec<_> = preconditions.collect();
        if self.has_removed_candidate() {
            preconditions.push(Precondition::RemovedCandidate);
        }
        if self.has_passing_split_vote() {
            preconditions.push(Precondition::PassingSplitVote);
        }
        if self.lacks_vote_of_removed_voter() {
            preconditions.push(Precondition::RemovedVoterWithholdsVote);
        }
        if self.has_stuck_download() {
            preconditions.push(Precondition::PartialDownload);
        }
        if self.offers_zero_checkpoint() {
            preconditions.extend(ZERO_CHECKPOINT_PRECONDITIONS);
        }
        let held = self.check_summary().preconditions_at(self.now(), None);
        if held.contains(&Precondition::KRaftVersionUpgrade)
            && (self.active_process().is_some() || self.lacks_majority_of_directories())
        {
            preconditions.push(Precondition::LostVoterBlocks);
        }
        preconditions
    }

    /// Such a leader sends every empty replica back to the zero checkpoint, so nothing is committed and no listener loads it.
    pub(super) fn offers_zero_checkpoint(&self) -> bool {
        self.processes().any(|node| {
            node.has_controller()
                && node.rules().raft.zero_checkpoint_offer == ZeroCheckpointOffer::Offered
                && node
                    .latest_snapshot()
                    .is_some_and(|snapshot| snapshot.offset == 0)
        })
    }

    /// The process of a voter, if it runs with the listed directory.
    fn voter(&self, key: ReplicaKey) -> Option<NodeView<'_>> {
        let node = self.process(key.id)?;
        (key.directory_id.is_none_or(|id| id == node.directory_id())).then_some(node)
    }

    /// Whether a controller has a voter set of which no majority can vote with the listed directory.
    fn lacks_majority_of_directories(&self) -> bool {
        let can_vote = |key: &ReplicaKey| !self.is_paused(key.id) && self.voter(*key).is_some();
        // A fault of the network can take any voter away.
        !self.world.network().is_healthy()
            || self.processes().any(|node| {
                let voters = node.voters();
                node.has_controller()
                    && voters.voter_keys().next().is_some()
                    && voters.voter_keys().filter(can_vote).count() <= voters.len() / 2
            })
    }

    /// See [`Precondition::RemovedVoterWithholdsVote`].
    fn lacks_vote_of_removed_voter(&self) -> bool {
        let is_voter = |node: &NodeView<'_>| node.voters().voter(node.id()).is_some();
        let log_end = |node: NodeView<'_>| node.log_end().map(|end| (end.epoch, end.offset));
        // Whether a candidate wins, and whether it would with the votes of the removed voters.
        let election = |candidate: NodeView<'_>| {
            let keys = candidate.voters().voter_keys();
            let voters = keys.filter_map(|key| self.voter(key));
            let (granting, refusing): (Vec<_>, Vec<_>) =
                voters.partition(|node| log_end(*node) <= log_end(candidate));
            let removed = refusing
                .iter()
                .filter(|node| !is_voter(node) && node.voters_offset() > candidate.voters_offset());
            let counts = [granting.len(), granting.len() + removed.count()];
            counts.map(|count| count > candidate.voters().len() / 2)
        };
        let elections: Vec<_> = self.processes().filter(is_voter).map(election).collect();
        self.processes().all(|node| node.role() != Role::Leader)
            && elections.iter().all(|[wins, _]| !wins)
            && elections.iter().any(|[_, would_win]| *would_win)
    }

    /// See [`Precondition::PartialDownload`].
    fn has_stuck_download(&self) -> bool {
        let active = self.active_process();
        self.world.machines().any(|machine| {
            let has_missed_election =
                machine.process().zip(active).is_some_and(|(node, active)| {
                    !node.has_controller()
                        && node.role() == Role::Follower
                        && node.voters().len() == 1
                        && node.epoch() < active.epoch()
                        && node.rules().raft.observer_fetch_timeout
                            != ObserverFetchTimeout::AsksBootstrapServers
                });
            let mut files = machine.disk().files_in(machine.partition_dir());
            has_missed_election && files.any(|file| file.name.ends_with(".checkpoint.part"))
        })
    }

    /// See [`Precondition::PassingSplitVote`]. A copy of the run shows that the stall ends, so that one which lasts stays unexplained.
    fn has_passing_split_vote(&self) -> bool {
        let is_candidate = |node: NodeView<'_>| {
            let rules = &node.rules().raft;
            matches!(node.role(), Role::Prospective | Role::Candidate)
                && rules.election_backoff == ElectionBackoff::Jittered
                && rules.election_loss != ElectionLoss::WaitsForTimeout
        };
        let is_active = |run: &Run| run.active_process().is_some();
        !self.has_real_node()
            && !is_active(self)
            && self.processes().any(is_candidate)
            && self.clone().run_until(MAX_SPLIT_VOTE, is_active)
    }

    /// See [`Precondition::RemovedCandidate`].
    fn has_removed_candidate(&self) -> bool {
        let Some(active) = self.active_process() else {
            return false;
        };
        let ahead = || {
            self.processes()
                .filter(|node| node.epoch() > active.epoch())
        };
        ahead().all(|node| active.voters().voter(node.id()).is_none())
            && ahead().any(|node| {
                node.rules().raft.pre_vote == PreVote::Absent
                    && node.voters().voter(node.id()).is_some()
                    && active
                        .voters()
                        .voter_keys()
                        .all(|key| node.voters().voter(key.id).is_none())
            })
    }

    /// Whether a `ClearElrRecord` is committed, and some partitions are under-replicated, all with no ISR and no eligible leader replicas.
    fn has_cleared_elr(&self) -> bool {
        let Some(active) = self.active_process() else {
            return false;
        };
        let topics = active.image().topics().iter();
        let partitions = topics.flat_map(image::parts::topics::TopicImage::partitions);
        let under_replicated: Vec<_> = partitions
            .filter(|partition| partition.isr.len() < partition.replicas.len())
            .collect();
        let mut records = self.committed_records();
        !under_replicated.is_empty()
            && under_replicated.iter().all(|partition| {
                let eligible = partition.eligible_leader_replicas.as_ref();
                partition.isr.is_empty() && eligible.is_none_or(Vec::is_empty)
            })
            && records.any(|entry| matches!(entry.record, MetadataRecord::ClearElr(_)))
    }

    /// Whether the fact needs a feature level that a stopped but still registered non-voter does not support.
    fn is_blocked_by_retired_controller(&self, fact: &Fact) -> bool {
        let Some(active) = self.active_process() else {
            return false;
        };
        let awaited = match fact {
            Fact::Feature(name, level @ 1.., _) => Some((name.as_str(), *level)),
            Fact::MetadataVersion(Some(name), _) => {
                let info = active.rules().features.metadata_version_named(name);
                info.map(|info| (METADATA_VERSION, info.version.0))
            }
            _ => None,
        };
        let Some((name, level)) = awaited else {
            return false;
        };
        active.image().cluster().controllers().any(|registration| {
            let id = NodeId(registration.controller_id);
            let is_supported = registration.features.iter().any(|feature| {
                feature.name == name
                    && (feature.min_supported_version..=feature.max_supported_version)
                        .contains(&level)
            });
            !is_supported && !self.is_up(id) && active.voters().voter(id).is_none()
        })
    }

    fn classify_stall(&self, condition: &Condition, unmet: String) -> Breach {
        use Fact::{NonVoter, NonVoters, Voter, VoterAt, Voters};
        let awaits = |predicate: fn(&Fact) -> bool| facts_of(condition).any(predicate);
        // Shrinking a scenario can remove a start or a write. The resulting timeouts must not be classified as real stalls.
        if let Some(reason) = self.recent_exit() {
            Breach::ProcessExits { reason, unmet }
        } else if self
            .machines()
            .any(|machine| machine.clock_behind_until() > self.now())
        {
            Breach::ClockBehind { unmet }
        } else if self.active().is_none() {
            Breach::NoActiveController { unmet }
        } else if !self.holds(&Fact::Ready.into()) {
            Breach::NoVersionCommitted { unmet }
        } else if self.needs_stopped_node(condition) {
            Breach::NodeStopped { unmet }
        } else if awaits(|fact| matches!(fact, Fact::CaughtUp(_)))
            && !self.needs_new_records(condition)
        {
            Breach::NodeBehind { unmet }
        } else if awaits(|fact| {
            matches!(
                fact,
                Voter(_) | VoterAt(..) | NonVoter(_) | Voters(_) | NonVoters(_)
            )
        }) {
            Breach::VoterChangePending { unmet }
        } else if awaits(|fact| matches!(fact, Fact::Feature(..) | Fact::MetadataVersion(..))) {
            Breach::FeatureChangePending { unmet }
        } else {
            Breach::NoProgress { unmet }
        }
    }

    fn needs_stopped_node(&self, condition: &Condition) -> bool {
        facts_of(condition).any(|fact| match fact {
            Fact::CaughtUp(nodes) | Fact::Unfenced(nodes) => {
                !self.holds(&Fact::Running(nodes.clone()).into())
            }
            _ => false,
        })
    }

    fn needs_new_records(&self, condition: &Condition) -> bool {
        facts_of(condition).any(|fact| match fact {
            Fact::Committed(count, _) => !self.holds(&Fact::Committed(*count, None).into()),
            _ => false,
        })
    }

    /// See [`Precondition::ImpossibleWait`]. The majority is that of any voter set which some controller knows, or knew last.
    fn is_impossible(&self, condition: &Condition) -> bool {
        let has_majority = |node: NodeView<'_>| {
            let running = node.voters().voter_keys().filter(|key| self.is_up(key.id));
            running.count() > node.voters().len() / 2
        };
        self.recent_exit().is_none()
            && (self.needs_stopped_node(condition)
                || self.active().is_some() && self.needs_new_records(condition)
                || !self.last_processes().any(has_majority))
    }

    fn recent_exit(&self) -> Option<ExitReason> {
        let journal = self.observer.journal().iter().rev();
        let mut recent =
            journal.take_while(|entry| self.now().since(entry.at) <= CRASH_LOOP_WINDOW);
        let has_exited = |machine: &Machine| Some((Some(machine.id()), machine.exit_reason()?));
        let (node, reported) = self.machines().find_map(has_exited).or_else(|| {
            recent.find_map(|entry| match entry.data {
                EventData::Exit(reason) => Some((entry.node, reason?)),
                _ => None,
            })
        })?;
        // The observer has examined whether the release's rules predict the reported reason.
        let mut exits = self.observer.invariants().process_exits().iter();
        let last = exits.rfind(|exit| exit.violation.node == node);
        last.and_then(|exit| exit.violation.breach.exit_reason())
            .or(Some(reported))
    }
}
