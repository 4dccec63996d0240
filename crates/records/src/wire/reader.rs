//! [`Reader`]: reads values from a slice.

use bytes::Bytes;

use super::layout::MAX_STRING_LEN;
use super::{Encoding, FieldTrace, Path};
use crate::error::DecodeError;
use crate::visit::{Secrecy, Visitor};

/// A cursor over a byte slice. The `path` argument of its methods names the value being read, for errors and traces.
#[derive(Debug)]
pub struct Reader<'a> {
    bytes: &'a [u8],
    position: usize,
    /// The offset of `bytes` in the outermost input, so that errors can report absolute positions.
    base: usize,
    /// The caller's buffer. If it is set, decoded byte strings share its memory instead of being copied.
    shared: Option<&'a Bytes>,
    max_string_len: usize,
    trace: Option<&'a dyn FieldTrace>,
}

impl<'a> Reader<'a> {
    /// Reads a slice from its start. Byte strings are copied.
    pub fn new(bytes: &'a [u8]) -> Self {
        Self {
            bytes,
            position: 0,
            base: 0,
            shared: None,
            max_string_len: MAX_STRING_LEN,
            trace: None,
        }
    }

    pub(crate) fn traced(bytes: &'a [u8], trace: &'a dyn FieldTrace) -> Self {
        Self {
            trace: Some(trace),
            ..Self::new(bytes)
        }
    }

    pub(crate) fn is_traced(&self) -> bool {
        self.trace.is_some()
    }

    /// Reports to the trace a field that spans from `start` to the current position.
    pub(crate) fn trace_field(
        &self,
        path: &Path<'_>,
        start: usize,
        secrecy: Secrecy,
        visit_value: &dyn Fn(&mut dyn Visitor),
    ) {
        if let Some(trace) = self.trace {
            trace.field(path, start..self.position(), secrecy, visit_value);
        }
    }

    /// A reader that also accepts strings that are too long to be written.
    pub(crate) fn without_string_limit(bytes: &'a [u8]) -> Self {
        Self {
            max_string_len: usize::MAX,
            ..Self::new(bytes)
        }
    }

    pub(crate) fn max_string_len(&self) -> usize {
        self.max_string_len
    }

    /// Reads from `position` on. Byte strings share the memory of `bytes`.
    pub fn shared(bytes: &'a Bytes, position: usize) -> Self {
        Self {
            position,
            shared: Some(bytes),
            ..Self::new(bytes)
        }
    }

    /// The offset of the next byte in the outermost input.
    pub fn position(&self) -> usize {
        self.base + self.position
    }

    pub(crate) fn remaining(&self) -> usize {
        self.bytes.len() - self.position
    }

    #[inline]
    fn ensure_remaining(&self, path: &Path<'_>, len: u64) -> Result<(), DecodeError> {
        if len > self.remaining() as u64 {
            return Err(self.unexpected_end(path, len));
        }
        Ok(())
    }

    /// Builds the error for truncated input. Kept out of line so that `ensure_remaining` can be inlined.
    #[cold]
    fn unexpected_end(&self, path: &Path<'_>, len: u64) -> DecodeError {
        DecodeError::UnexpectedEnd {
            position: self.position(),
            what: path.to_string(),
            expected: len,
            found: self.remaining(),
        }
    }

