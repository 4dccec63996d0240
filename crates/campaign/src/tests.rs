use crate::{CoveragePoint, Overlap, SeedResult, Summary};

pub(crate) fn summary_of(results: impl IntoIterator<Item = SeedResult>) -> Summary {
    let mut summary = Summary::default();
    for result in results {
        summary.merge(Summary::of(&result)).unwrap();
    }
    summary
}

#[test]
fn coverage_is_saturated_when_the_second_half_of_the_seeds_adds_no_point() {
    let mut summary = Summary::default();
    for seed in 1..=1_001 {
        let what = ["a", "b", "c"][usize::from(seed >= 400) + usize::from(seed > 1_000)].to_owned();
        let reached = vec![CoveragePoint {
            kind: "role".to_owned(),
            what,
        }];
        summary
            .merge(Summary::of(&SeedResult {
                seed,
                reached,
                ..SeedResult::default()
            }))
            .unwrap();
        assert_eq!(
            summary.is_saturated(),
            (800..=1_000).contains(&seed),
            "{seed}"
        );
    }
    assert_eq!(summary.seeds_until_last_new(), 1_001);
}

#[test]
fn a_seed_cannot_be_merged_twice() {
    let result = |seed| SeedResult {
        seed,
        ..SeedResult::default()
    };
    let merged = summary_of([3, 4].map(result)).merge(Summary::of(&result(3)));
    assert_eq!(merged, Err(Overlap(3)));
}
