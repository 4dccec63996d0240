//! `cargo xtask release` records a Kafka release, and compares it with the nearest simulated one (`model`). It needs Java and Maven.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use campaign::Seeds;
use releases::Release;
use releases::raft::VoterRecords;

use super::TaskResult;
use crate::agree::{Agreement, Kraftsim, cases_in, compare_case};
use crate::repository;
use crate::schedules::{
    EventKind, Generator, Kafka, Profile, Recording, Termination, first_difference,
    reports_infinite_loop,
};

type BoxError = Box<dyn std::error::Error>;

/// Records a release (property definitions, golden cases, random schedules), and lists its differences from kraftsim
#[derive(clap::Args)]
pub(super) struct Args {
    /// A release on Maven Central, such as 4.2.2. kraftsim does not have to know it
    #[arg(value_name = "RELEASE", value_parser = parse_version)]
    version: String,
    /// Compare with the model of this release; by default the nearest modelled release
    #[arg(long = "like", value_name = "RELEASE")]
    model: Option<Release>,
    /// Record only N golden cases, from all groups; by default all that apply, at about ten seconds each
    #[arg(long, value_name = "N")]
    cases: Option<usize>,
    /// With --cases: also record this case
    #[arg(long, value_name = "ID", requires = "cases")]
    case: Vec<String>,
    /// The seeds; each generates one schedule
    #[arg(long, value_name = "A..B", default_value = "0..100")]
    seeds: Seeds,
    /// The number of generator steps per schedule
    #[arg(long, value_name = "N", default_value_t = 300)]
    steps: usize,
    /// The folder of the recordings; by default target/releases/RELEASE. Later runs reuse them
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

fn version_parts(version: &str) -> Option<[i64; 3]> {
    let version_parts = version
        .split('.')
        .map(|number| number.parse::<u16>().ok().map(i64::from));
    version_parts.collect::<Option<Vec<_>>>()?.try_into().ok()
}

fn parse_version(text: &str) -> Result<String, &'static str> {
    let valid_version = version_parts(text).map(|_| text.to_owned());
    valid_version.ok_or("expected three numbers, such as 4.2.2")
}

/// The modelled release with the nearest minor version, and then the nearest patch number. Ties go to the older release.
fn nearest_release(version: &str) -> Option<Release> {
    let [major, minor, patch] = version_parts(version)?;
    let distances = Release::ALL.into_iter().filter_map(|release| {
        let [model_major, model_minor, model_patch] = version_parts(release.name())?;
        let minor_distance = (major - model_major) * 10 + minor - model_minor;
        // A new minor version is closest to the last patch release of the previous minor version.
        let patch_distance = if minor_distance == 0 {
            (patch - model_patch).abs()
        } else {
            -model_patch * minor_distance.signum()
        };
        Some(((minor_distance.abs(), patch_distance), release))
    });
    distances.min().map(|(_, release)| release)
}

pub(super) fn run(args: &Args) -> TaskResult {
    let version = &args.version;
    let model = args
        .model
        .or_else(|| nearest_release(version))
        .ok_or("no release is near")?;
    let default = || repository::root().join("target/releases").join(version);
    let out = args.out.clone().unwrap_or_else(default);
    record(args, &out)?;
    let cases_agree = compare_cases(version, model, &out.join("golden"))?;
    let schedules_agree = compare_schedules(args, model, &out.join("schedules"))?;
    println!("recordings and tables: {}", out.display());
    Ok(cases_agree && schedules_agree)
}

/// Fetches the release, prints how its definitions, such as those of properties, differ from the model's, and records the golden cases.
fn record(args: &Args, out: &Path) -> Result<(), BoxError> {
    let mut oracle = Command::new(repository::root().join("oracle/kafka-oracle"));
    oracle.arg("release").arg(&args.version).arg(out);
    oracle.args(args.model.map(|model| format!("--like={model}")));
    oracle.args(args.cases.map(|cases| format!("--cases={cases}")));
    oracle.args(args.case.iter().map(|id| format!("--case={id}")));
    let status = oracle
        .status()
        .map_err(|error| format!("oracle/kafka-oracle: {error}"))?;
    if !status.success() {
        return Err(format!("oracle/kafka-oracle release {}: {status}", args.version).into());
    }
    Ok(())
}

