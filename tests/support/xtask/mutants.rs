//! `cargo xtask mutants` prints docs/generated/mutants.md, and searches for injected bugs with random runs.

use releases::Mutant;

use super::TaskResult;
use crate::bug_search::{read_searches, search_all};
use crate::mutants::{RESULTS, mutant_target, page, searched_mutants};

/// Prints docs/generated/mutants.md from tests/scenarios/mutant-seeds.jsonl
#[derive(clap::Args)]
pub(super) struct Args {
    /// First run up to N seeds for each mutant, and write the results to tests/scenarios/mutant-seeds.jsonl
    #[arg(long, value_name = "N")]
    search: Option<u64>,
    /// Search N ranges of seeds
    #[arg(long, value_name = "N", default_value_t = 5)]
    ranges: usize,
    /// Search only the mutants whose name contains this
    #[arg(long, value_name = "NAME")]
    only: Vec<String>,
}

pub(super) fn run(args: &Args) -> TaskResult {
    let (max_runs, only) = (args.search, &args.only);
    let is_selected = |mutant: &Mutant| {
        only.is_empty()
            || only
                .iter()
                .any(|word| mutant.name().contains(&word.to_uppercase()))
    };
    let selected: Vec<Mutant> = searched_mutants().into_iter().filter(is_selected).collect();
    if let Some(max_runs) = max_runs {
        let bugs: Vec<_> = selected.iter().copied().map(mutant_target).collect();
        search_all(RESULTS, &bugs, args.ranges.max(1), max_runs)?;
    }
    let searches = read_searches(RESULTS)?;
    print!("{}", page(&searches));
    let all_found = searches.values().all(|search| search.median.is_some());
    Ok(all_found || max_runs.is_none())
}
