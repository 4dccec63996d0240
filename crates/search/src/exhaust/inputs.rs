//! [`Inputs`]: what all paths of a search share, and [`Causes`]: the known bugs behind their violations.

use engine::judge::{AcceptedBugs, JudgedViolation, Judgement, Policy, Status};
use engine::playback::{Options, Sim};
use invariants::Violation;
use scenario::{Command, ExpectedOutcome, Scenario, ScenarioLine, Statement};

use super::start::StartError;
use crate::InputFiles;
use crate::inputs::ScenarioInputs;
use crate::shrink::file_loader;

#[derive(Clone, Debug)]
pub(super) struct Inputs {
    pub(super) scenario: Scenario,
    pub(super) options: Options,
    pub(super) files: InputFiles,
    /// The policy of the run without faults.
    pub(super) policy: Policy,
}

impl Inputs {
    /// The cluster of the scenario, before its first line.
    pub(super) fn sim(&self) -> Result<Sim, StartError> {
        let sim = Sim::new(&self.scenario, &self.options, &mut file_loader(&self.files));
        Ok(sim
            .map_err(StartError::Scenario)?
            .under(self.policy.clone()))
    }

    /// Whether the user has accepted a known bug. Only a rerun of a whole path can then tell whether its violation is a failure.
    pub(super) fn accepts_bugs(&self) -> bool {
        match &self.policy.accepted {
            AcceptedBugs::Exactly(names) => !names.is_empty(),
            accepted => *accepted == AcceptedBugs::All,
        }
    }

    /// A line that the search adds to the scenario. Its command need not have an effect.
    pub(super) fn added_line(command: Command) -> Statement {
        let mut statement = Statement::new(command);
        if statement.command.value.allows_try() {
            statement.demand.value = ExpectedOutcome::Any;
        }
        statement
    }

    /// The scenario, followed by these commands.
    pub(super) fn scenario_with(&self, commands: Vec<Command>) -> Scenario {
        let added = commands.into_iter().map(Self::added_line);
        let mut scenario = self.scenario.clone();
        scenario.lines.extend(added.map(ScenarioLine::Statement));
        scenario
    }
}

type Attributed = Vec<(Violation, Vec<&'static str>)>;

/// Attributes the violations of paths as `kraftsim run` does. That takes many reruns, so one path stands for the others of its task that
/// have the same violation on the same node.
#[derive(Clone, Debug, Default)]
pub(super) struct Causes {
    /// The violations of the path without faults. They stand only for violations at the same time.
    fault_free: Attributed,
    of_task: Attributed,
}

impl Causes {
    /// Makes the violations so far those of the path without faults.
    pub(super) fn into_fault_free(self) -> Self {
        Causes {
            fault_free: [self.fault_free, self.of_task].concat(),
            of_task: Vec::new(),
        }
    }

    fn known(&self, violation: &Violation) -> Option<&Vec<&'static str>> {
        let identity =
            |other: &Violation| (other.id, other.node, other.breach.clone(), other.matter());
        let mut similar = self.of_task.iter();
        let same = self.fault_free.iter().find(|(other, _)| other == violation);
        same.or_else(|| similar.find(|(other, _)| identity(other) == identity(violation)))
            .map(|(_, causes)| causes)
    }

    /// Finds the causes in the `judgement` of a path with this number of events. `scenario` repeats the path.
    pub(super) fn attribute(
        &mut self,
        inputs: &Inputs,
        (judgement, events): (&mut Judgement, u64),
        scenario: impl FnOnce() -> Scenario,
    ) {
        let is_known = |entry: &JudgedViolation| self.known(&entry.violation).is_some();
        if judgement.unattributed(Status::Failed).all(is_known) {
            let search = ScenarioInputs::new(&inputs.scenario, &inputs.options, &inputs.files);
            judgement.attribute(Status::Failed, &search.injected_bugs(), |violations| {
                let causes = violations.iter().filter_map(|found| self.known(found));
                causes.cloned().collect()
            });
            return;
        }
        ScenarioInputs::new(&scenario(), &inputs.options, &inputs.files)
            .attribute(judgement, events);
        let entries = judgement.violations_and_repeats();
        let known =
            entries.filter_map(|entry| Some((entry.violation.clone(), entry.causes.clone()?)));
        self.of_task.extend(known);
    }
}
