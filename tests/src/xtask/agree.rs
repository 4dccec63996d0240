//! `agree [OPTIONS] DIR…` compares kraftsim with real Kafka on any folders of cells. `agree --lived [OPTIONS] DIR…` does the same for
//! cluster histories.

use std::io::{self, Write as _};
use std::path::PathBuf;

use rayon::prelude::*;

use super::Outcome;
use crate::agree::{
    Cell, DiagnosedOutage, Differences, Exits, Kraftsim, Place, Verdict, causes_page, cells_in,
    explain, judge_and_count, page,
};
use crate::lived::{self, KnownDifferences, LivedVerdict, Recording};
use crate::recorded::ReadError;

/// Compares kraftsim with recordings of real Kafka, and prints the first difference of each case
#[derive(clap::Parser)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(super) struct Request {
    /// Print the page for docs/generated instead
    #[arg(long)]
    table: bool,
    /// Also name the cases that agree
    #[arg(short, long)]
    verbose: bool,
    /// Only cases whose name contains this
    #[arg(long, value_name = "TEXT")]
    only: Vec<String>,
    /// Run this kraftsim instead of the one that this program was built with
    #[arg(long, value_name = "PROGRAM")]
    binary: Option<PathBuf>,
    /// The seed of the rehearsals
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Diagnose each recorded outage, and print those without a cause or a recovery procedure
    #[arg(long)]
    causes: bool,
    /// The cases are cluster histories: replay them action by action. tests/lived-differences.tsv lists accepted differences
    #[arg(long)]
    lived: bool,
    /// Write the scenarios of --lived there
    #[arg(long, value_name = "DIR")]
    write: Option<PathBuf>,
    /// Folders of recorded cases
    #[arg(value_name = "DIR", required = true)]
    folders: Vec<PathBuf>,
}

fn cells(request: &Request) -> Result<Vec<Cell>, String> {
    let mut cells = Vec::new();
    for folder in &request.folders {
        cells.extend(cells_in(folder).map_err(|error| error.to_string())?);
    }
    cells.retain(|cell| {
        request.only.is_empty() || request.only.iter().any(|text| cell.id().contains(text))
    });
    if cells.is_empty() {
        return Err("there is no such cell".to_owned());
    }
    Ok(cells)
}

pub(super) fn run(request: &Request) -> Outcome {
    let cells = cells(request)?;
    if request.lived {
        return lived(request, &cells);
    }
    let kraftsim = Kraftsim {
        place: request
            .binary
            .clone()
            .map_or(Place::InProcess, Place::Program),
        seed: request.seed,
    };
    if request.causes {
        return causes(request, &kraftsim, &cells);
    }
    let (verdicts, exits): (Vec<(String, Verdict)>, Vec<Exits>) = cells
        .par_iter()
        .map(|cell| {
            let (verdict, exits) = judge_and_count(&kraftsim, cell);
            ((cell.id(), verdict), exits)
        })
        .unzip();
    // If the reader has closed the pipe, it needs no more output.
    let _ = report(request, &verdicts, exits.into_iter().sum());
    let all_agree = !verdicts
        .iter()
        .any(|(_, verdict)| matches!(verdict, Verdict::Differ(_)));
    Ok(all_agree)
}

/// Diagnoses each outage.
fn causes(request: &Request, kraftsim: &Kraftsim, cells: &[Cell]) -> Outcome {
    let explained: Result<Vec<_>, String> = cells
        .par_iter()
        .map(|cell| explain(kraftsim, cell).map_err(|problem| format!("{}: {problem}", cell.id())))
        .collect();
    let explained: Vec<DiagnosedOutage> = explained?.into_iter().flatten().collect();
    // If the reader has closed the pipe, it needs no more output.
    let _ = report_causes(request, &explained);
    Ok(explained.iter().all(DiagnosedOutage::has_cause))
}

