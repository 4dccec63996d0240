//! How destructive a recovery procedure is, and which nodes it changes.

use std::collections::BTreeSet;

use disk::path;
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::NodeId;

use super::directories::{LOG_DIRS, METADATA_LOG_DIR, VOTERS};
use super::finding::RecoveryProcedure;
use crate::plan::{Edit, Plan, StartEvent, StartOrder, Step};

/// Limits the enumeration of majorities: nine nodes already have 126 minimal ones.
const MAX_ENUMERATED_NODES: usize = 9;

/// The kinds of recovery procedures, from the least destructive to the most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum ProcedureKind {
    ChangeConfig,
    StartLater,
    /// Brokers whose replicas lack records start only after other replicas have become the partition leaders.
    ElectLeaders,
    ChangeRelease,
    MoveDirectory,
    /// `kafka-storage format --ignore-formatted`
    FormatMissing,
    RewriteMetaProperties,
    /// Moves a damaged or leftover file out of the log directory.
    MoveAside,
    CopyLog,
    /// Raises a feature level, which may be irreversible.
    RaiseFeature,
    /// A node gives up its log and its votes, and fetches the log from the leader.
    Resync,
    ShrinkQuorum,
    RecreateVoters,
    /// The cluster begins again with an empty log.
    Reformat,
}

impl ProcedureKind {
    /// Every kind, with the sentence that `explain` prints.
    #[rustfmt::skip]
    pub const DESCRIPTIONS: &[(Self, &str)] = &[
        (Self::ChangeConfig, "It reverts or corrects a setting, such as `node.id`, `metadata.log.dir` or the voters."),
        (Self::StartLater, "It starts a node once the others have a leader."),
        (Self::ElectLeaders, "It only orders the starts of the brokers, and elects the best replicas."),
        (Self::ChangeRelease, "It starts a release that can read the files."),
        (Self::MoveDirectory, "It moves `__cluster_metadata-0` to where the configuration expects it."),
        (Self::FormatMissing, "It runs `kafka-storage format --ignore-formatted`, and replaces the voter of a lost disk."),
        (Self::RewriteMetaProperties, "It restores `meta.properties` or `partition.metadata` with ids from other files."),
        (Self::MoveAside, "It moves one damaged or foreign file out of the directory."),
        (Self::CopyLog, "It gives a node the log of another controller or of a broker."),
        (Self::RaiseFeature, "It raises `metadata.version` or `kraft.version`, which cannot be rolled back."),
        (Self::Resync, "It moves a node's log aside, so that the node fetches the log from the leader."),
        (Self::ShrinkQuorum, "It lists only the remaining voters of a static quorum."),
        (Self::RecreateVoters, "It recreates lost voters of a dynamic quorum under their old ids."),
        (Self::Reformat, "It moves the metadata aside, and formats an empty cluster."),
    ];

    /// The name in `--json`.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl Edit {
    /// The nodes whose configurations, disks or starts the edit changes.
    pub fn nodes(&self) -> Vec<NodeId> {
        match self {
            Edit::Set { node, .. }
            | Edit::Put { node, .. }
            | Edit::CopyLog { to: node, .. }
            | Edit::Remove { node, .. }
            | Edit::Move { node, .. }
            | Edit::StartLast(node)
            | Edit::KeepStopped(node) => vec![*node],
            Edit::Format(format) => crate::command_step::named_ids(&format.nodes),
        }
    }
}

