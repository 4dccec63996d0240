//! Reproduces Kafka bugs that depend on how records are grouped into deltas (`4.4:metadata/…/image/ConfigurationsDelta.java`,
//! `ScramDelta.java`, and `4.1:metadata/…/image/TopicsDelta.java`).
//!
//! A delta holds the changes between two published images: usually one batch, but at startup the whole log after the last snapshot.
//! Each [`Safeguard`] says whether the simulated release has the fix for one bug.

use std::collections::{BTreeMap, BTreeSet};

use determinism::java::{HashTable, hash_string};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::{Safeguard, SafeguardRules};

use crate::parts::configs::TOPIC;
use crate::{ApplyError, Delta, Dialect, MetadataImage};

/// The per-delta state that is needed to reproduce the bugs. In all methods, `base` is the image before the delta.
#[derive(Clone, Debug)]
pub(super) struct DeltaBugs {
    clears_new_configs: Safeguard,
    keeps_other_users: Safeguard,
    forgets_deleted_topics: Safeguard,
    /// The mechanism and the user of each SCRAM record, in order.
    changed_users: Vec<(i8, String)>,
    /// The topics that were both created and deleted in this delta, and not created again. Empty if the release has the fix.
    deleted_topics: BTreeSet<String>,
    /// Whether a failed `ClearElrRecord` has corrupted the delta, so that `finish` discards all of its changes.
    is_corrupt: bool,
}

impl DeltaBugs {
    pub(super) fn new(safeguards: &SafeguardRules) -> Self {
        DeltaBugs {
            clears_new_configs: safeguards.deletion_clears_new_configs,
            keeps_other_users: safeguards.deletion_keeps_other_users,
            forgets_deleted_topics: safeguards.deleted_topic_leaves_delta,
            changed_users: Vec::new(),
            deleted_topics: BTreeSet::new(),
            is_corrupt: false,
        }
    }

    pub(super) fn clear(&mut self) {
        self.changed_users.clear();
        self.deleted_topics.clear();
        self.is_corrupt = false;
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
                self.changed_users.push((user.mechanism, user.name.clone()));
            }
            MetadataRecord::RemoveUserScramCredential(user) => {
                self.changed_users.push((user.mechanism, user.name.clone()));
            }
            MetadataRecord::Topic(topic) => _ = self.deleted_topics.remove(&topic.name),
            MetadataRecord::RemoveTopic(removal) => {
                if let Some(topic) = image.topics.by_id(removal.topic_id) {
                    if !self.forgets_deleted_topics.is_present()
                        && base.topics.by_id(topic.id()).is_none()
                    {
                        self.deleted_topics.insert(topic.name().to_owned());
                    }
                    if !self.clears_new_configs.is_present()
                        && base
                            .configs
                            .for_resource(TOPIC, topic.name())
                            .next()
                            .is_none()
                    {
                        // The bug: only the topic is removed, so the configs that this delta set on it stay.
                        return image
                            .topics
                            .remove_topic(removal, delta, &mut image.hash)
                            .map(drop);
                    }
                }
            }
            MetadataRecord::ClearElr(clear) if clear.topic_name.is_empty() => {
                if let Some(name) = self.deleted_topics.first() {
                    self.is_corrupt = true;
                    return Err(ApplyError::DeletedTopic { name: name.clone() });
                }
            }
            _ => {}
        }
        image.apply(record, dialect, delta)
    }

    /// Completes the delta: changes `image` into the possibly wrong image that Kafka would publish.
    pub(super) fn finish(&self, base: &MetadataImage, image: &mut MetadataImage) {
        if self.is_corrupt {
            image.clone_from(base);
        } else if !self.keeps_other_users.is_present() && !self.changed_users.is_empty() {
            drop_emptied_mechanisms(base, image, &self.changed_users);
        }
    }

    /// Like [`Self::finish`], for a snapshot. Kafka treats it as a delta that adds its SCRAM users and deletes the other users of `base`.
    pub(super) fn finish_snapshot(mut self, base: &MetadataImage, image: &mut MetadataImage) {
        if !base.scram.is_empty() {
            let users = image.scram.iter().chain(base.scram.iter());
            self.changed_users
                .extend(users.map(|user| (user.mechanism, user.name.clone())));
            self.finish(base, image);
        }
    }
}

/// Reproduces the loss of SCRAM credentials. Kafka applies the changes of a mechanism in hash order. If a deletion leaves the
/// mechanism without users, Kafka also loses the credentials that the rest of the delta adds.
fn drop_emptied_mechanisms(
    base: &MetadataImage,
    image: &mut MetadataImage,
    changed_users: &[(i8, String)],
) {
    let (mut by_mechanism, mut seen) = (BTreeMap::<i8, Vec<&str>>::new(), BTreeSet::new());
    for (mechanism, name) in changed_users.iter().filter(|user| seen.insert(*user)) {
        by_mechanism.entry(*mechanism).or_default().push(name);
    }
    for (mechanism, mut names) in by_mechanism {
        HashTable::new().sort(&mut names, |name| hash_string(name));
        let leading_deletions: BTreeSet<&str> = names
            .into_iter()
            .take_while(|name| !image.scram.has(mechanism, name))
            .collect();
        let mut old_users = base.scram.iter().filter(|user| user.mechanism == mechanism);
        if !leading_deletions.is_empty()
            && old_users.all(|user| leading_deletions.contains(user.name.as_str()))
        {
            image.scram.remove_mechanism(mechanism, &mut image.hash);
        }
    }
}
