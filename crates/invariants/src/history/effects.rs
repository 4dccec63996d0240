//! LIN-3: finds the requests during which the active controller does nothing else, and compares their effect with the model.

use protocol::controller::{ControllerRequest, RequestError};

use crate::Breach;
use crate::controller_model::{ControllerState, Exchange, Sessions, Verdict};
use crate::inspection::{ActiveController, Inspection, ObservedResponse};

#[derive(Clone, Debug, Default)]
pub(super) struct Effects {
    pending: Option<PendingRequest>,
    sessions: Sessions,
    sessions_epoch: i32, // the leader epoch that `sessions` belongs to
    /// The last leader epoch in which the model's broker sessions are unreliable, because an unchecked request may have changed them.
    sessions_unknown_until: i32,
    /// The numbers of the in-flight requests that can change the broker sessions, but will not be compared with the model.
    unchecked_requests: Vec<u32>,
    pub(super) sent_count: u64,
    pub(super) compared_count: u64,
}

#[derive(Clone, Debug)]
struct PendingRequest {
    number: u32,
    epoch: i32,
    request: ControllerRequest,
    before: ControllerState,
}

impl Effects {
    #[inline]
    pub(super) fn inspect(&mut self, event: &Inspection<'_>) -> Result<(), Breach> {
        match *event {
            Inspection::Sent {
                number,
                request,
                idle_controller,
            } => {
                self.on_sent(number, request, idle_controller);
                Ok(())
            }
            Inspection::Received {
                number,
                response,
                is_lost,
                highest_epoch,
            } => self.on_received(number, response, is_lost, highest_epoch),
            _ => Ok(()),
        }
    }

    fn on_sent(
        &mut self,
        number: u32,
        request: Option<&ControllerRequest>,
        idle_controller: Option<&ActiveController<'_>>,
    ) {
        self.sent_count += u64::from(request.is_some());
        let controller =
            idle_controller.filter(|controller| controller.epoch > self.sessions_unknown_until);
        let pending = request
            .zip(controller)
            .map(|(request, controller)| PendingRequest {
                number,
                epoch: controller.epoch,
                request: request.clone(),
                before: controller.state.clone(),
            });
        if pending.is_none() && request.is_some_and(Sessions::are_affected_by) {
            self.unchecked_requests.push(number);
        }
        let previous_request = std::mem::replace(&mut self.pending, pending);
        let previous_request =
            previous_request.filter(|request| Sessions::are_affected_by(&request.request));
        self.unchecked_requests
            .extend(previous_request.map(|request| request.number));
    }

    fn on_received(
        &mut self,
        number: u32,
        response: Option<ObservedResponse<'_>>,
        may_still_arrive: bool,
        highest_epoch: i32,
    ) -> Result<(), Breach> {
        let pending = self.pending.take_if(|pending| pending.number == number);
        let changes_sessions = self
            .unchecked_requests
            .extract_if(.., |other| *other == number)
            .count()
            > 0
            || pending
                .as_ref()
                .is_some_and(|request| Sessions::are_affected_by(&request.request));
        let verdict = pending
            .zip(response)
            .map(|(pending, response)| self.check(&pending, response));
        let verdict = verdict.unwrap_or(Verdict::NotModelled);
        if may_still_arrive || (changes_sessions && verdict != Verdict::Right) {
            self.sessions_unknown_until = highest_epoch;
        }
        self.compared_count += u64::from(verdict != Verdict::NotModelled);
        match verdict {
            Verdict::Wrong(breach) => Err(breach),
            _ => Ok(()),
        }
    }

    fn check(&mut self, pending: &PendingRequest, response: ObservedResponse<'_>) -> Verdict {
        let after = response.controller;
        let was_idle = after.last_periodic_change < Some(pending.before.next_offset);
        if after.epoch != pending.epoch
            || !was_idle
            || *response.outcome == Err(RequestError::TimedOut)
        {
            return Verdict::NotModelled;
        }
        if std::mem::replace(&mut self.sessions_epoch, pending.epoch) != pending.epoch {
            self.sessions = Sessions::default();
        }
        let states = [&pending.before, &after.state];
        let exchange = Exchange::new(after.config, &pending.request, response.outcome, states);
        self.sessions.check(exchange, response.command)
    }
}
