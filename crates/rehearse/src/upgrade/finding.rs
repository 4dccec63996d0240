use determinism::Time;
use node::ExitReason;
use raft::Assertion;
use records::feature::KRAFT_VERSION;

use super::beyond::Beyond;
use super::path::Path;
use crate::{PhaseFault, Rehearsal, Step};
use invariants::Symptom;
use scenario::action::Change;
use search::Failure;

/// Something that Kafka does on a path although its documentation promises otherwise, and that the simulator cannot switch off;
/// `docs/findings/NAME.md` tells of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Finding {
    pub name: &'static str,
    /// What goes wrong, and after what.
    pub sentence: &'static str,
    exits: &'static [ExitReason],
    symptoms: &'static [Symptom],
    needs: Needs,
}

/// What a path must do to reach a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Needs {
    OldFirstLevel,
    Downgrade,
    Crash,
    Removal,
    Reformat,
    ReformatAndKRaftVersion,
    Rollback,
    Unsupported(Beyond),
}

/// All of them.
pub const FINDINGS: &[Finding] = &[
    Finding {
        name: "first-level-too-old",
        sentence: "A cluster that began below metadata.version 3.3-IV3 and was raised since cannot be upgraded to 4.x before a \
                   checkpoint stands in for the record that named its first level.",
        exits: &[ExitReason::LevelTooOld],
        symptoms: &[],
        needs: Needs::OldFirstLevel,
    },
    Finding {
        name: "lowered-level-in-the-log",
        sentence: "After metadata.version was lowered, an older release does not start before a checkpoint stands in for the record \
                   of the higher level.",
        exits: &[ExitReason::LevelTooNew],
        symptoms: &[],
        needs: Needs::Downgrade,
    },
    Finding {
        name: "new-controller-killed-early",
        sentence: "A new controller that is killed after it heard of the leader, and before it has the voters, exits at its next \
                   start if it asks the leader first.",
        exits: &[ExitReason::Assertion(Assertion::IsFollower)],
        symptoms: &[],
        needs: Needs::Crash,
    },
    Finding {
        name: "sole-voter-killed-while-voting",
        sentence: "On 3.9, the only voter does not start again once it was killed between its vote for itself and its \
                   leadership.",
        exits: &[ExitReason::Assertion(Assertion::IsNotLeader)],
        symptoms: &[],
        needs: Needs::Crash,
    },
    Finding {
        name: "removed-voter-voted-for-itself",
        sentence: "A removed voter whose quorum-state holds a vote for itself does not start again.",
        exits: &[ExitReason::Assertion(Assertion::IsVoter)],
        symptoms: &[],
        needs: Needs::Removal,
    },
    Finding {
        name: "leader-with-an-empty-disk",
        sentence: "A leader that comes back at once with an empty disk exits when the others tell it that it leads.",
        exits: &[ExitReason::Assertion(Assertion::LeaderIsConsistent)],
        symptoms: &[],
        needs: Needs::Reformat,
    },
    Finding {
        name: "voter-of-a-lost-directory",
        sentence: "kraft.version 1 can take in a voter under the id of a directory that is gone, where its node was formatted \
                   anew before: the quorum then has one voter less than it counts.",
        exits: &[],
        symptoms: &[Symptom::NoActiveController, Symptom::VoterChangePending],
        needs: Needs::ReformatAndKRaftVersion,
    },
    Finding {
        name: "removed-voter-answers",
        sentence: "A leader exits when a voter that was just removed answers its announcement of the epoch.",
        exits: &[ExitReason::Assertion(Assertion::ResponderIsVoter)],
        symptoms: &[],
        needs: Needs::Removal,
    },
    Finding {
        name: "vote-left-by-4.x",
        sentence: "After a rollback from 4.x to 3.9, a controller that voted for itself in the epoch of the last leader exits.",
        exits: &[ExitReason::Assertion(Assertion::RequestIsValid)],
        symptoms: &[],
        needs: Needs::Rollback,
    },
    Finding {
        name: "formatted-by-4.4-for-an-older-server",
        sentence: "A server before 4.3 treats the bootstrap records in the zero checkpoint as committed, and never writes them to \
                   the log.",
        exits: &[],
        symptoms: &[
            Symptom::ActiveWithoutVersion,
            Symptom::RecordBeforeVersion,
            Symptom::ImageDiffers,
            Symptom::SnapshotDiffers,
        ],
        needs: Needs::Unsupported(Beyond::OlderThanTool),
    },
    Finding {
        name: "kraft-version-only-pretends",
        sentence: "Before 4.1, an upgrade of kraft.version writes a feature record that raft ignores, and that 3.9 and 4.x read \
                   differently.",
        exits: &[],
        symptoms: &[Symptom::ImageDiffers],
        needs: Needs::Unsupported(Beyond::KRaftVersionTooEarly),
    },
];

