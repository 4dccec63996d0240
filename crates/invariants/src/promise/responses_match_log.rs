//! LIN-1: the responses to admin requests agree with the committed log.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use image::MetadataImage;
use image::parts::configs::TOPIC;
use records::control::ControlRecord;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use records::metadata::{MetadataRecord, TopicRecord};
use records::{NodeId, ReplicaKey};

use super::{Check, Fact, Promise};
use crate::content::{CommittedBatch, is_transaction_marker, voter_keys};
use crate::follower::Follower;
use crate::metadata::Metadata;
use crate::observation::{AdminChange, AdminOutcome};
use crate::{Breach, Context, Skip};

/// A change that was confirmed must be committed, and a change that was refused must never be committed.
///
/// After an inconclusive response, such as a timeout, the change may or may not be committed. A refused change may still
/// be committed if another request contained the same change. A controller confirms a change that is in effect already without a
/// write, so a deposed one does so by the metadata at the end of its epoch.
#[derive(Clone, Debug, Default)]
pub(crate) struct ResponsesMatchLog {
    pending: BTreeMap<u32, PendingRequest>,
    /// Changes that may appear in the log, because they were confirmed or their response was inconclusive.
    permitted: BTreeSet<AdminChange>,
    /// Changes that were refused or only validated, with the number of committed changes at the time of the request.
    refused: Vec<(AdminChange, usize)>,
    committed: Vec<AdminChange>, // in log order
    /// `None` until the log contains a voter set.
    voters: Option<BTreeSet<ReplicaKey>>,
    /// Only the levels, the topics and their configs are read.
    metadata: Follower,
    /// The newest image and its offset, for looking up topics that exist only in a snapshot. `None` if the log begins at offset 0.
    latest_image: Option<(i64, MetadataImage)>,
    /// The epoch of the last committed batch.
    epoch: i32,
    /// The last epoch that each process has led, and the metadata at its end once a later epoch has committed a batch.
    leaders: BTreeMap<NodeId, (i32, Option<Arc<Metadata>>)>,
}

#[derive(Clone, Debug)]
struct PendingRequest {
    change: AdminChange,
    commits_at_request: usize,
    was_in_effect: bool,
}

impl Promise for ResponsesMatchLog {
    const CHECK: Check = Check {
        id: "LIN-1",
        statement: "A change that was confirmed to an administrator is committed, and a change that was refused is never \
            committed.",
        details: "",
        source: "KIP-853; KIP-584; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/AddVoterHandler.java",
        input: "a confirmed or refused change of voters, features or topics",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::ChangeRequested { number, change } => {
                let deposed = self.deposed_state(cx.node);
                let is_in_effect = |metadata| self.is_in_effect(change, metadata);
                let pending = PendingRequest {
                    change: change.clone(),
                    commits_at_request: self.committed.len(),
                    was_in_effect: is_in_effect(&self.metadata.current)
                        || deposed.is_some_and(is_in_effect),
                };
                self.pending.insert(number, pending);
            }
            Fact::ChangeAnswered { number, outcome } => {
                return self.on_response(cx, number, outcome);
            }
            Fact::Started => _ = self.leaders.remove(&cx.node),
            Fact::Leads(epoch) => _ = self.leaders.insert(cx.node, (epoch, None)),
            Fact::Committed(batch) => return self.on_commit(cx, batch),
            Fact::Image { offset, image, .. }
                if !cx.logs.begins_at_zero()
                    && self
                        .latest_image
                        .as_ref()
                        .is_none_or(|(latest, _)| *latest < offset) =>
            {
                self.latest_image = Some((offset, image.clone()));
            }
            _ => {}
        }
        Ok(())
    }
}

impl ResponsesMatchLog {
    /// The metadata at the end of the last epoch that `node` has led, if a later epoch has committed a batch.
    fn deposed_state(&self, node: NodeId) -> Option<&Metadata> {
        self.leaders.get(&node)?.1.as_deref()
    }

