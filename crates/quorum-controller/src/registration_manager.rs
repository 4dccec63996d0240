//! [`RegistrationManager`]: registers a controller with the active controller
//! (`4.4:server/…/controller/ControllerRegistrationManager.java`).

use determinism::{Rng, Time};
use image::{Part, Publication};
use records::feature::{Capability, FeatureTable, UnstableFeatureVersions, VersionRange};
use records::{NodeId, Uuid};
use releases::loader::MissingMetadataVersion;
use releases::{Rules, Safeguard};

use crate::request::{ControllerRegistration, ControllerResponse, Endpoint, RequestError};

/// What a controller reports about itself when it registers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegistrationConfig {
    pub node_id: NodeId,
    /// A random id; each start of the process generates a new one.
    pub incarnation_id: Uuid,
    /// The controller listeners of the node.
    pub endpoints: Vec<Endpoint>,
    /// `unstable.feature.versions.enable`.
    pub unstable_feature_versions: UnstableFeatureVersions,
    /// Whether the node is ready for a migration from `ZooKeeper` (3.9).
    pub zk_migration_ready: bool,
}

/// Sends the registration of its node to the active controller, until the published metadata contains it.
///
/// * `on_publication` checks new metadata. `start` allows requests to be sent.
/// * `poll_request` returns a registration for the active controller. `on_reply` or `on_timeout` must follow.
/// * `next_event_at` returns the time at which a failed registration is retried.
#[derive(Clone, Debug)]
pub struct RegistrationManager {
    registration: ControllerRegistration,
    version: PublishedVersion,
    registered: bool,
    request: RequestState,
    failure_count: u32,
    retry_at: Option<Time>,
    features: &'static FeatureTable,
    missing_version: MissingMetadataVersion,
    /// Whether a timed-out request is retried. If not, the request stays pending forever (KAFKA-20247).
    retries_after_timeout: Safeguard,
    rng: Rng,
}

/// Whether the metadata.version in the latest published metadata image supports controller registration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PublishedVersion {
    Unknown,
    TooOld,
    SupportsRegistration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RequestState {
    NotStarted,
    Idle,
    /// A request waits to be sent.
    Outgoing,
    AwaitingReply,
}

/// The delay after the first failure. Each further failure doubles it (`ExponentialBackoff(100, 2, 120000, 0.02)`).
const FIRST_BACKOFF_MS: u64 = 100;
const MAX_BACKOFF_MS: u64 = 120_000;

impl RegistrationManager {
    /// `rng` provides the backoff jitter.
    pub fn new(config: RegistrationConfig, rules: &Rules, rng: Rng) -> Self {
        RegistrationManager {
            registration: ControllerRegistration {
                controller_id: config.node_id,
                incarnation_id: config.incarnation_id,
                zk_migration_ready: config.zk_migration_ready,
                endpoints: config.endpoints,
                features: advertised_features(rules, config.unstable_feature_versions),
            },
            version: PublishedVersion::Unknown,
            registered: false,
            request: RequestState::NotStarted,
            failure_count: 0,
            retry_at: None,
            features: rules.features,
            missing_version: rules.loader.missing_metadata_version,
            retries_after_timeout: rules.safeguards.registration_is_retried,
            rng,
        }
    }

    /// Allows requests to be sent.
    pub fn start(&mut self) {
        if self.request == RequestState::NotStarted {
            self.request = RequestState::Idle;
        }
        self.maybe_send();
    }

    /// Handles newly published metadata, and queues a registration if one is needed.
    pub fn on_publication(&mut self, publication: &Publication) {
        let local_id = self.registration.controller_id;
        let registration_changed = publication.delta.controllers.contains(&local_id);
        if !publication.delta.has(Part::Features) && !registration_changed {
            return;
        }
        if publication.delta.has(Part::Features) {
            let features = self.features;
            let version = publication.image.features().metadata_version().or(
                // Until a record sets metadata.version, Kafka 3.9 publishes the oldest supported version.
                match self.missing_version {
                    MissingMetadataVersion::Published => Some(features.minimum_supported),
                    MissingMetadataVersion::Fault => None,
                },
            );
            self.version = match version {
                None => PublishedVersion::Unknown,
                Some(v) if features.supports(v, Capability::ControllerRegistration) => {
                    PublishedVersion::SupportsRegistration
                }
                Some(_) => PublishedVersion::TooOld,
            };
        }
        if registration_changed {
            let current = publication.image.cluster().controller(local_id);
            self.registered = current
                .is_some_and(|record| record.incarnation_id == self.registration.incarnation_id);
        }
        self.maybe_send();
    }

    /// Takes the registration to send to the active controller; `None` if none is due.
    pub fn poll_request(&mut self) -> Option<ControllerRegistration> {
        if self.request != RequestState::Outgoing {
            return None;
        }
        self.request = RequestState::AwaitingReply;
        Some(self.registration.clone())
    }

    /// Handles the reply to a registration request, and schedules a retry after an error.
    pub fn on_reply(&mut self, now: Time, outcome: &Result<ControllerResponse, RequestError>) {
        self.request = RequestState::Idle;
        match outcome {
            Ok(_) => self.failure_count = 0,
            Err(_) => self.schedule_retry(now),
        }
    }

    /// Handles a timeout: the request did not reach an active controller in time, or its reply was lost.
    pub fn on_timeout(&mut self, now: Time) {
        if self.retries_after_timeout.is_present() {
            self.request = RequestState::Idle;
        }
        self.schedule_retry(now);
    }

    /// The time at which `poll_event` retries the registration; `None` if no retry is scheduled.
    pub fn next_event_at(&self) -> Option<Time> {
        self.retry_at
    }

    /// Retries the request if its backoff has elapsed.
    pub fn poll_event(&mut self, now: Time) {
        if self.retry_at.is_some_and(|at| at <= now) {
            self.retry_at = None;
            self.maybe_send();
        }
    }

    /// Whether the published metadata contains the registration of this process.
    pub fn is_registered(&self) -> bool {
        self.registered
    }

    /// Whether the node is registered, or need not register because the metadata.version is too old.
    pub fn is_settled(&self) -> bool {
        self.registered || self.version == PublishedVersion::TooOld
    }

    fn maybe_send(&mut self) {
        let may_send = !self.registered && self.version == PublishedVersion::SupportsRegistration;
        if may_send && self.request == RequestState::Idle {
            self.request = RequestState::Outgoing;
        }
    }

    fn schedule_retry(&mut self, now: Time) {
        let delay_ms = (FIRST_BACKOFF_MS << self.failure_count.min(16)).min(MAX_BACKOFF_MS);
        self.failure_count += 1;
        let jitter_ms = delay_ms / 50;
        let delay = Time::from_millis(
            self.rng
                .range(delay_ms - jitter_ms, delay_ms + jitter_ms + 1),
        );
        self.retry_at = Some(now + delay);
    }
}

/// The features that this node supports, with their level ranges, in the order of the registration record.
pub fn advertised_features(
    rules: &Rules,
    unstable: UnstableFeatureVersions,
) -> Vec<(String, VersionRange)> {
    let supported = rules.features.supported_features(unstable);
    supported
        .into_iter()
        .map(|(name, range)| (name.to_owned(), range))
        .collect()
}
