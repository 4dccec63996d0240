//! Tests that `explain` defines the names that other commands print, and that text uses the standard names while JSON keeps its values.

use rehearse::diagnose::{Assumption, ProcedureKind};
use serde_json::Value;

use crate::support::run_captured;

const REASONS: &str = "broker-not-given folder-not-given segments-not-given shutdown-marker-not-given no-leader-epochs \
    wrong-log-start no-high-watermarks gap uncommitted-records other-records newer-than-metadata stray-folder deleted-in-gap \
    not-in-metadata restored-disks retention-changes remote-storage-disabled no-leader leader-log-unknown \
    unverified-batches copied-earlier swap-file old-format wrong-index unreadable wrong-checksum wrong-header";

fn json(args: &[&str]) -> Value {
    let (_, out, err) = run_captured(&[args, &["--json"]].concat());
    serde_json::from_str(&out).unwrap_or_else(|_| panic!("{args:?}: {err}"))
}

#[test]
fn every_name_is_explained() {
    let procedures = ProcedureKind::DESCRIPTIONS.iter().map(|(kind, _)| *kind);
    let numbers = procedures.clone().map(|kind| kind as usize);
    assert!(numbers.eq(0..=ProcedureKind::Reformat as usize));
    for (kind, names) in [
        ("term", vec!["known-bug", "known bug", "hazard"]),
        ("real-node-bug", invariants::bugs_of_real_nodes().collect()),
        ("assumption", Assumption::NAMES.to_vec()),
        ("procedure", procedures.map(ProcedureKind::name).collect()),
        ("unknown-reason", REASONS.split(' ').collect()),
    ] {
        for name in names {
            assert_eq!(json(&["explain", name])["kind"], kind, "{name}");
        }
    }
    // This reason is also a cause of `diagnose`.
    assert!(json(&["explain", "replica-behind"])["cause"].is_object());
}

#[test]
fn a_violation_has_the_standard_names_of_conditions() {
    let text = "controllers 1\nformat 1\nrun until working within 1s else LIVE-1\n";
    let json = crate::support::run_scenario(text, &["--json"]).json();
    let violations = json["scenarios"][0]["violations"].to_string();
    assert!(
        violations.contains("`ready`") && !violations.contains("working"),
        "{violations}"
    );
}

#[test]
fn a_known_bug_is_a_hazard_only_in_stored_text() {
    let line = "explore --from 3.9.2 --to 4.4.0 --seed 1 --accept all --steps";
    let steps = [crate::support::PATH_WITH_OLD_FIRST_LEVEL];
    let (_, out, _) = run_captured(&crate::support::split_args(line, &steps));
    assert!(
        out.contains("<- known bug") && !out.contains("hazard"),
        "{out}"
    );
    assert_eq!(
        kraftsim::property::Outcome::KnownHazard.name(),
        "known hazard"
    );
}
