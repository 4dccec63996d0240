//! The definitions of the keys of `server.properties` in a release: types, defaults, valid values, and constraints between keys.
//!
//! `data/definitions.tsv` is generated from Kafka's jars (`cargo xtask release`). `data/relations.tsv` comes
//! from `KafkaConfig`, `GroupCoordinatorConfig` and `ShareGroupConfig` of each Kafka branch.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use crate::Release;

/// The keys that a release knows.
#[derive(Debug)]
pub struct Definitions {
    rows: Vec<Definition>,
    /// Sorted `(key length, key, row index)` entries. The length comes first to avoid most string comparisons.
    by_key: Vec<(usize, &'static str, usize)>,
    /// Indexes into `rows` of the keys that have no default.
    required: Vec<usize>,
    relations: Vec<Relation>,
    /// For each key, the indexes into `relations` of those that mention it on either side.
    relations_by_key: BTreeMap<&'static str, Vec<usize>>,
}

pub(crate) const DEFINITIONS: &str = include_str!("../data/definitions.tsv");

/// The definition of one key, like Kafka's `ConfigDef.ConfigKey`.
#[derive(Clone, Debug, PartialEq)]
pub struct Definition {
    pub key: &'static str,
    pub kind: ValueKind,
    pub default: Default,
    pub valid: Validator,
}

/// The type of a value (`4.4:clients/…/common/config/ConfigDef.java`, `parseType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValueKind {
    /// `true` or `false` in upper or lower case.
    Boolean,
    Short,
    Int,
    Long,
    Double,
    /// Text without surrounding whitespace.
    String,
    /// Secret text without surrounding whitespace.
    Password,
    /// Items separated by commas.
    List,
    /// The name of a Java class.
    Class,
}

/// The default of a key, which applies if the file does not set it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Default {
    Required,
    /// The key is optional, and its value is null.
    Absent,
    Value(&'static str),
}

/// A restriction on the values of a key, like Kafka's `ConfigDef.Validator`.
#[derive(Clone, Debug, PartialEq)]
pub enum Validator {
    /// All values of the type.
    Any,
    /// An integer in `min..=max`, or equal to the special value `also`.
    Whole {
        min: i64,
        max: i64,
        also: Option<i64>,
    },
    Decimal {
        min: f64,
        max: f64,
    },
    NonEmpty,
    /// One of these strings.
    OneOf(Vec<&'static str>),
    /// One of these strings, ignoring case.
    OneOfAnyCase(Vec<&'static str>),
    /// A list whose items are among these strings.
    ListOf(Vec<&'static str>),
    /// A list without empty items. Duplicates are ignored, not rejected.
    Distinct {
        /// The allowed items; empty if any item is allowed.
        words: Vec<&'static str>,
        /// Whether the list must have at least one item.
        needs_item: bool,
    },
    /// `ID@HOST:PORT,…`
    Voters,
    /// `HOST:PORT,…`
    Servers,
    /// The name of a metadata.version, including the versions that predate `KRaft`.
    MetadataVersion,
}

/// A constraint `left OPERATOR right` on the value of the key `left`, such as being at most the value of another key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Relation {
    pub left: &'static str,
    /// The comparison operator.
    pub is: Comparison,
    /// Another key, a number, or (for [`Comparison::Names`]) a comma-separated list of names.
    pub right: &'static str,
}

/// The operator of a [`Relation`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    AtLeast,
    AtMost,
    Below,
    /// The length of the left list equals the right value.
    Counts,
    /// Every item of the left list is one of the names on the right, or looks like the name of a class.
    Names,
}

impl Comparison {
    /// The operator in words, such as `at least`.
    pub fn description(self) -> &'static str {
        match self {
            Comparison::AtLeast => "at least",
            Comparison::AtMost => "at most",
            Comparison::Below => "less than",
            Comparison::Counts => "a list of length",
            Comparison::Names => "classes, or among",
        }
    }
}