fn report_causes(request: &Request, explained: &[DiagnosedOutage]) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if request.table {
        return out.write_all(causes_page(explained).as_bytes());
    }
    for outage in explained {
        let procedures = &outage.diagnosis.ways_out;
        if !request.verbose && outage.has_cause() && !procedures.is_empty() {
            continue;
        }
        writeln!(
            out,
            "{}, {}: {}",
            outage.cell, outage.moment, outage.outcome
        )?;
        for found in &outage.diagnosis.findings {
            writeln!(out, "  why: {} ({})", found.sentence, found.cause)?;
        }
        for procedure in procedures {
            writeln!(out, "  helps: {}", procedure.words)?;
        }
    }
    let with_cause = explained.iter().filter(|outage| outage.has_cause());
    let with_procedure = explained.iter();
    let with_procedure = with_procedure.filter(|outage| !outage.diagnosis.ways_out.is_empty());
    writeln!(
        out,
        "{} of {} moments have a cause, {} a way out",
        with_cause.count(),
        explained.len(),
        with_procedure.count()
    )
}

/// Judges each recorded cluster.
fn lived(request: &Request, cells: &[Cell]) -> Outcome {
    let judged: Result<Vec<_>, ReadError> = cells
        .par_iter()
        .map(|cell| {
            let recording = Recording::read(cell.folder())?;
            Ok((cell.id(), lived::judge(&recording)))
        })
        .collect();
    let verdicts = judged?;
    for (id, verdict) in &verdicts {
        let Some(folder) = &request.write else {
            break;
        };
        let path = folder.join(format!("{id}.scenario"));
        std::fs::write(&path, &verdict.scenario)
            .map_err(|error| format!("{}: {error}", path.display()))?;
    }
    // If the reader has closed the pipe, it needs no more output.
    let _ = report_lived(request, &verdicts);
    let known = KnownDifferences::of_repository();
    let is_accepted =
        |(id, verdict): &(String, LivedVerdict)| known.check_verdict(id, verdict).is_ok();
    Ok(verdicts.iter().all(is_accepted))
}

fn report_lived(request: &Request, verdicts: &[(String, LivedVerdict)]) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if request.table {
        return out.write_all(lived::page(verdicts, &KnownDifferences::of_repository()).as_bytes());
    }
    for (id, verdict) in verdicts {
        let (actions, agreeing) = (verdict.actions.len(), verdict.agreeing());
        if !verdict.agrees() || request.verbose {
            writeln!(out, "{id}: {agreeing} of {actions} actions agree")?;
        }
        for what in verdict.differences() {
            writeln!(out, "  {what}")?;
        }
    }
    let exits: Exits = verdicts.iter().map(|(_, verdict)| verdict.exits).sum();
    writeln!(out, "{exits}")?;
    let agree = verdicts.iter().filter(|(_, verdict)| verdict.agrees());
    let actions: usize = verdicts
        .iter()
        .map(|(_, verdict)| verdict.actions.len())
        .sum();
    let agreeing: usize = verdicts.iter().map(|(_, verdict)| verdict.agreeing()).sum();
    writeln!(
        out,
        "{} of {} clusters agree in everything, {agreeing} of {actions} actions",
        agree.count(),
        verdicts.len()
    )
}

fn report(request: &Request, verdicts: &[(String, Verdict)], exits: Exits) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if request.table {
        return out.write_all(page(verdicts, &Differences::known()).as_bytes());
    }
    for (id, verdict) in verdicts {
        match verdict {
            Verdict::Agree if request.verbose => writeln!(out, "agree   {id}")?,
            Verdict::Agree => {}
            Verdict::Differ(what) => writeln!(out, "differ  {id}: {what}")?,
            Verdict::Skip(why) => writeln!(out, "skip    {id}: {why}")?,
        }
    }
    writeln!(out, "{exits}")?;
    let count = |name| {
        verdicts
            .iter()
            .filter(|(_, verdict)| verdict.name() == name)
            .count()
    };
    writeln!(
        out,
        "{} agree, {} differ, {} not judged",
        count("agree"),
        count("differ"),
        count("skip")
    )
}
