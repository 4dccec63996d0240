//! Converts an encoded message to Kafka's JSON.

use bytes::Bytes;
use protocol::wire::{self, Kind};
use records::Uuid;
use records::visit::{Secrecy, Visitor};
use serde_json::{Map, Value};

enum Container {
    Struct(Map<String, Value>, Option<&'static str>), // The fields so far, and the name of the field whose value comes next.
    Array(Vec<Value>),
}

#[derive(Default)]
struct JsonBuilder {
    stack: Vec<Container>,
    root: Option<Value>,
}

impl JsonBuilder {
    fn add_value(&mut self, value: Value) {
        match self.stack.last_mut() {
            None => self.root = Some(value),
            Some(Container::Array(values)) => values.push(value),
            Some(Container::Struct(fields, name)) => {
                let name = name.take().expect("a value follows its name");
                fields.insert(name.to_owned(), value);
            }
        }
    }
}

impl Visitor for JsonBuilder {
    fn begin_struct(&mut self) {
        self.stack.push(Container::Struct(Map::new(), None));
    }

    fn end_struct(&mut self) {
        let Some(Container::Struct(fields, None)) = self.stack.pop() else {
            panic!("a struct ends that did not begin");
        };
        self.add_value(Value::Object(fields));
    }

    fn field(&mut self, field: &'static str, _: Secrecy) {
        let Some(Container::Struct(_, name)) = self.stack.last_mut() else {
            panic!("a field outside a struct");
        };
        assert_eq!(name.replace(field), None);
    }

    fn begin_array(&mut self, len: usize) {
        self.stack.push(Container::Array(Vec::with_capacity(len)));
    }

    fn end_array(&mut self) {
        let Some(Container::Array(values)) = self.stack.pop() else {
            panic!("an array ends that did not begin");
        };
        self.add_value(Value::Array(values));
    }

    fn null(&mut self) {
        self.add_value(Value::Null);
    }

    fn boolean(&mut self, value: bool) {
        self.add_value(value.into());
    }

    fn integer(&mut self, value: i64) {
        self.add_value(value.into());
    }

    fn float(&mut self, value: f64) {
        self.add_value(value.into());
    }

    fn string(&mut self, value: &str) {
        self.add_value(value.into());
    }

    /// Kafka's JSON converters never include the bytes of record batches.
    fn bytes(&mut self, _: &[u8]) {
        self.add_value("".into());
    }

    fn uuid(&mut self, value: Uuid) {
        self.add_value(value.to_string().into());
    }
}

pub(crate) fn from_wire(kind: Kind, version: i16, bytes: &Bytes) -> Value {
    let mut json = JsonBuilder::default();
    wire::visit(kind, version, bytes, &mut json)
        .unwrap_or_else(|error| panic!("{kind} {version}: {error}"));
    assert!(json.stack.is_empty());
    json.root.expect("a message is a struct")
}
