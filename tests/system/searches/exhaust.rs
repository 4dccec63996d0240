//! Exhaustive searches with many paths.

use engine::playback::Options;
use kraftsim_tests::tier::by_tier;
use scenario::parse;
use search::InputFiles;
use search::exhaust::{
    Bounds, Counterexample, ExhaustiveSearch, Reductions, SearchResult, StartError,
};

const ONE_NODE: &str = "controllers 1\nformat 1\n";
/// Both followers get the first records in the same instant.
const THREE_NODES: &str = "version 5\nenvironment ideal\ncontrollers 1 2 3\nset 1 controller.quorum.election.timeout.ms 100\n\
                     format all\nstart all\nrun until quiet within 10s\nrun until log-end at-least 14 within 1s\nrun 4ms\n";

fn bounds(crashes: u32, drops: u32) -> Bounds {
    let mut bounds = Bounds::default();
    (bounds.crashes, bounds.drops) = (crashes, drops);
    bounds
}

fn drops_within(drops: u32, window: determinism::Time) -> Bounds {
    let mut bounds = bounds(0, drops);
    bounds.window = window;
    bounds
}

fn try_search(text: &str, bounds: Bounds) -> Result<ExhaustiveSearch, StartError> {
    let scenario = parse(text).unwrap();
    let (start, settings) = (search::exhaust::Start::End, (&Options::default(), None));
    ExhaustiveSearch::beginning_at(start, &scenario, settings, &InputFiles::new(), bounds)
}

fn search(text: &str, bounds: Bounds) -> ExhaustiveSearch {
    try_search(text, bounds).unwrap()
}

fn search_tasks(
    search: &ExhaustiveSearch,
    depth: u32,
    tasks: std::ops::Range<usize>,
) -> SearchResult {
    let mut all = SearchResult::default();
    tasks.for_each(|task| all.merge(search.search(depth, task, &|| false)));
    all
}

fn counterexample(search: &ExhaustiveSearch, depth: u32) -> Option<Counterexample> {
    search_tasks(search, depth, 0..search.tasks()).counterexample
}

#[test]
fn reductions_prune_paths_but_keep_every_end_state() {
    let window = determinism::Time::from_millis(2);
    for (text, bounds) in [
        (ONE_NODE, bounds(2, 0)),
        (THREE_NODES, drops_within(2, window)),
    ]
    .into_iter()
    .skip(by_tier(1, 1, 0))
    {
        let mut search = search(text, bounds);
        search.keeps_ends = true;
        let reduced = search_tasks(&search, 2, 0..1);
        search.reductions = Reductions::Off;
        let full = search_tasks(&search, 2, 0..1);
        assert!(
            reduced.paths < full.paths && full.ends.len() > 1,
            "{text}: {} of {} paths",
            reduced.paths,
            full.paths
        );
        assert_eq!(reduced.ends, full.ends, "{text}");
        assert_eq!((reduced.counterexample, full.pruned), (None, 0));
    }
}

#[test]
fn a_path_waits_only_for_the_nodes_that_can_reach_the_leader() {
    let violation = |lines: &str| {
        let text = format!(
            "controllers 1 2 3\nbrokers 11 12\nset 1 controller.quorum.election.timeout.ms 100\nformat all\nstart all\n\
                            run until stable\n{lines}\n"
        );
        let search = search(&text, drops_within(0, determinism::Time::from_millis(2)));
        counterexample(&search, 0).map(|example| example.violation.id)
    };
    for lines in [
        "isolate 3",
        "pause 3",
        "isolate 11",
        "isolate 3\ncreate-acl allow User:a read topic t",
    ] {
        assert_eq!(violation(lines), None, "{lines}");
    }
    assert_eq!(
        violation(
            "isolate 11\nset 3 controller.quorum.voters 1@node-1:1,2@node-2:1,3@node-3:9093\nrestart 3"
        ),
        Some("LIVE-3")
    );
    let refusal = try_search(&format!("{THREE_NODES}isolate 1\npause 2\n"), bounds(0, 0)).err();
    assert_eq!(refusal, Some(StartError::NoMajority));
}

#[test]
fn a_search_covers_the_failover_from_a_leader_that_cannot_commit() {
    for fault in [
        "isolate leader",
        "split 1 | 2 3",
        "pause leader",
        "pause leader for 5s",
        "drop any 1 to 2\ndrop any 1 to 3",
    ] {
        let search = search(
            &format!("{THREE_NODES}{fault}\nexpect writable and epoch at-least 2\n"),
            bounds(0, 1),
        );
        assert!(search.tasks() > 10, "{fault}");
        if search.is_partitioned() {
            let last_tasks = search.tasks() - 8..search.tasks();
            let results = [0, 1].map(|depth| search_tasks(&search, depth, last_tasks.clone()));
            for result in results {
                assert!(
                    result.paths > 0 && result.counterexample.is_none(),
                    "{fault}: {result:?}"
                );
                assert!(
                    result
                        .outcomes
                        .keys()
                        .all(|end| end.failed_lines.is_empty()),
                    "{fault}"
                );
            }
        }
    }
}
