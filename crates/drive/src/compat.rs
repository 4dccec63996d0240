//! The names of earlier releases. They keep working, and nothing else in this crate uses them.

pub use crate::{
    ClientRequest as Ask, CommandResponse as CommandAnswer, CommandResult as AnswerDetail,
    MessageSummary as Brief, ReplicaState as ReplicaStanding, RestartDirectory as Remainder,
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
    pub fn obey(&mut self, command: &serde_json::Value) -> serde_json::Value {
        self.execute(command)
    }
}
