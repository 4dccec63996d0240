//! Checks the history of requests and responses against the [reference model](crate::controller_model), in strict runs.
//!
//! | level | file | tracked state | checks |
//! |---|---|---|---|
//! | LIN-2 | `responses` | all committed metadata | the response is possible at some moment of the request |
//! | LIN-3 | `effects` | the sessions of brokers | a request has the exact response and effect |

mod effects;
mod model;
mod responses;

use effects::Effects;
use model::Model;
use records::NodeId;
use records::control::ControlRecord;
use records::metadata::MetadataRecord;
use responses::{Origin, Responses};

use crate::checker_groups::Report;
use crate::committed_history::ReplayResult;
use crate::content::{CommittedBatch, voter_keys};
use crate::follower::Follower;
use crate::history_checks::{EFFECTS_MATCH, RESPONSES_MATCH};
use crate::inspection::Inspection;
use crate::logs::Logs;
use crate::metadata::Metadata;
use crate::observation::{AdminChange, ObservedImage};
use crate::{Breach, Coverage, Observation, Observed};

#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    model: Model,
    /// The offset after the last record that `model` contains.
    end_offset: i64,
    /// The leader of the highest epoch so far, and that epoch.
    leader: Option<(NodeId, i32)>,
    responses: Responses,
    pub(crate) effects: Effects,
}

impl History {
    pub(crate) fn coverages(&self) -> [(&'static str, &Coverage); 2] {
        [
            (RESPONSES_MATCH.id, &self.responses.coverage),
            (EFFECTS_MATCH.id, &self.effects.coverage),
        ]
    }

    /// Forgets the metadata of the old cluster, but not what was checked or skipped in it.
    pub(crate) fn begin_new_cluster(&mut self) {
        let old = std::mem::take(self);
        self.responses.coverage = old.responses.coverage;
        self.effects = old.effects;
    }

    #[inline]
    pub(crate) fn inspect(
        &mut self,
        node: NodeId,
        event: &Inspection<'_>,
        report: &mut Report<'_>,
    ) {
        self.responses.inspect(event);
        if let Err(breach) = self.effects.inspect(node, event) {
            report(EFFECTS_MATCH, breach);
        }
    }

    /// Handles an observation, and returns the result of LIN-2.
    #[inline]
    pub(crate) fn observe(
        &mut self,
        logs: &Logs,
        observation: &Observation<'_>,
    ) -> Result<(), Breach> {
        let node = observation.node;
        let result = self.responses.observe(logs, &self.model, observation);
        match observation.what {
            Observed::Committed(batch) => return self.on_commit(logs, batch),
            Observed::Started => self.effects.on_start(node),
            Observed::RecordsFromZeroCheckpoint => self.responses.forget_state(),
            Observed::Leads(epoch) if self.leader.is_none_or(|(_, highest)| highest < epoch) => {
                self.leader = Some((node, epoch));
                // Where the log does not determine the metadata, two controllers need not agree.
                if self.responses.origin == Origin::Image {
                    self.responses.forget_state();
                }
            }
            Observed::Stable(view) => self.on_image(node, view),
            // A real controller cannot report its own state after a record of an unknown type.
            Observed::Image(view) if view.rules.release.runs_on_jars() => {
                let is_wrong = matches!(logs.replays.result, ReplayResult::Differs(_));
                self.effects.on_image(node, is_wrong);
                self.on_image(node, view);
            }
            _ => {}
        }
        result
    }

    /// If the metadata are unknown, continues with the leader's image as soon as that has every committed record.
    #[inline]
    fn on_image(&mut self, node: NodeId, view: ObservedImage<'_>) {
        if self.responses.origin == Origin::Unknown
            && self.leader.is_some_and(|(leader, _)| leader == node)
            && view.offset + 1 >= self.end_offset
        {
            // There can be many partitions, ACLs, quotas and credentials, and no response that LIN-2 checks depends on the existing ones.
            self.model.follower = Follower::forked(Metadata::of_resources(view.image));
            self.model.state.metadata = self.model.follower.current.clone();
            self.end_offset = view.offset + 1;
            self.responses.origin = Origin::Image;
        }
    }

    fn on_commit(&mut self, logs: &Logs, batch: &CommittedBatch) -> Result<(), Breach> {
        // Of a long imported log, only batches are left out that no response depends on.
        let is_left_out = |offset| logs.committed_range_at(offset).is_some();
        if batch.base_offset() > self.end_offset
            && !(is_left_out(self.end_offset) && is_left_out(batch.base_offset() - 1))
        {
            self.responses.forget_state();
            self.responses.are_voters_unknown = true;
        }
        if batch.is_control() {
            for record in batch.shared_control_records().unwrap_or_default().iter() {
                let state = &mut self.model.state;
                match record {
                    ControlRecord::KRaftVersion(record) => {
                        state.kraft_version = record.kraft_version;
                    }
                    ControlRecord::KRaftVoters(record) => {
                        state.voters = Some(voter_keys(record));
                        // Only a dynamic quorum writes voter sets.
                        if std::mem::take(&mut self.responses.are_voters_unknown) {
                            state.kraft_version = 1;
                        }
                    }
                    _ => {}
                }
            }
            self.responses.add_candidate_state(&self.model.state);
        }
        if batch.next_offset() <= self.end_offset {
            return Ok(());
        }
        self.end_offset = batch.next_offset();
        let mut result = Ok(());
        for (offset, entry) in batch.with_offsets() {
            if entry.as_opaque().is_some() {
                self.responses.forget_state();
            } else if !matches!(entry.record, MetadataRecord::NoOp(_)) {
                let Model { follower, state } = &mut self.model;
                let change = AdminChange::of(&entry.record, &state.metadata);
                follower.advance(logs, offset, &entry.record);
                state.metadata = follower.current.clone();
                let checked =
                    self.responses
                        .check_record(&self.model, &entry.record, change.as_ref());
                result = checked.and(result);
            }
        }
        result = self.responses.end_batch(&self.model.state).and(result);
        if self.responses.origin == Origin::Unknown {
            Ok(())
        } else {
            result
        }
    }
}
