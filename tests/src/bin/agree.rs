//! `agree [OPTIONS] DIR…` compares kraftsim with real Kafka on any folders of cells. `agree --lived [OPTIONS] DIR…`
//! does the same for recorded clusters that lived for a while.

use std::io::{self, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;

use kraftsim_tests::agree::{
    Cell, Differences, Explained, Kraftsim, Place, Verdict, causes_page, cells_in, explain, judge,
    page,
};
use kraftsim_tests::cli::asks_for_usage;
use kraftsim_tests::lived::{self, KnownDifferences, LivedVerdict, Recording};
use kraftsim_tests::recorded::ReadError;
use rayon::prelude::*;

const USAGE: &str = "\
usage: agree [--table] [--verbose] [--only TEXT]... [--binary PROGRAM] [--seed N] DIR...
       agree --causes [--table] [--verbose] [--only TEXT]... DIR...
       agree --lived [--table] [--verbose] [--only TEXT]... [--write DIR] DIR...

Judges every cell below each DIR and prints those that differ with the first difference, and the count.
  --table           print docs/generated/agreement.md instead
  --verbose         name the cells that agree, too
  --only TEXT       only cells whose name contains TEXT
  --binary PROGRAM  ask this kraftsim; without it, the one that this program was built with
  --seed N          let its rehearsals draw from another seed
  --causes          explain each moment in which real Kafka had no leader, or a server had ended, and print those without
                    a cause or a way out
  --lived           the cells are lived-in clusters: each life is lived again, action by action
  --write DIR       write the scenarios that come of it there
Exit status: 0 all agree (or differ as tests/lived-differences.tsv says), 1 some differ, 2 bad usage or input.
";

#[derive(Default)]
struct Request {
    table: Option<()>,
    verbose: Option<()>,
    only: Vec<String>,
    binary: Option<PathBuf>,
    seed: Option<u64>,
    causes: Option<()>,
    lived: Option<()>,
    write: Option<PathBuf>,
    folders: Vec<PathBuf>,
}

fn parse(args: impl Iterator<Item = String>) -> Result<Request, String> {
    let mut request = Request::default();
    let mut args = args;
    while let Some(arg) = args.next() {
        let mut value = || args.next().ok_or(format!("{arg} needs a value"));
        match arg.as_str() {
            "--table" => request.table = Some(()),
            "--verbose" | "-v" => request.verbose = Some(()),
            "--only" => request.only.push(value()?),
            "--binary" => request.binary = Some(value()?.into()),
            "--causes" => request.causes = Some(()),
            "--lived" => request.lived = Some(()),
            "--write" => request.write = Some(value()?.into()),
            "--seed" => {
                let seed = value()?;
                request.seed = Some(seed.parse().map_err(|_| format!("{seed} is no seed"))?);
            }
            _ if arg.starts_with('-') => return Err(format!("unknown option {arg}")),
            _ => request.folders.push(arg.into()),
        }
    }
    if request.folders.is_empty() {
        return Err("no folder of cells is given".to_owned());
    }
    Ok(request)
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

fn main() -> ExitCode {
    if asks_for_usage() {
        print!("{USAGE}");
        return ExitCode::SUCCESS;
    }
    let asked = parse(std::env::args().skip(1))
        .and_then(|request| cells(&request).map(|cells| (request, cells)));
    let (request, cells) = match asked {
        Ok(asked) => asked,
        Err(problem) => {
            eprint!("error: {problem}\n\n{USAGE}");
            return ExitCode::from(2);
        }
    };
    if request.lived.is_some() {
        return lived(&request, &cells);
    }
    let kraftsim = Kraftsim {
        place: request
            .binary
            .clone()
            .map_or(Place::InProcess, Place::Program),
        seed: request.seed,
    };
    if request.causes.is_some() {
        return causes(&request, &kraftsim, &cells);
    }
    let verdicts: Vec<(String, Verdict)> = cells
        .par_iter()
        .map(|cell| (cell.id(), judge(&kraftsim, cell)))
        .collect();
    // If the reader has closed the pipe, it needs no more output.
    let _ = report(&request, &verdicts);
    let all_agree = !verdicts
        .iter()
        .any(|(_, verdict)| matches!(verdict, Verdict::Differ(_)));
    ExitCode::from(u8::from(!all_agree))
}

/// Explains each moment without a leader.
fn causes(request: &Request, kraftsim: &Kraftsim, cells: &[Cell]) -> ExitCode {
    let explained: Result<Vec<_>, String> = cells
        .par_iter()
        .map(|cell| explain(kraftsim, cell).map_err(|problem| format!("{}: {problem}", cell.id())))
        .collect();
    let explained: Vec<Explained> = match explained {
        Ok(explained) => explained.into_iter().flatten().collect(),
        Err(problem) => {
            eprintln!("error: {problem}");
            return ExitCode::from(2);
        }
    };
    // A reader that went away has seen enough.
    let _ = report_causes(request, &explained);
    ExitCode::from(u8::from(!explained.iter().all(Explained::has_cause)))
}

fn report_causes(request: &Request, explained: &[Explained]) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if request.table.is_some() {
        return out.write_all(causes_page(explained).as_bytes());
    }
    for one in explained {
        let ways = &one.diagnosis.ways_out;
        if request.verbose.is_none() && one.has_cause() && !ways.is_empty() {
            continue;
        }
        writeln!(out, "{}, {}: {}", one.cell, one.moment, one.outcome)?;
        for found in &one.diagnosis.findings {
            writeln!(out, "  why: {} ({})", found.sentence, found.cause)?;
        }
        for way in ways {
            writeln!(out, "  helps: {}", way.words)?;
        }
    }
    let caused = explained.iter().filter(|one| one.has_cause());
    let helped = explained.iter();
    let helped = helped.filter(|one| !one.diagnosis.ways_out.is_empty());
    writeln!(
        out,
        "{} of {} moments have a cause, {} a way out",
        caused.count(),
        explained.len(),
        helped.count()
    )
}

/// Judges each recorded cluster.
fn lived(request: &Request, cells: &[Cell]) -> ExitCode {
    let judged: Result<Vec<_>, ReadError> = cells
        .par_iter()
        .map(|cell| {
            let recording = Recording::read(cell.folder())?;
            Ok((cell.id(), lived::judge(&recording)))
        })
        .collect();
    let verdicts = match judged {
        Ok(verdicts) => verdicts,
        Err(problem) => {
            eprintln!("error: {problem}");
            return ExitCode::from(2);
        }
    };
    for (id, verdict) in &verdicts {
        let Some(folder) = &request.write else {
            break;
        };
        let path = folder.join(format!("{id}.scenario"));
        if let Err(error) = std::fs::write(&path, &verdict.scenario) {
            eprintln!("error: {}: {error}", path.display());
            return ExitCode::from(2);
        }
    }
    // If the reader has closed the pipe, it needs no more output.
    let _ = report_lived(request, &verdicts);
    let known = KnownDifferences::of_repository();
    let stand = |(id, verdict): &(String, LivedVerdict)| known.stand_by(id, verdict).is_ok();
    ExitCode::from(u8::from(!verdicts.iter().all(stand)))
}

fn report_lived(request: &Request, verdicts: &[(String, LivedVerdict)]) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if request.table.is_some() {
        return out.write_all(lived::page(verdicts, &KnownDifferences::of_repository()).as_bytes());
    }
    for (id, verdict) in verdicts {
        let (actions, agreeing) = (verdict.actions.len(), verdict.agreeing());
        if !verdict.agrees() || request.verbose.is_some() {
            writeln!(out, "{id}: {agreeing} of {actions} actions agree")?;
        }
        for what in verdict.differences() {
            writeln!(out, "  {what}")?;
        }
    }
    let agree = verdicts.iter().filter(|(_, verdict)| verdict.agrees());
    let actions: usize = verdicts.iter().map(|(_, one)| one.actions.len()).sum();
    let agreeing: usize = verdicts.iter().map(|(_, one)| one.agreeing()).sum();
    writeln!(
        out,
        "{} of {} clusters agree in everything, {agreeing} of {actions} actions",
        agree.count(),
        verdicts.len()
    )
}

fn report(request: &Request, verdicts: &[(String, Verdict)]) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if request.table.is_some() {
        return out.write_all(page(verdicts, &Differences::known()).as_bytes());
    }
    for (id, verdict) in verdicts {
        match verdict {
            Verdict::Agree if request.verbose.is_some() => writeln!(out, "agree   {id}")?,
            Verdict::Agree => {}
            Verdict::Differ(what) => writeln!(out, "differ  {id}: {what}")?,
            Verdict::Skip(why) => writeln!(out, "skip    {id}: {why}")?,
        }
    }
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
