use invariants::Violation;
use records::feature::UnstableFeatureVersions;
use releases::Rules;
use serde_json::{Map, Value, json};

use super::context::ScheduleContext;
use super::exceptions::Exception;
use super::limits::MAX_LINE_BYTES;
use super::lines::ScheduleLine;
use super::{commands, responses, setup};
use crate::{Drive, DriveCommand, RunPlan};

/// Executes a schedule, a sequence of JSON commands, and returns a JSON response for each command.
#[derive(Clone, Debug)]
pub struct ScheduleSession {
    context: ScheduleContext,
    drive: Option<Drive>,
    /// The time in ms until the `init` command creates the cluster.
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

    /// The invariant violations so far, oldest first.
    pub fn violations(&self) -> &[Violation] {
        let observer = self.drive.as_ref().map(Drive::observer);
        observer.map_or(&[], |observer| observer.invariants().violations())
    }

    /// The error message if the last line was not a valid command. `None` for a valid command, even if a node refused it.
    pub fn bad_input(&self) -> Option<&str> {
        self.bad_input.as_deref()
    }

    /// Executes one line. Empty lines and comments get no response.
    pub fn line(&mut self, line: &ScheduleLine) -> Option<Value> {
        self.bad_input = None;
        let ScheduleLine::Whole(line) = line else {
            let max_bytes = MAX_LINE_BYTES;
            let text = format!("a line of more than {max_bytes} bytes");
            return Some(self.error_response(&Exception::malformed(text)));
        };
        let line = line.trim_start_matches(files::text_file::BYTE_ORDER_MARK);
        if line.trim().is_empty() || line.trim_start().starts_with('#') {
            return None;
        }
        Some(match serde_json::from_str(line) {
            Ok(command) => self.execute(&command),
            Err(error) => {
                let text = format!("invalid JSON in column {}", error.column());
                self.error_response(&Exception::malformed(text))
            }
        })
    }

    fn error_response(&mut self, error: &Exception) -> Value {
        let mut response = Map::from_iter([("ok".to_owned(), Value::Bool(true))]);
        self.add_error(&mut response, error);
        Value::Object(response)
    }

    /// Executes one command.
    pub fn execute(&mut self, command: &Value) -> Value {
        let mut response = Map::new();
        let name = command["cmd"].as_str().unwrap_or_default();
        response.insert("cmd".into(), name.into());
        response.insert("ok".into(), true.into());
        match (&mut self.drive, name) {
            (None, "init") => self.init(command, &mut response),
            (None, _) => self.execute_before_init(command, &mut response),
            (Some(_), "init") => {
                let error = Exception::UnexpectedCommand("a cluster is set up already".to_owned());
                self.add_error(&mut response, &error);
            }
            (Some(drive), _) => match commands::parse(command, &self.context) {
                Ok(command) => {
                    let result = drive.execute(command);
                    responses::fill(&mut response, &result, &self.context);
                }
                Err(error) => {
                    self.bad_input = error.bad_input();
                    let node =
                        commands::required_running_node(command).filter(|_| !error.is_malformed());
                    let node_refusal = node.and_then(|node| drive.refusal_of(node));
                    let error =
                        node_refusal.map_or(error, |refusal| Exception::from_refusal(&refusal));
                    self.add_error(&mut response, &error);
                }
            },
        }
        Value::Object(response)
    }

    fn init(&mut self, command: &Value, response: &mut Map<String, Value>) {
        match setup::parse(command, &self.context.rules) {
            Ok(setup) => {
                if command["unstable"] == true {
                    self.context.unstable = UnstableFeatureVersions::Enabled;
                }
                let (drive, result) = Drive::new(setup);
                self.drive = Some(drive);
                responses::fill(response, &result, &self.context);
            }
            Err(error) => {
                self.add_error(response, &error);
                self.bad_input.get_or_insert_with(|| error.to_string());
            }
        }
    }

    /// Handles a command that precedes `init`. No node exists yet, so only the clock can change.
    fn execute_before_init(&mut self, command: &Value, response: &mut Map<String, Value>) {
        let error = match commands::parse(command, &self.context) {
            Ok(DriveCommand::Advance { ms } | DriveCommand::Run(RunPlan { ms, .. })) => {
                self.clock_before_init_ms = self.clock_before_init_ms.saturating_add(ms);
                None
            }
            Ok(DriveCommand::State(None)) => {
                response.insert("nodes".into(), json!([]));
                response.insert("in_flight".into(), json!([]));
                None
            }
            Err(error)
                if error.is_malformed() || commands::required_running_node(command).is_none() =>
            {
                Some(error)
            }
            _ => Some(Exception::illegal_argument("no such node")),
        };
        self.bad_input = Some("no valid `init` precedes this command".to_owned());
        if let Some(error) = error {
            return self.add_error(response, &error);
        }
        response.insert("now".into(), self.clock_before_init_ms.into());
        response.insert("sent".into(), json!([]));
    }

    /// Adds an error to the response, which still contains the pending messages and state changes.
    fn add_error(&mut self, response: &mut Map<String, Value>, error: &Exception) {
        self.bad_input = error.bad_input().or(self.bad_input.take());
        if let Some(drive) = &mut self.drive {
            responses::fill(response, &drive.take_pending(), &self.context);
        } else {
            response.insert("now".into(), self.clock_before_init_ms.into());
            response.insert("sent".into(), json!([]));
        }
        response.insert("ok".into(), false.into());
        response.insert("error".into(), error.to_string().into());
    }
}
