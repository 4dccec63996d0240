//! [`Keeper`]: keeps states of a run while it goes on.

use std::ops::Range;

use determinism::Time;

use crate::run::Run;

/// Number of turns between two kept states while time advances.
const TURNS_APART: u64 = 1_000;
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

/// When the keeper sees the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Occasion {
    /// After an event, or after an action of the stage, while time advances.
    Turn,
    /// After a command that waited. It can have found that an invariant does not hold.
    Wait,
    /// After a command that only looks or judges.
    Look,
    /// After a command that changed the run.
    Action,
    /// After such a change, while a command is being executed.
    PartOfAction,
}

/// A state from which the run can go on, up to the next change outside of the loop.
#[derive(Clone, Debug)]
pub(super) struct Kept<S> {
    /// The first stop that can be reached from this state.
    pub(super) next: usize,
    pub(super) run: Run,
    pub(super) stage: S,
    is_turn: bool,
}

impl<S> Kept<S> {
    /// Whether the states before and after it follow from each other.
    pub(super) fn is_within_loop(&self) -> bool {
        self.is_turn
    }
}

/// `S` is the state of the agent, which is kept with that of the run.
#[derive(Clone, Debug)]
pub(super) struct Keeper<S> {
    pub(super) stops: Vec<Stop>,
    pub(super) kept: Vec<Kept<S>>,
    /// The number of the command that is being executed.
    pub(super) statement: usize,
    /// The length of the journal at the last stop.
    told: usize,
    turns_apart: u64,
}

impl<S: Clone> Keeper<S> {
    pub(super) fn new() -> Self {
        Keeper {
            stops: Vec::new(),
            kept: Vec::new(),
            statement: 0,
            told: 0,
            turns_apart: TURNS_APART,
        }
    }

    pub(super) fn see(&mut self, run: &mut Run, stage: &S, step: u64, occasion: Occasion) {
        let told = run.observer().journal().len();
        let has_news = told > self.told;
        let is_stop = has_news || matches!(occasion, Occasion::Look | Occasion::Action);
        let next = self.stops.len();
        if is_stop {
            self.stops.push(Stop {
                at: run.now(),
                statement: self.statement,
                entries: self.told..told,
                step,
                turns: run.turns(),
            });
            self.told = told;
        }
        let is_turn = occasion == Occasion::Turn;
        let last = self.kept.last().map_or(0, |kept| kept.run.turns());
        // If the loop leads from the last kept state to this one, this one is needed only to save time.
        let is_needed = match occasion {
            Occasion::Turn => run.turns() - last >= self.turns_apart,
            Occasion::Wait | Occasion::Look => has_news || self.kept.is_empty(),
            Occasion::Action | Occasion::PartOfAction => true,
        };
        if !is_needed {
            return;
        }
        // No stop can be reached only from the last state if this one has the same next stop and the loop did not run.
        let is_replaced = |kept: &mut Kept<S>| kept.next == next && !is_turn && !kept.is_turn;
        self.kept.pop_if(is_replaced);
        self.kept.push(Kept {
            next,
            run: run.clone_without_journal(),
            stage: stage.clone(),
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
