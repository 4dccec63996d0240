//! Sends admin requests, and reports them and their responses to the invariants, such as the linearizability checks LIN-1 to LIN-3.

use invariants::Observed;
use invariants::controller_model::ControllerState;
use invariants::inspection::{ActiveController, Inspection, ObservedResponse};
use invariants::observation::{AdminChange, AdminOutcome};
use itertools::Itertools as _;
use node::{NodeView, Payload, Thread};
use quorum_controller::ControllerRequest;
use quorum_controller::request::Execution;
use records::NodeId;
use scenario::Problem;
use world::{AdminRequest, AdminResponse, Machine, World};

use super::Run;
use super::admin_changes::{classify_response, possible_changes, single_change};
use super::responses::{LastRequest, command_kind};

fn active_controller(world: &World, id: NodeId) -> Option<ActiveController<'_>> {
    let node = world.machine(id)?.process()?;
    let (epoch, next_offset) = (node.claim_epoch()?, node.next_write_offset()?);
    Some(ActiveController {
        epoch,
        state: ControllerState::new(world.now(), node.active_image()?.clone(), next_offset),
        config: node.config().server(),
        last_periodic_change: node.last_periodic_change(),
    })
}

impl Run {
    /// Sends a request to a node. The journal will contain the response, together with `command`.
    pub fn send_request(&mut self, node: NodeId, admin_request: AdminRequest, command: String) {
        let (kind, now) = (command_kind(&admin_request), self.now());
        let deleted_by_id = self.deletions_by_id(node, &admin_request);
        let single = single_change(&admin_request);
        let modelled = self.model_request(node, &admin_request);
        let mut possible = possible_changes(&admin_request);
        possible.extend(deleted_by_id);
        possible.retain(|change| single.as_ref().is_none_or(|(single, _)| single != change));
        let number = self.send(node, admin_request);
        if let Some((request, server)) = &modelled {
            let requested = Observed::Requested {
                number,
                request,
                server,
            };
            self.observer.check(now, node, requested);
        }
        self.output_log.requests.insert(number, (now, None));
        self.requests.open.insert(number, (node, command, kind));
        self.requests.last = Some(LastRequest {
            number: Some(number),
            code: None,
        });
        // The response decides only the outcome of the `single` change, so all other changes are inconclusive from the start.
        let possible = possible
            .iter()
            .map(|change| (change, Some(AdminOutcome::Inconclusive)));
        // A validate-only change must never be applied, so it is reported to the invariants as refused.
        let single = single.iter().map(|(change, execution)| {
            let is_dry_run = *execution == Execution::ValidateOnly;
            (change, is_dry_run.then_some(AdminOutcome::Refused))
        });
        for (change, known_outcome) in possible.chain(single) {
            self.observer
                .check(now, node, Observed::change_requested(number, change));
            if let Some(answer) = known_outcome {
                self.observer
                    .check(now, node, Observed::Answered { number, answer });
            }
        }
        self.observe(node);
    }

    /// The changes that a request may make if it deletes topics by id. The invariants know topics by name.
    fn deletions_by_id(&self, node: NodeId, request: &AdminRequest) -> Vec<AdminChange> {
        let (AdminRequest::Controller(ControllerRequest::DeleteTopicsById(ids)), Some(process)) =
            (request, self.process(node))
        else {
            return Vec::new();
        };
        let topics = ids
            .iter()
            .filter_map(|id| process.newest_image().topics().by_id(*id));
        topics
            .map(|topic| AdminChange::DeleteTopic(topic.name().to_owned()))
            .collect()
    }

    pub(super) fn send(&mut self, id: NodeId, admin_request: AdminRequest) -> u32 {
        if !self.spec.is_strict {
            return self.world.send_admin_request(id, admin_request);
        }
        let request = match &admin_request {
            // The sequential model does not cover injected errors and controller unregistrations.
            AdminRequest::Controller(
                ControllerRequest::MeetBug | ControllerRequest::UnregisterController(_),
            ) => None,
            AdminRequest::Controller(request) => Some(request),
            _ => None,
        };
        let (now, number) = (self.now(), self.world.next_request_number());
        self.observer
            .inspect(now, id, &Inspection::Sent { number, request });
        self.world.send_admin_request(id, admin_request)
    }

