//! Encodes the commands that are sent to the JVM. `Bridge.java` and `Server.java` decode them.

use std::collections::BTreeMap;

use bytes::BufMut as _;
use node::external::{CommandContext, FormatCommand, Input, StartCommand, Step};

use crate::mirror::Tree;

const FORMAT: u8 = 0;
const START: u8 = 1;
const STEP: u8 = 2;
const DROP: u8 = 3; // discards a process
const LOGGING_FLAG: u8 = 0x80;

/// The simulated process that receives a command. With `awaits_disk`, it waits for the simulated result of each disk operation.
#[derive(Clone, Copy)]
pub(crate) struct Target {
    pub(crate) id: u32,
    pub(crate) awaits_disk: bool,
}

struct Frame(Vec<u8>);

impl Frame {
    fn new(command: u8, target: Target, context: CommandContext) -> Self {
        let mut out = Vec::with_capacity(256);
        out.put_u8(command);
        out.put_u32(target.id);
        out.put_u64(context.now.as_micros());
        out.put_i64(context.wall_ms);
        out.put_u64(context.seed);
        out.put_u8(target.awaits_disk.into());
        Frame(out)
    }

    fn bytes(&mut self, bytes: impl AsRef<[u8]>) {
        self.0.put_u32(bytes.as_ref().len() as u32);
        self.0.put_slice(bytes.as_ref());
    }

    fn list<T>(
        &mut self,
        items: impl ExactSizeIterator<Item = T>,
        mut write: impl FnMut(&mut Self, T),
    ) {
        self.0.put_u32(items.len() as u32);
        for item in items {
            write(self, item);
        }
    }

    fn files_and_properties(&mut self, tree: &Tree, properties: &BTreeMap<String, String>) {
        self.list(tree.directories.iter(), Self::bytes);
        self.list(tree.files.iter(), |out, (path, content)| {
            out.bytes(path);
            out.bytes(content);
        });
        self.list(properties.iter(), |out, (key, value)| {
            out.bytes(key);
            out.bytes(value);
        });
    }
}

pub(crate) fn encode_format(target: Target, format: &FormatCommand<'_>, tree: &Tree) -> Vec<u8> {
    let mut out = Frame::new(FORMAT, target, format.context);
    out.files_and_properties(tree, format.properties);
    out.list(format.arguments.iter(), Frame::bytes);
    out.bytes(format.first_directory.as_bytes()); // the first directory id to generate
    out.0
}

pub(crate) fn encode_start(target: Target, start: &StartCommand<'_>, tree: &Tree) -> Vec<u8> {
    let mut out = Frame::new(START, target, start.context);
    out.files_and_properties(tree, start.properties);
    for word in start.raft_rng {
        out.0.put_u64(word);
    }
    out.0.put_u64(!start.context.seed); // a separate seed for replica placement
    out.list(start.versions.iter(), |out, (api, version)| {
        out.0.put_i16(*api);
        out.0.put_i16(*version);
    });
    out.list(start.endpoints.iter(), |out, endpoint| {
        out.bytes(&endpoint.name);
        out.bytes(&endpoint.host);
        out.0.put_u32(endpoint.port.into());
    });
    out.0
}

pub(crate) fn encode_step(target: Target, step: &Step) -> Vec<u8> {
    let mut out = Frame::new(STEP, target, step.context);
    out.0.put_u8(step.thread as u8);
    match &step.input {
        None => {}
        Some(Input::Request { token, frame }) => {
            out.0.put_u8(0);
            out.0.put_u64(*token);
            out.bytes(frame);
        }
        Some(Input::Response {
            correlation_id,
            frame,
        }) => {
            out.0.put_u8(1);
            out.0.put_i32(*correlation_id);
            out.bytes(frame.as_deref().unwrap_or_default());
            out.0
                .put_i16(frame.as_ref().err().map_or(0, |error| error.0));
        }
        Some(Input::RegistrationResponse(frame)) => {
            out.0.put_u8(2);
            out.bytes(frame.as_deref().unwrap_or_default());
        }
        Some(Input::Stop) => out.0.put_u8(3),
    }
    out.0
}

/// Copies `command` and sets the flag that makes the JVM include Kafka's log messages in its reply.
pub(crate) fn with_logging(command: &[u8]) -> Vec<u8> {
    [&[command[0] | LOGGING_FLAG], &command[1..]].concat()
}

pub(crate) fn encode_drop(id: u32) -> Vec<u8> {
    [&[DROP][..], &id.to_be_bytes()].concat()
}

/// Encodes the result of a disk operation: whether the process has crashed, and the error, which is empty after a success.
pub(crate) fn encode_disk_result(result: &disk::Result<()>) -> Vec<u8> {
    let mut out = Frame(vec![u8::from(*result == Err(disk::DiskError::Crash))]);
    let error = result.as_ref().err().map(ToString::to_string);
    out.bytes(error.unwrap_or_default());
    out.0
}
