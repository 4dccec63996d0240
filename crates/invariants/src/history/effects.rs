//! LIN-3: compares the response and the effect of each request with the model.
//!
//! A modelled controller shows its state before and after each request. A real one shows only its published image, so a request is
//! compared only if nothing else happened between its arrival and its response.

use std::collections::BTreeMap;
use std::fmt;

use determinism::Time;
use image::MetadataImage;
use node::{NodeView, ProcessedRequest};
use protocol::controller::{ControllerRequest, ControllerResponse, RequestError};
use records::NodeId;
use releases::{KNOWN_BUGS, Rules};

use crate::committed_history::ReplayResult;
use crate::controller_model::{
    Circumstances, ControllerState, Exchange, Objection, Sessions, compare_responses,
};
use crate::inspection::{Inspection, ObservedResponse};
use crate::logs::Logs;
use crate::{Breach, Coverage, Observed, Skip};

#[derive(Clone, Default)]
pub(crate) struct Effects {
    pub(crate) coverage: Coverage,
    controllers: BTreeMap<NodeId, Controller>,
    /// The admin requests that have no response yet, by number.
    pending: BTreeMap<u32, Progress>,
    sent_count: u64,
    /// The number of admin requests that were compared.
    compared_count: u64,
    /// The number of requests of administrators and brokers that were not compared, for each reason.
    unchecked: BTreeMap<Skip, u64>,
}

/// This output is hashed to detect equal simulation states, so it has only what the nodes do not have themselves.
impl fmt::Debug for Effects {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_wrong =
            |progress: &&Progress| matches!(progress, Progress::Processed { result: Err(_), .. });
        f.debug_list()
            .entries(self.pending.values().filter(is_wrong))
            .finish()
    }
}

/// What the model knows about the controller of one process.
#[derive(Clone, Debug, Default)]
struct Controller {
    /// The leader epoch that `sessions` belongs to.
    epoch: i32,
    sessions: Sessions,
    last_token: Option<u64>,
    /// Whether the published image of a real node differs from the committed log. It is then not its controller's state.
    has_wrong_image: bool,
}

/// The sessions of the controller on `node` in `epoch`.
fn sessions(
    controllers: &mut BTreeMap<NodeId, Controller>,
    node: NodeId,
    epoch: i32,
) -> &mut Sessions {
    let controller = controllers.entry(node).or_default();
    if std::mem::replace(&mut controller.epoch, epoch) != epoch {
        controller.sessions = Sessions::default();
    }
    &mut controller.sessions
}

#[derive(Clone, Debug)]
enum Progress {
    /// No active controller has the request. If that stays so, there is nothing to compare.
    Sent,
    /// A modelled controller has processed it. A violation is reported with the response, which names the command.
    Processed {
        result: Result<(), Objection>,
        prepared: Result<ControllerResponse, RequestError>,
        name: &'static str,
    },
    /// A real controller has it, and no other request.
    Arrived(Box<Arrival>),
}

#[derive(Clone, Debug)]
struct Arrival {
    node: NodeId,
    epoch: i32,
    request: ControllerRequest,
    before: ControllerState,
}

/// Compares an exchange of a real node with the model of its release. The build may have fixed one of that release's known bugs.
fn compare_real(
    sessions: &mut Sessions,
    exchange: Exchange<'_>,
    rules: &Rules,
    coverage: &mut Coverage,
) -> Result<(), Objection> {
    let before = sessions.clone();
    let result = sessions.compare(exchange, Circumstances::of_idle(rules), coverage);
    if matches!(result, Ok(()) | Err(Objection::Unchecked(_))) {
        return result;
    }
    let bugs = KNOWN_BUGS
        .iter()
        .filter(|bug| bug.is_in(rules.release.base()));
    for fixed in bugs.filter_map(|bug| rules.without(bug.id).ok()) {
        let (mut after, circumstances) = (before.clone(), Circumstances::of_idle(&fixed));
        if after
            .compare(exchange, circumstances, &mut Coverage::default())
            .is_ok()
        {
            coverage.excuse(Skip::FixedBug);
            *sessions = after;
            return Ok(());
        }
    }
    result
}

/// Whether LIN-3 is about this kind of request.
fn is_in_scope(request: &ControllerRequest) -> bool {
    !matches!(
        request,
        ControllerRequest::RegisterController(_)
            | ControllerRequest::UnregisterController(_)
            | ControllerRequest::UpdateFeatures(_)
            | ControllerRequest::WriteRecords(_)
            | ControllerRequest::MeetBug
    )
}

impl Effects {
    /// The number of admin requests that were compared, and the number that were sent.
    pub(crate) fn counts(&self) -> (u64, u64) {
        (self.compared_count, self.sent_count)
    }

