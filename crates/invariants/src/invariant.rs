//! The traits that built-in and custom invariants implement.

use std::fmt;

use records::NodeId;

use super::breach::Breach;
use super::coverage::Coverage;
use super::fact::Fact;
use super::inspection::Inspection;
use super::logs::Logs;
use super::metadata_facts::{Change, Exchange, Operations};
use super::observation::{Observation, Observed};
use super::skip::Skip;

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
pub(crate) struct Context<'a> {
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

    /// Records that the check lets something pass that violates its statement, or that it cannot judge.
    pub(crate) fn excuse(&mut self, skip: Skip) {
        self.coverage.excuse(skip);
    }

    /// Calls [`Self::excuse`] if the exemption `applies`, and returns that.
    #[inline]
    pub(crate) fn excuse_if(&mut self, applies: bool, skip: Skip) -> bool {
        self.coverage.excuse_if(applies, skip)
    }
}

/// What an invariant compares a run with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CheckKind {
    /// A guarantee of Kafka's documentation or of a KIP. It is the same for every release.
    Promise,
    /// The behaviour of the node's release, including its bugs.
    Conformance,
}

impl CheckKind {
    /// The name in the manual and in JSON.
    pub fn name(self) -> &'static str {
        match self {
            CheckKind::Promise => "promise",
            CheckKind::Conformance => "conformance",
        }
    }
}

/// The entry of a built-in invariant in the catalogue.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Check {
    pub(crate) id: &'static str,
    pub(crate) statement: &'static str,
    /// When the check runs and what it allows, where the statement does not say that.
    pub(crate) details: &'static str,
    /// The KIP or the document that states it.
    pub(crate) source: &'static str,
    /// What the check needs from a run, as a noun phrase such as "a new snapshot".
    pub(crate) input: &'static str,
}

impl Check {
    pub(crate) const fn definition(self) -> (&'static str, &'static str, &'static str) {
        (self.id, self.statement, self.source)
    }
}

/// A built-in invariant that states a guarantee. It receives only [`Fact`]s, which do not lead to a release's rules.
pub(crate) trait Promise {
    const CHECK: Check;

    /// Handles a fact, and returns the violation that it reveals, if any. A promise that needs only the facts about metadata implements
    /// the following methods instead of this one.
    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::Change(change) => self.on_change(cx, change),
            Fact::Operations(operations) => self.on_operations(cx, operations),
            Fact::Exchange(exchange) => self.on_exchange(cx, exchange),
            _ => Ok(()),
        }
    }

    fn on_change(&mut self, _cx: &mut Context<'_>, _change: &Change<'_>) -> Result<(), Breach> {
        Ok(())
    }

    fn on_operations(
        &mut self,
        _cx: &mut Context<'_>,
        _operations: &Operations<'_>,
    ) -> Result<(), Breach> {
        Ok(())
    }

    fn on_exchange(
        &mut self,
        _cx: &mut Context<'_>,
        _exchange: &Exchange<'_>,
    ) -> Result<(), Breach> {
        Ok(())
    }
}

impl<P: Promise> Checker for P {
    const KIND: CheckKind = CheckKind::Promise;
    const CHECK: Check = <P as Promise>::CHECK;

    #[inline]
    fn check_fact(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        Promise::check(self, cx, fact)
    }
}

/// A built-in invariant. A conformance check implements this trait, and a promise implements [`Promise`] instead.
///
/// Unlike a custom [`Invariant`], it describes a violation as a typed [`Breach`].
pub(crate) trait Checker {
    const KIND: CheckKind = CheckKind::Conformance;
    const CHECK: Check;

    /// Handles an observed event, and returns the violation that it reveals, if any.
    fn check(&mut self, _cx: &mut Context<'_>, _event: &Observed<'_>) -> Result<(), Breach> {
        Ok(())
    }

    /// Like [`Self::check`], for an inspection, which a custom [`Invariant`] does not receive.
    fn inspect(&mut self, _cx: &mut Context<'_>, _event: &Inspection<'_>) -> Result<(), Breach> {
        Ok(())
    }

    /// Like [`Self::check`], for the fact in an observed event or in an inspection.
    fn check_fact(&mut self, _cx: &mut Context<'_>, _fact: &Fact<'_>) -> Result<(), Breach> {
        Ok(())
    }
}

/// A custom invariant. Every [`Invariant`] that can be cloned implements this trait.
pub trait CustomInvariant: Invariant + fmt::Debug + Send + Sync {
    /// Clones the invariant with its state. Cloning a run clones its invariants.
    fn clone_box(&self) -> Box<dyn CustomInvariant>;
}

impl<T: Invariant + fmt::Debug + Clone + Send + Sync + 'static> CustomInvariant for T {
    fn clone_box(&self) -> Box<dyn CustomInvariant> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn CustomInvariant> {
    fn clone(&self) -> Self {
        (**self).clone_box()
    }
}
