//! Populates a cluster with random metadata, by sending broker and admin requests to its leader.

use determinism::{Rng, Time};
use scenario::action::{ClientAction, Incarnation, MetadataRequest};
use scenario::condition::Fact;

use crate::cluster::Cluster;
use crate::metadata_requests::{BROKERS, MetadataRequests};

/// `request.timeout.ms` of Kafka's tools.
const ADMIN_TIMEOUT: Time = Time::from_secs(30);

impl Cluster {
    /// Registers any unregistered `BROKERS` (ids without a process), and sends `request_count` random requests one by one.
    /// Returns `None` if there is no leader, or a request gets no response.
    pub fn change_metadata(&mut self, rng: &mut Rng, request_count: u64) -> Option<()> {
        for broker in BROKERS {
            let image = self.run.leading_process()?.image();
            if image.cluster().broker(broker).is_none() {
                self.request(ClientAction::Metadata(MetadataRequest::RegisterBroker {
                    broker,
                    directories: 1,
                    incarnation: Incarnation::AfterCrash,
                }))?;
            }
            self.request(ClientAction::BrokerHeartbeat(broker))?;
        }
        for _ in 0..request_count {
            let image = self.run.leading_process()?.image();
            let kind = if image.topics().is_empty() {
                MetadataRequests::TOPIC
            } else {
                rng.below(MetadataRequests::KINDS)
            };
            let request = MetadataRequests { rng, image }.generate(kind);
            self.request(request)?;
        }
        Some(())
    }

    /// Sends a request, and waits for its response. Returns `None` after a timeout.
    pub fn request(&mut self, request: ClientAction) -> Option<()> {
        self.act(request);
        self.run_for(Time::ZERO);
        let has_response = |run: &engine::run::Run| run.holds(&Fact::RequestsCompleted.into());
        self.run_until(ADMIN_TIMEOUT, has_response).then_some(())
    }
}
