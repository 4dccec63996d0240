/// The threads of a process whose order of execution matters. Each handles one event at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum Thread {
    /// The thread of the raft client: elections, replication, the log.
    Raft,
    /// The event queue of the metadata loader.
    Loader,
    /// The event queue of the quorum controller.
    Controller,
    /// The registration manager of a controller and the lifecycle manager of a broker, with their channels to the active controller.
    Registration,
    /// The event queue of the snapshot generator.
    Snapshots,
}

impl Thread {
    pub const ALL: [Thread; 5] = [
        Thread::Raft,
        Thread::Loader,
        Thread::Controller,
        Thread::Registration,
        Thread::Snapshots,
    ];

    pub fn name(self) -> &'static str {
        self.into()
    }
}
