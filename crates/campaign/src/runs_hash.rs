//! Combines the hashes of several runs into one.

use determinism::Digest;

/// The hash of a single run, or a digest of the hashes of several runs in order.
pub fn runs_hash(hashes: impl Iterator<Item = u64> + Clone) -> u64 {
    let mut rest = hashes.clone();
    if let (Some(only), None) = (rest.next(), rest.next()) {
        return only;
    }
    let mut digest = Digest::new();
    hashes.for_each(|hash| digest.write_u64(hash));
    digest.value()
}

#[test]
fn a_single_hash_is_unchanged_and_a_combined_hash_depends_on_order() {
    assert_eq!(runs_hash([7].into_iter()), 7);
    assert_ne!(runs_hash([7, 8].into_iter()), runs_hash([8, 7].into_iter()));
}
