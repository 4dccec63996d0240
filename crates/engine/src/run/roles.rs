//! The names that `let` gives to nodes, and the roles that move to another node while a fault on the first one lasts.

use records::NodeId;
use scenario::action::{
    Action, ClockChange, Declaration, MachineAction, MessageRange, NetworkAction, NodeName,
    NodeSelector, ProcessAction,
};
use scenario::{Command, Problem, Span, Spanned};
use world::{Direction, DiskState, Machine};

use super::Run;
use super::role_state::RoleFault;

/// A role in a command that no longer selects a node on which it has put a fault that lasts.
#[derive(Clone, Debug)]
pub struct MovedRole {
    /// What has happened, and how to name the first node.
    pub problem: Problem,
    /// A fault on the leader is meant to replace it. But one follower is like the other, so a line cannot mean "the next one".
    is_ambiguous: bool,
}

impl MovedRole {
    /// The remark about a line whose meaning is clear.
    ///
    /// # Errors
    ///
    /// If the line can mean either node.
    pub fn into_note(self) -> Result<Problem, Problem> {
        if self.is_ambiguous {
            Err(self.problem)
        } else {
            Ok(self.problem)
        }
    }
}

fn can_move(selector: NodeSelector) -> bool {
    use NodeSelector::{Active, Follower, Followers, Leader, OldLeader};
    matches!(selector, Active | Follower | Followers | Leader | OldLeader)
}

impl Run {
    pub(super) fn give_name(&mut self, name: NodeName, node: NodeSelector) {
        if let [id] = self.select(node)[..] {
            self.roles.names.insert(name, id);
        } else {
            self.roles.names.remove(&name);
            self.effects.no_effect(format!("no node is `{node}` now"));
        }
    }

    /// The node of an id or a name.
    pub(super) fn fixed_node(&self, node: &Spanned<NodeSelector>) -> Result<NodeId, Problem> {
        let id = self.select(node.value).first().copied();
        id.ok_or_else(|| Problem::new(node.span.clone(), format!("no node is `{node}` now")))
    }

    /// The declaration with an id in place of a name.
    pub(crate) fn pin_declaration(
        &self,
        declaration: &Declaration,
    ) -> Result<Declaration, Problem> {
        let mut pinned = declaration.clone();
        if let Declaration::Set {
            node: Some(node), ..
        }
        | Declaration::Unset {
            node: Some(node), ..
        } = &mut pinned
        {
            node.value = NodeSelector::Number(self.fixed_node(node)?);
        }
        Ok(pinned)
    }

    /// Call it before a command that a user has written is executed. Returns its first role that has moved, and records its faults.
    pub fn resolve_roles(&mut self, command: &Command, span: &Span) -> Option<MovedRole> {
        let mut faults = std::mem::take(&mut self.roles.faults);
        faults.retain(|fault| self.lasts(fault));
        self.roles.faults = faults;
        let selectors = command.selectors();
        let Command::Action(action) = command else {
            return self.moved_role(&selectors, span, usize::MAX);
        };
        // `let` is how a line asks for the node that has the role now.
        if matches!(action, Action::Let(..)) {
            return None;
        }
        let mut moved = self.moved_role(&selectors, span, usize::MAX);
        for role in selectors.iter().map(|selector| selector.value) {
            let nodes = if can_move(role) {
                self.select(role)
            } else {
                continue;
            };
            // Otherwise `try start follower` would pass with the node still down.
            if let Some(moved) = moved
                .as_mut()
                .filter(|_| nodes.is_empty() && role == NodeSelector::Follower)
            {
                moved.is_ambiguous = true;
            }
            for node in nodes.into_iter().filter(|_| !action.ends_fault()) {
                let fault = RoleFault {
                    role,
                    node,
                    starts: self.machine(node).map_or(0, Machine::starts),
                    action: action.clone(),
                    position: span.start,
                };
                self.roles.faults.push(fault);
            }
        }
        moved
    }

    /// Whether some role may have moved. Unlike [`Self::moved_role`], it is cheap enough for every event.
    pub fn has_fault_on_follower(&self) -> bool {
        let mut faults = self.roles.faults.iter();
        faults.any(|fault| fault.role == NodeSelector::Follower)
    }

    /// The role among `selectors` that has moved, an ambiguous one first. Only the faults of lines above the position `before` count.
    pub fn moved_role(
        &self,
        selectors: &[Spanned<NodeSelector>],
        span: &Span,
        before: usize,
    ) -> Option<MovedRole> {
        let faults = self.roles.faults.iter().filter(|fault| {
            fault.position < before
                && selectors
                    .iter()
                    .any(|selector| selector.value == fault.role)
                && !self.selector_matches(fault.role, fault.node)
                && self.lasts(fault)
        });
        let moved = faults.map(|fault| self.describe_move(fault, span));
        moved.min_by_key(|moved| !moved.is_ambiguous)
    }

    fn describe_move(&self, fault: &RoleFault, span: &Span) -> MovedRole {
        let RoleFault {
            role, node, action, ..
        } = fault;
        let current = self.select(*role);
        let now = match current[..] {
            [] => "no node".to_owned(),
            _ => crate::describe::nodes(&current),
        };
        let message = format!("`{role}` is {now} here, while `{action}` still affects node {node}");
        let advice = if role.is_group() {
            format!("to mean node {node}, write its id, or give it a name with `let`")
        } else {
            format!(
                "to mean node {node}, as when you start it again, write `let victim = {role}` above that fault, and `victim` in both \
                 lines; to mean the other node, give it a name with `let` above this line"
            )
        };
        MovedRole {
            problem: Problem::new(span.clone(), message).with_suggestion(advice),
            is_ambiguous: *role == NodeSelector::Follower && !current.is_empty(),
        }
    }

    fn lasts(&self, fault: &RoleFault) -> bool {
        let Some(machine) = self.machine(fault.node) else {
            return false;
        };
        let (network, now) = (self.world.network(), self.now());
        match &fault.action {
            Action::Process(ProcessAction::Pause(..)) => machine.is_paused(),
            Action::Process(ProcessAction::PauseThread(..)) => machine.threads_paused_until() > now,
            Action::Process(ProcessAction::Stop(..)) => machine.starts() == fault.starts,
            Action::Process(_) => {
                machine.starts() == fault.starts
                    && (machine.process().is_none() || !machine.disk().armed_faults().is_empty())
            }
            Action::Machine(MachineAction::Disk(..)) => {
                machine.disk().disk_state() != DiskState::Healthy
            }
            Action::Machine(MachineAction::Clock(
                _,
                ClockChange::Gains(_) | ClockChange::Loses(_),
            )) => machine.wall_clock().with_drift(0, now) != machine.wall_clock(),
            Action::Network(NetworkAction::Resolve { .. }) => !network.is_healthy(),
            Action::Network(NetworkAction::Single { which, .. }) => {
                *which == MessageRange::All && !network.is_healthy()
            }
            Action::Network(NetworkAction::Break(..)) => false,
            Action::Network(_) => self.machines().any(|other| {
                let link = Direction {
                    from: fault.node,
                    to: other.id(),
                };
                network.is_impaired(link) || network.is_impaired(link.reversed())
            }),
            _ => false,
        }
    }
}
