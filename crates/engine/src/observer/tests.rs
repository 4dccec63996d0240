use determinism::Time;
use invariants::{Observed, Skip};
use records::NodeId;

use super::Observer;

#[test]
fn commit_times_begin_again_with_the_committed_log() {
    let mut observer = Observer::new();
    observer.skip(Skip::RealNode);
    for (seconds, event) in [
        (0, Observed::Started),
        (1, Observed::HighWatermark(5)),
        (2, Observed::HighWatermark(10)),
        (3, Observed::DiskReplaced),
        (3, Observed::Started),
        (4, Observed::HighWatermark(3)),
        (5, Observed::HighWatermark(7)),
    ] {
        observer.check(Time::from_secs(seconds), NodeId(1), event);
    }
    assert_eq!(observer.commit_time(2), Some(Time::from_secs(4)));
    assert_eq!(observer.commit_time(6), Some(Time::from_secs(5)));
    assert_eq!(observer.commit_time(7), None);
}