    /// The number of unchecked requests for each reason, including those whose result is still open.
    pub(crate) fn unchecked(&self) -> BTreeMap<Skip, u64> {
        let mut unchecked = self.unchecked.clone();
        for progress in self.pending.values() {
            let reason = match progress {
                Progress::Sent | Progress::Processed { result: Ok(()), .. } => continue,
                Progress::Processed {
                    result: Err(Objection::Unchecked(reason)),
                    ..
                } => *reason,
                Progress::Processed { .. } | Progress::Arrived(_) => Skip::LostResponse,
            };
            *unchecked.entry(reason).or_default() += 1;
        }
        unchecked
    }

    #[inline]
    pub(crate) fn observe(&mut self, logs: &Logs, node: NodeId, event: &Observed<'_>) {
        match event {
            Observed::Started => _ = self.controllers.remove(&node),
            Observed::Image(view) if view.rules.release.runs_on_jars() => {
                let is_wrong = matches!(logs.replays.result, ReplayResult::Differs(_));
                self.controllers.entry(node).or_default().has_wrong_image = is_wrong;
            }
            _ => {}
        }
    }

    fn has_wrong_image(&self, node: NodeId) -> bool {
        let controller = self.controllers.get(&node);
        controller.is_some_and(|controller| controller.has_wrong_image)
    }

    #[inline]
    pub(crate) fn inspect(&mut self, id: NodeId, event: &Inspection<'_>) -> Result<(), Breach> {
        match *event {
            Inspection::Sent {
                number,
                request: Some(_),
            } => {
                self.sent_count += 1;
                self.pending.insert(number, Progress::Sent);
            }
            Inspection::Processed {
                number,
                node,
                processed,
                rules,
            } => {
                return self.on_processed(number, node, processed, rules);
            }
            Inspection::Arrived {
                number,
                node,
                request,
                token,
                has_rival,
                now,
            } => {
                let controller = self.controllers.entry(id).or_default();
                if controller.last_token < Some(token) {
                    controller.last_token = Some(token);
                    self.on_arrived(number, node, request, has_rival, now);
                }
            }
            Inspection::Received {
                number,
                response,
                is_lost,
                highest_epoch,
            } => {
                return self.on_received(number, response, is_lost, highest_epoch);
            }
            _ => {}
        }
        Ok(())
    }

    /// Counts a result, and returns its violation.
    fn record(
        &mut self,
        result: Result<(), Objection>,
        command: &str,
        is_admin: bool,
    ) -> Result<(), Breach> {
        let result = match result.map_err(|objection| objection.into_breach(command)) {
            Err(Err(reason)) => {
                self.skip(reason);
                return Ok(());
            }
            Err(Ok(breach)) => Err(breach),
            Ok(()) => Ok(()),
        };
        self.coverage.mark();
        self.compared_count += u64::from(is_admin);
        result
    }

    fn skip(&mut self, reason: Skip) {
        *self.unchecked.entry(reason).or_default() += 1;
    }

    fn on_processed(
        &mut self,
        number: Option<u32>,
        node: NodeView<'_>,
        processed: &ProcessedRequest,
        rules: &Rules,
    ) -> Result<(), Breach> {
        let (request, outcome) = (&processed.request, &processed.outcome);
        let Some(controller) = node.model().and_then(node::Node::controller) else {
            return Ok(());
        };
        let is_injected = matches!(request, ControllerRequest::WriteRecords(_));
        // With `NOT_CONTROLLER`, the controller has found that it may not write.
        if !(is_in_scope(request) || is_injected)
            || matches!(outcome, Err(RequestError::NotController { .. }))
        {
            return Ok(());
        }
        let sessions = sessions(&mut self.controllers, node.id(), processed.epoch);
        let before = ControllerState::new(
            processed.queued_at,
            processed.image_before.clone(),
            processed.next_offset_before,
        );
        if is_injected {
            sessions.begin(&before, rules);
            sessions.forget(request);
            return Ok(());
        }
        let offsets = controller.offsets();
        let result = match offsets.next_write_offset() {
            None => Err(Objection::Unchecked(Skip::ControllerFailure)),
            Some(next_offset) => {
                let after =
                    ControllerState::new(processed.at, controller.image().clone(), next_offset);
                let stable = offsets.last_stable_offset();
                let committed = || Some(offsets.timeline().state_at(stable)?.image());
                let circumstances = Circumstances {
                    rules,
                    committed: committed(),
                    has_backlog: controller.queued_events().next().is_some(),
                };
                let exchange = Exchange {
                    config: node.config().server(),
                    request,
                    outcome,
                    states: [&before, &after],
                };
                sessions.compare(exchange, circumstances, &mut self.coverage)
            }
        };
        let name = request.name();
        match number.and_then(|number| self.pending.get_mut(&number)) {
            Some(progress @ Progress::Sent) => {
                *progress = Progress::Processed {
                    result,
                    prepared: outcome.clone(),
                    name,
                };
                Ok(())
            }
            _ => self.record(result, name, false),
        }
    }

