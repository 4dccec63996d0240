//! Merges the summaries of seeds, as shards do.

use campaign::{Campaign, Summary};
use releases::Release;
use search::explore::{BugOverrides, Exploration, Profile};
use upgrade::Generator;

fn merge_all(parts: impl IntoIterator<Item = Summary>) -> Summary {
    let mut all = Summary::default();
    for part in parts {
        all.merge(part).unwrap();
    }
    all
}

#[test]
fn merging_is_associative_and_commutative() {
    let bug_overrides = BugOverrides {
        with: vec!["MUTANT-BOOTSTRAP-LACKS-A-RECORD".to_owned()],
        without: Vec::new(),
    };
    let exploration = Exploration::new(
        Profile::Bootstrap,
        &[Release::V4_4_0],
        bug_overrides.clone(),
    )
    .unwrap();
    for campaign in [
        Campaign::from_exploration(exploration),
        Campaign::from_upgrade_generator(
            Generator::new([Release::V4_3_1], [Release::V4_4_0])
                .voters([1])
                .max_steps(1),
            bug_overrides,
        )
        .unwrap(),
    ] {
        let per_seed: Vec<Summary> = (1..=6)
            .map(|seed| Summary::of(&campaign.run_seed(seed, &[])))
            .collect();
        let expected = merge_all(per_seed.clone());
        assert!(expected.failed > 1, "failures must be merged too");
        let shard = |indexes: &[usize]| {
            let stored = serde_json::to_string(&merge_all(
                indexes.iter().map(|index| per_seed[*index].clone()),
            ));
            serde_json::from_str(&stored.unwrap()).unwrap()
        };
        assert_eq!(
            merge_all([shard(&[5, 1]), shard(&[3]), shard(&[4, 0, 2])]),
            expected
        );
        assert_ne!(
            merge_all([shard(&[0, 1, 2]), shard(&[4, 5])]).hash(),
            expected.hash()
        );

        let mut overlapping = expected.clone();
        assert!(overlapping.merge(shard(&[2, 3])).is_err());
        assert_eq!(overlapping, expected);
    }
}
