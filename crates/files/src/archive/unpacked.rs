//! Reads the uncompressed bytes of an archive, with a size limit that guards against decompression bombs.

use std::cell::Cell;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};

use super::header::fix_volume_label;
use crate::limits::MAX_XZ_MEMORY_KIB;

pub(super) struct ByteLimit {
    limit: u64,
    remaining: Cell<u64>,
    pub(super) is_exceeded: Cell<bool>,
}

impl ByteLimit {
    pub(super) fn new(limit: u64) -> Self {
        ByteLimit {
            limit,
            remaining: Cell::new(limit),
            is_exceeded: Cell::new(false),
        }
    }

    /// Exempts the next `bytes` from the limit.
    pub(super) fn exempt(&self, bytes: u64) {
        self.remaining
            .set(self.remaining.get().saturating_add(bytes));
    }

    fn charge(&self, bytes: u64) -> io::Result<()> {
        let Some(remaining) = self.remaining.get().checked_sub(bytes) else {
            self.is_exceeded.set(true);
            let limit = self.limit;
            return Err(io::Error::other(format!(
                "it unpacks to more than {limit} bytes, which is the limit for an archive of this size"
            )));
        };
        self.remaining.set(remaining);
        Ok(())
    }
}

pub(super) enum Input<'a> {
    /// An uncompressed archive with its size. Unwanted members are skipped without reading them.
    File(&'a File, u64),
    Stream(Box<dyn Read + 'a>),
}

pub(super) struct LimitedReader<'a> {
    input: Input<'a>,
    byte_limit: &'a ByteLimit,
    position: u64,
    pub(super) reached_eof: bool,
}

impl<'a> LimitedReader<'a> {
    pub(super) fn new(input: Input<'a>, byte_limit: &'a ByteLimit) -> Self {
        LimitedReader {
            input,
            byte_limit,
            position: 0,
            reached_eof: false,
        }
    }
}

/// Adds the limit to the message of an out-of-memory error. Only the xz decoder has a memory limit.
fn explain_memory_limit(error: io::Error) -> io::Error {
    if error.kind() != io::ErrorKind::OutOfMemory {
        return error;
    }
    let message = format!(
        "unpacking needs more than {} MiB of memory, which is the limit",
        MAX_XZ_MEMORY_KIB / 1024
    );
    io::Error::new(error.kind(), message)
}

impl Read for LimitedReader<'_> {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        let input: &mut dyn Read = match &mut self.input {
            Input::File(file, _) => file,
            Input::Stream(stream) => stream,
        };
        let read = match buf.get_mut(..512) {
            // The first tar block may be a volume label, which must be repaired before the tar crate parses it.
            Some(mut block) if self.position == 0 => {
                let read = io::copy(&mut input.take(512), &mut block)
                    .map_err(explain_memory_limit)? as usize;
                fix_volume_label(&mut buf[..read]);
                read
            }
            _ => input.read(buf).map_err(explain_memory_limit)?,
        };
        self.reached_eof |= read == 0 && !buf.is_empty();
        self.position += read as u64;
        self.byte_limit.charge(read as u64)?;
        Ok(read)
    }
}

/// Supports only forward seeks, which is all that the tar reader needs.
impl Seek for LimitedReader<'_> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let SeekFrom::Current(bytes @ 0..) = to else {
            return Err(io::ErrorKind::Unsupported.into());
        };
        let target = self.position.saturating_add(bytes as u64);
        if let Input::File(file, size) = &mut self.input {
            self.position = file.seek(SeekFrom::Start(target.min(*size)))?;
        } else {
            io::copy(&mut self.take(bytes as u64), &mut io::sink())?;
        }
        if self.position < target {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(target)
    }
}
