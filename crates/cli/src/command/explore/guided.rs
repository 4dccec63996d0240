//! `--guided`: its options, its progress line, and the states that its seeds continue.

use std::time::Instant;

use campaign::{Lineages, ProfileKind, SeedResult, Summary};
use clap::Args;
use engine::describe::counted;
use search::explore::{Guide, Lineage};
use terminal::Diagnosis;

/// The program needs this much without any saved run.
const MIN_MEMORY_MB: u64 = 300;

#[derive(Clone, Debug, Args)]
pub(super) struct GuidedArgs {
    /// Keep the runs that reach a new state, and continue them with new faults and requests. The defaults are the profile latest
    /// and the seeds 1..2001
    #[arg(long, conflicts_with_all = ["table", "resume", "rules", "steps", "beyond"])]
    pub(super) guided: bool,
    /// The memory of a guided search, from 300MB on, such as 4GB. Less memory makes it slower, and changes no result [default: 1GB]
    #[arg(long, value_name = "SIZE", requires = "guided", value_parser = parse_memory)]
    max_memory: Option<usize>,
    /// Let each seed continue this state of a guided search. The commands that repeat its failures have it
    #[arg(long = "continue", id = "state", value_name = "STATE", conflicts_with_all = ["guided", "table", "resume", "shard", "steps", "beyond", "baseline"])]
    state: Option<Lineage>,
    /// The states of the seeds that a finished search names.
    #[arg(skip)]
    pub(super) found: Lineages,
}

fn parse_memory(text: &str) -> Result<usize, String> {
    let text = text.trim().to_ascii_uppercase();
    let (number, unit) = text.split_at(
        text.find(|c: char| !c.is_ascii_digit())
            .unwrap_or(text.len()),
    );
    let megabytes = match (number.parse::<u64>(), unit.trim_start()) {
        (Ok(number), "M" | "MB" | "MIB") => number,
        (Ok(number), "G" | "GB" | "GIB") => number.saturating_mul(1_000),
        _ => return Err("expected a whole number and a unit, such as 500MB or 4GB".to_owned()),
    };
    if megabytes < MIN_MEMORY_MB {
        return Err(format!("a guided search needs at least {MIN_MEMORY_MB}MB"));
    }
    Ok(usize::try_from(megabytes.saturating_mul(1_000_000)).unwrap_or(usize::MAX))
}

impl GuidedArgs {
    /// The memory limit in bytes; `None` without `--guided`.
    pub(super) fn max_bytes(&self) -> Option<usize> {
        self.guided
            .then(|| self.max_memory.unwrap_or(Guide::DEFAULT_MAX_BYTES))
    }

    /// Whether any seed continues a state.
    pub(super) fn is_used(&self) -> bool {
        self.guided || self.state.is_some()
    }

    pub(super) fn lineages(&self) -> Lineages {
        self.state
            .clone()
            .map_or_else(|| self.found.clone(), Lineages::common)
    }

    /// The options that run one seed again.
    pub(super) fn seed_options(&self, seed: u64) -> String {
        let state = self.state.as_ref().or(self.found.of(seed));
        let state = state.map(|state| format!(" --continue {state}"));
        format!("--seeds {seed}{}", state.unwrap_or_default())
    }

    pub(super) fn check_profile(&self, profile: &ProfileKind) -> Result<(), Diagnosis> {
        let advice = match profile {
            _ if !self.is_used() => return Ok(()),
            ProfileKind::UpgradePath => "for upgrades, use --from and --to",
            _ if profile.exceeds_fault_tolerance() => {
                "a guided search stays within the fault model; remove power-fails-everywhere"
            }
            _ => return Ok(()),
        };
        Err(
            Diagnosis::new(format!("the runs of profile {profile} cannot be continued"))
                .advice(advice),
        )
    }

    /// The end of the first line's count of seeds.
    pub(super) fn describe(&self, summary: &Summary) -> String {
        if !self.guided {
            return String::new();
        }
        format!(", guided to {}", counted(summary.guided.states, "state"))
    }
}

/// The part of the progress line about states.
pub(super) struct StateProgress {
    last_new_at: Instant,
}

impl StateProgress {
    pub(super) fn new() -> Self {
        StateProgress {
            last_new_at: Instant::now(),
        }
    }

    pub(super) fn update(&mut self, result: &SeedResult, summary_so_far: &Summary) -> String {
        if result.new_states > 0 {
            self.last_new_at = Instant::now();
        }
        let states = counted(summary_so_far.guided.states + result.new_states, "state");
        format!(
            "{states}, the last new one {} s ago,",
            self.last_new_at.elapsed().as_secs()
        )
    }
}
