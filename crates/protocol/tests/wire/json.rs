//! Converts an encoded message to Kafka's JSON.

use bytes::Bytes;
use protocol::wire::{self, Kind};
use records::Uuid;
use records::visit::{Secrecy, Visitor};
use serde_json::{Value, json};

#[derive(Default)]
struct JsonBuilder {
    /// The structs and arrays that have begun and not ended.
    open: Vec<Value>,
    /// The names of the fields whose values are not complete.
    names: Vec<&'static str>,
    root: Option<Value>,
}

impl JsonBuilder {
    fn add(&mut self, value: impl Into<Value>) {
        let value = value.into();
        match self.open.last_mut() {
            None => self.root = Some(value),
            Some(Value::Array(values)) => values.push(value),
            Some(fields) => fields[self.names.pop().expect("a value follows its name")] = value,
        }
    }
}

impl Visitor for JsonBuilder {
    fn begin_struct(&mut self) {
        self.open.push(json!({}));
    }

    fn end_struct(&mut self) {
        let fields = self.open.pop().filter(Value::is_object);
        self.add(fields.expect("a struct has begun"));
    }

    fn field(&mut self, name: &'static str, _: Secrecy) {
        self.names.push(name);
    }

    fn begin_array(&mut self, _: usize) {
        self.open.push(json!([]));
    }

    fn end_array(&mut self) {
        let values = self.open.pop().filter(Value::is_array);
        self.add(values.expect("an array has begun"));
    }

    fn null(&mut self) {
        self.add(Value::Null);
    }

    fn boolean(&mut self, value: bool) {
        self.add(value);
    }

    fn integer(&mut self, value: i64) {
        self.add(value);
    }

    fn float(&mut self, value: f64) {
        self.add(value);
    }

    fn string(&mut self, value: &str) {
        self.add(value);
    }

    /// Kafka's JSON converters never include the bytes of record batches.
    fn bytes(&mut self, _: &[u8]) {
        self.add("");
    }

    fn uuid(&mut self, value: Uuid) {
        self.add(value.to_string());
    }
}

pub(crate) fn from_wire(kind: Kind, version: i16, bytes: &Bytes) -> Value {
    let mut json = JsonBuilder::default();
    wire::visit(kind, version, bytes, &mut json)
        .unwrap_or_else(|error| panic!("{kind} {version}: {error}"));
    assert!(json.open.is_empty() && json.names.is_empty());
    json.root.expect("a message is a struct")
}
