mod admin_responses;
mod replays;

use records::NodeId;

use super::{Invariants, Observation, Observed};
use crate::testing::{data, no_op};

/// Returns the number of new violations.
fn observe(run: &mut Invariants, node: i32, what: Observed<'_>) -> usize {
    let node = NodeId(node);
    run.observe(determinism::Time::ZERO, &Observation { node, what })
}

fn commit_one_batch(invariants: &mut Invariants) {
    let batch = data(0, 1, &[no_op()]);
    for node in [1, 2] {
        observe(invariants, node, Observed::Started);
        observe(invariants, node, Observed::Appended(&batch));
    }
    observe(invariants, 1, Observed::HighWatermark(1));
}

#[test]
fn a_violation_is_reported_once() {
    let mut invariants = Invariants::new();
    assert_eq!(observe(&mut invariants, 1, Observed::Leads(1)), 0);
    assert_eq!(observe(&mut invariants, 2, Observed::Leads(1)), 1);
    assert_eq!(observe(&mut invariants, 3, Observed::Leads(1)), 0);
    assert_eq!(invariants.violations().len(), 1);
}

#[test]
fn the_invariants_are_reset_only_when_all_disks_are_replaced() {
    let mut invariants = Invariants::new();
    commit_one_batch(&mut invariants);
    let old_count = invariants.violations().len();
    observe(&mut invariants, 2, Observed::DiskReplaced);
    observe(&mut invariants, 2, Observed::Started);
    observe(&mut invariants, 2, Observed::Leads(2));
    assert_eq!(
        invariants.violations().len(),
        old_count + 1,
        "the leader lacks committed records"
    );

    let mut invariants = Invariants::new();
    commit_one_batch(&mut invariants);
    let old_count = invariants.violations().len();
    observe(&mut invariants, 1, Observed::DiskReplaced);
    observe(&mut invariants, 2, Observed::DiskReplaced);
    observe(&mut invariants, 2, Observed::Started);
    observe(&mut invariants, 2, Observed::Leads(1));
    assert_eq!(invariants.violations().len(), old_count);
}

#[test]
fn every_invariant_has_a_unique_id_a_description_and_a_source() {
    let catalogue = Invariants::catalogue();
    assert!(catalogue.iter().all(|(id, statement, source)| {
        id.contains('-') && statement.ends_with('.') && !source.is_empty()
    }));
    let ids: std::collections::BTreeSet<_> = catalogue.iter().map(|(id, ..)| id).collect();
    assert_eq!(ids.len(), catalogue.len());
}

#[test]
fn an_invariant_counts_as_checked_only_after_a_comparison() {
    let mut invariants = Invariants::strict();
    assert_eq!(invariants.check_summary().checked, [].into());
    let log_start = |start| {
        Observed::LogBegins(crate::observation::LogStartState {
            start,
            latest: Some(records::OffsetAndEpoch::new(5, 1)),
        })
    };
    observe(&mut invariants, 1, log_start(0));
    assert_eq!(invariants.check_summary().checked, [].into());
    let debug_output = format!("{invariants:?}");
    observe(&mut invariants, 1, log_start(5));
    invariants.record_liveness_check("LIVE-1");
    let checked = invariants.check_summary().checked;
    assert_eq!(checked, ["LIVE-1", "SNAP-2"].into());
    assert_eq!(format!("{invariants:?}"), debug_output);
    // A new cluster resets the checkers, but keeps the set of checked ids.
    observe(&mut invariants, 1, Observed::Started);
    observe(&mut invariants, 1, Observed::DiskReplaced);
    assert_eq!(
        invariants.check_summary().checked,
        ["EXIT-1", "LIVE-1", "SNAP-2"].into()
    );
}

#[test]
fn every_check_has_an_input_and_every_skip_lists_known_checks() {
    for (id, ..) in Invariants::catalogue() {
        assert!(Invariants::required_input(id).is_some(), "{id}");
    }
    assert_eq!(Invariants::required_input("OWN-1"), None);
    for skip in crate::Skip::ALL {
        assert!(skip.name().starts_with(skip.invariants()[0]), "{skip:?}");
        assert!(
            skip.invariants()
                .iter()
                .all(|id| Invariants::required_input(id).is_some()),
            "{skip:?}"
        );
    }
}
