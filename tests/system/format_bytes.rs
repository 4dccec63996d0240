//! Repeats each recorded `kafka-storage format` with kraftsim, using the recorded ids, times and salts. Every file must have the same
//! bytes, including comment lines.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use bytes::Bytes;
use clap::Parser as _;
use cli::cli::{Cli, CliCommand};
use config::ServerConfig;
use config::meta_properties::MetaProperties;
use config::properties::Properties;
use disk::{Disk, MemDisk};
use kraftsim_tests::agree::{PlaceholderValues, UnpackedCase, cases_in, files_below, node_folders};
use kraftsim_tests::recorded::golden::FormatInvocation;
use kraftsim_tests::repository;
use kraftsim_tests::tier;
use raft_log::batch::read_batches;
use records::Uuid;
use records::control::ControlRecord;
use records::metadata::MetadataRecord;
use releases::Release;
use storage_tool::{FormatPlan, FormatRequest, ValueSource, plan};

/// The path of a recorded case's directories on the in-memory disk. Recorded configs call it `@WORK@`.
const WORK: &str = "/work";

/// File contents by their path on the in-memory disk.
pub(crate) type Files = BTreeMap<String, Bytes>;

#[test]
fn every_formatted_directory_is_the_same_byte_for_byte() {
    let mut differences = String::new();
    let mut count = 0;
    for case in tier::sample(40, cases_in(&repository::golden()).unwrap()) {
        let unpacked = case.unpack().unwrap();
        let Some(folder) = formatted_folder(&unpacked) else {
            continue;
        };
        for (id, node) in node_folders(&folder) {
            match compare(&unpacked, &folder, &id, &node) {
                Ok(()) => count += 1,
                Err(difference) => {
                    writeln!(differences, "{} node {id}: {difference}", case.id()).unwrap();
                }
            }
        }
    }
    assert!(differences.is_empty(), "{differences}");
    assert!(
        count >= tier::by_tier(20, 360, 360),
        "{count} nodes compared"
    );
}

/// The folder with the freshly formatted directories. `None` if the case edited files, formatted a node twice, or had a failed format.
fn formatted_folder(case: &UnpackedCase) -> Option<std::path::PathBuf> {
    let only_formats = case.spec.steps.iter().all(|step| step.edits.is_empty());
    let phases = &case.spec.phases;
    let edits_phase_1 = phases.first().is_some_and(|phase| !phase.before.is_empty());
    let formats = &case.outcome.formats;
    let nodes: BTreeSet<_> = formats.iter().map(|format| format.node).collect();
    let has_repeated_format = nodes.len() < formats.len();
    let succeeded = formats
        .iter()
        .all(|format| format.exit_code == 0 && format.folder == "node");
    if !only_formats || edits_phase_1 || has_repeated_format || !succeeded || formats.is_empty() {
        return None;
    }
    let name = if case.outcome.phases.is_empty() {
        "formatted"
    } else {
        "phase-1"
    };
    Some(case.work_dir().join(name)).filter(|folder| folder.is_dir())
}

