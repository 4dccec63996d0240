//! Provides the controller's randomness: replica placement, and the ids of new topics and ACLs.

use determinism::{Draws, Rng};
use records::Uuid;
use releases::Release;
use releases::admin::AdminRules;

/// The random numbers of one controller, for the placement of replicas and for new ids.
#[derive(Clone, Debug)]
pub struct ControllerRng {
    /// The random number generator for replica placement.
    pub placer: Draws,
    /// Ids of new topics and ACLs.
    pub ids: IdSource,
}

/// The source of new ids.
#[derive(Clone, Debug)]
pub enum IdSource {
    /// Random ids from a seeded generator.
    Drawn(Rng),
    /// Sequential ids, as real Kafka is made to generate in differential tests. Holds the last number used.
    Counted(u64),
}

impl ControllerRng {
    /// Forks independent generators for placement and ids from `rng`.
    pub fn from_rng(rng: &Rng) -> Self {
        ControllerRng {
            placer: Draws::from_rng(rng.fork("placer")),
            ids: IdSource::Drawn(rng.fork("ids")),
        }
    }
}

impl IdSource {
    pub(crate) fn next_id(&mut self, release: Release) -> Uuid {
        // Newer Kafka releases skip ids whose Base64 form contains a dash. Sequential ids follow that rule, because tests compare them
        // with Kafka's. Random ids ignore it, so that a seed yields the same ids in every release.
        let skips_dashes =
            matches!(self, IdSource::Counted(_)) && AdminRules::of(release).ids_have_no_dash;
        loop {
            let mut bytes = [0; 16];
            match self {
                IdSource::Drawn(rng) => bytes = rng.bytes16(),
                IdSource::Counted(last) => {
                    *last += 1;
                    bytes[..8].copy_from_slice(b"01234567");
                    bytes[8..].copy_from_slice(&last.to_be_bytes());
                }
            }
            if let Some(id) = Uuid::generate_from(bytes)
                && !(skips_dashes && id.to_string().contains('-'))
            {
                return id;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sequential_ids_match_the_java_driver() {
        let mut ids = IdSource::Counted(0);
        assert_eq!(
            ids.next_id(Release::V4_4_0).to_string(),
            "MDEyMzQ1RjeAAAAAAAAAAQ"
        );
        assert_eq!(
            ids.next_id(Release::V4_4_0).to_string(),
            "MDEyMzQ1RjeAAAAAAAAAAg"
        );
        let after_247 = |release| IdSource::Counted(247).next_id(release).to_string();
        assert_eq!(after_247(Release::V4_0_0), "MDEyMzQ1RjeAAAAAAAAA-A");
        assert_eq!(after_247(Release::V4_4_0), "MDEyMzQ1RjeAAAAAAAAA_A");
    }
}
