//! `mutants` prints docs/generated/mutants.md, and searches planted bugs with random runs.

use std::process::ExitCode;

use kraftsim_tests::bug_search::{read_searches, search_all, write_searches};
use kraftsim_tests::cli::asks_for_usage;
use kraftsim_tests::mutants::{RESULTS, page, planted, search_alone};
use releases::Mutant;

const USAGE: &str = "\
usage: mutants [--search N] [--ranges N] [--only NAME]... [--alone N]

Prints docs/generated/mutants.md from the results in tests/mutant-seeds.jsonl.
  --search N   first run up to N seeds for each mutant, and write the results to that file
  --ranges N   do so in N ranges of seeds (default 5)
  --only NAME  search only the mutants whose name contains this
  --alone N    then search for each invariant a run that violates no other one, in N runs of each mutant
Exit status: 0 success, 1 --search did not find a mutant, 2 bad usage or input.
";

fn main() -> ExitCode {
    if asks_for_usage() {
        print!("{USAGE}");
        return ExitCode::SUCCESS;
    }
    match mutants(std::env::args().skip(1)) {
        Ok(code) => code,
        Err(problem) => {
            eprint!("error: {problem}\n\n{USAGE}");
            ExitCode::from(2)
        }
    }
}

fn mutants(mut args: impl Iterator<Item = String>) -> Result<ExitCode, String> {
    let (mut seeds, mut ranges, mut only, mut alone) = (None, 5, Vec::new(), None);
    while let Some(arg) = args.next() {
        let value = args.next().ok_or(format!("{arg} needs a value"))?;
        let number = || {
            value
                .parse::<u64>()
                .map_err(|_| format!("{value} is no number"))
        };
        match arg.as_str() {
            "--search" => seeds = Some(number()?),
            "--ranges" => ranges = number()?.max(1) as usize,
            "--alone" => alone = Some(number()?),
            "--only" => only.push(value.to_uppercase()),
            _ => return Err(format!("unknown option {arg}")),
        }
    }
    let asked = |one: &Mutant| only.is_empty() || only.iter().any(|word| one.name().contains(word));
    let asked: Vec<Mutant> = Mutant::ALL.iter().copied().filter(asked).collect();
    if let Some(seeds) = seeds {
        let bugs: Vec<_> = asked.iter().copied().map(planted).collect();
        search_all(RESULTS, &bugs, ranges, seeds)?;
    }
    let mut searches = read_searches(RESULTS)?;
    if let Some(limit) = alone {
        search_alone(&mut searches, &asked, limit);
        write_searches(RESULTS, &searches)?;
    }
    print!("{}", page(&searches));
    let all_found = searches.values().all(|search| search.median.is_some());
    Ok(if all_found || seeds.is_none() {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}
