mod admin_responses;
mod replays;

use records::NodeId;

use super::{Invariants, Observation, Observed};
use crate::testing::no_op_batch;

/// Returns the number of new violations.
fn observe(run: &mut Invariants, node: i32, what: Observed<'_>) -> usize {
    let node = NodeId(node);
    run.observe(determinism::Time::ZERO, &Observation { node, what })
}

#[test]
fn a_violation_is_reported_once() {
    let invariants = &mut Invariants::new();
    assert_eq!(observe(invariants, 1, Observed::Leads(1)), 0);
    assert_eq!(observe(invariants, 2, Observed::Leads(1)), 1);
    assert_eq!(observe(invariants, 3, Observed::Leads(1)), 0);
    assert_eq!(invariants.violations().len(), 1);
}

#[test]
fn the_invariants_are_reset_only_when_all_disks_are_replaced() {
    // While node 1 keeps its disk, the new leader lacks committed records.
    for (replaced, epoch, new_violations) in [(2..=2, 2, 1), (1..=2, 1, 0)] {
        let run = &mut Invariants::new();
        for node in [1, 2] {
            observe(run, node, Observed::Started);
            observe(run, node, Observed::Appended(&no_op_batch(0, 1)));
        }
        observe(run, 1, Observed::HighWatermark(1));
        let old_count = run.violations().len();
        for node in replaced {
            observe(run, node, Observed::DiskReplaced);
        }
        observe(run, 2, Observed::Started);
        observe(run, 2, Observed::Leads(epoch));
        assert_eq!(run.violations().len(), old_count + new_violations);
    }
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
    let invariants = &mut Invariants::strict();
    assert_eq!(invariants.check_summary().checked, [].into());
    let log_start = |start| {
        Observed::LogBegins(crate::observation::LogStartState {
            start,
            latest: Some(records::OffsetAndEpoch::new(5, 1)),
        })
    };
    observe(invariants, 1, log_start(0));
    assert_eq!(invariants.check_summary().checked, [].into());
    let debug_output = format!("{invariants:?}");
    observe(invariants, 1, log_start(5));
    invariants.record_liveness_check("LIVE-1");
    let checked = invariants.check_summary().checked;
    assert_eq!(checked, ["LIVE-1", "SNAP-2"].into());
    assert_eq!(format!("{invariants:?}"), debug_output);
    // A new cluster resets the checkers, but keeps the set of checked ids.
    observe(invariants, 1, Observed::Started);
    observe(invariants, 1, Observed::DiskReplaced);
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
