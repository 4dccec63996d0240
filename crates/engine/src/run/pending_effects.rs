//! Determines whether the delayed effect of a command, such as an armed disk fault, has occurred.

use records::NodeId;
use scenario::action::{Declaration, Nodes};
use scenario::{Action, Problem, Span};
use world::{DiskFault, DiskState, SimDisk};

use super::Run;
use super::effects::{Effect, Expectation, is_bit_flip};
use crate::observer::ResponseCode;

/// The errors that a request can get because a node has not yet registered, reported its levels, or been unfenced.
const EARLY_REQUEST_ERRORS: [&str; 3] = [
    "INVALID_UPDATE_VERSION",
    "INVALID_REPLICATION_FACTOR",
    "INVALID_REPLICA_ASSIGNMENT",
];

impl Run {
    /// Like [`Self::perform`], for a run that does not track effects. Returns why the action has changed nothing, if that shows at once.
    #[doc(hidden)]
    pub fn perform_with_effect(&mut self, action: &Action) -> Result<Option<Problem>, Problem> {
        self.effects.is_tracked = true;
        let result = self.perform(action, &(0..0));
        self.effects.is_tracked = false;
        let pending = &mut self.effects.pending;
        pending.retain(|pending| pending.expected.is_always_tracked());
        let mut effects = self.effects.take();
        effects.retain(|(effect, _)| *effect == Effect::None);
        result.map(|()| effects.into_iter().next().map(|(_, why)| why))
    }

    /// Whether the command selects this node individually. For a selector such as `all`, an effect on any of its nodes is enough.
    pub(super) fn selects_individually(&self, nodes: &Nodes, id: NodeId) -> bool {
        let mut single = nodes.0.iter().filter(|selector| !selector.value.is_group());
        single.any(|selector| self.selector_matches(selector.value, id))
    }

    /// Registers a pending effect on node `id`. An individually selected node starts a new group, as one effect satisfies a whole group.
    pub(super) fn expect_effect_on(&mut self, nodes: &Nodes, id: NodeId, expected: Expectation) {
        if self.selects_individually(nodes, id) {
            self.effects.group += 1;
        }
        self.effects.add_pending(expected);
    }

    /// For each pending disk fault of a node, in order: whether it is still armed. A disk keeps the order of its faults.
    fn armed_fault_flags(&self, id: NodeId) -> Vec<bool> {
        let mut armed = self
            .machine(id)
            .map_or(&[][..], |machine| machine.disk().armed_faults());
        let newest_first = self.effects.pending.iter().rev();
        let faults = newest_first.filter_map(|pending| match &pending.expected {
            Expectation::Fault(node, fault) if *node == id => Some(fault),
            _ => None,
        });
        let is_armed = |fault: &DiskFault| {
            let is_same_fault = |other: &DiskFault| {
                (other.operation, &other.name, &other.effect)
                    == (fault.operation, &fault.name, &fault.effect)
                    && other.after <= fault.after
            };
            let position = armed.iter().rposition(is_same_fault);
            position.inspect(|at| armed = &armed[..*at]).is_some()
        };
        let mut armed_flags: Vec<bool> = faults.map(is_armed).collect();
        armed_flags.reverse();
        armed_flags
    }

    /// Checks the pending disk faults of a node. Call it before they are removed from the disk.
    pub(super) fn check_pending_disk_faults(&mut self, id: NodeId) {
        let mut armed = self.armed_fault_flags(id).into_iter();
        if armed.len() == 0 {
            return;
        }
        let disk = self.world.disk_mut(id);
        let mut ineffective_flips = disk.map_or(0, SimDisk::take_ineffective_flips);
        self.effects.settle(|expected| match expected {
            Expectation::Fault(node, fault) if *node == id => {
                let has_fired = !armed.next()?;
                let is_ineffective = has_fired && is_bit_flip(fault) && ineffective_flips > 0;
                ineffective_flips -= u64::from(is_ineffective);
                Some(has_fired && !is_ineffective)
            }
            _ => None,
        });
    }

    /// Checks the pending effect of a disk state. Call it before the state changes.
    pub(super) fn check_pending_disk_state(&mut self, id: NodeId) {
        let current = self.degraded_operations(id);
        self.effects.settle(|expected| match expected {
            Expectation::DiskState(node, baseline) if *node == id => Some(current > *baseline),
            _ => None,
        });
    }

    fn degraded_operations(&self, id: NodeId) -> u64 {
        let machine = self.world.machine(id);
        machine.map_or(0, |machine| machine.disk().degraded_operations())
    }

    pub(super) fn expect_disk_state(&mut self, nodes: &Nodes, id: NodeId, state: DiskState) {
        let baseline = self.degraded_operations(id);
        if state != DiskState::Healthy {
            self.expect_effect_on(nodes, id, Expectation::DiskState(id, baseline));
        }
    }

