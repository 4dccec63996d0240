//! Counts the allocations of random runs, which unlike their time are the same on every machine.

use releases::Release;
use simulator::explore::{BugOverrides, Exploration, Profile};

#[test]
fn an_event_needs_few_allocations() {
    let releases = [Release::V4_4_0];
    let quirks = || BugOverrides::default().without_known_bugs(&releases);
    let built_in = |profile| Exploration::new(profile, &releases, quirks()).unwrap();
    let with_clients = Exploration::of_recipe(
        kraftsim::command::explore::shipped("chaos3"),
        &releases,
        quirks(),
    )
    .unwrap();
    let per_event = [
        built_in(Profile::Bootstrap),
        with_clients,
        built_in(Profile::Metadata),
    ]
    .map(|runs| {
        let mut events = 0;
        let counted = allocation_counter::measure(|| {
            events = (1..=10).map(|seed| runs.seed(seed).events).sum();
        });
        counted.count_total / events
    });
    assert!(
        per_event
            .iter()
            .zip([12, 18, 60])
            .all(|(found, limit)| *found <= limit),
        "{per_event:?}"
    );
}
