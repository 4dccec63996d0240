//! The checks of a run that declares `pedantic`. They object to defects that lose no data, and that published releases have.

use std::collections::BTreeMap;

use determinism::Time;
use image::MetadataImage;
use node::NodeView;
use raft::Role;
use raft::message::{ApiKey, Errors};
use records::{NodeId, OffsetAndEpoch, Uuid};

use crate::checker_groups::Definition;
use crate::inspection::Inspection;
use crate::liveness_property::PROMPTNESS;
use crate::{Breach, StrictProperty};

/// The time for which the raft thread of a node may poll without waiting, in total.
const MAX_SPIN: Time = Time::from_millis(500);

#[derive(Clone, Debug, Default)]
pub(crate) struct Pedantic(BTreeMap<NodeId, Process>);

#[derive(Clone, Debug, Default)]
struct Process {
    /// The time of the last event, if raft was spinning after it.
    spins_since: Option<Time>,
    spun: Time,
    /// The last epoch whose leader has told this process of its resignation.
    resigned_epoch: Option<i32>,
    /// While its controller is active: the hash of its image, and the number of partitions of each topic.
    partitions: Option<(u64, BTreeMap<Uuid, usize>)>,
}

impl Pedantic {
    pub(crate) fn process_starts(&mut self, id: NodeId) {
        self.0.remove(&id);
    }

    /// Calls `report` with each result, and not at all for an invariant that had nothing to compare.
    pub(crate) fn inspect(
        &mut self,
        id: NodeId,
        seen: &Inspection<'_>,
        mut report: impl FnMut(Definition, Result<(), Breach>),
    ) {
        let process = self.0.entry(id).or_default();
        match *seen {
            Inspection::Event { now, node, .. } => {
                report(
                    StrictProperty::NoBusyLoop.definition(),
                    process.check_spin(now, node),
                );
                if node.role() != Role::Leader && node.has_waiting_fetch() {
                    report(
                        PROMPTNESS.definition(),
                        Err(Breach::FetchWaits {
                            epoch: node.epoch(),
                        }),
                    );
                }
                if let Some(breach) = process.other_factor(node.active_image()) {
                    report(StrictProperty::EffectsMatch.definition(), Err(breach));
                }
            }
            Inspection::RaftRequest { node, .. } => {
                if let Some(result) = process.check_handover(node) {
                    report(PROMPTNESS.definition(), result);
                }
            }
            _ => {}
        }
    }
}

impl Process {
    fn check_spin(&mut self, now: Time, node: NodeView<'_>) -> Result<(), Breach> {
        let Some(since) =
            std::mem::replace(&mut self.spins_since, node.is_spinning().then_some(now))
        else {
            return Ok(());
        };
        self.spun += now.since(since);
        if self.spun > MAX_SPIN {
            Err(Breach::RaftSpins {
                millis: MAX_SPIN.as_millis(),
            })
        } else {
            Ok(())
        }
    }

    /// `None` unless the request is a pre-vote that a follower of a resigned leader has no reason to refuse.
    fn check_handover(&mut self, node: NodeView<'_>) -> Option<Result<(), Breach>> {
        let (request, epoch) = (node.handled_request()?, node.epoch());
        if (request.error, request.epoch, node.role())
            != (Some(Errors::NONE), Some(epoch), Role::Follower)
        {
            return None;
        }
        if request.api == ApiKey::EndQuorumEpoch {
            self.resigned_epoch = Some(epoch);
        }
        let position = |end: OffsetAndEpoch| (end.epoch, end.offset);
        let is_eligible = request.candidate.is_none()
            && position(request.candidate_log?) >= position(node.log_end()?);
        let result = if request.is_granted {
            Ok(())
        } else {
            Err(Breach::SlowHandover { epoch })
        };
        (is_eligible && self.resigned_epoch == Some(epoch)).then_some(result)
    }

    /// Finds a partition that the last event has added with another number of replicas than partition 0.
    fn other_factor(&mut self, active: Option<&MetadataImage>) -> Option<Breach> {
        if self.partitions.as_ref().map(|(hash, _)| *hash) == active.map(MetadataImage::hash) {
            return None;
        }
        let (before, image) = (self.partitions.take(), active?);
        let counts = image
            .topics()
            .iter()
            .map(|topic| (topic.id(), topic.partitions().count()));
        self.partitions = Some((image.hash(), counts.collect()));
        before?.1.into_iter().find_map(|(id, count)| {
            let topic = image.topics().with_id(id)?;
            let (found, expected) = (
                topic.partition(count as i32)?.replicas.len(),
                topic.partition(0)?.replicas.len(),
            );
            (found != expected).then(|| Breach::OtherFactor {
                topic: topic.name().to_owned(),
                found,
                expected,
            })
        })
    }
}
