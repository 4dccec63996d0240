//! Prints the details of `rehearse --verbose`: the input files, each phase, and the files that changed.

use std::io;

use engine::describe;
use engine::describe::escape_unprintable;
use invariants::SourceKind;
use node_input::given::node_files::{NodeFile, files};
use node_input::given::subject::InputNode;
use rehearse::diagnose::deduplicate;
use rehearse::{ActivationOutcome, NodeOutcome, PhaseEnd, PhaseOutcome, PhaseVerdict, Rehearsal};
use terminal::Console;
use terminal::console::Tone;

use super::{logs, tool_outputs};

pub(super) fn print(
    console: &mut Console,
    sources: &[InputNode],
    rehearsal: &Rehearsal,
) -> io::Result<()> {
    let phases = &rehearsal.phases;
    for source in sources {
        print_inputs(console, source)?;
    }
    for (at, outcome) in phases.iter().enumerate() {
        writeln!(console.out)?;
        let before = at.checked_sub(1).map(|before| &phases[before]);
        print_phase(console, sources, before, outcome)?;
    }
    for violation in rehearsal.all_violations() {
        let violation = console.paint(Tone::Bad, &escape_unprintable(&violation.to_string()));
        writeln!(console.out, "  {violation}")?;
    }
    for source in sources {
        let last = phases.last();
        if let Some(node) = last.and_then(|last| last.nodes.get(&source.node())) {
            print_changed_files(console, source, node)?;
        }
    }
    Ok(())
}

fn print_inputs(console: &mut Console, source: &InputNode) -> io::Result<()> {
    let title = console.paint(Tone::Strong, &format!("node {}", source.node()));
    writeln!(
        console.out,
        "{title}: {}",
        escape_unprintable(&source.config_path)
    )?;
    if source.found.is_empty() {
        writeln!(console.out, "  no file")?;
    }
    print_files(console, &source.found.iter().collect::<Vec<_>>())?;
    for note in &source.loaded.notes {
        let label = console.paint(Tone::Warning, "note");
        writeln!(console.out, "  {label}: {}", escape_unprintable(note))?;
    }
    Ok(())
}

fn print_files(console: &mut Console, files: &[&NodeFile]) -> io::Result<()> {
    let mut files = files.to_vec();
    files.sort_by_key(|file| (folder(&file.name), &file.name));
    for group in files.chunk_by(|a, b| folder(&a.name) == folder(&b.name)) {
        let dir = folder(&group[0].name);
        let name = |file: &NodeFile| escape_unprintable(&file.name[dir.len()..]).into_owned();
        let widths = group.iter().map(|file| name(file).chars().count());
        let width = widths.max().unwrap_or(0);
        if !dir.is_empty() {
            writeln!(console.out, "  {}", escape_unprintable(dir))?;
        }
        for file in group {
            let description = describe::file(&file.name, &file.content);
            writeln!(console.out, "    {:width$}  {description}", name(file))?;
        }
    }
    Ok(())
}

fn folder(name: &str) -> &str {
    name.rfind('/').map_or("", |at| &name[..=at])
}

fn print_phase(
    console: &mut Console,
    sources: &[InputNode],
    before: Option<&PhaseOutcome>,
    phase: &PhaseOutcome,
) -> io::Result<()> {
    let action = if before.is_none() {
        "start"
    } else {
        "clean stop, then start"
    };
    let title = console.paint(
        Tone::Strong,
        &format!("{action} on {}", release_names(phase)),
    );
    let verdict = match (phase.verdict, phase.leader) {
        (PhaseVerdict::Active, Some(leader)) => console.paint(
            Tone::Good,
            &format!("node {leader} is the active controller"),
        ),
        (PhaseVerdict::Active, None) => console.paint(Tone::Good, "a node is active"),
        (PhaseVerdict::NoLeader, _) => console.paint(Tone::Warning, "no node is active"),
        (PhaseVerdict::Exited, _) => console.paint(Tone::Bad, "every process exited"),
    };
    writeln!(console.out, "{title}: {verdict}{}", timeout_note(phase))?;
    for source in sources {
        if let Some(outcome) = phase.nodes.get(&source.node()) {
            print_node(console, source, phase, outcome)?;
        }
    }
    for finding in deduplicate(&phase.findings) {
        writeln!(
            console.out,
            "  why: {}",
            escape_unprintable(finding.description())
        )?;
    }
    logs::print(console, sources, before, phase)?;
    tool_outputs::print(console, &phase.tools)
}

fn release_names(phase: &PhaseOutcome) -> String {
    let mut names: Vec<&str> = phase
        .nodes
        .values()
        .map(|node| node.release.name())
        .collect();
    names.dedup();
    if let [name] = names.as_slice() {
        return (*name).to_owned();
    }
    let nodes = phase.nodes.iter();
    let nodes = nodes.map(|(id, node)| format!("{} (node {id})", node.release));
    nodes.collect::<Vec<_>>().join(", ")
}

fn timeout_note(phase: &PhaseOutcome) -> String {
    match phase.end {
        PhaseEnd::Quiet => String::new(),
        PhaseEnd::TimeLimit => format!(
            " (after {} s of simulated time)",
            phase.took.as_micros() / 1_000_000
        ),
    }
}

fn print_node(
    console: &mut Console,
    source: &InputNode,
    phase: &PhaseOutcome,
    node: &NodeOutcome,
) -> io::Result<()> {
    let name = console.paint(Tone::Strong, &format!("node {}", source.node()));
    for activation in &node.activations {
        writeln!(
            console.out,
            "  {name} became active in epoch {}: {}",
            activation.epoch,
            describe_bootstrap(activation)
        )?;
        for record in &activation.records {
            writeln!(console.out, "      {}", describe::record(record))?;
        }
        let text = console.paint(Tone::Faint, &escape_unprintable(&activation.text));
        writeln!(console.out, "      {text}")?;
    }
    for warning in &node.warnings {
        let label = console.paint(Tone::Warning, "warns");
        writeln!(
            console.out,
            "  {name} {label}: {}",
            escape_unprintable(warning)
        )?;
    }
    if let Some(reason) = &node.hangs {
        let description = console.paint(Tone::Bad, reason);
        return writeln!(console.out, "  {name} hangs: {description}");
    }
    match &node.refusal {
        None if phase.audit.stopped.contains(&source.node()) => {
            writeln!(console.out, "  {name} is stopped")
        }
        Some(exit_reason) => {
            let reason = console.paint(Tone::Bad, &escape_unprintable(exit_reason));
            writeln!(console.out, "  {name} exited: {reason}")
        }
        None if !node.activations.is_empty() => Ok(()),
        None => match node.leader {
            None => writeln!(console.out, "  {name} is running, and has no leader"),
            leader if leader == phase.leader => writeln!(console.out, "  {name} is a follower"),
            Some(id) => writeln!(
                console.out,
                "  {name} follows node {id}, which is not active"
            ),
        },
    }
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

fn print_changed_files(
    console: &mut Console,
    source: &InputNode,
    node: &NodeOutcome,
) -> io::Result<()> {
    let mut disk = node.disk.clone();
    let final_files = files(&mut disk, source.server(), &source.config_path);
    let changed: Vec<&NodeFile> = final_files
        .iter()
        .filter(|file| !source.found.contains(file))
        .collect();
    let name = console.paint(Tone::Strong, &format!("node {}", source.node()));
    if changed.is_empty() {
        return writeln!(console.out, "\n{name}: no file would have changed");
    }
    writeln!(
        console.out,
        "\n{name}: files that a real start would have changed or made"
    )?;
    print_files(console, &changed)
}
