//! [`Stepper`]: the state and the commands of the debugger, independent of the terminal.

use std::path::{Path, PathBuf};

use engine::judge::RunResult;
use engine::playback::inspect;
use files::json::Secrets;
use files::loader::Loader;
use files::scenarios::{ScenarioText, rebase_paths, write_new};
use records::NodeId;
use scenario::command::Command;
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{LineColumn, Problem, check, parse, parse_command_with_any_names};
use tui_input::Input;

use super::replay::Replay;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Prompt {
    /// A scenario command to execute at the current event.
    Command,
    /// The replacement text for the scenario line with this zero-based index.
    Line(usize),
    /// A condition. The cursor moves to the next event at which it becomes true.
    Condition,
    /// The name of the new file in which to save the scenario.
    File,
}

pub(super) enum Mode {
    /// The main view, with the event list, the logs and the details of the current event.
    Main,
    /// Scrollable text, such as the help or the output of a query.
    Pager {
        title: String,
        lines: Vec<String>,
        scroll: usize,
    },
    /// The source text of the scenario, with the zero-based index of the selected line.
    Source {
        line: usize,
    },
    Prompt(Prompt, Input),
}

pub(super) struct Stepper {
    path: PathBuf,
    pub(super) name: String,
    pub(super) replay: Replay,
    /// The index of the current stop, a point at which the debugger can pause.
    pub(super) cursor: usize,
    /// The position of the selected node in the node list.
    pub(super) node_index: usize,
    pub(super) shows_network_messages: bool,
    pub(super) mode: Mode,
    pub(super) message: String,
    /// The number typed so far, which repeats the next key; 0 if there is none.
    pub(super) repeat_count: usize,
    loader: Loader,
    /// Earlier scenario texts, each with its cursor.
    undo_stack: Vec<(String, usize)>,
    saved_text: String,
    /// Whether the last key tried to quit with unsaved changes.
    pub(super) quit_pending: bool,
}

impl Stepper {
    pub(super) fn new(source: &ScenarioText, secrets: Secrets) -> Result<Self, Problem> {
        let mut loader = Loader::for_scenario(&source.path);
        let replay = Replay::new(&source.text, secrets, &mut loader)?;
        let message = match replay.judgement.result() {
            RunResult::Passed | RunResult::AsExpected => "",
            RunResult::KnownBug => "this run hits a known bug; its last event says which",
            RunResult::NoVerdict => "this run has no verdict; its last event says why",
            _ => "this run fails; its last event says why",
        };
        let file_name = source.path.file_name().unwrap_or_default();
        Ok(Stepper {
            saved_text: replay.text.clone(),
            quit_pending: false,
            path: source.path.clone(),
            name: file_name.display().to_string(),
            replay,
            cursor: 0,
            node_index: 0,
            shows_network_messages: false,
            mode: Mode::Main,
            message: message.to_owned(),
            repeat_count: 0,
            loader,
            undo_stack: Vec::new(),
        })
    }

    pub(super) fn is_visible(&self, stop: usize) -> bool {
        self.shows_network_messages || self.replay.is_shown_without_trace(stop)
    }

    pub(super) fn later_stops(&self) -> impl Iterator<Item = usize> {
        (self.cursor + 1..self.replay.stops().len()).filter(move |stop| self.is_visible(*stop))
    }

    /// The visible stops before the current one, the nearest first.
    pub(super) fn earlier_stops(&self) -> impl Iterator<Item = usize> {
        (0..self.cursor)
            .rev()
            .filter(move |stop| self.is_visible(*stop))
    }

    pub(super) fn forward(&mut self, times: usize) {
        match self.later_stops().take(times).last() {
            Some(stop) => self.cursor = stop,
            None => "this is the last event".clone_into(&mut self.message),
        }
    }

    pub(super) fn back(&mut self, times: usize) {
        match self.earlier_stops().take(times).last() {
            Some(stop) => self.cursor = stop,
            None => "this is the first event".clone_into(&mut self.message),
        }
    }

    pub(super) fn go_to_end(&mut self) {
        self.cursor = self.replay.stops().len() - 1;
    }

    pub(super) fn selected_node(&self) -> NodeId {
        let mut nodes = self.replay.lanes.nodes();
        nodes.nth(self.node_index).expect("a scenario has nodes")
    }

