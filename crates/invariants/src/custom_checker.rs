//! Runs an invariant that a user of the library has written.

use crate::coverage::Coverage;
use crate::invariant::{Check, CustomInvariant};
use crate::logs::Logs;
use crate::observation::{Observation, Observed};

#[derive(Clone, Debug)]
pub(crate) struct CustomChecker {
    /// The initial state of the invariant, which is restored when all disks are replaced.
    pub(crate) initial: Box<dyn CustomInvariant>,
    pub(crate) current: Box<dyn CustomInvariant>,
    /// Marked by any observation, because a custom invariant does not declare which observations it uses.
    pub(crate) coverage: Coverage,
}

impl CustomChecker {
    pub(crate) fn check(&self) -> Check {
        Check {
            id: self.current.id(),
            statement: self.current.sentence(),
            details: "",
            source: self.current.source(),
            input: "any observation",
        }
    }

    /// Forwards an observation. A request for several topics or configs is reduced to its first one, as custom invariants expect.
    pub(crate) fn observe(
        &mut self,
        logs: &Logs,
        observation: &Observation<'_>,
    ) -> Result<(), String> {
        self.coverage.mark();
        if let Observed::Requested {
            number,
            request,
            server,
        } = observation.what
            && let Some(request) = &request.to_single_item()
        {
            let what = Observed::Requested {
                number,
                request,
                server,
            };
            return self.current.observe(
                logs,
                &Observation {
                    what,
                    ..*observation
                },
            );
        }
        self.current.observe(logs, observation)
    }
}
