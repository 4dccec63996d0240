//! Tests that a command is reported as ineffective if removing it leaves the run unchanged.

use std::collections::{BTreeMap, BTreeSet};

use determinism::{Fingerprint, Rng};
use scenario::action::{
    Declaration, DiskAction, MachineAction, MessageKind, NetworkAction, PowerLoss, ProcessAction,
};
use scenario::{Action, Command, Problem, parse, parse_command};
use world::{Direction, DiskState, Machine, TraceEvent, TraceOptions};

use super::generator::{ROUND_ROBIN_COUNT, round_robin_lines, scenario};
use crate::observer::{JournalEntry, JournalEvent};
use crate::playback::Options;
use crate::playback::commands::as_format;
use crate::playback::sim::Sim;
use crate::playback::tests::no_files;
use crate::run::Run;

#[derive(Default)]
struct Observations {
    hash: u64,
    /// The indexes of the lines that were reported as ineffective.
    reported: BTreeSet<usize>,
    /// The journal, which includes messages and disk operations if the run was traced.
    journal: Vec<JournalEntry>,
    journal_starts: Vec<usize>, // One per line.
    states: Vec<u128>,          // The `state_fingerprint` after each line.
    /// After each line and for each disk, the number of fired faults plus the number of degraded operations.
    faults: Vec<u64>,
    /// The properties and the release rules that each process start and each `format` used. Empty unless the run was traced.
    settings_read: Vec<String>,
}

/// Fingerprints the disk and network state, which commands can change without causing an event.
fn state_fingerprint(run: &Run) -> u128 {
    let (mut hasher, network) = (Fingerprint::default(), run.world().network());
    hasher.add_hash(&network.is_healthy());
    for machine in run.world().machines() {
        let (disk, from) = (machine.disk(), machine.id());
        hasher.add_hash(&(disk.armed_faults(), disk.disk_state()));
        for file in disk.files_in("") {
            hasher.add_hash(&(file.name, file.content()));
        }
        for to in run.world().machines().map(Machine::id) {
            let link = Direction { from, to };
            hasher.add_hash(&(network.is_impaired(link), network.dns_result(link)));
        }
    }
    hasher.value()
}

/// Runs the lines after the header. Tracing is slow, and only [`exemption`] needs it.
fn run_lines(header: &str, lines: &[String], is_traced: bool) -> Result<Observations, Problem> {
    let text = format!("{header}{}\n", lines.join("\n"));
    let line_index =
        |problem: &Problem| text[header.len()..problem.span.start].matches('\n').count();
    let scenario = parse(&text).unwrap();
    let detail = TraceOptions {
        messages: is_traced,
        disk: is_traced,
        progress: false,
    };
    let options = Options {
        detail,
        ..Options::default()
    };
    let mut load = no_files;
    let mut sim = Sim::unchecked(&scenario, &options, &mut load).unwrap();
    let mut observed = Observations::default();
    for statement in scenario.statements() {
        let journal_start = sim.run.observer().journal().len();
        sim.execute(statement)
            .map_err(|problem| Problem::new(statement.command.span.clone(), problem.message))?;
        if statement.command.span.start < header.len() {
            continue;
        }
        let (run, spec) = (&sim.run, sim.run.spec());
        let is_format = as_format(&statement.command.value).is_some();
        for entry in &run.observer().journal()[journal_start..] {
            let is_start = matches!(
                entry.what,
                JournalEvent::Started(_) | JournalEvent::Refused(_)
            );
            if let Some(id) = entry.node.filter(|_| is_traced && (is_start || is_format)) {
                let process_release = run.world().machine(id).unwrap().rules().release;
                let release = if is_format {
                    spec.tool_release(None)
                } else {
                    process_release
                };
                observed.settings_read.push(format!(
                    "{:?}",
                    (spec.properties_of(id), spec.rules(release))
                ));
            }
        }
        observed.journal_starts.push(journal_start);
        observed.states.push(state_fingerprint(run));
        let disks = run.world().machines().map(Machine::disk);
        observed.faults.extend(
            disks.map(|disk| disk.fired_faults().len() as u64 + disk.degraded_operations()),
        );
    }
    let outcome = sim.finish(&scenario, &options);
    let problems = outcome.ineffective.iter().map(|unmet| &unmet.problem);
    observed.reported = problems
        .filter(|problem| problem.span.start >= header.len())
        .map(line_index)
        .collect();
    (observed.hash, observed.journal) = (outcome.hash, outcome.journal);
    Ok(observed)
}

/// Whether the effect of the command is the state that it leaves, even if no process reads that state.
fn changes_state(command: &Command) -> bool {
    use NetworkAction::{Heal, HealLink, Resolve};
    match command {
        Command::Action(Action::Network(Resolve {
            name, to: Some(to), ..
        })) => name.value == to.value,
        Command::Action(action) => matches!(
            action,
            Action::Disk(_)
                | Action::Network(Heal | HealLink(..))
                | Action::Process(
                    ProcessAction::Disarm(_)
                        | ProcessAction::LoseUnsynced(_, PowerLoss { at: None, .. })
                )
                | Action::Machine(MachineAction::Disk(_, DiskState::Healthy))
        ),
        _ => false,
    }
}

