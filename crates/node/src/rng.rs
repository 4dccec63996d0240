use determinism::{Draws, Rng};
use quorum_controller::ControllerRng;

/// The random numbers of a process.
#[derive(Clone, Debug)]
pub struct NodeRng {
    /// For raft's timeouts, and for its choice of bootstrap server.
    pub raft: Draws,
    /// For the placement of replicas, and for the ids of topics.
    pub controller: ControllerRng,
    /// For the incarnation id, missing directory ids, and the registration backoff.
    pub process: Rng,
}

impl NodeRng {
    /// Takes random numbers from the stream of one process.
    pub fn from_rng(process: Rng) -> Self {
        NodeRng {
            raft: Draws::from_rng(process.fork("raft")),
            controller: ControllerRng::from_rng(&process.fork("controller")),
            process,
        }
    }
}
