//! `cargo xtask schedules` compares kraftsim with real Kafka classes on random schedules (lists of commands). It needs Java and `oracle/`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use campaign::Seeds;
use releases::Release;
use serde_json::Value;

use super::TaskResult;
use crate::repository::{self, files};
use crate::schedules::{
    Difference, EventKind, Generator, Kafka, Profile, Recording, Termination, first_difference,
    read_json_lines, reports_infinite_loop, shrink, simulate_schedule,
};

/// Runs random schedules on kraftsim and on real Kafka classes, and prints the first response that differs
#[derive(clap::Args)]
pub(super) struct Args {
    /// The releases; oracle/ must have fetched them
    #[arg(
        long = "kafka",
        value_name = "RELEASE,…",
        value_delimiter = ',',
        required_unless_present = "recorded"
    )]
    releases: Vec<Release>,
    /// The seeds; each generates one schedule
    #[arg(long, value_name = "A..B", default_value = "0..20")]
    seeds: Seeds,
    /// The number of generator steps per schedule
    #[arg(long, value_name = "N", default_value_t = 300)]
    steps: usize,
    /// The number of voters; by default the seed chooses 1 to 9
    #[arg(long, value_name = "N")]
    voters: Option<i32>,
    /// Only these kinds of events: late, voters, snapshots, kraft-version, features, brokers, clock, large, refused, odd, crashes, admin
    #[arg(long = "family", value_name = "NAME", value_parser = parse_event_kind)]
    event_kinds: Vec<EventKind>,
    /// Run this schedule or recording instead, or all of a folder
    #[arg(long, value_name = "PATH")]
    replay: Option<PathBuf>,
    /// Save the responses of real Kafka in DIR
    #[arg(long, value_name = "DIR")]
    record: Option<PathBuf>,
    /// Compare with the recordings in DIR, named NAME@RELEASE.jsonl or .jsonl.gz. This needs no Java
    #[arg(long, value_name = "DIR")]
    recorded: Option<PathBuf>,
    /// Save the schedules that differ in DIR
    #[arg(long, value_name = "DIR")]
    differing: Option<PathBuf>,
    /// Remove commands from a differing schedule in up to N tries
    #[arg(long = "shrink", value_name = "N", default_value_t = 0)]
    shrink_attempts: usize,
}

fn parse_event_kind(name: &str) -> Result<EventKind, &'static str> {
    EventKind::from_name(name).ok_or("there is no such family")
}

/// Reads a schedule or a recording. Each line is a bare command, or `{"c": command, "a": response}`.
fn read_commands(path: &Path) -> Result<Vec<Value>, String> {
    let lines = read_json_lines(path).map_err(|error| format!("{}: {error}", path.display()))?;
    let command = |line: Value| line.get("c").cloned().unwrap_or(line);
    Ok(lines.into_iter().map(command).collect())
}

/// Writes a recording to `folder`. Does nothing if `folder` is `None`.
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
    args: &'a Args,
    release: Release,
    kafka: Kafka,
}

impl Comparison<'_> {
    /// Runs one schedule on kraftsim and on Kafka. Returns the first difference, if any, and how Kafka's run ended.
    fn compare(
        &mut self,
        name: &str,
        schedule: &[Value],
    ) -> Result<(Option<Difference>, Termination), String> {
        let mut simulated = simulate_schedule(self.release, schedule);
        let output = self.kafka.run(schedule);
        let output = output.map_err(|error| format!("{name}: {error}"))?;
        let (responses, termination) = (output.responses, output.termination);
        simulated.truncate(responses.len());
        let difference = first_difference(&responses, &simulated);
        let schedule = &schedule[..responses.len()];
        let recording = Recording {
            release: self.release,
            schedule: schedule.to_vec(),
            responses,
        };
        save_recording(self.args.record.as_ref(), name, &recording)?;
        if difference.is_some() {
            save_recording(self.args.differing.as_ref(), name, &recording)?;
        }
        Ok((difference, termination))
    }

    fn minimize(&mut self, schedule: &[Value], difference: &Difference) -> Vec<Value> {
        let end = (difference.index + 1).min(schedule.len());
        let (release, kafka) = (self.release, &mut self.kafka);
        shrink(&schedule[..end], self.args.shrink_attempts, |candidate| {
            let simulated = simulate_schedule(release, candidate);
            kafka.run(candidate).is_ok_and(|output| {
                let responses = &output.responses;
                first_difference(responses, &simulated[..responses.len()]).is_some()
            })
        })
    }
}

