//! `cargo xtask museum` prints docs/generated/known-bugs.md, and searches for Kafka's known bugs with random runs.

use std::fs;

use releases::KNOWN_BUGS;

use super::TaskResult;
use crate::bug_search::{read_searches, search_all};
use crate::museum::{RESULTS, check_reproduction, page, search_target};
use crate::repository::root;

/// Runs the scenario of every known bug with and without the bug, and prints docs/generated/known-bugs.md
#[derive(clap::Args)]
pub(super) struct Args {
    /// First run up to N seeds for each bug, and write the results to tests/scenarios/museum-seeds.jsonl
    #[arg(long, value_name = "N")]
    explore: Option<u64>,
    /// With --explore: search only for this bug
    #[arg(long, value_name = "ID")]
    only: Vec<String>,
}

pub(super) fn run(Args { explore, only }: Args) -> TaskResult {
    if let Some(max_runs) = explore {
        let is_selected = |id: &str| only.is_empty() || only.iter().any(|name| name == id);
        let bugs: Vec<_> = KNOWN_BUGS
            .iter()
            .filter(|bug| is_selected(bug.id) && !bug.is_outside_fault_model())
            .map(search_target)
            .collect();
        search_all(RESULTS, &bugs, 1, max_runs)?;
    }
    let old_page = fs::read_to_string(root().join("docs/generated/known-bugs.md"))?;
    print!("{}", page(&old_page, &read_searches(RESULTS)?));
    let mut all_reproduce = true;
    for bug in KNOWN_BUGS {
        if let Err(problem) = check_reproduction(bug, &root()) {
            eprintln!("{}: {problem}", bug.id);
            all_reproduce = false;
        }
    }
    Ok(all_reproduce)
}
