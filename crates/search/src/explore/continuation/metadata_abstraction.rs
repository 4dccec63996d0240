//! The abstract states of the partitions and brokers in the active controller's metadata.

use std::hash::Hash;

use determinism::Digest;
use engine::run::Run;
use records::NodeId;
use records::metadata::RegisterBrokerRecord;

/// A large topic has many partitions in the same state.
const MAX_PARTITIONS: usize = 8;

pub(super) fn hash(value: impl Hash) -> u64 {
    let mut digest = Digest::new();
    value.hash(&mut digest);
    digest.value()
}

pub(super) fn observe(run: &Run, emit: &mut dyn FnMut(u64)) {
    let Some(image) = run.active_process().map(node::NodeView::image) else {
        return;
    };
    let has_elr = image.features().is_elr_enabled();
    let state_of = |broker: &RegisterBrokerRecord| (broker.fenced, broker.in_controlled_shutdown);
    for broker in image.cluster().brokers() {
        let is_cordoned = broker
            .cordoned_log_dirs
            .as_ref()
            .is_some_and(|dirs| !dirs.is_empty());
        emit(hash((
            state_of(broker),
            broker.log_dirs.len().min(2),
            is_cordoned,
        )));
    }
    for partition in image
        .topics()
        .iter()
        .flat_map(|topic| topic.partitions().take(MAX_PARTITIONS))
    {
        let elr = partition
            .eligible_leader_replicas
            .as_deref()
            .unwrap_or_default();
        let state = (
            partition.leader >= 0,
            partition.isr.len().min(2),
            elr.is_empty(),
            partition.adding_replicas.is_empty(),
            partition.removing_replicas.is_empty(),
            has_elr,
        );
        emit(hash((state, partition.leader_recovery_state)));
        for (index, id) in partition.replicas.iter().enumerate() {
            let broker = image.cluster().broker(NodeId(*id));
            let directory = partition
                .directories
                .get(index)
                .filter(|directory| !directory.is_reserved());
            let is_offline = broker
                .zip(directory)
                .is_some_and(|(broker, directory)| !broker.log_dirs.contains(directory));
            let membership = (partition.isr.contains(id), elr.contains(id));
            emit(hash((state, membership, broker.map(state_of), is_offline)));
        }
    }
}