fn compare_with_jvm(args: &Args, out: &mut impl io::Write) -> TaskResult {
    let mut all_agree = true;
    for release in &args.releases {
        let kafka = Kafka::start(*release)?;
        let mut comparison = Comparison {
            args,
            release: *release,
            kafka,
        };
        let mut tally = Tally::default();
        let replay_files = match &args.replay {
            Some(path) if path.is_dir() => files(path, &[".jsonl"]),
            Some(path) => vec![path.clone()],
            None => Vec::new(),
        };
        let seeds = match &args.replay {
            Some(_) => 0..replay_files.len() as u64,
            None => args.seeds.from..args.seeds.to,
        };
        for seed in seeds {
            let schedule = if let Some(path) = replay_files.get(seed as usize) {
                read_commands(path)?
            } else {
                let profile = Profile::from_seed(seed, &args.event_kinds);
                let profile = match args.voters {
                    Some(count) => profile.with_voters(count),
                    None => profile,
                };
                Generator::schedule(*release, profile, seed, args.steps).0
            };
            tally.commands += schedule.len();
            let (difference, termination) =
                comparison.compare(&format!("{seed}@{release}"), &schedule)?;
            if termination != Termination::Completed {
                tally.unfinished += 1;
                writeln!(
                    out,
                    "{release} seed {seed}: real Kafka did not get to the end"
                )?;
            }
            let Some(difference) = difference else {
                tally.agreed += usize::from(termination == Termination::Completed);
                continue;
            };
            tally.differed += 1;
            let command = abbreviate(schedule.get(difference.index).unwrap_or(&Value::Null));
            writeln!(out, "{release} seed {seed}: {command}\n{difference}")?;
            if args.shrink_attempts > 0 {
                let shrunk = comparison.minimize(&schedule, &difference);
                writeln!(out, "  {} commands are enough:", shrunk.len())?;
                for command in &shrunk {
                    writeln!(out, "    {command}")?;
                }
            }
        }
        all_agree &= tally.differed == 0 && tally.unfinished == 0;
        writeln!(out, "{}", tally.summary(*release))?;
    }
    Ok(all_agree)
}

/// The number of schedules of a release that agree, differ, or do not reach their end, and the total number of their commands.
#[derive(Default)]
struct Tally {
    agreed: usize,
    differed: usize,
    unfinished: usize,
    commands: usize,
}

impl Tally {
    fn summary(&self, release: Release) -> String {
        format!(
            "{release}: {} schedules agree, {} differ, {} did not end; {} commands",
            self.agreed, self.differed, self.unfinished, self.commands
        )
    }
}

fn compare_recorded(
    folder: &Path,
    differing_dir: Option<&PathBuf>,
    out: &mut impl io::Write,
) -> TaskResult {
    let mut tallies: BTreeMap<Release, Tally> = BTreeMap::new();
    for path in repository::files(folder, &[".jsonl", ".jsonl.gz"]) {
        let file_name = path.display();
        let recordings =
            Recording::read_all(&path).map_err(|error| format!("{file_name}: {error}"))?;
        for (index, recording) in recordings.iter().enumerate() {
            let simulated = simulate_schedule(recording.release, &recording.schedule);
            let tally = tallies.entry(recording.release).or_default();
            tally.commands += recording.schedule.len();
            tally.unfinished += usize::from(
                recording
                    .responses
                    .last()
                    .is_some_and(reports_infinite_loop),
            );
            let Some(difference) = first_difference(&recording.responses, &simulated) else {
                tally.agreed += 1;
                continue;
            };
            tally.differed += 1;
            let command = abbreviate(&recording.schedule[difference.index]);
            writeln!(
                out,
                "{file_name}, recording {index}: {command}\n{difference}"
            )?;
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            let name = name.split(['@', '.']).next().unwrap_or_default();
            let name = format!("{name}-{index}@{}", recording.release);
            save_recording(differing_dir, &name, recording)?;
        }
    }
    for (release, tally) in &tallies {
        writeln!(out, "{}", tally.summary(*release))?;
    }
    Ok(tallies.values().all(|tally| tally.differed == 0))
}

/// Formats the first 300 characters of a command, which can contain thousands of records.
fn abbreviate(command: &Value) -> String {
    let text = command.to_string();
    match text.char_indices().nth(300) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

pub(super) fn run(args: &Args) -> TaskResult {
    match &args.recorded {
        Some(folder) => compare_recorded(folder, args.differing.as_ref(), &mut io::stdout()),
        None => compare_with_jvm(args, &mut io::stdout()),
    }
}