    /// The next `len` bytes.
    #[inline]
    pub fn take(&mut self, path: &Path<'_>, len: u64) -> Result<&'a [u8], DecodeError> {
        self.ensure_remaining(path, len)?;
        let start = self.position;
        self.position += len as usize;
        Ok(&self.bytes[start..self.position])
    }

    /// The next `len` bytes. They share the caller's memory if possible.
    pub fn take_bytes(&mut self, path: &Path<'_>, len: u64) -> Result<Bytes, DecodeError> {
        let bytes = self.take(path, len)?;
        Ok(match self.shared {
            Some(shared) => shared.slice_ref(bytes),
            None => Bytes::copy_from_slice(bytes),
        })
    }

    /// The next `N` bytes.
    #[inline]
    pub fn array<const N: usize>(&mut self, path: &Path<'_>) -> Result<[u8; N], DecodeError> {
        let bytes = self.take(path, N as u64)?;
        Ok(bytes
            .try_into()
            .expect("take returns exactly as many bytes as were asked for"))
    }

    /// Consumes the next `len` bytes, and returns a reader that is limited to them.
    pub(crate) fn slice(&mut self, path: &Path<'_>, len: u64) -> Result<Reader<'a>, DecodeError> {
        let base = self.position();
        Ok(Reader {
            bytes: self.take(path, len)?,
            position: 0,
            base,
            ..*self
        })
    }

    /// Reads an unsigned varint that is not a schema field, and reports it to the trace.
    pub(crate) fn traced_uvarint(&mut self, path: &Path<'_>) -> Result<u32, DecodeError> {
        let start = self.position();
        let value = self.uvarint(path)?;
        self.trace_field(path, start, Secrecy::Public, &|visitor| {
            visitor.integer(value.into());
        });
        Ok(value)
    }

    /// An unsigned varint of at most 32 bits.
    #[inline]
    pub fn uvarint(&mut self, path: &Path<'_>) -> Result<u32, DecodeError> {
        let position = self.position();
        let mut value = 0_u64;
        for shift in (0..5).map(|group| group * 7) {
            let [byte] = self.array(path)?;
            value |= u64::from(byte & 0x7f) << shift;
            if byte & 0x80 == 0 {
                // Kafka computes with 32 bits, so it drops the higher bits of the fifth byte.
                return Ok(value as u32);
            }
        }
        Err(DecodeError::InvalidValue {
            position,
            what: path.to_string(),
            expected: "a varint of at most 5 bytes",
            found: "a longer one".to_owned(),
        })
    }

    /// Reads the length prefix of a string; `None` for null.
    pub(crate) fn string_len(
        &mut self,
        path: &Path<'_>,
        encoding: Encoding,
    ) -> Result<Option<usize>, DecodeError> {
        let position = self.position();
        let len = match encoding {
            Encoding::Flexible => i64::from(self.uvarint(path)?) - 1,
            Encoding::Plain => i16::from_be_bytes(self.array(path)?).into(),
        };
        checked_len(path, position, len)
    }

    /// Reads an element count; `None` for null. Fails if the remaining input cannot hold that many elements of `min_size` bytes.
    pub(crate) fn count(
        &mut self,
        path: &Path<'_>,
        encoding: Encoding,
        min_size: usize,
    ) -> Result<Option<usize>, DecodeError> {
        let position = self.position();
        let len = match encoding {
            Encoding::Flexible => i64::from(self.uvarint(path)?) - 1,
            Encoding::Plain => i32::from_be_bytes(self.array(path)?).into(),
        };
        let len = checked_len(path, position, len)?;
        self.ensure_remaining(path, len.unwrap_or(0) as u64 * min_size as u64)?;
        Ok(len)
    }

    /// Checks that no bytes remain.
    pub fn finish(&self, path: &Path<'_>) -> Result<(), DecodeError> {
        match self.remaining() {
            0 => Ok(()),
            found => Err(DecodeError::TrailingBytes {
                position: self.position(),
                what: path.to_string(),
                found,
            }),
        }
    }
}

fn checked_len(path: &Path<'_>, position: usize, len: i64) -> Result<Option<usize>, DecodeError> {
    match usize::try_from(len) {
        Ok(len) => Ok(Some(len)),
        Err(_) if len == -1 => Ok(None),
        Err(_) => Err(DecodeError::InvalidValue {
            position,
            what: path.to_string(),
            expected: "a length of −1 or more",
            found: len.to_string(),
        }),
    }
}
