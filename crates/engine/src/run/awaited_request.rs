//! The request that the admin client works on. All its attempts have one effect.

use raft::message::Errors;
use scenario::action::{ClientAction, NodeSelector};
use scenario::{Span, Spanned};

use super::Run;
use super::effects::{Effect, Expectation, Refusal};
use super::responses::{LastRequest, describe, response_code};
use crate::observer::ResponseCode;

/// The result of a request, after all its attempts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The last response has this code, which can be `NONE`. Items that an earlier attempt has carried out do not count.
    Response(ResponseCode),
    /// The goal of the request holds. If a retry was refused, then only because an earlier attempt had made the change.
    AlreadyDone,
    /// The tool did not send the request.
    NotSent,
    /// The attempts or the time are used up. The change can still be committed.
    GaveUp,
}

impl Run {
    /// The request with its role replaced by the node that has it now, and with the directory of the voter that it removes.
    pub(crate) fn pin_request(&self, request: &ClientAction) -> ClientAction {
        let mut request = request.clone();
        if let ClientAction::AddVoter(node)
        | ClientAction::AddVoterWithDirectory { node, .. }
        | ClientAction::RemoveVoter { node, .. }
        | ClientAction::UnregisterController(node)
        | ClientAction::DescribeFeatures(node) = &mut request
            && let [id] = self.select(node.value)[..]
        {
            node.value = NodeSelector::Number(id);
            if let ClientAction::RemoveVoter { directory, .. } = &mut request {
                let current = self
                    .leader()
                    .and_then(|leader| self.directory_id_of(leader, id));
                let current = current.map(|id| Spanned::unspanned(id.to_string()));
                *directory = directory.take().or(current);
            }
        }
        request
    }

    /// Makes the last request an attempt, whose response is not yet the effect of its command. Returns false if none was sent.
    pub(crate) fn await_last_request(&mut self) -> bool {
        let number = self.requests.await_last();
        let response = number.map(Expectation::Response);
        let pending = &mut self.effects.pending;
        pending.retain(|pending| Some(&pending.expected) != response.as_ref());
        number.is_some()
    }

    pub(crate) fn abandon_awaited_request(&mut self) {
        if let Some(number) = self.requests.awaited_number() {
            self.world.abandon_admin_request(number);
            self.record_responses();
        }
    }

    /// Records the outcome of a request as the effect of the command at `span`, and as what `response` compares.
    pub(crate) fn conclude_request(
        &mut self,
        request: &ClientAction,
        outcome: Outcome,
        span: &Span,
    ) {
        let (last_attempt, refused_item) = self.requests.stop_awaiting();
        let number = last_attempt.and_then(|attempt| attempt.number);
        if let Some(number) = number.filter(|_| outcome == Outcome::GaveUp) {
            let request = self.pin_request(request);
            self.requests.add_rival(number, request);
        }
        let code = match outcome {
            // The attempt has recorded why.
            Outcome::NotSent => return,
            Outcome::Response(code) => code,
            Outcome::AlreadyDone => ResponseCode::NONE,
            Outcome::GaveUp => Errors::REQUEST_TIMED_OUT.into(),
        };
        self.requests.last = Some(LastRequest {
            number,
            code: Some(code),
        });
        self.effects.begin(span);
        // Kafka's message can quote a value, which may be a secret.
        let text = request.to_string();
        let has_secret = request.may_have_secret(&text) && self.spec.echo(&text) != text;
        let last_text = |run: &Run, code| {
            let response = run.responses().last().map(|(_, response)| response);
            response
                .filter(|last| response_code(last) == code && !has_secret)
                .map(describe)
        };
        if let Some(number) = number.filter(|_| outcome != Outcome::GaveUp) {
            self.effects.add_pending(Expectation::Response(number));
            self.record_response_code(number, code);
            let text = refused_item.map(|item| format!("{}: {}", code.name, item.error));
            if !has_secret && let Some(text) = text.or(last_text(self, code)) {
                self.effects.explain_refusal(code, &text);
            }
        } else {
            let state = self.explain(&scenario::condition::Fact::Stable.into());
            let attempt = match last_attempt.and_then(|attempt| attempt.code) {
                Some(last) => format!(
                    "its last attempt got {}, and the change can still be committed",
                    last_text(self, last).unwrap_or_else(|| last.name.to_owned())
                ),
                None => "it found no active controller".to_owned(),
            };
            let name = code.name;
            let why = format!("the admin client gave up with {name}: {attempt} ({state})");
            self.effects
                .record(Effect::Undecided(Refusal::Request(number)), why);
        }
    }
}
