use determinism::{Draws, Rng};
use quorum_controller::ControllerRng;

/// The random number streams of a process.
#[derive(Clone, Debug)]
pub struct NodeRng {
    /// The random source for raft's timeouts, and for its choice of bootstrap server.
    pub raft: Draws,
    /// For the placement of replicas, and for the ids of topics.
    pub controller: ControllerRng,
    /// For the incarnation id, missing directory ids, and the registration backoff.
    pub process: Rng,
}

impl NodeRng {
    /// Forks the streams for raft and the controller from the generator of the process.
    pub fn from_rng(process: Rng) -> Self {
        NodeRng {
            raft: Draws::from_rng(process.fork("raft")),
            controller: ControllerRng::from_rng(&process.fork("controller")),
            process,
        }
    }
}
