use std::ops::RangeInclusive;

use records::feature::ReleaseLine;
use releases::raft::RaftApiVersions;
use releases::{RaftRules, Rules, controller_api_versions};

use super::api::Api;

/// The newest version of a Raft or controller registration API that both the sender and the receiver support; `None` if there is none.
///
/// Source: `latestUsableVersion` in `4.4:clients/…/NodeApiVersions.java`.
pub fn version_for(api: Api, sender: &RaftRules, receiver: &RaftRules) -> Option<i16> {
    let versions_of = |rules: &RaftRules| rules.api_versions.versions(api.code());
    newest_common(&versions_of(sender)?, &versions_of(receiver)?)
}

/// The newest version of any API that both sides support. Unlike [`version_for`], it also covers the controller APIs.
pub fn version_between(api: Api, sender: &Rules, receiver: &Rules) -> Option<i16> {
    let Api::Controller(_) = api else {
        return version_for(api, &sender.raft, &receiver.raft);
    };
    let versions_of =
        |rules: &Rules| controller_api_versions(rules.release.rule_set().line(), api.code());
    newest_common(&versions_of(sender)?, &versions_of(receiver)?)
}

fn newest_common(left: &RangeInclusive<i16>, right: &RangeInclusive<i16>) -> Option<i16> {
    let version = (*left.end()).min(*right.end());
    (left.contains(&version) && right.contains(&version)).then_some(version)
}

/// Whether any Kafka release supports this version of `api`.
pub(super) fn is_supported(api: Api, version: i16) -> bool {
    let controller_ranges = ReleaseLine::ALL
        .iter()
        .filter_map(|line| controller_api_versions(*line, api.code()));
    let mut ranges = RaftApiVersions::versions_of_any(api.code())
        .into_iter()
        .chain(controller_ranges);
    ranges.any(|range| range.contains(&version))
}
