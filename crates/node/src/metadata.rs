use std::collections::BTreeMap;

use determinism::Time;
use disk::Disk;
use image::{FeaturesImage, Loader, LoadingFault, Publication};
use raft::Replica;
use records::feature::{METADATA_VERSION, MetadataVersion};
use releases::loader::UnknownFeatures;
use releases::{Rules, mutant};

use crate::ToldFeatures;
use crate::registrar::Registrar;
use crate::snapshots::Snapshots;
use crate::{Broker, Ended};

/// The metadata loader and the subscribers of its publications.
#[derive(Clone, Debug)]
pub(crate) struct Metadata {
    pub(crate) loader: Loader,
    /// Only with the controller role.
    pub(crate) registrar: Option<Registrar>,
    pub(crate) broker: Option<Box<Broker>>,
    pub(crate) snapshots: Snapshots,
    pub(crate) features: PublishedFeatures,
    pub(crate) deletion: crate::legacy_file::Deletion,
}

/// The finalized features as the process tells them to others (`4.4:metadata/…/publisher/FeaturesPublisher.java`).
#[derive(Clone, Debug, Default)]
pub(crate) struct PublishedFeatures {
    features: FeaturesImage,
    /// Up to which offset the metadata reached that changed them last; `None` before there are any.
    pub(crate) epoch: Option<i64>,
}

fn told(epoch: Option<i64>, features: &FeaturesImage) -> ToldFeatures {
    let version = features.metadata_version();
    let version = version.map(|version| (METADATA_VERSION.to_owned(), version.0));
    let others = features
        .levels()
        .map(|(name, level)| (name.to_owned(), level));
    ToldFeatures {
        epoch,
        levels: others.chain(version).collect(),
    }
}

fn told_version(version: MetadataVersion) -> ToldFeatures {
    let levels = BTreeMap::from([(METADATA_VERSION.to_owned(), version.0)]);
    ToldFeatures {
        epoch: None,
        levels,
    }
}

impl PublishedFeatures {
    /// The features for a client.
    pub(crate) fn told(&self, rules: &Rules) -> ToldFeatures {
        if self.epoch.is_some() && !mutant!(rules, FeaturesStayUnknown) {
            return told(self.epoch, &self.features);
        }
        if mutant!(rules, UnknownFeaturesAreGuessed) {
            return told_version(rules.features.latest_production);
        }
        match rules.loader.unknown_features {
            UnknownFeatures::SaidUnknown => ToldFeatures::default(),
            UnknownFeatures::CalledOldest => told_version(rules.features.minimum_supported),
        }
    }

    /// A planted bug: the features that the controller has written, but that may not be committed.
    pub(crate) fn told_early(&self, written: &FeaturesImage) -> ToldFeatures {
        told(self.epoch, written)
    }

    fn image_published(&mut self, publication: &Publication) {
        let features = publication.image.features();
        if *features != self.features {
            self.features = features.clone();
            self.epoch = Some(publication.provenance.last_contained_offset);
        }
    }
}

impl Metadata {
    /// When the registration thread has work.
    pub(crate) fn registration_at(&self) -> Option<Time> {
        let broker = self.broker.as_deref().and_then(Broker::next_at);
        self.registrar
            .as_ref()
            .and_then(Registrar::next_at)
            .into_iter()
            .chain(broker)
            .min()
    }

    /// Runs one event of the loader, and passes its publications to the subscribers.
    pub(crate) fn load(&mut self, now: Time, replica: &mut Replica) -> Result<(), LoadingFault> {
        self.loader.poll_event(now, replica)?;
        if let (Some(broker), Some(fault)) = (&mut self.broker, self.loader.faults().first()) {
            broker.loader_failed(fault);
        }
        while let Some(publication) = self.loader.poll_publication() {
            self.features.image_published(&publication);
            self.snapshots.image_published(now, &publication);
            if let Some(registrar) = &mut self.registrar {
                registrar.image_published(now, &publication);
            }
            if let Some(broker) = &mut self.broker {
                broker.image_published(
                    now,
                    &publication.image,
                    publication.provenance.last_contained_offset,
                );
            }
        }
        Ok(())
    }

    /// Writes the waiting checkpoint.
    pub(crate) fn write_snapshot(
        &mut self,
        now: Time,
        replica: &mut Replica,
        disk: &mut dyn Disk,
    ) -> Result<(), Ended> {
        let written = self.snapshots.run(now, replica, disk);
        written.map_err(|_| Ended::CrashedAtDisk)
    }
}
