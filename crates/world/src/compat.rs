//! Deprecated aliases, kept for compatibility with earlier releases.

use crate::{AdminRequest, AdminResponse, Direction, DiskFault, DnsResult, DownReason, FileView};
use crate::{Machine, Network, PendingMessage, SimDisk, TraceEvent, TraceOptions, World};
use bytes::Bytes;
use determinism::{Rng, Time, deprecated_aliases};
use disk::Operation;
use node::{Components, NodeRng};
use quorum_controller::ControllerRequest;
use raft::message::Response;
use records::NodeId;
use std::sync::Arc;

#[doc(hidden)]
impl World {
    deprecated_aliases! {
        ask => send_admin_request(&mut self, to: NodeId, admin_request: AdminRequest) -> u32;
        ask_as_broker => send_broker_request(&mut self, to: NodeId, request: ControllerRequest) -> u32;
        take_answers => take_admin_responses(&mut self) -> Vec<(u32, AdminResponse)>;
        unanswered => pending_admin_requests(&self) -> u32;
        set_clock_gain => set_clock_drift(&mut self, id: NodeId, drift: i32);
        touched => touched_machine(&self) -> Option<&Machine>;
        pass_to => advance_to(&mut self, at: Time);
        run_brokers => enable_brokers(&mut self);
        stream => fork_rng(&self, purpose: &str) -> Rng;
        by_hand => manual(seed: u64) -> Self;
        start_by_hand => start_manually(&mut self, id: NodeId, parts: Components, rng: NodeRng);
        take_letters => take_pending(&mut self) -> Vec<PendingMessage>;
        keep_sights => record_trace(&mut self, detail: TraceOptions);
        has_sights => has_trace(&self) -> bool;
        take_sights => take_trace(&mut self) -> Vec<(Time, NodeId, TraceEvent)>;
    }
}

#[doc(hidden)]
impl SimDisk {
    deprecated_aliases! {
        armed => armed_faults(&self) -> &[DiskFault];
        take_wasted_flips => take_ineffective_flips(&mut self) -> u64;
        hindered_operations => degraded_operations(&self) -> u64;
        faults_that_happened => fired_faults(&self) -> &[(&'static str, Operation)];
        take_lag => take_latency(&mut self) -> Time;
        keep_operations => record_operations(&mut self);
        take_kept => take_recorded_operations(&mut self) -> Vec<(Operation, Arc<str>)>;
        settle => sync_all(&mut self);
        look => peek(&self, path: &str) -> Option<Bytes>;
        look_durable => peek_durable(&self, path: &str) -> Option<Bytes>;
        keeps => is_durable(&self, path: &str) -> bool;
        look_at => peek_from(&self, path: &str, at: u64) -> Option<Bytes>;
    }
}

#[doc(hidden)]
impl FileView<'_> {
    deprecated_aliases! {
        is_kept => is_durable(&self) -> bool;
    }
}

#[doc(hidden)]
impl DownReason {
    deprecated_aliases! {
        by_itself => is_error_exit(&self) -> bool;
    }
}

#[doc(hidden)]
impl Machine {
    deprecated_aliases! {
        down => down_reason(&self) -> Option<&DownReason>;
    }
}

#[doc(hidden)]
impl Network {
    deprecated_aliases! {
        spread_delays => set_jitter(&mut self, rng: Rng, max_jitter: Time);
        resolve => override_dns(&mut self, direction: Direction, to: Option<DnsResult>);
        resolved => dns_result(&self, direction: Direction) -> DnsResult;
        mend => repair(&mut self, direction: Direction);
        limit => set_bandwidth(&mut self, direction: Direction, bytes_per_second: u64);
        limit_of => bandwidth(&self, direction: Direction) -> Option<u64>;
        is_whole => is_healthy(&self) -> bool;
    }
}

#[doc(hidden)]
impl PendingMessage {
    deprecated_aliases! {
        answered => make_response(&self, response: Response) -> Option<PendingMessage>;
    }
}

#[doc(hidden)]
impl TraceOptions {
    deprecated_aliases! {
        and => union(self, other: TraceOptions) -> TraceOptions;
    }
}
