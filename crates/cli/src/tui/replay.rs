//! [`Replay`]: a scenario that was run, with everything that is needed to show it event by event.

use engine::describe::escape_unprintable;
use engine::judge::{Judgement, Status, Transcript};
use engine::observer::{EventData, Importance, JournalEntry, JournalEvent};
use engine::playback::{Options, ScenarioOutcome, Sim, Stop};
use engine::run::{Echo, IdPlaceholders, Run};
use files::json::Secrets;
use files::loader::Loader;
use records::NodeId;
use scenario::command::Command;
use scenario::document::Statement;
use scenario::{LineColumn, Problem, Scenario, parse, without_secrets};
use search::ScenarioInputs;
use world::TraceEvent;

use super::lanes::Lanes;

/// A finished run. A *stop* is a point in it at which the debugger can pause; methods take its index.
pub(super) struct Replay {
    /// The scenario text, without its expected output lines.
    pub(super) text: String,
    pub(super) scenario: Scenario,
    pub(super) sim: Sim,
    pub(super) outcome: ScenarioOutcome,
    pub(super) judgement: Judgement,
    pub(super) lanes: Lanes,
    pub(super) secrets: Secrets,
    id_placeholders: IdPlaceholders,
}

impl Replay {
    pub(super) fn new(text: &str, secrets: Secrets, loader: &mut Loader) -> Result<Self, Problem> {
        let scenario = parse(text)?;
        let no_output = vec![Vec::new(); scenario.statements().count()];
        let text = scenario.bless(text, &no_output); // Removes the expected output.
        let scenario = parse(&text)?;
        let echo = match secrets {
            Secrets::Shown => Echo::Verbatim,
            Secrets::Redacted => Echo::Masked,
        };
        let (sim, outcome) = Sim::rewindable(&scenario, echo, &mut |path| loader.load(path))?;
        let Some(last_stop) = sim.stops().len().checked_sub(1) else {
            let problem = Problem::new(0..0, "nothing happens in this scenario");
            return Err(problem.with_suggestion("add commands such as `format 1` and `start 1`"));
        };
        let mut judgement = outcome.judgement.clone();
        judgement.policy.transcript = Transcript::Ignored;
        judgement.add_line_numbers(&text);
        let options = Options::default();
        let inputs = ScenarioInputs::new(&scenario, &options, &loader.loaded);
        inputs.attribute(&mut judgement, outcome.events);
        let effects = inputs.effects_on(&judgement, Some(outcome.hash));
        judgement.unused_changes = search::unused_changes([&effects]);
        Ok(Replay {
            judgement,
            lanes: Lanes::of(sim.stops(), &outcome),
            id_placeholders: sim.state(last_stop).placeholders().clone(),
            text,
            scenario,
            sim,
            outcome,
            secrets,
        })
    }

    pub(super) fn redact(&self, text: &str) -> String {
        match self.secrets {
            Secrets::Shown => text.to_owned(),
            Secrets::Redacted => without_secrets(text),
        }
    }

    pub(super) fn stops(&self) -> &[Stop] {
        self.sim.stops()
    }

    /// The scenario statement that was executing at `stop`.
    pub(super) fn statement(&self, stop: usize) -> &Statement {
        let index = self.stops()[stop].statement;
        let statement = self.scenario.statements().nth(index);
        statement.expect("every stop belongs to a command")
    }

    /// The source text of the stop's command. Formatting the parsed command instead would replace some keywords by their legacy aliases.
    pub(super) fn command_text(&self, stop: usize) -> String {
        let line = self.text.lines().nth(self.line_index(stop));
        self.redact(line.unwrap_or_default().trim())
    }

    /// The zero-based line number of the command during which `stop` happened.
    pub(super) fn line_index(&self, stop: usize) -> usize {
        LineColumn::from_offset(&self.text, self.statement(stop).command.span.start).line - 1
    }

