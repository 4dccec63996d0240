//! Draws how the nodes of a path are formatted, and when the upgrade comes. The caller rejects what Kafka does not support.

use determinism::Rng;
use records::feature::{Capability, KRAFT_VERSION, METADATA_VERSION, MetadataVersion};
use releases::Release;
use scenario::action::QuorumKind;
use search::workload::{Draw, supports};

use crate::format::EarlyUpgrade::{BeforeStart, DuringActivation, OfSomeNodes};
use crate::format::{FormatOptions, writes_legacy_file};
use crate::path::{History, Setup};
use crate::step::FeatureLevel;

fn random_options(tool: Release, rng: &mut Rng) -> FormatOptions {
    let mut features = Vec::from_iter(tool.features().features);
    features.retain(|feature| feature.name != KRAFT_VERSION);
    let feature = rng.pick(&features).filter(|_| rng.chance(1, 3));
    FormatOptions {
        has_default_version: rng.chance(1, 3),
        feature: feature.map(|feature| {
            let level = rng.range(0, feature.latest_production as u64 + 1);
            FeatureLevel::new(feature.name, level as i16)
        }),
        scram_users: rng.choose(&[0, 0, 1, 2]),
        ..FormatOptions::default()
    }
}

pub(super) fn vary(setup: &mut Setup, to: Release, rng: &mut Rng) {
    // A level that the target lacks must be raised before the roll, which most of the variations below would rule out.
    if !supports(to, METADATA_VERSION, setup.metadata_version) && rng.chance(1, 3) {
        return;
    }
    let from = setup.release;
    let mut older = Release::ALL.to_vec();
    older.retain(|release| release.published() == *release && *release < from.base());
    let mut tool = None;
    if rng.chance(2, 5) {
        let moment = rng.choose(&[BeforeStart, BeforeStart, OfSomeNodes, DuringActivation]);
        setup.early_upgrade = Some((to, moment));
        // Only the new tool gives the states 3 and 4 of KIP-1170 if the old one writes the legacy file.
        tool = (moment == BeforeStart && rng.chance(1, 2)).then_some(to);
    } else if rng.chance(1, 6) {
        tool = rng.pick(&older).copied();
    }
    let release = tool.unwrap_or(from);
    setup.format = FormatOptions {
        release: tool.filter(|tool| *tool != from),
        ..random_options(release, rng)
    };
    if !writes_legacy_file(release) && rng.chance(1, 2) {
        let mut tools = older.iter().copied().chain([from]);
        setup.format.leftover = tools.rfind(|release| writes_legacy_file(*release));
    }
    let features = release.features();
    let (oldest, latest) = (features.minimum_bootstrap.0, features.latest_production.0);
    if setup.format.has_default_version {
        setup.metadata_version = latest;
    } else if tool.is_some() || rng.chance(1, 2) {
        // A comparison with the wrong level shows first at the last level without a capability.
        let table = to.features();
        let has = |level, capability| table.supports(MetadataVersion(level), capability);
        let is_last_without = |level: &i16| {
            Capability::ALL
                .into_iter()
                .any(|capability| !has(*level, capability) && has(level + 1, capability))
        };
        let mut levels: Vec<i16> = (oldest..=latest).collect();
        if rng.chance(1, 2) {
            levels.retain(is_last_without);
        }
        setup.metadata_version = rng.pick(&levels).copied().unwrap_or(latest);
    }
    setup.format.is_standalone =
        setup.voters == 1 && setup.quorum == QuorumKind::Dynamic && rng.chance(2, 3);
    // Without a history, step 1 meets a log that has little more than the bootstrap records.
    if rng.chance(1, 8) {
        setup.history = History::None;
    }
    if rng.chance(2, 3) {
        let is_stale = rng.chance(1, 3);
        setup.later_format = FormatOptions {
            release: is_stale.then_some(from),
            ..random_options(if is_stale { from } else { to }, rng)
        };
    }
}
