//! [`Checked`]: the input of a failed check, with which the prediction of a mechanism is compared.

use std::borrow::Cow;

use records::build::Schemas;
use records::metadata::VersionedRecord;

use crate::inspection::{Fact, Inspection, Process};
use crate::observation::{Observed, ObservedImage};

/// What the failed check was given.
pub(crate) enum Checked<'a> {
    /// The image of a loader or a broker.
    Image(ObservedImage<'a>),
    /// The stable state of a controller.
    Stable(ObservedImage<'a>),
    /// The records of the snapshot with this end offset.
    Snapshot(i64, Cow<'a, [VersionedRecord]>),
    /// The leader epochs that a process has cached.
    Epochs(Process<'a>),
    /// The response to the request with this number.
    Response(u32),
    Other,
}

impl<'a> Checked<'a> {
    pub(crate) fn of_observed(event: Observed<'a>) -> Self {
        match event {
            Observed::Image(view) | Observed::BrokerImage(view) => Checked::Image(view),
            Observed::Stable(view) => Checked::Stable(view),
            Observed::CheckpointContent { id, records, .. } => {
                Checked::Snapshot(id.offset, records.into())
            }
            Observed::Responded { number, .. } => Checked::Response(number),
            _ => Checked::Other,
        }
    }

    pub(crate) fn of_inspection(event: &Inspection<'a>) -> Self {
        match *event {
            Inspection::AuditedImage(view) => Checked::Image(view),
            Inspection::AuditedSnapshot { end, values, .. } => Checked::of_encoded(end, values),
            Inspection::Fact(Fact::Periodic { process, .. }) => Checked::Epochs(process),
            _ => Checked::Other,
        }
    }

    /// The snapshot with these encoded records.
    pub(crate) fn of_encoded(end: i64, values: &[impl AsRef<[u8]>]) -> Self {
        let records = values
            .iter()
            .map(|value| Schemas::Declared.decode(value.as_ref()));
        let records: Result<_, _> = records.collect();
        records.map_or(Checked::Other, |records| Checked::Snapshot(end, records))
    }
}
