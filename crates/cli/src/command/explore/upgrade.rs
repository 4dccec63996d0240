//! Profile `upgrade`: how upgrade paths end, why, and where they went.

mod grid;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::ControlFlow;

use determinism::Time;
use engine::describe::counted;
use engine::run::Quirks;
use rehearse::upgrade::{Beyond, Coverage, Outcome, Path, Scope, Table, published, run_with};
use releases::Release;
use search::explore::SeedOutcome;
use serde_json::{Value, json};

use super::arguments::ExploreArgs;
use super::as_scenario;
use super::runner::Runner;
use super::summary::Ended;
use crate::command::run;
use crate::output_args::OutputForm;
use campaign::runs_hash::RunsHash;
use files::limits::MAX_FAILURES_KEPT;
use terminal::console::Tone;
use terminal::{CommandError, Console, Diagnosis, Exit};

/// How many paths that end without a known cause are told in full.
const TOLD: usize = 10;

/// Goes the path of every seed.
pub(super) fn run(
    args: &ExploreArgs,
    releases: &[Release],
    runner: &Runner,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    if args.voters.is_some() || args.quorum.is_some() {
        let what = "--voters and --quorum are not for --profile upgrade: each path draws its own";
        return Err(Diagnosis::new(what).into());
    }
    let all = published();
    let releases = if releases.is_empty() { &all } else { releases };
    let scope = if args.beyond {
        Scope::Beyond
    } else {
        Scope::Supported
    };
    let quirks = args.quirks_on(releases)?;
    let progress = runner.progress(args.seeds.count());
    let mut summary = Summary::default();
    let gone = |seed| Gone::by(seed, &Path::drawn_among(seed, scope, releases), &quirks);
    let ended = runner.each(args.seeds, &progress, gone, |gone| {
        for line in summary
            .news(&gone)
            .filter(|_| args.seeds.count() > 1 && (!args.new_only || gone.end == End::Unknown))
        {
            // If the stream stays broken, printing the summary fails.
            let _ = progress.suspend(|| super::page::at_once(console, args, &line));
        }
        summary.take(gone);
        ControlFlow::Continue(summary.failed())
    });
    summary.interrupted = ended == Ended::Interrupted;
    progress.finish_and_clear();
    let again = |seed| run_with(&Path::drawn_among(seed, scope, releases), seed, &quirks);
    let one = (args.seeds.count() == 1).then(|| again(args.seeds.from));
    let report = match &one {
        Some(outcome) if args.shows_one_seed() => Some(as_scenario::report(
            args,
            &as_seed(outcome),
            &console.typed,
        )?),
        _ => None,
    };
    let traced = report.as_ref().filter(|_| args.trace.is_on());
    match args.output.form() {
        OutputForm::Json => {
            let mut document = summary.document(args);
            if let Some(report) = traced {
                document["trace"] = json!(run::document::journal(&report.outcome));
            }
            files::json::print(console, &document)?;
        }
        OutputForm::Text => {
            if let Some(report) = traced {
                run::page::trace_of(console, report)?;
            }
            if let Some(outcome) = &one {
                writeln!(console.out, "{outcome}")?;
            }
            summary.print(console, args)?;
        }
    }
    if let Some(path) = args.report_of_several() {
        let seeds = summary.seeds_to_show(args.seeds.from).into_iter();
        let runs = seeds.map(|seed| as_scenario::run_as_scenario(args, &as_seed(&again(seed))));
        as_scenario::save_page(path, &runs.collect::<Result<Vec<_>, _>>()?, console)?;
    }
    Ok(Exit::failed_if(summary.failed()).max(Exit::interrupted_if(summary.interrupted)))
}

/// A path's run as that of any seed: what can be written, kept and traced of it.
fn as_seed(outcome: &Outcome) -> SeedOutcome {
    let rehearsal = &outcome.rehearsal;
    SeedOutcome {
        seed: rehearsal.seed,
        drawn: outcome.path.to_string(),
        violations: rehearsal.violations.clone(),
        script: rehearsal.script.clone(),
        hash: rehearsal.hash,
        faults: 0,
        recovered_in: None,
        reached: BTreeSet::new(),
        events: 0,
        messages: 0,
        simulated: Time::ZERO,
    }
}

/// How far the end of a path is understood, from the best to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum End {
    AsAsked,
    /// One of those that are stated for a path which leads beyond what is supported.
    Stated,
    KnownCause,
    Unknown,
}

