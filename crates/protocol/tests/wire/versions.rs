//! Tests API keys and version negotiation between releases.

use std::ops::RangeInclusive;

use protocol::message::ApiKey;
use protocol::wire::{Api, version_between, version_for};
use releases::raft::RaftApiVersions;
use releases::{RaftRules, Release, RuleSet};

use crate::schemas::jar_rows;

/// The versions that at least one release supports.
pub(crate) fn supported(api: Api) -> RangeInclusive<i16> {
    RaftApiVersions::versions_of_any(api.code()).expect("an API of the wire")
}

fn rules(release: &str) -> RaftRules {
    release.parse::<Release>().expect("a release").rules().raft
}

#[test]
fn negotiation_picks_the_newest_common_version() {
    let version = |api: Api, local: &str, remote: &str| {
        let (local, remote) = (rules(local), rules(remote));
        let version = version_for(api, &local, &remote);
        assert_eq!(version, version_for(api, &remote, &local));
        version.expect("a common version")
    };
    let table = [
        (ApiKey::Fetch, "3.9.2", "4.4.0", 17),
        (ApiKey::Fetch, "4.0.2", "4.1.2", 17),
        (ApiKey::Fetch, "4.1.2", "4.4.0", 18),
        (ApiKey::Vote, "3.9.2", "4.0.2", 1),
        (ApiKey::Vote, "4.0.2", "kip-1170", 2),
        (ApiKey::AddRaftVoter, "4.1.2", "4.2.1", 0),
        (ApiKey::AddRaftVoter, "4.2.0", "4.3.1", 1),
        (ApiKey::ApiVersions, "4.3.1", "4.4.0", 4),
        (ApiKey::ApiVersions, "4.4.0", "4.4.0", 5),
        (ApiKey::FetchSnapshot, "3.9.1", "4.4.0", 1),
        (ApiKey::DescribeQuorum, "3.9.1", "4.4.0", 2),
    ];
    for (api, local, remote, expected) in table {
        assert_eq!(
            version(api.into(), local, remote),
            expected,
            "{api} {local} {remote}"
        );
    }
    assert_eq!(version(Api::ControllerRegistration, "3.9.2", "4.4.0"), 0);
}

/// The versions of an API that the released jars support, according to `JAR_SCHEMAS`, a table extracted from them.
fn released_versions(api: Api, release: Release) -> RangeInclusive<i16> {
    let rule_set = match release.rule_set() {
        RuleSet::Kip1170 => RuleSet::V4_4,
        rule_set => rule_set,
    };
    let row =
        jar_rows().find(|row| row["row"] == "api" && row["api_key"] == api.code().to_string());
    let range = row.expect("a row of the API")[&*format!("valid_{rule_set}")];
    let (first, last) = range.split_once('-').unwrap_or((range, range));
    first.parse().expect("a number")..=last.parse().expect("a number")
}

#[test]
fn all_release_pairs_negotiate_their_highest_common_version() {
    for api in Api::all().filter(|api| api.name() != "UnregisterController") {
        let is_voter_change_api = (80..=82).contains(&api.code());
        let sides = Release::ALL.map(|release| {
            let is_missing = is_voter_change_api && release.rule_set() < RuleSet::V3_9;
            let range = (!is_missing).then(|| released_versions(api, release));
            (release, release.rules(), range)
        });
        for (local, local_rules, local_range) in &sides {
            for (remote, remote_rules, remote_range) in &sides {
                let ranges = local_range.as_ref().zip(remote_range.as_ref());
                let highest = ranges.map(|(local_range, remote_range)| {
                    let highest = *local_range.end().min(remote_range.end());
                    assert!(local_range.contains(&highest) && remote_range.contains(&highest));
                    highest
                });
                let version = version_between(api, local_rules, remote_rules);
                assert_eq!(version, highest, "{api} {local} {remote}");
            }
        }
    }
}

#[test]
fn api_keys_match_kafka() {
    let codes: Vec<i16> = Api::all().map(Api::code).collect();
    assert_eq!(
        codes,
        [
            1, 18, 19, 20, 30, 31, 33, 37, 43, 44, 45, 49, 51, 52, 53, 54, 55, 56, 57, 59, 62, 63,
            64, 67, 70, 73, 80, 81, 82, 94
        ]
    );
    for api in Api::all() {
        assert_eq!(Api::from_code(api.code()), Some(api));
    }
    assert_eq!(Api::from_code(0), None);
}