fn compare(case: &UnpackedCase, folder: &Path, id: &str, node: &Path) -> Result<(), String> {
    let mut formats = case.outcome.formats.iter();
    let Some(format) = formats.find(|format| format.node.to_string() == id) else {
        return Ok(());
    };
    let release = format.version.parse::<Release>();
    let release = release.map_err(|error| format!("{error}"))?;
    let recorded = recorded_files(node, id);
    let (_, properties) = recorded
        .iter()
        .find(|(path, _)| path.ends_with("server.properties"))
        .unwrap();
    let text = String::from_utf8_lossy(properties).replace("@WORK@", WORK);
    let properties = Properties::parse("server.properties", &Bytes::from(text))
        .map_err(|error| error.to_string())?;
    let rules = release.rules();
    let config =
        ServerConfig::parse(&rules, properties.iter()).map_err(|error| error.to_string())?;
    let request = parse_format_request(
        case,
        format,
        &PlaceholderValues::collect(&case.outcome.placeholders, folder),
    );

    let mut disk = MemDisk::new();
    let mut replay = Replay {
        recorded: &recorded,
        timestamps: VecDeque::new(),
        salts: salts(&recorded),
    };
    let plan = plan(&rules, &config, &request, &mut disk, &mut replay)
        .map_err(|error| error.to_string())?;
    replay.timestamps = timestamps(&plan, &recorded)?;
    plan.write(&mut disk, &mut replay)
        .map_err(|error| error.to_string())?;
    if !replay.timestamps.is_empty() {
        return Err(format!(
            "{} readings of the clock are left",
            replay.timestamps.len()
        ));
    }

    let written = read_tree(&mut disk, format!("{WORK}/node-{id}"));
    let names = |files: &Files| -> Vec<String> {
        let paths = files
            .keys()
            .filter(|path| !path.ends_with("server.properties"));
        paths.cloned().collect()
    };
    if names(&recorded) != names(&written) {
        return Err(format!(
            "files {:?}, got {:?}",
            names(&recorded),
            names(&written)
        ));
    }
    for (path, bytes) in &written {
        let expected = &recorded[path];
        if expected != bytes {
            let index = expected
                .iter()
                .zip(bytes)
                .take_while(|(a, b)| a == b)
                .count();
            return Err(format!(
                "{path} differs at byte {index} ({} bytes, got {})",
                expected.len(),
                bytes.len()
            ));
        }
    }
    Ok(())
}

fn recorded_files(node: &Path, id: &str) -> Files {
    let mut files = Files::new();
    for (name, path) in files_below(node) {
        let bytes = Bytes::from(fs::read(path).unwrap());
        files.insert(format!("{WORK}/node-{id}/{name}"), bytes);
    }
    files
}

fn read_tree(disk: &mut MemDisk, dir: String) -> Files {
    let mut files = Files::new();
    let mut folders = vec![dir];
    while let Some(folder) = folders.pop() {
        for entry in disk.list(&folder).unwrap() {
            let path = format!("{folder}/{}", entry.name);
            match entry.kind {
                disk::EntryKind::Directory => folders.push(path),
                disk::EntryKind::Special(special) => panic!("{path}: {special}"),
                disk::EntryKind::File { .. } => {
                    let bytes = disk.read(&path).unwrap();
                    files.insert(path, bytes);
                }
            }
        }
    }
    files
}

/// Parses the recorded kafka-storage arguments, with their placeholders replaced by `recorded_ids`.
fn parse_format_request(
    case: &UnpackedCase,
    format: &FormatInvocation,
    recorded_ids: &PlaceholderValues,
) -> FormatRequest {
    let step = case.spec.steps.iter().find(|step| {
        let nodes = step.nodes.as_ref();
        nodes.is_none_or(|nodes| nodes.contains(&format.node))
    });
    let step_cluster_id = step.and_then(|step| step.format.as_ref()?.cluster_id.as_ref());
    let cluster_id = step_cluster_id.unwrap_or(&case.outcome.cluster_id);
    let base_args = [
        "kraftsim",
        "format",
        "-c",
        "x",
        "-t",
        cluster_id,
        "--kafka",
        &format.version,
    ]
    .map(str::to_owned);
    let args = format.args.iter().map(|arg| recorded_ids.resolve_text(arg));
    let CliCommand::Format(args) = Cli::try_parse_from(base_args.into_iter().chain(args))
        .unwrap()
        .command
    else {
        panic!("`format` is the format command");
    };
    args.request()
}

/// A source of random values and timestamps that replays the values in the recorded files.
struct Replay<'a> {
    recorded: &'a Files,
    timestamps: VecDeque<i64>,
    salts: VecDeque<Vec<u8>>,
}

