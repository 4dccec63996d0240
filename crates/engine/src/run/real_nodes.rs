//! The restrictions on real nodes, which run Kafka's jars instead of the model (kraftsim's own implementation of a node).
//! A *driver* runs the jars of one release; [`Runner`] wraps it.

use config::ProcessRole;
use disk::Operation;
use node::external::{DriverError, ExternalNode, Runner};
use records::NodeId;
use releases::Release;
use scenario::action::{Action, ClientAction, DiskAction, DiskPoint, ProcessAction};
use scenario::condition::{Clause, Fact};
use scenario::{Condition, Problem, Span};
use world::{DiskState, DownReason, Machine};

use super::Run;

const CHANGED_RULES: &str = "a known bug or a rule that is switched on or off";

fn is_real(machine: &Machine) -> bool {
    ExternalNode::is_needed(machine.config(), machine.rules())
}

fn is_read(point: &DiskPoint) -> bool {
    matches!(point.what, Some((Operation::Read | Operation::List, _)))
}

impl Run {
    pub fn has_real_node(&self) -> bool {
        self.observer
            .invariants()
            .has_skipped(invariants::Skip::RealNode)
    }

    pub(crate) fn has_used_jars(&self) -> bool {
        !self.used_jars.is_empty()
    }

    /// Rejects an unmet condition that searches a real node's exit for a message that only the model prints.
    pub(crate) fn reject_model_only_exit_text(
        &self,
        condition: &Condition,
        span: &Span,
    ) -> Result<(), Problem> {
        let is_real_exit = |machine: &Machine| {
            is_real(machine) && machine.down_reason().is_some_and(DownReason::is_error_exit)
        };
        let quotes_model_text = |clause: &Clause| match &clause.fact {
            // A single word may be the name of an exception class, which real nodes report too.
            Fact::Exited(nodes, Some(text)) => {
                text.contains(' ') && self.select_machines(nodes).any(is_real_exit)
            }
            _ => false,
        };
        if self.has_used_jars()
            && condition.clauses.iter().any(quotes_model_text)
            && !self.holds(condition)
        {
            let problem = model_only_error("the description of an exit", span);
            return Err(problem.with_suggestion(
                "name the class of the exception instead, or run it without jars",
            ));
        }
        Ok(())
    }

    /// Whether a real node is in an endless loop, and an invariant is violated. After an injected disk fault, the loop alone violates none.
    pub(super) fn has_looping_real_node(&self) -> bool {
        let mut looping_machines = self
            .machines()
            .filter(|machine| machine.exit_reason() == Some(node::ExitReason::EndlessLoop));
        looping_machines.any(is_real) && !self.observer.invariants().violations().is_empty()
    }

    /// The release of a node's last process; `None` before its first start.
    pub(super) fn previous_release(&self, id: NodeId) -> Option<Release> {
        let started = self.machine(id).filter(|machine| machine.starts() > 0);
        started.map(|machine| machine.rules().release)
    }

    pub(super) fn release_at_start(&self, id: NodeId, explicit: Option<Release>) -> Release {
        self.spec
            .process_release(explicit.or(self.previous_release(id)))
    }