    fn on_arrived(
        &mut self,
        number: Option<u32>,
        node: NodeView<'_>,
        request: &ControllerRequest,
        has_rival: bool,
        now: Time,
    ) {
        let Some((epoch, next_offset)) = node.claim_epoch().zip(node.next_write_offset()) else {
            return;
        };
        let id = node.id();
        let is_here = |_: &u32, progress: &mut Progress| matches!(progress, Progress::Arrived(arrival) if arrival.node == id);
        let earlier: Vec<_> = self.pending.extract_if(.., is_here).collect();
        for (_, progress) in earlier {
            if let Progress::Arrived(arrival) = progress {
                self.give_up(&arrival, Skip::RequestOverlap);
            }
        }
        if !is_in_scope(request) {
            return;
        }
        let has_activated = node
            .activations()
            .last()
            .is_some_and(|activation| activation.epoch == epoch);
        let image = node.active_image().filter(|_| has_activated);
        // Without the image, an epoch begins with no known session.
        let known_image = image.cloned().unwrap_or_else(MetadataImage::empty);
        let before = ControllerState::new(now, known_image, next_offset);
        let sessions = sessions(&mut self.controllers, id, epoch);
        sessions.begin(&before, node.rules());
        let arrival = Arrival {
            node: id,
            epoch,
            request: request.clone(),
            before,
        };
        match number.filter(|number| self.pending.contains_key(number)) {
            None => self.give_up(&arrival, Skip::BrokerRequest),
            Some(_) if has_rival => self.give_up(&arrival, Skip::RequestOverlap),
            Some(_) if image.is_none() => self.give_up(&arrival, Skip::ControllerBusy),
            Some(_) if self.has_wrong_image(id) => self.give_up(&arrival, Skip::WrongImage),
            Some(number) => {
                let progress = Progress::Arrived(Box::new(arrival));
                self.pending.insert(number, progress);
            }
        }
    }

    fn give_up(&mut self, arrival: &Arrival, reason: Skip) {
        self.skip(reason);
        if let Some(controller) = self.controllers.get_mut(&arrival.node)
            && controller.epoch == arrival.epoch
        {
            controller.sessions.forget(&arrival.request);
        }
    }

    fn on_received(
        &mut self,
        number: u32,
        response: Option<ObservedResponse<'_>>,
        is_lost: bool,
        highest_epoch: i32,
    ) -> Result<(), Breach> {
        let arrival = match self.pending.remove(&number) {
            None | Some(Progress::Sent) => return Ok(()),
            Some(Progress::Processed {
                mut result,
                prepared,
                name,
            }) => {
                // After a failover, the client gets an error instead of the prepared response.
                if let Some(response) = response
                    && response.outcome.is_ok()
                {
                    result = result.and_then(|()| compare_responses([response.outcome, &prepared]));
                }
                return self.record(
                    result,
                    response.map_or(name, |response| response.command),
                    true,
                );
            }
            Some(Progress::Arrived(arrival)) => arrival,
        };
        let reason = match response {
            None if is_lost => Skip::LostResponse,
            None if highest_epoch == arrival.epoch => Skip::ControllerBusy,
            None => Skip::ControllerFailure,
            Some(response) => match (response.controller, response.outcome) {
                (after, _) if after.epoch != arrival.epoch => Skip::ControllerFailure,
                (_, Err(RequestError::NotController { .. })) => Skip::ControllerFailure,
                (_, Err(RequestError::TimedOut)) => Skip::LostResponse,
                (after, _) if after.last_periodic_change >= Some(arrival.before.next_offset) => {
                    Skip::PeriodicChange
                }
                _ if self.has_wrong_image(arrival.node) => Skip::WrongImage,
                (after, outcome) => {
                    let rules = after.config.release.rules();
                    let exchange = Exchange {
                        config: after.config,
                        request: &arrival.request,
                        outcome,
                        states: [&arrival.before, &after.state],
                    };
                    let sessions = sessions(&mut self.controllers, arrival.node, arrival.epoch);
                    let result = compare_real(sessions, exchange, &rules, &mut self.coverage);
                    return self.record(result, response.command, true);
                }
            },
        };
        self.give_up(&arrival, reason);
        Ok(())
    }
}
