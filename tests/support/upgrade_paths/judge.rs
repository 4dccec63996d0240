//! Checks that a rehearsal (a simulated upgrade) predicts the recorded outcome of an upgrade path on real servers.

use std::fmt;

use determinism::Time;
use engine::playback::Sim;
use records::feature::METADATA_VERSION;
use rehearse::{PhaseFault, Plan, PlannedNode, level_name, rehearse};
use scenario::action::QuorumKind;
use world::Machine;

use super::outcome::PathOutcome;
use super::path::Path;
use super::spec::parse_path;
use crate::histories::Recording;
use crate::histories::header::header;
use crate::histories::id_placeholders::IdPlaceholders;

/// The limit on the simulated time of a phase: the first start, or one step.
const PHASE_LIMIT: Time = Time::from_secs(40);

/// Whether rehearsals predict what real servers did.
#[derive(Clone, Debug)]
pub struct PathVerdict {
    pub path: Path,
    pub recorded_outcome: PathOutcome,
    /// The first schedule whose simulated outcome matches the recording, or `None` if none does.
    pub predicted_by: Option<Schedule>,
    /// The differences from the most similar simulated outcome. Empty if a schedule matches.
    pub differences: Vec<String>,
}

/// The inputs that determine the outcome of one rehearsal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Schedule {
    pub seed: u64,
    pub network: Network,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Network {
    Healthy,
    /// New leaders are isolated for some seconds during the first start. This models real servers that are slow at startup.
    IsolatesFirstLeaders,
}

impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.seed)?;
        match self.network {
            Network::Healthy => Ok(()),
            Network::IsolatesFirstLeaders => f.write_str(", first leaders cut off"),
        }
    }
}

impl PathVerdict {
    pub fn agrees(&self) -> bool {
        self.predicted_by.is_some()
    }
}

/// Rehearses a recorded path under seeds 1 to `max_seed`, first without and then with network faults, until the outcomes match.
///
/// # Errors
///
/// If the recorded actions do not form a path, or the nodes cannot be created.
pub fn compare_path(recording: &Recording, max_seed: u64) -> Result<PathVerdict, String> {
    let invalid_path = || format!("{}: its actions are no path", recording.id());
    let (path, phases) = parse_path(recording).ok_or_else(invalid_path)?;
    let (mut plan, id_placeholders) = build_plan(&path, recording)?;
    let mut verdict = PathVerdict {
        path,
        recorded_outcome: PathOutcome::from_recording(recording, &phases),
        predicted_by: None,
        differences: Vec::new(),
    };
    for network in [Network::Healthy, Network::IsolatesFirstLeaders] {
        if network == Network::IsolatesFirstLeaders {
            plan.faults.insert(0, PhaseFault::LeadersCutOff);
        }
        for seed in 1..=max_seed {
            plan.seed = seed;
            let predicted = PathOutcome::from_rehearsal(&rehearse(&plan), &id_placeholders);
            let differences = verdict.recorded_outcome.differences_from(&predicted);
            if differences.is_empty() {
                verdict.differences.clear();
                verdict.predicted_by = Some(Schedule { seed, network });
                return Ok(verdict);
            }
            if verdict.differences.is_empty() || differences.len() < verdict.differences.len() {
                verdict.differences = differences;
            }
        }
    }
    Ok(verdict)
}

/// Builds the rehearsal plan for a path, with the recorded format options and addresses. Also returns the names, such as
/// `<dir-1>`, that replace its random directory ids in the comparison.
fn build_plan(path: &Path, recording: &Recording) -> Result<(Plan, IdPlaceholders), String> {
    let mut load = |file: &str| Err(format!("{file}: a path gives no files"));
    let mut format_command = "format all".to_owned();
    if path.quorum == QuorumKind::Dynamic {
        format_command.push_str(" initial-controllers");
    }
    if let Some(version) = path.metadata_version {
        format_command.push_str(" metadata-version ");
        format_command.push_str(&level_name(METADATA_VERSION, version.0));
    }
    let sim = Sim::begin(&header(recording));
    let format_result = sim.and_then(|mut sim| {
        sim.enter(&format_command, &mut load)?;
        let machines = sim.run.world().machines().cloned();
        Ok(machines.collect::<Vec<Machine>>())
    });
    let machines = format_result.map_err(|problem| problem.to_string())?;
    let mut id_placeholders = IdPlaceholders::default();
    let nodes = machines.iter().map(|machine| {
        id_placeholders.add_machine(machine);
        PlannedNode {
            config: machine.config().clone(),
            disk: machine.disk().clone(),
            release: path.start,
        }
    });
    let mut plan = Plan::new(nodes.collect());
    plan.phase_limit = PHASE_LIMIT;
    plan.steps.clone_from(&path.steps);
    Ok((plan, id_placeholders))
}
