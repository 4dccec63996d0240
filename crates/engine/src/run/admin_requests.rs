//! [`AdminRequests`]: the requests that a run has sent, and their responses.

use std::collections::BTreeMap;

use records::NodeId;
use scenario::Span;
use scenario::action::ClientAction;
use world::AdminResponse;

use super::RefusedItem;
use super::effects::AMBIGUOUS_ERRORS;
use super::responses::LastRequest;
use crate::observer::{CommandKind, ResponseCode};

#[derive(Clone, Debug, Default)]
pub(crate) struct AdminRequests {
    /// The receiver, command text and kind of each unanswered request, by request number.
    pub(super) open: BTreeMap<u32, (NodeId, String, CommandKind)>,
    /// `None` if the last request command did not send a request.
    pub(super) last: Option<LastRequest>,
    /// The latest attempt of the admin client, while it works on a request.
    awaited: Option<LastRequest>,
    /// The items that the response to that attempt refuses. The admin client removes those that an earlier attempt has carried out.
    pub(crate) refused_items: Vec<RefusedItem>,
    /// The requests of a scenario that may still change the metadata without the admin client's knowledge, by number. The flag is set
    /// once one has been granted.
    rivals: BTreeMap<u32, (ClientAction, bool)>,
    /// The responses with their commands, in the order of arrival.
    pub(super) responses: Vec<(String, AdminResponse)>,
    /// The responses that the journal omits, until their sender takes them.
    pub(super) unrecorded_responses: Vec<AdminResponse>,
    /// The span of the first command that changes metadata.
    pub(super) first_change: Option<Span>,
}

impl AdminRequests {
    /// Makes the last request an attempt of the admin client. Returns its number, or `None` if none was sent.
    pub(super) fn await_last(&mut self) -> Option<u32> {
        self.awaited = self.last;
        let number = self.awaited_number()?;
        self.rivals.remove(&number);
        Some(number)
    }

    pub(super) fn awaited_number(&self) -> Option<u32> {
        self.awaited?.number
    }

    pub(crate) fn awaited_response(&self) -> Option<ResponseCode> {
        self.awaited?.code
    }

    /// Ends the admin client's work on a request. Returns its last attempt, and the first item that is still refused.
    pub(super) fn stop_awaiting(&mut self) -> (Option<LastRequest>, Option<RefusedItem>) {
        self.rivals.retain(|_, (_, is_granted)| !*is_granted);
        let refused_item = std::mem::take(&mut self.refused_items).into_iter().next();
        (self.awaited.take(), refused_item)
    }

    pub(super) fn add_rival(&mut self, number: u32, request: ClientAction) {
        self.rivals.insert(number, (request, false));
    }

    /// The requests of other lines that may have changed the metadata since the admin client's first attempt.
    pub(crate) fn rivals(&self) -> impl Iterator<Item = &ClientAction> {
        self.rivals.values().map(|(request, _)| request)
    }

    /// Records the code of a response. A rival is forgotten once its code shows that it cannot be mistaken for an attempt.
    pub(super) fn record_code(&mut self, number: u32, code: ResponseCode) {
        if code == ResponseCode::NONE && self.awaited.is_some() {
            (self.rivals.entry(number)).and_modify(|(_, is_granted)| *is_granted = true);
        } else if code != ResponseCode::DISCONNECTED && !AMBIGUOUS_ERRORS.contains(&code.name) {
            self.rivals.remove(&number);
        }
        for request in self.last.iter_mut().chain(&mut self.awaited) {
            if request.number == Some(number) {
                request.code = Some(code);
            }
        }
    }

    pub(super) fn record_refused_items(&mut self, number: u32, response: &AdminResponse) {
        if self.awaited_number() == Some(number) {
            self.refused_items = RefusedItem::all_of(response);
        }
    }
}
