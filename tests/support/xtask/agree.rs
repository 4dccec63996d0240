//! `agree [OPTIONS] DIR…` compares kraftsim with real Kafka on folders of recorded restarts. With `--lived`, the folders hold cluster
//! histories: recorded sequences of operator actions.

use std::io::{self, Write as _};
use std::path::PathBuf;

use rayon::prelude::*;

use super::TaskResult;
use crate::agree::{
    Agreement, DiagnosedOutage, ExitCounts, Invocation, Kraftsim, RecordedCase, cases_in,
    causes_page, compare_and_count_exits, diagnose_outages, page,
};
use crate::histories::{self, HistoryVerdict, KnownDifferences, Recording};
use crate::recorded::ReadError;

/// Compares kraftsim with recordings of real Kafka, and prints the first difference of each case
#[derive(clap::Parser)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(super) struct Args {
    /// Print the Markdown table for docs/generated instead
    #[arg(long)]
    table: bool,
    /// Also list the cases that agree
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
    /// The cases are cluster histories: replay them action by action. tests/kafka-recordings/history-differences.tsv lists accepted differences
    #[arg(long)]
    lived: bool,
    /// Write the scenarios of --lived to DIR
    #[arg(long, value_name = "DIR")]
    write: Option<PathBuf>,
    /// Folders of recorded cases
    #[arg(value_name = "DIR", required = true)]
    folders: Vec<PathBuf>,
}

fn select_cases(args: &Args) -> Result<Vec<RecordedCase>, String> {
    let mut cases = Vec::new();
    for folder in &args.folders {
        cases.extend(cases_in(folder).map_err(|error| error.to_string())?);
    }
    cases.retain(|case| {
        args.only.is_empty() || args.only.iter().any(|text| case.id().contains(text))
    });
    if cases.is_empty() {
        return Err("there is no such cell".to_owned());
    }
    Ok(cases)
}

pub(super) fn run(args: &Args) -> TaskResult {
    let cases = select_cases(args)?;
    if args.lived {
        return run_histories(args, &cases);
    }
    let kraftsim = Kraftsim {
        invocation: args
            .binary
            .clone()
            .map_or(Invocation::InProcess, Invocation::Program),
        seed: args.seed,
    };
    if args.causes {
        return run_diagnoses(args, &kraftsim, &cases);
    }
    let (verdicts, exits): (Vec<(String, Agreement)>, Vec<ExitCounts>) = cases
        .par_iter()
        .map(|case| {
            let (verdict, exits) = compare_and_count_exits(&kraftsim, case);
            ((case.id(), verdict), exits)
        })
        .unzip();
    // Ignore write errors, such as a closed pipe.
    let _ = report(args, &verdicts, exits.into_iter().sum());
    let all_agree = !verdicts
        .iter()
        .any(|(_, verdict)| matches!(verdict, Agreement::Differ(_)));
    Ok(all_agree)
}

fn run_diagnoses(args: &Args, kraftsim: &Kraftsim, cases: &[RecordedCase]) -> TaskResult {
    let outages: Result<Vec<_>, String> = cases
        .par_iter()
        .map(|case| {
            diagnose_outages(kraftsim, case).map_err(|problem| format!("{}: {problem}", case.id()))
        })
        .collect();
    let outages: Vec<DiagnosedOutage> = outages?.into_iter().flatten().collect();
    // Ignore write errors, such as a closed pipe.
    let _ = report_causes(args, &outages);
    Ok(outages.iter().all(DiagnosedOutage::has_cause))
}

fn report_causes(args: &Args, outages: &[DiagnosedOutage]) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if args.table {
        return out.write_all(causes_page(outages).as_bytes());
    }
    for outage in outages {
        let procedures = &outage.diagnosis.procedures;
        if !args.verbose && outage.has_cause() && !procedures.is_empty() {
            continue;
        }
        writeln!(
            out,
            "{}, {}: {}",
            outage.case_id, outage.stage, outage.outcome
        )?;
        for finding in &outage.diagnosis.findings {
            writeln!(out, "  why: {} ({})", finding.description, finding.cause)?;
        }
        for procedure in procedures {
            writeln!(out, "  helps: {}", procedure.description)?;
        }
    }
    let with_cause = outages.iter().filter(|outage| outage.has_cause());
    let with_procedure = outages.iter();
    let with_procedure = with_procedure.filter(|outage| !outage.diagnosis.procedures.is_empty());
    writeln!(
        out,
        "{} of {} moments have a cause, {} a way out",
        with_cause.count(),
        outages.len(),
        with_procedure.count()
    )
}

fn run_histories(args: &Args, cases: &[RecordedCase]) -> TaskResult {
    let results: Result<Vec<_>, ReadError> = cases
        .par_iter()
        .map(|case| {
            let recording = Recording::read(case.folder())?;
            Ok((case.id(), histories::compare_history(&recording)))
        })
        .collect();
    let verdicts = results?;
    for (id, verdict) in &verdicts {
        let Some(folder) = &args.write else {
            break;
        };
        let path = folder.join(format!("{id}.scenario"));
        std::fs::write(&path, &verdict.scenario)
            .map_err(|error| format!("{}: {error}", path.display()))?;
    }
    // Ignore write errors, such as a closed pipe.
    let _ = report_histories(args, &verdicts);
    let known = KnownDifferences::histories();
    let is_accepted =
        |(id, verdict): &(String, HistoryVerdict)| known.check_history(id, verdict).is_ok();
    Ok(verdicts.iter().all(is_accepted))
}

fn report_histories(args: &Args, verdicts: &[(String, HistoryVerdict)]) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if args.table {
        return out.write_all(histories::page(verdicts, &KnownDifferences::histories()).as_bytes());
    }
    for (id, verdict) in verdicts {
        let (action_count, matching_action_count) =
            (verdict.actions.len(), verdict.matching_action_count());
        if !verdict.agrees() || args.verbose {
            writeln!(
                out,
                "{id}: {matching_action_count} of {action_count} actions agree"
            )?;
        }
        for difference in verdict.differences() {
            writeln!(out, "  {difference}")?;
        }
    }
    let exits: ExitCounts = verdicts.iter().map(|(_, verdict)| verdict.exits).sum();
    writeln!(out, "{exits}")?;
    let matching_histories = verdicts.iter().filter(|(_, verdict)| verdict.agrees());
    let action_count: usize = verdicts
        .iter()
        .map(|(_, verdict)| verdict.actions.len())
        .sum();
    let matching_action_count: usize = verdicts
        .iter()
        .map(|(_, verdict)| verdict.matching_action_count())
        .sum();
    writeln!(
        out,
        "{} of {} clusters agree in everything, {matching_action_count} of {action_count} actions",
        matching_histories.count(),
        verdicts.len()
    )
}

fn report(args: &Args, verdicts: &[(String, Agreement)], exits: ExitCounts) -> io::Result<()> {
    let mut out = io::stdout().lock();
    if args.table {
        return out.write_all(page(verdicts, &KnownDifferences::golden()).as_bytes());
    }
    for (id, verdict) in verdicts {
        match verdict {
            Agreement::Agree if args.verbose => writeln!(out, "agree   {id}")?,
            Agreement::Agree => {}
            Agreement::Differ(difference) => writeln!(out, "differ  {id}: {difference}")?,
            Agreement::Skip(reason) => writeln!(out, "skip    {id}: {reason}")?,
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
