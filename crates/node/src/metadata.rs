use std::collections::BTreeMap;

use determinism::Time;
use image::{FeaturesImage, Loader, LoadingFault, Publication};
use raft::Replica;
use records::feature::{METADATA_VERSION, MetadataVersion};
use releases::loader::UnknownFeatures;
use releases::{Rules, mutant}; // `mutant!` is true if a test has injected that bug.

use crate::registrar::Registrar;
use crate::snapshots::Snapshots;
use crate::{Broker, FinalizedFeatures};

/// The metadata loader and the components to which it publishes new images.
#[derive(Clone, Debug)]
pub(crate) struct Metadata {
    pub(crate) loader: Loader,
    /// `None` unless the node has the controller role.
    pub(crate) registrar: Option<Registrar>,
    pub(crate) broker: Option<Box<Broker>>,
    pub(crate) snapshots: Snapshots,
    pub(crate) features: PublishedFeatures,
    /// The progress of deleting the legacy `bootstrap.checkpoint`.
    pub(crate) deletion: crate::legacy_file::DeletionState,
}

/// The finalized features that the process reports to clients (`4.4:metadata/…/publisher/FeaturesPublisher.java`).
#[derive(Clone, Debug, Default)]
pub(crate) struct PublishedFeatures {
    features: FeaturesImage,
    /// The metadata offset at which the features last changed; `None` if they are not known yet.
    pub(crate) epoch: Option<i64>,
}

fn to_finalized(epoch: Option<i64>, features: &FeaturesImage) -> FinalizedFeatures {
    let levels = features.levels_with(features.metadata_version());
    FinalizedFeatures { epoch, levels }
}

fn with_only_metadata_version(version: MetadataVersion) -> FinalizedFeatures {
    let levels = BTreeMap::from([(METADATA_VERSION.to_owned(), version.0)]);
    FinalizedFeatures {
        epoch: None,
        levels,
    }
}

impl PublishedFeatures {
    pub(crate) fn for_clients(&self, rules: &Rules) -> FinalizedFeatures {
        if self.epoch.is_some() && !mutant!(rules, FeaturesStayUnknown) {
            return to_finalized(self.epoch, &self.features);
        }
        if mutant!(rules, UnknownFeaturesAreGuessed) {
            return with_only_metadata_version(rules.features.latest_production);
        }
        // Before the first image, a release reports either no features (`SaidUnknown`) or its oldest metadata.version (`CalledOldest`).
        match rules.loader.unknown_features {
            UnknownFeatures::SaidUnknown => FinalizedFeatures::default(),
            UnknownFeatures::CalledOldest => {
                with_only_metadata_version(rules.features.minimum_supported)
            }
        }
    }

    /// Used only by a mutant (a bug injected by a test): reports features that the controller has written but may not have committed.
    pub(crate) fn uncommitted_features(&self, features: &FeaturesImage) -> FinalizedFeatures {
        to_finalized(self.epoch, features)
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
    pub(crate) fn registration_thread_next_at(&self) -> Option<Time> {
        let broker = self.broker.as_deref().and_then(Broker::next_at);
        let registrar = self.registrar.as_ref().and_then(Registrar::next_at);
        registrar.into_iter().chain(broker).min()
    }

    pub(crate) fn poll(&mut self, now: Time, replica: &mut Replica) -> Result<(), LoadingFault> {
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
                let offset = publication.provenance.last_contained_offset;
                broker.image_published(now, &publication.image, offset);
            }
        }
        Ok(())
    }
}
