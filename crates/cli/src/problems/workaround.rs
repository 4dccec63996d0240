//! What to do about a known bug, and whether that has helped in a rerun.

use invariants::Violation;
use output::Block;
use releases::{KnownBug, Release, harm};
use search::{Remedy, RemedyEffect, ScenarioInputs};
use upgrade::Hazard;

/// Tries the remedy of a known bug on the run of `inputs`, which has `violation`.
pub(super) fn try_remedy(
    name: &str,
    inputs: ScenarioInputs<'_>,
    violation: &Violation,
) -> RemedyEffect {
    let remedy = match workaround(name) {
        Some(_) => Remedy::of_workaround(name),
        None => first_fixed_release(name).map(Remedy::Upgrade),
    };
    let effect = |remedy| terminal::catch_interrupt(|| inputs.try_remedy(remedy, violation));
    remedy.and_then(effect).unwrap_or_default()
}

fn workaround(name: &str) -> Option<&'static str> {
    Hazard::named(name)?.workaround
}

/// The sentence of a known bug, and its workaround.
pub(crate) fn known_bug_steps(name: &str) -> impl Iterator<Item = Block> + use<> {
    tried_steps(name, RemedyEffect::Unknown).into_iter()
}

pub(super) fn tried_steps(name: &str, effect: RemedyEffect) -> [Block; 2] {
    let harm = harm(name).map_or_default(|harm| format!(". {}", harm.sentence));
    let (label, text) = match (workaround(name), first_fixed_release(name)) {
        (None, Some(release)) => ("fix", Some(format!("Upgrade to {release} or later."))),
        (text, _) => ("workaround", text.map(str::to_owned)),
    };
    let text = match (text, effect) {
        (None, _) => "None is known.".to_owned(),
        (Some(text), RemedyEffect::Unknown) => text,
        (Some(text), RemedyEffect::Helps) => text + " That was tried on this run, and works.",
        (Some(_), RemedyEffect::Fails) => {
            "None is known for this run: the usual one was tried, and is not enough.".to_owned()
        }
    };
    [
        Block::step("cause", format!("{name}{harm}")),
        Block::step(label, text),
    ]
}

/// The published release from which on none has the bug.
fn first_fixed_release(name: &str) -> Option<Release> {
    let bug = KnownBug::named(name).ok()?;
    let releases = Release::ALL
        .into_iter()
        .filter(|release| release.published() == *release);
    releases
        .rev()
        .take_while(|release| !bug.is_in(*release))
        .last()
        .filter(|_| !bug.affects.is_empty())
}
