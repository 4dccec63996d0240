//! Compares the versions of RPCs with the table that was extracted from the released jars.

use releases::RuleSet;
use releases::raft::RaftApiVersions;

const RPC_TABLE: &str = include_str!("../../../tests/kafka-recordings/tables/kraft_rpcs.tsv");

#[test]
fn rpc_versions_match_the_jars() {
    let header: Vec<&str> = RPC_TABLE
        .lines()
        .next()
        .expect("a header")
        .split('\t')
        .collect();
    let column = |name: &str| {
        let index = header.iter().position(|column| *column == name);
        index.unwrap_or_else(|| panic!("no column {name}"))
    };
    let mut comparisons = 0;
    for line in RPC_TABLE.lines().filter(|line| line.starts_with("api\t")) {
        let values: Vec<&str> = line.split('\t').collect();
        let api_key: i16 = values[column("api_key")].parse().expect("a number");
        if RaftApiVersions::versions_of_any(api_key).is_none() {
            continue;
        }
        assert_eq!(
            values[column("latest_unstable")],
            "-",
            "no raft RPC has an unstable version"
        );
        for rule_set in RuleSet::ALL {
            let release = releases::Release::ALL
                .into_iter()
                .find(|release| release.rule_set() == rule_set)
                .expect("every rule set has a release");
            let published_rule_set = release.published().rule_set();
            let supported = release.rules().raft.api_versions.versions(api_key);
            let range = match supported.map(std::ops::RangeInclusive::into_inner) {
                None => "-".to_owned(),
                Some((first, last)) if first == last => first.to_string(),
                Some((first, last)) => format!("{first}-{last}"),
            };
            let expected = values[column(&format!("valid_{published_rule_set}"))];
            assert_eq!(range, expected, "{} on {release}", values[column("api")]);
            comparisons += 1;
        }
    }
    assert_eq!(comparisons, 2 * 11 * 9); // Request and response, for 11 APIs and 9 rule sets.
}
