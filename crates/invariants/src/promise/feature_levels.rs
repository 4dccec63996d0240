//! FEAT-3 and FEAT-4: the finalized feature levels suit the registered nodes, and each other.

use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;
use records::control::{ControlRecord, VotersRecord};
use records::feature::{
    FeatureTable, KRAFT_VERSION, METADATA_VERSION, MetadataChange, ReleaseLine, VersionRange,
};
use records::metadata::{FeatureLevelRecord, MetadataRecord, RegisterBrokerRecord};

use super::{Check, Fact, Promise};
use crate::metadata_facts::{Change, Metadata, Operations};
use crate::{Breach, Context, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct LevelsAreSupported {
    /// The committed voters of a dynamic quorum.
    voters: Vec<i32>,
    /// The end of the batch or the snapshot that has `voters`.
    voters_end: i64,
    /// The levels that each running controller supports.
    running: BTreeMap<NodeId, Vec<(&'static str, VersionRange)>>,
    /// The controllers whose latest process was running when a level that it lacks was finalized.
    pub(crate) left_behind: BTreeSet<NodeId>,
}

impl Promise for LevelsAreSupported {
    const CHECK: Check = Check {
        id: "FEAT-3",
        statement: "A feature level is finalized only if every registered broker and controller, and every running voter of a \
            dynamic quorum, supports it. A broker is registered only if it supports every finalized level.",
        details: "",
        source: "KIP-584; KIP-778; KIP-853; KIP-919",
        input: "a change of a feature level or a broker's registration, after the bootstrap",
    };

    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let Fact::Change(change) = *fact else {
            self.track_controllers(cx.node, fact);
            return Ok(());
        };
        let offset = change.offset;
        match change.record {
            MetadataRecord::FeatureLevel(feature)
                if change.before.level(&feature.name) != feature.feature_level =>
            {
                let is_kraft_version = feature.name == KRAFT_VERSION;
                cx.coverage
                    .mark_if(!is_kraft_version && !change.before.brokers.is_empty());
                let voter = self.unregistered_voter_without(change, feature);
                let (name, level) = (&feature.name, feature.feature_level);
                match node_without(cx, change, feature) {
                    Some(node) if !cx.excuse_if(is_kraft_version, Skip::KRaftVersion) => {
                        let subject = format!("{name} {level} and {node}");
                        Err(Breach::LevelNotSupported { subject, offset })
                    }
                    _ => voter.map_or(Ok(()), |id| {
                        let subject = format!("{name} {level} and controller {id}");
                        Err(Breach::LevelNotOfVoter { subject, offset })
                    }),
                }
            }
            MetadataRecord::RegisterBroker(broker) => {
                cx.coverage.mark();
                let unsupported = change.before.levels().find(|(name, level)| {
                    !broker_supports(broker, name, *level)
                        && !cx.excuse_if(*name == KRAFT_VERSION, Skip::KRaftVersion)
                });
                unsupported.map_or(Ok(()), |(name, level)| {
                    let subject = format!("{name} {level} and broker {}", broker.broker_id);
                    Err(Breach::LevelNotSupported { subject, offset })
                })
            }
            _ => Ok(()),
        }
    }
}

impl LevelsAreSupported {
    /// Notes the voters of a committed batch or a snapshot that ends at `end`. Those of the zero checkpoint are not committed.
    pub(crate) fn set_voters(&mut self, end: i64, record: &VotersRecord) {
        if end > self.voters_end {
            self.voters_end = end;
            self.voters = record.voters.iter().map(|voter| voter.voter_id).collect();
        }
    }

    fn track_controllers(&mut self, node: NodeId, fact: &Fact<'_>) {
        match *fact {
            Fact::ControllerProcess(Some(levels)) => {
                self.running.insert(node, levels.to_vec());
                self.left_behind.remove(&node);
            }
            Fact::ControllerProcess(None) => _ = self.running.remove(&node),
            Fact::Committed(batch) => {
                for record in batch.shared_control_records().unwrap_or_default().iter() {
                    if let ControlRecord::KRaftVoters(record) = record {
                        self.set_voters(batch.next_offset(), record);
                    }
                }
            }
            _ => {}
        }
    }

    /// Notes the running controllers for which a requested level is too new, and returns a voter among them that has no registration.
    fn unregistered_voter_without(
        &mut self,
        change: &Change<'_>,
        feature: &FeatureLevelRecord,
    ) -> Option<NodeId> {
        if feature.name == KRAFT_VERSION || change.leader.is_none() || !change.bootstrap.is_empty()
        {
            return None;
        }
        let lacking = self.running.iter().filter_map(|(id, levels)| {
            let range = levels.iter().find(|(name, _)| *name == feature.name);
            (range.map_or(0, |(_, range)| range.max) < feature.feature_level).then_some(*id)
        });
        self.left_behind.extend(lacking.clone());
        lacking
            .filter(|id| self.voters.contains(&id.0))
            .find(|id| !change.before.controllers.contains_key(&id.0))
    }
}

/// A node that does not list a feature supports only its level 0.
fn broker_supports(broker: &RegisterBrokerRecord, name: &str, level: i16) -> bool {
    let range = broker.features.iter().find(|feature| feature.name == name);
    range
        .map_or(0..=0, |range| {
            range.min_supported_version..=range.max_supported_version
        })
        .contains(&level)
}

/// Names a registered node that does not support the level.
fn node_without(
    cx: &mut Context<'_>,
    change: &Change<'_>,
    feature: &FeatureLevelRecord,
) -> Option<String> {
    let (cluster, level) = (change.before, feature.feature_level);
    if let Some(broker) = cluster
        .brokers()
        .find(|broker| !broker_supports(broker, &feature.name, level))
    {
        return Some(format!("broker {}", broker.broker_id));
    }
    let active = change.leader.map(|leader| leader.node.0);
    let controller = cluster.controllers().find(|controller| {
        let range = controller
            .features
            .iter()
            .find(|other| other.name == feature.name);
        let supported = range.map_or(0..=0, |range| {
            range.min_supported_version..=range.max_supported_version
        });
        !supported.contains(&level)
            && !cx.excuse_if(active.is_none(), Skip::UnknownRequest)
            && !cx.excuse_if(
                active == Some(controller.controller_id),
                Skip::OwnRegistration,
            )
    })?;
    Some(format!("controller {}", controller.controller_id))
}

#[derive(Clone, Debug, Default)]
pub(crate) struct LevelsFitTogether;

impl Promise for LevelsFitTogether {
    const CHECK: Check = Check {
        id: "FEAT-4",
        statement: "Every finalized feature level has the levels that it depends on, and metadata.version is never lowered past a \
            level that changed the metadata's format.",
        details: "",
        source: "KIP-778; KIP-1022",
        input: "a change of a feature level",
    };

    // A later operation of the same batch may restore the level.
    fn on_change(&mut self, _cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        match lost_format(change.before, change.after) {
            Some(name) if !matches!(change.record, MetadataRecord::AbortTransaction(_)) => {
                Err(Breach::LossyDowngrade {
                    subject: format!("{METADATA_VERSION} {name}"),
                    offset: change.offset,
                })
            }
            _ => Ok(()),
        }
    }

    fn on_operations(
        &mut self,
        cx: &mut Context<'_>,
        operations: &Operations<'_>,
    ) -> Result<(), Breach> {
        let (before, after, offset) = (operations.before, operations.after, operations.offset);
        if before.levels().eq(after.levels()) {
            return Ok(());
        }
        cx.coverage.mark();
        let is_reported = unmet_dependencies(before).any(|(name, _)| name != KRAFT_VERSION)
            || lost_format(before, after).is_some();
        let unmet = unmet_dependencies(after).find(|(name, _)| {
            !is_reported && !cx.excuse_if(*name == KRAFT_VERSION, Skip::KRaftVersion)
        });
        unmet.map_or(Ok(()), |(_, subject)| {
            Err(Breach::DependencyUnmet { subject, offset })
        })
    }
}

/// The first metadata.version that changed the format, and that a downgrade from `before` to `after` gives up.
fn lost_format(before: &Metadata, after: &Metadata) -> Option<&'static str> {
    if after.version() >= before.version() {
        return None;
    }
    let mut versions = newest_table().metadata_versions.iter();
    let lost = versions.find(|info| {
        (after.version() + 1..=before.version()).contains(&info.version.0)
            && info.changes_metadata == MetadataChange::Changed
    });
    lost.map(|info| info.name)
}

/// A published level never changes its meaning, so the newest description holds for every release.
pub(super) fn newest_table() -> &'static FeatureTable {
    FeatureTable::for_line(ReleaseLine::ALL[ReleaseLine::ALL.len() - 1])
}

/// Each feature whose level lacks a level that it depends on, with a description of both.
fn unmet_dependencies(metadata: &Metadata) -> impl Iterator<Item = (&str, String)> {
    metadata.levels().filter_map(|(name, level)| {
        let dependencies = newest_table().feature(name)?.level(level)?.dependencies;
        let (other, minimum) = dependencies
            .iter()
            .find(|(other, minimum)| metadata.level(other) < *minimum)?;
        Some((name, format!("{name} {level} and {other} {minimum}")))
    })
}
