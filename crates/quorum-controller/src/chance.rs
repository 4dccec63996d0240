//! The random choices of a controller.

use determinism::{Draws, Rng};
use records::Uuid;

/// The random numbers of one controller, for the placement of replicas and for new ids.
#[derive(Clone, Debug)]
pub struct ControllerRng {
    /// Random numbers for the placement of replicas.
    pub placer: Draws,
    /// Ids of new topics.
    pub ids: Ids,
}

/// The source of new ids.
#[derive(Clone, Debug)]
pub enum Ids {
    /// Random ids from the stream of a run.
    Drawn(Rng),
    /// Consecutive numbers, beginning after this one. The driver of Kafka's own classes does the same.
    Counted(u64),
}

impl ControllerRng {
    /// Takes random numbers from a named stream of a run.
    pub fn from_rng(rng: &Rng) -> Self {
        ControllerRng {
            placer: Draws::from_rng(rng.fork("placer")),
            ids: Ids::Drawn(rng.fork("ids")),
        }
    }
}

impl Ids {
    pub(crate) fn next_id(&mut self) -> Uuid {
        loop {
            let mut bytes = [0; 16];
            match self {
                Ids::Drawn(rng) => bytes = rng.bytes16(),
                Ids::Counted(last) => {
                    *last += 1;
                    bytes[..8].copy_from_slice(b"01234567");
                    bytes[8..].copy_from_slice(&last.to_be_bytes());
                }
            }
            if let Some(id) = Uuid::generate_from(bytes) {
                return id;
            }
        }
    }
}

#[deprecated = "use `ControllerRng`"]
pub type Chance = ControllerRng;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counted_ids_are_those_of_the_driver() {
        let mut ids = Ids::Counted(0);
        assert_eq!(ids.next_id().to_string(), "MDEyMzQ1RjeAAAAAAAAAAQ");
        assert_eq!(ids.next_id().to_string(), "MDEyMzQ1RjeAAAAAAAAAAg");
    }
}
