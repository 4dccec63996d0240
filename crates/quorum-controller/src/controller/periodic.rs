//! The periodic work of an active controller (`4.4:…/PeriodicTaskControlManager.java`; separate deferred events in
//! `3.9:…/QuorumController.java`).

use determinism::Time;
use determinism::java::{HashTable, hash_string};
use records::feature::{Capability, METADATA_VERSION};
use records::metadata::{MetadataRecord, NoOpRecord, VersionedRecord};
use releases::controller::PeriodicTasks;
use releases::replication::UncleanElections;
use strum::VariantArray as _;

use super::Controller;
use super::event::ControllerEvent;
use crate::heartbeats::Heartbeats;
use crate::periodic_task::{PeriodicTask, TaskSchedule};
use crate::result::{ControllerResult, MoreWork, WriteFailure};
use crate::{broker_control, election};

/// Delay before the next run of a task that has more to do.
const MORE_WORK_DELAY: Time = Time::from_millis(10);
const FAILURE_RETRY_DELAY: Time = Time::from_millis(300_000);

impl Controller {
    fn schedule(&mut self, task: PeriodicTask, deadline: Time) {
        self.queue
            .schedule(task, deadline, ControllerEvent::Task(task));
    }

    pub(super) fn start_periodic_tasks(&mut self, now: Time) {
        match self.rules.controller.periodic_tasks {
            PeriodicTasks::TaskManager => {
                let mut tasks = PeriodicTask::VARIANTS.to_vec();
                // Kafka schedules the tasks in the iteration order of a hash map that is keyed by name.
                HashTable::new().sort(&mut tasks, |task| hash_string(task.name()));
                for task in tasks {
                    if let Some(period) = task.period(&self.config) {
                        self.schedule(task, now + period);
                    }
                }
            }
            PeriodicTasks::DeferredEvents => {
                self.schedule_elections(now);
                self.schedule_no_op(now);
            }
        }
    }

    pub(super) fn cancel_periodic_tasks(&mut self) {
        for &task in PeriodicTask::VARIANTS {
            self.queue.cancel(task);
        }
        self.preferred_election_schedule = TaskSchedule::RunAfterInterval;
        self.unclean_election_schedule = TaskSchedule::RunAfterInterval;
    }

    /// Runs a task and returns its records. Also reschedules the task.
    pub(super) fn run_task(
        &mut self,
        now: Time,
        task: PeriodicTask,
    ) -> Result<ControllerResult, WriteFailure> {
        let outcome = self.generate_task_records(now, task);
        match self.rules.controller.periodic_tasks {
            PeriodicTasks::TaskManager => {
                let delay = match &outcome {
                    Ok((_, MoreWork::Maybe)) => Some(MORE_WORK_DELAY),
                    Ok((_, MoreWork::No)) => task.period(&self.config),
                    Err(_) => Some(FAILURE_RETRY_DELAY),
                };
                if let Some(delay) = delay {
                    self.schedule(task, now + delay);
                }
                let (records, _) =
                    outcome.map_err(|cause| WriteFailure::TaskFailed(task, cause.into()))?;
                Ok(ControllerResult::splittable(records))
            }
            PeriodicTasks::DeferredEvents => {
                let (records, more_work) = outcome?;
                let next = match more_work {
                    MoreWork::Maybe => TaskSchedule::RunSoon,
                    MoreWork::No => TaskSchedule::RunAfterInterval,
                };
                match task {
                    PeriodicTask::WriteNoOpRecord => self.schedule_no_op(now),
                    PeriodicTask::MaybeFenceStaleBroker => self.reschedule_fencing(now),
                    PeriodicTask::ElectPreferred => self.preferred_election_schedule = next,
                    PeriodicTask::ElectUnclean => self.unclean_election_schedule = next,
                    PeriodicTask::ExpireDelegationTokens
                    | PeriodicTask::GeneratePeriodicPerformanceMessage => {}
                }
                Ok(ControllerResult::splittable(records))
            }
        }
    }

