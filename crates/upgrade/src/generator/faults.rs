//! Draws the fault of each step from the catalogue.

use determinism::Rng;
use records::feature::METADATA_VERSION;
use search::workload::Fault;

use crate::path::{Brokers, UpgradePath};
use crate::step::Step;

/// Most known problems of upgrades need one of these. They are drawn first, so that the many other kinds do not make them rare.
const BASIC_FAULTS: [Fault; 4] = [
    Fault::Crash,
    Fault::Partition,
    Fault::Pause,
    Fault::LeaderIsolation,
];

/// The weight of a kind in the second draw. A long pause applies to few steps, and the faults of one link resemble a partition.
fn weight(fault: Fault) -> usize {
    match fault {
        Fault::LongPause => 16,
        Fault::PowerLoss => 6,
        Fault::DiskError | Fault::ThreadPause => 4,
        Fault::ClockSkew => 3,
        Fault::FullDisk => 2,
        _ => 1,
    }
}

/// Whether a fault can fire in the step with this number.
fn applies(fault: Fault, path: &UpgradePath, number: usize) -> bool {
    let (setup, step) = (&path.setup, path.steps[number].step);
    let has_non_voters = setup.observers > 0 || matches!(setup.brokers, Brokers::Separate(_));
    let has_spare_node = setup.voters >= 3 || has_non_voters;
    match fault {
        Fault::LeaderIsolation => setup.voters > 1 && step.starts_nodes(),
        Fault::PowerLoss => has_spare_node,
        Fault::ReadError => step.starts_nodes() && !path.has_jars(),
        Fault::LongPause => {
            let finalizes =
                matches!(step, Step::Upgrade(update) if update.feature == METADATA_VERSION);
            has_spare_node && (finalizes || matches!(step, Step::Roll(..) | Step::PartialRoll(..)))
        }
        _ if fault.is_of_network() => setup.voters > 1 || has_non_voters,
        _ => true,
    }
}

/// Gives every fourth step one of the basic faults among `allowed`, and every fourth of the other steps another kind.
pub(super) fn add(path: &mut UpgradePath, allowed: &[Fault], rng: &mut Rng) {
    let second_rng = &mut Rng::from_seed(path.seed).fork("faults");
    for number in 0..path.steps.len() {
        let kinds = allowed.iter().copied();
        let kinds = kinds.filter(|fault| applies(*fault, path, number));
        let (basic, others): (Vec<_>, Vec<_>) = kinds.partition(|kind| BASIC_FAULTS.contains(kind));
        let others = others.into_iter();
        let others: Vec<_> = others
            .flat_map(|kind| std::iter::repeat_n(kind, weight(kind)))
            .collect();
        let planned = &mut path.steps[number];
        // Only at the first start can a leader lose the bootstrap records.
        if planned.step == Step::Start && rng.chance(1, 6) {
            planned.fault = Some(Fault::LeaderIsolation);
        }
        let draw =
            |kinds: &[Fault], rng: &mut Rng| rng.pick(kinds).copied().filter(|_| rng.chance(1, 4));
        let drawn = draw(&basic, rng).or(draw(&others, second_rng));
        planned.fault = planned
            .fault
            .filter(|fault| basic.contains(fault))
            .or(drawn);
    }
}
