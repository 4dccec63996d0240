//! Tests that rewinding a run restores the same state that a forward run reaches at that event.

use determinism::Time;
use engine::playback::Sim;
use engine::run::Echo;
use scenario::parse;

const HEADER: &str = "controllers 1 2 3 4 5\nrandom delays\n";
const START_AND_CRASH: &str = "format all\nstart all\nrun 20s\ncrash leader\n";

#[test]
#[cfg(feature = "full-tests")]
fn a_rewound_state_equals_the_state_of_a_forward_run() {
    let mut no_file_loader = |_: &str| Err(String::new());
    let scenario = parse(&format!("{HEADER}{START_AND_CRASH}run 5min\n")).unwrap();
    let (history, _) = Sim::rewindable(&scenario, Echo::Masked, &mut no_file_loader).unwrap();
    let stops = history.stops(); // A stop is a command or event that the run can be rewound to.
    assert!(stops.len() > 10_000, "{} stops", stops.len());
    let after_crash = stops.partition_point(|stop| stop.at <= Time::from_secs(21));
    let reverse_indexes = (after_crash..stops.len()).rev().step_by(stops.len() / 20);
    let states: Vec<_> = reverse_indexes.map(|index| history.state(index)).collect();
    assert!(states.len() > 10);

    let mut forward = Sim::begin(HEADER).unwrap();
    forward.enter(START_AND_CRASH, &mut no_file_loader).unwrap();
    let forward = &mut forward.run;
    for rewound_state in states.iter().rev() {
        assert_ne!(forward.hash(), rewound_state.hash());
        let count = rewound_state.world().events();
        assert!(forward.run_until(Time::from_secs(300), |run| run.world().events() == count));
        assert_eq!(
            (forward.now(), forward.hash()),
            (rewound_state.now(), rewound_state.hash())
        );
    }
}
