//! Performs `start`, `stop`, `crash`, `fail`, `ignore`, `flip`, `disarm`, `lose-unsynced`, `pause` and `resume`.

use determinism::Time;
use node::{NodeView, Thread};
use records::NodeId;
use releases::Release;
use scenario::action::{DiskPoint, Nodes, PausedThread, PowerLoss, ProcessAction};
use world::{DiskFault, DownReason, FaultEffect, NamePattern, STOP_TIMEOUT};

use crate::run::Run;
use crate::run::effects::{Effect, Expectation, Refusal};

impl Run {
    pub(in crate::run) fn perform_process(&mut self, action: &ProcessAction) {
        match action {
            ProcessAction::Start(nodes, release) => {
                for id in self.select_except(nodes, Run::is_up, "runs already") {
                    self.start(id, *release);
                }
            }
            ProcessAction::Stop(nodes, limit) => {
                for id in self.select_running(nodes) {
                    if let Some(machine) = self.world.machine(id) {
                        self.effects.overlaps.on_stop(machine);
                    }
                    if self.is_paused(id) {
                        self.effects
                            .no_effect(format!("node {id} is paused, and does not stop"));
                    }
                    let default = STOP_TIMEOUT + self.world.remaining_start_time();
                    self.world.stop_within(id, limit.unwrap_or(default));
                    self.observe(id);
                }
            }
            ProcessAction::Crash(nodes) => {
                for id in self.select_running(nodes) {
                    self.world.crash(id);
                    self.observe(id);
                }
            }
            ProcessAction::CrashAt(nodes, point) => {
                self.arm_disk_fault(nodes, point, &FaultEffect::Crash);
            }
            ProcessAction::FailAt(nodes, point) => {
                let effect = FaultEffect::Fail("input/output error".to_owned());
                self.arm_disk_fault(nodes, point, &effect);
            }
            ProcessAction::Ignore(nodes, point) => {
                self.arm_disk_fault(nodes, point, &FaultEffect::IgnoreSync);
            }
            ProcessAction::Flip { nodes, at, bit } => {
                self.arm_disk_fault(nodes, at, &FaultEffect::FlipBit(*bit));
            }
            ProcessAction::Disarm(nodes) => self.disarm(nodes),
            ProcessAction::LoseUnsynced(nodes, PowerLoss { at, torn }) => {
                if let Some(point) = at {
                    return self.arm_disk_fault(nodes, point, &FaultEffect::PowerLoss(*torn));
                }
                let ids = self.select_or_warn(nodes);
                let before = self
                    .disks_for_comparison()
                    .filter(|_| !ids.iter().any(|id| self.is_up(*id)));
                for id in ids {
                    self.world.power_loss(id, *torn);
                    self.observe(id);
                }
                self.report_if_unchanged(before, "no file changes, because all data is synced");
            }
            ProcessAction::Pause(nodes, duration) => self.pause(nodes, *duration),
            ProcessAction::PauseThread(nodes, thread, length) => {
                self.pause_thread(nodes, *thread, *length);
            }
            ProcessAction::Resume(nodes) => self.resume(nodes),
        }
    }

    fn resume(&mut self, nodes: &Nodes) {
        let is_unpaused = |run: &Run, id| {
            !run.machine(id)
                .is_some_and(|machine| machine.has_pause(run.now()))
        };
        for id in self.select_except(nodes, is_unpaused, "is not paused") {
            self.world.resume(id);
            self.observe(id);
        }
    }

    fn pause_thread(&mut self, nodes: &Nodes, thread: PausedThread, length: Time) {
        if length == Time::ZERO {
            self.effects.no_effect("a pause of 0s ends at once");
        }
        let thread = match thread {
            PausedThread::Controller => Thread::Controller,
            _ => Thread::Loader,
        };
        let lacks_thread = |run: &Run, id| {
            thread == Thread::Controller && !run.process(id).is_some_and(NodeView::has_controller)
        };
        let running = self.select_running(nodes);
        self.report_unaffected(nodes, &running, lacks_thread, "has no controller");
        for id in running {
            if !lacks_thread(self, id) {
                self.expect_effect_on(nodes, id, Expectation::Pause(id, self.now()));
                self.world.pause_thread(id, thread, length);
            }
        }
    }

