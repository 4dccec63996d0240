//! Performs `start`, `stop`, `crash`, `fail`, `ignore`, `flip`, `disarm`, `lose-unsynced`, `pause` and `resume`.

use determinism::Time;
use records::NodeId;
use releases::Release;

use crate::run::Run;
use scenario::action::{DiskPoint, Nodes, PowerLoss, ProcessAction};
use scenario::{Problem, Span};
use world::{DiskFault, FaultEffect, NamePattern};
use world::{Machine, STOP_LIMIT};

impl Run {
    pub(in crate::run) fn process(&mut self, action: &ProcessAction, span: &Span) {
        match action {
            ProcessAction::Start(nodes, release) => {
                for id in self.chosen(nodes, span) {
                    if self.is_up(id) {
                        self.warn(span, format!("node {id} runs already"));
                    } else {
                        self.start(id, *release);
                    }
                }
            }
            ProcessAction::Stop(nodes, limit) => {
                for id in self.running(nodes, span) {
                    self.world_mut()
                        .stop_within(id, limit.unwrap_or(STOP_LIMIT));
                    self.look(id);
                }
            }
            ProcessAction::Crash(nodes) => {
                for id in self.running(nodes, span) {
                    self.world_mut().crash(id);
                    self.look(id);
                }
            }
            ProcessAction::CrashAt(nodes, point) => {
                self.fail_all_at(nodes, point, &FaultEffect::Crash, span);
            }
            ProcessAction::FailAt(nodes, point) => {
                let effect = FaultEffect::Fail("input/output error".to_owned());
                self.fail_all_at(nodes, point, &effect, span);
            }
            ProcessAction::Ignore(nodes, point) => {
                self.fail_all_at(nodes, point, &FaultEffect::IgnoreSync, span);
            }
            ProcessAction::Flip { nodes, at, bit } => {
                self.fail_all_at(nodes, at, &FaultEffect::FlipBit(*bit), span);
            }
            ProcessAction::Disarm(nodes) => {
                for id in self.chosen(nodes, span) {
                    if let Some(disk) = self.world_mut().disk_mut(id) {
                        disk.disarm();
                    }
                }
            }
            ProcessAction::LoseUnsynced(nodes, PowerLoss { at, torn }) => {
                for id in self.chosen(nodes, span) {
                    if let Some(point) = at {
                        self.fail_at(id, point, FaultEffect::PowerLoss(*torn), span);
                    } else {
                        self.world_mut().power_loss(id, *torn);
                        self.look(id);
                    }
                }
            }
            ProcessAction::Pause(nodes, length) => {
                if *length == Some(Time::ZERO) {
                    self.warn(span, "a pause of 0s ends at once".to_owned());
                }
                for id in self.running(nodes, span) {
                    if self.is_paused(id) {
                        self.warn(span, format!("node {id} is paused already"));
                    }
                    self.world_mut().pause(id);
                    if let Some(length) = length {
                        self.world_mut().resume_after(id, *length);
                    }
                }
            }
            ProcessAction::Resume(nodes) => {
                for id in self.chosen(nodes, span) {
                    if self.is_paused(id) {
                        self.world_mut().resume(id);
                        self.look(id);
                    } else {
                        self.warn(span, format!("node {id} is not paused"));
                    }
                }
            }
        }
    }

    fn is_paused(&self, id: NodeId) -> bool {
        self.world().machine(id).is_some_and(Machine::is_paused)
    }

    /// The selected nodes. If no node has the given role, this adds a warning.
    pub(super) fn chosen(&mut self, nodes: &Nodes, span: &Span) -> Vec<NodeId> {
        for selector in &nodes.0 {
            if self.select(selector.value).is_empty() {
                self.warn(span, format!("no node is `{selector}` now"));
            }
        }
        self.select_all(nodes)
    }

    /// The selected nodes that are running.
    pub(crate) fn running(&mut self, nodes: &Nodes, span: &Span) -> Vec<NodeId> {
        let chosen = self.chosen(nodes, span);
        let (up, down): (Vec<_>, Vec<_>) = chosen.into_iter().partition(|id| self.is_up(*id));
        for id in down {
            self.warn(span, format!("node {id} is down"));
        }
        up
    }

    /// Starts a process with the given release, or else with the release that ran there before.
    fn start(&mut self, id: NodeId, release: Option<Release>) {
        let machine = self.world().machine(id);
        let before = machine.filter(|machine| machine.starts() > 0);
        let before = before.map(|machine| machine.rules().release);
        let release = self.setting().process_release(release.or(before));
        let rules = self.setting().rules(release);
        self.world_mut().set_rules(id, rules);
        // The disk may be a new one.
        let shared = self.shared.clone();
        if let Some(disk) = self.world_mut().disk_mut(id) {
            disk.add_shared_files(&shared);
        }
        self.world_mut().start(id);
        self.learn_ids(id);
        self.look(id);
    }

    fn fail_all_at(&mut self, nodes: &Nodes, point: &DiskPoint, effect: &FaultEffect, span: &Span) {
        for id in self.chosen(nodes, span) {
            self.fail_at(id, point, effect.clone(), span);
        }
    }

    fn fail_at(&mut self, id: NodeId, point: &DiskPoint, effect: FaultEffect, span: &Span) {
        let fault = DiskFault {
            operation: point.what.as_ref().map(|(operation, _)| *operation),
            name: match &point.what {
                Some((_, file)) => NamePattern::new(file),
                None => NamePattern::any(),
            },
            after: u64::from(point.nth.saturating_sub(1)),
            effect,
        };
        if let Some(disk) = self.world_mut().disk_mut(id) {
            disk.arm(fault.clone());
        }
        self.armed.push((id, fault, span.clone()));
    }

    /// Planned crashes at disk operations that never happened, with their positions.
    pub fn in_vain(&self) -> Vec<Problem> {
        let waiting = self.armed.iter().filter(|(id, fault, _)| {
            let disk = self.world().machine(*id).map(Machine::disk);
            disk.is_some_and(|disk| disk.is_armed(fault))
        });
        let problem = |(id, _, span): &(NodeId, DiskFault, Span)| {
            Problem::new(span.clone(), format!("node {id} never did this operation"))
        };
        waiting.map(problem).collect()
    }
}
