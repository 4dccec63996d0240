//! [`Measurements`] of elections and outages, and the state from which they are computed.

use std::collections::BTreeSet;

use determinism::{Fingerprint, Time};
use records::NodeId;
use scenario::Span;

/// The durations of one run, in simulated time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Measurements {
    /// Each execution of a line that waits, in order. The time is `None` if the line timed out or failed.
    pub waits: Vec<(Span, Option<Time>)>,
    /// The elections that were won, including the first one.
    pub won_elections: u64,
    /// The epochs that had a candidate, but no leader. A round of pre-votes is no election.
    pub undecided_elections: u64,
    /// When `writable` first held; `None` if it never did.
    pub first_writable: Option<Time>,
    /// For how long `writable` did not hold between [`Self::first_writable`] and the end of the run.
    pub unwritable: Time,
    /// The longest part of that time.
    pub longest_outage: Time,
    /// Whether `writable` held at the end. If not, the end of the run has cut the last outage short.
    pub ends_writable: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Availability {
    /// The outages that have ended.
    pub(super) measured: Measurements,
    pub(super) ignores_outages: bool,
    pub(super) outage_since: Option<Time>,
    pub(super) journal_length: usize,
    /// Whether `writable` can change without an entry in the journal.
    pub(super) needs_every_event: bool,
    /// The epochs that have had a candidate, and no leader yet.
    pub(super) undecided: BTreeSet<i32>,
    /// Each epoch with its leader and that node's number of starts, because epochs repeat after all disks are wiped.
    pub(super) leaderships: BTreeSet<(i32, NodeId, u32)>,
    pub(super) elected_at: Time,
    /// When the latest leaders since the last fault or operation were elected.
    pub(super) undisturbed: Vec<Time>,
    /// The last election at which a link or a disk was slower than a cluster must tolerate.
    pub(super) last_slow: Option<Time>,
    /// The disk errors and the processes that were down at the last of these.
    pub(super) mishaps: u64,
    pub(super) mark: Mark,
}

/// The last `mark-leader`.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Mark {
    pub(super) at: Time,
    pub(super) elections: usize,
    /// The longest outage that has ended since.
    pub(super) longest_outage: Time,
}

impl Availability {
    pub(super) fn election_count(&self) -> usize {
        self.leaderships.len() + self.undecided.len()
    }

    pub(super) fn open_outage(&self, since: Time, now: Time) -> Time {
        self.outage_since
            .map_or(Time::ZERO, |begin| now.since(begin.max(since)))
    }

    pub(super) fn set_writable(&mut self, is_writable: bool, now: Time) {
        if is_writable {
            let outage = self.open_outage(Time::ZERO, now);
            let since_mark = self.open_outage(self.mark.at, now);
            self.measured.unwritable += outage;
            self.measured.longest_outage = self.measured.longest_outage.max(outage);
            self.mark.longest_outage = self.mark.longest_outage.max(since_mark);
            self.measured.first_writable.get_or_insert(now);
            self.outage_since = None;
        } else if self.measured.first_writable.is_some() {
            self.outage_since.get_or_insert(now);
        }
        self.measured.ends_writable = is_writable;
    }

    /// Adds what LIVE-6 and the conditions can still depend on.
    pub(super) fn fingerprint(&self, into: &mut Fingerprint) {
        into.add(&self.undisturbed.len());
    }
}
