//! LIN-1.

use std::collections::{BTreeMap, BTreeSet};

use image::MetadataImage;
use image::parts::configs::TOPIC;
use records::control::{ControlRecord, VotersRecord};
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use records::metadata::MetadataRecord;
use records::{NodeId, ReplicaKey, Uuid};

use super::content::CommittedBatch;
use super::logs::Logs;
use super::observation::{AdminChange, Answer};
use super::{Breach, Checker, Observation, Observed};

/// A change that was confirmed must be committed, and a change that was refused must never be committed.
///
/// An answer such as "timed out" says nothing, so both results are right. If the same change was requested again, the
/// other request may be the cause of it.
#[derive(Clone, Debug, Default)]
pub struct AnswersAreTrue {
    /// Requests without an answer, with the number of committed changes at that time.
    open: BTreeMap<u32, Open>,
    /// Changes that were confirmed, or whose answer said nothing.
    possible: BTreeSet<AdminChange>,
    /// Changes that were refused or only checked, with the number of committed changes at the time of the request.
    refused: Vec<(AdminChange, usize)>,
    /// The committed changes in order.
    changes: Vec<AdminChange>,
    /// The committed voters; `None` until the log contains some.
    voters: Option<BTreeSet<ReplicaKey>>,
    features: BTreeMap<String, i16>,
    /// The names of the committed topics.
    topics: BTreeMap<Uuid, String>,
    /// The configurations of topics, by topic and key.
    configs: BTreeMap<String, BTreeMap<String, String>>,
    /// If the log does not begin at offset 0: the newest image and its offset, for the topics that only a snapshot has.
    loaded: Option<(i64, MetadataImage)>,
    /// Whether a metadata transaction is open. Only an activation writes one.
    in_transaction: bool,
}

/// A request without an answer.
#[derive(Clone, Debug)]
struct Open {
    wish: AdminChange,
    /// Number of committed changes at the time of the request.
    since: usize,
    /// Whether the committed state was already as requested.
    held: bool,
}

