//! Aliases for the API names of earlier kraftsim versions. Each reads `current as old`, and this crate does not use them.

#[cfg(feature = "schedule")]
pub use crate::schedule::{MAX_LINE_BYTES as LINE_BYTES, ScheduleSession as DrivenSchedule};
pub use crate::{
    ClientRequest as Ask, CommandResponse as CommandAnswer, CommandResult as AnswerDetail,
    DropFilter as DropCommand, MessagePayload as FlightPayload, MessageSummary as Brief,
    RandomPurpose as Purpose, ReplicaState as ReplicaStanding, RestartDirectory as Remainder,
    SentMessage as Sent, StopCondition as Until,
};

#[doc(hidden)]
impl crate::Drive {
    pub fn obey(&mut self, command: crate::DriveCommand) -> CommandAnswer {
        self.execute(command)
    }

    pub fn look(&mut self) -> CommandAnswer {
        self.take_pending()
    }
}

#[cfg(feature = "schedule")]
#[doc(hidden)]
impl crate::schedule::ScheduleSession {
    /// The violations that the run hash covers, oldest first. [`Self::all_violations`] has the others too.
    pub fn violations(&self) -> &[invariants::Violation] {
        self.invariants()
            .map_or(&[], invariants::Invariants::violations)
    }

    pub fn obey(&mut self, command: &serde_json::Value) -> serde_json::Value {
        self.execute(command)
    }
}