impl Definitions {
    /// The definitions of `release`. `Release::Kip1170`, a draft of that KIP, has the same definitions as 4.4.0.
    pub fn of(release: Release) -> &'static Definitions {
        static TABLES: [OnceLock<Definitions>; Release::ALL.len()] =
            [const { OnceLock::new() }; Release::ALL.len()];
        TABLES[release.index()].get_or_init(|| Definitions::parse(release.base()))
    }

    /// The definition of a key, with its position in the order in which Kafka checks the keys.
    pub fn get(&self, key: &str) -> Option<(usize, &Definition)> {
        let index = index_of(&self.by_key, key)?;
        Some((index, &self.rows[index]))
    }

    /// All keys, in Kafka's order.
    pub fn iter(&self) -> impl Iterator<Item = &Definition> {
        self.rows.iter()
    }

    /// The required keys, each with its position in Kafka's validation order.
    pub fn required(&self) -> impl Iterator<Item = (usize, &Definition)> {
        let required = self.required.iter();
        required.map(|index| (*index, &self.rows[*index]))
    }

    /// The relations that mention any of `keys`, in the order in which Kafka checks them.
    pub fn relations<'k>(&self, keys: impl Iterator<Item = &'k str>) -> Vec<&Relation> {
        let indexes = keys.filter_map(|key| self.relations_by_key.get(key));
        let indexes: BTreeSet<usize> = indexes.flatten().copied().collect();
        let relations = indexes.into_iter();
        relations.map(|index| &self.relations[index]).collect()
    }

    fn parse(release: Release) -> Definitions {
        let rows: Vec<Definition> = rows(DEFINITIONS, release)
            .map(|columns| parse_definition(&columns))
            .collect();
        let by_key = rows.iter().enumerate();
        let by_key = by_key.map(|(index, row)| (row.key.len(), row.key, index));
        let mut by_key: Vec<_> = by_key.collect();
        by_key.sort_unstable();
        let is_known =
            |operand: &str| operand.parse::<i64>().is_ok() || index_of(&by_key, operand).is_some();
        let relations: Vec<Relation> = parse_relations(release)
            .filter(|relation| {
                let lists_names = relation.is == Comparison::Names;
                is_known(relation.left) && (lists_names || is_known(relation.right))
            })
            .collect();
        let mut relations_by_key: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for (index, relation) in relations.iter().enumerate() {
            for key in [relation.left, relation.right] {
                relations_by_key.entry(key).or_default().push(index);
            }
        }
        let is_required = |row: &Definition| row.default == Default::Required;
        let required = rows.iter().enumerate().filter(|(_, row)| is_required(row));
        Definitions {
            required: required.map(|(index, _)| index).collect(),
            rows,
            by_key,
            relations,
            relations_by_key,
        }
    }
}

fn index_of(by_key: &[(usize, &str, usize)], key: &str) -> Option<usize> {
    let position =
        by_key.binary_search_by_key(&(key.len(), key), |(length, key, _)| (*length, key));
    position.ok().map(|position| by_key[position].2)
}

/// The rows of a TSV table that apply to `release`, without their last column, which is the release range `SINCE..UNTIL`.
pub(crate) fn rows(
    table: &'static str,
    release: Release,
) -> impl Iterator<Item = Vec<&'static str>> {
    let release = release.published();
    let covers_release = move |range: &str| {
        let (since, until) = range.split_once("..").unwrap_or(("", ""));
        let parse_release = |name: &str| name.parse::<Release>().expect("a table names releases");
        (since.is_empty() || parse_release(since) <= release)
            && (until.is_empty() || release <= parse_release(until))
    };
    table.lines().skip(1).filter_map(move |line| {
        let (columns, range) = line.rsplit_once('\t').expect("a table has columns");
        covers_release(range).then(|| columns.split('\t').collect())
    })
}

fn parse_relations(release: Release) -> impl Iterator<Item = Relation> {
    rows(include_str!("../data/relations.tsv"), release).map(|columns| Relation {
        left: columns[0],
        is: match columns[1] {
            ">=" => Comparison::AtLeast,
            "<=" => Comparison::AtMost,
            "<" => Comparison::Below,
            "counts" => Comparison::Counts,
            "names" => Comparison::Names,
            other => panic!("relations.tsv has the comparison {other}"),
        },
        right: columns[2],
    })
}

