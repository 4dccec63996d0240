//! [`Invariants`] passes every observation of a run to all checkers, and collects the violations.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use determinism::Time;
use records::NodeId;
use records::control::VotersRecord;
use records::metadata::VersionedRecord;

use super::breach::Breach;
use super::check_summary::CheckSummary;
use super::checker_groups::{Checkers, Input, StrictCheckers, TrackedChecker};
use super::committed_history::InitialSnapshot;
use super::coverage::{Comparison, Coverage};
use super::custom_checker::CustomChecker;
use super::fact::Fact;
use super::finding_mechanisms::FindingMechanisms;
use super::history::{Effects, Responses};
use super::history_checks::{EFFECTS_MATCH, RESPONSES_MATCH};
use super::inspection::{Exit, Inspection};
use super::invariant::CustomInvariant;
use super::liveness_property::LIVENESS_PROPERTIES;
use super::logs::Logs;
use super::mechanisms::{Checked, Mechanisms};
use super::metadata_checks::MetadataChecks;
use super::observation::{Observation, Observed};
use super::process_exit::ProcessExit;
use super::promise::log_matching::LogMatching;
use super::promise::pedantic::PedanticChecks;
use super::reports::Reports;
use super::shared_batches::SharedBatches;
use super::skip::{Skip, Subject};
use super::strict_property::StrictProperty;
use super::violation::Violation;
use super::{Checker, Unhashed};

/// The invariants of one run, with their violations.
#[derive(Clone, Debug, Default)]
pub struct Invariants {
    logs: Logs,
    checkers: Checkers,
    custom: Vec<CustomChecker>,
    strict: Option<Box<Strict>>,
    pedantic: Option<PedanticChecks>,
    pub(crate) reports: Reports,
    mechanisms: Unhashed<Mechanisms>,
    findings: Unhashed<FindingMechanisms>,
    started_nodes: BTreeSet<NodeId>,
    replaced_disks: BTreeSet<NodeId>,
    /// The nodes that were formatted and have not started since.
    formatted_disks: BTreeSet<NodeId>,
    /// Whether this cluster, and whether an earlier one, has confirmed a client's change.
    has_confirmed: bool,
    earlier_has_confirmed: bool,
    /// The end offset and the hash of the last batch that the previous cluster committed, until the new one has committed that offset.
    previous_commit: Option<(i64, u64)>,
}

/// The checks that need to see every fault and every request.
#[derive(Clone, Debug, Default)]
struct Strict {
    checkers: StrictCheckers,
    /// Its history has times, which would make all states differ.
    metadata: Unhashed<MetadataChecks>,
    responses: Responses,
    effects: Effects,
}

impl Invariants {
    /// The invariants that need no knowledge of a cluster's past, for a run that begins with foreign files or does not report its requests.
    pub fn new() -> Self {
        Invariants::default()
    }

    /// Those of [`Self::new`], the strict properties and the promises about metadata, for a run that sees every fault and request.
    pub fn strict() -> Self {
        Invariants {
            strict: Some(Box::default()),
            ..Invariants::default()
        }
    }

    /// The strict invariants and the pedantic checks, for a scenario with the `pedantic` directive.
    pub fn pedantic() -> Self {
        let strict = Strict {
            metadata: Unhashed(MetadataChecks::new(true)),
            ..Strict::default()
        };
        Invariants {
            strict: Some(Box::new(strict)),
            pedantic: Some(PedanticChecks::default()),
            ..Invariants::default()
        }
    }

    /// Records the violation of a strict property that the caller checks. Returns whether the violation is new.
    pub fn report(
        &mut self,
        now: Time,
        node: NodeId,
        property: StrictProperty,
        breach: Breach,
    ) -> bool {
        self.reports.add(now, Some(node), property.check(), breach)
    }

    /// Every violation so far, in order, once for each invariant and symptom.
    pub fn violations(&self) -> &[Violation] {
        self.reports.summary.violations()
    }

    /// Every spontaneous exit and every refused start so far, in order, even if the run is not strict.
    pub fn process_exits(&self) -> &[ProcessExit] {
        &self.reports.summary.process_exits
    }

    /// The results so far: the violations, which checks ran or were skipped, and which processes exited.
    pub fn check_summary(&self) -> CheckSummary {
        let mut summary = self.reports.summary.clone();
        summary.checked = self.checked_ids();
        summary.is_strict = self.strict.is_some();
        self.add_exemptions(&mut summary);
        summary
    }

