use config::ServerConfig;
use determinism::Time;
use image::Publication;
use quorum_controller::{
    ControllerRegistration, ControllerResponse, RegistrationManager, RequestError,
};
use records::NodeId;

use crate::Channel;
use crate::controller_channel::{ChannelAction, RequestChannel, Timeouts};

/// The state of a controller's registration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RegistrationState {
    /// No request is needed: the controller is registered, the metadata.version predates registrations, or no voter is known.
    Settled,
    /// The registration is being sent, or will be sent.
    Pending,
}

/// Registers a controller (KIP-919): the registration manager with its channel to the active controller.
#[derive(Clone, Debug)]
pub(crate) struct Registrar {
    manager: RegistrationManager,
    channel: RequestChannel<ControllerRegistration>,
}

impl Registrar {
    pub(crate) fn new(mut manager: RegistrationManager, config: &ServerConfig, now: Time) -> Self {
        manager.start();
        let mut registrar = Registrar {
            manager,
            channel: RequestChannel::new(Timeouts::of(Channel::ControllerRegistration, config)),
        };
        registrar.enqueue_request(now);
        registrar
    }

    pub(crate) fn state(&self) -> RegistrationState {
        if self.manager.is_settled() {
            RegistrationState::Settled
        } else {
            RegistrationState::Pending
        }
    }

    pub(crate) fn image_published(&mut self, now: Time, publication: &Publication) {
        self.manager.on_publication(publication);
        self.enqueue_request(now);
    }

    /// The next time at which [`Self::poll`] has work; `None` if nothing is scheduled.
    pub(crate) fn next_at(&self) -> Option<Time> {
        self.channel
            .next_at()
            .into_iter()
            .chain(self.manager.next_event_at())
            .min()
    }

    /// Runs any due work. Returns the next registration request with its destination and correlation id. `leader` is the
    /// current raft leader, if known.
    pub(crate) fn poll(
        &mut self,
        now: Time,
        leader: Option<NodeId>,
    ) -> Option<(NodeId, u32, ControllerRegistration)> {
        self.manager.poll_event(now);
        self.enqueue_request(now);
        match self.channel.poll(now, leader) {
            ChannelAction::Nothing => None,
            ChannelAction::Send(to, id, registration) => Some((to, id, registration)),
            ChannelAction::TimedOut => {
                self.manager.on_timeout(now);
                None
            }
        }
    }

    /// Handles the response to the registration request with this correlation id; `None` means a lost connection.
    pub(crate) fn on_response(
        &mut self,
        now: Time,
        correlation_id: u32,
        response: Option<&Result<ControllerResponse, RequestError>>,
    ) {
        if self.channel.on_response(now, correlation_id, response)
            && let Some(response) = response
        {
            self.manager.on_reply(now, response);
        }
    }

    fn enqueue_request(&mut self, now: Time) {
        if let Some(registration) = self.manager.poll_request() {
            self.channel.enqueue(now, registration);
        }
    }
}
