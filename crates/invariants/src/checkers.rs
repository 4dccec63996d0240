//! All invariants of a run. Each of them receives all observations.

use std::collections::BTreeSet;

use determinism::Time;
use records::NodeId;

use super::breach::Breach;
use super::history::History;
use super::inspection::Inspection;
use super::invariant::{Invariant, OwnInvariant};
use super::known_failures::Circumstance;
use super::liveness_property::LIVENESS_PROPERTIES;
use super::logs::Logs;
use super::observation::{Observation, Observed};
use super::remarks::{Remarks, Skip};
use super::reports::Reports;
use super::shared_batches::SharedBatches;
use super::strict::{exits, process, raft_requests, snapshots};
use super::strict_property::StrictProperty;
use super::violation::Violation;
use super::{
    acknowledged_is_durable, answers_are_true, bootstrap_as_formatted, brokers, callback_contract,
    checkpoint_voters, checkpoints, committed_is_kept, formatted_as_asked, image_ladder,
    leader_is_heard, log_matching, majority_holds, memory_is_stored, metadata_version_first,
    monotonic_epoch, one_voter_change, partitions, single_leader, told_features, versions_allowed,
};

/// The invariants of one run, with their violations.
#[derive(Clone, Debug, Default)]
pub struct Invariants {
    logs: Logs,
    checkers: Checkers,
    own: Vec<Custom>,
    strict: Option<Box<StrictCheckers>>,
    reports: Reports,
    /// Nodes that have run with their current disks, and nodes whose disks were replaced since then.
    nodes: BTreeSet<NodeId>,
    replaced: BTreeSet<NodeId>,
}

/// A custom invariant that the caller has added.
#[derive(Clone, Debug)]
struct Custom {
    /// Its initial state, which is restored when all disks are replaced.
    fresh: Box<dyn OwnInvariant>,
    now: Box<dyn OwnInvariant>,
}

impl Custom {
    /// Passes on an observation. Requests are converted to their short forms, which existing custom invariants expect.
    fn observe(&mut self, logs: &Logs, seen: &Observation<'_>) -> Result<(), String> {
        if let Observed::Requested {
            number,
            request,
            server,
        } = seen.what
            && let Some(request) = &request.first_item()
        {
            let what = Observed::Requested {
                number,
                request,
                server,
            };
            return self.now.observe(logs, &Observation { what, ..*seen });
        }
        self.now.observe(logs, seen)
    }
}

/// Declares the built-in invariants, in the order in which they receive an observation.
macro_rules! checkers {
    ($group:ident; $($name:ident: $kind:ty,)*) => {
        #[derive(Clone, Debug, Default)]
        struct $group {
            $($name: $kind,)*
        }

        impl $group {
            fn all(&self) -> Vec<&dyn Invariant> {
                vec![$(&self.$name,)*]
            }

            /// Each invariant ignores most observations. With direct calls, the compiler removes that work.
            fn observe(&mut self, logs: &Logs, seen: &Observation<'_>, report: &mut dyn FnMut(Definition, Breach)) {
                $(if let Err(what) = super::Checker::check(&mut self.$name, logs, seen) {
                    report(definition(&self.$name), what);
                })*
            }

            fn inspect(&mut self, logs: &Logs, node: NodeId, seen: &Inspection<'_>, report: &mut dyn FnMut(Definition, Breach)) {
                $(if let Err(what) = super::Checker::inspect(&mut self.$name, logs, node, seen) {
                    report(definition(&self.$name), what);
                })*
            }
        }
    };
}

