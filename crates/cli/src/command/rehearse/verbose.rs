//! What `rehearse --verbose` shows of the first seed: the input files, each phase with its metadata logs, and the files that changed.

use engine::describe;
use engine::observer::LogBatches;
use invariants::SourceKind;
use output::{Block, Summary, Tone, whole};
use records::NodeId;
use rehearse::input::given::node_files::{NodeFile, files, indexed_log, shown_batches};
use rehearse::input::given::subject::InputNode;
use rehearse::{ActivationOutcome, NodeOutcome, PhaseEnd, PhaseOutcome, Rehearsal, ToolOutput};

pub(super) fn sections(sources: &[InputNode], run: &Rehearsal) -> Vec<Summary> {
    let mut sections = Vec::new();
    for source in sources {
        let title = format!("node {}: {}", source.node(), whole(&source.config_path));
        let notes = source.loaded.notes.iter();
        let section = Summary::section(title).with(list_files(source.found.iter().collect()));
        sections.push(section.with_all(notes.map(|note| Block::step("note", note))));
    }
    for (index, phase) in run.phases.iter().enumerate() {
        let mut title = format!("step {} under seed {}", index + 1, run.seed);
        if phase.end == PhaseEnd::TimeLimit {
            let seconds = phase.took.as_micros() / 1_000_000;
            title = format!("{title} (ended after {seconds} s of simulated time)");
        }
        let nodes = phase.nodes.iter();
        let section = Summary::section(title)
            .with_all(nodes.flat_map(|(id, node)| describe_node(*id, phase, node)))
            .with(Block::lines(log_lines(
                sources,
                run.phases[..index].last(),
                phase,
            )));
        sections.push(section.with_all(tool_outputs(&phase.tools)));
    }
    for source in sources {
        let (id, last) = (source.node(), run.phases.last());
        let Some(node) = last.and_then(|last| last.nodes.get(&id)) else {
            continue;
        };
        let all = files(&mut node.disk.clone(), source.server(), &source.config_path);
        let changed = all.iter().filter(|file| !source.found.contains(file));
        let title = format!("node {id}: files that a real start would have changed or made");
        sections.push(Summary::section(title).with(list_files(changed.collect())));
    }
    sections
}

/// What Kafka's command-line tools would print. Their columns are padded, so a space can replace a tab.
pub(crate) fn tool_outputs(outputs: &[ToolOutput]) -> impl Iterator<Item = Summary> {
    outputs.iter().map(|output| {
        let lines = output.lines.iter().map(|line| line.replace('\t', " "));
        Summary::section(output.command).with(Block::lines(lines))
    })
}

fn list_files(mut files: Vec<&NodeFile>) -> Block {
    fn folder(name: &str) -> &str {
        name.rfind('/').map_or("", |at| &name[..=at])
    }
    files.sort_by_key(|file| (folder(&file.name), &file.name));
    let mut lines = Vec::from_iter(files.is_empty().then(|| "no file".to_owned()));
    for group in files.chunk_by(|a, b| folder(&a.name) == folder(&b.name)) {
        let dir = folder(&group[0].name);
        let widths = group
            .iter()
            .map(|file| file.name[dir.len()..].chars().count());
        let width = widths.max().unwrap_or(0);
        lines.extend((!dir.is_empty()).then(|| dir.to_owned()));
        lines.extend(group.iter().map(|file| {
            let description = describe::file(&file.name, &file.content);
            format!("  {:width$}  {description}", &file.name[dir.len()..])
        }));
    }
    Block::lines(lines)
}

fn describe_node(id: NodeId, phase: &PhaseOutcome, node: &NodeOutcome) -> Vec<Block> {
    let mut blocks = Vec::new();
    for activation in &node.activations {
        let (epoch, records) = (activation.epoch, describe_bootstrap(activation));
        let title = format!("node {id} became active in epoch {epoch}: {records}");
        let records = activation.records.iter().map(describe::record);
        let lines = Block::lines(records.chain([activation.text.clone()]));
        blocks.push(Summary::section(title).with(lines).into());
    }
    let warnings = node.warnings.iter();
    blocks.extend(
        warnings.map(|text| Block::Text(Some(Tone::Warning), format!("node {id} warns: {text}"))),
    );
    let state = match (&node.hangs, &node.refusal, node.leader) {
        (Some(reason), ..) => format!("hangs: {reason}"),
        (_, Some(reason), _) => format!("exited: {reason}"),
        _ if phase.audit.stopped.contains(&id) => "is stopped".to_owned(),
        _ if phase.leader == Some(id) => "is the active controller".to_owned(),
        (.., None) => "is running, and has no leader".to_owned(),
        (.., leader) if leader == phase.leader => "is a follower".to_owned(),
        (.., Some(leader)) => format!("follows node {leader}, which is not active"),
    };
    let tone = node.is_down().then_some(Tone::Bad);
    blocks.push(Block::Text(
        tone,
        format!("on {}, node {id} {state}", node.release),
    ));
    blocks
}