    /// Whether the committed state already reflects the change. Without a committed voter set, this is true for every voter change.
    fn is_in_effect(&self, change: &AdminChange, metadata: &Metadata) -> bool {
        let voters = self.voters.as_ref();
        match change {
            AdminChange::AddVoter(key) => voters.is_none_or(|voters| voters.contains(key)),
            AdminChange::RemoveVoter(key) => voters.is_none_or(|voters| !voters.contains(key)),
            AdminChange::SetFeature(name, level) => {
                let in_image = || Some(self.latest_image.as_ref()?.1.features().level(name));
                metadata
                    .levels
                    .get(name)
                    .copied()
                    .or_else(in_image)
                    .unwrap_or(0)
                    == *level
            }
            // These changes are not idempotent, so they never count as already applied.
            AdminChange::CreateTopic(_)
            | AdminChange::DeleteTopic(_)
            | AdminChange::EditTopicConfig(..) => false,
            AdminChange::SetTopicConfig(topic, key, value) => {
                let in_image = || {
                    self.latest_image
                        .as_ref()?
                        .1
                        .configs()
                        .get(TOPIC, topic, key)
                };
                metadata.config(TOPIC, topic, key).or_else(in_image) == Some(value)
            }
        }
    }

    fn on_commit(&mut self, cx: &mut Context<'_>, batch: &CommittedBatch) -> Result<(), Breach> {
        if std::mem::replace(&mut self.epoch, batch.leader_epoch()) != self.epoch {
            for (_, last) in self
                .leaders
                .values_mut()
                .filter(|(epoch, _)| *epoch < self.epoch)
            {
                last.get_or_insert_with(|| self.metadata.current.clone());
            }
        }
        let mut changes = Vec::new();
        if batch.is_control() {
            for record in batch.shared_control_records().unwrap_or_default().iter() {
                self.apply_control(record, &mut changes);
            }
        }
        for (offset, entry) in batch.with_offsets() {
            changes.extend(self.apply(cx, offset, &entry.record));
        }
        let results = changes.into_iter().map(|change| {
            self.committed.push(change.clone());
            self.check_not_refused(cx, &change)
        });
        results.fold(Ok(()), Result::and)
    }

    fn apply_control(&mut self, record: &ControlRecord, changes: &mut Vec<AdminChange>) {
        let ControlRecord::KRaftVoters(record) = record else {
            return;
        };
        let voters = voter_keys(record);
        if let Some(before) = &self.voters {
            changes.extend((&voters - before).into_iter().map(AdminChange::AddVoter));
            changes.extend((before - &voters).into_iter().map(AdminChange::RemoveVoter));
        }
        self.voters = Some(voters);
    }

    /// Applies a record, and returns the change that it represents.
    fn apply(
        &mut self,
        cx: &Context<'_>,
        offset: i64,
        record: &MetadataRecord,
    ) -> Option<AdminChange> {
        use MetadataRecord as Record;
        match record {
            // The topic may be older than the log.
            Record::RemoveTopic(old)
                if !self.metadata.current.topics.contains_key(&old.topic_id) =>
            {
                let topic = self.latest_image.as_ref()?.1.topics().by_id(old.topic_id)?;
                let topic = TopicRecord {
                    name: topic.name().to_owned(),
                    topic_id: topic.id(),
                    ..TopicRecord::default()
                };
                self.metadata.fork().apply(&topic.into());
            }
            Record::FeatureLevel(_)
            | Record::Topic(_)
            | Record::RemoveTopic(_)
            | Record::Config(_) => {}
            _ if is_transaction_marker(record) => {}
            _ => return None,
        }
        let change = AdminChange::of(record, &self.metadata.current);
        self.metadata.advance(cx.logs, offset, record);
        // No client requested the levels in the bootstrap transaction.
        change.filter(|change| {
            !matches!(change, AdminChange::SetFeature(name, _)
                if self.metadata.is_in_transaction() || [KRAFT_VERSION, METADATA_VERSION].contains(&&**name))
        })
    }

    fn on_response(
        &mut self,
        cx: &mut Context<'_>,
        number: u32,
        outcome: AdminOutcome,
    ) -> Result<(), Breach> {
        let Some(pending) = self.pending.remove(&number) else {
            return Ok(());
        };
        let is_inconclusive = outcome == AdminOutcome::Inconclusive;
        cx.coverage.mark_if(!is_inconclusive);
        let change = pending.change;
        let was_committed = self.committed[pending.commits_at_request..].contains(&change);
        let is_in_effect = self.is_in_effect(&change, &self.metadata.current);
        if outcome == AdminOutcome::Refused {
            self.refused
                .push((change.clone(), pending.commits_at_request));
            if was_committed {
                self.check_not_refused(cx, &change)?;
            }
            return Ok(());
        }
        if !is_inconclusive && !was_committed {
            let is_of_voters = matches!(
                change,
                AdminChange::AddVoter(_) | AdminChange::RemoveVoter(_)
            );
            cx.excuse_if(is_of_voters && self.voters.is_none(), Skip::UnknownVoters);
            let deposed = self.deposed_state(cx.node).filter(|_| !is_in_effect);
            cx.excuse_if(
                deposed.is_some_and(|old| self.is_in_effect(&change, old)),
                Skip::DeposedController,
            );
        }
        let is_valid = is_inconclusive || pending.was_in_effect || was_committed || is_in_effect;
        self.permitted.insert(change.clone());
        if is_valid {
            Ok(())
        } else {
            Err(Breach::ConfirmedNotCommitted { change })
        }
    }

