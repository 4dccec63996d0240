//! `cargo xtask differences`: compares the model with Kafka's jars, as `--baseline` compares two builds.

use std::path::PathBuf;

use campaign::{Campaign, Seeds};
use engine::playback::{Options, attempt};
use kraftsim::Jars;
use releases::Release;
use simulator::explore::{BugOverrides, Exploration, Profile};
use simulator::scenario::{Scenario, parse};

use super::TaskResult;

/// These profiles send the requests that are invalid or use reserved names, and run the storage tool with wrong options.
const PROFILES: [Profile; 4] = [
    Profile::Limits,
    Profile::Admin,
    Profile::Metadata,
    Profile::Setup,
];

/// Runs scenarios on the model and on published jars, and prints the first difference in the tool's files, the records or the responses
#[derive(clap::Args)]
pub(super) struct Args {
    /// The jars, such as 4.4.0
    jars: PathBuf,
    /// Scenario files
    scenarios: Vec<PathBuf>,
    /// Also compare the runs that these seeds generate
    #[arg(long)]
    seeds: Option<Seeds>,
}

pub(super) fn run(args: &Args) -> TaskResult {
    let jars = Jars::open(&args.jars)?;
    let model = jars.release().base();
    let mut scenarios = Vec::new();
    for path in &args.scenarios {
        let scenario = parse(&std::fs::read_to_string(path)?);
        let scenario = scenario.map_err(|problem| format!("{}: {problem}", path.display()))?;
        scenarios.push((path.display().to_string(), scenario));
    }
    for seed in args.seeds.iter().flat_map(|seeds| seeds.from..seeds.to) {
        let profile = PROFILES[seed as usize % PROFILES.len()];
        let exploration = Exploration::new(profile, &[jars.release()], BugOverrides::default())?;
        let campaign = Campaign::from_exploration(exploration.latest(), true);
        scenarios.push((format!("seed {seed}"), campaign.replay(seed).scenario));
    }
    let (mut different, mut responses) = (0, 0);
    for (name, scenario) in &scenarios {
        let [ours, theirs] = [model, jars.release()].map(|release| outputs(scenario, release));
        let (ours, theirs) = ours.zip(theirs).ok_or(format!("{name} cannot run"))?;
        responses += ours.responses.len();
        if let Some(found) = ours.difference_from(&theirs) {
            println!(
                "{name}: the model differs after {}: {}",
                found.at, found.what
            );
            different += 1;
        }
    }
    let count = scenarios.len();
    println!("{different} of {count} runs differ; they have {responses} requests");
    Ok(different == 0)
}

fn outputs(scenario: &Scenario, release: Release) -> Option<invariants::outputs::Outputs> {
    let options = Options {
        release: Some(release),
        ..Options::default()
    };
    let (run, _) = attempt(scenario, &options, &mut |path| {
        Err(format!("{path} is not loaded"))
    })?;
    run.check_summary()
        .driver_failure
        .is_none()
        .then(|| run.outputs())
}
