use std::fmt;

use determinism::Rng;
use engine::describe::counted;

/// Which brokers a cluster has, and when they are rolled. The default has none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Topology {
    /// Number of nodes that are only brokers. Their ids begin at 11.
    pub brokers: usize,
    /// Whether the initial voters have both the controller and the broker role.
    pub is_combined: bool,
    /// Whether the brokers are rolled before the controllers.
    pub brokers_first: bool,
    /// Whether the run changes metadata of every kind, and checks it against a reference model after each step. Such a run is judged only
    /// by its invariant violations, not by its final state.
    pub is_audited: bool,
}

impl Topology {
    /// A topology with this number of separate brokers, which are rolled after the controllers.
    pub fn of_brokers(brokers: usize) -> Self {
        Topology {
            brokers,
            ..Topology::default()
        }
    }

    /// Generates the topology of a seed. Half of the seeds have combined nodes, with or without a separate broker.
    pub fn generate(seed: u64) -> Self {
        let mut rng = Rng::from_seed(seed).fork("topology");
        let is_combined = rng.chance(1, 2);
        let brokers = if is_combined {
            rng.range(0, 2)
        } else {
            rng.range(1, 4)
        };
        Topology {
            brokers: brokers as usize,
            is_combined,
            brokers_first: rng.chance(1, 2),
            is_audited: false,
        }
    }
}

/// Formats the topology as a prefix for a path's description.
impl fmt::Display for Topology {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_audited {
            f.write_str("audited; ")?;
        }
        if self.is_combined {
            f.write_str("combined nodes; ")?;
        }
        match self.brokers {
            0 => Ok(()),
            count => write!(f, "{}; ", counted(count as u64, "broker")),
        }
    }
}