/// Compares the cases recorded from release `version` with the simulation of release `model`.
fn compare_cases(version: &str, model: Release, folder: &Path) -> TaskResult {
    let scratch = tempfile::tempdir()?;
    let (mut agreed, mut differed, mut skipped) = (0, 0, 0);
    for case in cases_in(folder)? {
        for name in ["spec.json", "result.json"] {
            let text = fs::read_to_string(case.folder().join(name))?;
            let text = text.replace(&format!("\"{version}\""), &format!("\"{model}\""));
            fs::write(scratch.path().join(name), text)?;
        }
        fs::copy(
            case.folder().join("input.tar.gz"),
            scratch.path().join("input.tar.gz"),
        )?;
        for copy in cases_in(scratch.path())? {
            match compare_case(&Kraftsim::in_process(), &copy) {
                Agreement::Agree => agreed += 1,
                Agreement::Skip(_) => skipped += 1,
                Agreement::Differ(difference) => {
                    differed += 1;
                    println!("{}: {difference}", case.id());
                }
            }
        }
    }
    println!(
        "{version} against the model of {model}: {agreed} golden cases agree, {differed} differ, {skipped} not judged"
    );
    Ok(differed == 0)
}

/// The cluster and event kinds for a seed, without voter changes and observers if `model` lacks dynamic quorums.
fn profile(seed: u64, model: Release) -> Profile {
    let mut profile = Profile::from_seed(seed, &[]);
    if model.rules().raft.voter_records == VoterRecords::Unsupported {
        (profile.is_dynamic, profile.auto_join) = (false, false);
        profile.observers.clear();
        let event_kinds = &mut profile.event_kinds;
        event_kinds.retain(|kind| ![EventKind::Voters, EventKind::KraftVersion].contains(kind));
    }
    profile
}

fn compare_schedules(args: &Args, model: Release, folder: &Path) -> TaskResult {
    fs::create_dir_all(folder)?;
    let version = &args.version;
    let mut kafka = None;
    let (mut agreed, mut differed, mut format_failures, mut truncated, mut commands) =
        (0, 0, 0, 0, 0);
    for seed in args.seeds.from..args.seeds.to {
        let (mut schedule, mut simulated) =
            Generator::schedule(model, profile(seed, model), seed, args.steps);
        // Stop before a command on which Kafka loops forever, because waiting for it would take minutes.
        if let Some(loop_index) = simulated.iter().position(reports_infinite_loop) {
            truncated += 1;
            schedule.truncate(loop_index);
            simulated.truncate(loop_index);
        }
        let path = folder.join(format!("{seed}@{version}.jsonl.gz"));
        let cached = Recording::read(&path).ok();
        let responses = if let Some(cached) = cached.filter(|cached| cached.schedule == schedule) {
            cached.responses
        } else {
            let kafka = match &mut kafka {
                Some(kafka) => kafka,
                None => kafka.insert(Kafka::start_version(version)?),
            };
            let output = kafka.run(&schedule)?;
            if output.termination != Termination::Completed {
                println!("seed {seed}: real Kafka did not get to the end");
            }
            let recording = Recording {
                release: model,
                schedule: schedule.clone(),
                responses: output.responses,
            };
            recording.write(&path)?;
            recording.responses
        };
        commands += responses.len();
        let Some(difference) = first_difference(&responses, &simulated) else {
            agreed += 1;
            continue;
        };
        // If `init` fails to format the nodes, later responses differ: Kafka's driver keeps some nodes, and kraftsim keeps none.
        if [&responses, &simulated]
            .iter()
            .all(|side| side.first().is_some_and(|init| init["ok"] == false))
        {
            format_failures += 1;
            continue;
        }
        differed += 1;
        let command = schedule.get(difference.index).map(ToString::to_string);
        println!(
            "seed {seed}: {:.300}\n{difference}",
            command.unwrap_or_default()
        );
    }
    println!(
        "{version} against the model of {model}: {agreed} schedules agree, {differed} differ, {format_failures} only agree that the format fails; {commands} commands; \
         {truncated} schedules end before an endless loop"
    );
    Ok(differed == 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_release_is_compared_with_its_neighbour() {
        for (version, model) in [
            ("4.2.1", Release::V4_2_1),
            ("4.1.9", Release::V4_1_2),
            ("4.5.0", Release::V4_4_0),
            ("3.8.0", Release::V3_8_1),
            ("3.6.2", Release::V3_7_2),
        ] {
            assert_eq!(nearest_release(version), Some(model), "{version}");
        }
        assert!(parse_version("4.2").is_err() && parse_version("../4.2.2").is_err());
    }
}