impl ValueSource for Replay<'_> {
    fn directory_id(&mut self, directory: &str) -> Uuid {
        let file = format!("{directory}/meta.properties");
        let bytes = self
            .recorded
            .get(&file)
            .expect("the directory was formatted");
        MetaProperties::parse(&file, bytes)
            .unwrap()
            .directory_id
            .unwrap()
    }

    fn now_ms(&mut self) -> i64 {
        self.timestamps
            .pop_front()
            .expect("no more clock reads than in Kafka")
    }

    fn salt(&mut self) -> Vec<u8> {
        self.salts
            .pop_front()
            .expect("as many salts as Kafka generated")
    }

    fn file_number(&mut self) -> u64 {
        0
    }
}

/// The salts of all SCRAM credentials, in order. A salt that was passed as an argument is never read from this queue.
pub(crate) fn salts(recorded: &Files) -> VecDeque<Vec<u8>> {
    let checkpoints = recorded
        .iter()
        .filter(|(path, _)| path.ends_with(".checkpoint"));
    // Prefer `bootstrap.checkpoint` to the checkpoint in the partition directory.
    let checkpoint = checkpoints.min_by_key(|(path, _)| path.contains("-0/0000"));
    let Some((path, bytes)) = checkpoint else {
        return VecDeque::new();
    };
    let mut salts = VecDeque::new();
    for batch in read_batches(path, bytes, 0)
        .map(Result::unwrap)
        .filter(|batch| !batch.is_control())
    {
        for record in batch.data_records().unwrap() {
            if let MetadataRecord::UserScramCredential(credential) = record.record {
                salts.push_back(credential.salt.to_vec());
            }
        }
    }
    salts
}

/// The timestamps in the recorded files, in the order in which the plan writes them.
fn timestamps(plan: &FormatPlan, recorded: &Files) -> Result<VecDeque<i64>, String> {
    let mut timestamps = VecDeque::new();
    for directory in &plan.directories {
        for name in plan.files_of(&directory.path) {
            let path = format!("{}/{name}", directory.path);
            let bytes = recorded.get(&path).ok_or(format!("{path} is missing"))?;
            if name == "meta.properties" {
                timestamps.push_back(parse_date_ms(bytes)?);
                continue;
            }
            for batch in read_batches(&path, bytes, 0) {
                let batch = batch.map_err(|error| error.to_string())?;
                if name != "bootstrap.checkpoint" && batch.base_offset() == 0 {
                    timestamps.extend(header_time(&batch));
                }
                timestamps.push_back(batch.base_timestamp());
            }
        }
    }
    Ok(timestamps)
}

fn header_time(batch: &raft_log::batch::Batch) -> Option<i64> {
    match batch.control_records().unwrap().first() {
        Some(ControlRecord::SnapshotHeader(header)) => Some(header.last_contained_log_timestamp),
        _ => None,
    }
}

/// The time in the second line of a properties file, such as `#Sun Nov 29 21:25:48 UTC 2026`.
fn parse_date_ms(bytes: &[u8]) -> Result<i64, String> {
    let text = String::from_utf8_lossy(bytes);
    let line = text.lines().nth(1).unwrap_or_default();
    let words: Vec<&str> = line.split([' ', ':']).collect();
    let [_, month, day, hour, minute, second, "UTC", year] = words[..] else {
        return Err(format!("`{line}` is not a date"));
    };
    let months = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ];
    let month = months
        .iter()
        .position(|name| *name == month)
        .ok_or("no such month")? as i64;
    let number = |text: &str| text.parse::<i64>().map_err(|error| error.to_string());
    let (day, year) = (number(day)?, number(year)?);
    let is_leap = |year: i64| (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
    let mut days: i64 = (1970..year)
        .map(|year| if is_leap(year) { 366 } else { 365 })
        .sum();
    let month_lengths = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
    days += i64::from(month > 1 && is_leap(year));
    days += month_lengths[..month as usize].iter().sum::<i64>() + day - 1;
    Ok((((days * 24 + number(hour)?) * 60 + number(minute)?) * 60 + number(second)?) * 1000)
}