impl Checker for AnswersAreTrue {
    fn id(&self) -> &'static str {
        "LIN-1"
    }

    fn sentence(&self) -> &'static str {
        "A change that an administrator got confirmed is committed, and a change that was refused is never \
                committed."
    }

    fn source(&self) -> &'static str {
        "KIP-853; KIP-584; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/AddVoterHandler.java"
    }

    #[inline]
    fn check(&mut self, logs: &Logs, seen: &Observation<'_>) -> Result<(), Breach> {
        match seen.what {
            Observed::Asked { number, wish } => {
                let open = Open {
                    wish: wish.clone(),
                    since: self.changes.len(),
                    held: self.holds(wish),
                };
                self.open.insert(number, open);
                Ok(())
            }
            Observed::Answered { number, answer } => self.answered(number, answer),
            Observed::Committed(batch) => self.committed(batch),
            Observed::Image(known) if !logs.begins_at_zero() => {
                if self
                    .loaded
                    .as_ref()
                    .is_none_or(|(offset, _)| *offset < known.offset)
                {
                    self.loaded = Some((known.offset, known.image.clone()));
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

impl AnswersAreTrue {
    fn answered(&mut self, number: u32, answer: Answer) -> Result<(), Breach> {
        let Some(Open { wish, since, held }) = self.open.remove(&number) else {
            return Ok(());
        };
        match answer {
            Answer::SaysNothing => {
                self.possible.insert(wish);
                Ok(())
            }
            Answer::Confirmed => {
                let is_committed =
                    held || self.holds(&wish) || self.changes[since..].contains(&wish);
                self.possible.insert(wish.clone());
                if is_committed {
                    return Ok(());
                }
                Err(Breach::ConfirmedNotCommitted { change: wish })
            }
            Answer::Refused => {
                let came_about = self.changes[since..].contains(&wish);
                self.refused.push((wish.clone(), since));
                if came_about {
                    self.judge(&wish)
                } else {
                    Ok(())
                }
            }
        }
    }

    /// Whether the committed state is already as requested. Without committed voters, this is unknown and counts as true.
    fn holds(&self, wish: &AdminChange) -> bool {
        let voters = self.voters.as_ref();
        match wish {
            AdminChange::AddVoter(key) => voters.is_none_or(|voters| voters.contains(key)),
            AdminChange::RemoveVoter(key) => voters.is_none_or(|voters| !voters.contains(key)),
            AdminChange::SetFeature(name, level) => self.features.get(name).unwrap_or(&0) == level,
            // A topic that exists cannot be created, and an unknown one cannot be deleted.
            AdminChange::CreateTopic(_)
            | AdminChange::DeleteTopic(_)
            | AdminChange::EditTopicConfig(..) => false,
            AdminChange::SetTopicConfig(topic, key, value) => {
                let known = self.configs.get(topic).and_then(|configs| configs.get(key));
                let loaded = || self.loaded.as_ref()?.1.configs().get(TOPIC, topic, key);
                known.map(String::as_str).or_else(loaded) == Some(value)
            }
        }
    }

    fn committed(&mut self, batch: &CommittedBatch) -> Result<(), Breach> {
        if batch.is_control() {
            let records = batch.shared_control_records().unwrap_or_default();
            return records.iter().try_for_each(|record| match record {
                ControlRecord::KRaftVoters(record) => self.voters_committed(record),
                _ => Ok(()),
            });
        }
        batch
            .metadata()
            .iter()
            .try_for_each(|record| match &record.record {
                MetadataRecord::BeginTransaction(_) => {
                    self.in_transaction = true;
                    Ok(())
                }
                MetadataRecord::EndTransaction(_) | MetadataRecord::AbortTransaction(_) => {
                    self.in_transaction = false;
                    Ok(())
                }
                MetadataRecord::FeatureLevel(record) => {
                    let (name, level) = (record.name.clone(), record.feature_level);
                    self.features.insert(name.clone(), level);
                    if self.in_transaction || [KRAFT_VERSION, METADATA_VERSION].contains(&&*name) {
                        return Ok(());
                    }
                    self.changed(&AdminChange::SetFeature(name, level))
                }
                MetadataRecord::Topic(record) => {
                    self.topics.insert(record.topic_id, record.name.clone());
                    self.changed(&AdminChange::CreateTopic(record.name.clone()))
                }
                MetadataRecord::RemoveTopic(record) => {
                    let loaded = || {
                        Some(
                            self.loaded
                                .as_ref()?
                                .1
                                .topics()
                                .with_id(record.topic_id)?
                                .name()
                                .to_owned(),
                        )
                    };
                    let Some(name) = self.topics.remove(&record.topic_id).or_else(loaded) else {
                        return Ok(());
                    };
                    self.configs.remove(&name);
                    self.changed(&AdminChange::DeleteTopic(name))
                }
                MetadataRecord::Config(record) if record.resource_type == TOPIC => {
                    let at = (record.resource_name.clone(), record.name.clone());
                    let configs = self.configs.entry(at.0.clone()).or_default();
                    let Some(value) = record.value.clone() else {
                        configs.remove(&at.1);
                        return Ok(());
                    };
                    configs.insert(at.1.clone(), value.clone());
                    self.changed(&AdminChange::SetTopicConfig(at.0, at.1, value))
                }
                _ => Ok(()),
            })
    }

    fn voters_committed(&mut self, record: &VotersRecord) -> Result<(), Breach> {
        let voters = record.voters.iter();
        let now: BTreeSet<ReplicaKey> = voters
            .map(|voter| ReplicaKey::new(NodeId(voter.voter_id), voter.voter_directory_id))
            .collect();
        let Some(before) = self.voters.replace(now.clone()) else {
            return Ok(());
        };
        let added = now
            .difference(&before)
            .map(|key| AdminChange::AddVoter(*key));
        let removed = before
            .difference(&now)
            .map(|key| AdminChange::RemoveVoter(*key));
        let changes: Vec<AdminChange> = added.chain(removed).collect();
        changes.iter().try_for_each(|change| self.changed(change))
    }

    fn changed(&mut self, change: &AdminChange) -> Result<(), Breach> {
        self.changes.push(change.clone());
        self.judge(change)
    }

    /// Checks whether the last such change can have another cause than a refused request.
    fn judge(&self, change: &AdminChange) -> Result<(), Breach> {
        let at = self.changes.iter().rposition(|one| one == change);
        let mut refused = self.refused.iter();
        let was_refused = refused.any(|(wish, since)| wish == change && Some(*since) <= at);
        let mut open = self.open.values();
        if !was_refused || self.possible.contains(change) || open.any(|open| open.wish == *change) {
            return Ok(());
        }
        if let AdminChange::SetTopicConfig(topic, key, _) = change
            && self
                .possible
                .contains(&AdminChange::EditTopicConfig(topic.clone(), key.clone()))
        {
            return Ok(());
        }
        Err(Breach::RefusedButCommitted {
            change: change.clone(),
        })
    }
}

#[cfg(test)]
mod tests {
    use records::{NodeId, ReplicaKey, Uuid};

    use super::super::testing::{Bench, voters};
    use super::{AdminChange, Answer, AnswersAreTrue, Observed};

    fn key(id: i32) -> ReplicaKey {
        ReplicaKey::new(NodeId(id), Uuid::ZERO)
    }

    /// An administrator asks for voter 3, gets `answer`, and the voter set is committed before or after that.
    fn adds(answer: Answer, committed_before: bool) -> Result<(), String> {
        let mut bench = Bench::<AnswersAreTrue>::new();
        bench.see(1, Observed::Appended(&voters(0, 1, &[1, 2])))?;
        bench.see(1, Observed::HighWatermark(1))?;
        let wish = &AdminChange::AddVoter(key(3));
        bench.see(1, Observed::Asked { number: 7, wish })?;
        bench.see(1, Observed::Appended(&voters(1, 1, &[1, 2, 3])))?;
        if committed_before {
            bench.see(1, Observed::HighWatermark(2))?;
        }
        let number = 7;
        bench.see(1, Observed::Answered { number, answer })?;
        bench.see(1, Observed::HighWatermark(2))
    }

    #[test]
    fn confirmed_after_the_commit_and_refused_without_one() {
        assert_eq!(adds(Answer::Confirmed, true), Ok(()));
        assert!(adds(Answer::Confirmed, false).is_err());
        for before in [false, true] {
            assert!(adds(Answer::Refused, before).is_err());
            assert_eq!(adds(Answer::SaysNothing, before), Ok(()));
        }
    }

    #[test]
    fn a_change_of_the_administrator_before_is_no_change_now() {
        let mut bench = Bench::<AnswersAreTrue>::new();
        for batch in [voters(0, 1, &[1, 2]), voters(1, 1, &[1])] {
            assert_eq!(bench.see(1, Observed::Appended(&batch)), Ok(()));
        }
        assert_eq!(bench.see(1, Observed::HighWatermark(2)), Ok(()));
        let wish = &AdminChange::RemoveVoter(key(2));
        let number = 1;
        assert_eq!(bench.see(1, Observed::Asked { number, wish }), Ok(()));
        let answer = Answer::Refused;
        assert_eq!(bench.see(1, Observed::Answered { number, answer }), Ok(()));
    }
}