    /// Reports to LIN-3 the request that the last event has processed on a modelled node, or brought to a real one.
    #[inline]
    pub(super) fn report_controller_request(&mut self) {
        let Some(node) = self.world.touched_machine().and_then(Machine::process) else {
            return;
        };
        let (id, now) = (node.id(), self.world.now());
        let admin_number = |sender, number| (sender == world::ADMINISTRATOR).then_some(number);
        if node.model().is_none() {
            let requests = node.open_controller_requests().enumerate();
            let Some((index, (token, sender, payload))) = requests.last() else {
                return;
            };
            let update;
            let (number, request) = match payload {
                Payload::Controller { number, request } => (*number, &**request),
                Payload::UpdateFeatures {
                    number,
                    update: levels,
                } => {
                    update = ControllerRequest::UpdateFeatures(levels.clone());
                    (*number, &update)
                }
                _ => return,
            };
            let (number, has_rival) = (admin_number(sender, number), index > 0);
            let arrived = Inspection::Arrived {
                number,
                node,
                request,
                token,
                has_rival,
                now,
            };
            self.observer.inspect(now, id, &arrived);
        } else if self.world.touched_thread() == Some(Thread::Controller)
            && let Some((processed, (sender, number))) = node.processed_request()
        {
            // A known bug is behaviour that the run asks for. A proposed change is not, so that LIN-3 shows what it changes.
            let has_changes =
                !self.spec.changes.is_empty() || !self.spec.variation.varied.is_empty();
            let unchanged = has_changes.then(|| self.spec.rules_with_bugs(node.rules().release));
            let inspection = Inspection::Processed {
                number: admin_number(sender, number),
                node,
                processed,
                rules: unchanged.as_ref().unwrap_or(node.rules()),
            };
            self.observer.inspect(now, id, &inspection);
        }
    }

    /// Reports a completed request to LIN-3, which compares its effects with a sequential model of the controller. `receiver` is the
    /// target node and the command text; without it, the response is treated as lost.
    pub(super) fn report_completion(
        &mut self,
        number: u32,
        receiver: Option<(NodeId, &str)>,
        response: &AdminResponse,
    ) {
        if !self.spec.is_strict {
            return;
        }
        let (id, command) = receiver.unwrap_or((world::ADMINISTRATOR, ""));
        let outcome = match response {
            AdminResponse::Controller(outcome) => Some(outcome),
            _ => None,
        };
        let active = outcome.and_then(|_| active_controller(&self.world, id));
        let reply = outcome.zip(active.as_ref());
        let nodes = self.world.machines().filter_map(Machine::last_process);
        let inspection = Inspection::Received {
            number,
            response: reply.map(|(outcome, controller)| ObservedResponse {
                command,
                outcome,
                controller,
            }),
            is_lost: receiver.is_none() || *response == AdminResponse::Disconnected,
            highest_epoch: nodes.map(NodeView::epoch).max().unwrap_or(0),
        };
        self.observer.inspect(self.world.now(), id, &inspection);
    }

    /// Reports a response to the linearizability checks (LIN-1, LIN-2), or, if it lists the finalized features (`Told`), to FEAT-1.
    pub(super) fn report_response(
        &mut self,
        number: u32,
        node: NodeId,
        admin_response: &AdminResponse,
    ) {
        let now = self.now();
        if self.spec.is_strict {
            let response = &super::admin_model::convert_response(admin_response);
            self.observer
                .check(now, node, Observed::Responded { number, response });
        }
        if let AdminResponse::Told(features) = admin_response {
            let (epoch, levels) = (features.epoch, &features.levels);
            self.observer
                .check(now, node, Observed::features_reported(epoch, levels));
            return;
        }
        let mut answer = classify_response(admin_response);
        if answer == AdminOutcome::Refused && self.spec.has_auto_join() {
            // An auto-joining controller may have requested the same change, so a refusal is inconclusive.
            answer = AdminOutcome::Inconclusive;
        }
        self.observer
            .check(now, node, Observed::Answered { number, answer });
    }

    /// Reports the requests that have reached a controller, from any client, and the responses to them.
    #[inline]
    pub(super) fn report_controller_messages(&mut self) {
        for message in self.world.take_controller_messages() {
            let key = message.key;
            let inspection = match (&message.request, &message.response) {
                (Some(request), _) => Inspection::RequestArrived { key, request },
                (None, Some(outcome)) => Inspection::ResponseSent { key, outcome },
                (None, None) => continue,
            };
            self.observer
                .inspect(self.world.now(), message.node, &inspection);
        }
    }

    /// The number of requests that LIN-3 has compared with its model.
    pub fn checked_request_count(&self) -> u64 {
        self.observer.invariants().effect_check_counts().0
    }

    /// A warning at the first command that changes metadata, if LIN-3 could not check some requests.
    pub(crate) fn lin3_coverage_warning(&self) -> Option<Problem> {
        let span = self.requests.first_change.clone()?;
        let unchecked = self.observer.invariants().unchecked_requests();
        let reasons: String = unchecked
            .iter()
            .map(|(skip, count)| format!(" {count} for {}: {}", skip.name(), skip.reason()))
            .join("");
        let message = format!("LIN-3 could not check some requests.{reasons}");
        (!unchecked.is_empty()).then(|| Problem::new(span, message))
    }
}
