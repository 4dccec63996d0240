//! Upgrade paths with the faults and invariants of a caller, through the documented API alone.

use kraftsim::metadata::MetadataRecord;
use kraftsim::upgrade::{
    BrokerPath, BugOverrides, CRASH_POINTS, Outcome, OutcomeKind, Path, PathBuilder, PhaseFault,
    Step, Topology, run, run_with_invariants,
};
use kraftsim::{Invariant, Logs, NodeId, Observation, Observed, Release};

fn roll() -> PathBuilder {
    Path::builder(Release::V3_9_2).roll(Release::V4_4_0)
}

/// The number of crashes at disk operations, from a replay of the exported scenario.
fn crashes(outcome: &Outcome) -> usize {
    let replay = kraftsim::play(&outcome.scenario().to_string()).unwrap();
    let lines = replay.printed.iter().flatten();
    lines
        .filter(|line| line.contains("at a disk operation"))
        .count()
}

#[test]
fn a_crash_either_happens_or_is_listed() {
    let starts: [fn() -> PathBuilder; 3] = [
        || Path::builder(Release::V4_4_0),
        roll,
        || Path::builder(Release::V4_4_0).step(Step::Reformat(NodeId(2))),
    ];
    let mut listed = [0, 0];
    for start in starts {
        for point in CRASH_POINTS {
            let outcome = run(&start().with_crash(NodeId(2), point).build().unwrap(), 1);
            let unfired = outcome.unfired_faults().len();
            assert_eq!(unfired + crashes(&outcome), 1, "{outcome}");
            listed[unfired] += 1;
        }
    }
    assert!(listed.iter().all(|count| *count > 3), "{listed:?}");
}

#[test]
fn the_text_and_the_scenario_name_a_crash_that_did_not_happen() {
    let path = roll().with_crash(NodeId(2), CRASH_POINTS[0]);
    let outcome = run(&path.build().unwrap(), 1);
    assert!(outcome.is_as_requested(), "{outcome}");
    let [(1, fault @ PhaseFault::Crash(NodeId(2), _))] = outcome.unfired_faults()[..] else {
        panic!("{outcome}");
    };
    for text in [outcome.to_string(), outcome.scenario().to_string()] {
        let names =
            |line: &str| line.contains("did not happen") && line.ends_with(&fault.to_string());
        assert!(text.lines().any(names), "{text}");
    }
}

/// Limits the number of committed records that set metadata.version.
#[derive(Clone, Debug)]
struct FewLevels(u32);

impl Invariant for FewLevels {
    fn id(&self) -> &'static str {
        "LEVEL-1"
    }

    fn sentence(&self) -> &'static str {
        "Few records set metadata.version."
    }

    fn source(&self) -> &'static str {
        "this test"
    }

    fn observe(&mut self, _logs: &Logs, seen: &Observation<'_>) -> Result<(), String> {
        let Observed::Committed(batch) = seen.what else {
            return Ok(());
        };
        for record in batch.metadata() {
            if let MetadataRecord::FeatureLevel(feature) = &record.record
                && feature.name == "metadata.version"
            {
                self.0 = self.0.checked_sub(1).ok_or("one more is committed")?;
            }
        }
        Ok(())
    }
}

#[test]
fn an_invariant_of_the_caller_judges_the_records_of_a_path() {
    let path = roll().upgrade_metadata_version("4.4-IV2").build().unwrap();
    let quirks = BugOverrides::default();
    let passed = run_with_invariants(&path, 1, &quirks, &[&FewLevels(2)]);
    assert!(passed.is_as_requested(), "{passed}");
    assert_eq!(passed.rehearsal.hash, run(&path, 1).rehearsal.hash);

    let with_brokers = BrokerPath::new(path.clone(), Topology::default());
    for failed in [
        run_with_invariants(&path, 1, &quirks, &[&FewLevels(2), &FewLevels(1)]),
        with_brokers.run_with_invariants(1, &quirks, &[&FewLevels(1)]),
    ] {
        assert_eq!(failed.ending, OutcomeKind::Violated, "{failed}");
        assert_eq!(failed.violations()[0].id, "LEVEL-1");
        assert!(!failed.is_expected() && failed.causes().is_empty());
        assert!(failed.scenario().to_string().contains("LEVEL-1"));
    }
}
