//! Compares the schemas of records with every row of the TSV files in `tests/kafka-recordings/tables`, which were extracted from Kafka's releases.

use std::collections::BTreeMap;

use records::control::ControlKind;
use records::feature::{FeatureTable, MetadataVersion, ReleaseLine};
use records::metadata::{RecordKind, record_version_for, valid_versions};
use records::{FieldKind, StructSchema};

use crate::common::{
    FlatField, Row, fact_table, field_type_name, flatten, json_path, or_dash, parse_branch,
    schema_default_json, table_default_json,
};

fn kind_named(name: &str) -> RecordKind {
    let mut all = RecordKind::ALL.iter().copied();
    all.find(|kind| kind.name() == name)
        .unwrap_or_else(|| panic!("{name} is not described"))
}

fn check_field(record: &str, field: &FlatField, row: &Row, type_column: &str) {
    let label = format!("{record}.{}", field.path);
    let schema = field.schema;
    assert_eq!(field.path, json_path(&row["field"]), "{record}");
    assert_eq!(field_type_name(&schema.kind), row[type_column], "{label}");
    assert_eq!(format!("{}+", schema.since), row["versions"], "{label}");
    let is_nullable = matches!(schema.kind, FieldKind::Nullable(_));
    let nullable = or_dash(is_nullable.then_some(&row["versions"]));
    assert_eq!(nullable, row["nullable"], "{label}");
    if row["default"] != "struct" {
        assert_eq!(
            schema_default_json(schema),
            table_default_json(&row["default"]),
            "{label}"
        );
    }
}

#[test]
fn metadata_record_schemas_match_every_row() {
    let rows = fact_table("metadata_records.tsv");
    let mut fields: BTreeMap<&str, Vec<&Row>> = BTreeMap::new();
    let mut record_count = 0;
    for row in &rows {
        if row["row"] == "field" {
            fields.entry(&row["record"]).or_default().push(row);
            continue;
        }
        record_count += 1;
        let kind = kind_named(&row["record"]);
        assert_eq!(kind.api_key().to_string(), row["api_key"]);
        assert_eq!(row["flexible"], "0+", "{}", kind.name());
        assert_eq!(RecordKind::from_api_key(kind.api_key()), Some(kind));
        for line in ReleaseLine::ALL {
            let valid = match valid_versions(line, kind) {
                None => "-".to_owned(),
                Some((low, high)) if low == high => low.to_string(),
                Some((low, high)) => format!("{low}-{high}"),
            };
            assert_eq!(
                valid,
                row[&format!("valid_{line}")],
                "{} on {line}",
                kind.name()
            );
        }
    }
    assert_eq!(record_count, RecordKind::ALL.len());
    for kind in RecordKind::ALL {
        let rows = fields.get(kind.name()).map_or(&[][..], Vec::as_slice);
        let schema_fields = flatten(kind.schema());
        assert_eq!(
            schema_fields.len(),
            rows.len(),
            "number of fields of {}",
            kind.name()
        );
        for (index, (field, row)) in schema_fields.iter().zip(rows).enumerate() {
            check_field(kind.name(), field, row, "type");
            assert_eq!(row["order"], index.to_string());
            assert_eq!(
                row["ignorable"], "-",
                "no metadata record field is declared ignorable"
            );
            assert_eq!(row["api_key"], kind.api_key().to_string());
            let tag = or_dash(field.schema.tag);
            assert_eq!(tag, row["tag"], "{}.{}", kind.name(), field.path);
            let tagged = or_dash(field.schema.tag.map(|_| &row["versions"]));
            assert_eq!(tagged, row["tagged"], "{}.{}", kind.name(), field.path);
            for line in ReleaseLine::ALL {
                let is_present =
                    valid_versions(line, *kind).is_some_and(|(_, high)| field.schema.since <= high);
                let valid = or_dash(is_present.then_some(&row["versions"]));
                assert_eq!(
                    valid,
                    row[&format!("valid_{line}")],
                    "{}.{} on {line}",
                    kind.name(),
                    field.path
                );
            }
        }
    }
}

#[test]
fn type_names_are_upper_snake_case() {
    for kind in RecordKind::ALL {
        let mut upper_snake_case = String::new();
        for character in kind.name().chars() {
            if character.is_ascii_uppercase() && !upper_snake_case.is_empty() {
                upper_snake_case.push('_');
            }
            upper_snake_case.push(character.to_ascii_uppercase());
        }
        assert_eq!(kind.type_name(), upper_snake_case);
    }
}

