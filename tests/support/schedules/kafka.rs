//! Runs schedules (lists of JSON commands) on real Kafka classes in a JVM.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::thread;

use releases::Release;
use serde_json::Value;

use crate::repository;

/// The driver of real Kafka classes. One JVM runs many schedules (`oracle/step-by-step/many.py`). If a JVM exits in
/// the middle of a schedule, a new one is started.
#[derive(Debug)]
pub struct Kafka {
    version: String,
    jvm: Option<Jvm>,
}

/// The responses of real Kafka to a schedule, and how the run ended.
#[derive(Clone, Debug)]
pub struct ScheduleOutput {
    /// One response for each command that ran.
    pub responses: Vec<Value>,
    pub termination: Termination,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Termination {
    Completed,
    /// The last command never finished, because Kafka's own code loops forever.
    InfiniteLoop,
    /// The JVM exited before the last response.
    Died,
}

#[derive(Debug, thiserror::Error)]
pub enum KafkaError {
    #[error("the driver of Kafka's classes: {0}")]
    Io(#[from] std::io::Error),
    #[error("the driver of Kafka's classes answered {0}")]
    Json(String),
    /// The JVM exited without any response.
    #[error(
        "the driver of Kafka's classes ended before its first answer (KAFKA_ORACLE_LOG=FILE keeps its log)"
    )]
    JvmExited,
}

impl Kafka {
    pub fn start(release: Release) -> Result<Self, KafkaError> {
        Self::start_version(release.name())
    }

    /// Starts the JVM of any release that `oracle/` has downloaded, even if kraftsim does not model it.
    pub fn start_version(version: &str) -> Result<Self, KafkaError> {
        Ok(Kafka {
            version: version.to_owned(),
            jvm: Some(Jvm::start(version)?),
        })
    }

    pub fn run(&mut self, schedule: &[Value]) -> Result<ScheduleOutput, KafkaError> {
        let mut jvm = match self.jvm.take() {
            Some(jvm) => jvm,
            None => Jvm::start(&self.version)?,
        };
        let output = jvm.run(schedule)?;
        if output.termination == Termination::Completed && jvm.is_alive {
            self.jvm = Some(jvm);
        }
        if output.responses.is_empty() {
            return Err(KafkaError::JvmExited);
        }
        Ok(output)
    }
}

#[derive(Debug)]
struct Jvm {
    child: Child,
    stdout: BufReader<ChildStdout>,
    /// Whether the process waits for the next schedule.
    is_alive: bool,
}

impl Jvm {
    fn start(version: &str) -> Result<Self, KafkaError> {
        let root = repository::root();
        let mut child = Command::new("python3")
            .arg(root.join("oracle/step-by-step/many.py"))
            .arg(root.join("oracle"))
            .arg(version)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let stdout = child.stdout.take().ok_or(KafkaError::JvmExited)?;
        Ok(Jvm {
            child,
            stdout: BufReader::new(stdout),
            is_alive: true,
        })
    }

    fn run(&mut self, schedule: &[Value]) -> Result<ScheduleOutput, KafkaError> {
        let stdin = self.child.stdin.as_mut().ok_or(KafkaError::JvmExited)?;
        let (stdout, is_alive) = (&mut self.stdout, &mut self.is_alive);
        thread::scope(|scope| {
            // The responses are read while the schedule is written, because a pipe cannot hold a whole schedule.
            let writer = scope.spawn(move || write_schedule(stdin, schedule));
            let responses = read_responses(stdout, schedule.len(), is_alive);
            let write_result = writer.join().map_err(|_| KafkaError::JvmExited)?;
            let responses = responses?;
            let termination = match responses.last() {
                Some(last) if reports_infinite_loop(last) => Termination::InfiniteLoop,
                _ if responses.len() < schedule.len() => Termination::Died,
                _ => Termination::Completed,
            };
            if termination == Termination::Completed && *is_alive {
                write_result?;
            }
            Ok(ScheduleOutput {
                responses,
                termination,
            })
        })
    }
}

/// Whether a response reports that its command loops forever.
pub fn reports_infinite_loop(response: &Value) -> bool {
    response["error"]
        .as_str()
        .is_some_and(|error| error.starts_with("endless"))
}

fn write_schedule(stdin: &mut ChildStdin, schedule: &[Value]) -> Result<(), KafkaError> {
    for command in schedule {
        writeln!(stdin, "{command}")?;
    }
    writeln!(stdin, "---")?;
    Ok(stdin.flush()?)
}

/// Reads until the separator `---`, and keeps the first `count` responses. Clears `is_alive` if the output ends first.
fn read_responses(
    stdout: &mut BufReader<ChildStdout>,
    count: usize,
    is_alive: &mut bool,
) -> Result<Vec<Value>, KafkaError> {
    let mut parsed_responses = Vec::with_capacity(count);
    loop {
        let mut line = String::new();
        if stdout.read_line(&mut line)? == 0 {
            *is_alive = false;
            return Ok(parsed_responses);
        }
        if line.trim_end() == "---" {
            return Ok(parsed_responses);
        }
        let response = serde_json::from_str(&line).map_err(|_| KafkaError::Json(line.clone()))?;
        if parsed_responses.len() < count {
            parsed_responses.push(response);
        }
    }
}

impl Drop for Jvm {
    fn drop(&mut self) {
        drop(self.child.stdin.take());
        let _ = self.child.wait();
    }
}
