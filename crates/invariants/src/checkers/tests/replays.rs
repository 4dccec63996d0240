//! Tests which images are compared with a replay if the log does not determine all metadata.

use std::sync::Arc;

use image::parts::configs::TOPIC;
use records::metadata::VersionedRecord;
use records::{NodeId, OffsetAndEpoch};
use releases::Release;

use super::observe;
use crate::observation::LogStartState;
use crate::testing::{self, data, metadata_version, no_op, replay, view};
use crate::{Invariants, Observed, Skip, Subject, signature, signature_covers};

const KEEPS: Release = Release::V4_1_2;
const DROPS: Release = Release::V4_4_0;

fn config(name: &str) -> VersionedRecord {
    testing::config(TOPIC, "orders", name, Some("1"))
}

/// Commits one batch for each record, from `start` on.
fn commit(run: &mut Invariants, start: i64, records: &[VersionedRecord]) {
    observe(run, 1, Observed::LogStart(start));
    let mut end = start;
    for record in records {
        observe(
            run,
            1,
            Observed::Appended(&data(end, 1, std::slice::from_ref(record))),
        );
        end += 1;
    }
    observe(run, 1, Observed::HighWatermark(end));
}

/// Shows the image of these records on `node`, and returns whether the run is still without a violation. Only SNAP-3 may report one.
fn matches_log(
    run: &mut Invariants,
    node: i32,
    release: Release,
    offset: i64,
    records: &[VersionedRecord],
) -> bool {
    let rules = &release.rules();
    let image = &replay(records, rules);
    observe(run, node, Observed::Image(view(offset, image, rules)));
    match run.violations() {
        [] => true,
        [violation] if violation.id == "SNAP-3" => false,
        others => panic!("{others:?}"),
    }
}

#[test]
fn a_dropped_config_excuses_only_itself_and_only_after_a_snapshot() {
    let log = [
        metadata_version(20),
        config("segment.ms"),
        config("obsolete"),
        no_op(),
    ];
    let run = &mut Invariants::new();
    commit(run, 0, &log);
    assert!(matches_log(run, 1, DROPS, 3, &log));
    assert!(matches_log(run, 2, KEEPS, 3, &log));
    assert_eq!(run.check_summary().skipped, [].into());
    assert!(!matches_log(&mut run.clone(), 3, KEEPS, 3, &log[..2]));

    let latest = Some(OffsetAndEpoch::new(3, 1));
    observe(
        run,
        3,
        Observed::LogBegins(LogStartState { start: 3, latest }),
    );
    assert!(matches_log(run, 3, KEEPS, 3, &log[..2]));
    let key = Subject::Key("config of topic `orders`: obsolete".to_owned());
    assert_eq!(
        run.check_summary()
            .skipped_parts
            .into_keys()
            .collect::<Vec<_>>(),
        [(Skip::DroppedConfig, key)]
    );

    assert!(!matches_log(run, 3, KEEPS, 3, &log[..1]));
    let violation = &run.violations()[0];
    assert!(
        violation.message().contains("name: segment.ms"),
        "{violation}"
    );
}

#[test]
fn a_log_without_its_beginning_is_replayed_from_its_snapshot() {
    let all = [
        metadata_version(20),
        config("segment.ms"),
        config("retention.ms"),
    ];
    let run = &mut Invariants::new();
    run.set_initial_snapshot(NodeId(1), 10, Some(Arc::new(all[..2].to_vec())));
    commit(run, 8, &[no_op(), no_op(), all[2].clone()]);
    assert!(!matches_log(&mut run.clone(), 1, KEEPS, 10, &all[..2]));
    assert!(matches_log(run, 1, KEEPS, 10, &all));
    assert!(matches_log(run, 2, DROPS, 9, &all[..2]));
    assert!(!run.has_skipped(Skip::Replay));
    assert!(matches_log(run, 3, KEEPS, 8, &all[..1]));
    assert!(run.has_skipped(Skip::Replay));

    for (level, is_violated) in [(20, false), (21, true)] {
        let levels = [("metadata.version".to_owned(), level)].into();
        observe(run, 1, Observed::features_reported(Some(10), &levels));
        assert_eq!(
            run.violations()
                .iter()
                .any(|violation| violation.id == "FEAT-1"),
            is_violated
        );
    }
}

#[test]
fn without_a_snapshot_the_nodes_are_compared_with_each_other() {
    let all = [
        metadata_version(20),
        config("segment.ms"),
        config("retention.ms"),
    ];
    let run = &mut Invariants::new();
    run.set_initial_snapshot(NodeId(1), 10, None);
    commit(run, 10, &[no_op(), all[2].clone()]);
    assert!(matches_log(run, 1, KEEPS, 10, &all[..2]));
    assert!(matches_log(run, 2, KEEPS, 11, &all));
    assert!(!matches_log(
        run,
        3,
        KEEPS,
        11,
        &[all[0].clone(), all[2].clone()]
    ));
}

#[test]
fn a_signature_names_the_record_and_the_shorter_one_still_covers_it() {
    let run = &mut Invariants::new();
    commit(run, 0, &[metadata_version(20), config("segment.ms")]);
    matches_log(run, 1, KEEPS, 1, &[metadata_version(20)]);
    let violation = &run.violations()[0];
    assert_eq!(violation.breach, crate::Breach::ImageDiffers { offset: 1 });
    let actual = signature(violation);
    assert_eq!(actual, "SNAP-3/image-differs/in/ConfigRecord-missing");
    let accepted = [
        &actual,
        "SNAP-3/image-differs",
        "SNAP-3/image",
        "SNAP-3/image-differs/in/ConfigRecord",
    ];
    assert_eq!(
        accepted.map(|name| signature_covers(name, &actual)),
        [true, true, false, false]
    );
}
