//! `cargo xtask seeds` renews the recorded seeds after a change of the random runs.

use std::fs;

use releases::KNOWN_BUGS;

use super::TaskResult;
use crate::bug_search::{Bug, read_searches, renew};
use crate::repository::root;
use crate::{museum, mutants};

/// Searches again for the mutants and known bugs whose recorded seeds have other runs, and rewrites their files and pages. It can be
/// interrupted and started again
#[derive(clap::Args)]
pub(super) struct Args {
    /// Try up to N seeds of the profile that found a bug before, and then N of all profiles
    #[arg(long, value_name = "N", default_value_t = 3_000)]
    search: u64,
    /// Renew only the bugs whose name contains this
    #[arg(long, value_name = "NAME")]
    only: Vec<String>,
}

pub(super) fn run(Args { search, only }: &Args) -> TaskResult {
    let is_selected = |bug: &Bug| only.is_empty() || only.iter().any(|name| bug.id.contains(name));
    let targets = mutants::searched_mutants()
        .into_iter()
        .map(mutants::mutant_target);
    let targets: Vec<Bug> = targets.filter(is_selected).collect();
    let mut missed = renew(mutants::RESULTS, &targets, *search)?;
    let targets = KNOWN_BUGS.iter().map(museum::search_target);
    let targets: Vec<Bug> = targets.filter(is_selected).collect();
    missed.extend(renew(museum::RESULTS, &targets, *search)?);

    let searches = read_searches(mutants::RESULTS)?;
    let pages = root().join("docs/generated");
    fs::write(pages.join("mutants.md"), mutants::page(&searches))?;
    let path = pages.join("known-bugs.md");
    let page = museum::page(
        &fs::read_to_string(&path)?,
        &read_searches(museum::RESULTS)?,
    );
    fs::write(path, page)?;
    for id in &missed {
        eprintln!("not found again: {id}");
    }
    Ok(missed.is_empty())
}
