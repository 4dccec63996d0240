//! Shared test helpers: reading fact tables (TSV data extracted from Kafka's releases), and printing records.
#![allow(clippy::disallowed_methods, reason = "the tests use real files")]

use std::collections::BTreeMap;
use std::fmt::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use records::feature::ReleaseLine;
use records::metadata::MetadataRecord;
use records::visit::{Secrecy, Visitor};
use records::{FieldKind, FieldSchema, StructSchema, Uuid};

/// A row of a fact table: column name to text.
pub(crate) type Row = BTreeMap<String, String>;

/// Reads a TSV file from `tests/kafka-recordings/tables`, whose tables describe the Kafka releases.
pub(crate) fn fact_table(file: &str) -> Vec<Row> {
    let path = format!(
        "{}/../../tests/kafka-recordings/tables/{file}",
        env!("CARGO_MANIFEST_DIR")
    );
    let text = std::fs::read_to_string(&path).expect(&path);
    let mut lines = text.lines().map(|line| line.split('\t').map(str::to_owned));
    let header = lines.next().expect("a table has a header");
    let parse = |cells: Vec<String>| {
        assert_eq!(cells.len(), header.clone().count(), "{file}: {cells:?}");
        header.clone().zip(cells).collect()
    };
    let rows: Vec<Row> = lines.map(|cells| parse(cells.collect())).collect();
    assert!(rows.len() > 3, "{file} is nearly empty");
    rows
}

/// The text of a cell in a fact table, where `-` stands for no value.
pub(crate) fn or_dash(value: Option<impl std::fmt::Display>) -> String {
    value.map_or("-".to_owned(), |value| value.to_string())
}

#[track_caller]
pub(crate) fn assert_column(row: &Row, column: &str, actual: impl std::fmt::Display) {
    assert_eq!(actual.to_string(), row[column], "{column} in {row:?}");
}

pub(crate) fn number(row: &Row, column: &str) -> i16 {
    row[column].parse().expect(column)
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
pub(crate) fn flatten(schema: &StructSchema, prefix: &str) -> Vec<FlatField> {
    let mut out = Vec::new();
    for field in schema.fields {
        let path = format!("{prefix}{}", field.name);
        let nested = match field.kind {
            FieldKind::Array(FieldKind::Struct(inner)) => flatten(inner, &format!("{path}[].")),
            FieldKind::Struct(inner) => flatten(inner, &format!("{path}.")),
            _ => Vec::new(),
        };
        out.push(FlatField {
            path,
            schema: field,
        });
        out.extend(nested);
    }
    out
}

/// Converts `EndPoints[].KRaftVersion` to `endPoints[].kRaftVersion`, which is Kafka's JSON name.
pub(crate) fn json_path(path: &str) -> String {
    let lower_first = |segment: &str| segment[..1].to_lowercase() + &segment[1..];
    path.split('.')
        .map(lower_first)
        .collect::<Vec<_>>()
        .join(".")
}

pub(crate) fn field_type_name(kind: &FieldKind) -> String {
    match kind {
        FieldKind::Array(element) => format!("[]{}", field_type_name(element)),
        FieldKind::Nullable(inner) => field_type_name(inner),
        FieldKind::Struct(schema) => match schema.name {
            "LeaderChangeVoter" => "Voter".into(),
            "VoterEndpoint" => "Endpoint".into(),
            name => name.into(),
        },
        scalar => format!("{scalar:?}").to_lowercase(),
    }
}

/// A visitor that writes all fields as JSON, including secrets.
#[derive(Default)]
pub(crate) struct JsonWriter {
    pub text: String,
    pub secret_fields: Vec<&'static str>,
}

impl JsonWriter {
    fn value(&mut self, text: impl std::fmt::Display) {
        if !self.text.is_empty() && !self.text.ends_with(['{', '[', ':']) {
            self.text.push(',');
        }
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

pub(crate) fn to_json(version: i16, record: impl Into<MetadataRecord>) -> String {
    let mut json = JsonWriter::default();
    record.into().accept(version, &mut json);
    json.text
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

/// Converts hexadecimal digits to bytes, and ignores spaces.
pub(crate) fn hex(digits: &str) -> Vec<u8> {
    let digits = digits.replace(' ', "");
    let byte_at = |at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
    (0..digits.len()).step_by(2).map(byte_at).collect()
}