/// The id of an invariant, its rule and its source.
type Definition = (&'static str, &'static str, &'static str);

fn definition(invariant: &dyn Invariant) -> Definition {
    (invariant.id(), invariant.sentence(), invariant.source())
}

checkers! {
    StrictCheckers;
    no_exit: exits::NoExit,
    no_unexpected_error: exits::NoUnexpectedError,
    snapshots_are_used: snapshots::SnapshotsAreUsed,
    memory_matches_log: process::MemoryMatchesLog,
    snapshots_continue: snapshots::SnapshotsContinue,
    no_busy_loop: process::NoBusyLoop,
    format_matches: process::FormatMatches,
    requests_are_validated: raft_requests::RequestsAreValidated,
}

checkers! {
    Checkers;
    metadata_version_first: metadata_version_first::MetadataVersionFirst,
    stable_memory: image_ladder::StableStateIsCommitted,
    bootstrap_as_formatted: bootstrap_as_formatted::BootstrapAsFormatted,
    load: callback_contract::CallbackContract<1>,
    while_active: callback_contract::CallbackContract<2>,
    activates: callback_contract::CallbackContract<3>,
    acknowledged_is_durable: acknowledged_is_durable::AcknowledgedIsDurable,
    memory_is_stored: memory_is_stored::MemoryIsStored,
    versions_allowed: versions_allowed::VersionsAllowed,
    told_features: told_features::ToldFeatures,
    formatted_as_asked: formatted_as_asked::FormattedAsAsked,
    single_leader: single_leader::SingleLeader,
    monotonic_epoch: monotonic_epoch::MonotonicEpoch,
    leader_is_heard: leader_is_heard::LeaderIsHeard,
    answers_are_true: answers_are_true::AnswersAreTrue,
    committed_is_kept: committed_is_kept::CommittedIsKept,
    log_matching: log_matching::LogMatching,
    majority_holds: majority_holds::MajorityHolds,
    one_voter_change: one_voter_change::OneVoterChange,
    checkpoint_of_committed: checkpoints::CheckpointOfCommitted,
    checkpoint_at_log_start: checkpoints::CheckpointAtLogStart,
    checkpoint_voters: checkpoint_voters::CheckpointVoters,
    images_agree: image_ladder::ImagesMatchLog,
    broker_image: brokers::BrokerImage,
    broker_features: brokers::BrokerFeatures,
    partitions: partitions::Partitions,
    transactions_hidden: image_ladder::TransactionsAreHidden,
}

impl Invariants {
    pub fn new() -> Self {
        Invariants::default()
    }

    /// The invariants of a run that declares `strict`.
    pub fn strict() -> Self {
        let mut invariants = Invariants {
            strict: Some(Box::default()),
            ..Invariants::default()
        };
        invariants.checkers.answers_are_true.0 = History::strict();
        invariants
    }

    /// Records the violation of a strict property that the caller checks. Returns whether the violation is new.
    pub fn report(
        &mut self,
        now: Time,
        node: NodeId,
        property: StrictProperty,
        breach: Breach,
    ) -> bool {
        self.reports
            .add(now, Some(node), property.definition(), breach)
    }

    /// Like [`Self::observe`], for an inspection, which only the built-in invariants receive.
    #[doc(hidden)]
    pub fn inspect(&mut self, now: Time, node: NodeId, seen: &Inspection<'_>) -> usize {
        let before = self.violations().len();
        let mut report = |invariant, what| _ = self.reports.add(now, Some(node), invariant, what);
        if let Some(strict) = &mut self.strict {
            strict.inspect(&self.logs, node, seen, &mut report);
        }
        self.checkers.inspect(&self.logs, node, seen, &mut report);
        if let Some((property, what)) = self.checkers.answers_are_true.0.take_stricter() {
            report(property.definition(), what);
        }
        self.violations().len() - before
    }

    /// Records the circumstances of the process whose exit is inspected next.
    #[doc(hidden)]
    pub fn exit_in(&mut self, circumstances: BTreeSet<Circumstance>) {
        self.reports.exit_in(circumstances);
    }

    /// Records that a check does not apply to part of the run.
    pub fn skip(&mut self, skip: Skip) {
        self.reports.remarks.skipped.insert(skip);
    }

    /// Whether [`Self::skip`] has recorded this.
    pub fn has_skipped(&self, skip: Skip) -> bool {
        self.reports.remarks.skipped.contains(&skip)
    }

    /// The results of the checks other than [`Self::violations`].
    pub fn remarks(&self) -> Remarks {
        let (checked, sent) = self.exact_checks();
        let mut remarks = self.reports.remarks.clone();
        let skips = [
            (Skip::Replay, !self.logs.is_complete()),
            (Skip::ExactEffect, checked < sent),
            (Skip::FencedLeader, self.checkers.partitions.excused > 0),
        ];
        remarks
            .skipped
            .extend(skips.iter().filter(|it| it.1).map(|it| it.0));
        remarks
    }

    /// [`Self::violations`], and then the [exits](Remarks::exits) that are not among them.
    pub fn all_violations(&self) -> impl Iterator<Item = &Violation> {
        self.violations().iter().chain(&self.reports.remarks.exits)
    }

    /// How many requests to the controller LIN-3 has checked, and how many a strict run has sent.
    pub fn exact_checks(&self) -> (u64, u64) {
        self.checkers.answers_are_true.0.exact_checks()
    }

    /// Adds a custom invariant, which receives all later observations.
    pub fn add(&mut self, invariant: impl OwnInvariant + 'static) {
        self.own.push(Custom {
            fresh: invariant.copied(),
            now: Box::new(invariant),
        });
    }

    /// Handles an observation at `now`, and returns the number of new violations. Each invariant is reported once.
    pub fn observe(&mut self, now: Time, seen: &Observation<'_>) -> usize {
        let before = self.violations().len();
        self.follow_disks(seen);
        let known = self.logs.observe(seen);
        let node = seen.node;
        let mut report = |invariant, what| _ = self.reports.add(now, Some(node), invariant, what);
        let mut notify = |seen: &Observation<'_>| {
            self.checkers.observe(&self.logs, seen, &mut report);
            if let Some(strict) = &mut self.strict {
                strict.observe(&self.logs, seen, &mut report);
            }
            if let Some((property, what)) = self.checkers.answers_are_true.0.take_stricter() {
                report(property.definition(), what);
            }
            for own in &mut self.own {
                if let Err(what) = own.observe(&self.logs, seen) {
                    report(definition(&*own.now), Breach::Own { what });
                }
            }
        };
        notify(seen);
        for batch in &self.logs.committed()[known..] {
            let what = Observed::Committed(batch);
            notify(&Observation { node, what });
        }
        self.reports.violations.len() - before
    }

    /// Has the effect of an [`Observed::Appended`] for each of the batches. Returns the number of new violations.
    pub fn observe_shared(&mut self, now: Time, node: NodeId, batches: &SharedBatches) -> usize {
        // A custom invariant may need any batch, so each one is reported.
        if !self.own.is_empty() {
            let observe = |batch| {
                self.observe(
                    now,
                    &Observation {
                        node,
                        what: Observed::Appended(&batch),
                    },
                )
            };
            return batches.scan().map(observe).sum();
        }
        let before = self.reports.violations.len();
        self.logs.append_shared(node, batches);
        // No other built-in invariant looks at appended batches.
        let Checkers {
            log_matching,
            one_voter_change,
            ..
        } = &mut self.checkers;
        if let Err(what) = log_matching.observe_shared(&self.logs, node) {
            self.reports
                .add(now, Some(node), definition(log_matching), what);
        }
        for what in batches.quorum_changes().map(Observed::Appended) {
            if let Err(what) =
                super::Checker::check(one_voter_change, &self.logs, &Observation { node, what })
            {
                self.reports
                    .add(now, Some(node), definition(one_voter_change), what);
            }
        }
        self.reports.violations.len() - before
    }

    /// Whether any invariant can look at the records of an [`Observed::CheckpointContent`].
    pub fn needs_checkpoint_records(&self) -> bool {
        !self.own.is_empty() || self.logs.begins_at_zero()
    }

    /// Like [`Self::needs_checkpoint_records`], for the snapshot with this end offset and these encoded records. A snapshot that is
    /// known to be correct needs no decoding.
    pub fn needs_records_of_checkpoint(
        &mut self,
        end: i64,
        values: impl Iterator<Item = impl AsRef<[u8]>>,
    ) -> bool {
        !self.own.is_empty()
            || (self.logs.begins_at_zero() && !self.logs.verify_snapshot(end, values))
    }

    /// Resets the invariants when every disk has been replaced externally. That starts a new cluster, to which the guarantees of the
    /// old one do not apply.
    fn follow_disks(&mut self, seen: &Observation<'_>) {
        match seen.what {
            Observed::Started => {
                self.nodes.insert(seen.node);
                self.replaced.remove(&seen.node);
            }
            Observed::DiskReplaced => {
                self.replaced.insert(seen.node);
                if !self.nodes.is_empty() && self.nodes.is_subset(&self.replaced) {
                    self.logs = Logs::default();
                    self.checkers = Checkers::default();
                    if self.strict.is_some() {
                        self.checkers.answers_are_true.0 = History::strict();
                    }
                    for own in &mut self.own {
                        own.now = own.fresh.clone();
                    }
                }
            }
            _ => {}
        }
    }

    /// Records the violation of an invariant that is checked by waiting. Returns whether the violation is new.
    pub fn judge(&mut self, now: Time, id: &str, what: String) -> bool {
        self.judge_as(now, id, Breach::NoProgress { unmet: what })
    }

    /// Records the violation of a liveness property. Returns whether the violation is new.
    pub fn judge_as(&mut self, now: Time, id: &str, breach: Breach) -> bool {
        let property = LIVENESS_PROPERTIES
            .iter()
            .find(|property| property.id == id);
        let property = property.expect("the id is that of a liveness property");
        self.reports.add(
            now,
            None,
            (property.id, property.sentence, property.source),
            breach,
        )
    }

    /// The violations so far, in order, with at most one for each invariant.
    pub fn violations(&self) -> &[Violation] {
        &self.reports.violations
    }

    /// The logs according to the observations.
    pub fn logs(&self) -> &Logs {
        &self.logs
    }

    /// The ids of the invariants for `id`: the invariant itself, or those whose source contains the KAFKA id of a
    /// bug.
    pub fn named(id: &str) -> Vec<&'static str> {
        let is_bug = id.starts_with("KAFKA-");
        let names = |source: &str| {
            let mut words = source.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
            words.any(|word| word == id)
        };
        let meant = Self::catalogue().into_iter();
        let meant = meant.filter(|(known, _, source)| *known == id || (is_bug && names(source)));
        meant.map(|(known, ..)| known).collect()
    }

    /// Id, description and source of all invariants, sorted by id.
    pub fn catalogue() -> Vec<(&'static str, &'static str, &'static str)> {
        let (checkers, strict) = (Checkers::default(), StrictCheckers::default());
        let observing = checkers.all().into_iter().chain(strict.all());
        let liveness = LIVENESS_PROPERTIES.map(|one| (one.id, one.sentence, one.source));
        let stricter = [StrictProperty::ResponsesMatch, StrictProperty::EffectsMatch];
        let mut all: Vec<_> = observing
            .map(definition)
            .chain(liveness)
            .chain(stricter.map(StrictProperty::definition))
            .collect();
        all.sort_unstable();
        all
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{data, no_op};
    use super::{Invariants, NodeId, Observation, Observed, Time};

    fn see(invariants: &mut Invariants, node: i32, what: Observed<'_>) -> usize {
        invariants.observe(
            Time::ZERO,
            &Observation {
                node: NodeId(node),
                what,
            },
        )
    }

    fn leader_of_a_committed_log(invariants: &mut Invariants) {
        for node in [1, 2] {
            see(invariants, node, Observed::Started);
            see(
                invariants,
                node,
                Observed::Appended(&data(0, 1, &[no_op()])),
            );
        }
        see(invariants, 1, Observed::HighWatermark(1));
    }

    #[test]
    fn a_violation_is_reported_once() {
        let mut invariants = Invariants::new();
        assert_eq!(see(&mut invariants, 1, Observed::Leads(1)), 0);
        assert_eq!(see(&mut invariants, 2, Observed::Leads(1)), 1);
        assert_eq!(see(&mut invariants, 3, Observed::Leads(1)), 0);
        assert_eq!(invariants.violations().len(), 1);
    }

    #[test]
    fn the_invariants_are_reset_only_when_all_disks_are_replaced() {
        let mut invariants = Invariants::new();
        leader_of_a_committed_log(&mut invariants);
        let before = invariants.violations().len();
        see(&mut invariants, 2, Observed::DiskReplaced);
        see(&mut invariants, 2, Observed::Started);
        see(&mut invariants, 2, Observed::Leads(2));
        assert_eq!(
            invariants.violations().len(),
            before + 1,
            "a leader without what is committed"
        );

        let mut invariants = Invariants::new();
        leader_of_a_committed_log(&mut invariants);
        let before = invariants.violations().len();
        see(&mut invariants, 1, Observed::DiskReplaced);
        see(&mut invariants, 2, Observed::DiskReplaced);
        see(&mut invariants, 2, Observed::Started);
        see(&mut invariants, 2, Observed::Leads(1));
        assert_eq!(invariants.violations().len(), before);
    }

    #[test]
    fn every_invariant_explains_itself() {
        let catalogue = Invariants::catalogue();
        assert!(catalogue.iter().all(|(id, sentence, source)| {
            id.contains('-') && sentence.ends_with('.') && !source.is_empty()
        }));
        let ids: std::collections::BTreeSet<_> = catalogue.iter().map(|(id, ..)| id).collect();
        assert_eq!(ids.len(), catalogue.len());
    }
}
