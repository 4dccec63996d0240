//! Bugs that tests inject into an activation, to show that the invariants find them. Kafka never had these.

use image::MetadataImage;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::mutant;

use super::input::ActivationInput;
use super::plan::Plan;

/// Whether an open transaction wrongly makes the log non-empty.
pub(super) fn counts_open_transaction(input: &ActivationInput<'_>) -> bool {
    input.transaction_start.is_some() && mutant!(input.rules, OpenBootstrapCounts)
}

pub(super) fn apply(input: &ActivationInput<'_>, plan: &mut Plan<'_>) {
    let rules = input.rules;
    if plan.bootstrap.is_none() {
        if mutant!(rules, DisabledFeatureReturns) {
            let records = input.bootstrap.records().iter();
            plan.records.extend(
                records
                    .filter(|record| enables_feature(record, input.image))
                    .cloned(),
            );
        }
        return;
    }
    if plan.abort && mutant!(rules, OpenTransactionGoesOn) {
        (plan.abort, plan.begin) = (false, false);
    }
    if mutant!(rules, BootstrapWithoutTransaction) {
        (plan.begin, plan.end) = (false, false);
    }
    if mutant!(rules, BootstrapWithoutEnd) {
        plan.end = false;
    }
    if mutant!(rules, BootstrapLacksARecord) {
        plan.records.pop();
    }
    if mutant!(rules, MetadataVersionIsLast) {
        plan.records.reverse();
    }
    if mutant!(rules, MinIsrNotWritten) {
        plan.elr_config = None;
    }
}

fn enables_feature(record: &VersionedRecord, image: &MetadataImage) -> bool {
    let MetadataRecord::FeatureLevel(feature) = &record.record else {
        return false;
    };
    ![METADATA_VERSION, KRAFT_VERSION].contains(&feature.name.as_str())
        && feature.feature_level > 0
        && image.features().level(&feature.name) == 0
}
