//! Reproduces the output of Kafka's own tools for a cluster, line for line.

use engine::describe::escape_unprintable;
use engine::run::Run;
use itertools::Itertools as _;
use raft::message::{DescribeQuorumResponse, ReplicaStateInfo, Response, VoterListeners};
use records::feature::{KRAFT_VERSION, METADATA_VERSION, UnstableFeatureVersions};
use records::{NodeId, Uuid};
use releases::client::{ClientFormats, FeatureTableFormat};
use scenario::action::ClientAction;
use world::AdminResponse;

use super::facts::level_name;
use super::plan_runner::PlanRunner;

/// What a tool prints when it queries the controllers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToolOutput {
    /// The tool and its arguments, without the address of the cluster.
    pub command: &'static str,
    pub lines: Vec<String>,
}

/// Runs the tools against `copy`, a disposable copy of the cluster. The result is empty if there is no leader.
pub(super) fn outputs(mut copy: PlanRunner<'_>) -> Vec<ToolOutput> {
    copy.send(&ClientAction::DescribeQuorum);
    let run = copy.run();
    let quorum = match run.responses().last() {
        Some((_, AdminResponse::Raft(Response::DescribeQuorum(quorum)))) => Some(quorum),
        _ => None,
    };
    let output = |command, lines: Option<_>| lines.map(|lines| ToolOutput { command, lines });
    let status = quorum.and_then(|quorum| status(run, quorum));
    let replication = quorum.and_then(replication);
    let outputs = [
        output("kafka-metadata-quorum describe --status", status),
        output("kafka-metadata-quorum describe --replication", replication),
        output("kafka-features describe", features(run)),
    ];
    outputs.into_iter().flatten().collect()
}

/// The output of `describe --status`; `None` without a leader. Source: `tools/…/MetadataQuorumCommand.java`, `handleDescribeStatus`.
fn status(run: &Run, response: &DescribeQuorumResponse) -> Option<Vec<String>> {
    let quorum = response.partition.as_ref()?;
    let voters = &quorum.current_voters;
    let leader = voters
        .iter()
        .find(|voter| voter.replica.id.0 == quorum.leader_id)?;
    // If several voters lag equally, Kafka uses the first.
    let slowest = voters.iter().min_by_key(|voter| voter.log_end_offset)?;
    let lag_ms = if slowest.replica.id == leader.replica.id {
        0
    } else if slowest.last_caught_up_timestamp < 0 {
        -1
    } else {
        leader.last_caught_up_timestamp - slowest.last_caught_up_timestamp
    };
    let machine = run.world().machine(leader.replica.id)?;
    let cluster_id = machine.process()?.cluster_id();
    let lag = leader.log_end_offset - slowest.log_end_offset;
    let json = |replicas| replicas_json(replicas, &response.nodes);
    let lines = [
        ("ClusterId", escape_unprintable(cluster_id).into_owned()),
        ("LeaderId", quorum.leader_id.to_string()),
        ("LeaderEpoch", quorum.leader_epoch.to_string()),
        ("HighWatermark", quorum.high_watermark.to_string()),
        ("MaxFollowerLag", lag.to_string()),
        ("MaxFollowerLagTimeMs", lag_ms.to_string()),
        ("CurrentVoters", json(voters)),
        ("CurrentObservers", json(&quorum.observers)),
    ];
    let lines = lines.map(|(name, value)| format!("{:24}{value}", format!("{name}:")));
    Some(lines.to_vec())
}

fn replicas_json(replicas: &[ReplicaStateInfo], nodes: &[VoterListeners]) -> String {
    let mut rows = replicas.iter().map(|state| {
        let id = state.replica.id;
        let directory = directory_id(state).map_or("null".to_owned(), |id| format!("\"{id}\""));
        let node = nodes.iter().find(|node| node.node_id == id);
        let addresses = node.into_iter().flat_map(|node| node.listeners.iter());
        let addresses =
            addresses.map(|(name, address)| format!("\"{}://{address}\"", name.as_str()));
        let addresses: Vec<String> = addresses.collect();
        let endpoints = if addresses.is_empty() {
            String::new()
        } else {
            format!(", \"endpoints\": [{}]", addresses.join(", "))
        };
        format!("{{\"id\": {id}, \"directoryId\": {directory}{endpoints}}}")
    });
    format!("[{}]", rows.join(", "))
}