/// Why docs/scenarios.md lets the command at line `at` go unreported although the run is the same without it; `None` if it does not.
/// `reduced` is the run without the command. `NetworkAction::Single` is a fault that affects individual messages.
fn exemption(
    command: &Command,
    at: usize,
    original: &Observations,
    reduced: &Observations,
) -> Option<&'static str> {
    use NetworkAction::{Cut, CutOneWay, Isolate, Single, Split};
    let is_lost = |kind: MessageKind| {
        reduced.journal[reduced.journal_starts[at]..]
            .iter()
            .any(|entry| {
                matches!(entry.what.as_trace(), Some(TraceEvent::Lost { kind: lost, .. })
    if kind == MessageKind::Any || *lost == kind.name())
            })
    };
    let shadowed = Some("another fault loses the messages that it matches");
    match command.deferred().unwrap_or(command) {
        Command::Action(Action::Network(Single { kind, .. })) if is_lost(*kind) => shadowed,
        Command::Action(Action::Network(Cut(..) | CutOneWay(_) | Isolate(_) | Split(_)))
            if is_lost(MessageKind::Any) =>
        {
            shadowed
        }
        Command::Action(Action::Disk(DiskAction::Copy { .. } | DiskAction::BackUp { .. })) => {
            Some("it only saves something")
        }
        Command::Declaration(
            Declaration::Set { .. }
            | Declaration::Unset { .. }
            | Declaration::With(_)
            | Declaration::Without(_)
            | Declaration::Release(_),
        ) if original.settings_read != reduced.settings_read => {
            Some("a process has read it, with no visible effect")
        }
        _ if original.journal != reduced.journal || original.faults != reduced.faults => {
            Some("it affects a message or a disk operation, but not the cluster")
        }
        _ if !original.reported.is_subset(&reduced.reported) => {
            Some("a command that was redundant takes its place")
        }
        _ => None,
    }
}

#[test]
fn a_command_that_changes_nothing_is_reported() {
    let (mut counts, mut unreported) = (BTreeMap::<&str, u32>::new(), Vec::new());
    for seed in super::seeds(ROUND_ROBIN_COUNT) {
        let mut rng = Rng::from_seed(seed as u64);
        let (header, mut lines) = scenario(&mut rng, 3);
        lines.extend(round_robin_lines(&mut rng, seed));
        // Replaces a removed line, so that the other lines keep their indexes.
        let no_op_line = || "expect epoch at-least 0".to_owned();
        let original = loop {
            match run_lines(&header, &lines, false) {
                Ok(observed) => break observed,
                Err(problem) => {
                    let text = lines.join("\n");
                    lines[text[..problem.span.start - header.len()]
                        .matches('\n')
                        .count()] = no_op_line();
                }
            }
        };
        // Skip the setup before the first `run`, which is nearly the same in all scenarios.
        let first = lines
            .iter()
            .position(|line| line.starts_with("run "))
            .unwrap_or(1);
        for (at, line) in lines.iter().enumerate().skip(first) {
            if line.starts_with("run ") || *line == no_op_line() {
                continue;
            }
            let (command, mut reduced_lines) = (parse_command(line).unwrap(), lines.clone());
            reduced_lines[at] = no_op_line();
            // A later command can undo a state change, so compare the state after every line.
            let is_same = |reduced: &Observations| {
                let inner = command.deferred().unwrap_or(&command);
                reduced.hash == original.hash
                    && (!changes_state(inner) || reduced.states == original.states)
            };
            let verdict = match run_lines(&header, &reduced_lines, false)
                .ok()
                .filter(is_same)
            {
                None => Some("changed"),
                Some(_) if original.reported.contains(&at) => Some("reported"),
                Some(_) => {
                    let [original, reduced] = [&lines, &reduced_lines]
                        .map(|lines| run_lines(&header, lines, true).unwrap());
                    exemption(&command, at, &original, &reduced)
                }
            };
            match verdict {
                Some(verdict) => *counts.entry(verdict).or_default() += 1,
                None => unreported.push(format!(
                    "seed {seed}: `{line}`, number {at} of {}",
                    lines.join("; ")
                )),
            }
        }
    }

    assert!(unreported.is_empty(), "{unreported:#?}");
    if super::IS_DEFAULT_TIER {
        return;
    }
    let (changed, reported) = (counts["changed"], counts["reported"]);
    let exempt = counts.values().sum::<u32>() - changed - reported;
    assert!(
        changed > 100 && reported > 100 && exempt * 3 < reported,
        "{counts:#?}"
    );
}
