//! `schedules` compares kraftsim with real Kafka classes on random schedules. It needs Java and `oracle/`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use campaign::Seeds;
use releases::Release;
use serde_json::Value;

use super::Outcome;
use crate::repository::{self, files};
use crate::schedules::{
    Difference, End, Family, Generator, Kafka, Profile, Recording, first_difference, is_endless,
    ours, shrink,
};

/// Runs random schedules on kraftsim and on real Kafka classes, and prints the first response that differs
#[derive(clap::Args)]
pub(super) struct Request {
    /// The releases; oracle/ must have fetched them
    #[arg(
        long = "kafka",
        value_name = "RELEASE,…",
        value_delimiter = ',',
        required_unless_present = "recorded"
    )]
    releases: Vec<Release>,
    /// A schedule is made from each seed
    #[arg(long, value_name = "A..B", default_value = "0..20")]
    seeds: Seeds,
    /// The length of a schedule
    #[arg(long, value_name = "N", default_value_t = 300)]
    steps: usize,
    /// The number of voters; by default the seed chooses 1 to 9
    #[arg(long, value_name = "N")]
    voters: Option<i32>,
    /// Only such things happen: late, voters, snapshots, kraft-version, features, brokers, clock, large, refused, odd, crashes, admin
    #[arg(long = "family", value_name = "NAME", value_parser = family)]
    families: Vec<Family>,
    /// Run this schedule or recording instead, or all of a folder
    #[arg(long, value_name = "PATH")]
    replay: Option<PathBuf>,
    /// Keep the responses of real Kafka
    #[arg(long, value_name = "DIR")]
    record: Option<PathBuf>,
    /// Compare with the recordings there, named NAME@RELEASE.jsonl or .jsonl.gz. This needs no Java
    #[arg(long, value_name = "DIR")]
    recorded: Option<PathBuf>,
    /// Keep the schedules that differ
    #[arg(long, value_name = "DIR")]
    differing: Option<PathBuf>,
    /// Remove commands from such a schedule in up to N tries
    #[arg(long = "shrink", value_name = "N", default_value_t = 0)]
    tries: usize,
}

fn family(name: &str) -> Result<Family, &'static str> {
    Family::named(name).ok_or("there is no such family")
}

/// The commands of a file. Its lines contain only commands, or commands with their answers.
fn commands(path: &PathBuf) -> Result<Vec<Value>, String> {
    let text = fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))?;
    let lines = text
        .lines()
        .filter(|line| !line.trim().is_empty() && !line.starts_with('#'));
    lines
        .map(|line| {
            let mut line: Value = serde_json::from_str(line).map_err(|error| error.to_string())?;
            Ok(match line.get_mut("c") {
                Some(command) => command.take(),
                None => line,
            })
        })
        .collect()
}

/// Writes a recording, if there is a folder for it.
fn save_recording(
    folder: Option<&PathBuf>,
    name: &str,
    recording: &Recording,
) -> Result<(), String> {
    let Some(folder) = folder else {
        return Ok(());
    };
    fs::create_dir_all(folder)
        .and_then(|()| recording.write(&folder.join(format!("{name}.jsonl.gz"))))
        .map_err(|error| format!("{}: {error}", folder.display()))
}

struct Comparison<'a> {
    request: &'a Request,
    release: Release,
    kafka: Kafka,
}

impl Comparison<'_> {
    /// Runs one schedule on both sides, and returns the first difference.
    fn compare(
        &mut self,
        name: &str,
        schedule: &[Value],
    ) -> Result<(Option<Difference>, End), String> {
        let mut found = ours(self.release, schedule);
        let answered = self.kafka.run(schedule);
        let answered = answered.map_err(|error| format!("{name}: {error}"))?;
        let (answers, end) = (answered.answers, answered.end);
        found.truncate(answers.len());
        let difference = first_difference(&answers, &found);
        let schedule = &schedule[..answers.len()];
        let recording = Recording {
            release: self.release,
            schedule: schedule.to_vec(),
            answers,
        };
        save_recording(self.request.record.as_ref(), name, &recording)?;
        if difference.is_some() {
            save_recording(self.request.differing.as_ref(), name, &recording)?;
        }
        Ok((difference, end))
    }

    fn shrunk(&mut self, schedule: &[Value], difference: &Difference) -> Vec<Value> {
        let end = (difference.index + 1).min(schedule.len());
        let (release, kafka) = (self.release, &mut self.kafka);
        shrink(&schedule[..end], self.request.tries, |candidate| {
            let found = ours(release, candidate);
            kafka.run(candidate).is_ok_and(|answered| {
                let answers = &answered.answers;
                first_difference(answers, &found[..answers.len()]).is_some()
            })
        })
    }
}

