use determinism::Rng;

/// Whether the profile `latest` gives this seed the run that it has without `latest`. A search that has `latest` only as its default
/// fails for a known bug in these runs alone, so a pipeline that passed before `latest` existed still does.
pub fn keeps_frozen_run(seed: u64) -> bool {
    Rng::from_seed(seed).fork("latest").chance(1, 6)
}
