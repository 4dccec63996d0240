//! Tests how an image normalizes broker registrations.

use image::{Delta, Dialect, MetadataImage};
use records::metadata::{BrokerRegistrationChangeRecord, RegisterBrokerRecord, VersionedRecord};
use records::{NodeId, Uuid};
use releases::Release;

/// The expected order was observed on real Kafka 4.4.0 nodes.
#[test]
fn the_directories_of_a_broker_are_sorted_as_signed_numbers() {
    let mut image = MetadataImage::empty();
    let dialect = Dialect::from_rules(&Release::V4_4_0.rules());
    let mut apply = |record| {
        image
            .apply(&record, &dialect, &mut Delta::default())
            .unwrap();
        image.cluster().broker(NodeId(1)).unwrap().log_dirs.clone()
    };
    let [negative, small, large] = [200, 1, 2].map(|byte| Uuid::from_bytes([byte; 16]));
    let register = RegisterBrokerRecord {
        broker_id: 1,
        log_dirs: vec![small, negative],
        ..Default::default()
    };
    assert_eq!(apply(VersionedRecord::new(4, register)), [negative, small]);
    let change = BrokerRegistrationChangeRecord {
        broker_id: 1,
        log_dirs: vec![large, small],
        ..Default::default()
    };
    assert_eq!(apply(VersionedRecord::new(2, change)), [small, large]);
}
