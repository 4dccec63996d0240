//! [`Planner`]: lists the points of a fault-free run, and plans each fault so that no command of the scenario cancels it.

use std::collections::BTreeMap;

use determinism::Time;
use disk::Operation;
use engine::observer::JournalEntry;
use engine::run::{Edit, EditKind};
use records::NodeId;
use scenario::Command;
use scenario::action::{DiskAction, Format, Nodes, ReformatPolicy};
use world::TraceEvent;

use super::point::{Restart, SweepPoint, after_step};

/// Counts the messages of a run, or the operations of one disk.
#[derive(Debug, Default)]
struct Counter {
    count: u32,
    /// For each command that cancels planned faults: the count so far, and the step of the command.
    resets: Vec<(u32, u64)>,
}

impl Counter {
    fn next(&mut self) -> u32 {
        self.count += 1;
        self.count
    }

    fn reset(&mut self, step: u64) {
        self.resets.push((self.count, step));
    }

    fn last_reset_before(&self, number: u32) -> Option<(u32, u64)> {
        let mut resets = self.resets.iter().copied();
        resets.rfind(|(count, _)| *count < number)
    }
}

#[derive(Debug, Default)]
pub(super) struct Planner {
    messages: Counter,
    disks: BTreeMap<NodeId, Counter>,
    /// The step and the command of each operation that `kafka-storage format` performs, by node and number.
    formats: BTreeMap<(NodeId, u32), (u64, Format)>,
    /// The journal index of each point.
    pub(super) positions: Vec<usize>,
}

impl Planner {
    /// Lists the points from the journal entry `first` on. The journal must include messages and disk operations.
    pub(super) fn of(
        journal: &[JournalEntry],
        edits: &[Edit],
        first: usize,
    ) -> (Self, Vec<SweepPoint>) {
        let (mut planner, mut points) = (Planner::default(), Vec::new());
        let mut edits = edits
            .iter()
            .skip_while(|edit| edit.journal_position < first)
            .peekable();
        for (position, entry) in journal.iter().enumerate().skip(first) {
            while let Some(edit) = edits.next_if(|edit| edit.journal_position <= position) {
                planner.add_edit(edit, &mut points);
            }
            if let (Some(node), Some(event)) = (entry.node, entry.what.as_trace()) {
                points.extend(planner.add_event(node, event, entry.at));
            }
            planner.positions.resize(points.len(), position);
        }
        (planner, points)
    }

    fn add_event(&mut self, node: NodeId, event: &TraceEvent, at: Time) -> Option<SweepPoint> {
        match event {
            TraceEvent::Disk { operation, path } => self.add_operation(node, *operation, path, at),
            TraceEvent::Sent { to, kind, .. } => Some(SweepPoint::Loss {
                from: node,
                to: *to,
                kind,
                number: self.messages.next(),
                at,
            }),
            TraceEvent::Lost { .. } => {
                self.messages.next();
                None
            }
            TraceEvent::Arrived { .. } | TraceEvent::Disconnected { .. } => None,
        }
    }

    fn add_operation(
        &mut self,
        node: NodeId,
        operation: Operation,
        path: &str,
        at: Time,
    ) -> Option<SweepPoint> {
        operation.changes_disk().then(|| SweepPoint::Crash {
            node,
            number: self.disks.entry(node).or_default().next(),
            operation: format!("{} of {path}", operation.name()),
            at,
        })
    }

    fn add_edit(&mut self, edit: &Edit, points: &mut Vec<SweepPoint>) {
        match &edit.kind {
            EditKind::ResetsNetwork => self.messages.reset(edit.step),
            EditKind::ResetsDisk(node) => self.disks.entry(*node).or_default().reset(edit.step),
            EditKind::UsesDisk {
                node,
                operations,
                format,
            } => {
                for (operation, path) in operations {
                    // The operations of `remove` are counted too, but only a tool that can be run again is interrupted.
                    let point = self.add_operation(*node, *operation, path, edit.at);
                    if let (Some(point @ SweepPoint::Crash { number, .. }), Some(format)) =
                        (point, format)
                    {
                        self.formats
                            .insert((*node, number), (edit.step, (**format).clone()));
                        points.push(point);
                    }
                }
            }
        }
    }

    /// The node, the step and the command of the `kafka-storage format` that the fault interrupts; `None` if it hits a server.
    pub(super) fn interrupted_format(
        &self,
        point: &SweepPoint,
    ) -> Option<(NodeId, &(u64, Format))> {
        let SweepPoint::Crash { node, number, .. } = *point else {
            return None;
        };
        Some((node, self.formats.get(&(node, number))?))
    }

    /// The commands that plan the fault, and the restart or the second `format` after a crash.
    pub(super) fn commands(&self, point: &SweepPoint, restart: Restart) -> Vec<Command> {
        let (counter, number) = match *point {
            SweepPoint::Crash { node, number, .. } => (self.disks.get(&node), number),
            SweepPoint::Loss { number, .. } => (Some(&self.messages), number),
        };
        let fault = match counter.and_then(|counter| counter.last_reset_before(number)) {
            Some((past, step)) => after_step(step, point.fault(past)),
            None => point.fault(0),
        };
        let Some((node, (step, format))) = self.interrupted_format(point) else {
            return [fault].into_iter().chain(point.restart(restart)).collect();
        };
        // The interrupted tool may have finished some directories. Planning the fault is one more step before it.
        let format = DiskAction::Format(Format {
            nodes: Nodes::single(node),
            formatted: Some(ReformatPolicy::IgnoreFormatted),
            ..format.clone()
        });
        vec![fault, after_step(step + 1, format.into())]
    }
}
