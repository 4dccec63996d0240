//! Runs a simulated process, which is a Kafka node or one invocation of the storage tool, inside a shared JVM.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::RefUnwindSafe;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread::ThreadId;

use disk::{Disk, DiskError};
use node::external::{DriverError, Fault, Handle, Output, Severity, Step};

use crate::command::{self, Target};
use crate::jvm::Pipe;
use crate::reply::{Item, Reader};
use crate::{logs, mirror};

pub(crate) type StartJvm =
    dyn Fn() -> Result<Box<dyn Pipe>, DriverError> + Send + Sync + RefUnwindSafe;

/// The state that all processes of one Kafka build share.
pub(crate) struct SharedState {
    pub(crate) start_jvm: Box<StartJvm>,
    /// The first error of any process. Once it is set, every command fails.
    pub(crate) failure: OnceLock<DriverError>,
    pub(crate) notes: Mutex<BTreeSet<String>>,
}

impl SharedState {
    pub(crate) fn check(&self) -> Result<(), DriverError> {
        self.failure.get().cloned().map_or(Ok(()), Err)
    }

    fn add_note(&self, note: String) {
        lock(&self.notes).insert(note);
    }
}

/// Holds one JVM, which is replaced if Kafka's code hangs. All processes of a run use the same slot, to share JIT-compiled code.
#[derive(Default)]
pub(crate) struct Slot {
    pub(crate) owner: Option<ThreadId>,
    pub(crate) pipe: Option<Box<dyn Pipe>>,
    /// The number of JVMs that were started in this slot.
    pub(crate) generation: u32,
    pub(crate) last_process_id: u32,
}

pub(crate) fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(crate) struct Process {
    shared: &'static SharedState,
    slot: Arc<Mutex<Slot>>,
    id: u32,
    /// The slot's generation when this process last ran; `None` before its first command, and after it has hung.
    generation: Option<u32>,
    /// All frames sent to the process. Replaying them rebuilds its state in another JVM.
    history: Vec<Vec<u8>>,
    /// The node id, if the log messages of the process are being recorded.
    logged_node: Option<i32>,
    pub(crate) is_tool: bool,
}

impl Process {
    /// If this thread records log messages, those of the process are labelled with the `node.id` in `properties`.
    pub(crate) fn new(
        shared: &'static SharedState,
        slot: Arc<Mutex<Slot>>,
        properties: &BTreeMap<String, String>,
    ) -> Self {
        let node_id = || properties.get("node.id")?.trim().parse().ok();
        let id = {
            let mut slot = lock(&slot);
            slot.last_process_id += 1;
            slot.last_process_id
        };
        Process {
            shared,
            slot,
            id,
            generation: None,
            history: Vec::new(),
            logged_node: logs::is_recording().then(|| node_id().unwrap_or(-1)),
            is_tool: false,
        }
    }

    pub(crate) fn target(&self, disk: &dyn Disk) -> Target {
        Target {
            id: self.id,
            awaits_disk: disk.writes_may_fail(),
        }
    }

    /// Sends a command, applies the resulting file operations to the simulated disk, and returns the outputs of the process.
    pub(crate) fn execute(
        &mut self,
        mut frame: Vec<u8>,
        disk: &mut dyn Disk,
    ) -> Result<Vec<Output>, DriverError> {
        let (slot, awaits_disk) = (self.slot.clone(), disk.writes_may_fail());
        let mut slot = lock(&slot);
        self.ensure_running(&mut slot)?;
        let (mut outputs, mut disk_result) = (Vec::new(), Ok(()));
        let mut asks_for_logs = self.logged_node.is_some();
        loop {
            let pipe = slot.pipe.as_mut().expect("`ensure_running` started a JVM");
            let mut reply = Reader(if std::mem::take(&mut asks_for_logs) {
                pipe.exchange(&command::with_logging(&frame))?
            } else {
                pipe.exchange(&frame)?
            });
            self.history.push(frame);
            frame = loop {
                let malformed = || {
                    DriverError("the node reports a state that kraftsim does not know".to_owned())
                };
                match reply.item().ok_or_else(malformed)? {
                    Item::End => return Ok(outputs),
                    Item::AwaitDiskResult => break command::encode_disk_result(&disk_result),
                    Item::Log(mut entry) => {
                        entry.is_of_tool = self.is_tool;
                        logs::add(self.logged_node, entry);
                    }
                    Item::Failure(message) => return Err(DriverError(message)),
                    Item::Hang(stack) => {
                        (slot.pipe, self.generation) = (None, None);
                        self.history.clear();
                        self.shared
                            .add_note(format!("a step did not end, at {stack}"));
                        return Ok(vec![endless_loop_fault()]);
                    }
                    Item::Disk(operation) => {
                        disk_result = operation.apply(disk);
                        match &disk_result {
                            Err(error) if !awaits_disk => return Err(disk_error(error)),
                            Err(DiskError::Crash) => outputs.push(Output::Crashed),
                            _ => {}
                        }
                    }
                    Item::Listing(files) => files
                        .iter()
                        .try_for_each(|(path, size)| mirror::check_size(disk, path, *size))?,
                    Item::Note(note) => self.shared.add_note(note),
                    Item::Output(output) => outputs.push(output),
                }
            };
        }
    }

    /// Starts a JVM if the slot has none, and replays the history of this process if it has not run in that JVM.
    fn ensure_running(&mut self, slot: &mut Slot) -> Result<(), DriverError> {
        self.shared.check()?;
        let pipe = if let Some(pipe) = &mut slot.pipe {
            pipe
        } else {
            slot.generation += 1;
            slot.pipe.insert((self.shared.start_jvm)()?)
        };
        if self.generation.replace(slot.generation) != Some(slot.generation) {
            for frame in &self.history {
                pipe.exchange(frame)?;
            }
        }
        Ok(())
    }
}

fn disk_error(error: &DiskError) -> DriverError {
    DriverError(format!("the simulated disk refuses an operation: {error}"))
}

/// The fault for a step that hangs. It omits the stack trace, whose sampling time is not deterministic.
fn endless_loop_fault() -> Output {
    Output::Fault(Fault {
        severity: Severity::Endless,
        exception: None,
        method: "",
        message: "Kafka's code does not return".to_owned(),
        stack_trace: String::new(),
    })
}

impl Handle for Process {
    fn step(&mut self, step: &Step, disk: &mut dyn Disk) -> Result<Vec<Output>, DriverError> {
        self.execute(command::encode_step(self.target(disk), step), disk)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let mut slot = lock(&self.slot);
        if self.generation == Some(slot.generation)
            && let Some(pipe) = &mut slot.pipe
            && pipe.exchange(&command::encode_drop(self.id)).is_err()
        {
            slot.pipe = None;
        }
    }
}
