//! Collects the messages that real Kafka nodes log during a run.

use std::cell::RefCell;

use determinism::Time;

/// The maximum total size of the messages. When it is exceeded, the older half of the entries is dropped.
const MAX_BYTES: usize = 64 << 20;

/// One log message.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogEntry {
    /// The simulated time.
    pub at: Time,
    /// Whether the message reports a fault, an uncaught exception or an endless loop.
    pub is_fault: bool,
    /// Whether it comes from the storage tool, which refuses by throwing an exception.
    pub is_of_tool: bool,
    /// The log level, the message and the logger's name. A stack trace follows on further lines.
    pub text: String,
}

/// The log messages of a run, from the nodes and storage tools that run real Kafka classes.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Logs {
    /// The node id and the message, in chronological order.
    pub entries: Vec<(i32, LogEntry)>,
    /// The number of early entries that were dropped to limit the size.
    pub dropped: usize,
    bytes: usize,
}

thread_local! {
    static RECORDING: RefCell<Option<Logs>> = const { RefCell::new(None) };
}

impl Logs {
    /// Calls `run`, with logging turned on in the real nodes that it starts on this thread. Returns its result and the logs.
    pub fn record<T>(run: impl FnOnce() -> T) -> (T, Logs) {
        let outer = RECORDING.replace(Some(Logs::default()));
        let result = run();
        (result, RECORDING.replace(outer).unwrap_or_default())
    }

    fn push(&mut self, node: i32, entry: LogEntry) {
        self.bytes += entry.text.len();
        self.entries.push((node, entry));
        if self.bytes > MAX_BYTES {
            for (_, old) in self.entries.drain(..self.entries.len() / 2) {
                self.bytes -= old.text.len();
                self.dropped += 1;
            }
        }
    }
}

pub(crate) fn is_recording() -> bool {
    RECORDING.with_borrow(Option::is_some)
}

pub(crate) fn add(node: Option<i32>, entry: LogEntry) {
    RECORDING.with_borrow_mut(|logs| {
        if let (Some(logs), Some(node)) = (logs, node) {
            logs.push(node, entry);
        }
    });
}