impl End {
    const ALL: [(End, &'static str); 4] = [
        (End::AsAsked, "as asked"),
        (End::Stated, "in another stated way"),
        (End::KnownCause, "for a known cause"),
        (End::Unknown, "for no known cause"),
    ];
}

/// What is kept of a path that was gone.
struct Gone {
    seed: u64,
    hash: u64,
    end: End,
    causes: Vec<&'static str>,
    table: Table,
    coverage: Coverage,
    /// The whole outcome in words, where nothing explains it.
    unknown: Option<String>,
}

impl Gone {
    fn by(seed: u64, path: &Path, quirks: &Quirks) -> Self {
        let outcome = run_with(path, seed, quirks);
        let mut table = Table::default();
        table.add(&outcome);
        let mut coverage = Coverage::default();
        coverage.add(&outcome);
        let causes = if outcome.is_stated() {
            Vec::new()
        } else {
            outcome.causes()
        };
        let end = match (outcome.is_as_asked(), outcome.is_stated()) {
            (true, _) => End::AsAsked,
            (false, true) => End::Stated,
            (false, false) if causes.is_empty() => End::Unknown,
            (false, false) => End::KnownCause,
        };
        Gone {
            seed,
            hash: outcome.rehearsal.hash,
            unknown: (end == End::Unknown).then(|| outcome.to_string()),
            end,
            causes,
            table,
            coverage,
        }
    }
}

#[derive(Default)]
struct Summary {
    ran: u64,
    ends: BTreeMap<End, u64>,
    /// The first of those that nothing explains.
    unknown: Vec<(u64, String)>,
    /// How many paths each cause explains, and the first seed.
    causes: BTreeMap<&'static str, (u64, u64)>,
    table: Table,
    coverage: Coverage,
    interrupted: bool,
    hash: RunsHash,
}

impl Summary {
    /// A line for each of the first new failures, and for each cause that no earlier path had.
    fn news(&self, gone: &Gone) -> impl Iterator<Item = String> {
        let seed = gone.seed;
        let new = gone
            .unknown
            .iter()
            .filter(|_| self.unknown.len() < TOLD)
            .filter_map(|text| text.lines().next());
        let new = new.map(move |line| format!("found with seed {seed} (no known bug): {line}"));
        let known = gone
            .causes
            .iter()
            .filter(|cause| !self.causes.contains_key(*cause));
        new.chain(known.map(move |cause| format!("found with seed {seed} (this is {cause})")))
    }

    fn take(&mut self, gone: Gone) {
        self.ran += 1;
        *self.ends.entry(gone.end).or_default() += 1;
        self.hash.take(gone.hash);
        self.table.merge(gone.table);
        self.coverage.merge(gone.coverage);
        for cause in gone.causes {
            self.causes.entry(cause).or_insert((0, gone.seed)).0 += 1;
        }
        if let Some(text) = gone.unknown
            && self.unknown.len() < MAX_FAILURES_KEPT
        {
            self.unknown.push((gone.seed, text));
        }
    }

    /// The seeds that the printed summary names, or else the first seed.
    fn seeds_to_show(&self, first: u64) -> BTreeSet<u64> {
        let unknown = self.unknown.iter().take(TOLD).map(|(seed, _)| *seed);
        let known = self.causes.values().map(|(_, seed)| *seed);
        let mut seeds: BTreeSet<u64> = unknown.chain(known).collect();
        if seeds.is_empty() {
            seeds.insert(first);
        }
        seeds
    }

    fn count(&self, end: End) -> u64 {
        self.ends.get(&end).copied().unwrap_or_default()
    }

    fn failed(&self) -> u64 {
        self.count(End::Unknown)
    }

    fn print(&self, console: &mut Console, args: &ExploreArgs) -> io::Result<()> {
        for (seed, text) in self.unknown.iter().take(TOLD) {
            let bad = console.paint(Tone::Bad, &format!("seed {seed}"));
            let again = args.again(&args.releases(), &args.selection(), *seed);
            writeln!(console.out, "{bad}: {text}  again: {again}\n")?;
        }
        if self.ran > 1 {
            grid::print(console, &self.coverage)?;
        }
        if args.beyond {
            writeln!(console.out, "{}", self.table)?;
        }
        for (cause, (count, first)) in self.causes.iter().filter(|_| !args.new_only) {
            writeln!(console.out, "{cause:34}{count:>7}, first with seed {first}")?;
        }
        let ends = End::ALL.into_iter().filter_map(|(end, words)| {
            let count = self.count(end);
            let text = format!("{count} {words}");
            match end {
                _ if count == 0 => None,
                End::Unknown => Some(console.paint(Tone::Bad, &text)),
                _ => Some(text),
            }
        });
        let ends = ends.collect::<Vec<_>>().join(", ");
        let interrupted = if self.interrupted {
            ", then interrupted"
        } else {
            ""
        };
        let hash = self.hash.value();
        writeln!(
            console.out,
            "{}: {}{interrupted}: {ends}; hash {hash:016x}",
            args.profile,
            counted(self.ran, "path")
        )
    }

    fn document(&self, args: &ExploreArgs) -> Value {
        let endings = self.table.cells().map(|(beyond, ending, count)| {
            json!({ "beyond": beyond.map(Beyond::words), "ending": ending.name(), "paths": count })
        });
        let reached = self.coverage.passages().map(|(passage, count)| {
            json!({
                "from": passage.from.name(),
                "to": passage.to.name(),
                "step": passage.step,
                "trouble": passage.trouble,
                "paths": count,
            })
        });
        let causes = self.causes.iter().map(|(cause, (count, first))| {
            json!({ "cause": cause, "paths": count, "first_seed": first })
        });
        let failures = self.unknown.iter().map(|(seed, text)| {
            let command = args.again(&args.releases(), &args.selection(), *seed);
            json!({ "seed": seed, "outcome": text, "command": command })
        });
        json!({
            "profile": args.profile.name(),
            "beyond": args.beyond,
            "seeds": { "from": args.seeds.from, "to": args.seeds.to },
            "ran": self.ran,
            "interrupted": self.interrupted,
            "as_asked": self.count(End::AsAsked),
            "stated": self.count(End::Stated),
            "known_cause": self.count(End::KnownCause),
            "failed": self.failed(),
            "causes": causes.collect::<Vec<Value>>(),
            "endings": endings.collect::<Vec<Value>>(),
            "reached": reached.collect::<Vec<Value>>(),
            "hash": format!("{:016x}", self.hash.value()),
            "failures": failures.collect::<Vec<Value>>(),
        })
    }
}
