//! Performs `start`, `stop`, `crash`, `fail`, `ignore`, `flip`, `disarm`, `lose-unsynced`, `pause` and `resume`.

use determinism::Time;
use node::{NodeView, Thread};
use records::NodeId;
use releases::Release;
use scenario::Span;
use scenario::action::{DiskPoint, Nodes, PausedThread, PowerLoss, ProcessAction};
use world::{DiskFault, DownReason, FaultEffect, Machine, NamePattern, STOP_TIMEOUT};

use crate::run::Run;
use crate::run::effects::{Effect, Expectation, Refusal};

impl Run {
    pub(in crate::run) fn perform_process(&mut self, action: &ProcessAction, span: &Span) {
        match action {
            ProcessAction::Start(nodes, release) => {
                let reason = "runs already";
                for id in self.select_except(nodes, span, Run::is_up, reason) {
                    self.start(id, *release);
                }
            }
            ProcessAction::Stop(nodes, limit) => {
                for id in self.select_running(nodes, span) {
                    if let Some(machine) = self.world.machine(id) {
                        self.effects.overlaps.on_stop(machine);
                    }
                    if self.is_paused(id) {
                        self.effects.record(Effect::None, || {
                            format!("node {id} is paused, and does not stop")
                        });
                    }
                    let default = STOP_TIMEOUT + self.world.remaining_start_time();
                    self.world.stop_within(id, limit.unwrap_or(default));
                    self.observe(id);
                }
            }
            ProcessAction::Crash(nodes) => {
                for id in self.select_running(nodes, span) {
                    self.world.crash(id);
                    self.observe(id);
                }
            }
            ProcessAction::CrashAt(nodes, point) => {
                self.arm_disk_fault(nodes, point, &FaultEffect::Crash, span);
            }
            ProcessAction::FailAt(nodes, point) => {
                let effect = FaultEffect::Fail("input/output error".to_owned());
                self.arm_disk_fault(nodes, point, &effect, span);
            }
            ProcessAction::Ignore(nodes, point) => {
                self.arm_disk_fault(nodes, point, &FaultEffect::IgnoreSync, span);
            }
            ProcessAction::Flip { nodes, at, bit } => {
                self.arm_disk_fault(nodes, at, &FaultEffect::FlipBit(*bit), span);
            }
            ProcessAction::Disarm(nodes) => self.disarm(nodes, span),
            ProcessAction::LoseUnsynced(
                nodes,
                PowerLoss {
                    at: Some(point),
                    torn,
                },
            ) => {
                self.arm_disk_fault(nodes, point, &FaultEffect::PowerLoss(*torn), span);
            }
            ProcessAction::LoseUnsynced(nodes, PowerLoss { at: None, torn }) => {
                let ids = self.select_or_warn(nodes, span);
                let before = self
                    .disks_for_comparison()
                    .filter(|_| !ids.iter().any(|id| self.is_up(*id)));
                for id in ids {
                    self.world.power_loss(id, *torn);
                    self.observe(id);
                }
                self.report_if_unchanged(before, "no file changes, because all data is synced");
            }
            ProcessAction::Pause(nodes, duration) => self.pause(nodes, *duration, span),
            ProcessAction::PauseThread(nodes, thread, length) => {
                self.pause_thread(nodes, *thread, *length, span);
            }
            ProcessAction::Resume(nodes) => self.resume(nodes, span),
        }
    }

    fn resume(&mut self, nodes: &Nodes, span: &Span) {
        let is_unpaused = |run: &Run, id| {
            !run.machine(id).is_some_and(|machine| {
                machine.is_paused() || machine.threads_paused_until() > run.now()
            })
        };
        let reason = "is not paused";
        for id in self.select_except(nodes, span, is_unpaused, reason) {
            self.world.resume(id);
            self.observe(id);
        }
    }

    fn pause_thread(&mut self, nodes: &Nodes, thread: PausedThread, length: Time, span: &Span) {
        if length == Time::ZERO {
            self.warn(span, "a pause of 0s ends at once".to_owned());
        }
        let thread = match thread {
            PausedThread::Controller => Thread::Controller,
            _ => Thread::Loader,
        };
        let lacks_thread = |run: &Run, id| {
            let node = run.machine(id).and_then(Machine::process);
            thread == Thread::Controller && !node.is_some_and(NodeView::has_controller)
        };
        let running = self.select_running(nodes, span);
        self.report_unaffected(nodes, &running, lacks_thread, "has no controller");
        for id in running {
            if !lacks_thread(self, id) {
                self.expect_effect_on(nodes, id, Expectation::Pause(id, self.now()));
                self.world.pause_thread(id, thread, length);
            }
        }
    }

    fn disarm(&mut self, nodes: &Nodes, span: &Span) {
        let is_disarmed = |run: &Run, id| {
            run.machine(id)
                .is_some_and(|machine| machine.disk().armed_faults().is_empty())
        };
        for id in self.select_except(nodes, span, is_disarmed, "has no armed fault") {
            self.check_pending_disk_faults(id);
            if let Some(disk) = self.world.disk_mut(id) {
                disk.disarm();
            }
        }
    }

