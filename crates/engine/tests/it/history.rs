//! Tests that a rewindable `Sim` reconstructs earlier states of a run. A stop is a point of the run whose state can be restored.
//! The journal is the run's event log, and a stop's `entries` are the indexes of the events since the previous stop.

use engine::playback::{ScenarioOutcome, Sim, no_files};
use engine::run::Echo;
use records::NodeId;
use scenario::Condition;
use scenario::condition::Fact;
use scenario::parse;

/// A scenario with every kind of command that advances time or waits for a condition.
const SCENARIO: &str = "\
environment ideal
controllers 1 2 3
set 1 controller.quorum.election.timeout.ms 200
format all
at 700ms crash 2
when claimed 1 pause 3 for 300ms
start all
run until active within 10s
run 5s
start 2
repeat 2
  run 200ms
  restart 3
end
upgrade 1 to 4.3.1
run until quiet within 20s
stop 2
expect active
run 2s
";

fn history(text: &str) -> (Sim, ScenarioOutcome) {
    let scenario = parse(text).unwrap();
    Sim::rewindable(&scenario, Echo::Masked, &mut no_files).unwrap()
}

/// A state is cached after each action. The no-op `heal`s add cached states without changing the run.
#[test]
fn a_state_does_not_depend_on_where_its_replay_starts() {
    let (sparse, outcome) = history(SCENARIO);
    let (dense, dense_outcome) =
        history(&SCENARIO.replace("run 5s\n", &"run 100ms\nheal\n".repeat(50)));
    assert_eq!(outcome.journal, dense_outcome.journal);
    for (sparse_index, expected) in sparse.stops().iter().enumerate() {
        let mut stops = dense.stops().iter();
        let index = stops.position(|stop| stop.entries == expected.entries);
        let index = index.expect("the journals are the same");
        let (state, dense_state) = (sparse.state(sparse_index), dense.state(index));
        assert_eq!(state.hash(), dense_state.hash(), "{expected:?}");
        // The events replayed since the cached state match the original run.
        let prefix = &outcome.journal[..expected.entries.end];
        assert!(prefix.ends_with(state.observer().journal()), "{expected:?}");
    }
}

#[test]
fn the_last_state_is_the_end_of_the_run() {
    let (history, outcome) =
        history("controllers 1\nformat 1\nstart 1\nrun until active within 1s\ncrash 1\n");
    let last = history.state(history.stops().len() - 1);
    assert_eq!(last.hash(), outcome.hash);
}

#[test]
fn the_journal_ends_at_the_selected_state() {
    let (history, outcome) = history(SCENARIO);
    let middle = history.stops().len() / 2;
    let run = history.state_with_journal(middle);
    let prefix_len = history.stops()[middle].entries.end;
    assert_eq!(run.observer().journal(), &outcome.journal[..prefix_len]);
}

#[test]
fn next_where_finds_the_first_state_that_satisfies_a_condition() {
    let (history, _) = history(SCENARIO);
    let leads = |epoch| Condition::from(Fact::Leads(NodeId(1).into(), epoch));
    let first_stop = history.next_where(&leads(1), 0).unwrap();
    assert!(!history.state(first_stop - 1).holds(&leads(1)));
    assert!(history.state(first_stop).holds(&leads(1)));
    assert_eq!(history.next_where(&leads(100), 0), None);
}