fn parse_definition(columns: &[&'static str]) -> Definition {
    let kind = match columns[1] {
        "BOOLEAN" => ValueKind::Boolean,
        "SHORT" => ValueKind::Short,
        "INT" => ValueKind::Int,
        "LONG" => ValueKind::Long,
        "DOUBLE" => ValueKind::Double,
        "STRING" => ValueKind::String,
        "PASSWORD" => ValueKind::Password,
        "LIST" => ValueKind::List,
        "CLASS" => ValueKind::Class,
        other => panic!("definitions.tsv has the type {other}"),
    };
    Definition {
        key: columns[0],
        kind,
        default: match columns[2] {
            "(required)" => Default::Required,
            "(none)" => Default::Absent,
            value => Default::Value(value),
        },
        valid: parse_validator(kind, columns[3]),
    }
}

fn parse_validator(kind: ValueKind, text: &'static str) -> Validator {
    let items = |list: &'static str| list.split(',').filter(|word| !word.is_empty()).collect();
    match text {
        "-" | "nonnull" => return Validator::Any,
        "nonempty" => return Validator::NonEmpty,
        "voters" => return Validator::Voters,
        "servers" => return Validator::Servers,
        "metadata-version" => return Validator::MetadataVersion,
        _ => {}
    }
    match text.split_once(':') {
        Some(("in", list)) => Validator::OneOf(items(list)),
        Some(("any-case", list)) => Validator::OneOfAnyCase(items(list)),
        Some(("list", list)) => Validator::ListOf(items(list)),
        Some((prefix, list)) => Validator::Distinct {
            words: items(list),
            needs_item: prefix.contains("nonempty"),
        },
        None => parse_range(kind, text),
    }
}

/// Parses `MIN..MAX` or `MIN..MAX,ALSO`. A missing bound means that there is no limit.
fn parse_range(kind: ValueKind, text: &str) -> Validator {
    let (range, also) = text.split_once(',').unwrap_or((text, ""));
    let (min, max) = range.split_once("..").expect("a range has two bounds");
    if kind == ValueKind::Double {
        return Validator::Decimal {
            min: min.parse().unwrap_or(f64::NEG_INFINITY),
            max: max.parse().unwrap_or(f64::INFINITY),
        };
    }
    Validator::Whole {
        min: min.parse().unwrap_or(i64::MIN),
        max: max.parse().unwrap_or(i64::MAX),
        also: also.parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_release_has_the_expected_number_of_keys() {
        let counts = Release::ALL.map(|release| Definitions::of(release).iter().count());
        assert_eq!(
            counts,
            [
                295, 313, 328, 328, 329, 306, 306, 306, 336, 336, 336, 341, 341, 342, 360, 360,
                361, 379, 379
            ]
        );
        let relations = Release::ALL.map(|release| {
            let definitions = Definitions::of(release);
            let keys = definitions.iter().map(|row| row.key);
            definitions.relations(keys).len()
        });
        let count_of = |release: Release| relations[release.index()];
        assert_eq!(
            (count_of(Release::V3_9_1), count_of(Release::V4_4_0)),
            (21, 50)
        );
    }

    #[test]
    fn the_definition_of_process_roles_depends_on_the_release() {
        let roles = |release| {
            Definitions::of(release)
                .get("process.roles")
                .unwrap()
                .1
                .clone()
        };
        assert_eq!(roles(Release::V3_9_2).default, Default::Value(""));
        assert_eq!(roles(Release::V4_1_2).default, Default::Required);
        assert_eq!(
            roles(Release::V4_4_0).valid,
            Validator::Distinct {
                words: vec!["broker", "controller"],
                needs_item: true
            }
        );
        assert_eq!(Definitions::of(Release::Kip1170).get("elr.enabled"), None);
    }
}
