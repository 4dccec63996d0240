//! Registration, heartbeats and controlled shutdown (`4.4:server/…/BrokerLifecycleManager.java`).

use config::ServerConfig;
use determinism::Time;
use protocol::api_error::ErrorCode;
use protocol::controller::{
    BrokerHeartbeat, BrokerRegistration, HeartbeatReply, RequestedBrokerState,
};
use quorum_controller::{ControllerRequest, ControllerResponse, RequestError};
use records::{NodeId, Uuid};
use releases::{Mutants, Rules, Safeguard, mutant}; // `mutant!` is true if a test has injected that bug.

use super::fault::BrokerFault;
use crate::Channel;
use crate::controller_channel::{RequestChannel, Timeouts};

const CATCH_UP_HEARTBEAT_INTERVAL: Time = Time::from_millis(10);
const SHUTDOWN_FIRST_RETRY_DELAY: Time = Time::from_millis(50);
/// How long a broker waits for the controller to approve its shutdown (`4.4:core/…/server/KafkaBroker.scala`).
const CONTROLLED_SHUTDOWN_TIMEOUT: Time = Time::from_secs(300);
const DEFAULT_REGISTRATION_TIMEOUT_MS: u64 = 60_000;

/// Kafka's `BrokerState`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum BrokerState {
    /// The broker registers, and replays the metadata log up to its own registration record.
    Starting,
    /// The broker has caught up, and is still fenced.
    Recovery,
    /// The broker was unfenced. The controller may have fenced it again since.
    Running,
    PendingControlledShutdown,
    ShuttingDown,
}

impl BrokerState {
    /// The state for messages, as a verb phrase such as "is unfenced".
    pub fn description(self) -> &'static str {
        match self {
            BrokerState::Starting => "starts",
            BrokerState::Recovery => "has caught up",
            BrokerState::Running => "is unfenced",
            BrokerState::PendingControlledShutdown => "asks for a controlled shutdown",
            BrokerState::ShuttingDown => "shuts down",
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct HeartbeatStatus {
    pub(super) metadata_offset: i64,
    pub(super) offline_log_dirs: Vec<Uuid>,
    pub(super) cordoned_log_dirs: Option<Vec<Uuid>>,
}

#[derive(Clone, Debug)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "the flags are independent, as in Kafka"
)]
pub(super) struct Lifecycle {
    pub(super) registration: BrokerRegistration,
    pub(super) state: BrokerState,
    pub(super) epoch: Option<i64>,
    pub(super) last_error: Option<RequestError>,
    pub(super) channel: RequestChannel<ControllerRequest>,
    /// The content of the newest heartbeat.
    sent: Option<HeartbeatStatus>,
    /// The last heartbeat that succeeded, with the controller that responded and the time of its response.
    pub(super) acknowledged: Option<(HeartbeatStatus, NodeId, Time)>,
    pub(super) heartbeat_interval: Time,
    registration_deadline: Time,
    shutdown_deadline: Option<Time>,
    /// Whether the broker was stopped before its startup had ended.
    pub(super) is_startup_aborted: bool,
    is_registered: bool,
    may_unfence: bool,
    has_shutdown_response: bool,
    next_request_at: Option<Time>,
    /// A request became due while another one was in flight.
    is_overdue: bool,
    /// Whether a starting broker registers again after `STALE_BROKER_EPOCH`.
    registers_again: Safeguard,
    mutants: Mutants,
}

impl Lifecycle {
    pub(super) fn new(
        registration: BrokerRegistration,
        config: &ServerConfig,
        rules: Option<&Rules>,
        now: Time,
    ) -> Self {
        let timeout = config.lines.get("initial.broker.registration.timeout.ms");
        let timeout = timeout.and_then(|ms| ms.trim().parse::<u32>().ok());
        Lifecycle {
            registration,
            state: BrokerState::Starting,
            epoch: None,
            last_error: None,
            channel: RequestChannel::new(Timeouts::of(Channel::Heartbeat, config)),
            sent: None,
            acknowledged: None,
            heartbeat_interval: Channel::Heartbeat.retry_timeout(config),
            registration_deadline: now
                + Time::from_millis(timeout.map_or(DEFAULT_REGISTRATION_TIMEOUT_MS, u64::from)),
            shutdown_deadline: None,
            is_startup_aborted: false,
            is_registered: false,
            may_unfence: false,
            has_shutdown_response: false,
            next_request_at: Some(now),
            is_overdue: false,
            registers_again: rules.map_or(Safeguard::Missing, |rules| {
                rules.safeguards.replaced_broker_registers_again
            }),
            mutants: rules.map_or(Mutants::default(), |rules| rules.mutants),
        }
    }

    /// Skips the startup for a broker that is already registered and unfenced.
    pub(super) fn resume(&mut self, epoch: i64) {
        (self.state, self.epoch) = (BrokerState::Running, Some(epoch));
        (self.is_registered, self.may_unfence) = (true, true);
    }

    pub(super) fn next_at(&self) -> Option<Time> {
        let deadline = self.epoch.is_none().then_some(self.registration_deadline);
        let deadline = deadline.or(self.shutdown_deadline);
        [self.next_request_at, self.channel.next_at(), deadline]
            .into_iter()
            .flatten()
            .min()
    }

    /// Marks the broker as ready to be unfenced if it has caught up. Called on every poll after the logs have been loaded.
    pub(super) fn on_logs_loaded(&mut self, now: Time) {
        if self.state == BrokerState::Recovery && !std::mem::replace(&mut self.may_unfence, true) {
            self.schedule(now, Time::ZERO);
        }
    }

