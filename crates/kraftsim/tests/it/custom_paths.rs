//! Tests upgrade paths with custom faults and invariants, using only the documented API.

use kraftsim::metadata::MetadataRecord;
use kraftsim::upgrade::{
    BrokerPath, BugOverrides, CRASH_POINTS, Outcome, OutcomeKind, Path, PathBuilder, PhaseFault,
    Step, Topology, run, run_with_invariants,
};
use kraftsim::{Invariant, Logs, NodeId, Observation, Observed, Release};

fn roll_to_4_4() -> PathBuilder {
    Path::builder(Release::V3_9_2).roll(Release::V4_4_0)
}

/// The number of crashes at disk operations, from a replay of the exported scenario.
fn crash_count(outcome: &Outcome) -> usize {
    let replay = kraftsim::play(&outcome.scenario().to_string()).unwrap();
    let lines = replay.printed.iter().flatten();
    lines
        .filter(|line| line.contains("at a disk operation"))
        .count()
}

#[test]
#[cfg(feature = "full-tests")]
fn a_crash_either_happens_or_is_reported_as_unfired() {
    let builders: [fn() -> PathBuilder; 3] = [
        || Path::builder(Release::V4_4_0),
        roll_to_4_4,
        || Path::builder(Release::V4_4_0).step(Step::Reformat(NodeId(2))),
    ];
    let mut runs_by_unfired_count = [0, 0];
    for builder in builders {
        for point in CRASH_POINTS {
            let outcome = run(&builder().with_crash(NodeId(2), point).build().unwrap(), 1);
            let unfired = outcome.unfired_faults().len();
            assert_eq!(unfired + crash_count(&outcome), 1, "{outcome}");
            runs_by_unfired_count[unfired] += 1;
        }
    }
    assert!(
        runs_by_unfired_count.iter().all(|count| *count > 3),
        "{runs_by_unfired_count:?}"
    );
}

#[test]
fn an_unfired_crash_is_reported_in_the_outcome_and_the_scenario() {
    let path = roll_to_4_4().with_crash(NodeId(2), CRASH_POINTS[0]);
    let outcome = run(&path.build().unwrap(), 1);
    assert!(outcome.is_as_requested(), "{outcome}");
    let [(1, fault @ PhaseFault::Crash(NodeId(2), _))] = outcome.unfired_faults()[..] else {
        panic!("{outcome}");
    };
    for text in [outcome.to_string(), outcome.scenario().to_string()] {
        let reports_fault =
            |line: &str| line.contains("did not happen") && line.ends_with(&fault.to_string());
        assert!(text.lines().any(reports_fault), "{text}");
    }
}

/// An invariant that allows at most this many committed records that set metadata.version.
#[derive(Clone, Debug)]
struct MaxUpdates(u32);

impl Invariant for MaxUpdates {
    fn id(&self) -> &'static str {
        "LEVEL-1"
    }

    fn sentence(&self) -> &'static str {
        "Few records set metadata.version."
    }

    fn source(&self) -> &'static str {
        "this test"
    }

    fn observe(&mut self, _logs: &Logs, observation: &Observation<'_>) -> Result<(), String> {
        let Observed::Committed(batch) = observation.what else {
            return Ok(());
        };
        for record in batch.metadata() {
            if let MetadataRecord::FeatureLevel(feature) = &record.record
                && feature.name == "metadata.version"
            {
                self.0 = self.0.checked_sub(1).ok_or("too many records")?;
            }
        }
        Ok(())
    }
}

#[test]
fn a_custom_invariant_checks_the_committed_records() {
    let path = roll_to_4_4()
        .upgrade_metadata_version("4.4-IV2")
        .build()
        .unwrap();
    let bugs = BugOverrides::default();
    let outcome = run_with_invariants(&path, 1, &bugs, &[&MaxUpdates(2)]);
    assert!(outcome.is_as_requested(), "{outcome}");
    assert_eq!(outcome.rehearsal.hash, run(&path, 1).rehearsal.hash);

    let with_brokers = BrokerPath::new(path.clone(), Topology::default());
    for outcome in [
        run_with_invariants(&path, 1, &bugs, &[&MaxUpdates(2), &MaxUpdates(1)]),
        with_brokers.run_with_invariants(1, &bugs, &[&MaxUpdates(1)]),
    ] {
        assert_eq!(outcome.kind(), OutcomeKind::Violated, "{outcome}");
        assert_eq!(outcome.violations()[0].id, "LEVEL-1");
        assert!(!outcome.is_expected() && outcome.causes().is_empty());
        assert!(outcome.scenario().to_string().contains("LEVEL-1"));
    }
}
