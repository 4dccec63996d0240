//! [`Keeper`]: saves states of a run as it executes.

use std::ops::Range;

use determinism::Time;

use crate::run::Run;

/// Number of turns between two kept states while time advances.
const SAVE_INTERVAL: u64 = 1_000;
/// Maximum number of states that are kept while time advances. If there are more, every second one is dropped.
const MAX_TURN_STATES: usize = 100;

/// Something that happened in a run: an event that changed something, or a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stop {
    pub at: Time,
    /// The number of the command, in the order of `Scenario::statements`.
    pub statement: usize,
    /// The entries of the journal that it added.
    pub entries: Range<usize>,
    /// The number of its last step, as `after step` counts.
    pub step: u64,
    /// Number of turns of the loop before the state after this stop.
    pub(super) turns: u64,
}

/// The point at which the state saver is called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Occasion {
    /// After an event, or after an action of the agent, while time advances.
    Turn,
    /// After a command that waited, which may have detected a violation.
    Wait,
    /// After a command that only prints state or checks an assertion.
    Inspection,
    /// After a command that changed the run.
    Action,
    /// After such a change, while a command is being executed.
    PartOfAction,
}

/// A saved state from which the run can be replayed, up to the next change made outside the event loop.
#[derive(Clone, Debug)]
pub(super) struct Kept<S> {
    /// The first stop that can be reached from this state.
    pub(super) next: usize,
    pub(super) run: Run,
    pub(super) agent: S,
    is_turn: bool,
}

impl<S> Kept<S> {
    /// Whether the event loop alone leads to this state from the previous one.
    pub(super) fn is_within_loop(&self) -> bool {
        self.is_turn
    }
}

/// `S` is the state of the agent, which is kept with that of the run.
#[derive(Clone, Debug)]
pub(super) struct StateSaver<S> {
    pub(super) stops: Vec<Stop>,
    pub(super) kept: Vec<Kept<S>>,
    /// The number of the command that is being executed.
    pub(super) statement: usize,
    /// The length of the journal at the last stop.
    journal_len: usize,
    turns_apart: u64,
}

impl<S: Clone> StateSaver<S> {
    pub(super) fn new() -> Self {
        StateSaver {
            stops: Vec::new(),
            kept: Vec::new(),
            statement: 0,
            journal_len: 0,
            turns_apart: SAVE_INTERVAL,
        }
    }

    pub(super) fn observe(&mut self, run: &mut Run, agent: &S, step: u64, occasion: Occasion) {
        let journal_len = run.observer().journal().len();
        let has_new_entries = journal_len > self.journal_len;
        let is_stop =
            has_new_entries || matches!(occasion, Occasion::Inspection | Occasion::Action);
        let next = self.stops.len();
        if is_stop {
            self.stops.push(Stop {
                at: run.now(),
                statement: self.statement,
                entries: self.journal_len..journal_len,
                step,
                turns: run.turns(),
            });
            self.journal_len = journal_len;
        }
        let is_turn = occasion == Occasion::Turn;
        let last = self.kept.last().map_or(0, |kept| kept.run.turns());
        // A state that the event loop can reach from the last saved one is saved only to speed up replay.
        let is_needed = match occasion {
            Occasion::Turn => run.turns() - last >= self.turns_apart,
            Occasion::Wait | Occasion::Inspection => has_new_entries || self.kept.is_empty(),
            Occasion::Action | Occasion::PartOfAction => true,
        };
        if !is_needed {
            return;
        }
        // This state replaces the last one if both have the same next stop and the event loop did not run in between.
        let is_replaced = |kept: &mut Kept<S>| kept.next == next && !is_turn && !kept.is_turn;
        self.kept.pop_if(is_replaced);
        self.kept.push(Kept {
            next,
            run: run.clone_without_journal(),
            agent: agent.clone(),
            is_turn,
        });
        if is_turn {
            self.thin_out();
        }
    }

    /// Bounds the memory of a long run.
    fn thin_out(&mut self) {
        if self.kept.iter().filter(|kept| kept.is_turn).count() <= MAX_TURN_STATES {
            return;
        }
        let mut number = 0_usize;
        self.kept.retain(|kept| {
            number += usize::from(kept.is_turn);
            !kept.is_turn || number.is_multiple_of(2)
        });
        self.turns_apart *= 2;
    }
}