impl RecoveryProcedure {
    /// The kind of its most destructive part.
    pub fn kind(&self) -> ProcedureKind {
        use ProcedureKind as Kind;
        let has_move = self
            .edits
            .iter()
            .any(|edit| matches!(edit, Edit::Move { .. }));
        let has_precondition = self.only_if.is_some();
        let edits = self.edits.iter().map(|edit| match edit {
            Edit::Set { key, .. } if key == VOTERS && has_precondition => Kind::ShrinkQuorum,
            Edit::Set { .. } => Kind::ChangeConfig,
            Edit::KeepStopped(_) => Kind::ShrinkQuorum,
            Edit::StartLast(_) => Kind::StartLater,
            Edit::Format(_) if !has_move => Kind::FormatMissing,
            Edit::Move { .. } | Edit::Format(_) => Kind::MoveDirectory,
            Edit::Put { .. } => Kind::RewriteMetaProperties,
            Edit::CopyLog { .. } => Kind::CopyLog,
            Edit::Remove { .. } if edit.is_part_of_reformat() => Kind::Reformat,
            Edit::Remove { file, .. } => match path::file_name(file) {
                METADATA_LOG_DIR_NAME => Kind::Resync,
                _ => Kind::MoveAside,
            },
        });
        let mut steps = self.steps.iter();
        let raises_feature = steps.any(|step| matches!(step, Step::UpdateFeature { .. }));
        let others = [
            self.first.map(|_| Kind::ChangeRelease),
            raises_feature.then_some(Kind::RaiseFeature),
            self.created.first().map(|_| Kind::RecreateVoters),
        ];
        edits
            .chain(others.into_iter().flatten())
            .max()
            .unwrap_or(Kind::ChangeConfig)
    }

    /// The nodes that the procedure changes, by their ids after any edit of `node.id`.
    pub fn affected_nodes(&self, plan: &Plan) -> BTreeSet<NodeId> {
        let plan = self.applied_to(plan);
        let all = plan.node_ids();
        let edited = self.edits.iter().flat_map(Edit::nodes);
        let ids = all.filter(|_| self.first.is_some()).chain(edited);
        ids.map(|id| plan.renumbered(id)).collect()
    }

    /// Whether a node takes part in the first election with the log that it has now, or with less of it.
    pub fn votes_with_current_log(&self, id: NodeId) -> bool {
        let mut node_edits = self.edits.iter().filter(|edit| edit.nodes().contains(&id));
        node_edits.all(|edit| match edit {
            Edit::Set { key, .. } => key != LOG_DIRS && key != METADATA_LOG_DIR,
            Edit::Put { .. } | Edit::Remove { .. } | Edit::Format(_) => true,
            Edit::CopyLog { .. }
            | Edit::Move { .. }
            | Edit::StartLast(_)
            | Edit::KeepStopped(_) => false,
        })
    }

    /// Returns one plan per minimal majority of the controllers, in which that majority starts first and elects a leader. Random start
    /// times can miss the only majority that lacks records.
    pub fn with_each_majority_first(&self, plan: &Plan) -> Vec<Plan> {
        let plan = self.applied_to(plan);
        let edited = plan.with_edited_configs();
        let ids = Vec::from_iter(edited.node_ids().filter(|id| edited.has_controller(*id)));
        let minorities = (0..1_u32 << ids.len().min(MAX_ENUMERATED_NODES))
            .filter(|late_mask| late_mask.count_ones() as usize == ids.len().saturating_sub(1) / 2);
        let plans = minorities.map(|late_mask| {
            let nodes = (0..).zip(&ids);
            let first = nodes.filter(|(index, _)| late_mask.unbounded_shr(*index) & 1 == 0);
            let starts = first.map(|(_, id)| StartEvent::Start(*id));
            let events = starts.chain([StartEvent::Wait(plan.wait_limit())]);
            let order = StartOrder::Given(events.collect());
            Plan {
                order,
                ..plan.clone()
            }
        });
        plans.collect()
    }

    /// Whether each node's release accepts the node's edited configuration, and no part of the procedure contradicts another.
    pub fn is_possible_on(&self, plan: &Plan) -> bool {
        let plan = self.applied_to(plan);
        let node_ids = || plan.node_ids();
        let ids: BTreeSet<NodeId> = node_ids().map(|id| plan.renumbered(id)).collect();
        let is_started =
            |id: &NodeId| plan.node(*id).is_some() && !self.edits.contains(&Edit::KeepStopped(*id));
        ids.len() == plan.nodes.len()
            && (self.steps.is_empty() || node_ids().all(|id| plan.renumbered(id) == id))
            && plan
                .nodes
                .iter()
                .all(|node| plan.edited_config(node).is_some())
            && self.edits.iter().all(|edit| match edit {
                Edit::Set { node, .. } | Edit::KeepStopped(node) => plan.node(*node).is_some(),
                Edit::CopyLog { from, to } => is_started(from) && is_started(to),
                _ => edit.nodes().iter().all(is_started),
            })
    }
}
