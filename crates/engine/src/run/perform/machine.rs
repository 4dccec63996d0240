//! Performs `clock` (jumps, and drift in microseconds per second) and `disk` (a full, read-only or slow disk).

use records::NodeId;
use scenario::action::{ClockChange, MachineAction, Nodes};

use crate::run::Run;
use crate::run::effects::Expectation;

impl Run {
    pub(in crate::run) fn perform_machine(&mut self, action: &MachineAction) {
        match action {
            MachineAction::Clock(nodes, change) => {
                if let ClockChange::Forward(by) | ClockChange::Back(by) = change
                    && by.as_millis() == 0
                {
                    let message = "a clock jumps by at least 1ms: nothing changes";
                    self.effects.no_effect(message);
                }
                let selected = self.select_or_warn(nodes);
                let drift = match change {
                    ClockChange::Forward(by) | ClockChange::Back(by) => {
                        let is_back = matches!(change, ClockChange::Back(_));
                        let sign = if is_back { -1 } else { 1 };
                        for id in selected {
                            self.world.move_clock(id, sign * by.as_millis() as i64);
                        }
                        return;
                    }
                    ClockChange::Gains(by) => by.as_micros() as i32,
                    ClockChange::Loses(by) => -(by.as_micros() as i32),
                    ClockChange::Steady => 0,
                };
                self.set_drift(nodes, &selected, drift);
            }
            MachineAction::Disk(nodes, state) => {
                let has_state = |run: &Run, id| {
                    let machine = run.machine(id);
                    machine.is_some_and(|machine| machine.disk().disk_state() == *state)
                };
                if *state == world::DiskState::Slow(determinism::Time::ZERO) {
                    self.effects.no_effect("a delay of 0s slows nothing down");
                }
                let reason = "already has this disk state";
                for id in self.select_except(nodes, has_state, reason) {
                    self.check_pending_disk_state(id);
                    self.expect_disk_state(nodes, id, *state);
                    if let Some(disk) = self.world.disk_mut(id) {
                        disk.set_disk_state(*state);
                    }
                }
            }
        }
    }

    fn set_drift(&mut self, nodes: &Nodes, selected: &[NodeId], drift: i32) {
        let now = self.now();
        let has_drift = |run: &Run, id| {
            let clock = run.machine(id).map(world::Machine::wall_clock);
            clock.is_some_and(|clock| clock.with_drift(drift, now) == clock)
        };
        self.report_unaffected(nodes, selected, has_drift, "already has this clock drift");
        for &id in selected {
            if !has_drift(self, id) {
                self.effects.settle(|expected| {
                    matches!(expected, Expectation::Drift(node, _) if *node == id).then_some(false)
                });
                if drift != 0 {
                    self.expect_effect_on(nodes, id, Expectation::Drift(id, now));
                }
            }
            self.world.set_clock_drift(id, drift);
        }
    }
}