fn directory_id(state: &ReplicaStateInfo) -> Option<Uuid> {
    state.replica.directory_id.filter(|id| *id != Uuid::ZERO)
}

/// The output of `describe --replication`; `None` without a leader. Source: `MetadataQuorumCommand.handleDescribeReplication`.
fn replication(response: &DescribeQuorumResponse) -> Option<Vec<String>> {
    let quorum = response.partition.as_ref()?;
    let is_leader = |state: &&ReplicaStateInfo| state.replica.id == NodeId(quorum.leader_id);
    let leader = quorum.current_voters.iter().find(is_leader)?;
    let row = |state: &ReplicaStateInfo, status: &str| {
        [
            state.replica.id.to_string(),
            directory_id(state).unwrap_or(Uuid::ZERO).to_string(),
            state.log_end_offset.to_string(),
            (leader.log_end_offset - state.log_end_offset).to_string(),
            state.last_fetch_timestamp.to_string(),
            state.last_caught_up_timestamp.to_string(),
            status.to_owned(),
        ]
    };
    let header = [
        "NodeId",
        "DirectoryId",
        "LogEndOffset",
        "Lag",
        "LastFetchTimestamp",
        "LastCaughtUpTimestamp",
        "Status",
    ];
    let followers = quorum
        .current_voters
        .iter()
        .filter(|state| !is_leader(state));
    let mut rows = vec![header.map(str::to_owned), row(leader, "Leader")];
    rows.extend(followers.map(|state| row(state, "Follower")));
    rows.extend(quorum.observers.iter().map(|state| row(state, "Observer")));
    let width = |column: usize| rows.iter().map(|row| row[column].len()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..header.len()).map(width).collect();
    let line = |row: &[String; 7]| {
        let cells = row.iter().zip(&widths);
        let cells = cells.map(|(cell, width)| format!("{cell:width$}\t"));
        cells.collect::<Vec<_>>().concat()
    };
    Some(rows.iter().map(line).collect())
}

/// The output of `kafka-features describe` (`FeatureCommand.handleDescribe`). `None` without an active controller or a finalized
/// metadata.version, and for a node on real Kafka jars, which does not report the epoch of its features.
fn features(run: &Run) -> Option<Vec<String>> {
    let machine = run.world().machine(run.active()?)?;
    let (node, rules) = (machine.process()?, machine.rules());
    let finalized = node.image().features();
    let metadata_version = finalized.metadata_version()?.0;
    let mut ranges = rules
        .features
        .supported_features(UnstableFeatureVersions::Disabled);
    ranges.sort_unstable_by_key(|(name, _)| *name);
    let epoch = node.model()?.features_epoch()?;
    let layout = ClientFormats::of(rules.features.line).feature_table;
    let line = |(name, range): (&str, records::feature::VersionRange)| {
        let level = match name {
            METADATA_VERSION => metadata_version,
            // On 3.9 and 4.0, a feature record can set a level that has no effect. The tool still reports it.
            KRAFT_VERSION => node.log_kraft_version().max(finalized.level(name)),
            _ => finalized.level(name),
        };
        let [min, max, level] = [range.min, range.max, level].map(|level| level_name(name, level));
        match layout {
            FeatureTableFormat::Tabs => format!(
                "Feature: {name}\tSupportedMinVersion: {min}\tSupportedMaxVersion: {max}\tFinalizedVersionLevel: {level}\tEpoch: {epoch}"
            ),
            FeatureTableFormat::Columns => format!(
                "Feature: {name:42}SupportedMinVersion: {min:17}SupportedMaxVersion: {max:17}FinalizedVersionLevel: {level:17}Epoch: {epoch}"
            ),
        }
    };
    Some(ranges.into_iter().map(line).collect())
}