fn compare_live(request: &Request, out: &mut impl io::Write) -> Outcome {
    let mut all_agree = true;
    for release in &request.releases {
        let kafka = Kafka::start(*release)?;
        let mut comparison = Comparison {
            request,
            release: *release,
            kafka,
        };
        let mut count = Count::default();
        let replayed = match &request.replay {
            Some(path) if path.is_dir() => files(path, &[".jsonl"]),
            Some(path) => vec![path.clone()],
            None => Vec::new(),
        };
        let seeds = match &request.replay {
            Some(_) => 0..replayed.len() as u64,
            None => request.seeds.from..request.seeds.to,
        };
        for seed in seeds {
            let schedule = if let Some(path) = replayed.get(seed as usize) {
                commands(path)?
            } else {
                let profile = Profile::of(seed, &request.families);
                let profile = match request.voters {
                    Some(count) => profile.with_voters(count),
                    None => profile,
                };
                Generator::schedule(*release, profile, seed, request.steps).0
            };
            count.commands += schedule.len();
            let (difference, end) = comparison.compare(&format!("{seed}@{release}"), &schedule)?;
            if end != End::Whole {
                count.unfinished += 1;
                writeln!(
                    out,
                    "{release} seed {seed}: real Kafka did not get to the end"
                )?;
            }
            let Some(difference) = difference else {
                count.agreed += usize::from(end == End::Whole);
                continue;
            };
            count.differed += 1;
            let command = shortened(schedule.get(difference.index).unwrap_or(&Value::Null));
            writeln!(out, "{release} seed {seed}: {command}\n{difference}")?;
            if request.tries > 0 {
                let shrunk = comparison.shrunk(&schedule, &difference);
                writeln!(out, "  {} commands are enough:", shrunk.len())?;
                for command in &shrunk {
                    writeln!(out, "    {command}")?;
                }
            }
        }
        all_agree &= count.differed == 0 && count.unfinished == 0;
        writeln!(out, "{}", count.line(*release))?;
    }
    Ok(all_agree)
}

/// The number of recordings of a release that agree, differ, or do not reach their end.
#[derive(Default)]
struct Count {
    agreed: usize,
    differed: usize,
    unfinished: usize,
    commands: usize,
}

impl Count {
    fn line(&self, release: Release) -> String {
        format!(
            "{release}: {} schedules agree, {} differ, {} did not end; {} commands",
            self.agreed, self.differed, self.unfinished, self.commands
        )
    }
}

/// Compares kraftsim with all recordings in a folder.
fn compare_recorded(
    folder: &Path,
    differing: Option<&PathBuf>,
    out: &mut impl io::Write,
) -> Outcome {
    let mut counts: BTreeMap<Release, Count> = BTreeMap::new();
    for path in repository::files(folder, &[".jsonl", ".jsonl.gz"]) {
        let shown = path.display();
        let recordings = Recording::read_all(&path).map_err(|error| format!("{shown}: {error}"))?;
        for (index, recording) in recordings.iter().enumerate() {
            let found = ours(recording.release, &recording.schedule);
            let count = counts.entry(recording.release).or_default();
            count.commands += recording.schedule.len();
            count.unfinished += usize::from(recording.answers.last().is_some_and(is_endless));
            let Some(difference) = first_difference(&recording.answers, &found) else {
                count.agreed += 1;
                continue;
            };
            count.differed += 1;
            let command = shortened(&recording.schedule[difference.index]);
            writeln!(out, "{shown}, recording {index}: {command}\n{difference}")?;
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            let name = name.split(['@', '.']).next().unwrap_or_default();
            let name = format!("{name}-{index}@{}", recording.release);
            save_recording(differing, &name, recording)?;
        }
    }
    for (release, count) in &counts {
        writeln!(out, "{}", count.line(*release))?;
    }
    Ok(counts.values().all(|count| count.differed == 0))
}

/// The command for a report. It can contain thousands of records, so it is shortened.
fn shortened(command: &Value) -> String {
    const SHOWN: usize = 300;
    let text = command.to_string();
    let mut shown: String = text.chars().take(SHOWN).collect();
    if shown.len() < text.len() {
        shown.push('…');
    }
    shown
}

pub(super) fn run(request: &Request) -> Outcome {
    match &request.recorded {
        Some(folder) => compare_recorded(folder, request.differing.as_ref(), &mut io::stdout()),
        None => compare_live(request, &mut io::stdout()),
    }
}
