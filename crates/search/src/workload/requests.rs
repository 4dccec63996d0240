//! Generates arbitrary admin requests, about half of which are invalid.

use determinism::Rng;
use engine::run::Run;
use quorum_controller::request::Execution;
use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use scenario::action::UpgradeType::{Downgrade, UnsafeDowngrade, Upgrade};
use scenario::action::{ClientAction, CompoundRequest, RELEASE_VERSION};

use crate::workload::administration::{add_voter, releases_in, remove_voter, supports};
use crate::workload::metadata_requests::{MetadataRequests, TOPICS};
use crate::workload::request_forms::add_items;
use crate::workload::{Draw, random_execution, selector, update_feature};

const CONFIGS: [&str; 5] = [
    "min.insync.replicas",
    "max.message.bytes",
    "retention.ms",
    "unclean.leader.election.enable",
    "no.such.config",
];
const VALUES: [&str; 8] = ["1", "1", "2", "0", "-1", "-2", "true", "4294967296"];
const UNKNOWN_DIRECTORY_ID: &str = "b3RoZXItZGlyZWN0b3J5MQ";

/// Generates an arbitrary request with one item; `None` while there is no leader.
fn single_request(rng: &mut Rng, run: &Run) -> Option<ClientAction> {
    let id = rng.choose(&run.spec().nodes());
    let node = selector(id);
    let voters = run.leading_process()?.voters().len();
    Some(match rng.below(24) {
        0..4 => add_voter(id),
        // Rarely remove one of two voters, because a sole voter has no contested elections to test. Never remove the
        // leader of two voters: see docs/findings/leader-of-two-removes-itself.md.
        4..7 if voters != 2 || (rng.chance(1, 4) && run.leader() != Some(id)) => remove_voter(id),
        7 => ClientAction::RemoveVoter {
            node,
            directory: Some(rng.choose(&[UNKNOWN_DIRECTORY_ID]).into()),
        },
        8 => ClientAction::UnregisterController(node),
        9 => ClientAction::DescribeQuorum,
        10 => ClientAction::DescribeFeatures(node),
        11 | 12 => ClientAction::BrokerHeartbeat(NodeId(101 + rng.below(2) as i32)),
        13..16 => ClientAction::CreateTopic {
            name: rng.choose(&TOPICS).into(),
            partitions: rng.choose(&[0, 1, 1, 2, 3, 3, 10_001]),
        },
        16 => ClientAction::DeleteTopic(rng.choose(&TOPICS).into()),
        17..19 => ClientAction::SetTopicConfig {
            topic: rng.choose(&TOPICS).into(),
            key: rng.choose(&CONFIGS).into(),
            value: rng.choose(&VALUES).into(),
        },
        _ => feature_update(rng, run)?,
    })
}

/// Generates an arbitrary request, which can have several items; `None` while there is no leader.
pub fn any_request(rng: &mut Rng, run: &Run) -> Option<ClientAction> {
    if rng.chance(1, 4) {
        let image = run.leading_process()?.image();
        let kind = rng.choose(&MetadataRequests::KINDS_WITH_BROKER_PROCESSES);
        return Some(MetadataRequests { rng, image }.generate_in_any_form(kind));
    }
    let first = single_request(rng, run)?;
    let Ok(mut request) = CompoundRequest::new(first.clone()) else {
        return Some(first);
    };
    if rng.chance(1, 2) {
        add_items(&mut request, rng, |rng| match first {
            ClientAction::UpdateFeature { .. } => feature_update(rng, run),
            _ => single_request(rng, run),
        });
    }
    Some(request.into())
}

/// Requests a level that is adjacent to the current level or to a bound of the supported range.
fn feature_update(rng: &mut Rng, run: &Run) -> Option<ClientAction> {
    let leader = run.leading_process()?;
    let table = leader.rules().features;
    let mut names: Vec<&str> = table.features.iter().map(|feature| feature.name).collect();
    names.extend([
        METADATA_VERSION,
        METADATA_VERSION,
        RELEASE_VERSION,
        KRAFT_VERSION,
        "no.such.version",
    ]);
    let name = rng.choose(&names);
    let version = leader.image().features().metadata_version();
    let version = version.unwrap_or(table.minimum_bootstrap).0;
    let level = match name {
        METADATA_VERSION | RELEASE_VERSION => rng.choose(&[
            version - 1,
            version,
            version + 1,
            version + 2,
            table.latest_production.0,
            table.latest_production.0 + 1,
            table.minimum_bootstrap.0 - 1,
        ]),
        _ => rng.choose(&[0, 0, 1, 1, 1, 2, 3]),
    };
    // The controller checks a level only against registered nodes. Use a dry run if the level could keep any node from starting.
    let feature = if name == RELEASE_VERSION {
        METADATA_VERSION
    } else {
        name
    };
    let is_supported = |release| supports(release, feature, level);
    let breaks_a_node = is_supported(leader.rules().release) && !releases_in(run).all(is_supported);
    let change = rng.choose(&[Upgrade, Upgrade, Upgrade, Downgrade, UnsafeDowngrade]);
    let execution = match random_execution(rng, 5) {
        _ if breaks_a_node => Execution::ValidateOnly,
        drawn => drawn,
    };
    Some(update_feature(name, &level.to_string(), change, execution))
}
