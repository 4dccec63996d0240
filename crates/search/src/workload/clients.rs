//! Generates random client requests during fault injection.

use determinism::{Rng, Time};
use engine::run::Run;
use records::NodeId;
use scenario::Spanned;
use scenario::action::ClientAction;

use crate::workload::requests::any_request;
use crate::workload::{Draw, selector};

/// Brokers without a simulated process. They only register and send heartbeats.
const BROKERS: [NodeId; 2] = [NodeId(101), NodeId(102)];
/// Topic configs that accept small numbers.
const CONFIGS: [&str; 3] = ["min.insync.replicas", "max.message.bytes", "retention.ms"];

/// Simulated clients that create, configure and delete topics, and query the finalized features.
#[derive(Clone, Debug)]
pub(crate) struct Clients {
    rng: Rng,
    max_interval_ms: u64,
    /// Number of `CreateTopic` requests so far. It makes each topic name unique.
    topic_count: u64,
    injects_exceptions: bool,
    /// Whether the clients send arbitrary requests, valid or not.
    is_unrestricted: bool,
}

impl Clients {
    /// Clients whose pace `rng` decides.
    pub(crate) fn random(mut rng: Rng) -> Self {
        Clients {
            max_interval_ms: rng.choose(&[300, 2_000]),
            topic_count: 0,
            injects_exceptions: rng.chance(1, 4),
            is_unrestricted: false,
            rng,
        }
    }

    /// Clients that also change voters and features, and send requests that must be refused.
    pub(crate) fn unrestricted(mut rng: Rng) -> Self {
        Clients {
            max_interval_ms: rng.choose(&[60, 400, 2_000]),
            is_unrestricted: true,
            ..Clients::random(rng)
        }
    }

    /// For one voter change in three, returns a short delay after which to inject a fault on the leader, to interrupt the change.
    pub(crate) fn fault_delay(&mut self, request: &ClientAction) -> Option<Time> {
        let changes_voters = matches!(
            request,
            ClientAction::AddVoter(_) | ClientAction::RemoveVoter { .. }
        );
        (changes_voters && self.rng.chance(1, 3))
            .then(|| Time::from_micros(self.rng.range(3_000, 30_000)))
    }

    /// The request to send now (`None` if none is possible), and the time until the next one.
    pub(crate) fn next(&mut self, run: &Run) -> (Option<ClientAction>, Time) {
        let delay = self.rng.millis(20..self.max_interval_ms);
        if self.is_unrestricted {
            return (any_request(&mut self.rng, run), delay);
        }
        let fenced_broker = BROKERS.into_iter().find(|id| !is_unfenced(run, *id));
        let request = match self.rng.below(12) {
            0..=3 => Some(ClientAction::DescribeFeatures(selector(
                self.rng.choose(&run.spec().nodes()),
            ))),
            0..=7 if fenced_broker.is_some() => fenced_broker.map(ClientAction::BrokerHeartbeat),
            4..=6 => {
                self.topic_count += 1;
                Some(ClientAction::CreateTopic {
                    name: Spanned::unspanned(format!("t{}", self.topic_count)),
                    partitions: self.rng.range(1, 3) as u32,
                })
            }
            7 => self.pick_topic().map(ClientAction::DeleteTopic),
            11 if self.injects_exceptions && self.rng.chance(1, 5) => {
                Some(ClientAction::InjectException)
            }
            _ => self.pick_topic().map(|topic| ClientAction::SetTopicConfig {
                topic,
                key: self.rng.choose(&CONFIGS).into(),
                value: Spanned::unspanned(self.rng.range(1, 3).to_string()),
            }),
        };
        (request, delay)
    }

    /// Picks one of the four topics requested before the latest, or the only one. It may not exist. `None` before the first request.
    fn pick_topic(&mut self) -> Option<Spanned<String>> {
        let first = self.topic_count.saturating_sub(5);
        let number = self.rng.range(first + 1, self.topic_count.max(first + 1));
        (self.topic_count > 0).then(|| Spanned::unspanned(format!("t{number}")))
    }
}

fn is_unfenced(run: &Run, broker: NodeId) -> bool {
    let leader = run.leading_process();
    let registration = leader.and_then(|node| node.image().cluster().broker(broker));
    registration.is_some_and(|registration| !registration.fenced)
}