    /// Describes the part of `action` that a real node cannot perform; `None` if there is no such part, or no real node is involved.
    #[doc(hidden)]
    pub fn needs_model(&self, action: &Action) -> Option<&'static str> {
        let any_real = |nodes| self.select_machines(nodes).any(is_real);
        match action {
            Action::Process(ProcessAction::Flip { nodes, .. }) if any_real(nodes) => {
                Some("a flipped bit in a read")
            }
            Action::Process(
                ProcessAction::FailAt(nodes, point)
                | ProcessAction::CrashAt(nodes, point)
                | ProcessAction::Ignore(nodes, point),
            ) if is_read(point) && any_real(nodes) => Some("a fault at a read"),
            Action::Client(ClientAction::InjectException)
                if is_real(self.machine(self.leader()?)?) =>
            {
                Some("an injected error of the controller")
            }
            Action::Disk(DiskAction::Format(format))
                if self.spec.changes_rules()
                    && self.spec.tool_release(format.release).runs_on_jars() =>
            {
                Some(CHANGED_RULES)
            }
            Action::Process(ProcessAction::Start(nodes, explicit_release)) => {
                let mut ids = self.select_all(nodes).into_iter();
                ids.find_map(|id| {
                    self.model_only_start_feature(id, self.release_at_start(id, *explicit_release))
                })
            }
            _ => None,
        }
    }

    fn model_only_start_feature(&self, id: NodeId, release: Release) -> Option<&'static str> {
        let (spec, machine) = (self.spec(), self.machine(id)?);
        let is_read_fault = |fault: &world::DiskFault| {
            fault
                .operation
                .is_some_and(|operation| !operation.changes_disk())
        };
        if !release.runs_on_jars() || !machine.has_role(ProcessRole::Controller) {
            None
        } else if spec.changes_rules() {
            Some(CHANGED_RULES)
        } else if spec.small_appends.is_some() {
            Some("`small-appends`")
        } else if spec.brokers.contains(&id) {
            Some("a combined node")
        } else if machine.disk().disk_state() == DiskState::Full
            && !(release.rules().safeguards.recovery_error_keeps_log).is_present()
        {
            // The simulated disk fails a write before the one that causes KAFKA-21629, so the jars would always keep their log.
            Some("a start on a full disk")
        } else {
            let mut faults = machine.disk().armed_faults().iter();
            faults.any(is_read_fault).then_some("a fault at a read")
        }
    }

    /// Makes later actions that name this release run on `release`'s jars. Fails if the name is already bound to other jars.
    #[doc(hidden)]
    pub fn bind(&mut self, release: Release) -> Result<(), Problem> {
        let release_name = Release::parse_jars_name(release.name()).unwrap_or(release.base());
        let bound_release = self.spec.tool_release(Some(release_name));
        if bound_release.runner().is_none() {
            self.spec.bind(release);
        } else if release.runs_on_jars() && bound_release != release {
            let problem = Problem::new(0..0, format!("{release} stands for other jars already"));
            return Err(problem.with_suggestion("give each build a name of its own"));
        }
        Ok(())
    }

    /// The error that prevented running Kafka's jars, if any. After such an error, the run neither advances nor passes.
    #[doc(hidden)]
    pub fn driver_failure(&self) -> Option<DriverError> {
        let mut used = self.used_jars.iter();
        used.find_map(|release| Runner::for_release(*release)?.failure())
    }

    /// Records a [driver failure](Self::driver_failure) if this rerun has a different hash than `original`: the jars are nondeterministic.
    #[doc(hidden)]
    pub fn require_same_as(&self, original: &Run) {
        if self.hash() != original.hash() && !self.is_stopped() {
            let why = "the same seed has given two different runs";
            let releases = self.used_jars.iter().copied();
            for driver in releases.filter_map(Runner::for_release) {
                driver.fail(DriverError(why.to_owned()));
            }
        }
    }

    /// [`Self::driver_failure`] as the error of a command.
    #[doc(hidden)]
    pub fn check_drivers(&self) -> Result<(), Problem> {
        self.driver_failure().map_or(Ok(()), |error| {
            let message = format!("the jars cannot be driven, so there is no verdict: {error}");
            Err(Problem::new(0..0, message))
        })
    }

    /// Rejects an action that needs missing jars or a model-only feature. Adds the action's jars to `used_jars`.
    pub(super) fn check_real_nodes(&mut self, action: &Action, span: &Span) -> Result<(), Problem> {
        let mut releases = match action {
            Action::Disk(DiskAction::Format(format)) => {
                vec![self.spec.tool_release(format.release)]
            }
            Action::Process(ProcessAction::Start(nodes, explicit_release)) => {
                let ids = self.select_all(nodes).into_iter();
                ids.map(|id| self.release_at_start(id, *explicit_release))
                    .collect()
            }
            _ => Vec::new(),
        };
        releases.retain(|release| release.runs_on_jars());
        for release in releases {
            if Runner::for_release(release).is_none() {
                return Err(missing_jars_error(release, span));
            }
            if !self.used_jars.contains(&release) {
                self.used_jars.push(release);
            }
        }
        self.needs_model(action)
            .map_or(Ok(()), |feature| Err(model_only_error(feature, span)))
    }
}

fn missing_jars_error(release: Release, span: &Span) -> Problem {
    let message = format!("{release} stands for Kafka's own classes, and no jars are given");
    Problem::new(span.clone(), message).with_suggestion(format!(
        "give `--jars {release}=DIR` to run, sweep or shrink"
    ))
}

pub(crate) fn model_only_error(feature: &str, span: &Span) -> Problem {
    let message = format!("this scenario cannot run on real nodes: {feature} needs the model");
    Problem::new(span.clone(), message).with_suggestion("run it without jars")
}
