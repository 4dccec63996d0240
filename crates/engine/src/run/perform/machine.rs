//! Performs `clock` and `disk`.

use super::process::Printed;
use crate::run::Run;
use scenario::Span;
use scenario::action::{ClockChange, MachineAction};

impl Run {
    pub(in crate::run) fn machine(&mut self, action: &MachineAction, span: &Span) {
        match action {
            MachineAction::Clock(nodes, change) => {
                if let ClockChange::Forward(by) | ClockChange::Back(by) = change
                    && by.as_millis() == 0
                {
                    let what = "a clock jumps by at least 1ms: nothing changes";
                    self.warn(span, what.to_owned());
                }
                let chosen = self.chosen(nodes, span);
                if *change == ClockChange::Steady {
                    let is_steady = |run: &Run, id| {
                        run.world()
                            .machine(id)
                            .is_some_and(|one| one.wall_clock().keeps_pace())
                    };
                    self.note_idle(nodes, &chosen, is_steady, "has a steady clock already");
                }
                for id in chosen {
                    let world = self.world_mut();
                    match change {
                        ClockChange::Forward(by) => world.move_clock(id, by.as_millis() as i64),
                        ClockChange::Back(by) => world.move_clock(id, -(by.as_millis() as i64)),
                        ClockChange::Gains(by) => world.set_clock_gain(id, by.as_micros() as i32),
                        ClockChange::Loses(by) => {
                            world.set_clock_gain(id, -(by.as_micros() as i32));
                        }
                        ClockChange::Steady => world.set_clock_gain(id, 0),
                    }
                }
            }
            MachineAction::Disk(nodes, state) => {
                let is_so = |run: &Run, id| {
                    run.world()
                        .machine(id)
                        .is_some_and(|one| one.disk().disk_state() == *state)
                };
                for id in self.except(
                    nodes,
                    span,
                    is_so,
                    ("has its disk in this state already", Printed::No),
                ) {
                    self.settle_disk_state(id);
                    self.expect_disk_state(nodes, id, *state);
                    if let Some(disk) = self.world_mut().disk_mut(id) {
                        disk.set_disk_state(*state);
                    }
                }
            }
        }
    }
}
