//! Decides whether the injected fault has cost a request its response, and which lines of the scenario depend on that request.
//!
//! Kafka promises nothing for such a request. What depends on it is found by experiment: it is what fails if the request is lost on its
//! way, and no other fault is injected.

use determinism::Time;
use engine::judge::{Judgement, UnacknowledgedRequest};
use engine::playback::run;
use scenario::action::{MessageKind, NetworkAction};
use scenario::document::{ScenarioLine, Statement};
use scenario::verbs::time::Timing;
use scenario::{Command, Scenario, Span};
use world::ADMINISTRATOR;

use super::point::{DOWNTIME, SweepPoint};
use crate::inputs::ScenarioInputs;
use crate::shrink::file_loader;
use crate::timeouts::ALL_TIMEOUTS;

/// The requests that got no definite response because of the fault, and what is therefore not judged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct LostRequests {
    /// The positions of the requests in the scenario.
    pub requests: Vec<Span>,
    /// The positions of the other lines that failed, and that fail without these requests too.
    pub unjudged: Vec<Span>,
}

impl LostRequests {
    /// Removes from `judgement` the failures that follow from the requests that the injected faults `can_cost` their responses.
    /// `fault_free` is the judgement of `inputs`, which have no such faults.
    pub(crate) fn excuse(
        judgement: &mut Judgement,
        can_cost: impl Fn(&UnacknowledgedRequest) -> bool,
        inputs: ScenarioInputs<'_>,
        fault_free: &Judgement,
    ) -> Self {
        let unacknowledged = judgement.unacknowledged_requests();
        let count = |requests: &[UnacknowledgedRequest], span| {
            requests.iter().filter(|other| other.span == span).count()
        };
        let is_lost = |request: &&UnacknowledgedRequest| {
            let span = || request.span.clone();
            can_cost(request)
                && count(unacknowledged, span())
                    > count(fault_free.unacknowledged_requests(), span())
        };
        let lost = unacknowledged.iter().filter(is_lost);
        let requests: Vec<Span> = lost.map(|request| request.span.clone()).collect();
        let mut unjudged = Vec::new();
        if !requests.is_empty() && judgement.failed_lines().next().is_some() {
            let lines = with_lost_requests(&inputs.scenario.lines, &requests);
            let reference = run(
                &Scenario { lines },
                inputs.options,
                &mut file_loader(inputs.files),
            );
            let reference = reference.map_or_default(|outcome| outcome.judgement);
            unjudged = judgement.excuse_lost_requests(&requests, &reference);
        }
        LostRequests { requests, unjudged }
    }
}

/// Whether the fault can be the reason why a request has no definite response.
pub(super) fn can_cost(
    point: &SweepPoint,
    start_time: Time,
    request: &UnacknowledgedRequest,
) -> bool {
    if request.is_pending {
        // A crash closes the connection, and a leader that resigns responds. Otherwise, the controller owes a response.
        return matches!(point, SweepPoint::Loss { from, to, .. } if [from, to].contains(&&ADMINISTRATOR));
    }
    let recovered_at: Time = point.at() + DOWNTIME + start_time + ALL_TIMEOUTS;
    request.at <= recovered_at
}

/// The lines with a `drop` before each of these requests, at the same moment.
fn with_lost_requests(lines: &[ScenarioLine], requests: &[Span]) -> Vec<ScenarioLine> {
    let mut changed = Vec::new();
    for mut line in lines.iter().cloned() {
        if let ScenarioLine::Statement(Statement { command, .. }) = &mut line {
            if let Command::Timing(Timing::Repeat(_, body)) = &mut command.value {
                *body = with_lost_requests(body, requests);
            } else if requests.contains(&command.span) {
                let mut drop = command.value.clone();
                *drop.inner_mut() = NetworkAction::drop_next(MessageKind::Any, 1, 0).into();
                changed.push(drop.into());
            }
        }
        changed.push(line);
    }
    changed
}
