//! Offline partitions that the return of their brokers does not bring back (`docs/findings/elr-enabled-while-offline.md`).

use std::collections::{BTreeMap, BTreeSet};

use engine::run::Run;
use image::MetadataImage;
use image::parts::configs::{BROKER, TOPIC};
use node::NodeView;
use records::NodeId;
use records::metadata::PartitionRecord;

use crate::messages::{UNCLEAN_ELECTION, has_clean_shutdown_marker, is_true};

/// Why a partition may get no leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Outlook {
    /// It went offline without ELR, which is enabled now. Nothing shows that this broker, its last ISR member, was shut down cleanly.
    AtRisk(NodeId),
    /// That broker has registered after an unclean shutdown, and so has left the ISR.
    HitByBug,
    /// It has no candidate for another reason, or had none in the input.
    NoCandidate,
}

/// The outlook of each such partition, by name.
pub(crate) type Outlooks = BTreeMap<String, Outlook>;

/// The outlooks at the end of a phase. `offline_with_isr` carries the offline partitions that still had an ISR from one phase to the
/// next, because only their past tells the bug from other causes.
pub(crate) fn outlooks(
    run: &Run,
    leader: NodeView<'_>,
    offline_with_isr: &mut BTreeSet<String>,
) -> Outlooks {
    let image = leader.image();
    let before = std::mem::take(offline_with_isr);
    let mut outlooks = Outlooks::new();
    for topic in image.topics().iter() {
        let offline = topic
            .partitions()
            .filter(|partition| has_no_fallback(partition));
        for partition in offline.filter(|_| !elects_uncleanly(leader, topic.name())) {
            let name = format!("{}-{}", topic.name(), partition.partition_id);
            let mut isr = partition.isr.iter().copied().map(NodeId);
            let outlook = match isr.clone().next() {
                None if before.contains(&name) => Some(Outlook::HitByBug),
                None => Some(Outlook::NoCandidate),
                Some(last) => (image.features().is_elr_enabled()
                    && !isr.any(|id| stays_in_isr(run, image, id)))
                .then_some(Outlook::AtRisk(last)),
            };
            if outlook != Some(Outlook::NoCandidate) {
                offline_with_isr.insert(name.clone());
            }
            outlooks.extend(outlook.map(|outlook| (name, outlook)));
        }
    }
    outlooks
}

/// Whether the partition has no leader, no eligible leader replica and no last known leader.
fn has_no_fallback(partition: &PartitionRecord) -> bool {
    let lists = [
        &partition.eligible_leader_replicas,
        &partition.last_known_elr,
    ];
    partition.leader < 0 && lists.into_iter().flatten().all(Vec::is_empty)
}

/// Whether the controller elects any replica of the topic by itself.
fn elects_uncleanly(leader: NodeView<'_>, topic: &str) -> bool {
    let dynamic = |kind, name| leader.image().configs().get(kind, name, UNCLEAN_ELECTION);
    let in_file = leader.config().server().lines.get(UNCLEAN_ELECTION);
    is_true(
        dynamic(TOPIC, topic)
            .or(dynamic(BROKER, ""))
            .or(in_file.map(String::as_str)),
    )
}

/// Whether the broker is known to stay in its ISRs: it runs, or will register as after a clean shutdown.
fn stays_in_isr(run: &Run, image: &MetadataImage, id: NodeId) -> bool {
    let Some(machine) = run.world().machine(id) else {
        // A broker that is not given runs only if it was unfenced or a step has started it, and steps stop it cleanly.
        return run.registered_brokers().contains_key(&id);
    };
    let epoch = image.cluster().broker(id).map(|broker| broker.broker_epoch);
    let dirs = &machine.config().server().log_dirs;
    run.is_up(id)
        || epoch.is_some_and(|epoch| has_clean_shutdown_marker(machine.disk(), dirs, epoch))
}