    /// Checks the pending network effects. `all_faults_ended` is true after `heal` and at the end of the run.
    pub(super) fn check_pending_network_effects(&mut self, all_faults_ended: bool) {
        let network = self.world.network();
        self.effects.settle(|expected| {
            let (has_happened, is_in_force) = match expected {
                Expectation::Link(direction, impairment, baseline, _) => (
                    impairment.affected_message_count(network, *direction) > *baseline,
                    impairment.is_in_force(network, *direction),
                ),
                Expectation::Rule(index) => (network.rules_used()[*index], true),
                _ => return None,
            };
            (has_happened || all_faults_ended || !is_in_force).then_some(has_happened)
        });
    }

    /// Registers a declaration as pending until a process reads it. `changes_config` is whether it changed any property.
    pub(crate) fn track_declaration(
        &mut self,
        declaration: &Declaration,
        span: &Span,
        changes_config: bool,
    ) {
        self.effects.begin(span);
        self.effects.settings.record(declaration, span);
        match declaration {
            Declaration::Set { .. } | Declaration::Unset { .. } if !changes_config => {
                self.effects
                    .no_effect("it does not change the configuration");
            }
            Declaration::Set { node, key, .. } | Declaration::Unset { node, key } => {
                let selected = node.as_ref().map(|node| self.select(node.value));
                for id in selected.unwrap_or_else(|| self.spec.nodes()) {
                    self.effects
                        .supersede(Expectation::Property(id, key.value.clone()));
                }
            }
            Declaration::With(bug) | Declaration::Without(bug) => {
                self.effects.supersede(Expectation::Bug(bug.value.clone()));
            }
            Declaration::Release(_) => self.effects.supersede(Expectation::DefaultRelease),
            // The reader of older files adds a line that has no text.
            Declaration::StartTime(..) if !span.is_empty() => {
                self.effects.supersede(Expectation::StartTime);
            }
            _ => {}
        }
    }

    /// Checks newly read settings, and pauses and clock drifts, which have an effect only if time passes. Runs around each action.
    pub(super) fn check_pending_effects(&mut self) {
        let (world, now) = (&self.world, self.world.now());
        self.effects.settings.mark_effective(&self.spec, world);
        self.effects.settle(|expected| match *expected {
            Expectation::Pause(_, since) | Expectation::Drift(_, since) if now > since => {
                Some(true)
            }
            Expectation::Pause(id, _) => (!world.machine(id)?.has_pause(now)).then_some(false),
            _ => None,
        });
    }

    pub(crate) fn finish_pending_effects(&mut self) {
        for id in self.all_nodes() {
            self.check_pending_disk_faults(id);
            self.check_pending_disk_state(id);
        }
        self.check_pending_network_effects(true);
        self.check_pending_effects();
        self.effects.settle(|_| Some(false));
        let ignored = self.effects.settings.ignored();
        let failing = ignored.filter(|(declaration, _)| self.must_have_effect(declaration));
        for problem in failing.map(|(_, problem)| problem).collect::<Vec<_>>() {
            self.effects.begin(&problem.span);
            self.effects.no_effect(problem.message);
        }
    }

    /// Whether an ignored declaration fails the scenario. `with` and `without` are exempt if `--kafka` overrides the release.
    fn must_have_effect(&self, declaration: &Declaration) -> bool {
        let is_bug_override = matches!(declaration, Declaration::With(_) | Declaration::Without(_));
        !(is_bug_override && self.spec.forced_release.is_some())
    }

    /// The settings that made no difference, and that do not fail the scenario.
    pub(crate) fn tolerated_settings(&self) -> impl Iterator<Item = Problem> {
        let ignored = self.effects.settings.ignored();
        ignored.filter_map(|(declaration, problem)| {
            (!self.must_have_effect(declaration)).then_some(problem)
        })
    }

    /// The armed disk faults that have not fired yet, with their positions in the scenario.
    pub fn unfired_faults(&self) -> Vec<Problem> {
        let unfired_on = |id| {
            let faults = self.effects.pending.iter().filter(
                move |pending| matches!(pending.expected, Expectation::Fault(node, _) if node == id),
            );
            faults
                .zip(self.armed_fault_flags(id))
                .filter(|(_, is_armed)| *is_armed)
                .map(|(pending, _)| pending.no_effect_problem())
        };
        self.all_nodes().into_iter().flat_map(unfired_on).collect()
    }

    /// Identifies the last request, so that `expect response` can permit its refusal, if it was refused. `None` if there is no request.
    pub(crate) fn last_refusal(&self) -> Option<super::Refusal> {
        Some(super::Refusal::Request(self.requests.last?.number))
    }

    pub(super) fn record_response_code(&mut self, number: u32, code: ResponseCode) {
        if self.effects.record_response_code(number, code)
            && EARLY_REQUEST_ERRORS.contains(&code.name)
            && let Some(pending) = self.pending_report()
        {
            self.effects.suggest(format!(
                "it may have come too early ({pending}); write `run until stable` before it, or `refused` to expect the refusal"
            ));
        }
        self.requests.record_code(number, code);
    }
}
