//! Performs `clock` (jumps, and drift in microseconds per second) and `disk` (a full, read-only or slow disk).

use scenario::action::{ClockChange, MachineAction, Nodes};

use crate::run::Run;
use crate::run::effects::Expectation;

impl Run {
    pub(in crate::run) fn perform_machine(&mut self, action: &MachineAction) {
        match action {
            MachineAction::Clock(nodes, change) => match change {
                ClockChange::Forward(by) => self.move_clocks(nodes, by.as_millis() as i64),
                ClockChange::Back(by) => self.move_clocks(nodes, -(by.as_millis() as i64)),
                ClockChange::Gains(by) => self.set_drift(nodes, by.as_micros() as i32),
                ClockChange::Loses(by) => self.set_drift(nodes, -(by.as_micros() as i32)),
                ClockChange::Steady => self.set_drift(nodes, 0),
            },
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

    fn set_drift(&mut self, nodes: &Nodes, drift: i32) {
        let now = self.now();
        let selected = self.select_or_warn(nodes);
        let has_drift = |run: &Run, id| {
            let clock = run.machine(id).map(world::Machine::wall_clock);
            clock.is_some_and(|clock| clock.with_drift(drift, now) == clock)
        };
        self.report_unaffected(nodes, &selected, has_drift, "already has this clock drift");
        for id in selected {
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

    fn move_clocks(&mut self, nodes: &Nodes, by_ms: i64) {
        if by_ms == 0 {
            self.effects
                .no_effect("a clock jumps by at least 1ms: nothing changes");
        }
        for id in self.select_or_warn(nodes) {
            self.world.move_clock(id, by_ms);
        }
    }
}