    /// Fails if only a refused request can have caused the last commit of this change.
    fn check_not_refused(&self, cx: &mut Context<'_>, change: &AdminChange) -> Result<(), Breach> {
        let last_index = self
            .committed
            .iter()
            .rposition(|committed| committed == change);
        let mut refused = self.refused.iter();
        let was_refused = refused.any(|(refused, commits_at_request)| {
            refused == change && Some(*commits_at_request) <= last_index
        });
        let is_repeated = || {
            change.is_among(&self.permitted)
                || self
                    .pending
                    .values()
                    .any(|request| request.change == *change)
        };
        if !was_refused || cx.excuse_if(is_repeated(), Skip::RepeatedChange) {
            return Ok(());
        }
        Err(Breach::RefusedButCommitted {
            change: change.clone(),
        })
    }
}

#[cfg(test)]
mod tests {
    use records::metadata::feature_record;
    use records::{NodeId, ReplicaKey, Uuid};

    use super::ResponsesMatchLog;
    use crate::observation::{AdminChange, AdminOutcome, Observed};
    use crate::test_harness::Harness;
    use crate::testing::{data, voters};

    fn key(id: i32) -> ReplicaKey {
        ReplicaKey::new(NodeId(id), Uuid::ZERO)
    }

    /// An administrator adds voter 3, and the response (`Answered`) has the outcome `answer`. Returns the first violation.
    fn add_voter(answer: AdminOutcome, commits_before_response: bool) -> Result<(), String> {
        let mut harness = Harness::<ResponsesMatchLog>::default();
        harness.append_committed(&voters(0, 1, &[1, 2]));
        harness.request(7, &AdminChange::AddVoter(key(3)));
        harness.append(1, &voters(1, 1, &[1, 2, 3]));
        if commits_before_response {
            harness.observe(1, Observed::HighWatermark(2))?;
        }
        let number = 7;
        harness.observe(1, Observed::Answered { number, answer })?;
        harness.observe(1, Observed::HighWatermark(2))
    }

    #[test]
    fn a_confirmation_requires_a_commit_and_a_refusal_forbids_it() {
        assert_eq!(add_voter(AdminOutcome::Confirmed, true), Ok(()));
        assert!(add_voter(AdminOutcome::Confirmed, false).is_err());
        for is_committed in [false, true] {
            assert!(add_voter(AdminOutcome::Refused, is_committed).is_err());
            assert_eq!(add_voter(AdminOutcome::Inconclusive, is_committed), Ok(()));
        }
    }

    #[test]
    fn only_a_deposed_leader_may_confirm_by_the_metadata_of_its_epoch() {
        let level = |level| feature_record("group.version", level);
        for (responder, is_allowed) in [(1, true), (2, false)] {
            let mut harness = Harness::<ResponsesMatchLog>::default();
            for (node, feature_level) in [(1, 1), (2, 0)] {
                harness.accept(node, Observed::Leads(node));
                harness.append_committed(&data(i64::from(node) - 1, node, &[level(feature_level)]));
            }
            let (number, answer) = (1, AdminOutcome::Confirmed);
            let change = AdminChange::SetFeature("group.version".to_owned(), 1);
            harness.accept(responder, Observed::change_requested(number, &change));
            let result = harness.observe(responder, Observed::Answered { number, answer });
            assert_eq!(result.is_ok(), is_allowed);
        }
    }

    #[test]
    fn an_earlier_change_is_not_attributed_to_a_refused_request() {
        let mut harness = Harness::<ResponsesMatchLog>::default();
        harness.append(1, &voters(0, 1, &[1, 2]));
        harness.append_committed(&voters(1, 1, &[1]));
        let number = 1;
        harness.request(number, &AdminChange::RemoveVoter(key(2)));
        let answer = AdminOutcome::Refused;
        harness.accept(1, Observed::Answered { number, answer });
    }
}