    /// Schedules another registration of the same incarnation, to report its log directories.
    pub(super) fn register_again(&mut self, now: Time) {
        self.is_registered = false;
        self.schedule(now, Time::ZERO);
    }

    pub(super) fn begin_controlled_shutdown(&mut self, now: Time) {
        self.state = BrokerState::PendingControlledShutdown;
        self.shutdown_deadline = Some(now + CONTROLLED_SHUTDOWN_TIMEOUT);
        self.schedule(now, Time::ZERO);
    }

    /// Shuts down without the controller's approval. Until its startup has ended, which needs the unfencing, a broker ignores the
    /// request and ends with its JVM (`shutdown` in `4.4:core/…/server/BrokerServer.scala`).
    pub(super) fn begin_shutdown(&mut self) {
        self.is_startup_aborted |= self.state < BrokerState::Running;
        self.state = BrokerState::ShuttingDown;
    }

    /// Whether the broker shuts down now. It does so too if a controlled shutdown has timed out.
    pub(super) fn poll_shutdown(&mut self, now: Time) -> bool {
        if self.shutdown_deadline.is_some_and(|at| at <= now) {
            self.begin_shutdown();
        }
        self.state == BrokerState::ShuttingDown
    }

    pub(super) fn schedule(&mut self, now: Time, delay: Time) {
        let is_overdue = std::mem::take(&mut self.is_overdue);
        self.next_request_at = Some(if is_overdue { now } else { now + delay });
    }

    /// Whether [`Self::poll`] has work.
    pub(super) fn is_due(&self, now: Time) -> bool {
        self.next_request_at.is_some_and(|at| at <= now)
            || self.epoch.is_none() && now >= self.registration_deadline
    }

    /// Queues the next registration or heartbeat if it is due. Fails if the initial registration has timed out.
    pub(super) fn poll(&mut self, now: Time, status: HeartbeatStatus) -> Result<(), BrokerFault> {
        if self.epoch.is_none() && now >= self.registration_deadline {
            let reason = self
                .last_rejection()
                .unwrap_or_else(|| "no active controller responded".to_owned());
            return Err(BrokerFault::NotRegistered { why: reason });
        }
        if self.next_request_at.take_if(|at| *at <= now).is_none() {
            return Ok(());
        }
        if self.channel.is_busy() {
            self.is_overdue = true;
            return Ok(());
        }
        let request = match self.epoch.filter(|_| self.is_registered) {
            None => ControllerRequest::RegisterBroker(self.registration.clone()),
            Some(broker_epoch) => {
                self.sent = Some(status.clone());
                let requested_state = match self.state {
                    BrokerState::PendingControlledShutdown => RequestedBrokerState::ShutDown,
                    _ if self.may_unfence => RequestedBrokerState::Serve,
                    _ => RequestedBrokerState::Fence,
                };
                ControllerRequest::BrokerHeartbeat(BrokerHeartbeat {
                    broker_id: self.registration.broker_id,
                    broker_epoch,
                    metadata_offset: status.metadata_offset,
                    wish: requested_state,
                    offline_log_dirs: status.offline_log_dirs,
                    cordoned_log_dirs: status.cordoned_log_dirs,
                })
            }
        };
        self.channel.enqueue(now, request);
        Ok(())
    }

    pub(super) fn last_rejection(&self) -> Option<String> {
        self.last_error.as_ref().map(|error| match error {
            RequestError::UnsupportedVersion { version, .. } => format!(
                "its release does not support a feature that is finalized at level {version}"
            ),
            other => other.to_string(),
        })
    }

    pub(super) fn on_failure(&mut self, now: Time) {
        self.is_overdue = false;
        if !mutant!(self.mutants, HeartbeatNotRepeated) {
            self.schedule(now, self.heartbeat_interval);
        }
    }

    pub(super) fn on_response(
        &mut self,
        now: Time,
        outcome: &Result<ControllerResponse, RequestError>,
    ) {
        self.last_error = outcome.as_ref().err().cloned();
        match outcome {
            Ok(ControllerResponse::BrokerRegistered { epoch }) => {
                (self.epoch, self.is_registered) = (Some(*epoch), true);
                self.schedule(now, Time::ZERO);
            }
            Ok(ControllerResponse::Heartbeat(response)) => {
                let heartbeat = self.sent.take().zip(self.channel.controller());
                self.acknowledged = heartbeat.map(|(status, controller)| (status, controller, now));
                let delay = self.on_heartbeat_response(*response);
                self.schedule(now, delay);
            }
            Err(RequestError::Refused(refusal))
                if refusal.error == ErrorCode::StaleBrokerEpoch
                    && self.state < BrokerState::Running
                    && self.registers_again.is_present() =>
            {
                self.is_registered = false;
                self.on_failure(now);
            }
            Ok(_) | Err(_) => self.on_failure(now),
        }
    }

    /// Advances the broker state, and returns the delay until the next heartbeat.
    fn on_heartbeat_response(&mut self, response: HeartbeatReply) -> Time {
        match self.state {
            BrokerState::Starting => {
                if response.is_caught_up {
                    self.state = BrokerState::Recovery;
                }
                return CATCH_UP_HEARTBEAT_INTERVAL;
            }
            BrokerState::Recovery if !response.is_fenced => self.state = BrokerState::Running,
            BrokerState::PendingControlledShutdown if response.should_shut_down => {
                self.state = BrokerState::ShuttingDown;
            }
            BrokerState::PendingControlledShutdown if !self.has_shutdown_response => {
                self.has_shutdown_response = true;
                return SHUTDOWN_FIRST_RETRY_DELAY;
            }
            _ => {}
        }
        self.heartbeat_interval
    }
}
