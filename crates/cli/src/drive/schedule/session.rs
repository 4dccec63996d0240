use invariants::{Invariants, Violation};
use records::feature::UnstableFeatureVersions;
use releases::Rules;
use serde_json::Value;

use super::context::ScheduleContext;
use super::exceptions::Exception;
use super::limits::MAX_LINE_BYTES;
use super::lines::ScheduleLine;
use super::{commands, responses, setup};
use crate::drive::{CommandResponse, CommandResult, Drive, DriveCommand, RunPlan};

/// Executes a schedule, a sequence of JSON commands, and returns a JSON response for each command.
#[derive(Clone, Debug)]
pub struct ScheduleSession {
    context: ScheduleContext,
    drive: Option<Drive>,
    clock_before_init_ms: i64,
    bad_input: Option<String>,
}

impl ScheduleSession {
    /// Creates a session without nodes. The `init` command creates them.
    pub fn new(rules: Rules) -> Self {
        ScheduleSession {
            context: ScheduleContext {
                rules,
                unstable: UnstableFeatureVersions::Disabled,
            },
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
        Some(self.drive.as_ref()?.observer().invariants())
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
        match self.dispatch(name, command) {
            Ok(response) => responses::to_json(Some(name), &response, None, &self.context),
            Err(error) => self.error_response(Some(name), &error),
        }
    }

    fn dispatch(&mut self, name: &str, command: &Value) -> Result<CommandResponse, Exception> {
        match (&mut self.drive, name) {
            (None, "init") => self.init(command),
            (None, _) => self.execute_before_init(command),
            (Some(_), "init") => Err(Exception::UnexpectedCommand(
                "a cluster is set up already".to_owned(),
            )),
            (Some(drive), _) => match commands::parse(command, &self.context) {
                Ok(command) => Ok(drive.execute(command)),
                Err(error) => {
                    self.bad_input = error.bad_input_message();
                    let node =
                        commands::required_running_node(command).filter(|_| !error.is_malformed());
                    let node_refusal = node.and_then(|node| drive.refusal_of(node));
                    Err(node_refusal.map_or(error, |refusal| Exception::from_refusal(&refusal)))
                }
            },
        }
    }

    fn init(&mut self, command: &Value) -> Result<CommandResponse, Exception> {
        let setup = setup::parse(command, &self.context.rules).inspect_err(|error| {
            self.bad_input.get_or_insert_with(|| error.to_string());
        })?;
        if command["unstable"] == true {
            self.context.unstable = UnstableFeatureVersions::Enabled;
        }
        let (drive, response) = Drive::new(setup);
        self.drive = Some(drive);
        Ok(response)
    }

    /// Handles a command that precedes `init`. No node exists yet, so only the clock can change.
    fn execute_before_init(&mut self, command: &Value) -> Result<CommandResponse, Exception> {
        self.bad_input = Some("no valid `init` precedes this command".to_owned());
        let needs_node = commands::required_running_node(command).is_some();
        let result = match commands::parse(command, &self.context) {
            Ok(DriveCommand::Advance { ms } | DriveCommand::Run(RunPlan { ms, .. })) => {
                self.clock_before_init_ms = self.clock_before_init_ms.saturating_add(ms);
                CommandResult::Done
            }
            Ok(DriveCommand::State(None)) => CommandResult::State {
                nodes: Vec::new(),
                in_flight: Vec::new(),
            },
            Err(error) if error.is_malformed() || !needs_node => return Err(error),
            _ => return Err(Exception::illegal_argument("no such node")),
        };
        Ok(self.response_before_init(result))
    }

    fn response_before_init(&self, result: CommandResult) -> CommandResponse {
        CommandResponse {
            outcome: Ok(result),
            changed: None,
            now_ms: self.clock_before_init_ms,
            sent: Vec::new(),
        }
    }

    /// Builds the response to a failed command. The response still contains the pending messages and state changes.
    fn error_response(&mut self, name: Option<&str>, error: &Exception) -> Value {
        self.bad_input = error.bad_input_message().or(self.bad_input.take());
        let pending = self.drive.as_mut().map(Drive::take_pending);
        let pending = pending.unwrap_or_else(|| self.response_before_init(CommandResult::Done));
        responses::to_json(name, &pending, Some(error), &self.context)
    }
}
