use invariants::{Invariants, Violation};
use releases::Rules;
use serde_json::{Value, json};

use super::limits::MAX_LINE_BYTES;
use super::lines::ScheduleLine;
use super::{commands, setup};
use crate::drive::exception::Exception;
use crate::drive::state_machine::Drive;
use crate::printing::{joined, without_empty};

/// Executes a schedule, a sequence of JSON commands, and returns a JSON response for each command.
#[derive(Clone, Debug)]
pub struct ScheduleSession {
    rules: Rules,
    drive: Option<Drive>,
    clock_before_init_ms: i64,
    bad_input: Option<String>,
}

impl ScheduleSession {
    /// Creates a session without nodes. The `init` command creates them.
    pub fn new(rules: Rules) -> Self {
        ScheduleSession {
            rules,
            drive: None,
            clock_before_init_ms: 0,
            bad_input: None,
        }
    }

    /// Every invariant violation so far.
    pub fn violations(&self) -> &[Violation] {
        self.invariants().map_or(&[], Invariants::violations)
    }

    /// The checks of the run; `None` before `init`.
    pub fn invariants(&self) -> Option<&Invariants> {
        Some(self.drive.as_ref()?.observer.invariants())
    }

    /// The error message if the last line was not a valid command. `None` for a valid command, even if a node refused it.
    pub fn bad_input(&self) -> Option<&str> {
        self.bad_input.as_deref()
    }

    /// Executes one line, and returns its response; `None` for an empty line or a comment.
    pub fn line(&mut self, line: &ScheduleLine) -> Option<Value> {
        self.bad_input = None;
        let ScheduleLine::Whole(line) = line else {
            let text = format!("a line of more than {MAX_LINE_BYTES} bytes");
            return Some(self.error_response(None, &Exception::malformed(text)));
        };
        let line = line.trim_start_matches(files::text_file::BYTE_ORDER_MARK);
        if line.trim().is_empty() || line.trim_start().starts_with('#') {
            return None;
        }
        Some(match serde_json::from_str(line) {
            Ok(command) => self.execute(&command),
            Err(error) => {
                let text = format!("invalid JSON in column {}", error.column());
                self.error_response(None, &Exception::malformed(text))
            }
        })
    }

    /// Executes one command.
    pub fn execute(&mut self, command: &Value) -> Value {
        let name = command["cmd"].as_str().unwrap_or_default();
        let (ok, result) = match self.dispatch(name, command) {
            Err(error) => return self.error_response(Some(name), &error),
            Ok(Ok(result)) => (true, result),
            Ok(Err(error)) if name == "state" => {
                (false, json!({ "nodes": [], "error": error.to_string() }))
            }
            Ok(Err(error)) => (false, json!({ "error": error.to_string() })),
        };
        let changes = match &mut self.drive {
            Some(drive) if name != "state" => drive.take_changes(),
            _ => Value::Null,
        };
        joined([
            json!({ "cmd": name, "ok": ok }),
            result,
            changes,
            self.take_sent(),
        ])
    }

    /// The outer error prevents the execution. The inner one is its result.
    fn dispatch(
        &mut self,
        name: &str,
        command: &Value,
    ) -> Result<Result<Value, Exception>, Exception> {
        match (&mut self.drive, name) {
            (None, "init") => {
                let setup = setup::parse(command, &self.rules).inspect_err(|error| {
                    self.bad_input.get_or_insert_with(|| error.to_string());
                })?;
                Ok(self.drive.insert(Drive::new(setup)).create_nodes())
            }
            (None, _) => self.execute_before_init(name, command).map(Ok),
            (Some(_), "init") => Err(Exception::UnexpectedCommand(
                "a cluster is set up already".to_owned(),
            )),
            (Some(drive), _) => {
                match commands::parse(command, &self.rules, &drive.setup.supported_features) {
                    Ok(action) => Ok(action(drive)),
                    Err(error) => {
                        self.bad_input = error.bad_input_message();
                        if !error.is_malformed()
                            && let Some(node) = commands::required_running_node(command)
                        {
                            drive.running_node(node)?;
                        }
                        Err(error)
                    }
                }
            }
        }
    }

    /// Handles a command that precedes `init`. No node exists yet, so only the clock can change.
    fn execute_before_init(&mut self, name: &str, command: &Value) -> Result<Value, Exception> {
        self.bad_input = Some("no valid `init` precedes this command".to_owned());
        let needs_node = commands::required_running_node(command).is_some();
        match (commands::parse(command, &self.rules, &[]), name) {
            (Ok(_), "advance" | "run") => {
                let ms = command["ms"].as_i64().unwrap_or(0);
                self.clock_before_init_ms = self.clock_before_init_ms.saturating_add(ms);
                Ok(Value::Null)
            }
            (Ok(_), "state") if command["node"].is_null() => {
                Ok(json!({ "nodes": [], "in_flight": [] }))
            }
            (Err(error), _) if error.is_malformed() || !needs_node => Err(error),
            _ => Err(Exception::illegal_argument("no such node")),
        }
    }

    /// The keys `now` and `sent` of a response: the simulated time in ms since 1970, and the messages since the last response.
    fn take_sent(&mut self) -> Value {
        let (now, sent) = match &mut self.drive {
            Some(drive) => (drive.now_ms, std::mem::take(&mut drive.new_messages)),
            None => (self.clock_before_init_ms, Vec::new()),
        };
        Value::from_iter([("now", Value::from(now)), ("sent", sent.into())])
    }

    /// The response to a command that was not executed. It still contains the pending messages and state changes. `name` is `None` if
    /// the line is unreadable.
    fn error_response(&mut self, name: Option<&str>, error: &Exception) -> Value {
        self.bad_input = error.bad_input_message().or(self.bad_input.take());
        joined([
            without_empty(json!({ "cmd": name, "ok": false }), &["cmd"]),
            self.drive.as_mut().map_or_default(Drive::take_changes),
            self.take_sent(),
            json!({ "error": error.to_string() }),
        ])
    }
}
