//! Kafka bugs that make an image depend on which records share a delta (`4.4:metadata/…/image/ConfigurationsDelta.java`,
//! `ScramDelta.java`, and `4.1:metadata/…/image/TopicsDelta.java`).
//!
//! A running node usually gets one batch in each delta. A starting node gets its whole log after the last snapshot.

use std::collections::{BTreeMap, BTreeSet};

use determinism::java::{HashTable, hash_string};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::{Safeguard, SafeguardRules};

use crate::parts::configs::TOPIC;
use crate::{ApplyError, Delta, Dialect, MetadataImage};

/// What Kafka remembers about the records of the current delta. `base` is always the image before them.
#[derive(Clone, Debug)]
pub(super) struct DeltaQuirks {
    clears_new_configs: Safeguard,
    keeps_other_users: Safeguard,
    forgets_deleted_topics: Safeguard,
    /// The mechanism and the user of each SCRAM record, in order.
    users: Vec<(i8, String)>,
    /// The topics that were created and deleted, and whose names are still free.
    deleted_topics: BTreeSet<String>,
    /// Whether a failed record has corrupted the delta, so that none of its changes apply.
    is_broken: bool,
}

impl DeltaQuirks {
    pub(super) fn new(safeguards: &SafeguardRules) -> Self {
        DeltaQuirks {
            clears_new_configs: safeguards.deletion_clears_new_configs,
            keeps_other_users: safeguards.deletion_keeps_other_users,
            forgets_deleted_topics: safeguards.deleted_topic_leaves_delta,
            users: Vec::new(),
            deleted_topics: BTreeSet::new(),
            is_broken: false,
        }
    }

    /// Begins the next delta.
    pub(super) fn clear(&mut self) {
        self.users.clear();
        self.deleted_topics.clear();
        self.is_broken = false;
    }

    /// Like [`MetadataImage::apply`], with the bugs of the release.
    pub(super) fn apply(
        &mut self,
        base: &MetadataImage,
        image: &mut MetadataImage,
        record: &VersionedRecord,
        dialect: &Dialect,
        delta: &mut Delta,
    ) -> Result<(), ApplyError> {
        match &record.record {
            MetadataRecord::UserScramCredential(user) => {
                self.users.push((user.mechanism, user.name.clone()));
            }
            MetadataRecord::RemoveUserScramCredential(user) => {
                self.users.push((user.mechanism, user.name.clone()));
            }
            MetadataRecord::Topic(topic) => _ = self.deleted_topics.remove(&topic.name),
            MetadataRecord::RemoveTopic(removal) => {
                if let Some(topic) = image.topics.with_id(removal.topic_id) {
                    if !self.forgets_deleted_topics.is_present()
                        && base.topics.with_id(topic.id()).is_none()
                    {
                        self.deleted_topics.insert(topic.name().to_owned());
                    }
                    if !self.clears_new_configs.is_present()
                        && base.configs.of(TOPIC, topic.name()).next().is_none()
                    {
                        return image
                            .topics
                            .remove_topic(removal, delta, &mut image.hash)
                            .map(drop);
                    }
                }
            }
            MetadataRecord::ClearElr(clear) if clear.topic_name.is_empty() => {
                if let Some(name) = self.deleted_topics.first() {
                    self.is_broken = true;
                    return Err(ApplyError::DeletedTopic { name: name.clone() });
                }
            }
            _ => {}
        }
        image.apply(record, dialect, delta)
    }

    /// Turns the result of the records into the image that Kafka publishes.
    pub(super) fn finish(&self, base: &MetadataImage, image: &mut MetadataImage) {
        if self.is_broken {
            image.clone_from(base);
        } else if !self.keeps_other_users.is_present() && !self.users.is_empty() {
            drop_emptied_mechanisms(base, image, &self.users);
        }
    }

    /// Like [`Self::finish`], for a snapshot. Its delta has the snapshot's users, and then a deletion of every remaining user.
    pub(super) fn finish_snapshot(mut self, base: &MetadataImage, image: &mut MetadataImage) {
        if !base.scram.is_empty() {
            let users = image.scram.iter().chain(base.scram.iter());
            self.users
                .extend(users.map(|user| (user.mechanism, user.name.clone())));
            self.finish(base, image);
        }
    }
}

/// Kafka applies the changes of a mechanism in hash order, and discards the mechanism for good once a deletion leaves it empty.
fn drop_emptied_mechanisms(
    base: &MetadataImage,
    image: &mut MetadataImage,
    changed: &[(i8, String)],
) {
    let (mut by_mechanism, mut seen) = (BTreeMap::<i8, Vec<&str>>::new(), BTreeSet::new());
    for (mechanism, name) in changed.iter().filter(|user| seen.insert(*user)) {
        by_mechanism.entry(*mechanism).or_default().push(name);
    }
    for (mechanism, mut names) in by_mechanism {
        HashTable::new().sort(&mut names, |name| hash_string(name));
        let deleted_first: BTreeSet<&str> = names
            .into_iter()
            .take_while(|name| !image.scram.has(mechanism, name))
            .collect();
        let mut old_users = base.scram.iter().filter(|user| user.mechanism == mechanism);
        if !deleted_first.is_empty()
            && old_users.all(|user| deleted_first.contains(user.name.as_str()))
        {
            image.scram.remove_mechanism(mechanism, &mut image.hash);
        }
    }
}
