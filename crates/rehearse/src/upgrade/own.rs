use invariants::{Invariant, Observation, OwnInvariant, logs::Logs};

/// A copy of an invariant of the caller, whose type is not known.
#[derive(Clone, Debug)]
pub(super) struct Own(pub(super) Box<dyn OwnInvariant>);

impl Invariant for Own {
    fn id(&self) -> &'static str {
        self.0.id()
    }

    fn sentence(&self) -> &'static str {
        self.0.sentence()
    }

    fn source(&self) -> &'static str {
        self.0.source()
    }

    fn observe(&mut self, logs: &Logs, seen: &Observation<'_>) -> Result<(), String> {
        self.0.observe(logs, seen)
    }
}
