//! Lets an event's disk operations take time, and holds back what depends on them.

use determinism::Time;
use disk::DiskState;
use node::{AnyNode, Callback, Listener, NodeView, Thread};
use raft::Role;
use records::NodeId;

use super::World;
use super::event::Event;
use super::scheduler::Order;

/// The epoch in which a process leads.
pub(super) fn led_epoch(node: Option<NodeView<'_>>) -> Option<i32> {
    node.filter(|node| node.role() == Role::Leader)
        .map(NodeView::epoch)
}

impl World {
    /// Ends a run of the storage tool. With a page cache, what the tool has not synced stays unsynced until the kernel writes it.
    #[doc(hidden)]
    pub fn finish_tool(&mut self, id: NodeId) {
        if self.environment.has_page_cache {
            self.write_back(id);
        } else if let Some(disk) = self.disk_mut(id) {
            disk.sync_all();
        }
    }

    /// Brings the kernel's write-back up to date. A machine without events needs this when they end, and before a power loss.
    pub(super) fn write_back(&mut self, id: NodeId) {
        let now = self.now;
        if self.environment.has_page_cache
            && let Some(machine) = self.machine_mut(id)
        {
            machine.disk.write_back(now);
        }
    }

    /// Returns how long the disk operations since the last call block their thread.
    #[inline]
    pub(super) fn take_disk_time(&mut self, index: u16) -> Time {
        let disk = &mut self.machines[index].disk;
        let (slow_operations, syncs) = (disk.take_latency(), disk.take_sync_count());
        if !self.environment.has_page_cache {
            // Without a page cache, messages leave at once, and spend the disk's time on their link.
            self.disk_latency = slow_operations;
            return slow_operations;
        }
        disk.write_back_if_due(self.now);
        let slowdown = match disk.disk_state() {
            DiskState::Slow(delay) => delay,
            _ => Time::ZERO,
        };
        let draw = || self.environment.sync.draw(&mut self.sync_rng) + slowdown;
        disk.end_event(self.now, syncs, draw)
    }

    /// Returns how long the event that has just run blocks its thread.
    ///
    /// A broker's work on its partition folders shares an event with its heartbeats, but blocks none of them: in Kafka, they have a
    /// thread of their own (`4.4:server/…/BrokerLifecycleManager.java`), and a background thread syncs `partition.metadata`
    /// (`4.4:storage/…/log/UnifiedLog.java`). Only the exit waits, for the marker of a clean shutdown.
    #[inline]
    pub(super) fn take_blocked_time(&mut self, index: u16, thread: Thread) -> Time {
        let disk_time = self.take_disk_time(index);
        let broker = || self.machines[index].process().and_then(NodeView::broker);
        if thread == Thread::Registration && broker().is_some_and(|broker| !broker.is_stopped()) {
            self.disk_latency = Time::ZERO;
            return Time::ZERO;
        }
        disk_time
    }

    /// Whether the event's outputs leave before its syncs have ended. A leader completes waiting fetches and raises its high watermark
    /// before it syncs its log (`flushLeaderLog` in `4.4:raft/…/KafkaRaftClient.java`).
    pub(super) fn syncs_last(
        &mut self,
        index: u16,
        thread: Thread,
        led_before: Option<i32>,
    ) -> bool {
        let machine = &mut self.machines[index];
        if thread != Thread::Raft
            || led_before.is_none()
            || led_before != led_epoch(machine.process())
        {
            return false;
        }
        let syncs_first = machine
            .started_rules()
            .safeguards
            .sole_voter_syncs_first
            .is_present()
            && machine
                .process()
                .is_some_and(|node| node.voters().len() == 1);
        if syncs_first {
            // The event has raised the high watermark, which with the fix it does only after the sync.
            machine.disk.finish_syncs();
        }
        !syncs_first
    }

    /// Holds back the messages and the listener callbacks of the current event until its syncs have ended.
    pub(super) fn hold_outputs(&mut self, index: u16, thread: Thread, until: Time) {
        if !self.environment.has_page_cache || until == self.now {
            return;
        }
        let machine = &mut self.machines[index];
        let node = machine.process().filter(|_| thread == Thread::Raft);
        for (listener, callback) in node.map_or(&[][..], NodeView::callbacks) {
            let receiver = match listener {
                Listener::Loader => Thread::Loader,
                Listener::Controller => Thread::Controller,
                Listener::Recorder => continue,
            };
            self.alarms.hold(index, receiver, until);
            // This thread asks raft for the leader, and raft tells it only what it has stored.
            if matches!(callback, Callback::LeaderChange(_)) {
                self.alarms.hold(index, Thread::Registration, until);
            }
        }
        let held_before = machine.held_messages.len();
        while let Some((to, payload)) = machine.process.running().and_then(AnyNode::poll_send) {
            machine.held_messages.push((until, to, payload));
        }
        if machine.held_messages.len() > held_before {
            self.scheduler
                .schedule(until, Order::First, Event::Synced(index));
        }
    }
}
