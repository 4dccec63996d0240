//! `cargo xtask differences`: compares the model with Kafka's jars, as `--baseline` compares two builds.

use std::path::PathBuf;

use campaign::{Campaign, Seeds};
use determinism::Time;
use engine::playback::{Options, StopRule, run_until};
use invariants::outputs::{Output, Outputs};
use kraftsim::Jars;
use releases::Release;
use scenario::{Scenario, parse};
use search::explore::{BugOverrides, Exploration, Profile};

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
        scenarios.push((path.display().to_string(), scenario, Some(jars.release())));
    }
    for seed in args.seeds.iter().flat_map(|seeds| seeds.from..seeds.to) {
        let profile = PROFILES[seed as usize % PROFILES.len()];
        let exploration = Exploration::new(profile, &[jars.release()], BugOverrides::default())?;
        let campaign =
            Campaign::from_exploration(exploration).accepting(campaign::AcceptedBugs::All);
        // A seed names the jars itself, and may let the model write its first log. Its times fit only that choice.
        scenarios.push((format!("seed {seed}"), campaign.replay(seed).scenario, None));
    }
    let (mut different, mut responses) = (0, 0);
    for (name, scenario, on_jars) in &scenarios {
        let both = outputs(scenario, [Some(model), *on_jars]);
        let [ours, mut theirs] = both.ok_or(format!("{name} cannot run"))?;
        for (model, jars) in ours.responses.iter().zip(&mut theirs.responses) {
            if is_deletion_at_a_standby(model, jars) {
                println!("{name}: standby-refuses-deletion after {}", jars.at);
                jars.clone_from(model);
            }
        }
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

/// Whether the responses differ by the known bug `standby-refuses-deletion`, which only the jars have. Neither of them deletes a topic, so
/// the rest of the run can still be compared.
fn is_deletion_at_a_standby(model: &Output, jars: &Output) -> bool {
    let result_is = |output: &Output, code: &str| {
        let result = output.values.first();
        result.is_some_and(|(_, result)| result.starts_with(code))
    };
    model.subject == jars.subject
        && model.subject.starts_with("`delete-topic ")
        && result_is(model, "NOT_CONTROLLER")
        && result_is(jars, "UNKNOWN_TOPIC_")
}

/// Runs the scenario on the model and on the jars until the same moment, so that neither misses a command that waits for its time.
fn outputs(scenario: &Scenario, releases: [Option<Release>; 2]) -> Option<[Outputs; 2]> {
    let [first, second] = releases.map(|release| {
        let options = Options {
            release,
            ..Options::default()
        };
        let mut load = |path: &str| Err(format!("{path} is not loaded"));
        let trial = run_until(scenario, &options, StopRule::Stuck(Time::MAX), &mut load);
        trial.ok().map(Box::new)
    });
    let mut trials = [first?, second?];
    let end = trials[0].run.now().max(trials[1].run.now());
    for trial in &mut trials {
        trial.continue_until(end);
    }
    let on_jars = &trials[1].run;
    if !on_jars.has_real_node() || on_jars.driver_failure().is_some() {
        return None;
    }
    Some(trials.map(|trial| trial.run.outputs()))
}
