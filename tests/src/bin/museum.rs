//! `museum` prints docs/generated/known-bugs.md, and searches Kafka's known bugs with random runs.

use std::fs;
use std::process::ExitCode;

use kraftsim_tests::bug_search::{read_searches, search_all};
use kraftsim_tests::cli::asks_for_usage;
use kraftsim_tests::museum::{RESULTS, in_a_release, page, shows};
use kraftsim_tests::repository::root;
use releases::QUIRKS;

const USAGE: &str = "\
usage: museum [--explore N] [--only ID]...

Plays the scenario of every known bug with the bug and without it, and prints docs/generated/known-bugs.md.
  --explore N  first run up to N seeds for each bug, and write the results to tests/museum-seeds.jsonl
  --only ID    run these seeds only for this bug
Exit status: 0 every scenario shows its bug, 1 some do not, 2 bad usage or input.
";

fn main() -> ExitCode {
    if asks_for_usage() {
        print!("{USAGE}");
        return ExitCode::SUCCESS;
    }
    match museum(std::env::args().skip(1)) {
        Ok(code) => code,
        Err(problem) => {
            eprint!("error: {problem}\n\n{USAGE}");
            ExitCode::from(2)
        }
    }
}

fn museum(mut args: impl Iterator<Item = String>) -> Result<ExitCode, String> {
    let (mut seeds, mut only) = (None, Vec::new());
    while let Some(arg) = args.next() {
        let value = args.next().ok_or(format!("{arg} needs a value"))?;
        match arg.as_str() {
            "--explore" => {
                let count = value.parse::<u64>();
                seeds = Some(count.map_err(|_| format!("{value} is no number"))?);
            }
            "--only" => only.push(value),
            _ => return Err(format!("unknown option {arg}")),
        }
    }
    if let Some(seeds) = seeds {
        let asked = |id: &str| only.is_empty() || only.iter().any(|one| one == id);
        let bugs: Vec<_> = QUIRKS
            .iter()
            .filter(|bug| asked(bug.id) && !bug.is_outside_the_contract())
            .map(in_a_release)
            .collect();
        search_all(RESULTS, &bugs, 1, seeds)?;
    }
    let old = fs::read_to_string(root().join("docs/generated/known-bugs.md"))
        .map_err(|error| error.to_string())?;
    print!("{}", page(&old, &read_searches(RESULTS)?));
    let mut code = ExitCode::SUCCESS;
    for bug in QUIRKS {
        if let Err(problem) = shows(bug, &root()) {
            eprintln!("{}: {problem}", bug.id);
            code = ExitCode::FAILURE;
        }
    }
    Ok(code)
}
