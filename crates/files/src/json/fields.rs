//! Converts any record to a JSON object by visiting its fields.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use records::Uuid;
use records::visit::{Secrecy, Visitor};
use serde_json::{Map, Value};

/// Whether credentials, and configuration values that may be credentials, are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Secrets {
    Shown,
    /// Secret values are replaced by `(redacted)`.
    Redacted,
}

impl Secrets {
    /// `Shown` if `requested`, otherwise `Redacted`.
    pub fn shown_if(requested: bool) -> Self {
        if requested {
            Secrets::Shown
        } else {
            Secrets::Redacted
        }
    }
}

/// How byte strings are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ByteStrings {
    /// As base64.
    Encoded,
    /// Only their length, such as `recordsSizeInBytes` for `records`.
    Counted,
}

/// A visitor that collects the fields of a record.
pub struct Fields {
    secrets: Secrets,
    bytes: ByteStrings,
    /// The open structs and arrays, outermost first.
    stack: Vec<Frame>,
    root: Value,
}

struct Frame {
    /// An object or an array.
    value: Value,
    /// The name of the current field of an object.
    name: &'static str,
    secrecy: Secrecy,
}

impl Fields {
    /// Creates a visitor that prints byte strings as base64.
    pub fn new(secrets: Secrets) -> Self {
        Fields {
            secrets,
            bytes: ByteStrings::Encoded,
            stack: Vec::new(),
            root: Value::Null,
        }
    }

    /// Sets how byte strings are printed.
    #[must_use]
    pub fn with_bytes(self, bytes: ByteStrings) -> Self {
        Fields { bytes, ..self }
    }

    pub fn finish(self) -> Value {
        self.root
    }

    fn secrecy(&self) -> Secrecy {
        let frame = self.stack.last();
        frame.map_or(Secrecy::Public, |frame| frame.secrecy)
    }

    fn put_scalar(&mut self, value: Value) {
        match (self.secrets, self.secrecy()) {
            (Secrets::Redacted, Secrecy::Secret) => self.put("(redacted)".into()),
            _ => self.put(value),
        }
    }

    fn put(&mut self, value: Value) {
        match self.stack.last_mut() {
            Some(frame) => match &mut frame.value {
                Value::Array(items) => items.push(value),
                object => object[frame.name] = value,
            },
            None => self.root = value,
        }
    }

    fn open(&mut self, value: Value) {
        let (name, secrecy) = ("", self.secrecy());
        self.stack.push(Frame {
            value,
            name,
            secrecy,
        });
    }

    fn close(&mut self) {
        if let Some(frame) = self.stack.pop() {
            self.put(frame.value);
        }
    }
}

impl Visitor for Fields {
    fn begin_struct(&mut self) {
        self.open(Map::new().into());
    }

    fn end_struct(&mut self) {
        self.close();
    }

    fn field(&mut self, name: &'static str, secrecy: Secrecy) {
        if let Some(frame) = self.stack.last_mut() {
            (frame.name, frame.secrecy) = (name, secrecy);
        }
    }

    fn begin_array(&mut self, _len: usize) {
        self.open(Value::Array(Vec::new()));
    }

    fn end_array(&mut self) {
        self.close();
    }

    fn null(&mut self) {
        self.put(Value::Null);
    }

    fn boolean(&mut self, value: bool) {
        self.put_scalar(Value::from(value));
    }

    fn integer(&mut self, value: i64) {
        self.put_scalar(Value::from(value));
    }

    fn float(&mut self, value: f64) {
        // JSON has no NaN and no infinity, so their names are written as text.
        let number = serde_json::Number::from_f64(value);
        self.put_scalar(number.map_or_else(|| Value::from(value.to_string()), Value::Number));
    }

    fn string(&mut self, value: &str) {
        self.put_scalar(Value::from(value));
    }

    fn bytes(&mut self, value: &[u8]) {
        match (self.bytes, self.stack.last_mut()) {
            (ByteStrings::Counted, Some(frame)) if frame.value.is_object() => {
                frame.value[format!("{}SizeInBytes", frame.name)] = value.len().into();
            }
            _ => self.put_scalar(Value::from(STANDARD.encode(value))),
        }
    }

    fn uuid(&mut self, value: Uuid) {
        self.put_scalar(Value::from(value.to_string()));
    }
}
