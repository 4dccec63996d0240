//! Chooses the brokers for the replicas of new partitions. Replicas are assigned round-robin across racks and brokers
//! (`4.4:metadata/…/metadata/placement/StripedReplicaPlacer.java`).

use determinism::Draws;
use determinism::java::{HashTable, hash_string};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UsableBroker {
    pub(crate) id: i32,
    pub(crate) rack: Option<String>,
    pub(crate) is_fenced: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum PlacementError {
    #[error("the replication factor {0} is not positive")]
    NonPositiveReplicationFactor(i32),
    #[error("no broker is usable: all are fenced, or all their log directories are cordoned")]
    NoUsableBrokers,
    #[error(
        "the replication factor {requested} is higher than the number of usable brokers, {usable}"
    )]
    TooFewBrokers { requested: i32, usable: usize },
}

/// The fenced or the unfenced brokers of one rack. The starting position moves with every partition.
#[derive(Clone, Debug, Default)]
struct BrokerList {
    brokers: Vec<i32>,
    used_count: usize,
    start: usize,
    /// The placement round (Kafka: `epoch`) of the last `next` call. Each round places one partition.
    round: usize,
}

impl BrokerList {
    fn initialize(&mut self, rng: &mut Draws) {
        if !self.brokers.is_empty() {
            self.brokers.sort_unstable();
            self.start = random_index(rng, self.brokers.len());
        }
    }

    /// The next broker that `round` has not used yet; `None` if it has used all of them.
    fn next(&mut self, round: usize) -> Option<i32> {
        if self.brokers.is_empty() {
            return None;
        }
        if self.round != round {
            self.round = round;
            self.used_count = 0;
            self.start = (self.start + 1) % self.brokers.len();
        }
        if self.used_count >= self.brokers.len() {
            return None;
        }
        let position = (self.used_count + self.start) % self.brokers.len();
        self.used_count += 1;
        Some(self.brokers[position])
    }
}

#[derive(Clone, Debug, Default)]
struct Rack {
    name: Option<String>,
    fenced: BrokerList,
    unfenced: BrokerList,
}

struct Racks {
    /// The racks in the iteration order of a Java hash map.
    in_hash_order: Vec<Rack>,
    /// The indexes of the racks in the order in which they are used.
    rotation: Vec<usize>,
    broker_count: usize,
    unfenced_count: usize,
    round: usize, // The number of partitions placed since the last shuffle.
    start: usize, // The position in `rotation` at which the next placement starts.
}

impl Racks {
    fn new(brokers: impl IntoIterator<Item = UsableBroker>, rng: &mut Draws) -> Self {
        let mut racks: Vec<Rack> = Vec::new();
        let (mut broker_count, mut unfenced_count) = (0, 0);
        for broker in brokers {
            let position = racks.iter().position(|rack| rack.name == broker.rack);
            let index = position.unwrap_or_else(|| {
                racks.push(Rack {
                    name: broker.rack.clone(),
                    ..Rack::default()
                });
                racks.len() - 1
            });
            broker_count += 1;
            if broker.is_fenced {
                racks[index].fenced.brokers.push(broker.id);
            } else {
                unfenced_count += 1;
                racks[index].unfenced.brokers.push(broker.id);
            }
        }
        HashTable::new().sort(&mut racks, |rack| {
            rack.name.as_deref().map_or(0, hash_string)
        });
        for rack in &mut racks {
            rack.fenced.initialize(rng);
            rack.unfenced.initialize(rng);
        }
        let mut rotation: Vec<usize> = (0..racks.len()).collect();
        rotation.sort_by(|left, right| racks[*left].name.cmp(&racks[*right].name));
        let start = if rotation.is_empty() {
            0
        } else {
            random_index(rng, rotation.len())
        };
        Racks {
            in_hash_order: racks,
            rotation,
            broker_count,
            unfenced_count,
            round: 0,
            start,
        }
    }

    /// Places one partition. The first replica goes to an unfenced broker, and the others to the next brokers in turn.
    fn place(&mut self, replica_count: usize, rng: &mut Draws) -> Vec<i32> {
        if self.round == self.unfenced_count && self.unfenced_count > 1 {
            self.shuffle(rng);
            self.round = 0;
        }
        let rack_count = self.rotation.len();
        if self.start == rack_count {
            self.start = 0;
        }
        let mut placement = Vec::with_capacity(replica_count);
        let mut first_rack = None;
        for rack_index in (0..rack_count).map(|step| (self.start + step) % rack_count) {
            let rack = &mut self.in_hash_order[self.rotation[rack_index]];
            if let Some(broker) = rack.unfenced.next(self.round) {
                placement.push(broker);
                first_rack = Some(rack_index);
                break;
            }
        }
        let (mut rack_index, mut miss_streak) = (self.start, 0);
        while placement.len() < replica_count && miss_streak <= rack_count {
            let broker = if first_rack == Some(rack_index) {
                // Skip this rack once, because it already holds the first replica.
                first_rack = None;
                None
            } else {
                let round = self.round;
                let rack = &mut self.in_hash_order[self.rotation[rack_index]];
                let unfenced = rack.unfenced.next(round);
                unfenced.or_else(|| rack.fenced.next(round))
            };
            miss_streak = if broker.is_some() { 0 } else { miss_streak + 1 };
            placement.extend(broker);
            rack_index = (rack_index + 1) % rack_count;
        }
        self.round += 1;
        self.start += 1;
        placement
    }

