//! `release` records a release of Kafka, and lists its differences from the nearest model. It needs Java and Maven.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use campaign::Seeds;
use releases::Release;
use releases::raft::VoterRecords;

use super::Outcome;
use crate::agree::{Kraftsim, Verdict, cells_in, judge};
use crate::repository;
use crate::schedules::{
    End, Family, Generator, Kafka, Profile, Recording, first_difference, is_endless,
};

type Failure = Box<dyn std::error::Error>;

/// Records a release (property definitions, golden cases, random schedules), and lists its differences from kraftsim
#[derive(clap::Args)]
pub(super) struct Request {
    /// A release on Maven Central, such as 4.2.2. kraftsim does not have to know it
    #[arg(value_name = "RELEASE", value_parser = version)]
    version: String,
    /// Compare with the model of this release; by default its own, or else the nearest one
    #[arg(long, value_name = "RELEASE")]
    like: Option<Release>,
    /// Record only N golden cases, from all groups; by default all that apply, at about ten seconds each
    #[arg(long, value_name = "N")]
    cases: Option<usize>,
    /// With --cases: also record this case
    #[arg(long, value_name = "ID", requires = "cases")]
    case: Vec<String>,
    /// A schedule is made from each seed
    #[arg(long, value_name = "A..B", default_value = "0..100")]
    seeds: Seeds,
    /// The length of a schedule
    #[arg(long, value_name = "N", default_value_t = 300)]
    steps: usize,
    /// The folder of the recordings; by default target/releases/RELEASE. A later call uses them again
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

fn numbers(version: &str) -> Option<[i64; 3]> {
    let numbers = version
        .split('.')
        .map(|number| number.parse::<u16>().ok().map(i64::from));
    numbers.collect::<Option<Vec<_>>>()?.try_into().ok()
}

fn version(text: &str) -> Result<String, &'static str> {
    let found = numbers(text).map(|_| text.to_owned());
    found.ok_or("expected three numbers, such as 4.2.2")
}

/// The modelled release in the nearest line with the nearest patch number. Of two, it is the older one.
fn nearest(version: &str) -> Option<Release> {
    let [major, minor, patch] = numbers(version)?;
    let distances = Release::ALL.into_iter().filter_map(|release| {
        let [its_major, its_minor, its_patch] = numbers(release.name())?;
        let lines = (major - its_major) * 10 + minor - its_minor;
        // A new line continues the last patch release of the previous one.
        let patches = if lines == 0 {
            (patch - its_patch).abs()
        } else {
            -its_patch * lines.signum()
        };
        Some(((lines.abs(), patches), release))
    });
    distances.min().map(|(_, release)| release)
}

pub(super) fn run(request: &Request) -> Outcome {
    let version = &request.version;
    let model = request
        .like
        .or_else(|| nearest(version))
        .ok_or("no release is near")?;
    let default = || repository::root().join("target/releases").join(version);
    let out = request.out.clone().unwrap_or_else(default);
    record(request, &out)?;
    let cases_agree = compare_cases(version, model, &out.join("golden"))?;
    let schedules_agree = compare_schedules(request, model, &out.join("schedules"))?;
    println!("recordings and tables: {}", out.display());
    Ok(cases_agree && schedules_agree)
}

/// Fetches the release, prints the differences of its tables, and records the golden cases.
fn record(request: &Request, out: &Path) -> Result<(), Failure> {
    let mut oracle = Command::new(repository::root().join("oracle/kafka-oracle"));
    oracle.arg("release").arg(&request.version).arg(out);
    oracle.args(request.like.map(|model| format!("--like={model}")));
    oracle.args(request.cases.map(|cases| format!("--cases={cases}")));
    oracle.args(request.case.iter().map(|id| format!("--case={id}")));
    let status = oracle
        .status()
        .map_err(|error| format!("oracle/kafka-oracle: {error}"))?;
    if !status.success() {
        return Err(format!("oracle/kafka-oracle release {}: {status}", request.version).into());
    }
    Ok(())
}