#[test]
fn control_record_schemas_match_every_row() {
    let rows = fact_table("control_records.tsv");
    let mut schemas: BTreeMap<&str, &'static StructSchema> = BTreeMap::new();
    let mut fields: BTreeMap<&str, Vec<&Row>> = BTreeMap::new();
    for row in &rows {
        if row["row"] == "field" {
            fields.entry(&row["name"]).or_default().push(row);
            continue;
        }
        let type_id: i16 = row["type"].parse().expect("a number");
        let Some(kind) = ControlKind::from_type_id(type_id) else {
            assert!(
                row["value_schema"] == "-",
                "{} is not described",
                row["name"]
            );
            continue;
        };
        assert_eq!(kind.schema().name, row["value_schema"]);
        assert_eq!(row["key_hex"], format!("{:08x}", kind.type_id()));
        let newest = kind.newest_version();
        let versions = if newest == 0 {
            "0".to_owned()
        } else {
            format!("0-{newest}")
        };
        assert_eq!(row["versions"], versions, "{}", row["name"]);
        assert_eq!(row["flexible"], "0+", "{}", row["name"]);
        schemas.insert(&row["name"], kind.schema());
    }
    assert_eq!(schemas.len(), ControlKind::ALL.len());
    for (name, schema) in schemas {
        let schema_fields = flatten(schema);
        assert_eq!(
            schema_fields.len(),
            fields[name].len(),
            "number of fields of {name}"
        );
        for (field, row) in schema_fields.iter().zip(&fields[name]) {
            check_field(name, field, row, "field_type");
        }
    }
}

/// The `metadata.version` level with this name on `line`, or else on the newest release line that has it.
fn level_named(line: ReleaseLine, name: &str) -> i16 {
    let lines = std::iter::once(line).chain(ReleaseLine::ALL.into_iter().rev());
    let mut levels =
        lines.filter_map(|line| FeatureTable::for_line(line).metadata_version_named(name));
    levels
        .next()
        .unwrap_or_else(|| panic!("no line knows {name}"))
        .version
        .0
}

/// Expands a row of `metadata_record_versions.tsv` into one expected version per release line and level.
fn add_expected_versions(row: &Row, expected: &mut BTreeMap<(ReleaseLine, i16, RecordKind), i16>) {
    let kind = kind_named(&row["record"]);
    let lines: Vec<ReleaseLine> = match row["branches"].as_str() {
        "all" => ReleaseLine::ALL.to_vec(),
        list => list.split(',').map(parse_branch).collect(),
    };
    let version: i16 = row["version_written"].parse().expect("a number");
    for line in lines {
        let from = level_named(line, &row["from_mv"]);
        let to = if row["to_mv"] == "-" {
            i16::MAX
        } else {
            level_named(line, &row["to_mv"])
        };
        for info in FeatureTable::for_line(line).metadata_versions {
            let level = info.version.0;
            if (from..=to).contains(&level) {
                let entry = expected.entry((line, level, kind)).or_insert(version);
                *entry = version.max(*entry);
            }
        }
    }
}

#[test]
fn written_versions_match_every_row() {
    let mut rows = fact_table("metadata_record_versions.tsv");
    // For releases up to 3.9, the table covers `PartitionChangeRecord` only in prose. Its versions match `PartitionRecord`.
    let before_4_0: Vec<Row> = rows
        .iter()
        .filter(|row| row["record"] == "PartitionRecord" && row["branches"].starts_with("3."))
        .map(|row| {
            let mut row = row.clone();
            row.insert("record".into(), "PartitionChangeRecord".into());
            row
        })
        .collect();
    assert_eq!(before_4_0.len(), 6);
    rows.extend(before_4_0);
    let mut expected = BTreeMap::new();
    for row in &rows {
        add_expected_versions(row, &mut expected);
    }
    // The rows above omit `RegisterBrokerRecord` on Kafka 4.2 at its unstable level 4.3-IV0, so fill the gap from a second table.
    for row in fact_table("metadata_versions.tsv") {
        let version = row["register_broker_rec_ver"].parse().expect("a number");
        let level = row["level"].parse().expect("a number");
        let key = (
            parse_branch(&row["branch"]),
            level,
            RecordKind::RegisterBroker,
        );
        assert_eq!(*expected.entry(key).or_insert(version), version, "{key:?}");
    }
    for line in ReleaseLine::ALL {
        for info in FeatureTable::for_line(line).metadata_versions {
            for &kind in RecordKind::ALL {
                assert_eq!(
                    record_version_for(line, kind, MetadataVersion(info.version.0)),
                    expected.get(&(line, info.version.0, kind)).copied(),
                    "{} at {} on {line}",
                    kind.name(),
                    info.name,
                );
            }
        }
    }
}
