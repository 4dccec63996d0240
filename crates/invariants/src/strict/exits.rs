//! EXIT-1 and EXIT-2.

use node::{ExitReason, Lifecycle};
use raft::Role;
use raft_log::batch::Batch;
use records::NodeId;
use records::feature::UnstableFeatureVersions;
use records::metadata::MetadataRecord;
use releases::Rules;

use crate::inspection::Inspection;
use crate::logs::Logs;
use crate::{Breach, Checker};

#[derive(Clone, Debug, Default)]
pub(crate) struct NoExit;

impl Checker for NoExit {
    describes!(NoExit);

    #[inline]
    fn inspect(&mut self, logs: &Logs, _: NodeId, seen: &Inspection<'_>) -> Result<(), Breach> {
        let Inspection::Exited {
            reason,
            description,
            has_disk_fault,
            rules,
            log,
        } = *seen
        else {
            return Ok(());
        };
        match reason {
            _ if has_disk_fault => Ok(()),
            // Any long outage of the quorum or the network causes it.
            ExitReason::BrokerRegistration => Ok(()),
            ExitReason::LevelTooNew | ExitReason::LevelTooOld
                if has_unsupported_level(logs, log, rules) =>
            {
                Ok(())
            }
            _ => Err(Breach::ProcessExits {
                reason,
                unmet: format!("it exits without an injected cause: {description}"),
            }),
        }
    }
}

/// Whether any log ever had a feature level that is too new for the release. A rolling restart can race with a feature upgrade.
fn has_unsupported_level(logs: &Logs, own: &[Batch], rules: &Rules) -> bool {
    let supported = rules
        .features
        .supported_features(UnstableFeatureVersions::Disabled);
    let highest = |feature: &str| {
        let known = supported.iter().find(|(name, _)| *name == feature);
        known.map_or(0, |(_, range)| range.max)
    };
    let committed = logs.committed().iter().map(|batch| &**batch);
    committed.chain(own).flat_map(crate::records).any(|one| {
        matches!(one.record, MetadataRecord::FeatureLevel(it) if highest(&it.name) < it.feature_level)
    })
}

#[derive(Clone, Debug, Default)]
pub(crate) struct NoUnexpectedError;

impl Checker for NoUnexpectedError {
    describes!(NoUnexpectedError);

    #[inline]
    fn inspect(&mut self, _: &Logs, _: NodeId, seen: &Inspection<'_>) -> Result<(), Breach> {
        if let Inspection::Event {
            node,
            claimed: Some(epoch),
            has_injected_error: false,
            ..
        } = *seen
            && node.claim_epoch().is_none()
            && node.role() == Role::Leader
            && node.epoch() == epoch
            && node.lifecycle() == Lifecycle::Running
        {
            let error = node
                .controller_fault()
                .unwrap_or("raft refused a write")
                .to_owned();
            return Err(Breach::UnexpectedError { epoch, error });
        }
        Ok(())
    }
}
