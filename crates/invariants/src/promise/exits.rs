//! EXIT-1 and EXIT-2: no process exits, and no controller renounces leadership on an error, unless a fault was injected.

use node::{ExitReason, Lifecycle};
use raft::{Assertion, Role};

use super::{Check, Fact, Promise};
use crate::inspection::{Damage, Exit};
use crate::{Breach, Context, ExitJustification};

/// Tracks the coverage of EXIT-1. `Reports` records the exits, and reports those without a [`justification`] in a strict run.
#[derive(Clone, Debug, Default)]
pub(crate) struct NoExit;

impl Promise for NoExit {
    const CHECK: Check = Check {
        id: "EXIT-1",
        statement: "A process exits or refuses to start only because of a disk error, a change of its files from outside, a feature \
            level in the log that is too new for its release, or an outage that keeps a broker from registering.",
        details: "A file counts as changed only if its bytes differ, and only until Kafka has overwritten it. A crash loop is \
            one violation.",
        source: "4.4:server-common/src/main/java/org/apache/kafka/server/fault/ProcessTerminatingFaultHandler.java",
        input: "a started process",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        cx.coverage.mark_if(matches!(*fact, Fact::Started));
        Ok(())
    }
}

/// The fault that justifies an exit; `None` if the exit is unexpected.
pub(crate) fn justification(exit: &Exit) -> Option<ExitJustification> {
    match exit.reason {
        // A rolling restart can race with a feature upgrade.
        ExitReason::LevelTooNew | ExitReason::BrokerRegistration if exit.has_too_new_level => {
            Some(ExitJustification::UnsupportedLevel)
        }
        ExitReason::BrokerRegistration if exit.damage.contains(&Damage::OtherCluster) => {
            Some(ExitJustification::OtherCluster)
        }
        _ if exit.damage.iter().any(|damage| can_cause(*damage, exit)) => {
            Some(ExitJustification::DiskFault)
        }
        ExitReason::BrokerRegistration if exit.had_recent_outage => Some(ExitJustification::Outage),
        _ => None,
    }
}

fn can_cause(damage: Damage, exit: &Exit) -> bool {
    use Damage::{Content, Election, Identity, Imported, IoError, Rewound};
    let causes: &[Damage] = match exit.reason {
        ExitReason::DiskError => &[IoError, Content],
        ExitReason::Directories => &[IoError, Identity, Imported],
        ExitReason::DamagedFile => &[IoError, Election, Content, Imported],
        ExitReason::PartitionFolders => &[Content, Imported],
        ExitReason::LevelTooOld
        | ExitReason::LevelTooNew
        | ExitReason::NoMetadataVersion
        | ExitReason::Transaction
        | ExitReason::Replay
        | ExitReason::Controller
        | ExitReason::EndlessLoop => &[Content],
        // The node has lost state that it had already reported to its peers.
        ExitReason::Raft | ExitReason::Assertion(Assertion::LeaderIsConsistent) => {
            &[Election, Content, Rewound]
        }
        // The stored vote is inconsistent with the voter set or the log.
        ExitReason::Assertion(Assertion::IsVoter) => &[Identity, Election, Content],
        ExitReason::Assertion(Assertion::IsNotLeader | Assertion::RequestIsValid) => &[Election],
        // For a real Kafka node, only the throwing method is known, so more kinds of damage are accepted.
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

impl Promise for NoUnexpectedError {
    const CHECK: Check = Check {
        id: "EXIT-2",
        statement: "An active controller renounces only if raft no longer leads, or after an injected error.",
        details: "",
        source: "4.4:metadata/src/main/java/org/apache/kafka/controller/errors/EventHandlerExceptionInfo.java",
        input: "an active controller",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        if let Fact::Event { process, .. } = *fact
            && !cx.coverage.is_marked()
        {
            cx.coverage.mark_if(process.is_active());
        }
        // The controller has renounced leadership, although raft still leads the same epoch.
        if let Fact::Event {
            process,
            previous_active_epoch: Some(epoch),
            has_injected_error: false,
            ..
        } = *fact
            && process.claim_epoch().is_none()
            && process.role() == Role::Leader
            && process.epoch() == epoch
            && process.lifecycle() == Lifecycle::Running
        {
            let error = process
                .controller_fault()
                .unwrap_or("raft refused a write")
                .to_owned();
            return Err(Breach::UnexpectedError { epoch, error });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use determinism::Time;
    use records::NodeId;

    use super::*;
    use crate::Invariants;
    use crate::known_failures::Precondition;

    fn exit(reason: ExitReason) -> Exit {
        Exit {
            reason,
            description: String::new(),
            is_refused_start: false,
            damage: [].into(),
            has_too_new_level: false,
            had_recent_outage: false,
            preconditions: [].into(),
        }
    }

    #[test]
    fn disk_damage_justifies_only_the_exits_that_it_can_cause() {
        let justify = |reason, damage| {
            justification(&Exit {
                damage: [damage].into(),
                ..exit(reason)
            })
        };
        let fault = Some(ExitJustification::DiskFault);
        assert_eq!(justify(ExitReason::DiskError, Damage::IoError), fault);
        assert_eq!(justify(ExitReason::Replay, Damage::Content), fault);
        for damage in [
            Damage::IoError,
            Damage::Identity,
            Damage::Election,
            Damage::Imported,
            Damage::OtherCluster,
        ] {
            assert_eq!(justify(ExitReason::Replay, damage), None, "{damage:?}");
        }
        assert_eq!(
            justify(
                ExitReason::Assertion(Assertion::ResponderIsVoter),
                Damage::Content
            ),
            None
        );
    }

    #[test]
    fn a_level_that_is_too_new_does_not_excuse_one_that_is_too_old() {
        let justify = |reason| {
            justification(&Exit {
                has_too_new_level: true,
                ..exit(reason)
            })
        };
        assert_eq!(
            justify(ExitReason::LevelTooNew),
            Some(ExitJustification::UnsupportedLevel)
        );
        assert_eq!(justify(ExitReason::LevelTooOld), None);
    }

    #[test]
    fn exits_are_deduplicated_by_node_reason_and_preconditions() {
        let raft_exit = exit(ExitReason::Raft);
        let reformatted = Exit {
            preconditions: [Precondition::Reformat].into(),
            ..raft_exit.clone()
        };
        let justified_exit = Exit {
            damage: [Damage::Content].into(),
            ..raft_exit.clone()
        };
        let exits = [
            (1, &justified_exit),
            (1, &reformatted),
            (1, &reformatted),
            (1, &raft_exit),
            (2, &raft_exit),
            (2, &exit(ExitReason::Replay)),
        ];
        let mut invariants = Invariants::strict();
        for (at, (node, exit)) in (0..).zip(exits) {
            invariants.on_exit(Time::from_millis(at), NodeId(node), exit);
        }
        let reported: Vec<_> = invariants
            .violations()
            .iter()
            .map(|violation| violation.at.as_millis())
            .collect();
        assert_eq!(reported, [1, 3, 4, 5]);
        assert_eq!(invariants.process_exits().len(), 6);
        let preconditions_at = |at| {
            invariants
                .check_summary()
                .preconditions_at(Time::from_millis(at), Some(ExitReason::Raft))
        };
        assert_eq!(
            [preconditions_at(1), preconditions_at(3)],
            [reformatted.preconditions, [].into()]
        );
    }
}
