//! LIN-1: a confirmed admin change is committed, and a refused change is not.

use std::collections::{BTreeMap, BTreeSet};

use image::MetadataImage;
use image::parts::configs::TOPIC;

use crate::controller_model::State;
use crate::observation::{AdminChange, AdminOutcome};
use crate::{Breach, Coverage};

/// The reference model's state and, if the log does not begin at offset 0, the newest metadata image.
type CommittedMetadata<'a> = (&'a State, Option<&'a MetadataImage>);

#[derive(Clone, Debug, Default)]
pub(super) struct Changes {
    pending: BTreeMap<u32, PendingRequest>,
    /// Changes that may appear in the log, because they were confirmed or their response was inconclusive.
    permitted: BTreeSet<AdminChange>,
    /// Changes that were refused or only validated, with the number of committed changes at the time of the request.
    refused: Vec<(AdminChange, usize)>,
    committed: Vec<AdminChange>, // in log order
}

#[derive(Clone, Debug)]
struct PendingRequest {
    change: AdminChange,
    commits_at_request: usize,
    was_in_effect: bool,
}

/// Whether the committed state already reflects the change. Without a committed voter set, this is true for every voter change.
fn is_in_effect(change: &AdminChange, (state, image): CommittedMetadata<'_>) -> bool {
    let voters = state.voters.as_ref();
    match change {
        AdminChange::AddVoter(key) => voters.is_none_or(|voters| voters.contains(key)),
        AdminChange::RemoveVoter(key) => voters.is_none_or(|voters| !voters.contains(key)),
        AdminChange::SetFeature(name, level) => state.level(name) == *level,
        // These changes are not idempotent, so they never count as already applied.
        AdminChange::CreateTopic(_)
        | AdminChange::DeleteTopic(_)
        | AdminChange::EditTopicConfig(..) => false,
        AdminChange::SetTopicConfig(topic, key, value) => {
            let in_image = || image?.configs().get(TOPIC, topic, key);
            state.config(TOPIC, topic, key).or_else(in_image) == Some(value)
        }
    }
}

impl Changes {
    pub(super) fn on_request(
        &mut self,
        number: u32,
        change: &AdminChange,
        metadata: CommittedMetadata<'_>,
    ) {
        let pending = PendingRequest {
            change: change.clone(),
            commits_at_request: self.committed.len(),
            was_in_effect: is_in_effect(change, metadata),
        };
        self.pending.insert(number, pending);
    }

    pub(super) fn on_response(
        &mut self,
        number: u32,
        outcome: AdminOutcome,
        metadata: CommittedMetadata<'_>,
        coverage: &mut Coverage,
    ) -> Result<(), Breach> {
        let Some(pending) = self.pending.remove(&number) else {
            return Ok(());
        };
        let is_inconclusive = outcome == AdminOutcome::INCONCLUSIVE;
        coverage.mark_if(!is_inconclusive);
        let change = pending.change;
        let was_committed = self.committed[pending.commits_at_request..].contains(&change);
        if outcome == AdminOutcome::Refused {
            self.refused
                .push((change.clone(), pending.commits_at_request));
            return if was_committed {
                self.check_not_refused(&change)
            } else {
                Ok(())
            };
        }
        let is_valid = is_inconclusive
            || pending.was_in_effect
            || was_committed
            || is_in_effect(&change, metadata);
        self.permitted.insert(change.clone());
        if is_valid {
            Ok(())
        } else {
            Err(Breach::ConfirmedNotCommitted { change })
        }
    }

    pub(super) fn on_commit(&mut self, change: AdminChange) -> Result<(), Breach> {
        self.committed.push(change);
        self.check_not_refused(&self.committed[self.committed.len() - 1])
    }

    /// Fails if only a refused request can have caused the last commit of this change.
    fn check_not_refused(&self, change: &AdminChange) -> Result<(), Breach> {
        let last_index = self
            .committed
            .iter()
            .rposition(|committed| committed == change);
        let mut refused = self.refused.iter();
        let was_refused = refused.any(|(refused, commits_at_request)| {
            refused == change && Some(*commits_at_request) <= last_index
        });
        let mut pending = self.pending.values();
        if !was_refused
            || self.permitted.contains(change)
            || pending.any(|request| request.change == *change)
        {
            return Ok(());
        }
        if let AdminChange::SetTopicConfig(topic, key, _) = change
            && self
                .permitted
                .contains(&AdminChange::EditTopicConfig(topic.clone(), key.clone()))
        {
            return Ok(());
        }
        Err(Breach::RefusedButCommitted {
            change: change.clone(),
        })
    }
}
