//! What `diagnose` prints with `--verbose`: the commands of each procedure, and the state of each node.

use engine::describe::counted;
use itertools::join;
use output::{Block, Summary};
use records::ReplicaKey;
use rehearse::diagnose::NodeFacts;
use rehearse::level_name;
use rehearse::recovery::Diagnosis;
use rehearse::verdict::Status;

use super::script;
use crate::command::rehearse::verbose;

pub(super) fn details(diagnosis: &Diagnosis) -> [Block; 2] {
    let procedures = (1..).zip(&diagnosis.procedures).map(|(number, procedure)| {
        Summary::section(format!("procedure {number}"))
            .with(script::of_procedure(diagnosis, procedure))
    });
    let mut procedures: Vec<Summary> = procedures.collect();
    let heading = match procedures.len() {
        0 => "the commands of a backup".to_owned(),
        count => format!("the commands of {}", counted(count as u64, "procedure")),
    };
    if procedures.is_empty() && diagnosis.verdict.status() >= Status::Unhealthy {
        procedures.push(Summary::section("procedure 0").with(script::of_backup(diagnosis)));
    }
    let mut nodes: Vec<Block> = diagnosis.facts.iter().flat_map(describe_node).collect();
    if diagnosis.facts.len() > 1 && diagnosis.facts.iter().any(|facts| facts.log.1 > 0) {
        let offsets = match diagnosis.majority_end() {
            0 => "no offset".to_owned(),
            1 => "offset 0".to_owned(),
            end => format!("offsets 0 to {}", end - 1),
        };
        nodes.push(Block::text(format!(
            "known to be held by a majority of the voters: {offsets}"
        )));
    }
    nodes.extend(diagnosis.findings.iter().filter_map(|finding| {
        Some(Block::text(format!(
            "{}: see {}",
            finding.cause.name(),
            finding.evidence.as_ref()?
        )))
    }));
    nodes.extend(verbose::tool_outputs(diagnosis.tools()).map(Block::from));
    [
        Block::details(heading, procedures),
        Block::details("the state of each node", nodes),
    ]
}

fn describe_node(facts: &NodeFacts) -> Vec<Block> {
    let mut parts = vec![match (facts.log, facts.last_epoch) {
        ((_, 0), _) | (_, None) => "log empty".to_owned(),
        ((start, end), Some(epoch)) => {
            format!("log {start} to {}, last epoch {epoch}", end - 1)
        }
    }];
    if let Some((_, level)) = facts.finalized_metadata_version() {
        parts.push(format!(
            "metadata.version {}",
            level_name("metadata.version", *level)
        ));
    }
    parts.push(format!("kraft.version {}", facts.kraft_version));
    let voters = facts.voter_ids();
    if !voters.is_empty() {
        parts.push(format!("voters {}", join(&voters, ", ")));
    }
    let vote = |(key, epoch): (ReplicaKey, i32)| format!("voted for {} in epoch {epoch}", key.id);
    parts.extend(facts.vote.map(vote));
    parts.extend(facts.cluster_id.iter().map(|id| format!("cluster {id}")));
    parts.extend(facts.directory_id.map(|id| format!("directory {id}")));
    let damage = facts.damage.iter();
    let damage = damage.map(|(location, reason)| Block::step("", format!("{location}: {reason}")));
    let state = Block::step(format!("node {}", facts.node), parts.join("; "));
    [state].into_iter().chain(damage).collect()
}
