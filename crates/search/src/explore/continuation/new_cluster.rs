//! The clusters that a guided search continues from their first start. Each draws its properties independently, so they have the
//! combinations that no profile has.

use determinism::{Rng, Time};
use releases::{Release, Rules};
use workload::{Cluster, ClusterShape, Supervision};

use crate::explore::admin::set_bootstrap_servers;
use crate::explore::brokers::SETTINGS as BROKER_SETTINGS;

pub(crate) const VOTER_COUNTS: &[u64] = &[1, 3, 3, 3, 3, 4, 5];

/// Returns the cluster, whose nodes are about to start, and its description.
pub(crate) fn generate(seed: u64, shape: ClusterShape, rules: &[Rules]) -> (Cluster, String) {
    let mut rng = Rng::from_seed(seed).fork("new cluster");
    let releases: Vec<Release> = rules.iter().map(|rules| rules.release).collect();
    let (observers, brokers) = (
        rng.below(4) / 2 + rng.below(4) / 3,
        rng.below(8).saturating_sub(5),
    );
    let (has_short_logs, is_quiet, is_pedantic) =
        (rng.chance(1, 3), rng.chance(1, 4), rng.chance(1, 2));
    let mut shape = shape.with_random_chunk_sizes(rules);
    if observers > 0 {
        shape = shape.with_observers(observers, rules);
    }
    if brokers > 0 {
        let newest = releases.iter().map(|release| release.base()).max();
        let newest = releases
            .iter()
            .copied()
            .filter(|release| Some(release.base()) == newest)
            .cycle();
        let releases: Vec<Release> = newest.take(brokers as usize).collect();
        shape = shape
            .with_brokers(&releases, false)
            .with_settings(&BROKER_SETTINGS);
    }
    if has_short_logs {
        shape = shape.with_short_logs(rules);
    } else if is_quiet {
        // A log then ends with the record of the last request, and so can a snapshot.
        shape = shape.with_settings(&[
            ("metadata.max.idle.interval.ms", "0"),
            ("metadata.log.max.record.bytes.between.snapshots", "150"),
        ]);
    }
    // The known bugs of jars cannot be fixed.
    if is_pedantic && !releases.iter().any(|release| release.runs_on_jars()) {
        shape = shape.pedantic_for_new_defects(&releases);
    }
    let mut cluster = shape.forked_cluster(Supervision::RESTART_ALL);
    set_bootstrap_servers(&mut cluster, &mut rng);
    cluster.start_all(|| Time::from_millis(rng.below(300)));
    (cluster, shape.to_string())
}
