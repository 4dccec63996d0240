//! The part of LIN-4 about kraft.version, which is in a control record and so in no image.

use protocol::controller::{ControllerRequest, ControllerResponse, Execution, RequestError};
use protocol::payload::error_code;
use records::control::ControlRecord;
use records::feature::KRAFT_VERSION;

use super::Fact;
use crate::Breach;
use crate::content::CommittedBatch;
use crate::observation::AdminOutcome;

#[derive(Clone, Debug, Default)]
pub(super) struct KRaftUpgrade {
    /// The number of requests for an upgrade that have arrived, and of those that were refused or only validated.
    requested: u32,
    refused: u32,
    /// The offset of an upgrade that was committed after such a request.
    offset: Option<i64>,
}

impl KRaftUpgrade {
    /// Fails if an upgrade is committed although every request for it was refused. Either can be observed first.
    pub(super) fn check(&mut self, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::RequestArrived { request, .. } if upgrade_in(request).is_some() => {
                self.requested += 1;
                self.refused += u32::from(upgrade_in(request) != Some(Execution::Apply));
            }
            Fact::Exchange(exchange)
                if upgrade_in(exchange.request) == Some(Execution::Apply)
                    && is_refusal(exchange.outcome) =>
            {
                self.refused += 1;
            }
            Fact::Committed(batch) if self.requested > 0 && is_upgrade(batch) => {
                self.offset = Some(batch.last_offset());
            }
            _ => return Ok(()),
        }
        let offset = self.offset.take_if(|_| self.refused == self.requested);
        offset.map_or(Ok(()), |offset| {
            let subject = KRAFT_VERSION.to_owned();
            Err(Breach::UpgradedThoughRefused { subject, offset })
        })
    }
}

fn upgrade_in(request: &ControllerRequest) -> Option<Execution> {
    let ControllerRequest::UpdateFeatures(request) = request else {
        return None;
    };
    let mut updates = request.updates.iter();
    updates
        .any(|update| update.feature == KRAFT_VERSION && update.level > 0)
        .then_some(request.execution)
}

fn is_refusal(outcome: &Result<ControllerResponse, RequestError>) -> bool {
    match outcome {
        Ok(ControllerResponse::Features(results)) => {
            results.get(KRAFT_VERSION).is_some_and(Result::is_err)
        }
        Ok(_) => false,
        Err(error) => AdminOutcome::from_code(error_code(error)) == AdminOutcome::Refused,
    }
}

/// The first leader of a dynamic quorum writes kraft.version too, together with its leader change.
fn is_upgrade(batch: &CommittedBatch) -> bool {
    let records = batch.shared_control_records().unwrap_or_default();
    matches!(records.first(), Some(ControlRecord::KRaftVersion(record)) if record.kraft_version > 0)
}
