//! Combined nodes that lost their partitions with their disks.
//!
//! The metadata can still list such a broker as the last in-sync replica. If it registers, it is elected with an empty log, and
//! the surviving replicas truncate theirs. The simulation has no topic data; real Kafka 4.4.0 shows this.

use config::ProcessRole;
use records::NodeId;
use rehearse::diagnose::{ProcedureKind, RecoveryProcedure};
use rehearse::{Edit, Step};

use crate::command::rehearse::verdict::Given;

/// The registered brokers that a procedure starts without any partition folder, or that it gives up.
pub(super) fn without_disks(given: &Given, way: &RecoveryProcedure) -> Vec<NodeId> {
    let is_affected = |id: &NodeId| {
        let Some(subject) = given.subjects.iter().find(|subject| subject.node() == *id) else {
            let was_voter = given
                .subjects
                .iter()
                .any(|one| one.server().quorum_voter(*id).is_some());
            return way.created.iter().any(|one| one.node == *id)
                || (was_voter && way.kind() == ProcedureKind::ShrinkQuorum);
        };
        let is_empty = |dir: &String| {
            let mut files = subject.loaded.disk.files_in(dir);
            !files.any(|file| {
                file.name.contains('/')
                    && !file.name.starts_with(raft_log::log::METADATA_LOG_DIR_NAME)
            })
        };
        let server = subject.server();
        let is_restored = |edit: &Edit| {
            matches!(
                edit,
                Edit::Format(_) | Edit::CopyLog { .. } | Edit::StartLast(_)
            ) && edit.nodes().contains(id)
        };
        let is_restored =
            way.edits.iter().any(is_restored) || way.steps.contains(&Step::AddVoter(*id));
        server.has_role(ProcessRole::Broker)
            && (way.edits.contains(&Edit::KeepStopped(*id))
                || (is_restored && server.log_dirs.iter().all(is_empty)))
    };
    given
        .inventory
        .brokers()
        .into_iter()
        .filter(is_affected)
        .collect()
}
