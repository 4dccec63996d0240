//! The workarounds and the checklist of an upgrade help in the runs for which they are printed.
#![cfg(feature = "full-tests")]

use std::collections::BTreeMap;

use engine::playback::{self, Options};
use kraftsim::Release::{V3_9_2, V4_3_1, V4_4_0};
use kraftsim::property::{Checker, Generator};
use kraftsim_tests::repository::{files, root};
use kraftsim_tests::tier;
use rayon::prelude::*;
use scenario::Scenario;
use search::{InputFiles, Remedy, RemedyEffect, ScenarioInputs};
use upgrade::{Hazard, Precaution};

/// For the first violation of each known bug: what its workaround does, or why it is not tried.
fn effects(scenario: &Scenario) -> BTreeMap<&'static str, &'static str> {
    let (options, files) = (Options::default(), InputFiles::new());
    let inputs = ScenarioInputs::new(scenario, &options, &files);
    let mut effects = BTreeMap::new();
    if playback::run(scenario, &options, &mut search::file_loader(&files)).is_err() {
        return effects;
    }
    for entry in inputs.judge_up_to_error().unwrap().violations() {
        for &bug in entry.causes.iter().flatten() {
            let has_workaround =
                Hazard::named(bug).is_some_and(|hazard| hazard.workaround.is_some());
            effects.entry(bug).or_insert_with(|| {
                match Remedy::of_workaround(bug)
                    .map(|remedy| inputs.try_remedy(remedy, &entry.violation))
                {
                    None if has_workaround => "has no steps",
                    None => "has no workaround",
                    Some(RemedyEffect::Helps) => "helps",
                    Some(RemedyEffect::Unknown) => "undecided",
                    Some(RemedyEffect::Fails) => "withheld",
                }
            });
        }
    }
    effects
}

/// The number of runs for each effect and bug.
fn tally(
    scenarios: impl ParallelIterator<Item = Scenario>,
) -> BTreeMap<&'static str, BTreeMap<&'static str, usize>> {
    let mut tally: BTreeMap<_, BTreeMap<_, _>> = BTreeMap::new();
    for (bug, effect) in scenarios
        .flat_map_iter(|scenario| effects(&scenario))
        .collect::<Vec<_>>()
    {
        *tally.entry(effect).or_default().entry(bug).or_default() += 1;
    }
    for (effect, bugs) in &tally {
        println!("{effect}: {} {bugs:?}", bugs.values().sum::<usize>());
    }
    tally
}

#[test]
fn no_workaround_fails_in_the_museum() {
    let paths = ["museum", "findings"]
        .map(|name| files(&root().join("simulations").join(name), &[".scenario"]));
    let parse = |path| scenario::parse(&std::fs::read_to_string(path).unwrap()).unwrap();
    let tally = tally(paths.concat().into_par_iter().map(parse));
    // From 4.0 on, the controllers crash before a restart can help.
    assert_eq!(
        tally["withheld"],
        [(releases::KnownBug::KAFKA_20839.id, 2)].into()
    );
    assert!(tally["helps"].len() >= 15, "{tally:?}");
}

#[cfg(feature = "long-tests")]
#[test]
fn every_workaround_that_is_tried_helps_in_some_random_runs() {
    let profiles: Vec<_> = search::explore::Profile::all().collect();
    let generator = Generator::new([V3_9_2, V4_3_1], [V4_4_0]).latest();
    let tally = tally(
        (70_001..=tier::overnight(70_060_u64, 70_500))
            .into_par_iter()
            .filter_map(|seed| {
                if seed % 2 == 0 {
                    let path = generator.generate(seed).unwrap();
                    return Some(Checker::strict().verdict(&path).unwrap().scenario());
                }
                let profile = profiles[seed as usize / 2 % profiles.len()];
                let release = if seed % 3 == 0 { V3_9_2 } else { V4_4_0 };
                let exploration = search::explore::Exploration::new(
                    profile,
                    &[release],
                    engine::run::BugOverrides::default(),
                )
                .ok()?;
                Some(
                    campaign::Campaign::from_exploration(exploration)
                        .replay(seed)
                        .scenario,
                )
            }),
    );
    let withheld = tally.get("withheld").into_iter().flatten();
    for (bug, count) in withheld.filter(|(_, count)| **count > 2) {
        assert!(
            tally["helps"].contains_key(bug),
            "{bug} fails {count} times"
        );
    }
}

#[test]
fn paths_that_follow_the_checklist_hit_no_bug_that_it_avoids() {
    let count = tier::scaled(20, 20, 1_000);
    let precautions = Precaution::ALL.map(|(precaution, _)| precaution);
    for from in [V3_9_2, V4_3_1] {
        let generator = Generator::new([from], [V4_4_0]).latest();
        // Paths 106 and 538 retire a controller at a level without registrations.
        let remaining = (1..=count)
            .into_par_iter()
            .chain([106, 538])
            .filter_map(|seed| {
                let path = generator
                    .generate(seed)
                    .unwrap()
                    .with_precautions(precautions);
                let verdict = Checker::accepting_known_hazards().verdict(&path).unwrap();
                let mut names = verdict.hazards().into_iter().map(|hazard| hazard.name);
                let name = names.find(|name| Precaution::against(name).is_some());
                let new = || {
                    verdict
                        .judgement
                        .first_failure()
                        .map(|entry| entry.violation.to_string())
                };
                Some((seed, name.map(str::to_owned).or_else(new)?))
            });
        assert_eq!(remaining.collect::<Vec<_>>(), [], "from {from}");
    }
}