    pub(super) fn begins_command(&self, stop: usize) -> bool {
        let stops = self.stops();
        stop == 0 || stops[stop - 1].statement != stops[stop].statement
    }

    pub(super) fn ends_command(&self, stop: usize) -> bool {
        let next = self.stops().get(stop + 1);
        next.is_none_or(|next| next.statement != self.stops()[stop].statement)
    }

    pub(super) fn entries(&self, stop: usize) -> &[JournalEntry] {
        &self.outcome.journal[self.stops()[stop].entries.clone()]
    }

    /// Whether the stop is listed while network messages are hidden. Disk operations are hidden along with them.
    pub(super) fn is_shown_without_trace(&self, stop: usize) -> bool {
        let entries = self.entries(stop);
        entries.is_empty() || entries.iter().any(|entry| importance(entry) > 0)
    }

    pub(super) fn involves_node(&self, stop: usize, node: NodeId) -> bool {
        let mut entries = self.entries(stop).iter();
        entries.any(|entry| entry.node == Some(node))
    }

    pub(super) fn has_violation(&self, stop: usize) -> bool {
        let mut entries = self.entries(stop).iter();
        entries.any(|entry| match entry.data {
            // A process exit can fail the run without a violation in the journal.
            EventData::Exit(Some(_)) => {
                let accepted = self.judgement.with_status(Status::Accepted);
                let mut violations = accepted
                    .chain(self.judgement.failures())
                    .map(|entry| &entry.violation);
                violations.any(|violation| (violation.node, violation.at) == (entry.node, entry.at))
            }
            _ => matches!(entry.what, JournalEvent::Violation(_)),
        })
    }

    /// Returns the node of a stop's most important journal entry (if any), and a one-line summary of the stop.
    pub(super) fn headline(&self, stop: usize) -> (Option<NodeId>, String) {
        let entries = self.entries(stop);
        // Reverse, so that the first of several equally important entries wins: `max_by_key` returns the last.
        let top_entry = entries
            .iter()
            .rev()
            .max_by_key(|entry| (importance(entry), is_error(entry)));
        let command = &self.statement(stop).command.value;
        let mut text = match top_entry {
            Some(entry) if matches!(command, Command::Timing(_)) => {
                short_message(entry).unwrap_or_else(|| self.describe(entry))
            }
            _ => self.command_text(stop),
        };
        if entries.len() > 1 && matches!(command, Command::Timing(_)) {
            text = format!("{text} (+{})", entries.len() - 1);
        }
        (top_entry.and_then(|entry| entry.node), text)
    }

    pub(super) fn describe(&self, entry: &JournalEntry) -> String {
        let line = entry.description();
        self.id_placeholders.replace(&escape_unprintable(&line))
    }

    /// The simulation's state before a stop; `None` for the first stop.
    pub(super) fn state_before(&self, stop: usize) -> Option<Run> {
        stop.checked_sub(1).map(|index| self.sim.state(index))
    }
}

/// A message without its node, which the lanes mark, so that its content fits beside them.
fn short_message(entry: &JournalEntry) -> Option<String> {
    let detail = entry.detail_text()?;
    match entry.what.as_trace()? {
        TraceEvent::Sent { to, kind, .. } => Some(format!("{kind} to {to}: {detail}")),
        TraceEvent::Arrived { from, kind } => Some(format!("{kind} from {from}: {detail}")),
        TraceEvent::Lost { .. } | TraceEvent::Disconnected { .. } | TraceEvent::Disk { .. } => None,
    }
}

fn is_error(entry: &JournalEntry) -> bool {
    entry
        .message_summary()
        .is_some_and(|summary| summary.error().is_some())
}

fn importance(entry: &JournalEntry) -> u8 {
    match (&entry.what, entry.what.importance()) {
        (JournalEvent::Violation(_), _) => 3,
        (_, Importance::Headline) => 2,
        _ if entry.is_restart_or_fencing() => 2,
        (event, _) if event.as_trace().is_some() => 0,
        (_, Importance::Detail) => 1,
    }
}
