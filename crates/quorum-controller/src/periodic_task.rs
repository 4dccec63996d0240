//! The periodic tasks of an active controller, and their intervals (`4.4:…/controller/PeriodicTaskControlManager.java`).

use determinism::Time;

use crate::config::{BackgroundWork, ControllerConfig};

/// The periodic work of an active controller.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr, strum::VariantArray,
)]
#[strum(serialize_all = "camelCase")]
pub enum PeriodicTask {
    WriteNoOpRecord,
    /// Fences a broker whose session has expired.
    MaybeFenceStaleBroker,
    ElectPreferred,
    /// Elects leaders for leaderless partitions that have unclean leader election enabled.
    ElectUnclean,
    ExpireDelegationTokens,
    /// Logs statistics about event processing times.
    GeneratePeriodicPerformanceMessage,
}

/// The scheduling state of `ElectPreferred` or `ElectUnclean` in Kafka 3.9.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TaskSchedule {
    /// The task is scheduled. A failed task also stays in this state.
    Scheduled,
    /// The task is not scheduled, and will next run after its regular interval.
    RunAfterInterval,
    /// The task is not scheduled, and will next run after a short delay, because it may have more work.
    RunSoon,
}

/// `QuorumController`'s default interval between checks for unclean elections.
const UNCLEAN_ELECTION_INTERVAL: Time = Time::from_millis(300_000);
/// `delegation.token.expiry.check.interval.ms`
const TOKEN_EXPIRY_INTERVAL: Time = Time::from_millis(3_600_000);
/// The interval of `EventPerformanceMonitor`.
const PERFORMANCE_INTERVAL: Time = Time::from_millis(60_000);

impl PeriodicTask {
    /// Kafka's name of the task.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The interval of the task; `None` if the task is disabled.
    pub(crate) fn period(self, config: &ControllerConfig) -> Option<Time> {
        match self {
            _ if !self.is_enabled(config) => None,
            PeriodicTask::WriteNoOpRecord => config.max_idle_interval,
            PeriodicTask::MaybeFenceStaleBroker => {
                let interval = Time::from_micros(config.session_timeout.as_micros() / 8);
                Some(interval.max(Time::from_millis(1)))
            }
            PeriodicTask::ElectPreferred => config.leader_imbalance_check_interval,
            PeriodicTask::ElectUnclean => Some(UNCLEAN_ELECTION_INTERVAL),
            PeriodicTask::ExpireDelegationTokens => Some(TOKEN_EXPIRY_INTERVAL),
            PeriodicTask::GeneratePeriodicPerformanceMessage => Some(PERFORMANCE_INTERVAL),
        }
    }

    pub(crate) fn is_enabled(self, config: &ControllerConfig) -> bool {
        match config.background_work {
            BackgroundWork::Everything => true,
            BackgroundWork::NoOpRecords => self == PeriodicTask::WriteNoOpRecord,
        }
    }
}
