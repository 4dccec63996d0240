//! `mutants` prints docs/generated/mutants.md, and searches injected bugs with random runs.

use releases::Mutant;

use super::Outcome;
use crate::bug_search::{read_searches, search_all, write_searches};
use crate::mutants::{RESULTS, injected, page, search_alone, searched};

/// Prints docs/generated/mutants.md from tests/mutant-seeds.jsonl
#[derive(clap::Args)]
pub(super) struct Request {
    /// First run up to N seeds for each mutant, and write the results to that file
    #[arg(long, value_name = "N")]
    search: Option<u64>,
    /// Do so in N ranges of seeds
    #[arg(long, value_name = "N", default_value_t = 5)]
    ranges: usize,
    /// Search only the mutants whose name contains this
    #[arg(long, value_name = "NAME")]
    only: Vec<String>,
    /// Then search for each invariant a run that violates no other one, in N runs of each mutant
    #[arg(long, value_name = "N")]
    alone: Option<u64>,
}

pub(super) fn run(
    Request {
        search: seeds,
        ranges,
        only,
        alone,
    }: Request,
) -> Outcome {
    let selected = |mutant: &Mutant| {
        only.is_empty()
            || only
                .iter()
                .any(|word| mutant.name().contains(&word.to_uppercase()))
    };
    let selected: Vec<Mutant> = searched().into_iter().filter(selected).collect();
    if let Some(seeds) = seeds {
        let bugs: Vec<_> = selected.iter().copied().map(injected).collect();
        search_all(RESULTS, &bugs, ranges.max(1), seeds)?;
    }
    let mut searches = read_searches(RESULTS)?;
    if let Some(limit) = alone {
        search_alone(&mut searches, &selected, limit);
        write_searches(RESULTS, &searches)?;
    }
    print!("{}", page(&searches));
    let all_found = searches.values().all(|search| search.median.is_some());
    Ok(all_found || seeds.is_none())
}