    fn replace_replay(&mut self, replay: Replay) -> Replay {
        let last_index = replay.lanes.nodes().count().saturating_sub(1);
        self.node_index = self.node_index.min(last_index);
        std::mem::replace(&mut self.replay, replay)
    }

    pub(super) fn go_to_next_node_event(&mut self) {
        let node = self.selected_node();
        let description = format!("event of node {node}");
        self.go_to_next(&description, |replay, stop| {
            replay.involves_node(stop, node)
        });
    }

    pub(super) fn go_to_previous_node_event(&mut self) {
        let node = self.selected_node();
        let target = self
            .earlier_stops()
            .find(|stop| self.replay.involves_node(*stop, node));
        self.jump_to(target, &format!("earlier event of node {node}"));
    }

    pub(super) fn go_to_next(&mut self, description: &str, is_it: impl Fn(&Replay, usize) -> bool) {
        let target = self.later_stops().find(|stop| is_it(&self.replay, *stop));
        self.jump_to(target, &format!("later {description}"));
    }

    fn jump_to(&mut self, target: Option<usize>, description: &str) {
        match target {
            Some(stop) => self.cursor = stop,
            None => self.message = format!("there is no {description}"),
        }
    }

    pub(super) fn open_prompt(&mut self, prompt: Prompt) {
        let text = match prompt {
            Prompt::Line(line) => self.replay.text.lines().nth(line).unwrap_or_default(),
            _ => "",
        };
        // Editing the masked line would replace the password by its mask.
        if let Prompt::Line(line) = prompt
            && let Some(masked) = self.replay.redact(&self.replay.text).lines().nth(line)
            && masked != text
        {
            "this line may contain a password; --show-secrets lets you edit it"
                .clone_into(&mut self.message);
            return;
        }
        self.mode = Mode::Prompt(prompt, Input::new(text.to_owned()));
    }

    /// Executes the input of a prompt. After an error, the prompt stays open.
    pub(super) fn submit(&mut self, prompt: Prompt, text: &str) {
        let result = match prompt {
            Prompt::Command => self.execute_command(text),
            Prompt::Line(line) => self.replace_line(line, text),
            Prompt::Condition => self.go_to_condition(text),
            Prompt::File => self.save_as(text),
        };
        match result {
            Ok(mode) => self.mode = mode,
            Err(message) => self.message = message,
        }
    }

    /// Runs a query such as `log 1`, or inserts a command into the scenario. If the cursor is in the middle of a command,
    /// the new command is scheduled with an `after step N` prefix. Returns the view to show next, or an error message.
    fn execute_command(&mut self, text: &str) -> Result<Mode, String> {
        let command = parse_command_with_any_names(text).map_err(|problem| summarize(&problem))?;
        let stop = self.replay.stops()[self.cursor].clone();
        let statement = self.replay.statement(self.cursor);
        // Time can pass after the last event of a `run` command, so an action on the next line would run too late.
        let interrupts_run = matches!(
            (&statement.command.value, &command),
            (Command::Timing(Timing::RunFor(_)), Command::Action(_))
        );
        let inserts_after = self.replay.ends_command(self.cursor) && !interrupts_run;
        let (position, line) = if inserts_after {
            (statement.expected.span.end, text.trim().to_owned())
        } else {
            let start = statement.command.span.start;
            let line_start = self.replay.text[..start]
                .rfind('\n')
                .map_or(0, |index| index + 1);
            let line = format!("after step {} {}", stop.step, text.trim());
            (line_start, line)
        };
        let (before, after) = self.replay.text.split_at(position);
        let newline = if before.is_empty() || before.ends_with('\n') {
            ""
        } else {
            "\n"
        };
        let new_text = format!("{before}{newline}{line}\n{after}");
        if let Some(query) = command.as_inspection() {
            // A query is validated as part of the scenario, but not inserted.
            let new_text = if inserts_after {
                new_text
            } else {
                format!("{}\n{}\n", self.replay.text, text)
            };
            validate_scenario(&new_text)?;
            let run = self.replay.sim.state_with_journal(self.cursor);
            return Ok(Mode::Pager {
                title: text.trim().to_owned(),
                lines: inspect(&run, query),
                scroll: 0,
            });
        }
        self.apply_edit(&new_text)?;
        let stops = self.replay.stops();
        self.cursor = if inserts_after {
            let new_command_stop = stops
                .iter()
                .position(|later| later.statement > stop.statement);
            new_command_stop.unwrap_or(stops.len() - 1)
        } else {
            // The new command runs within the current stop, so the cursor stays.
            self.cursor.min(stops.len() - 1)
        };
        let line_number = LineColumn::from_offset(&self.replay.text, position + newline.len()).line;
        self.message = format!("line {line_number} is new: {}", self.replay.redact(&line));
        Ok(Mode::Main)
    }

