//! [`StateSaver`]: saves states of a run as it executes.

use std::ops::Range;

use determinism::Time;

use crate::run::Run;

/// The number of event loop iterations between two saved states.
const SAVE_INTERVAL: u64 = 1_000;
/// Maximum number of periodic states ([`SavePoint::Iteration`]) that are kept. If there are more, every second one is dropped.
const MAX_PERIODIC_STATES: usize = 100;

/// A point at which the debugger can stop: a command, or an event that added journal entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stop {
    pub at: Time,
    /// The index of the command, in the order of `Scenario::statements`.
    pub statement: usize,
    /// The journal entries that the command or event added.
    pub entries: Range<usize>,
    /// The number of events and actions so far, as the `after step` command counts them.
    pub step: u64,
    /// The number of event loop iterations up to and including this stop.
    pub(super) iterations: u64,
}

/// The point in the execution at which the state saver is called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SavePoint {
    /// After one iteration of the event loop, which handles an event or an action of the agent.
    Iteration,
    /// After a command that waited, which may have detected a violation.
    Wait,
    /// After a command that only prints state or checks an assertion.
    Inspection,
    /// After a command that changes the cluster.
    Action,
    /// After a change to the run in the middle of a command.
    PartOfAction,
}

/// A saved state from which the run can be replayed, up to the next change made outside the event loop.
#[derive(Clone, Debug)]
pub(super) struct SavedState<A> {
    /// The first stop that can be reached from this state.
    pub(super) next_stop: usize,
    pub(super) run: Run,
    pub(super) agent: A,
    /// Whether the event loop alone leads to this state from the previous one.
    pub(super) is_periodic: bool,
}

/// Saves periodic copies of a run for replay. `A` is the agent that drives the run and owns the saver.
#[derive(Clone, Debug)]
pub(super) struct StateSaver<A> {
    pub(super) stops: Vec<Stop>,
    pub(super) saved: Vec<SavedState<A>>,
    /// The index of the command that is being executed.
    pub(super) statement: usize,
    /// The length of the journal at the last stop.
    journal_len: usize,
    save_interval: u64,
}

impl<A: Clone> StateSaver<A> {
    pub(super) fn new() -> Self {
        StateSaver {
            stops: Vec::new(),
            saved: Vec::new(),
            statement: 0,
            journal_len: 0,
            save_interval: SAVE_INTERVAL,
        }
    }

    pub(super) fn observe(&mut self, run: &mut Run, agent: &A, step: u64, point: SavePoint) {
        let journal_len = run.observer().journal().len();
        let has_new_entries = journal_len > self.journal_len;
        let is_stop = has_new_entries || matches!(point, SavePoint::Inspection | SavePoint::Action);
        let next_stop = self.stops.len();
        if is_stop {
            self.stops.push(Stop {
                at: run.now(),
                statement: self.statement,
                entries: self.journal_len..journal_len,
                step,
                iterations: run.iterations,
            });
            self.journal_len = journal_len;
        }
        let is_periodic = point == SavePoint::Iteration;
        let last_saved_iteration = self.saved.last().map_or(0, |saved| saved.run.iterations);
        // A state that the event loop can reach from the last saved one is saved only to speed up replay.
        let is_needed = match point {
            SavePoint::Iteration => run.iterations - last_saved_iteration >= self.save_interval,
            SavePoint::Wait | SavePoint::Inspection => has_new_entries || self.saved.is_empty(),
            SavePoint::Action | SavePoint::PartOfAction => true,
        };
        if !is_needed {
            return;
        }
        // This state replaces the last one if both have the same next stop and neither is periodic.
        let is_replaced = |saved: &mut SavedState<A>| {
            saved.next_stop == next_stop && !is_periodic && !saved.is_periodic
        };
        self.saved.pop_if(is_replaced);
        self.saved.push(SavedState {
            next_stop,
            run: run.clone_without_journal(),
            agent: agent.clone(),
            is_periodic,
        });
        if is_periodic {
            self.downsample_states();
        }
    }

    /// Bounds the memory of a long run: if there are too many periodic states, drops every second one and doubles the interval.
    fn downsample_states(&mut self) {
        if self.saved.iter().filter(|saved| saved.is_periodic).count() <= MAX_PERIODIC_STATES {
            return;
        }
        let mut periodic_count = 0_usize;
        self.saved.retain(|saved| {
            periodic_count += usize::from(saved.is_periodic);
            !saved.is_periodic || periodic_count.is_multiple_of(2)
        });
        self.save_interval *= 2;
    }
}
