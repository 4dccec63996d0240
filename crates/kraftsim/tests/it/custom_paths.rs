//! Tests upgrade paths with custom faults and invariants, using only the documented API.

use kraftsim::metadata::MetadataRecord;
use kraftsim::property::{Checker, Error, Fault, History, UpgradePath, UpgradePathBuilder};
use kraftsim::{Invariant, Logs, Observation, Observed, Release};

fn roll_to_4_4() -> UpgradePathBuilder {
    let path = UpgradePath::builder(Release::V3_9_2).history(History::None);
    path.without_clients().roll(Release::V4_4_0)
}

#[test]
fn a_crash_that_is_reported_as_fired_is_in_the_scenario() {
    let path = roll_to_4_4().with_fault(Fault::Crash).build().unwrap();
    let verdict = Checker::accepting_known_hazards().check(&path).unwrap();
    assert!(verdict.steps[1].fault.unwrap().has_fired, "{verdict}");
    let replay = kraftsim::play(&verdict.scenario().to_string()).unwrap();
    let lines = replay.printed.iter().flatten();
    let crashes = lines.filter(|line| line.contains("at a disk operation"));
    assert_eq!(crashes.count(), 1);
}

#[test]
fn a_fault_without_effect_is_reported() {
    let path = roll_to_4_4().voters(1).with_fault(Fault::Partition);
    let verdict = Checker::strict().check(&path.build().unwrap()).unwrap();
    assert!(!verdict.steps[1].fault.unwrap().has_fired);
    assert!(verdict.to_string().contains("did not fire"), "{verdict}");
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
    let path = roll_to_4_4().voters(1).finalize().build().unwrap();
    let checker = Checker::accepting_known_hazards();
    let with_limit = |limit| {
        checker
            .clone()
            .with_invariant(MaxUpdates(limit))
            .check(&path)
    };
    assert_eq!(
        with_limit(2).unwrap().hash,
        checker.check(&path).unwrap().hash
    );
    let Err(Error::Failed(verdict)) = with_limit(1) else {
        panic!("{path}");
    };
    assert_eq!(
        verdict.decisive_violation().unwrap().violation.id,
        "LEVEL-1"
    );
}
