//! `paths`: do rehearsals foresee what random upgrades do to real servers? Drawing new ones needs Java and `oracle/`.

use std::fs;
use std::io::{self, Write as _};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use kraftsim_tests::agree::cells_in;
use kraftsim_tests::cli::asks_for_usage;
use kraftsim_tests::lived::Recording;
use kraftsim_tests::recorded;
use kraftsim_tests::repository::root;
use kraftsim_tests::upgrade_paths::{
    PathVerdict, drawn, in_words, judge, known_differences, page, spec,
};
use rayon::prelude::*;
use serde_json::Value;

const USAGE: &str = "\
usage: paths [--draw A..B] [--timings N] [--table] DIR

Rehearses every recorded upgrade path below DIR, and prints what real Kafka did that no timing foresees.
  --draw A..B    only the paths of these numbers, without B (1..51); those that are not in DIR yet are first gone by real servers,
                 and recorded there. Needs Java, and oracle/ with the releases 3.9.2 4.0.2 4.1.2 4.2.1 4.3.1 4.4.0 fetched. A
                 path takes one to two minutes
  --timings N    rehearse each path under at most so many timings (32), and as many with first leaders cut off
  --table        print docs/generated/agreement-paths.md instead
Exit status: 0 all agree (or differ as tests/path-differences.tsv says), 1 some differ, 2 bad usage, or Kafka could not be asked.
";

struct Request {
    draw: Range<u64>,
    timings: u64,
    table: Option<()>,
    folder: PathBuf,
}

fn parse(mut args: impl Iterator<Item = String>) -> Result<Request, String> {
    let (mut draw, mut timings, mut table, mut folder) = (0..0, 32, None, None);
    while let Some(arg) = args.next() {
        let mut value = || args.next().ok_or(format!("{arg} needs a value"));
        let number = |text: &str| {
            let read = text.parse::<u64>();
            read.map_err(|_| format!("{text} is no number"))
        };
        match arg.as_str() {
            "--draw" => {
                let given = value()?;
                let (from, to) = given.split_once("..").ok_or("--draw takes A..B")?;
                draw = number(from)?..number(to)?;
            }
            "--timings" => timings = number(&value()?)?.max(1),
            "--table" => table = Some(()),
            _ if arg.starts_with('-') => return Err(format!("unknown option {arg}")),
            _ => folder = Some(arg.into()),
        }
    }
    Ok(Request {
        draw,
        timings,
        table,
        folder: folder.ok_or("no folder is given")?,
    })
}

fn cell_name(number: u64) -> String {
    format!("path-{number:03}")
}

/// Lets real servers go the path of a number, and keeps what came of it.
fn ask_kafka(number: u64, folder: &Path) -> Result<(), String> {
    let id = cell_name(number);
    let cell = folder.join(&id);
    if cell.join("result.json").is_file() {
        return Ok(());
    }
    let path = drawn(number);
    eprintln!("{id}: {}", in_words(&path));
    let work = tempfile::tempdir().map_err(|error| error.to_string())?;
    let asked = work.path().join("spec.json");
    let spec = spec(&id, &path).to_string();
    fs::write(&asked, &spec).map_err(|error| error.to_string())?;
    let oracle = root().join("oracle/kafka-oracle");
    let ended = Command::new(&oracle)
        .arg("lived")
        .args([&asked, work.path()])
        .status();
    let ended = ended.map_err(|error| format!("{}: {error}", oracle.display()))?;
    if !ended.success() {
        return Err(format!("{id}: the oracle failed"));
    }
    let made = work.path().join(&id).join("result.json");
    let result: Value = recorded::read(&made).map_err(|error| error.to_string())?;
    let written = fs::create_dir_all(&cell)
        .and_then(|()| fs::write(cell.join("spec.json"), spec + "\n"))
        .and_then(|()| fs::write(cell.join("result.json"), kept(result).to_string() + "\n"));
    written.map_err(|error| format!("{}: {error}", cell.display()))
}

/// What is compared, and why processes ended.
fn kept(mut result: Value) -> Value {
    let only = |value: &mut Value, names: &[&str]| {
        if let Some(fields) = value.as_object_mut() {
            fields.retain(|name, _| names.contains(&name.as_str()));
        }
    };
    only(&mut result, &["actions", "servers", "volatile"]);
    for server in result["servers"].as_array_mut().into_iter().flatten() {
        only(server, &["node", "version", "ended_by", "fatal"]);
    }
    result
}

fn verdicts(request: &Request) -> Result<Vec<(String, PathVerdict)>, String> {
    for number in request.draw.clone() {
        ask_kafka(number, &request.folder)?;
    }
    let mut cells = cells_in(&request.folder).map_err(|error| error.to_string())?;
    let drawn: Vec<String> = request.draw.clone().map(cell_name).collect();
    cells.retain(|cell| drawn.is_empty() || drawn.contains(&cell.id()));
    let judged = cells.par_iter().map(|cell| {
        let recording = Recording::read(cell.folder()).map_err(|error| error.to_string())?;
        Ok((cell.id(), judge(&recording, request.timings)?))
    });
    judged.collect()
}

fn report(verdicts: &[(String, PathVerdict)]) -> io::Result<()> {
    let mut out = io::stdout().lock();
    for (id, verdict) in verdicts {
        let end = match verdict.foreseen_by {
            Some(timing) => format!("foreseen by timing {timing}"),
            None => "not foreseen".to_owned(),
        };
        writeln!(out, "{id}: {end}: {}", in_words(&verdict.path))?;
        for what in &verdict.differences {
            writeln!(out, "  {what}")?;
        }
    }
    let agree = verdicts.iter().filter(|(_, it)| it.agrees()).count();
    writeln!(out, "{agree} of {} paths agree", verdicts.len())
}

fn main() -> ExitCode {
    if asks_for_usage() {
        print!("{USAGE}");
        return ExitCode::SUCCESS;
    }
    let request = match parse(std::env::args().skip(1)) {
        Ok(request) => request,
        Err(problem) => {
            eprint!("error: {problem}\n\n{USAGE}");
            return ExitCode::from(2);
        }
    };
    let verdicts = match verdicts(&request) {
        Ok(verdicts) => verdicts,
        Err(problem) => {
            eprintln!("error: {problem}");
            return ExitCode::from(2);
        }
    };
    let known = known_differences();
    // A reader that went away has seen enough.
    let _ = match request.table {
        Some(()) => io::stdout().write_all(page(&verdicts, &known).as_bytes()),
        None => report(&verdicts),
    };
    let stands = |(id, it): &(String, PathVerdict)| it.agrees() == known.reason(id).is_none();
    ExitCode::from(u8::from(!verdicts.iter().all(stands)))
}
