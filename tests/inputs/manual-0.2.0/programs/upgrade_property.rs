//! One upgrade under several seeds, with a custom invariant.
//!
//! `cargo run --release --example upgrade_property`

use kraftsim::property::{Checker, Error, Fault, UpgradePath};
use kraftsim::{Invariant, Logs, Observation, Observed, Release};

#[derive(Clone, Debug)]
struct MaxEpoch(i32);

impl Invariant for MaxEpoch {
    fn id(&self) -> &'static str {
        "ROLL-1"
    }

    fn sentence(&self) -> &'static str {
        "An upgrade needs few elections."
    }

    fn source(&self) -> &'static str {
        "our runbook"
    }

    fn observe(&mut self, _: &Logs, seen: &Observation<'_>) -> Result<(), String> {
        match seen.what {
            Observed::Leads(epoch) if epoch > self.0 => Err(format!("it leads epoch {epoch}")),
            _ => Ok(()),
        }
    }
}

pub fn main() -> Result<(), Error> {
    let checker = Checker::accepting_known_hazards().with_invariant(MaxEpoch(10));
    for seed in 1..=10 {
        let path = UpgradePath::builder(Release::V3_9_2)
            .seed(seed)
            .roll(Release::V4_4_0)
            .with_fault(Fault::Crash)
            .finalize()
            .build()?;
        println!("{}", checker.check_and_shrink(&path)?);
    }
    Ok(())
}