    /// The id and the coverage of the checkers that start again with each cluster.
    fn coverages_of_cluster(&self) -> impl Iterator<Item = (&'static str, &Coverage)> {
        let promises = self
            .strict
            .iter()
            .flat_map(|strict| strict.metadata.coverages());
        let custom = self
            .custom
            .iter()
            .map(|custom| (custom.current.id(), &custom.coverage));
        promises.chain(self.checkers.coverages()).chain(custom)
    }

    /// The id and the coverage of the checkers that outlast a cluster.
    fn lasting_coverages(&self) -> impl Iterator<Item = (&'static str, &Coverage)> {
        self.strict.iter().flat_map(|strict| {
            strict.checkers.coverages().into_iter().chain([
                (RESPONSES_MATCH.id, &strict.responses.coverage),
                (EFFECTS_MATCH.id, &strict.effects.coverage),
            ])
        })
    }

    fn checked_ids(&self) -> BTreeSet<&'static str> {
        self.lasting_coverages()
            .chain(self.coverages_of_cluster())
            .filter_map(|(id, coverage)| coverage.is_marked().then_some(id))
            .chain(self.reports.summary.checked.iter().copied())
            .collect()
    }

    /// The number of controller requests whose effect was compared with the model (LIN-3), and the number sent; 0 unless strict.
    pub fn effect_check_counts(&self) -> (u64, u64) {
        let strict = self.strict.as_ref();
        strict.map_or_default(|strict| strict.effects.counts())
    }

    /// For each reason, the number of requests that reached an active controller and that LIN-3 could not check.
    pub fn unchecked_requests(&self) -> BTreeMap<Skip, u64> {
        let strict = self.strict.as_ref();
        strict.map_or_default(|strict| strict.effects.unchecked())
    }

    /// Adds a custom invariant, which receives all later observations.
    pub fn add(&mut self, invariant: Box<dyn CustomInvariant>) {
        self.custom.push(CustomChecker {
            initial: invariant.clone_box(),
            current: invariant,
            coverage: Coverage::default(),
        });
    }

    /// Handles an observation at `now`, and returns the number of new violations.
    pub fn observe(&mut self, now: Time, observation: &Observation<'_>) -> usize {
        let initial_count = self.violations().len();
        self.track_disk_replacement(now, observation);
        self.mechanisms.observe(&self.logs, observation);
        let first_new_batch = self.logs.observe(observation);
        let new_batches = &self.logs.committed()[first_new_batch..];
        let node = observation.node;
        let mut report = |check, breach| _ = self.reports.add(now, Some(node), check, breach);
        let mut notify = |observation: &Observation<'_>| {
            let input = Input::Observed(&observation.what);
            self.checkers.check(&self.logs, node, input, &mut report);
            if let Some(strict) = &mut self.strict {
                strict.checkers.check(&self.logs, node, input, &mut report);
                strict
                    .metadata
                    .check(now, &self.logs, node, input, &mut report);
                strict.effects.observe(&self.logs, node, &observation.what);
                if let Err(breach) = strict.responses.observe(&self.logs, observation) {
                    report(RESPONSES_MATCH, breach);
                }
            }
            for custom in &mut self.custom {
                if let Err(message) = custom.observe(&self.logs, observation) {
                    report(custom.check(), Breach::Own { what: message });
                }
            }
        };
        notify(observation);
        for batch in new_batches {
            let what = Observed::Committed(batch);
            notify(&Observation { node, what });
        }
        self.observe_preconditions(now, observation, first_new_batch);
        self.record_skips(now, observation, first_new_batch);
        self.explain(now, node, || Checked::of_observed(observation.what));
        self.violations().len() - initial_count
    }

    /// Equivalent to one [`Observed::Appended`] per batch. Returns the number of new violations.
    pub fn observe_shared(&mut self, now: Time, node: NodeId, batches: &SharedBatches) -> usize {
        // A custom invariant may need any batch, so pass each one to `observe`.
        if !self.custom.is_empty() {
            let observe = |batch| {
                let what = Observed::Appended(&batch);
                self.observe(now, &Observation { node, what })
            };
            return batches.scan().map(observe).sum();
        }
        let initial_count = self.violations().len();
        self.logs.append_shared(node, batches);
        // No other built-in invariant looks at appended batches.
        let mut report = |check, breach| _ = self.reports.add(now, Some(node), check, breach);
        let TrackedChecker { checker, coverage } = &mut self.checkers.log_matching;
        if let Err(breach) = checker.observe_shared(&self.logs, node, coverage) {
            report(LogMatching::CHECK, breach);
        }
        for event in batches.quorum_changes().map(Observed::Appended) {
            let checker = &mut self.checkers.one_voter_change;
            checker.check(&self.logs, node, Input::Observed(&event), &mut report);
        }
        self.violations().len() - initial_count
    }

    /// Whether the snapshot that ends at offset `end` must be decoded. First tries to verify it from its encoded records, `values`.
    pub fn needs_records_of_checkpoint(
        &mut self,
        end: i64,
        values: impl Iterator<Item = impl AsRef<[u8]>>,
    ) -> bool {
        !self.custom.is_empty()
            || (self.logs.replays.initial_records().is_some()
                && !self.logs.verify_snapshot(end, values))
    }

    /// Resets the invariants when every disk has been replaced externally. That starts a new cluster, to which the guarantees of the
    /// old one do not apply.
    fn track_disk_replacement(&mut self, now: Time, observation: &Observation<'_>) {
        match observation.what {
            Observed::Started => {
                if let Some(pedantic) = &mut self.pedantic {
                    pedantic.on_process_start(observation.node);
                }
                self.record_start_on_changed_files(now, observation.node);
                self.started_nodes.insert(observation.node);
                self.reports.diverged_nodes.remove(&observation.node);
                self.reports.activated_nodes.remove(&observation.node);
                self.reports.found.remove(&Some(observation.node));
                self.replaced_disks.remove(&observation.node);
            }
            Observed::Activated(_) => _ = self.reports.activated_nodes.insert(observation.node),
            Observed::Answered { answer, .. } => {
                self.has_confirmed |= answer == crate::observation::AdminOutcome::Confirmed;
            }
            Observed::DiskReplaced => {
                self.replaced_disks.insert(observation.node);
                if !self.started_nodes.is_empty()
                    && self.started_nodes.is_subset(&self.replaced_disks)
                {
                    self.reports.summary.checked = self.checked_ids();
                    self.skip_previous_cluster(now);
                    self.earlier_has_confirmed |= std::mem::take(&mut self.has_confirmed);
                    self.logs = Logs::default();
                    self.checkers = Checkers::default();
                    if let Some(strict) = &mut self.strict {
                        strict.responses.begin_new_cluster();
                        *strict.metadata = MetadataChecks::new(self.pedantic.is_some());
                    }
                    for custom in &mut self.custom {
                        custom.current = custom.initial.clone();
                    }
                }
            }
            _ => {}
        }
    }

    /// Like [`Self::report_liveness`], with a [`Breach::NoProgress`] that `unmet` describes.
    pub fn report_no_progress(&mut self, now: Time, id: &str, unmet: String) -> bool {
        self.report_liveness(now, id, Breach::NoProgress { unmet })
    }

    /// Records the violation of a liveness property. Returns whether the violation is new.
    pub fn report_liveness(&mut self, now: Time, id: &str, breach: Breach) -> bool {
        let property = LIVENESS_PROPERTIES
            .iter()
            .find(|property| property.id == id);
        let property = property.expect("the id is that of a liveness property");
        let is_new = self.reports.add(now, None, property.check(), breach);
        self.record_mechanisms(|| Checked::Other);
        is_new
    }

    /// The replica logs, as reconstructed from the observations.
    pub fn logs(&self) -> &Logs {
        &self.logs
    }
}

