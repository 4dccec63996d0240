//! The traits that built-in and custom invariants implement.

use std::fmt;

use records::NodeId;

use super::breach::Breach;
use super::coverage::Coverage;
use super::inspection::Inspection;
use super::logs::Logs;
use super::observation::{Observation, Observed};

/// A rule that must hold in every run. It receives the observations in order.
pub trait Invariant {
    /// Id of the invariant, such as `LOG-1`.
    fn id(&self) -> &'static str;
    /// The rule, stated in one sentence.
    fn sentence(&self) -> &'static str;
    /// Where the rule is specified, such as a KIP or a Kafka source file.
    fn source(&self) -> &'static str;
    /// Handles an observation. `logs` already includes it. Returns the description of a violation, if there is one.
    fn observe(&mut self, logs: &Logs, observation: &Observation<'_>) -> Result<(), String>;
}

/// The context in which a [`Checker`] handles one event.
#[derive(Debug)]
pub struct Context<'a> {
    /// The logs of all replicas, after the event.
    pub(crate) logs: &'a Logs,
    pub(crate) node: NodeId,
    pub(crate) coverage: &'a mut Coverage,
}

impl<'a> Context<'a> {
    pub(crate) fn new(logs: &'a Logs, node: NodeId, coverage: &'a mut Coverage) -> Self {
        Context {
            logs,
            node,
            coverage,
        }
    }
}

/// A built-in invariant. It describes a violation as a typed [`Breach`], which [`Invariant::observe`] converts to text.
pub trait Checker {
    const ID: &str;
    const STATEMENT: &str;
    const SOURCE: &str;
    /// The input that this check needs from a run, as a noun phrase such as "a new snapshot".
    const EXERCISED_BY: &str;

    /// Handles an observed event, and returns the violation that it reveals, if any.
    fn check(&mut self, _cx: &mut Context<'_>, _event: &Observed<'_>) -> Result<(), Breach> {
        Ok(())
    }

    /// Like [`Self::check`], for an inspection, which a custom [`Invariant`] does not receive.
    fn inspect(&mut self, _cx: &mut Context<'_>, _event: &Inspection<'_>) -> Result<(), Breach> {
        Ok(())
    }
}

impl<T: Checker> Invariant for T {
    fn id(&self) -> &'static str {
        T::ID
    }

    fn sentence(&self) -> &'static str {
        T::STATEMENT
    }

    fn source(&self) -> &'static str {
        T::SOURCE
    }

    fn observe(&mut self, logs: &Logs, observation: &Observation<'_>) -> Result<(), String> {
        let coverage = &mut Coverage::default();
        self.check(
            &mut Context::new(logs, observation.node, coverage),
            &observation.what,
        )
        .map_err(|breach| breach.to_string())
    }
}

/// A custom invariant. Every [`Invariant`] that can be cloned implements this trait.
pub trait CustomInvariant: Invariant + fmt::Debug + Send + Sync {
    /// Clones the invariant with its state. Cloning a run clones its invariants.
    fn clone_box(&self) -> Box<dyn CustomInvariant> {
        self.copied()
    }

    /// An alias of [`Self::clone_box`]. For backward compatibility, this is the required method.
    #[doc(hidden)]
    fn copied(&self) -> Box<dyn CustomInvariant>;
}

impl<T: Invariant + fmt::Debug + Clone + Send + Sync + 'static> CustomInvariant for T {
    fn copied(&self) -> Box<dyn CustomInvariant> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn CustomInvariant> {
    fn clone(&self) -> Self {
        (**self).clone_box()
    }
}
