//! [`ActivationInput`]: what an activation decides on.

use determinism::Time;
use image::MetadataImage;
use records::feature::MetadataVersion;
use releases::Rules;

use crate::bootstrap::BootstrapMetadata;
use crate::config::ControllerConfig;

/// What a controller knows when it becomes active.
pub(crate) struct ActivationInput<'a> {
    pub(crate) now: Time,
    pub(crate) epoch: i32,
    pub(crate) config: &'a ControllerConfig,
    pub(crate) rules: &'a Rules,
    pub(crate) bootstrap: &'a BootstrapMetadata,
    /// The metadata, including the records of an open transaction.
    pub(crate) image: &'a MetadataImage,
    /// The start offset of the transaction that an earlier leader has left open.
    pub(crate) transaction_start: Option<i64>,
    /// The metadata before that transaction, if it is known.
    pub(crate) image_before_transaction: Option<&'a MetadataImage>,
    /// Whether the process has replayed a record, even one that it reverted later.
    pub(crate) has_ever_replayed: bool,
    pub(crate) current_version: Option<MetadataVersion>,
}
