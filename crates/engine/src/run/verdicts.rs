//! Finds the requests during which the active controller does nothing else, and has its model judge them (LIN-3).

use invariants::StrictProperty;
use invariants::controller_model::{ControllerState, Exchange, Sessions, Verdict};
use node::{Node, Thread};
use quorum_controller::RequestError;
use records::NodeId;
use scenario::Problem;
use world::{AdminRequest, AdminResponse};

use super::Run;
use super::sequential::Open;

impl Run {
    /// The number of requests that LIN-3 has compared with its model.
    pub fn judged_requests(&self) -> u64 {
        self.judged_requests
    }

    /// A warning, if a strict run has requests that LIN-3 has not judged.
    pub(crate) fn unjudged_requests(&self) -> Option<Problem> {
        let (judged, sent) = (self.judged_requests, self.sent_requests);
        let span = self
            .first_metadata_request
            .clone()
            .filter(|_| judged < sent)?;
        let what = format!(
            "LIN-3 has judged only {judged} of the {sent} requests from here on; it needs Kafka 4.1.1 or later and a pause before each request, and models not all: see docs/invariants.md"
        );
        Some(Problem::new(span, what))
    }

    /// The process of a node with the epoch and the state of its controller, if that is active.
    fn controller_state(&self, id: NodeId) -> Option<(&Node, i32, ControllerState)> {
        let node = self.world().machine(id)?.node()?;
        let controller = node.controller()?;
        let (epoch, next_offset) = (
            controller.claim_epoch()?,
            controller.offsets().next_write_offset()?,
        );
        Some((
            node,
            epoch,
            ControllerState::new(self.now(), controller.image().clone(), next_offset),
        ))
    }

    /// Sends a request, and returns its number.
    pub(super) fn send(&mut self, id: NodeId, question: AdminRequest) -> u32 {
        if !self.setting().is_strict {
            return self.world.ask(id, question);
        }
        let request = match &question {
            AdminRequest::Controller(request) => Some(request),
            _ => None,
        };
        let is_alone = self.world().unanswered() == 0
            && self.setting().brokers.is_empty()
            && self.registered.all.is_empty();
        let idle = request
            .filter(|_| self.sequential.is_enabled && is_alone)
            .and_then(|request| {
                let (node, epoch, before) = self.controller_state(id)?;
                let is_idle = node.next_at(Thread::Controller) > self.now()
                    && before.image.hash() == node.image().hash();
                (is_idle && epoch > self.sequential.unknown_until)
                    .then(|| (epoch, request.clone(), before))
            });
        self.sent_requests += u64::from(self.sequential.is_enabled && request.is_some());
        let changes_sessions = request.is_some_and(Sessions::depend_on);
        let number = self.world.ask(id, question);
        let open = idle.map(|(epoch, request, before)| Open {
            number,
            epoch,
            request,
            before,
        });
        let unjudged = &mut self.sequential.unjudged;
        unjudged.extend((changes_sessions && open.is_none()).then_some(number));
        let overlapped = std::mem::replace(&mut self.sequential.open, open);
        unjudged.extend(
            overlapped
                .filter(|it| Sessions::depend_on(&it.request))
                .map(|it| it.number),
        );
        number
    }

    /// After a response that nobody judges.
    pub(super) fn forget_request(&mut self, number: u32) {
        self.judge_response(
            number,
            world::ADMINISTRATOR,
            "",
            &AdminResponse::Disconnected,
        );
    }

    pub(super) fn judge_response(
        &mut self,
        number: u32,
        id: NodeId,
        command: &str,
        response: &AdminResponse,
    ) {
        if !self.setting().is_strict {
            return;
        }
        let open = self.sequential.open.take_if(|open| open.number == number);
        let is_unjudged = self
            .sequential
            .unjudged
            .extract_if(.., |it| *it == number)
            .count()
            > 0;
        let changes_sessions = is_unjudged
            || open
                .as_ref()
                .is_some_and(|it| Sessions::depend_on(&it.request));
        let verdict = open.and_then(|open| self.verdict(&open, id, command, response));
        if *response == AdminResponse::Disconnected
            || (changes_sessions && verdict != Some(Verdict::Right))
        {
            let nodes = self
                .world()
                .machines()
                .filter_map(world::Machine::last_node);
            self.sequential.unknown_until = nodes.map(Node::epoch).max().unwrap_or(0);
        }
        self.judged_requests += u64::from(
            verdict
                .as_ref()
                .is_some_and(|it| *it != Verdict::NotModelled),
        );
        if let Some(Verdict::Wrong(breach)) = verdict {
            let now = self.now();
            self.observer_mut()
                .report(now, id, StrictProperty::EffectsMatch, breach);
        }
    }

    fn verdict(
        &mut self,
        open: &Open,
        id: NodeId,
        command: &str,
        response: &AdminResponse,
    ) -> Option<Verdict> {
        let outcome = match response {
            AdminResponse::Controller(Err(RequestError::TimedOut)) => return None,
            AdminResponse::Controller(outcome) if self.registered.all.is_empty() => outcome,
            _ => return None,
        };
        let (_, _, after) = self
            .controller_state(id)
            .filter(|(_, epoch, _)| *epoch == open.epoch)?;
        if std::mem::replace(&mut self.sequential.epoch, open.epoch) != open.epoch {
            self.sequential.sessions = Sessions::default();
        }
        let config = self.world.machine(id)?.node()?.config().server();
        Some(self.sequential.sessions.judge(
            Exchange::new(config, &open.request, outcome, [&open.before, &after]),
            command,
        ))
    }
}
