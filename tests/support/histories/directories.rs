//! Compares the log directories of the simulated controllers with those recorded from real Kafka.

use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;
use serde_json::Value;
use world::SimDisk;

use super::checkpoints::parse_snapshot_id;
use super::log::Log;
use super::player::Player;
use super::recording::Recording;
use crate::recorded::histories::SavedFile;

/// The parts of a directory that must agree.
#[derive(Debug, Default)]
struct DirectorySummary {
    /// The normalized contents of `meta.properties`, `quorum-state` and similar files, by name.
    small_files: BTreeMap<String, String>,
    segment_offsets: BTreeSet<i64>,
    /// The (offset, [`epoch_label`]) of each checkpoint.
    checkpoints: BTreeSet<(i64, String)>,
    /// The ([`epoch_label`], start offset) of each epoch.
    epochs: Vec<(String, i64)>,
    log_start: i64,
}

impl DirectorySummary {
    fn truncate_before(&mut self, start: i64) {
        self.segment_offsets
            .retain(|base| *base > start || start == 0);
        self.checkpoints.retain(|(offset, _)| *offset >= start);
        let later_epochs = self.epochs.iter().skip(1);
        let removed_count = later_epochs
            .take_while(|(_, offset)| *offset <= start)
            .count();
        self.epochs.drain(..removed_count);
        if let Some((_, offset)) = self.epochs.first_mut() {
            *offset = (*offset).max(start);
        }
    }

    fn text_by_part(&self) -> BTreeMap<String, String> {
        let mut parts = self.small_files.clone();
        for base in &self.segment_offsets {
            parts.insert(format!("segment from {base}"), String::new());
        }
        for (offset, epoch) in &self.checkpoints {
            parts.insert(
                format!("checkpoint of offset {offset}, {epoch}"),
                String::new(),
            );
        }
        let epochs = self.epochs.iter();
        let epochs = epochs.map(|(epoch, offset)| format!("{epoch} from {offset}"));
        parts.insert(
            "leader-epoch-checkpoint".to_owned(),
            epochs.collect::<Vec<_>>().join(", "),
        );
        parts
    }
}

/// The simulated log directories at the `save` action with this `label`, or at the end of the recording.
#[derive(Debug, Default)]
pub(super) struct SavedDirectories {
    label: String,
    nodes: BTreeMap<NodeId, DirectorySummary>,
}

impl Player<'_> {
    /// Reads the current content of the disks, for a comparison at the end.
    pub(super) fn capture_directories(&self, label: &str) -> SavedDirectories {
        let controllers = self.recording.controllers().into_iter();
        let nodes = controllers.filter_map(|id| {
            let machine = self.sim.run.world().machine(id)?;
            Some((id, self.summarize_disk(machine.disk())))
        });
        SavedDirectories {
            label: label.to_owned(),
            nodes: nodes.collect(),
        }
    }

    /// Compares `saved` with the recorded directories of the same label. A checkpoint is compared only if its (node, offset) is in
    /// `matched`, the checkpoints whose content is equal on both sides.
    pub(super) fn compare_directories(
        &self,
        recording: &Recording,
        mut saved: SavedDirectories,
        matched: &BTreeSet<(NodeId, i64)>,
    ) -> Vec<String> {
        let label = &saved.label;
        let mut differences = Vec::new();
        let recorded_nodes = recording.outcome.directories.get(label).into_iter();
        for (node, files) in recorded_nodes.flatten() {
            let id = NodeId(node.parse().unwrap_or(-1));
            let Some(simulated) = saved.nodes.get_mut(&id) else {
                continue;
            };
            let mut recorded = summarize_recorded(files, &self.recorded);
            // The time at which old segments are deleted varies, so only the offsets that both logs still have are compared.
            let start = recorded.log_start.max(simulated.log_start);
            let is_comparable_start = |start: i64| start == 0 || matched.contains(&(id, start));
            let has_comparable_segments =
                is_comparable_start(recorded.log_start) && is_comparable_start(simulated.log_start);
            for summary in [&mut recorded, simulated] {
                summary.truncate_before(start);
                summary
                    .checkpoints
                    .retain(|(offset, _)| matched.contains(&(id, *offset)));
                if !has_comparable_segments {
                    // A fetched snapshot starts a new segment, so different snapshot offsets lead to different segments.
                    summary.segment_offsets.clear();
                }
            }
            for mismatch in mismatches(&recorded.text_by_part(), &simulated.text_by_part()) {
                differences.push(format!("{label}, node {node}: {mismatch}"));
            }
        }
        differences
    }

    fn summarize_disk(&self, disk: &SimDisk) -> DirectorySummary {
        let mut summary = DirectorySummary::default();
        for file in disk.files_in("/data") {
            let text = String::from_utf8_lossy(&file.content()).into_owned();
            let text = self.id_placeholders.replace_in_text(&text);
            let lines: Vec<String> = text.lines().map(str::to_owned).collect();
            add_file(&mut summary, file.name, &lines, &self.simulated);
        }
        summary
    }
}