fn describe_bootstrap(activation: &ActivationOutcome) -> String {
    let count = describe::counted(activation.records.len() as u64, "bootstrap record");
    let origin = match activation.source {
        SourceKind::None => return "no bootstrap records written".to_owned(),
        SourceKind::LegacyFile => "from the legacy file, bootstrap.checkpoint",
        SourceKind::ZeroCheckpoint => "from the zero checkpoint",
        SourceKind::Default => "from no file: the release's default",
        SourceKind::Configured => "from no file: what the configuration implies",
    };
    format!("{count} {origin}")
}

/// A node's log before and after a phase (the first start, or one upgrade step).
struct Log {
    node: NodeId,
    after: LogBatches,
    before: LogBatches,
}

/// The leader's log (without a leader, the longest) from the first batch that changed in this phase, and how the others differ.
fn log_lines(
    sources: &[InputNode],
    before: Option<&PhaseOutcome>,
    phase: &PhaseOutcome,
) -> Vec<String> {
    let log_of = |source: &InputNode| {
        let node = source.node();
        let earlier = before.and_then(|before| before.nodes.get(&node));
        let old_disk = earlier.map_or(&source.loaded.disk, |earlier| &earlier.disk);
        Some(Log {
            node,
            after: indexed_log(&phase.nodes.get(&node)?.disk, source.server()),
            before: indexed_log(old_disk, source.server()),
        })
    };
    let logs: Vec<Log> = sources.iter().filter_map(log_of).collect();
    let leader_log = logs.iter().find(|log| phase.leader == Some(log.node));
    let Some(shown) = leader_log.or(logs.iter().max_by_key(|log| log.after.len())) else {
        return Vec::new();
    };
    let mut lines = changes(shown);
    for other in logs.iter().filter(|log| !std::ptr::eq(*log, shown)) {
        let common_len = other.after.common_len(0, &shown.after, 0);
        if common_len < other.after.len() {
            lines.extend(changes(other));
            continue;
        }
        let description = match other.after.last() {
            _ if common_len == shown.after.len() => "the same".to_owned(),
            Some(last) => format!("the same, up to offset {}", last.last_offset()),
            None => "empty".to_owned(),
        };
        lines.push(format!("log of node {}: {description}", other.node));
    }
    lines
}

fn changes(log: &Log) -> Vec<String> {
    let (batches, before) = (&log.after, &log.before);
    let unchanged = batches.common_len(0, before, 0);
    let last_common = unchanged
        .checked_sub(1)
        .and_then(|last| Some(batches.get(last)?.last_offset()));
    let suffix = match last_common {
        None if batches.is_empty() => ": empty".to_owned(),
        None => String::new(),
        Some(offset) if unchanged == batches.len() => format!(": as before, up to offset {offset}"),
        Some(offset) => format!(": as before up to offset {offset}, then"),
    };
    let mut lines = vec![format!("log of node {}{suffix}", log.node)];
    if let (Some(first), Some(last)) = (before.get(unchanged), before.last()) {
        let (from, to, epoch) = (first.base_offset(), last.last_offset(), last.leader_epoch());
        lines.push(format!(
            "  offsets {from} to {to} of epoch {epoch} are gone"
        ));
    }
    let shown = shown_batches(batches, unchanged);
    let omitted = batches.len() - unchanged - shown.len();
    lines.extend((omitted > 0).then(|| format!("  earlier batches not shown: {omitted}")));
    for batch in shown {
        let mut epoch = format!("epoch {}", batch.leader_epoch());
        for line in describe::batch_lines(batch) {
            lines.push(format!("  {:>6}  {epoch:<9}  {}", line.offset, line.text));
            epoch.clear();
        }
    }
    lines
}