    fn generate_task_records(
        &mut self,
        now: Time,
        task: PeriodicTask,
    ) -> Result<(Vec<VersionedRecord>, MoreWork), WriteFailure> {
        match task {
            PeriodicTask::WriteNoOpRecord => {
                let record = VersionedRecord::new(0, NoOpRecord::default());
                Ok((vec![record], MoreWork::No))
            }
            PeriodicTask::MaybeFenceStaleBroker => {
                let (view, heartbeats, _) = self.active_state()?;
                broker_control::fence_one_stale_broker(view, heartbeats, now)
            }
            PeriodicTask::ElectPreferred => election::balance_leaders(self.view()),
            PeriodicTask::ElectUnclean => election::elect_unclean_leaders(self.view()),
            PeriodicTask::ExpireDelegationTokens
            | PeriodicTask::GeneratePeriodicPerformanceMessage => Ok((Vec::new(), MoreWork::No)),
        }
    }

    fn schedule_no_op(&mut self, now: Time) {
        let task = PeriodicTask::WriteNoOpRecord;
        if let Some(interval) = self.config.max_idle_interval
            && !self.queue.is_scheduled(task)
            && self.view().supports(Capability::NoOpRecord)
        {
            self.schedule(task, now + interval);
        }
    }

    /// Schedules the check for stale brokers at the earliest session expiry. Only Kafka 3.9 and older do so.
    pub(super) fn reschedule_fencing(&mut self, now: Time) {
        if self.rules.controller.periodic_tasks == PeriodicTasks::TaskManager {
            return;
        }
        let task = PeriodicTask::MaybeFenceStaleBroker;
        let heartbeats = self
            .heartbeats
            .as_ref()
            .filter(|_| task.is_enabled(&self.config));
        let next = heartbeats.and_then(Heartbeats::next_expiry);
        match next {
            Some(deadline) => self.schedule(task, deadline.max(now)),
            None => self.queue.cancel(task),
        }
    }

    /// Schedules preferred and unclean leader elections if any partition needs one. Only Kafka 3.9 and older do so.
    pub(super) fn schedule_elections(&mut self, now: Time) {
        if self.rules.controller.periodic_tasks == PeriodicTasks::TaskManager {
            return;
        }
        let delay_for = |schedule, interval| match schedule {
            TaskSchedule::RunSoon => MORE_WORK_DELAY,
            TaskSchedule::RunAfterInterval | TaskSchedule::Scheduled => interval,
        };
        if let Some(interval) = PeriodicTask::ElectPreferred.period(&self.config)
            && self.preferred_election_schedule != TaskSchedule::Scheduled
            && !self.offsets.state().imbalanced_partitions.is_empty()
        {
            let delay = delay_for(self.preferred_election_schedule, interval);
            self.schedule(PeriodicTask::ElectPreferred, now + delay);
            self.preferred_election_schedule = TaskSchedule::Scheduled;
        }
        if let Some(interval) = PeriodicTask::ElectUnclean.period(&self.config)
            && self.rules.replication.unclean_elections == UncleanElections::Configurable
            && self.unclean_election_schedule != TaskSchedule::Scheduled
            && self.offsets.state().isr_index.has_leaderless_partitions()
        {
            let delay = delay_for(self.unclean_election_schedule, interval);
            self.schedule(PeriodicTask::ElectUnclean, now + delay);
            self.unclean_election_schedule = TaskSchedule::Scheduled;
        }
    }

    /// In Kafka 3.9, the active controller starts or stops writing `NoOpRecord`s when the metadata.version changes.
    pub(super) fn update_no_op_schedule(&mut self, now: Time, record: &VersionedRecord) {
        match (self.rules.controller.periodic_tasks, &record.record) {
            (PeriodicTasks::DeferredEvents, MetadataRecord::FeatureLevel(feature))
                if feature.name == METADATA_VERSION =>
            {
                if self.view().supports(Capability::NoOpRecord) {
                    self.schedule_no_op(now);
                } else {
                    self.queue.cancel(PeriodicTask::WriteNoOpRecord);
                }
            }
            _ => {}
        }
    }
}
