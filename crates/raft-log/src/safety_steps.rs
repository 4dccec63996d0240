use crate::file::Step;

/// The syncs and checks that keep a log consistent. Each can be omitted, to model an early Kafka release or to inject a bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SafetySteps {
    /// After a new segment was created, a flush syncs the directory, which makes the file name durable (KAFKA-3968).
    pub sync_new_names: Step,
    /// `leader-epoch-checkpoint` is synced before it replaces the old file (KAFKA-16541).
    pub sync_epochs: Step,
    /// A snapshot is synced before it gets its final name (KAFKA-15312).
    pub sync_snapshots: Step,
    /// The checksums of a snapshot are verified when it is read (KAFKA-14104).
    pub verify_snapshots: Step,
    /// Time-based topic retention does not delete segments (KAFKA-14238).
    pub keep_old_segments: Step,
    /// A log that starts after its latest snapshot fails to open (KAFKA-14240).
    pub require_first_snapshot: Step,
    /// The directory is synced after a snapshot is renamed to its final name.
    pub sync_snapshot_names: Step,
    /// Recovery truncates the invalid tail of a segment.
    pub cut_torn_ends: Step,
    /// An I/O error during recovery ends the start, instead of counting as corruption of the segment (KAFKA-21629).
    pub fail_on_io_errors: Step,
    /// Cleaning advances the log start offset only as far as a snapshot.
    pub start_at_snapshot: Step,
    /// The snapshot at the start of the log is kept.
    pub keep_first_snapshot: Step,
    /// The segment that contains the start of the log is kept.
    pub keep_first_segment: Step,
    /// The start of a new epoch is added to the leader epoch cache.
    pub note_epochs: Step,
    /// At startup, the epochs are read from the log if `leader-epoch-checkpoint` begins later than the log.
    pub complete_epochs: Step,
    /// The leader detects that a follower's log diverges, and tells it where.
    pub find_divergence: Step,
}

impl SafetySteps {
    /// No step is omitted.
    pub const ALL: SafetySteps = SafetySteps {
        sync_new_names: Step::Done,
        sync_epochs: Step::Done,
        sync_snapshots: Step::Done,
        verify_snapshots: Step::Done,
        keep_old_segments: Step::Done,
        require_first_snapshot: Step::Done,
        sync_snapshot_names: Step::Done,
        cut_torn_ends: Step::Done,
        fail_on_io_errors: Step::Done,
        start_at_snapshot: Step::Done,
        keep_first_snapshot: Step::Done,
        keep_first_segment: Step::Done,
        note_epochs: Step::Done,
        complete_epochs: Step::Done,
        find_divergence: Step::Done,
    };
}
