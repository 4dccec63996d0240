//! Compares our schemas with `JAR_SCHEMAS`, a table extracted from the released Kafka jars.

use std::collections::BTreeMap;

use protocol::wire::{Api, Kind, Side, schema};
use records::{FieldKind, StructSchema};

const JAR_SCHEMAS: &str = include_str!("../../../../tests/kafka-recordings/tables/kraft_rpcs.tsv");

/// The rows of [`JAR_SCHEMAS`], with their cells by column name.
pub(crate) fn jar_rows() -> impl Iterator<Item = BTreeMap<&'static str, &'static str>> {
    let mut lines = JAR_SCHEMAS.lines().map(|line| line.split('\t'));
    let header = lines.next().expect("a header");
    lines.map(move |cells| header.clone().zip(cells).collect())
}

/// For each message, one row of text per field: `path: type versions nullable tag ignorable`.
type FieldRows = BTreeMap<Kind, Vec<String>>;

fn fields_from_jars() -> FieldRows {
    let mut fields = FieldRows::new();
    let mut versions: BTreeMap<(Kind, String), (i16, i16)> = BTreeMap::new();
    for row in jar_rows() {
        let api = Api::all().find(|api| api.name() == row["api"]);
        // Skip fields that 4.4 lacks: the old names of three `Vote` fields, and the topic names of `AlterPartition`.
        let absent_in_4_4 = row["differs"] == "field not in 4.4";
        let (Some(api), "field", false) = (api, row["row"], absent_in_4_4) else {
            continue;
        };
        let kind = match row["side"] {
            "request" => api.request(),
            _ => api.response(),
        };
        let element_type = match row["type"].trim_start_matches("[]") {
            "bool" => "Bool",
            "int8" => "Int8",
            "int16" => "Int16",
            "uint16" => "Uint16",
            "int32" => "Int32",
            "int64" => "Int64",
            "uuid" => "Uuid",
            "string" => "String",
            "records" => "Bytes",
            _ => "Struct",
        };
        let array = if row["type"].starts_with("[]") {
            "[]"
        } else {
            ""
        };
        let nullable = if row["nullable"] == "-" {
            "-"
        } else {
            "nullable"
        };
        // A field of a struct exists only in the versions of the struct.
        let path = row["field"].to_lowercase();
        let parent = path
            .rsplit_once('.')
            .map(|(parent, _)| parent.trim_end_matches("[]").to_owned());
        let parent_range = parent.and_then(|parent| versions.get(&(kind, parent)));
        let range = intersect(
            parse_range(row["versions"]),
            *parent_range.unwrap_or(&ALL_VERSIONS),
        );
        versions.insert((kind, path.clone()), range);
        fields.entry(kind).or_default().push(format!(
            "{path}: {array}{element_type} {} {nullable} {} {}",
            format_range(range),
            row["tag"],
            row["ignorable"]
        ));
    }
    fields
}

const ALL_VERSIONS: (i16, i16) = (0, i16::MAX);

fn parse_range(versions: &str) -> (i16, i16) {
    let number = |text: &str| text.parse::<i16>().expect("a version");
    match (versions.strip_suffix('+'), versions.split_once('-')) {
        (Some(first), _) => (number(first), i16::MAX),
        (None, Some((first, last))) => (number(first), number(last)),
        (None, None) => (number(versions), number(versions)),
    }
}

fn intersect(left: (i16, i16), right: (i16, i16)) -> (i16, i16) {
    (left.0.max(right.0), left.1.min(right.1))
}

fn format_range(versions: (i16, i16)) -> String {
    match versions {
        (only, last) if only == last => only.to_string(),
        (first, i16::MAX) => format!("{first}+"),
        (first, last) => format!("{first}-{last}"),
    }
}

/// Appends a row for each field, recursively. The versions of a field are limited to `parent_range`.
fn push_rows(
    struct_schema: &StructSchema,
    parent: &str,
    parent_range: (i16, i16),
    rows: &mut Vec<String>,
) {
    for field in struct_schema.fields {
        let path = format!("{parent}{}", field.name.to_lowercase());
        let (kind, nullable) = match field.kind {
            FieldKind::Nullable(kind) => (*kind, "nullable"),
            kind => (kind, "-"),
        };
        let (element, array) = match kind {
            FieldKind::Array(element) => (*element, "[]"),
            other => (other, ""),
        };
        let name = match element {
            FieldKind::Struct(_) => "Struct".to_owned(),
            other => format!("{other:?}"),
        };
        let versions = intersect((field.since, field.until), parent_range);
        let version_range = format_range(versions);
        let tag = field.tag.map_or("-".to_owned(), |tag| tag.to_string());
        let ignorable = if field.ignorable { "yes" } else { "-" };
        rows.push(format!(
            "{path}: {array}{name} {version_range} {nullable} {tag} {ignorable}"
        ));
        if let FieldKind::Struct(inner) = element {
            push_rows(inner, &format!("{path}{array}."), versions, rows);
        }
    }
}

#[test]
fn schemas_match_the_released_jars() {
    let mut jar_fields = fields_from_jars();
    for api in Api::all() {
        for side in [Side::Request, Side::Response] {
            let kind = Kind { api, side };
            let expected = jar_fields.remove(&kind).unwrap_or_default();
            // `JAR_SCHEMAS` omits the fields of these admin APIs. The module `controller` checks them against kafka-protocol.
            if [20, 30, 31, 33, 37, 43, 44, 45, 49, 51].contains(&api.code()) {
                continue;
            }
            let mut rows = Vec::new();
            push_rows(schema(kind), "", ALL_VERSIONS, &mut rows);
            // Skip the topic names of `AlterPartition` versions 0 and 1, as `fields_from_jars()` does.
            rows.retain(|row| !row.ends_with(".topicname: String 0-1 - - yes"));
            assert_eq!(rows, expected, "{kind}");
        }
    }
}

#[test]
fn flexible_versions_match_the_released_jars() {
    for row in jar_rows().filter(|row| row["row"] == "api") {
        if let Some(api) = Api::all().find(|api| api.name() == row["api"]) {
            let since = format!("{}+", api.first_flexible_version());
            assert_eq!(since, row["flexible"], "{api}");
        }
    }
}