/// What only the engine calls.
#[doc(hidden)]
impl Invariants {
    /// Like [`Self::observe`], for an inspection, which only the built-in invariants receive.
    pub fn inspect(&mut self, now: Time, node: NodeId, event: &Inspection<'_>) {
        let mut report = |check, breach| _ = self.reports.add(now, Some(node), check, breach);
        let input = Input::Inspection(event);
        if let Some(strict) = &mut self.strict {
            strict.checkers.check(&self.logs, node, input, &mut report);
        }
        // Only strict runs report every event of a process, so the other checkers do not look at it.
        if !matches!(event, Inspection::Fact(Fact::Event { .. })) {
            self.checkers.check(&self.logs, node, input, &mut report);
        }
        if let Some(strict) = &mut self.strict {
            strict
                .metadata
                .check(now, &self.logs, node, input, &mut report);
            strict.responses.inspect(event);
            if let Err(breach) = strict.effects.inspect(node, event) {
                report(EFFECTS_MATCH, breach);
            }
        }
        if let Some(pedantic) = &mut self.pedantic {
            if let Some(fact) = Fact::from_inspection(event) {
                pedantic.check(node, &fact, |invariant, result| match result {
                    Ok(()) => _ = self.reports.summary.checked.insert(invariant.id),
                    Err(breach) => _ = self.reports.add(now, Some(node), invariant, breach),
                });
            }
        } else if matches!(event, Inspection::Fact(Fact::Event { process, .. }) if process.is_spinning() && process.role() != raft::Role::Leader)
        {
            self.skip_once(now, Skip::Spin, Subject::Node(node));
        }
        self.record_audit_skip(now, node, event);
        self.inspect_preconditions(now, event);
        self.explain(now, node, || Checked::of_inspection(event));
    }

