//! Reads the spellings of steps and faults that earlier releases have printed for `explore --steps`. Users keep such texts as tests.

use engine::operator::RollOrder;
use search::workload::Fault;
use strum::VariantArray;

use crate::expected::ExpectedState;
use crate::path::UpgradePath;
use crate::step::{FeatureLevel, Mistake, Step, UnsupportedStep};
use crate::step_text::variant;

const UNSUPPORTED_STEPS: [UnsupportedStep; 5] = [
    UnsupportedStep::FirstStart,
    UnsupportedStep::UpgradeKRaftVersion,
    UnsupportedStep::RemoveLastVoter,
    UnsupportedStep::ReformatMajority,
    UnsupportedStep::ReformatLeader,
];

pub(crate) fn fault(word: &str) -> Option<Fault> {
    use Fault::{Crash, LeaderIsolation, Partition, Pause};
    variant(&[Crash, Partition, Pause, LeaderIsolation], word)
}

/// The step that these words add to `path`; `None` if they are no old spelling.
pub(crate) fn step(words: &[&str], path: &UpgradePath) -> Option<Step> {
    let level = |word| FeatureLevel::parse_assignment(word);
    let order = |word| variant(RollOrder::VARIANTS, word);
    Some(match *words {
        ["roll", release, word] => Step::Roll(release.parse().ok()?, order(word)?),
        ["roll", release, word, count] => {
            Step::PartialRoll(release.parse().ok()?, order(word)?, count.parse().ok()?)
        }
        ["restart", release] => Step::Restart(release.parse().ok()?),
        ["upgrade", word] => Step::Upgrade(level(word)?),
        ["downgrade", word] => Step::Downgrade(level(word)?),
        ["unsupported", name] => Step::Unsupported(variant(&UNSUPPORTED_STEPS, name)?),
        ["unsupported", "roll", release, word] => {
            Step::Unsupported(UnsupportedStep::Roll(release.parse().ok()?, order(word)?))
        }
        ["unsupported", "restart", release] => {
            Step::Unsupported(UnsupportedStep::Restart(release.parse().ok()?))
        }
        ["refused", mistake, word] => Step::Mistake(match (mistake, level(word)?) {
            ("update", update) => match ExpectedState::after_each_step(path) {
                Ok(states) => states.last()?.as_mistake(update),
                Err(_) => Mistake::Upgrade(update),
            },
            ("upgrade", update) => Mistake::Upgrade(update),
            ("downgrade", update) => Mistake::Downgrade(update),
            ("unsafe-downgrade", update) => Mistake::UnsafeDowngrade(update),
            ("upgrade-while-down", update) => Mistake::UpgradeWhileOldNodeIsDown(update),
            _ => return None,
        }),
        _ => return None,
    })
}
