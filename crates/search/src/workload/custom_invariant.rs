use invariants::logs::Logs;
use invariants::{CustomInvariant, Invariant, Observation};

/// Wraps a type-erased copy of one of the caller's invariants.
#[derive(Clone, Debug)]
pub(crate) struct BoxedInvariant(pub(crate) Box<dyn CustomInvariant>);

impl Invariant for BoxedInvariant {
    fn id(&self) -> &'static str {
        self.0.id()
    }

    fn sentence(&self) -> &'static str {
        self.0.sentence()
    }

    fn source(&self) -> &'static str {
        self.0.source()
    }

    fn observe(&mut self, logs: &Logs, observation: &Observation<'_>) -> Result<(), String> {
        self.0.observe(logs, observation)
    }
}
