//! Parses the feature levels and records that `Versions.java` lists for Kafka jars, and compares them with a release line such as 4.4.

use std::str::{FromStr, SplitWhitespace};

use node::external::DriverError;
use records::build::{Build, NewRecord, Shape};
use records::feature::{
    Feature, FeatureLevel, FeatureTable, MetadataChange, MetadataVersion, MetadataVersionInfo,
    ReleaseLine,
};
use records::metadata::{RecordKind, valid_versions};

type Tokens = SplitWhitespace<'static>;

/// All `metadata.version` levels, other feature levels and record versions of a set of jars.
#[derive(Debug)]
pub(crate) struct Listing {
    versions: Vec<MetadataVersionInfo>,
    latest_production: MetadataVersion,
    /// The name, the latest production level and the levels of each feature.
    features: Vec<(&'static str, i16, Vec<FeatureLevel>)>,
    records: Vec<NewRecord>,
}

fn parse_next<T: FromStr>(tokens: &mut Tokens) -> Option<T> {
    tokens.next()?.parse().ok()
}

fn parse_shape(tokens: &mut Tokens) -> Option<Shape> {
    Some(match tokens.next()? {
        "BOOLEAN" | "INT8" => Shape::Fixed(1),
        "INT16" | "UINT16" => Shape::Fixed(2),
        "INT32" | "UINT32" => Shape::Fixed(4),
        "INT64" | "FLOAT64" => Shape::Fixed(8),
        "UUID" => Shape::Fixed(16),
        "array" => Shape::Array(Box::new(parse_shape(tokens)?)),
        "nullable" => Shape::Nullable(Box::new(parse_shape(tokens)?)),
        "{" => {
            let mut fields = Vec::new();
            loop {
                match tokens.next()? {
                    "}" => break Shape::Struct(fields),
                    name => fields.push((name.to_owned(), parse_shape(tokens)?)),
                }
            }
        }
        name => name.starts_with("COMPACT_").then_some(Shape::Bytes)?,
    })
}

fn parse_version(tokens: &mut Tokens) -> Option<MetadataVersionInfo> {
    Some(MetadataVersionInfo {
        version: MetadataVersion(parse_next(tokens)?),
        name: tokens.next()?,
        changes_metadata: if parse_next(tokens)? {
            MetadataChange::Changed
        } else {
            MetadataChange::None
        },
        replica_fetch_version: parse_next(tokens)?,
        list_offsets_version: parse_next(tokens)?,
    })
}

fn parse_level(tokens: &mut Tokens) -> Option<FeatureLevel> {
    Some(FeatureLevel {
        level: parse_next(tokens)?,
        name: tokens.next()?,
        bootstrap_metadata_version: MetadataVersion(parse_next(tokens)?),
        dependencies: std::iter::from_fn(|| Some((tokens.next()?, parse_next(tokens)?)))
            .collect::<Vec<_>>()
            .leak(),
    })
}

fn parse_record(tokens: &mut Tokens) -> Option<NewRecord> {
    Some(NewRecord {
        api_key: parse_next(tokens)?,
        version: parse_next(tokens)?,
        type_name: parse_next(tokens)?,
        since: parse_next(tokens).map(MetadataVersion),
        shape: parse_shape(tokens),
    })
}

impl Listing {
    /// Parses a listing. Returns `None` if the text is damaged or incomplete.
    pub(crate) fn parse(text: &'static str) -> Option<Self> {
        let (lines, last) = text.strip_suffix('\n')?.rsplit_once("production ")?;
        let latest_production = MetadataVersion(last.trim_end().parse().ok()?);
        let mut listing = Listing {
            versions: Vec::new(),
            latest_production,
            features: Vec::new(),
            records: Vec::new(),
        };
        for line in lines.lines() {
            let tokens = &mut line.split_whitespace();
            match tokens.next()? {
                "version" => listing.versions.push(parse_version(tokens)?),
                "feature" => {
                    let feature = (tokens.next()?, parse_next(tokens)?, Vec::new());
                    listing.features.push(feature);
                }
                "level" => listing.features.last_mut()?.2.push(parse_level(tokens)?),
                "record" => listing.records.push(parse_record(tokens)?),
                _ => return None,
            }
        }
        let mut versions = listing.versions.iter();
        versions
            .any(|info| info.version == latest_production)
            .then_some(listing)
    }

    /// Registers the feature table and new records of the jars as a [`Build`]. Returns `None` if the jars do not differ from `line`.
    pub(crate) fn register_build(
        &self,
        line: ReleaseLine,
    ) -> Result<Option<&'static Build>, DriverError> {
        let published = FeatureTable::for_line(line);
        let (features, records) = (self.feature_table(published), self.new_records(line)?);
        Ok((features != *published || !records.is_empty())
            .then(|| Build::declare(features, records)))
    }

    /// The jars' feature table. Production levels keep their `published` definition, so jars that redefine one violate an invariant.
    fn feature_table(&self, published: &FeatureTable) -> FeatureTable {
        let versions = self.versions.iter().map(|info| {
            let entry = published
                .metadata_version(info.version)
                .filter(|_| published.is_production(info.version));
            *entry.unwrap_or(info)
        });
        let features = self
            .features
            .iter()
            .map(|(name, latest_production, levels)| {
                let known = published.feature(name);
                let levels = levels.iter().map(|level| {
                    let entry = known
                        .filter(|feature| level.level <= feature.latest_production)
                        .and_then(|feature| feature.level(level.level))
                        .filter(|entry| published.is_production(entry.bootstrap_metadata_version));
                    FeatureLevel {
                        ..*entry.unwrap_or(level)
                    }
                });
                Feature {
                    name,
                    latest_production: *latest_production,
                    levels: levels.collect::<Vec<_>>().leak(),
                }
            });
        let lowest = self.versions[0].version;
        let highest = self.versions[self.versions.len() - 1].version;
        FeatureTable {
            line: published.line,
            metadata_versions: versions.collect::<Vec<_>>().leak(),
            latest_production: self.latest_production,
            latest_testing: highest,
            minimum_supported: lowest,
            minimum_bootstrap: published.minimum_bootstrap.max(lowest),
            features: features.collect::<Vec<_>>().leak(),
        }
    }

    /// Returns the record types and versions that `line` lacks. Fails if a new version removes or changes a known field.
    fn new_records(&self, line: ReleaseLine) -> Result<Vec<NewRecord>, DriverError> {
        let mut new_records = Vec::new();
        for record in &self.records {
            // A build of an older line can use the api key that a later release has assigned to another record type.
            let is_same_type = |kind: &RecordKind| {
                kind.type_name() == record.type_name || valid_versions(line, *kind).is_some()
            };
            let Some(kind) = RecordKind::from_api_key(record.api_key).filter(is_same_type) else {
                new_records.push(NewRecord {
                    shape: None,
                    ..record.clone()
                });
                continue;
            };
            if valid_versions(line, kind).is_some_and(|(_, highest)| record.version <= highest) {
                continue;
            }
            let missing_field = record.shape.as_ref().map_or(Some("any field"), |shape| {
                shape.missing_field(kind, record.version)
            });
            if let Some(field) = missing_field {
                return Err(DriverError(format!(
                    "kraftsim cannot read {field} in version {} of {}: a new version may add fields, but must keep the names and \
                     types of the others",
                    record.version,
                    kind.name()
                )));
            }
            new_records.push(record.clone());
        }
        Ok(new_records)
    }
}
