//! Searches for mutants (injected bugs) with random runs, and generates `docs/generated/mutants.md`.

use std::fmt::Write as _;

use releases::mutant::MutantCategory;
use releases::{Mutant, Release};

use crate::bug_search::{Bug, Searches, seeds_until_found};

/// The file that records how many seeds random runs needed to detect each mutant.
pub const RESULTS: &str = "tests/scenarios/mutant-seeds.jsonl";

/// Whether a mutant takes effect only during a release or feature upgrade. Such mutants are tested by upgrade paths, not by random runs.
pub fn needs_upgrade(mutant: Mutant) -> bool {
    mutant == Mutant::UpgradeWithoutMinIsr || mutant.category() == MutantCategory::Upgrades
}

/// Only its stored scenario detects this mutant. A path repeats an upgrade until it succeeds, which repairs the follower's level.
pub const MISSED_BY_PATHS: Mutant = Mutant::TruncatedUpgradeStays;

/// The mutants that random runs can detect. [`RESULTS`] has an entry for each.
pub fn searched_mutants() -> Vec<Mutant> {
    let mutants = Mutant::ALL.iter().copied();
    mutants.filter(|mutant| !needs_upgrade(*mutant)).collect()
}

/// The search target for a mutant: release 4.4.0 with the mutant injected.
pub fn mutant_target(mutant: Mutant) -> Bug {
    Bug {
        id: mutant.name(),
        release: Release::V4_4_0,
    }
}

const INTRODUCTION: &str = "\
# Mutants

A mutant is an injected bug that Kafka never had. Mutants test the [invariants](../invariants.md): a stored scenario detects each one, and random runs detect most.
No release has a mutant; `--with` [adds one](../random-testing.md#injecting-bugs):

    kraftsim explore --profile quorum --seeds 1..101 --kafka 4.4.0 --with MUTANT-VOTE-NOT-STORED

`cargo xtask mutants` generates this page from `tests/scenarios/mutant-seeds.jsonl`. `--search N` first renews that file, with up to N runs per
mutant and seed range. The runs use 4.4.0, and with brokers also 4.3.1, without their known bugs. A seed counts if it fails with the mutant and passes without it. The
first profile that detects a mutant is searched in `--ranges` seed ranges.

*Invariant*, *seeds* and *seconds* describe the range with the median number of seeds; the time is on one core of a shared virtual
machine. *Ranges* counts the ranges with a detection. *Requires* lists the faults and requests without which none of the detecting runs
fails. The long tests repeat the run of each row, so they fail if a change hides a mutant. After a change of the random runs,
`cargo xtask seeds` searches again for the mutants whose seeds have other runs.
";

pub fn page(searches: &Searches) -> String {
    let mut page = INTRODUCTION.to_owned();

    let hit_count = searches
        .values()
        .filter(|search| search.median.is_some())
        .count();
    let (mutant_count, searched_count) = (Mutant::ALL.len(), searches.len());
    write!(
        page,
        "\nThere are {mutant_count} mutants. {searched_count} were searched, and {hit_count} of them were found. The others need an upgrade, and [paths](../upgrade-properties.md) find all but one of them.\n"
    )
    .expect("writing to a String cannot fail");
    for category in MutantCategory::ALL {
        let rows = Mutant::ALL
            .iter()
            .filter(|mutant| mutant.category() == category);
        let rows: String = rows.map(|mutant| row(*mutant, searches)).collect();
        let title = category.title();
        write!(page, "\n## {title}\n{TABLE_HEAD}{rows}").expect("writing to a String cannot fail");
    }
    page
}

const TABLE_HEAD: &str = "\n| mutant | defect | location | invariant | seeds | seconds | ranges | requires |\n\
                          |---|---|---|---|---|---|---|---|\n";

fn row(mutant: Mutant, searches: &Searches) -> String {
    let (name, summary, location) = (mutant.name(), mutant.summary(), mutant.source_file());
    let search = searches.get(name);
    let seeds = seeds_until_found(search);
    let result = match search.and_then(|search| Some((search, search.median.as_ref()?))) {
        None if mutant == MISSED_BY_PATHS => "| not found | | | an upgrade".to_owned(),
        None if needs_upgrade(mutant) => "| | | | an upgrade".to_owned(),
        None => format!("| {seeds} | | |"),
        Some((search, hit)) => {
            let (invariants, deciseconds) = (hit.invariants.join(", "), hit.millis.div_ceil(100));
            let seconds = format!("{}.{}", deciseconds / 10, deciseconds % 10);
            let (hit_count, ranges) = (search.ranges_with_hit, search.ranges);
            let commands = search
                .required_commands
                .iter()
                .cloned()
                .collect::<Vec<_>>()
                .join(" ");
            format!("{invariants} | {seeds} | {seconds} | {hit_count} of {ranges} | {commands}")
        }
    };
    format!("| {name} | {summary} | `{location}` | {result} |\n")
}
