//! Combines the hashes of several runs into one.

use determinism::Digest;

/// The hash of a single run, or a digest of the hashes of several runs in order.
#[derive(Clone, Debug, Default)]
pub struct RunsHash {
    run_count: u64,
    first_hash: u64,
    digest: Digest,
}

impl RunsHash {
    /// Adds the hash of the next run.
    pub fn add(&mut self, hash: u64) {
        if self.run_count == 0 {
            self.first_hash = hash;
        }
        self.run_count += 1;
        self.digest.write_u64(hash);
    }

    pub fn value(&self) -> u64 {
        if self.run_count == 1 {
            self.first_hash
        } else {
            self.digest.value()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::RunsHash;

    #[test]
    fn a_single_hash_is_unchanged_and_a_combined_hash_depends_on_order() {
        let combined = |hashes: &[u64]| {
            let mut runs = RunsHash::default();
            for hash in hashes {
                runs.add(*hash);
            }
            runs.value()
        };
        assert_eq!(combined(&[7]), 7);
        assert_ne!(combined(&[7, 8]), combined(&[8, 7]));
    }
}
