//! A custom invariant that limits the number of elections during a rolling restart.
//!
//! `cargo run --example own_invariant`

use std::time::Duration;

use kraftsim::judge::Policy;
use kraftsim::{
    Cluster, Invariant, Logs, Observation, Observed, Problem, QuorumKind, Release, Violation,
};

/// Limits the number of elections. A rolling restart that restarts the leader last needs only one.
#[derive(Clone, Debug)]
struct ElectionLimit {
    elections: u32,
    limit: u32,
}

impl Invariant for ElectionLimit {
    fn id(&self) -> &'static str {
        "ROLL-1"
    }

    fn sentence(&self) -> &'static str {
        "A rolling restart stays within the election limit."
    }

    fn source(&self) -> &'static str {
        "our runbook"
    }

    fn observe(&mut self, _logs: &Logs, observation: &Observation<'_>) -> Result<(), String> {
        if let Observed::Leads(epoch) = observation.what {
            self.elections += 1;
            if self.elections > self.limit {
                return Err(format!(
                    "node {} leads epoch {epoch}: that is election {}",
                    observation.node, self.elections
                ));
            }
        }
        Ok(())
    }
}

/// Rolls three controllers with this limit on elections, and returns the violations.
fn violations_during_roll(limit: u32) -> Result<Vec<Violation>, Problem> {
    let mut cluster = Cluster::strict(3, 3, QuorumKind::Static)?;
    cluster.format("all", Release::V4_3_1)?;
    cluster.start("all", Release::V4_3_1)?;
    cluster.run_until("working", Duration::from_secs(10))?;
    cluster.must_hold(ElectionLimit {
        elections: 0,
        limit,
    });
    cluster.roll(Release::V4_4_0)?;
    let judgement = cluster.judge(Policy::default());
    Ok(judgement
        .violations()
        .map(|entry| entry.violation.clone())
        .collect())
}

pub fn main() -> Result<(), Problem> {
    assert_eq!(violations_during_roll(1)?, []);
    let violations = violations_during_roll(0)?;
    assert_eq!(violations.len(), 1, "{violations:?}");
    println!("if none were allowed: {}", violations[0]);
    Ok(())
}
