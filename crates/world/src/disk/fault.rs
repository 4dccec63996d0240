use disk::{NamePattern, Operation};

/// What happens when a disk fault fires.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum FaultEffect {
    /// The process dies just before the operation.
    Crash,
    /// The machine loses power just before the operation. `Some` holds the seed that selects the unsynced data that survives;
    /// `None` loses all unsynced data.
    PowerLoss(Option<u64>),
    /// The file system returns an error with this message.
    Fail(String),
    /// A sync succeeds, and does nothing.
    IgnoreSync,
    /// A read returns its data with one bit flipped. The value is the index of that bit, modulo the number of bits read.
    FlipBit(u64),
}

impl FaultEffect {
    #[doc(hidden)]
    pub fn name(&self) -> &'static str {
        match self {
            FaultEffect::Crash => "crash",
            FaultEffect::PowerLoss(_) => "power loss",
            FaultEffect::Fail(_) => "error",
            FaultEffect::IgnoreSync => "no effect",
            FaultEffect::FlipBit(_) => "wrong bit",
        }
    }
}

/// A fault at a disk operation, such as "crash at the third sync of quorum-state".
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct DiskFault {
    /// The operation; `None` for every operation that changes the disk.
    pub operation: Option<Operation>,
    pub name: NamePattern,
    /// Number of matching operations that still succeed before the fault; 0 means that the next one triggers it.
    pub after: u64,
    pub effect: FaultEffect,
}

impl DiskFault {
    pub(super) fn matches(&self, operation: Operation, path: &str) -> bool {
        let operation_matches = match self.operation {
            Some(target) => target == operation,
            None => operation.changes_disk(),
        };
        operation_matches && self.name.matches(path)
    }
}
