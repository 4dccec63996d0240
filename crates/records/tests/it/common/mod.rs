//! Shared test helpers: reading fact tables (TSV data extracted from Kafka's releases), and printing records.
#![allow(clippy::disallowed_methods, reason = "the tests use real files")]

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use records::feature::ReleaseLine;
use records::visit::{Secrecy, Visitor};
use records::{FieldKind, FieldSchema, StructSchema, Uuid};

/// A row of a fact table: column name to text.
pub(crate) type Row = BTreeMap<String, String>;

/// Reads a TSV file from `tests/kafka-recordings/tables`, whose tables describe the Kafka releases.
pub(crate) fn fact_table(file: &str) -> Vec<Row> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../tests/kafka-recordings/tables")
        .join(file);
    let text =
        std::fs::read_to_string(&path).expect("fact tables are in tests/kafka-recordings/tables");
    let mut lines = text.lines();
    let header: Vec<&str> = lines
        .next()
        .expect("a table has a header")
        .split('\t')
        .collect();
    let rows: Vec<Row> = lines
        .map(|line| {
            let cells: Vec<&str> = line.split('\t').collect();
            assert_eq!(cells.len(), header.len(), "{file}: ragged row {line}");
            header
                .iter()
                .zip(cells)
                .map(|(name, cell)| (name.to_string(), cell.into()))
                .collect()
        })
        .collect();
    assert!(rows.len() > 3, "{file} is nearly empty");
    rows
}

/// The text of a cell in a fact table, where `-` stands for no value.
pub(crate) fn or_dash(value: Option<impl std::fmt::Display>) -> String {
    value.map_or("-".to_owned(), |value| value.to_string())
}

pub(crate) fn parse_branch(branch: &str) -> ReleaseLine {
    branch.parse().expect("fact tables name known lines")
}

pub(crate) struct FlatField {
    /// Path such as `endPoints[].name`, with every segment in lower camel case.
    pub path: String,
    pub schema: &'static FieldSchema,
}

/// The fields of `schema` in order. The fields of a nested struct follow the field that holds the struct.
pub(crate) fn flatten(schema: &'static StructSchema) -> Vec<FlatField> {
    fn walk(schema: &'static StructSchema, prefix: &str, out: &mut Vec<FlatField>) {
        for field in schema.fields {
            let path = format!("{prefix}{}", field.name);
            out.push(FlatField {
                path: path.clone(),
                schema: field,
            });
            match field.kind {
                FieldKind::Array(FieldKind::Struct(inner)) => {
                    walk(inner, &format!("{path}[]."), out);
                }
                FieldKind::Struct(inner) => {
                    walk(inner, &format!("{path}."), out);
                }
                _ => {}
            }
        }
    }
    let mut out = Vec::new();
    walk(schema, "", &mut out);
    out
}

/// Converts `EndPoints[].KRaftVersion` to `endPoints[].kRaftVersion`, which is Kafka's JSON name.
pub(crate) fn json_path(path: &str) -> String {
    let lower_first = |segment: &str| {
        let mut chars = segment.chars();
        chars.next().map_or(String::new(), |first| {
            first.to_ascii_lowercase().to_string() + chars.as_str()
        })
    };
    path.split('.')
        .map(lower_first)
        .collect::<Vec<_>>()
        .join(".")
}

pub(crate) fn field_type_name(kind: &FieldKind) -> String {
    match kind {
        FieldKind::Bool => "bool".into(),
        FieldKind::Int8 => "int8".into(),
        FieldKind::Int16 => "int16".into(),
        FieldKind::Uint16 => "uint16".into(),
        FieldKind::Int32 => "int32".into(),
        FieldKind::Int64 => "int64".into(),
        FieldKind::Float64 => "float64".into(),
        FieldKind::String => "string".into(),
        FieldKind::Bytes => "bytes".into(),
        FieldKind::Uuid => "uuid".into(),
        FieldKind::Array(element) => format!("[]{}", field_type_name(element)),
        FieldKind::Nullable(inner) => field_type_name(inner),
        FieldKind::Struct(schema) => match schema.name {
            "LeaderChangeVoter" => "Voter".into(),
            "VoterEndpoint" => "Endpoint".into(),
            name => name.into(),
        },
    }
}

/// A visitor that writes all fields as JSON, including secrets.
#[derive(Default)]
pub(crate) struct JsonWriter {
    pub text: String,
    pub secret_fields: Vec<&'static str>,
}

impl JsonWriter {
    fn write_separator(&mut self) {
        if !self.text.is_empty() && !self.text.ends_with(['{', '[', ':']) {
            self.text.push(',');
        }
    }

    fn value(&mut self, text: impl std::fmt::Display) {
        self.write_separator();
        let _ = write!(self.text, "{text}");
    }
}

impl Visitor for JsonWriter {
    fn begin_struct(&mut self) {
        self.value("{");
    }

    fn end_struct(&mut self) {
        self.text.push('}');
    }

    fn field(&mut self, name: &'static str, secrecy: Secrecy) {
        if secrecy == Secrecy::Secret {
            self.secret_fields.push(name);
        }
        self.value(format_args!("{name:?}:"));
    }

    fn begin_array(&mut self, _: usize) {
        self.value("[");
    }

    fn end_array(&mut self) {
        self.text.push(']');
    }

    fn null(&mut self) {
        self.value("null");
    }

    fn boolean(&mut self, value: bool) {
        self.value(value);
    }

    fn integer(&mut self, value: i64) {
        self.value(value);
    }

    fn float(&mut self, value: f64) {
        self.value(format_args!("{value:?}"));
    }

    fn string(&mut self, value: &str) {
        self.value(format_args!("{value:?}"));
    }

    fn bytes(&mut self, value: &[u8]) {
        self.value(format_args!("\"{}\"", STANDARD.encode(value)));
    }

    fn uuid(&mut self, value: Uuid) {
        self.value(format_args!("\"{value}\""));
    }
}

pub(crate) fn schema_default_json(field: &FieldSchema) -> String {
    let mut json = JsonWriter::default();
    (field.visit_default)(&mut json);
    json.text
}

pub(crate) fn table_default_json(cell: &str) -> String {
    match cell {
        "zero-uuid" => format!("\"{}\"", Uuid::ZERO),
        "empty" => "\"\"".into(),
        other => other.into(),
    }
}

/// Converts hexadecimal digits to bytes, and ignores whitespace.
pub(crate) fn hex(digits: &str) -> Vec<u8> {
    let digits: Vec<u8> = digits
        .bytes()
        .filter(|byte| !byte.is_ascii_whitespace())
        .collect();
    let parse_byte = |pair: &[u8]| {
        let text = std::str::from_utf8(pair).expect("hexadecimal digits are ASCII");
        u8::from_str_radix(text, 16).expect("hexadecimal digits")
    };
    digits.chunks(2).map(parse_byte).collect()
}