    fn shuffle(&mut self, rng: &mut Draws) {
        shuffle(&mut self.rotation, rng);
        for rack in &mut self.in_hash_order {
            shuffle(&mut rack.fenced.brokers, rng);
            shuffle(&mut rack.unfenced.brokers, rng);
        }
    }
}

fn random_index(rng: &mut Draws, bound: usize) -> usize {
    rng.next_int(bound as i32) as usize
}

/// Like Java's `Collections.shuffle`.
fn shuffle<T>(items: &mut [T], rng: &mut Draws) {
    for end in (2..=items.len()).rev() {
        items.swap(end - 1, random_index(rng, end));
    }
}

/// Chooses the replicas of each partition; the first replica is the preferred leader.
pub(crate) fn place(
    partition_count: usize,
    replication_factor: i32,
    brokers: impl IntoIterator<Item = UsableBroker>,
    rng: &mut Draws,
) -> Result<Vec<Vec<i32>>, PlacementError> {
    let mut racks = Racks::new(brokers, rng);
    if replication_factor <= 0 {
        return Err(PlacementError::NonPositiveReplicationFactor(
            replication_factor,
        ));
    }
    if racks.unfenced_count == 0 {
        return Err(PlacementError::NoUsableBrokers);
    }
    let replica_count = replication_factor as usize;
    if replica_count > racks.broker_count {
        return Err(PlacementError::TooFewBrokers {
            requested: replication_factor,
            usable: racks.broker_count,
        });
    }
    Ok((0..partition_count)
        .map(|_| racks.place(replica_count, rng))
        .collect())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    fn broker(id: i32, rack: &str, is_fenced: bool) -> UsableBroker {
        UsableBroker {
            id,
            rack: Some(rack.to_owned()),
            is_fenced,
        }
    }

    /// The expected values come from the recorded Kafka 4.4.0 run `brokers-and-topics`.
    #[test]
    fn placement_matches_recorded_kafka_run() {
        let brokers = || [11, 12].map(|id| broker(id, "", false));
        let mut rng = Draws::from_java_seed(3 * 1000 + 10 + 1);
        rng.enable_log();
        let placement = place(3, 2, brokers(), &mut rng).unwrap();
        assert_eq!(placement, [vec![12, 11], vec![11, 12], vec![11, 12]]);
        let placement = place(1, 1, brokers(), &mut rng).unwrap();
        assert_eq!(placement, [vec![12]]);
        let rng_log: Vec<_> = rng.take_log().iter().map(|d| (d.bound, d.value)).collect();
        assert_eq!(rng_log, [(2, 1), (1, 0), (2, 0), (2, 1), (1, 0)]);
    }

    proptest! {
        /// Every partition must have the requested number of different replicas, and the first must be on an unfenced broker.
        #[test]
        fn replicas_are_distinct_and_the_first_is_unfenced(
            brokers in proptest::collection::vec((0..3_u8, any::<bool>()), 1..12),
            factor in 1..5_i32,
            partition_count in 1..20_usize,
            seed in any::<i64>(),
        ) {
            let all: Vec<_> = brokers.iter().enumerate().map(|(id, (rack, fenced))| {
                broker(id as i32, &rack.to_string(), *fenced)
            }).collect();
            let unfenced: BTreeSet<i32> =
                all.iter().filter(|b| !b.is_fenced).map(|b| b.id).collect();
            let placement = place(partition_count, factor, all.clone(), &mut Draws::from_java_seed(seed));
            if unfenced.is_empty() {
                prop_assert_eq!(placement, Err(PlacementError::NoUsableBrokers));
            } else if factor as usize > all.len() {
                prop_assert!(placement.is_err());
            } else {
                for replicas in placement.unwrap() {
                    let distinct: BTreeSet<i32> = replicas.iter().copied().collect();
                    prop_assert_eq!(distinct.len(), factor as usize);
                    prop_assert!(unfenced.contains(&replicas[0]));
                }
            }
        }
    }
}
