//! Partitions that have no leader when a step enables eligible leader replicas (`docs/findings/elr-enabled-while-offline.md`).

use records::feature::ELIGIBLE_LEADER_REPLICAS_VERSION;

use crate::diagnose::{Cause, Finding};
use crate::text::partition_list;
use crate::{PhaseOutcome, Rehearsal};

pub(super) const BUG: &str = "elr-enabled-while-offline";

/// The partitions that are offline after a step that enables the feature; `None` for any other step.
fn at_risk(phases: &[PhaseOutcome], index: usize) -> Option<&[String]> {
    let has_elr = |phase: &PhaseOutcome| {
        let facts = phase.facts.as_ref()?;
        Some(facts.level(ELIGIBLE_LEADER_REPLICAS_VERSION) > 0)
    };
    let was_enabled = phases[..index].iter().rev().find_map(has_elr)?;
    let offline = &phases[index].audit.brokers.offline_at_end;
    (!was_enabled && has_elr(&phases[index])? && !offline.is_empty()).then_some(offline)
}

pub(super) fn warning(phases: &[PhaseOutcome], index: usize) -> Option<Finding> {
    let (step, partitions) = (index + 1, partition_list(at_risk(phases, index)?));
    let description = format!(
        "{BUG}: step {step} enables eligible leader replicas while no broker leads {partitions}; \
         such a partition can stay offline when its last replica returns, so start that broker first"
    );
    let headline = format!("step {step} can leave {partitions} offline for good");
    Some(Finding::new(Cause::ReplicasGone, description).with_headline(headline))
}

/// Whether such a partition stays offline in a later step, although every broker serves.
pub(super) fn has_occurred(run: &Rehearsal) -> bool {
    (0..run.phases.len()).any(|index| {
        let names = at_risk(&run.phases, index).unwrap_or_default();
        let mut later = run.phases[index + 1..].iter().map(|it| &it.audit.brokers);
        later.any(|it| {
            it.down_at_end.is_empty() && names.iter().any(|name| it.offline_at_end.contains(name))
        })
    })
}
