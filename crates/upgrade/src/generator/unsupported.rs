//! Puts an unsupported step into a supported path.

use determinism::Rng;
use engine::operator::RollOrder;
use records::feature::KRAFT_VERSION;
use releases::Release;
use search::workload::{Draw, Fault, supports};

use crate::expected::ExpectedState;
use crate::format::FormatOptions;
use crate::path::{Brokers, History, UpgradePath};
use crate::step::{Step, UnsupportedStep};

/// One step of each kind, in random order. `releases` has those to which the nodes can be switched.
pub(super) fn candidates(releases: &[Release], rng: &mut Rng) -> Vec<UnsupportedStep> {
    let order = rng.choose(&[RollOrder::LeaderLast, RollOrder::Random]);
    let mut steps = vec![
        UnsupportedStep::FirstStart,
        UnsupportedStep::Roll(rng.choose(releases), order),
        UnsupportedStep::Restart(rng.choose(releases)),
        UnsupportedStep::UpgradeKRaftVersion,
        UnsupportedStep::RemoveLastVoter,
        UnsupportedStep::ReformatMajority,
        UnsupportedStep::ReformatLeader,
    ];
    rng.shuffle(&mut steps);
    steps
}

/// Cuts the path at a point where `step` applies, and appends it. `None` if there is no such point.
pub(super) fn insert(
    mut path: UpgradePath,
    step: UnsupportedStep,
    targets: &[Release],
    rng: &mut Rng,
) -> Option<UpgradePath> {
    if step == UnsupportedStep::FirstStart {
        // Only the newest tools write a format that older servers misread without exiting.
        let newest = *targets.iter().max_by_key(|release| release.base())?;
        let tool = [newest, rng.choose(targets)];
        let tool = rng.choose(&tool);
        let setup = &mut path.setup;
        // Before 3.9, a broker of the model exits when it is sent a zero checkpoint. No recording says what Kafka does.
        if setup.brokers != Brokers::None && !supports(setup.release, KRAFT_VERSION, 1) {
            return None;
        }
        (setup.early_upgrade, setup.history) = (None, History::None);
        setup.format = FormatOptions::default()
            .by(tool)
            .with_scram_users(setup.format.scram_users);
        if rng.chance(1, 2) {
            setup.metadata_version = tool.features().latest_production.0;
        }
        path.configs.clear();
        path.steps.truncate(1);
    } else {
        let states = ExpectedState::after_each_step(&path).ok()?;
        let mut points: Vec<usize> = (0..states.len()).collect();
        points.retain(|at| states[*at].after(Step::Unsupported(step)).is_ok());
        path.steps.truncate(rng.pick(&points)? + 1);
    }
    path.push(Step::Unsupported(step));
    if Step::Unsupported(step).release().is_some() {
        // The generator allows any fault that the path already has. A long pause needs a cluster that works.
        let mut faults = path.steps.iter().filter_map(|planned| planned.fault);
        let fault = faults.find(|fault| *fault != Fault::LongPause);
        path.steps.last_mut()?.fault = fault.filter(|_| rng.chance(1, 2));
    }
    let last = ExpectedState::after_each_step(&path).ok()?.pop()?;
    // The operator may try to get out again.
    let release = rng.choose(targets);
    let next = [
        Step::Roll(release, RollOrder::LeaderLast),
        Step::Restart(release),
    ];
    let next = rng.choose(&next);
    if last.after(next).is_ok() && rng.chance(2, 3) {
        path.push(next);
    }
    Some(path)
}