    fn pause(&mut self, nodes: &Nodes, duration: Option<Time>, span: &Span) {
        if duration == Some(Time::ZERO) {
            self.warn(span, "a pause of 0s ends at once".to_owned());
        }
        let running = self.select_running(nodes, span);
        self.report_unaffected(nodes, &running, Run::is_paused, "is already paused");
        for id in running {
            if !self.is_paused(id) {
                self.expect_effect_on(nodes, id, Expectation::Pause(id, self.now()));
            }
            self.world.pause(id);
            if let Some(duration) = duration {
                self.world.resume_after(id, duration);
            }
        }
    }

    fn is_paused(&self, id: NodeId) -> bool {
        self.machine(id).is_some_and(Machine::is_paused)
    }

    pub(super) fn select_or_warn(&mut self, nodes: &Nodes, span: &Span) -> Vec<NodeId> {
        for selector in &nodes.0 {
            if self.select(selector.value).is_empty() {
                self.warn(span, format!("no node is `{selector}` now"));
            }
        }
        self.select_all(nodes)
    }

    pub(crate) fn select_running(&mut self, nodes: &Nodes, span: &Span) -> Vec<NodeId> {
        for machine in self
            .select_all(nodes)
            .into_iter()
            .filter_map(|id| self.world.machine(id))
        {
            self.effects.overlaps.on_command(machine, self.world.now());
        }
        let reason = "is down";
        self.select_except(nodes, span, |run, id| !run.is_up(id), reason)
    }

    /// The selected nodes that the command affects. Excluded nodes are reported as `node {id} {why}`.
    pub(super) fn select_except(
        &mut self,
        nodes: &Nodes,
        span: &Span,
        is_unaffected: impl Fn(&Run, NodeId) -> bool,
        why: &str,
    ) -> Vec<NodeId> {
        let mut selected = self.select_or_warn(nodes, span);
        self.effects.span = span.clone();
        self.report_unaffected(nodes, &selected, &is_unaffected, why);
        selected.retain(|id| !is_unaffected(self, *id));
        selected
    }

    /// Records "no effect" for each unaffected node that the command names individually, or for all selected nodes if none is affected.
    pub(super) fn report_unaffected(
        &mut self,
        nodes: &Nodes,
        selected: &[NodeId],
        is_unaffected: impl Fn(&Run, NodeId) -> bool,
        why: &str,
    ) {
        let none_affected = selected.iter().all(|id| is_unaffected(self, *id));
        let effect = if none_affected {
            Effect::None
        } else {
            Effect::Partial
        };
        for &id in selected {
            if is_unaffected(self, id) && (none_affected || self.selects_individually(nodes, id)) {
                self.effects.record(effect, || format!("node {id} {why}"));
            }
        }
    }

    /// Starts a process with `release`, or else with the node's previous release, or else with the default.
    fn start(&mut self, id: NodeId, release: Option<Release>) {
        let machine = self.machine(id);
        let started_machine = machine.filter(|machine| machine.starts() > 0);
        let previous_release = started_machine.map(|machine| machine.rules().release);
        self.effects
            .record_release_use(release.or(previous_release));
        let release = self.spec.process_release(release.or(previous_release));
        let rules = self.spec.rules(release);
        self.world.set_rules(id, rules);
        // Attach the pool of decoded input files again, because the disk may have been replaced.
        let shared = self.shared_files.clone();
        if let Some(disk) = self.world.disk_mut(id) {
            disk.add_shared_files(&shared);
        }
        self.world.start(id);
        self.register_ids(id);
        self.observe(id);
        self.effects.record_config_read(id, release);
        match self.world.machine(id).and_then(Machine::down_reason) {
            Some(DownReason::Refused(why)) => {
                self.effects
                    .record(Effect::Refused(Refusal::Start(id)), || {
                        format!("node {id} does not start: {why}")
                    });
            }
            _ => self
                .effects
                .record(Effect::Succeeded, || format!("node {id} has started")),
        }
    }

    fn arm_disk_fault(
        &mut self,
        nodes: &Nodes,
        point: &DiskPoint,
        effect: &FaultEffect,
        span: &Span,
    ) {
        let fault = DiskFault {
            operation: point.what.as_ref().map(|(operation, _)| *operation),
            name: match &point.what {
                Some((_, file)) => NamePattern::new(file),
                None => NamePattern::any(),
            },
            after: u64::from(point.nth.saturating_sub(1)),
            effect: effect.clone(),
        };
        for id in self.select_or_warn(nodes, span) {
            if let Some(disk) = self.world.disk_mut(id) {
                disk.arm(fault.clone());
            }
            self.expect_effect_on(nodes, id, Expectation::Fault(id, fault.clone()));
        }
    }
}
