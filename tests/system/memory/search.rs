//! Bounds the allocations per event of random runs. Unlike run time, allocation counts are the same on every machine.

use releases::Release;
use search::explore::{BugOverrides, Exploration, Profile};

#[test]
fn allocations_per_event_are_bounded() {
    let releases = [Release::V4_4_0];
    let bug_overrides = || BugOverrides::default().without_known_bugs(&releases);
    let from_profile = |profile| Exploration::new(profile, &releases, bug_overrides()).unwrap();
    let with_clients = Exploration::from_recipe(
        campaign::bundled_recipe("chaos3"),
        &releases,
        bug_overrides(),
    )
    .unwrap();
    let allocations_per_event = [
        from_profile(Profile::Bootstrap),
        with_clients,
        from_profile(Profile::Metadata),
    ]
    .map(|exploration| {
        let mut events = 0;
        let allocations = allocation_counter::measure(|| {
            events = (1..=10).map(|seed| exploration.run_seed(seed).events).sum();
        });
        allocations.count_total / events
    });
    assert!(
        allocations_per_event
            .iter()
            .zip([18, 22, 45])
            .all(|(count, limit)| *count <= limit),
        "{allocations_per_event:?}"
    );
}