    /// Records a process exit, and checks it in a strict run.
    pub fn on_exit(&mut self, now: Time, node: NodeId, exit: &Exit) {
        let is_left_behind =
            (self.strict.as_ref()).is_some_and(|strict| strict.metadata.is_left_behind(node));
        self.reports.record_exit(now, node, exit, is_left_behind);
        if self.strict.is_some() {
            self.reports.report_exit(node);
        }
    }

    /// Like [`Self::observe`], for an event after which the node writes nothing. Its violation explains no later one.
    pub fn observe_without_consequences(&mut self, now: Time, observation: &Observation<'_>) {
        let diverged_nodes = self.reports.diverged_nodes.clone();
        self.observe(now, observation);
        self.reports.diverged_nodes = diverged_nodes;
    }

    /// Exempts the metadata images before `offset` from the comparison with a replay of the log (SNAP-3 and BOOT-2).
    pub fn check_images_from(&mut self, offset: i64) {
        self.logs.replays.first_checked_image = offset;
    }

    /// Makes the promises about metadata judge the records that were written before the run too, as far as they can without the requests.
    pub fn check_recorded_log(&mut self) {
        if let Some(strict) = &mut self.strict {
            strict.metadata.history.includes_recorded_log = true;
        }
    }

    /// The violations and exits so far. Unlike [`Self::check_summary`], this is cheap, and does not say what was checked.
    pub fn results(&self) -> &CheckSummary {
        &self.reports.summary
    }

    /// Marks a check as exercised when its comparison runs outside this crate.
    #[inline]
    pub fn record_comparison(&mut self, comparison: Comparison) {
        let checkers = &mut self.checkers;
        match comparison {
            Comparison::Durability => checkers.acknowledged_is_durable.coverage.mark(),
            Comparison::ListenerPosition => checkers.listener_position.coverage.mark(),
            Comparison::ActiveListener => checkers.active_listener.coverage.mark(),
            Comparison::Activation => checkers.activation.coverage.mark(),
            Comparison::AdvertisedFeatures => checkers.reported_features.coverage.mark(),
        }
    }

    /// Records that a scenario has tested the liveness property `id`.
    pub fn record_liveness_check(&mut self, id: &str) {
        let mut ids = LIVENESS_PROPERTIES.iter().map(|property| property.id);
        let known_id = ids.find(|other_id| *other_id == id);
        self.reports.summary.checked.extend(known_id);
    }

    /// Records a fault that a real node has logged, unless an earlier one has its signature.
    pub fn record_logged_fault(&mut self, now: Time, node: NodeId, fault: &node::external::Fault) {
        let new = crate::LoggedFault::new(now, node, fault);
        let faults = &mut self.reports.summary.logged_faults;
        if faults.iter().all(|old| old.signature != new.signature) {
            faults.push(new);
        }
    }

    /// Passes the snapshot of a node that is ahead of all commits of the run. It stands for the beginning of the log, if that is unknown.
    /// `records` is `None` if they are too many to be replayed again; each release then begins with the image of its first node.
    pub fn set_initial_snapshot(
        &mut self,
        node: NodeId,
        end: i64,
        records: Option<Arc<Vec<VersionedRecord>>>,
    ) {
        self.logs.set_initial_snapshot(
            node,
            records.map(|records| InitialSnapshot { end, records }),
        );
    }

    /// Passes the voter set in the latest snapshot that a new process finds, which ends at offset `end`.
    pub fn set_initial_voters(&mut self, node: NodeId, end: i64, voters: Option<&VotersRecord>) {
        let checker = &mut self.checkers.one_voter_change.checker;
        checker.on_snapshot(node, end, voters);
        if let Some((strict, voters)) = self.strict.as_mut().zip(voters) {
            strict.metadata.set_initial_voters(end, voters);
        }
    }
}

mod explanations;
mod preconditions;
pub(crate) mod recheck;
mod skips;
#[cfg(test)]
mod tests;