/// Judges copies of the cases in which `model` takes the place of `version`.
fn compare_cases(version: &str, model: Release, folder: &Path) -> Outcome {
    let scratch = tempfile::tempdir()?;
    let (mut agreed, mut differed, mut skipped) = (0, 0, 0);
    for cell in cells_in(folder)? {
        for name in ["spec.json", "result.json"] {
            let text = fs::read_to_string(cell.folder().join(name))?;
            let text = text.replace(&format!("\"{version}\""), &format!("\"{model}\""));
            fs::write(scratch.path().join(name), text)?;
        }
        fs::copy(
            cell.folder().join("input.tar.gz"),
            scratch.path().join("input.tar.gz"),
        )?;
        for copy in cells_in(scratch.path())? {
            match judge(&Kraftsim::in_process(), &copy) {
                Verdict::Agree => agreed += 1,
                Verdict::Skip(_) => skipped += 1,
                Verdict::Differ(what) => {
                    differed += 1;
                    println!("{}: {what}", cell.id());
                }
            }
        }
    }
    println!(
        "{version} against the model of {model}: {agreed} golden cases agree, {differed} differ, {skipped} not judged"
    );
    Ok(differed == 0)
}

/// The profile of a seed, without what the release lacks.
fn profile(seed: u64, model: Release) -> Profile {
    let mut profile = Profile::of(seed, &[]);
    if model.rules().raft.voter_records == VoterRecords::Unsupported {
        (profile.is_dynamic, profile.joins) = (false, false);
        profile.observers.clear();
        let families = &mut profile.families;
        families.retain(|family| ![Family::Voters, Family::KraftVersion].contains(family));
    }
    profile
}

fn compare_schedules(request: &Request, model: Release, folder: &Path) -> Outcome {
    fs::create_dir_all(folder)?;
    let version = &request.version;
    let mut kafka = None;
    let (mut agreed, mut differed, mut refused, mut cut, mut commands) = (0, 0, 0, 0, 0);
    for seed in request.seeds.from..request.seeds.to {
        let (mut schedule, mut ours) =
            Generator::schedule(model, profile(seed, model), seed, request.steps);
        // Waiting for Kafka's own endless loops would take minutes each.
        if let Some(endless) = ours.iter().position(is_endless) {
            cut += 1;
            schedule.truncate(endless);
            ours.truncate(endless);
        }
        let path = folder.join(format!("{seed}@{version}.jsonl.gz"));
        let known = Recording::read(&path).ok();
        let answers = if let Some(known) = known.filter(|known| known.schedule == schedule) {
            known.answers
        } else {
            let kafka = match &mut kafka {
                Some(kafka) => kafka,
                None => kafka.insert(Kafka::start_version(version)?),
            };
            let answered = kafka.run(&schedule)?;
            if answered.end != End::Whole {
                println!("seed {seed}: real Kafka did not get to the end");
            }
            let recording = Recording {
                release: model,
                schedule: schedule.clone(),
                answers: answered.answers,
            };
            recording.write(&path)?;
            recording.answers
        };
        commands += answers.len();
        let Some(difference) = first_difference(&answers, &ours) else {
            agreed += 1;
            continue;
        };
        // After a failed format, Kafka's driver keeps some of its nodes, and kraftsim none.
        if [&answers, &ours]
            .iter()
            .all(|all| all.first().is_some_and(|init| init["ok"] == false))
        {
            refused += 1;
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
        "{version} against the model of {model}: {agreed} schedules agree, {differed} differ, {refused} only agree that the format fails; {commands} commands; \
         {cut} schedules end before an endless loop"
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
            assert_eq!(nearest(version), Some(model), "{version}");
        }
        assert!(version("4.2").is_err() && version("../4.2.2").is_err());
    }
}
