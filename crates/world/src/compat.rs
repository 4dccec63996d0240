//! Deprecated aliases, kept for compatibility with earlier releases.

use crate::AdminRequest;
use crate::AdminResponse;
use crate::Direction;
use crate::DiskFault;
use crate::DnsResult;
use crate::DownReason;
use crate::FileView;
use crate::Machine;
use crate::Network;
use crate::SimDisk;
use bytes::Bytes;
use determinism::Rng;
use determinism::Time;
use disk::Operation;
use node::{Components, NodeRng};
use quorum_controller::ControllerRequest;
use raft::message::Response;
use records::NodeId;
use std::sync::Arc;

use crate::{PendingMessage, TraceEvent, TraceOptions, World};

#[doc(hidden)]
impl World {
    #[deprecated = "use `send_admin_request`"]
    pub fn ask(&mut self, to: NodeId, admin_request: AdminRequest) -> u32 {
        self.send_admin_request(to, admin_request)
    }

    #[deprecated = "use `send_broker_request`"]
    pub fn ask_as_broker(&mut self, to: NodeId, request: ControllerRequest) -> u32 {
        self.send_broker_request(to, request)
    }

    #[deprecated = "use `take_admin_responses`"]
    pub fn take_answers(&mut self) -> Vec<(u32, AdminResponse)> {
        self.take_admin_responses()
    }

    #[deprecated = "use `pending_admin_requests`"]
    pub fn unanswered(&self) -> u32 {
        self.pending_admin_requests()
    }

    #[deprecated = "use `set_clock_drift`"]
    pub fn set_clock_gain(&mut self, id: NodeId, drift: i32) {
        self.set_clock_drift(id, drift);
    }

    #[deprecated = "use `touched_machine`"]
    pub fn touched(&self) -> Option<&Machine> {
        self.touched_machine()
    }

    #[deprecated = "use `advance_to`"]
    pub fn pass_to(&mut self, at: Time) {
        self.advance_to(at);
    }

    #[deprecated = "use `enable_brokers`"]
    pub fn run_brokers(&mut self) {
        self.enable_brokers();
    }

    #[deprecated = "use `fork_rng`"]
    pub fn stream(&self, purpose: &str) -> Rng {
        self.fork_rng(purpose)
    }

    #[deprecated = "use `manual`"]
    pub fn by_hand(seed: u64) -> Self {
        Self::manual(seed)
    }

    #[deprecated = "use `start_manually`"]
    pub fn start_by_hand(&mut self, id: NodeId, parts: Components, rng: NodeRng) {
        self.start_manually(id, parts, rng);
    }

    #[deprecated = "use `take_pending`"]
    pub fn take_letters(&mut self) -> Vec<PendingMessage> {
        self.take_pending()
    }

    #[deprecated = "use `record_trace`"]
    pub fn keep_sights(&mut self, detail: TraceOptions) {
        self.record_trace(detail);
    }

    #[deprecated = "use `has_trace`"]
    pub fn has_sights(&self) -> bool {
        self.has_trace()
    }

    #[deprecated = "use `take_trace`"]
    pub fn take_sights(&mut self) -> Vec<(Time, NodeId, TraceEvent)> {
        self.take_trace()
    }
}

#[doc(hidden)]
impl SimDisk {
    #[deprecated = "use `armed_faults`"]
    pub fn armed(&self) -> &[DiskFault] {
        self.armed_faults()
    }

    #[deprecated = "use `take_ineffective_flips`"]
    pub fn take_wasted_flips(&mut self) -> u64 {
        self.take_ineffective_flips()
    }

    #[deprecated = "use `degraded_operations`"]
    pub fn hindered_operations(&self) -> u64 {
        self.degraded_operations()
    }

    #[deprecated = "use `fired_faults`"]
    pub fn faults_that_happened(&self) -> &[(&'static str, Operation)] {
        self.fired_faults()
    }

    #[deprecated = "use `take_latency`"]
    pub fn take_lag(&mut self) -> Time {
        self.take_latency()
    }

    #[deprecated = "use `record_operations`"]
    pub fn keep_operations(&mut self) {
        self.record_operations();
    }

    #[deprecated = "use `take_recorded_operations`"]
    pub fn take_kept(&mut self) -> Vec<(Operation, Arc<str>)> {
        self.take_recorded_operations()
    }

    #[deprecated = "use `sync_all`"]
    pub fn settle(&mut self) {
        self.sync_all();
    }

    #[deprecated = "use `peek`"]
    pub fn look(&self, path: &str) -> Option<Bytes> {
        self.peek(path)
    }

    #[deprecated = "use `peek_durable`"]
    pub fn look_durable(&self, path: &str) -> Option<Bytes> {
        self.peek_durable(path)
    }

    #[deprecated = "use `is_durable`"]
    pub fn keeps(&self, path: &str) -> bool {
        self.is_durable(path)
    }

    #[deprecated = "use `peek_from`"]
    pub fn look_at(&self, path: &str, at: u64) -> Option<Bytes> {
        self.peek_from(path, at)
    }
}

#[doc(hidden)]
impl FileView<'_> {
    #[deprecated = "use `is_durable`"]
    pub fn is_kept(&self) -> bool {
        self.is_durable()
    }
}

#[doc(hidden)]
impl DownReason {
    #[deprecated = "use `is_error_exit`"]
    pub fn by_itself(&self) -> bool {
        self.is_error_exit()
    }
}

#[doc(hidden)]
impl Machine {
    #[deprecated = "use `down_reason`"]
    pub fn down(&self) -> Option<&DownReason> {
        self.down_reason()
    }
}

#[doc(hidden)]
impl Network {
    #[deprecated = "use `set_jitter`"]
    pub fn spread_delays(&mut self, rng: Rng, max_jitter: Time) {
        self.set_jitter(rng, max_jitter);
    }

    #[deprecated = "use `override_dns`"]
    pub fn resolve(&mut self, direction: Direction, to: Option<DnsResult>) {
        self.override_dns(direction, to);
    }

    #[deprecated = "use `dns_result`"]
    pub fn resolved(&self, direction: Direction) -> DnsResult {
        self.dns_result(direction)
    }

    #[deprecated = "use `repair`"]
    pub fn mend(&mut self, direction: Direction) {
        self.repair(direction);
    }

    #[deprecated = "use `set_bandwidth`"]
    pub fn limit(&mut self, direction: Direction, bytes_per_second: u64) {
        self.set_bandwidth(direction, bytes_per_second);
    }

    #[deprecated = "use `bandwidth`"]
    pub fn limit_of(&self, direction: Direction) -> Option<u64> {
        self.bandwidth(direction)
    }

    #[deprecated = "use `is_healthy`"]
    pub fn is_whole(&self) -> bool {
        self.is_healthy()
    }
}

#[doc(hidden)]
impl PendingMessage {
    #[deprecated = "use `make_response`"]
    pub fn answered(&self, response: Response) -> Option<PendingMessage> {
        self.make_response(response)
    }
}

#[doc(hidden)]
impl TraceOptions {
    #[deprecated = "use `union`"]
    #[must_use]
    pub fn and(self, other: TraceOptions) -> TraceOptions {
        self.union(other)
    }
}
