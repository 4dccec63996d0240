//! Tests the plan runner of `rehearse` with random plans.

use determinism::Rng;
use engine::run::BugOverrides;
use invariants::known_failures::KnownFailure;
use kraftsim_tests::tier::{by_tier, overnight};
use kraftsim_tests::upgrade_paths::{Path, RELEASES, random_path};
use rehearse::{PhaseVerdict, Rehearsal, Step};
use scenario::Scenario;

fn paths(count: u64, unsupported_count: usize) -> impl Iterator<Item = (u64, Path)> {
    let path = move |seed| random_path(&mut Rng::from_seed(seed), unsupported_count);
    (1..=count).map(move |seed| (seed, path(seed)))
}

/// Only the findings remain, and their mechanisms identify them without a rerun.
fn fixed_bugs() -> BugOverrides {
    BugOverrides::default().without_known_bugs(&RELEASES)
}

/// For each violation and exit, whether a finding explains it.
fn explanations(rehearsal: &Rehearsal) -> Vec<bool> {
    let summary = &rehearsal.check_summary;
    let exits = summary.process_exits.iter().map(|exit| &exit.violation);
    let failures = summary.violations().iter().chain(exits).map(|violation| {
        let (symptom, exit) = (violation.breach.symptom(), violation.breach.exit_reason());
        let held = summary.preconditions_at(violation.at, exit);
        KnownFailure::observed(symptom, exit, &held).is_some()
    });
    failures.collect()
}

fn is_as_requested(path: &Path, rehearsal: &Rehearsal) -> bool {
    let last = rehearsal.phases.last().unwrap();
    let brokers = &last.audit.brokers;
    // Each partition has one replica. On a new disk it can lack a leader until the next periodic election, also in real Kafka:
    // see the workaround in docs/findings/offline-replica-elected.md.
    let is_reformat = |step: &Step| matches!(step, Step::Reformat(_));
    let loses_replicas = path.is_combined && path.steps.iter().any(is_reformat);
    last.verdict == PhaseVerdict::Active
        && last.facts == Some(path.expected().facts)
        && !last.nodes.values().any(rehearse::NodeOutcome::is_down)
        && brokers.not_serving.is_empty()
        && (brokers.under_replicated == 0 || loses_replicas)
}

#[test]
fn a_supported_plan_ends_as_requested_or_meets_a_finding() {
    let (count, mut with_finding) = (by_tier(3, 40, overnight(200, 1_000)), 0);
    for (seed, path) in paths(count, 0) {
        assert!(path.expected().is_supported, "{path}");
        let rehearsal = path.rehearse(seed, &fixed_bugs());
        let explained = explanations(&rehearsal);
        let violations = rehearsal.check_summary.violations();
        assert!(
            !explained.contains(&false),
            "seed {seed}: {path}: {violations:#?}"
        );
        assert!(
            is_as_requested(&path, &rehearsal) || !explained.is_empty(),
            "seed {seed}: {path}: {:?}",
            rehearsal
                .phases
                .last()
                .map(|phase| (&phase.facts, &phase.answers))
        );
        with_finding += u64::from(!explained.is_empty());
    }
    assert!(with_finding <= 1 + count / 10, "{with_finding}");
}

#[test]
fn a_plan_whose_update_is_not_written_does_not_end_as_requested() {
    let mut all = paths(2_000, 0).map(|(_, path)| path);
    let changes_level = |path: &Path| {
        let steps = Vec::new();
        let formatted = Path {
            steps,
            ..path.clone()
        }
        .expected()
        .facts;
        matches!(path.steps[..], [Step::UpdateFeature { .. }])
            && path.expected().facts.metadata_version != formatted.metadata_version
    };
    let path = all.find(changes_level).unwrap();
    let mut bugs = fixed_bugs();
    assert!(is_as_requested(&path, &path.rehearse(1, &bugs)), "{path}");
    bugs.with.push("MUTANT-UPDATE-IS-NOT-WRITTEN".to_owned());
    assert!(!is_as_requested(&path, &path.rehearse(1, &bugs)), "{path}");
}

#[test]
#[cfg(feature = "full-tests")]
fn the_script_of_any_plan_repeats_its_run() {
    for (seed, path) in paths(by_tier(2, 12, overnight(60, 300)), 1) {
        let rehearsal = path.rehearse(seed, &BugOverrides::default());
        let text = Scenario::from_commands("", &rehearsal.script).to_string();
        let replay = kraftsim::play(&text).unwrap();
        assert_eq!(replay.hash, rehearsal.hash, "seed {seed}: {path}");
    }
}
