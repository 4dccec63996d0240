//! [`Jars`]: links a release to the code that runs real Kafka jars in place of the simulator's model.

use std::any::Any;
use std::fmt;
use std::panic::RefUnwindSafe;

use records::build::Build;

/// The code that executes the jars. It is type-erased, because its trait is defined in a downstream crate.
pub(super) type Runner = dyn Any + Send + Sync + RefUnwindSafe;

/// The jars of a release. Parsing a release name never sets a runner, so that a scenario file cannot choose code to execute.
#[derive(Clone, Copy, Default)]
pub(super) struct Jars {
    pub(super) runner: Option<&'static Runner>,
    /// The feature levels and record schemas of a custom Kafka build; `None` if they are those of the published minor version.
    pub(super) build: Option<&'static Build>,
}

impl Jars {
    fn pointers(self) -> [Option<usize>; 2] {
        [
            self.runner.map(|runner| std::ptr::from_ref(runner).addr()),
            self.build.map(|build| std::ptr::from_ref(build).addr()),
        ]
    }
}

impl PartialEq for Jars {
    fn eq(&self, other: &Self) -> bool {
        self.pointers() == other.pointers()
    }
}

impl Eq for Jars {}

impl Ord for Jars {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.pointers().cmp(&other.pointers())
    }
}

impl PartialOrd for Jars {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl std::hash::Hash for Jars {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        self.runner.is_some().hash(state);
    }
}

impl fmt::Debug for Jars {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.runner.is_some() {
            "bound"
        } else {
            "unbound"
        })
    }
}
