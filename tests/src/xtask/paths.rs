//! `paths` checks that rehearsals predict random upgrades of real servers. Recording new ones needs Java and `oracle/`.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use campaign::Seeds;
use rayon::prelude::*;
use serde_json::Value;

use super::Outcome;
use crate::agree::cells_in;
use crate::lived::Recording;
use crate::recorded;
use crate::repository::root;
use crate::upgrade_paths::{
    PathVerdict, describe_path, drawn, judge, known_differences, page, spec,
};

/// Rehearses recorded upgrade paths, and prints what real Kafka did that no seed predicts
#[derive(clap::Args)]
pub(super) struct Request {
    /// Only the paths with these numbers. Real servers first run those that are not in DIR, in one to two minutes each: this
    /// needs Java, and oracle/ with the releases 3.9.2 4.0.2 4.1.2 4.2.1 4.3.1 4.4.0 fetched
    #[arg(long, value_name = "A..B")]
    draw: Option<Seeds>,
    /// Rehearse each path with at most N seeds, and with as many in which the first leaders are cut off
    #[arg(long, value_name = "N", default_value_t = 32, value_parser = clap::value_parser!(u64).range(1..))]
    timings: u64,
    /// Print docs/generated/agreement-paths.md instead
    #[arg(long)]
    table: bool,
    /// The recordings; tests/path-differences.tsv lists accepted differences
    #[arg(value_name = "DIR")]
    folder: PathBuf,
}

fn cell_name(number: u64) -> String {
    format!("path-{number:03}")
}

/// Runs the path of a seed on real servers, and stores the recording.
fn record_path(number: u64, folder: &Path) -> Result<(), String> {
    let id = cell_name(number);
    let cell = folder.join(&id);
    if cell.join("result.json").is_file() {
        return Ok(());
    }
    let path = drawn(number);
    eprintln!("{id}: {}", describe_path(&path));
    let work = tempfile::tempdir().map_err(|error| error.to_string())?;
    let spec_path = work.path().join("spec.json");
    let spec = spec(&id, &path).to_string();
    fs::write(&spec_path, &spec).map_err(|error| error.to_string())?;
    let oracle = root().join("oracle/kafka-oracle");
    let exit_status = Command::new(&oracle)
        .arg("lived")
        .args([&spec_path, work.path()])
        .status();
    let exit_status = exit_status.map_err(|error| format!("{}: {error}", oracle.display()))?;
    if !exit_status.success() {
        return Err(format!("{id}: the oracle failed"));
    }
    let result_path = work.path().join(&id).join("result.json");
    let result: Value = recorded::read(&result_path).map_err(|error| error.to_string())?;
    let written = fs::create_dir_all(&cell)
        .and_then(|()| fs::write(cell.join("spec.json"), spec + "\n"))
        .and_then(|()| {
            fs::write(
                cell.join("result.json"),
                relevant_fields(result).to_string() + "\n",
            )
        });
    written.map_err(|error| format!("{}: {error}", cell.display()))
}

/// What is compared, and why processes ended.
fn relevant_fields(mut result: Value) -> Value {
    let retain_keys = |value: &mut Value, names: &[&str]| {
        if let Some(fields) = value.as_object_mut() {
            fields.retain(|name, _| names.contains(&name.as_str()));
        }
    };
    retain_keys(&mut result, &["actions", "servers", "volatile"]);
    for server in result["servers"].as_array_mut().into_iter().flatten() {
        retain_keys(server, &["node", "version", "ended_by", "fatal"]);
    }
    result
}

fn verdicts(request: &Request) -> Result<Vec<(String, PathVerdict)>, String> {
    let numbers = request.draw.map_or(0..0, |range| range.from..range.to);
    for number in numbers.clone() {
        record_path(number, &request.folder)?;
    }
    let mut cells = cells_in(&request.folder).map_err(|error| error.to_string())?;
    let drawn: Vec<String> = numbers.map(cell_name).collect();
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
        let end = match verdict.predicted_by {
            Some(timing) => format!("foreseen by timing {timing}"),
            None => "not foreseen".to_owned(),
        };
        writeln!(out, "{id}: {end}: {}", describe_path(&verdict.path))?;
        for what in &verdict.differences {
            writeln!(out, "  {what}")?;
        }
    }
    let agree = verdicts
        .iter()
        .filter(|(_, verdict)| verdict.agrees())
        .count();
    writeln!(out, "{agree} of {} paths agree", verdicts.len())
}

pub(super) fn run(request: &Request) -> Outcome {
    let (verdicts, known) = (verdicts(request)?, known_differences());
    // If the reader has closed the pipe, it needs no more output.
    let _ = if request.table {
        io::stdout().write_all(page(&verdicts, &known).as_bytes())
    } else {
        report(&verdicts)
    };
    Ok(verdicts
        .iter()
        .all(|(id, verdict)| verdict.agrees() == known.reason(id).is_none()))
}
