//! Searches planted bugs with random runs, and prints `docs/mutants.md`.

use std::fmt::Write as _;

use releases::mutant::Damage;
use releases::{Mutant, Release};
use simulator::invariants::Invariants;

use crate::bug_search::{Bug, Hit, Searches, seeds_until_found};

/// The file with the results of the searches.
pub const RESULTS: &str = "tests/mutant-seeds.jsonl";

/// The mutant in the release in which it is searched.
pub fn planted(mutant: Mutant) -> Bug {
    Bug {
        id: mutant.name(),
        release: Release::V4_4_0,
    }
}

/// A mutant with a run that violates this invariant and no other.
pub fn caught_only_by<'a>(invariant: &str, searches: &'a Searches) -> Option<(Mutant, &'a Hit)> {
    Mutant::ALL
        .iter()
        .find_map(|mutant| Some((*mutant, searches.get(mutant.name())?.alone.get(invariant)?)))
}

/// Searches such a run for each invariant that has none, in `limit` runs of each of these mutants that violates it.
pub fn search_alone(searches: &mut Searches, mutants: &[Mutant], limit: u64) {
    for (id, ..) in Invariants::catalogue() {
        for mutant in mutants {
            if caught_only_by(id, searches).is_none()
                && let Some(search) = searches.get_mut(mutant.name())
                && let Some(median) = &search.median
                && median.invariants.iter().any(|one| one == id)
                && let Some(hit) = planted(*mutant).alone(id, limit)
            {
                search.alone.insert(id.to_owned(), hit);
            }
        }
    }
}

const INTRODUCTION: &str = "\
# Mutants

A mutant is a planted bug that Kafka never had. Mutants test the invariants: if a mutant is in the code, a random run must fail. No
release has one, and `--with` adds one to every release:

    kraftsim explore --profile quorum --seeds 1..101 --kafka 4.4.0 --with MUTANT-VOTE-NOT-STORED

The command `cargo run --release -p kraftsim-tests --bin mutants` prints this page from `tests/mutant-seeds.jsonl`. With `--search`, it
first searches each mutant with random runs, and writes the results to that file. The runs use release 4.4.0 without its known bugs. A
seed counts if it fails with the mutant and holds without it. The profile that finds a mutant first is searched in five ranges of seeds.
The tables show the median of the ranges: the violated invariants, the number of seeds, and the seconds on one core. The last column
has the commands without which none of the found runs fails: the faults, and the requests of administrators and clients.

The tests repeat the run of each row, so a change that hides a mutant fails.
";

const ALONE: &str = "
## Runs that only one invariant catches

Each of these runs violates exactly one invariant. Without this invariant, the run would hold. Other runs with the same mutant can violate
other invariants too.

| invariant | mutant | profile | seed |
|---|---|---|---|
";

/// `docs/mutants.md`.
pub fn page(searches: &Searches) -> String {
    let mut page = INTRODUCTION.to_owned();

    let found = searches
        .values()
        .filter(|search| search.median.is_some())
        .count();
    let (all, known) = (Mutant::ALL.len(), searches.len());
    write!(
        page,
        "\nThere are {all} mutants. {known} were searched, and {found} of them were found.\n"
    )
    .expect("text takes any writing");
    for damage in Damage::ALL {
        let rows = Mutant::ALL.iter().filter(|one| one.damage() == damage);
        let rows: String = rows.map(|one| row(*one, searches)).collect();
        let title = damage.title();
        write!(page, "\n## {title}\n{TABLE_HEAD}{rows}").expect("text takes any writing");
    }
    page.push_str(ALONE);
    for (id, ..) in Invariants::catalogue() {
        let run = match caught_only_by(id, searches) {
            Some((mutant, hit)) => format!("{} | {} | {}", mutant.name(), hit.profile, hit.seed),
            None => "none was found | |".to_owned(),
        };
        writeln!(page, "| {id} | {run} |").expect("text takes any writing");
    }
    page
}

const TABLE_HEAD: &str = "\n| mutant | what goes wrong | place | invariant | seeds | seconds | ranges | not found without |\n\
                          |---|---|---|---|---|---|---|---|\n";

fn row(mutant: Mutant, searches: &Searches) -> String {
    let (name, summary, place) = (mutant.name(), mutant.summary(), mutant.place());
    let search = searches.get(name);
    let seeds = seeds_until_found(search);
    let result = match search.and_then(|search| Some((search, search.median.as_ref()?))) {
        None => format!("| {seeds} | | |"),
        Some((search, hit)) => {
            let (invariants, tenths) = (hit.invariants.join(", "), hit.millis.div_ceil(100));
            let seconds = format!("{}.{}", tenths / 10, tenths % 10);
            let (found, ranges) = (search.found, search.ranges);
            let needs = search.needs.iter().cloned().collect::<Vec<_>>().join(" ");
            format!("{invariants} | {seeds} | {seconds} | {found} of {ranges} | {needs}")
        }
    };
    format!("| {name} | {summary} | `{place}` | {result} |\n")
}
