//! `cargo xtask paths` checks that the simulator predicts random upgrades of real servers. Recording an upgrade needs Java and `oracle/`.

use std::error::Error;
use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use campaign::Seeds;
use rayon::prelude::*;
use serde_json::Value;

use super::TaskResult;
use crate::agree::cases_in;
use crate::histories::Recording;
use crate::recorded;
use crate::repository::root;
use crate::upgrade_paths::{
    PathVerdict, compare_path, describe_path, generate_path, known_differences, page, spec,
};

/// Simulates recorded upgrade paths, and prints the outcomes that no seed predicts
#[derive(clap::Args)]
pub(super) struct Args {
    /// Only the paths generated from these seeds. Paths missing from DIR are first recorded, in one to two minutes each: this
    /// needs Java, and oracle/ with the releases 3.9.2 4.0.2 4.1.2 4.2.1 4.3.1 4.4.0 fetched
    #[arg(long, value_name = "A..B")]
    path_seeds: Option<Seeds>,
    /// Simulate each path with at most N seeds, and with N more in which the first leaders are isolated
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u64).range(1..))]
    seed_count: u64,
    /// Print docs/generated/agreement-paths.md instead
    #[arg(long)]
    table: bool,
    /// The recordings; tests/kafka-recordings/upgrade-differences.tsv lists accepted differences
    #[arg(value_name = "DIR")]
    folder: PathBuf,
}

fn case_name(seed: u64) -> String {
    format!("path-{seed:03}")
}

/// Runs the upgrade path of a seed on real servers and stores the recording, unless it already exists.
fn record_path(seed: u64, folder: &Path) -> Result<(), Box<dyn Error>> {
    let id = case_name(seed);
    let case = folder.join(&id);
    if case.join("result.json").is_file() {
        return Ok(());
    }
    let path = generate_path(seed);
    eprintln!("{id}: {}", describe_path(&path));
    let work = tempfile::tempdir()?;
    let spec_path = work.path().join("spec.json");
    let spec = spec(&id, &path).to_string();
    fs::write(&spec_path, &spec)?;
    let oracle = root().join("oracle/kafka-oracle");
    let exit_status = Command::new(&oracle)
        .arg("lived")
        .args([&spec_path, work.path()])
        .status();
    let exit_status = exit_status.map_err(|error| format!("{}: {error}", oracle.display()))?;
    if !exit_status.success() {
        return Err(format!("{id}: the oracle failed").into());
    }
    let result_path = work.path().join(&id).join("result.json");
    let result: Value = recorded::read(&result_path)?;
    let result = relevant_fields(result).to_string();
    fs::create_dir_all(&case)
        .and_then(|()| fs::write(case.join("spec.json"), spec + "\n"))
        .and_then(|()| fs::write(case.join("result.json"), result + "\n"))
        .map_err(|error| format!("{}: {error}", case.display()).into())
}

/// Keeps only the fields that the comparison uses, and the exit reasons of processes.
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

fn record_and_compare(args: &Args) -> Result<Vec<(String, PathVerdict)>, Box<dyn Error>> {
    let seeds = args.path_seeds.map_or(0..0, |range| range.from..range.to);
    for seed in seeds.clone() {
        record_path(seed, &args.folder)?;
    }
    let mut cases = cases_in(&args.folder).map_err(|error| error.to_string())?;
    let selected_ids: Vec<String> = seeds.map(case_name).collect();
    cases.retain(|case| selected_ids.is_empty() || selected_ids.contains(&case.id()));
    let verdicts = cases.par_iter().map(|case| {
        let recording = Recording::read(case.folder()).map_err(|error| error.to_string())?;
        Ok((case.id(), compare_path(&recording, args.seed_count)?))
    });
    Ok(verdicts.collect::<Result<_, String>>()?)
}

fn report(verdicts: &[(String, PathVerdict)]) -> io::Result<()> {
    let mut out = io::stdout().lock();
    for (id, verdict) in verdicts {
        let prediction = match verdict.predicted_by {
            Some(seed) => format!("predicted by seed {seed}"),
            None => "not predicted".to_owned(),
        };
        writeln!(out, "{id}: {prediction}: {}", describe_path(&verdict.path))?;
        for difference in &verdict.differences {
            writeln!(out, "  {difference}")?;
        }
    }
    let match_count = verdicts
        .iter()
        .filter(|(_, verdict)| verdict.agrees())
        .count();
    writeln!(out, "{match_count} of {} paths agree", verdicts.len())
}

pub(super) fn run(args: &Args) -> TaskResult {
    let (verdicts, known) = (record_and_compare(args)?, known_differences());
    // Ignore write errors, such as a closed pipe.
    let _ = if args.table {
        io::stdout().write_all(page(&verdicts, &known).as_bytes())
    } else {
        report(&verdicts)
    };
    // A listed difference that no longer occurs is also a failure.
    Ok(verdicts
        .iter()
        .all(|(id, verdict)| verdict.agrees() == known.reason(id).is_none()))
}