    /// Replaces the scenario line with the zero-based index `line`. A blank `text` removes it.
    fn replace_line(&mut self, line: usize, text: &str) -> Result<Mode, String> {
        let mut lines: Vec<&str> = self.replay.text.lines().collect();
        if text.trim().is_empty() {
            lines.remove(line);
        } else {
            lines[line] = text;
        }
        let new_text = lines.join("\n") + "\n";
        self.apply_edit(&new_text)?;
        self.go_to_line(line);
        self.message = format!("line {} is changed", line + 1);
        Ok(Mode::Main)
    }

    /// Replaces the scenario with `text` and reruns it. On an error, the previous scenario is kept.
    fn apply_edit(&mut self, text: &str) -> Result<(), String> {
        let replay = Replay::new(text, self.replay.secrets, &mut self.loader);
        let replay = replay.map_err(|problem| {
            let line = LineColumn::from_offset(text, problem.span.start).line;
            format!("line {line}: {}", summarize(&problem.without_secrets(text)))
        })?;
        let previous = self.replace_replay(replay);
        self.undo_stack.push((previous.text, self.cursor));
        Ok(())
    }

    pub(super) fn undo(&mut self) {
        let Some((text, cursor)) = self.undo_stack.pop() else {
            "nothing was changed".clone_into(&mut self.message);
            return;
        };
        match Replay::new(&text, self.replay.secrets, &mut self.loader) {
            Ok(replay) => {
                self.replace_replay(replay);
                self.cursor = cursor;
            }
            Err(problem) => self.message = summarize(&problem),
        }
    }

    /// Goes to the first event of the command on this line, or of the next command.
    pub(super) fn go_to_line(&mut self, line: usize) {
        let stops = 0..self.replay.stops().len();
        let mut first_stops = stops.filter(|stop| self.replay.begins_command(*stop));
        let target = first_stops.find(|stop| self.replay.line_index(*stop) >= line);
        self.cursor = target.unwrap_or(self.replay.stops().len() - 1);
    }

    fn go_to_condition(&mut self, text: &str) -> Result<Mode, String> {
        let line = format!("expect {text}");
        let command = parse_command_with_any_names(&line).map_err(|problem| summarize(&problem))?;
        let Some(Assertion::Expect(condition, _)) = command.as_assertion() else {
            return Err(format!("`{text}` is not a condition"));
        };
        validate_scenario(&format!("{}\n{line}\n", self.replay.text))?;
        match self.replay.sim.next_where(condition, self.cursor) {
            Some(stop) => {
                self.cursor = stop;
                self.message = format!("`{condition}` holds now");
            }
            None => self.message = format!("`{condition}` does not begin to hold later"),
        }
        Ok(Mode::Main)
    }

    pub(super) fn has_unsaved_changes(&self) -> bool {
        self.replay.text != self.saved_text
    }

    /// Writes the scenario to a new file, with its actual output as the expected output.
    fn save_as(&mut self, name: &str) -> Result<Mode, String> {
        if name.trim().is_empty() {
            return Err("type a file name, or press Esc to cancel".to_owned());
        }
        let printed = &self.replay.outcome.printed;
        let text = self.replay.scenario.bless(&self.replay.text, printed);
        let path = Path::new(name.trim());
        let new_text = rebase_paths(&text, &self.path, path);
        let result = new_text.and_then(|text| write_new(path, &text, "this key"));
        result.map_err(|error| {
            let lines = error.to_string();
            lines.lines().map(str::trim).collect::<Vec<_>>().join("; ")
        })?;
        self.saved_text.clone_from(&self.replay.text);
        self.message = format!("the scenario is in {}", path.display());
        Ok(Mode::Main)
    }
}

fn validate_scenario(text: &str) -> Result<(), String> {
    let scenario = parse(text).and_then(|scenario| check(&scenario));
    scenario.map_err(|problem| summarize(&problem))
}

fn summarize(problem: &Problem) -> String {
    let hint = problem.suggestion.as_ref().map(|hint| format!(" ({hint})"));
    problem.message.clone() + &hint.unwrap_or_default()
}
