//! Chooses random server properties and feature levels for a generated test cluster.

use determinism::Rng;
use records::feature::ReleaseLine;
use serde_json::{Value, json};

use super::profile::{EventKind, Profile};

pub(super) fn base_properties(profile: &Profile, rng: &mut Rng) -> Value {
    let mut props =
        json!({ "metadata.max.idle.interval.ms": if rng.chance(1, 6) { "500" } else { "0" } });
    let mut set = |numerator: u64, denominator: u64, key: &str, values: &[&str], rng: &mut Rng| {
        if rng.chance(numerator, denominator) {
            props[key] = (*rng.pick(values).unwrap_or(&"1")).into();
        }
    };
    let linger = "controller.quorum.append.linger.ms";
    set(1, 5, linger, &["0", "5", "100"], rng);
    set(1, 6, "controller.quorum.fetch.timeout.ms", &["600"], rng);
    if profile.has(EventKind::Brokers) {
        let timeouts = ["1500", "1501", "3001", "9000", "9001"];
        set(1, 1, "broker.session.timeout.ms", &timeouts, rng);
        let interval_key = "leader.imbalance.check.interval.seconds";
        set(1, 2, interval_key, &["1", "2"], rng);
        set(1, 5, "min.insync.replicas", &["2"], rng);
        set(1, 6, "unclean.leader.election.enable", &["true"], rng);
    }
    if profile.has(EventKind::Snapshots) {
        set(1, 2, "metadata.max.retention.bytes", &["100", "1500"], rng);
        set(1, 3, "metadata.max.retention.ms", &["100", "60000"], rng);
    }
    props
}

/// Adds random properties, feature levels and start options to `init`, the command that creates the cluster.
pub(super) fn randomize(profile: &Profile, line: ReleaseLine, init: &mut Value, rng: &mut Rng) {
    add_unusual_properties(line, &mut init["props"], rng);
    if rng.chance(3, 10) {
        let versions = [
            "3.9-IV0", "3.8-IV0", "3.7-IV4", "3.3-IV3", "4.0-IV3", "4.0-IV1", "4.1-IV1", "4.2-IV1",
            "4.3-IV0",
        ];
        let supported_versions = match line {
            ReleaseLine::V3_9 => &versions[..4],
            ReleaseLine::V4_0 => &versions[..5],
            ReleaseLine::V4_1 => &versions[..7],
            _ if line < ReleaseLine::V3_9 => &versions[2..4],
            _ => &versions[..],
        };
        init["release_version"] = (*rng.pick(supported_versions).unwrap_or(&"3.9-IV0")).into();
        if let Some(init) = init.as_object_mut() {
            // An old metadata.version is not compatible with the features that the profile may have set.
            init.remove("features");
        }
    } else if rng.chance(3, 10) && profile.is_dynamic {
        init["features"] = json!({ "kraft.version": 1 });
    } else if rng.chance(3, 10) && line >= ReleaseLine::V4_0 {
        init["features"] =
            json!({ "group.version": rng.below(2), "transaction.version": rng.below(3) });
    }
    if rng.chance(2, 10) {
        init["unstable"] = true.into();
    }
    if rng.chance(3, 10) {
        init["clock"] = (1_600_000_000_000_i64 + rng.below(1_000_000) as i64).into();
    }
    if rng.chance(3, 10) {
        init["cluster_id"] = "b3RoZXItY2x1c3Rlci1pZA".into();
    }
    if rng.chance(3, 10) {
        init["start"] = false.into();
    }
}

fn add_unusual_properties(line: ReleaseLine, props: &mut Value, rng: &mut Rng) {
    let mut set = |times_in_ten: u64, key: &str, values: &[&str], rng: &mut Rng| {
        if rng.chance(times_in_ten, 10) {
            props[key] = (*rng.pick(values).unwrap_or(&"1")).into();
        }
    };
    let key = |name: &str| format!("controller.quorum.{name}");
    let election = ["300", "1500", "50"];
    set(3, &key("election.timeout.ms"), &election, rng);
    let backoff = ["50", "300", "5000"];
    set(3, &key("election.backoff.max.ms"), &backoff, rng);
    let fetch = ["400", "1000", "5000"];
    set(3, &key("fetch.timeout.ms"), &fetch, rng);
    let request = ["200", "700", "4000"];
    set(3, &key("request.timeout.ms"), &request, rng);
    set(3, &key("retry.backoff.ms"), &["0", "5", "100"], rng);
    set(3, &key("append.linger.ms"), &["0", "10", "200"], rng);
    let segment_key = if line <= ReleaseLine::V4_0 {
        "metadata.log.segment.bytes"
    } else {
        "internal.metadata.log.segment.bytes"
    };
    set(6, segment_key, &["500", "1200", "9000"], rng);
    set(3, "metadata.log.segment.ms", &["100", "2000"], rng);
    set(4, "metadata.max.retention.bytes", &["400", "1500"], rng);
    set(4, "metadata.max.retention.ms", &["100", "2000"], rng);
    if matches!(line, ReleaseLine::V4_3 | ReleaseLine::V4_4) {
        set(3, &key("fetch.max.bytes"), &["1", "300"], rng);
        let snapshot = ["1", "100", "400"];
        set(3, &key("fetch.snapshot.max.bytes"), &snapshot, rng);
    }
    if line <= ReleaseLine::V4_0 {
        props["metadata.log.segment.min.bytes"] = "100".into();
    }
}
