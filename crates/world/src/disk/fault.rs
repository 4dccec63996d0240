use std::fmt;

use disk::Operation;

/// The files that a fault affects: a file name, in which `*` matches any characters.
///
/// A name also matches the temporary file. Kafka writes `quorum-state` as `quorum-state.tmp` and renames it, so "the
/// third sync of quorum-state" means a sync of the temporary file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamePattern(String);

impl NamePattern {
    /// A pattern in the form that scenarios use.
    pub fn new(text: &str) -> Self {
        NamePattern(text.to_owned())
    }

    /// A pattern for every file.
    pub fn any() -> Self {
        NamePattern::new("*")
    }

    /// Whether the pattern matches the file or directory at `path`.
    pub fn matches(&self, path: &str) -> bool {
        let name = path.rsplit('/').next().unwrap_or(path);
        glob(self.0.as_bytes(), name.as_bytes())
            || name
                .strip_suffix(".tmp")
                .is_some_and(|whole| glob(self.0.as_bytes(), whole.as_bytes()))
    }
}

impl fmt::Display for NamePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The number of steps is at most the product of both lengths, because only the last `*` is ever extended.
fn glob(pattern: &[u8], name: &[u8]) -> bool {
    let (mut at, mut in_name) = (0, 0);
    let mut star = None;
    while in_name < name.len() {
        if pattern.get(at) == Some(&b'*') {
            star = Some((at + 1, in_name));
            at += 1;
        } else if pattern.get(at) == Some(&name[in_name]) {
            at += 1;
            in_name += 1;
        } else if let Some((behind, taken)) = star {
            star = Some((behind, taken + 1));
            (at, in_name) = (behind, taken + 1);
        } else {
            return false;
        }
    }
    pattern[at..].iter().all(|byte| *byte == b'*')
}

/// The effect of a fault. It replaces the operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FaultEffect {
    /// The process dies just before the operation.
    Crash,
    /// The machine loses power just before the operation: see [`crate::SimDisk::power_loss`] and
    /// [`crate::SimDisk::torn_power_loss`], which takes the number.
    PowerLoss(Option<u64>),
    /// The file system returns an error with this message.
    Fail(String),
    /// A sync succeeds, and does nothing.
    IgnoreSync,
    /// A read returns one wrong bit: the one with this number, or, if there are fewer, with the rest of a division.
    FlipBit(u64),
}

impl FaultEffect {
    /// The kind of effect in a few words.
    pub(super) fn name(&self) -> &'static str {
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
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskFault {
    /// The operation; `None` for every operation that changes the disk.
    pub operation: Option<Operation>,
    pub name: NamePattern,
    /// Number of matching operations that still succeed before the fault; 0 means that the next one fails.
    pub after: u64,
    pub effect: FaultEffect,
}

impl DiskFault {
    /// Whether this fault counts `operation` on `path`.
    pub(super) fn concerns(&self, operation: Operation, path: &str) -> bool {
        let kind = match self.operation {
            Some(wanted) => wanted == operation,
            None => operation.changes_disk(),
        };
        kind && self.name.matches(path)
    }
}

#[cfg(test)]
mod tests {
    use super::NamePattern;

    #[test]
    fn a_name_stands_for_its_temporary_and_a_star_for_anything() {
        let state = NamePattern::new("quorum-state");
        assert!(state.matches("/d/quorum-state") && state.matches("/d/quorum-state.tmp"));
        assert!(!state.matches("/quorum-state/x") && !state.matches("/d/quorum-state2"));
        let log = NamePattern::new("*.log");
        assert!(log.matches("/d/00000000000000000000.log") && !log.matches("/d/x.logs"));
        assert!(NamePattern::any().matches("/d/anything"));
    }
}
