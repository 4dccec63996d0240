//! EXIT-1 and EXIT-2.

use node::{ExitReason, Lifecycle};
use raft::{Assertion, Role};
use records::NodeId;

use crate::inspection::{Damage, Exit, Inspection};
use crate::logs::Logs;
use crate::{Breach, Checker, Compared, ExitExcuse, Observation, Observed};

/// Every run records its exits with their [`excuse`]. In a strict run, those without one are violations.
#[derive(Clone, Debug, Default)]
pub(crate) struct NoExit;

impl Checker for NoExit {
    describes!(NoExit);

    #[inline]
    fn check(
        &mut self,
        _: &Logs,
        seen: &Observation<'_>,
        compared: &mut Compared,
    ) -> Result<(), Breach> {
        compared.mark_if(matches!(seen.what, Observed::Started));
        Ok(())
    }
}

/// What justifies an exit; `None` if nothing does.
pub(crate) fn excuse(exit: &Exit) -> Option<ExitExcuse> {
    match exit.reason {
        // A rolling restart can race with a feature upgrade.
        ExitReason::LevelTooNew | ExitReason::BrokerRegistration if exit.has_too_new_level => {
            Some(ExitExcuse::UnsupportedLevel)
        }
        _ if exit.damage.iter().any(|damage| can_cause(*damage, exit)) => {
            Some(ExitExcuse::DiskFault)
        }
        ExitReason::BrokerRegistration if exit.had_outage => Some(ExitExcuse::Outage),
        _ => None,
    }
}

fn can_cause(damage: Damage, exit: &Exit) -> bool {
    use Damage::{Content, Election, Identity, Imported, IoError, OtherCluster, Rewound};
    let causes: &[Damage] = match exit.reason {
        ExitReason::DiskError => &[IoError, Content],
        ExitReason::Directories => &[IoError, Identity, Imported],
        ExitReason::DamagedFile => &[IoError, Election, Content, Imported],
        ExitReason::PartitionFolders => &[Content, Imported],
        ExitReason::BrokerRegistration => &[OtherCluster],
        ExitReason::LevelTooOld
        | ExitReason::LevelTooNew
        | ExitReason::NoMetadataVersion
        | ExitReason::Transaction
        | ExitReason::Replay
        | ExitReason::Controller
        | ExitReason::EndlessLoop => &[Content],
        // The node contradicts what it has told the others.
        ExitReason::Raft | ExitReason::Assertion(Assertion::LeaderIsConsistent) => {
            &[Election, Content, Rewound]
        }
        // The stored vote does not fit the voters or the log.
        ExitReason::Assertion(Assertion::IsVoter) => &[Identity, Election, Content],
        ExitReason::Assertion(Assertion::IsNotLeader | Assertion::RequestIsValid) => &[Election],
        // A real node names only the method that has thrown.
        ExitReason::Thrown(_) if exit.is_refused_start => {
            &[IoError, Identity, Election, Content, Imported]
        }
        ExitReason::Thrown(_) => &[IoError, Election, Content, Rewound],
        _ => &[],
    };
    causes.contains(&damage)
}

#[derive(Clone, Debug, Default)]
pub(crate) struct NoUnexpectedError;

impl Checker for NoUnexpectedError {
    describes!(NoUnexpectedError);

    #[inline]
    fn inspect(
        &mut self,
        _: &Logs,
        _: NodeId,
        seen: &Inspection<'_>,
        compared: &mut Compared,
    ) -> Result<(), Breach> {
        if let Inspection::Event { node, .. } = *seen
            && !compared.is_marked()
        {
            compared.mark_if(node.is_active());
        }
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