/// The violations of a rehearsal, and the distinct exits of all its phases.
pub(super) fn failures_of(rehearsal: &Rehearsal) -> Vec<(Failure, Time)> {
    let mut failures: Vec<_> = rehearsal
        .violations
        .iter()
        .map(|one| (Failure::of(one), one.at))
        .collect();
    let nodes = rehearsal
        .phases
        .iter()
        .flat_map(|phase| phase.nodes.values());
    for reason in nodes.filter_map(|node| node.exit) {
        let failure = Failure {
            id: "exit",
            symptom: Symptom::ProcessExits,
            exit: Some(reason),
            place: String::new(),
        };
        if failures.iter().all(|(known, _)| *known != failure) {
            failures.push((failure, Time::ZERO));
        }
    }
    failures
}

impl Finding {
    /// Whether a rehearsal fails in the way of this finding. [`Outcome::causes`](super::Outcome::causes) checks the path, too.
    pub fn shows_in(&self, rehearsal: &Rehearsal) -> bool {
        let failures = failures_of(rehearsal);
        failures.iter().any(|(failure, _)| self.matches(failure))
    }

    pub(super) fn matches(&self, failure: &Failure) -> bool {
        match failure.exit {
            Some(reason) => self.exits.contains(&reason),
            None => self.symptoms.contains(&failure.symptom),
        }
    }

    pub(super) fn is_reachable_on(&self, path: &Path) -> bool {
        let has = |is: fn(&Step) -> bool| path.legs.iter().any(|leg| is(&leg.step));
        let reformats = has(|step| matches!(step, Step::Reformat(_)));
        match self.needs {
            Needs::OldFirstLevel => path.metadata_version.is_some_and(|first| {
                path.releases()
                    .iter()
                    .any(|release| first < release.rules().features.minimum_supported)
            }),
            Needs::Downgrade => has(
                |step| matches!(step, Step::UpdateFeature { change, .. } if *change != Change::Upgrade),
            ),
            Needs::Crash => {
                let mut troubles = path
                    .legs
                    .iter()
                    .map(|leg| &leg.trouble)
                    .chain([&path.start.trouble]);
                troubles.any(|trouble| matches!(trouble, Some(PhaseFault::Crash(..))))
                    || has(|step| matches!(step, Step::Kill(_)))
            }
            Needs::Removal => has(|step| matches!(step, Step::RemoveVoter(_))),
            Needs::Reformat => reformats,
            Needs::ReformatAndKRaftVersion => {
                reformats
                    && has(
                        |step| matches!(step, Step::UpdateFeature { feature, .. } if feature == KRAFT_VERSION),
                    )
            }
            Needs::Rollback => {
                let releases = path.legs.iter().filter_map(|leg| match &leg.step {
                    Step::Restart(exchange, _) | Step::Roll(exchange, _) => {
                        exchange.releases.values().max().copied()
                    }
                    _ => None,
                });
                !std::iter::once(path.start.release)
                    .chain(releases)
                    .is_sorted()
            }
            Needs::Unsupported(beyond) => path.unsupported().iter().any(|(_, one)| *one == beyond),
        }
    }
}