    fn disarm(&mut self, nodes: &Nodes) {
        let is_disarmed = |run: &Run, id| {
            run.machine(id)
                .is_some_and(|machine| machine.disk().armed_faults().is_empty())
        };
        for id in self.select_except(nodes, is_disarmed, "has no armed fault") {
            self.check_pending_disk_faults(id);
            if let Some(disk) = self.world.disk_mut(id) {
                disk.disarm();
            }
        }
    }

    fn pause(&mut self, nodes: &Nodes, duration: Option<Time>) {
        if duration == Some(Time::ZERO) {
            self.effects.no_effect("a pause of 0s ends at once");
        }
        let running = self.select_running(nodes);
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

    pub(super) fn select_or_warn(&mut self, nodes: &Nodes) -> Vec<NodeId> {
        for selector in &nodes.0 {
            if self.select(selector.value).is_empty() {
                self.effects
                    .no_effect(format!("no node is `{selector}` now"));
            }
        }
        self.select_all(nodes)
    }

    pub(crate) fn select_running(&mut self, nodes: &Nodes) -> Vec<NodeId> {
        let ids = self.select_all(nodes).into_iter();
        for machine in ids.filter_map(|id| self.world.machine(id)) {
            self.effects.overlaps.on_command(machine, self.world.now());
        }
        self.select_except(nodes, |run, id| !run.is_up(id), "is down")
    }

    /// The selected nodes that the command affects. Excluded nodes are reported as `node {id} {why}`.
    pub(super) fn select_except(
        &mut self,
        nodes: &Nodes,
        is_unaffected: impl Fn(&Run, NodeId) -> bool,
        why: &str,
    ) -> Vec<NodeId> {
        let mut selected = self.select_or_warn(nodes);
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
                self.effects.record(effect, format!("node {id} {why}"));
            }
        }
    }

    /// Starts a process with `release`, or else with the node's previous release, or else with the default.
    fn start(&mut self, id: NodeId, release: Option<Release>) {
        self.effects
            .record_release_use(release.or(self.previous_release(id)));
        let release = self.release_at_start(id, release);
        self.world.set_rules(id, self.spec.rules(release));
        // Attach the pool of decoded input files again, because the disk may have been replaced.
        if let Some(disk) = self.world.disk_mut(id) {
            disk.add_shared_files(&self.shared_files);
        }
        self.world.start(id);
        (self.effects).settle(|expected| (*expected == Expectation::StartTime).then_some(true));
        self.register_ids(id);
        self.observe(id);
        self.effects.record_config_read(id, release);
        let (effect, why) = match self.down_reason(id) {
            Some(DownReason::Refused(why)) => (
                Effect::Refused(Refusal::Start(id)),
                format!("node {id} does not start: {why}"),
            ),
            _ => (Effect::Succeeded, format!("node {id} has started")),
        };
        self.effects.record(effect, why);
    }

    fn arm_disk_fault(&mut self, nodes: &Nodes, point: &DiskPoint, effect: &FaultEffect) {
        let fault = DiskFault {
            operation: point.what.as_ref().map(|(operation, _)| *operation),
            name: match &point.what {
                Some((_, file)) => NamePattern::new(file),
                None => NamePattern::any(),
            },
            after: u64::from(point.nth.saturating_sub(1)),
            effect: effect.clone(),
        };
        for id in self.select_or_warn(nodes) {
            if let Some(disk) = self.world.disk_mut(id) {
                disk.arm(fault.clone());
            }
            self.expect_effect_on(nodes, id, Expectation::Fault(id, fault.clone()));
        }
    }
}