/// The differences between two directories, including missing parts. "There" is real Kafka and "here" is the simulation.
fn mismatches(
    recorded: &BTreeMap<String, String>,
    simulated: &BTreeMap<String, String>,
) -> Vec<String> {
    let names: BTreeSet<&String> = recorded.keys().chain(simulated.keys()).collect();
    let mismatch = |name: &String| match (recorded.get(name), simulated.get(name)) {
        (Some(recorded), Some(simulated)) => {
            // Whether there was an election without a winner depends on timing.
            let is_leaderless = recorded.contains(NO_LEADER) || simulated.contains(NO_LEADER);
            (recorded != simulated && !is_leaderless)
                .then(|| format!("{name} says {recorded} there, {simulated} here"))
        }
        (Some(_), None) => Some(format!("no {name} here")),
        (None, _) => Some(format!("{name} only here")),
    };
    names.into_iter().filter_map(mismatch).collect()
}

fn summarize_recorded(files: &[SavedFile], log: &Log) -> DirectorySummary {
    let mut directory = DirectorySummary::default();
    for file in files {
        let name = file.name.strip_prefix("data/").unwrap_or(&file.name);
        add_file(&mut directory, name, &file.text, log);
    }
    directory
}

const NO_LEADER: &str = "an epoch without a leader";

/// Adds the comparable parts of a file. Files that are being deleted, index files and the clean shutdown marker are
/// ignored. Segments are compared by name, and checkpoints by offset and epoch.
fn add_file(summary: &mut DirectorySummary, name: &str, lines: &[String], log: &Log) {
    let file = name.rsplit('/').next().unwrap_or(name);
    let content = match file {
        "quorum-state" => normalize_quorum_state(lines, log),
        "leader-epoch-checkpoint" => {
            summary.epochs = leader_epochs(lines, log);
            summary.log_start = summary.epochs.first().map_or(0, |(_, offset)| *offset);
            return;
        }
        "partition.metadata" => lines.join(" "),
        "meta.properties" => normalize_properties(lines),
        "bootstrap.checkpoint" => String::new(),
        _ => {
            if let Some(base) = file.strip_suffix(".log").and_then(|base| base.parse().ok()) {
                summary.segment_offsets.insert(log.normalized_offset(base));
            } else if let Some((offset, epoch)) = parse_snapshot_id(file) {
                let epoch = epoch_label(log, epoch);
                summary
                    .checkpoints
                    .insert((log.normalized_offset(offset), epoch));
            }
            return;
        }
    };
    summary.small_files.insert(file.to_owned(), content);
}

/// Labels an epoch by its position among the epochs of the log, because absolute epoch numbers depend on timing.
fn epoch_label(log: &Log, epoch: i64) -> String {
    match log.epoch_rank(epoch) {
        Some(epoch_rank) => format!("epoch no. {epoch_rank}"),
        None if epoch == 0 => "epoch 0".to_owned(),
        None => NO_LEADER.to_owned(),
    }
}

/// The comparable part of `quorum-state`. The vote depends on timing, so it is masked.
fn normalize_quorum_state(lines: &[String], log: &Log) -> String {
    let Ok(mut state) = serde_json::from_str::<Value>(&lines.join("")) else {
        return "no JSON".to_owned();
    };
    let epoch = state["leaderEpoch"].as_i64().unwrap_or(-1);
    state["leaderEpoch"] = epoch_label(log, epoch).into();
    if log.epoch_rank(epoch).is_none() {
        state["leaderId"] = "-".into();
    }
    for vote in ["votedId", "votedDirectoryId"] {
        if let Some(vote) = state.get_mut(vote) {
            *vote = "-".into();
        }
    }
    state.to_string()
}

fn leader_epochs(lines: &[String], log: &Log) -> Vec<(String, i64)> {
    let entries = lines.iter().skip(2).filter_map(|line| {
        let (epoch, offset) = line.split_once(' ')?;
        let epoch = epoch_label(log, epoch.parse().ok()?);
        Some((epoch, log.normalized_offset(offset.parse().ok()?)))
    });
    entries.collect()
}

fn normalize_properties(lines: &[String]) -> String {
    let mut lines: Vec<&str> = lines
        .iter()
        .map(|line| line.trim())
        .filter(|line| {
            !line.starts_with('#') && !line.is_empty() && !line.starts_with("cluster.id")
        })
        .collect();
    lines.sort_unstable();
    lines.join(" ")
}
