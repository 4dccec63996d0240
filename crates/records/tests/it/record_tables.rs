//! Compares the schemas of records with every row of the TSV files in `tests/kafka-recordings/tables`, which were extracted from Kafka's releases.

use std::collections::BTreeMap;

use records::control::ControlKind;
use records::feature::{FeatureTable, ReleaseLine};
use records::metadata::{RecordKind, record_version_for, valid_versions};
use records::{FieldKind, StructSchema};

use crate::common::{
    FlatField, Row, assert_column, fact_table, field_type_name, flatten, json_path, number,
    or_dash, parse_branch, schema_default_json, table_default_json,
};

fn kind_named(name: &str) -> RecordKind {
    let mut all = RecordKind::ALL.iter().copied();
    all.find(|kind| kind.name() == name).expect(name)
}

fn check_field(field: &FlatField, row: &Row, type_column: &str) {
    let schema = field.schema;
    assert_eq!(field.path, json_path(&row["field"]), "{row:?}");
    assert_column(row, type_column, field_type_name(&schema.kind));
    assert_column(row, "versions", format!("{}+", schema.since));
    let is_nullable = matches!(schema.kind, FieldKind::Nullable(_));
    assert_column(
        row,
        "nullable",
        or_dash(is_nullable.then_some(&row["versions"])),
    );
    if row["default"] != "struct" {
        assert_eq!(
            schema_default_json(schema),
            table_default_json(&row["default"]),
            "{row:?}"
        );
    }
}

fn version_range((low, high): (i16, i16)) -> String {
    if low == high {
        low.to_string()
    } else {
        format!("{low}-{high}")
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
        assert_column(row, "api_key", kind.api_key());
        assert_column(row, "flexible", "0+");
        assert_eq!(RecordKind::from_api_key(kind.api_key()), Some(kind));
        for line in ReleaseLine::ALL {
            let valid = valid_versions(line, kind).map(version_range);
            assert_column(row, &format!("valid_{line}"), or_dash(valid));
        }
    }
    assert_eq!(record_count, RecordKind::ALL.len());
    for kind in RecordKind::ALL {
        let rows = fields.get(kind.name()).map_or(&[][..], Vec::as_slice);
        let schema_fields = flatten(kind.schema(), "");
        assert_eq!(
            schema_fields.len(),
            rows.len(),
            "number of fields of {}",
            kind.name()
        );
        for (index, (field, row)) in schema_fields.iter().zip(rows).enumerate() {
            check_field(field, row, "type");
            assert_column(row, "order", index);
            assert_column(row, "ignorable", "-");
            assert_column(row, "api_key", kind.api_key());
            let tag = field.schema.tag;
            assert_column(row, "tag", or_dash(tag));
            assert_column(row, "tagged", or_dash(tag.map(|_| &row["versions"])));
            for line in ReleaseLine::ALL {
                let is_present =
                    valid_versions(line, *kind).is_some_and(|(_, high)| field.schema.since <= high);
                let valid = or_dash(is_present.then_some(&row["versions"]));
                assert_column(row, &format!("valid_{line}"), valid);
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
        let Some(kind) = ControlKind::from_type_id(number(row, "type")) else {
            assert_column(row, "value_schema", "-");
            continue;
        };
        assert_column(row, "value_schema", kind.schema().name);
        assert_column(row, "key_hex", format!("{:08x}", kind.type_id()));
        assert_column(row, "versions", version_range((0, kind.newest_version())));
        assert_column(row, "flexible", "0+");
        schemas.insert(&row["name"], kind.schema());
    }
    assert_eq!(schemas.len(), ControlKind::ALL.len());
    for (name, schema) in schemas {
        let schema_fields = flatten(schema, "");
        assert_eq!(
            schema_fields.len(),
            fields[name].len(),
            "number of fields of {name}"
        );
        for (field, row) in schema_fields.iter().zip(&fields[name]) {
            check_field(field, row, "field_type");
        }
    }
}

/// The `metadata.version` level with this name on `line`, or else on the newest release line that has it.
fn level_named(line: ReleaseLine, name: &str) -> i16 {
    let lines = std::iter::once(line).chain(ReleaseLine::ALL.into_iter().rev());
    let mut levels =
        lines.filter_map(|line| FeatureTable::for_line(line).metadata_version_named(name));
    levels.next().expect(name).version.0
}

/// Expands a row of `metadata_record_versions.tsv` into one expected version per release line and level.
fn add_expected_versions(row: &Row, expected: &mut BTreeMap<(ReleaseLine, i16, RecordKind), i16>) {
    let kind = kind_named(&row["record"]);
    let lines: Vec<ReleaseLine> = match row["branches"].as_str() {
        "all" => ReleaseLine::ALL.to_vec(),
        list => list.split(',').map(parse_branch).collect(),
    };
    let version = number(row, "version_written");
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
        let version = number(&row, "register_broker_rec_ver");
        let level = number(&row, "level");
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
                    record_version_for(line, kind, info.version),
                    expected.get(&(line, info.version.0, kind)).copied(),
                    "{} at {} on {line}",
                    kind.name(),
                    info.name,
                );
            }
        }
    }
}
