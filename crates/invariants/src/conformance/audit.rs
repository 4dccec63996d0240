//! Audits: the expensive part of the invariant SNAP-3 (images and snapshots match the log). An audit compares all metadata
//! with the reference model, and loads snapshots with other releases.

use image::{Delta, Dialect, MetadataImage};
use records::build::{Build, Schemas};
use records::feature::{MetadataVersion, UnstableFeatureVersions};
use records::metadata::{MetadataRecord, VersionedRecord, record_version_for};
use releases::{Rules, SupportedConfigs};

use crate::content::custom_builds_for_version;
use crate::controller_model::Difference;
use crate::inspection::Inspection;
use crate::logs::Logs;
use crate::metadata::Metadata;
use crate::observation::ObservedImage;
use crate::{Breach, Context, Skip};

/// Handles an audit that a scenario or a search asks for.
#[inline]
pub(crate) fn check(cx: &mut Context<'_>, event: &Inspection<'_>) -> Result<(), Breach> {
    let offset = match *event {
        Inspection::AuditedImage(view) => view.offset,
        Inspection::AuditedSnapshot { end, .. } => end - 1,
        _ => return Ok(()),
    };
    if offset >= cx.logs.committed_end() || obstacle(cx.logs, offset).is_some() {
        return Ok(());
    }
    cx.coverage.mark();
    let replay = cx.logs.replays.reference.at(cx.logs.committed(), offset);
    let state = replay.stable();
    match *event {
        Inspection::AuditedImage(view) => of_image(state, &view),
        Inspection::AuditedSnapshot {
            end,
            values,
            readers,
        } => of_snapshot(state, end, values, readers),
        _ => Ok(()),
    }
}

/// Compares an image with the model's `state` at its offset.
pub(crate) fn of_image(state: &Metadata, view: &ObservedImage<'_>) -> Result<(), Breach> {
    let offset = view.offset;
    let difference = Difference::between(state, view.image);
    report(difference, |difference| Breach::ReplayDiffers {
        offset,
        difference,
    })
}

/// Compares the encoded records of a snapshot with the model's `state` before `end`.
pub(crate) fn of_snapshot(
    state: &Metadata,
    end: i64,
    values: &[impl AsRef<[u8]>],
    readers: &[Rules],
) -> Result<(), Breach> {
    let difference = find_snapshot_difference(state, values, readers);
    report(difference, |difference| Breach::SnapshotDiffers {
        end,
        difference,
    })
}

fn report(difference: Option<Difference>, breach: impl Fn(String) -> Breach) -> Result<(), Breach> {
    let Some(Difference { text, key }) = difference else {
        return Ok(());
    };
    Err(breach(text).with_difference(key))
}

/// Why the model cannot compute the state after the record at `offset`; `None` if it can.
pub(crate) fn obstacle(logs: &Logs, offset: i64) -> Option<Skip> {
    let replays = &logs.replays;
    match replays.initial_records().filter(|_| logs.has_all_batches()) {
        None => Some(Skip::LargeInput),
        Some((first_offset, _)) if offset < first_offset - 1 => Some(Skip::Replay),
        Some(_) => replays
            .unknown_keys
            .has_changed_keys(offset)
            .then_some(Skip::UnknownEffect),
    }
}

/// Whether some release drops this record.
fn is_droppable(record: &VersionedRecord) -> bool {
    matches!(&record.record, MetadataRecord::Config(config) if !SupportedConfigs::in_every_release(config.resource_type, &config.name))
}

/// Loads a snapshot with each of `readers` that supports its feature levels. Returns the first error or difference from `state`.
fn find_snapshot_difference(
    state: &Metadata,
    encoded_records: &[impl AsRef<[u8]>],
    readers: &[Rules],
) -> Option<Difference> {
    let records: Result<Vec<_>, _> = encoded_records
        .iter()
        .map(|value| Schemas::Declared.decode(value.as_ref()))
        .collect();
    let mut records = match records {
        Ok(records) => records,
        Err(error) => return Some(format!("a record cannot be decoded: {error}").into()),
    };
    records.retain(|record| !is_droppable(record));
    let mut capable_readers = readers.iter().filter(|rules| supports_levels(rules, state));
    // A custom Kafka build and a later release may give one level different meanings, so check custom records only with that build.
    let is_custom_record = |record: &VersionedRecord| {
        record.as_opaque().is_some() || custom_builds_for_version(record).next().is_some()
    };
    if let Some(rules) = custom_build_rules(state, readers)
        && (capable_readers.clone().next().is_none() || records.iter().any(is_custom_record))
    {
        return difference_in_custom_build(state, &records, &rules);
    }
    // Most readers load the same image, which needs only one comparison.
    let mut equal_hash = None;
    capable_readers.find_map(|rules| {
        let mut difference = match load(state, &records, rules) {
            Ok(image) if equal_hash.replace(image.hash()) == Some(image.hash()) => return None,
            Ok(image) => Difference::between(state, &image)?,
            Err(error) => error.into(),
        };
        difference.text = format!("as {} reads it, {}", rules.release, difference.text);
        Some(difference)
    })
}

/// The rules of a custom build that supports the finalized levels although the release that it is based on does not.
fn custom_build_rules(state: &Metadata, readers: &[Rules]) -> Option<Rules> {
    Build::all().find_map(|build| {
        let base_rules = readers
            .iter()
            .rfind(|rules| rules.features.line == build.features.line)?;
        let mut rules = base_rules.clone();
        rules.features = &build.features;
        (supports_levels(&rules, state) && !supports_levels(base_rules, state)).then_some(rules)
    })
}

fn difference_in_custom_build(
    state: &Metadata,
    records: &[VersionedRecord],
    rules: &Rules,
) -> Option<Difference> {
    let (mut image, dialect) = (MetadataImage::default(), Dialect::from_rules(rules));
    for record in records {
        if let Err(error) = image.apply(record, &dialect, &mut Delta::default()) {
            return Some(error.to_string().into());
        }
    }
    Difference::between(state, &image)
}

/// Whether the release supports all finalized levels, in which case a rollback to it must work (KIP-778).
fn supports_levels(rules: &Rules, state: &Metadata) -> bool {
    let supported = rules
        .features
        .supported_features(UnstableFeatureVersions::Disabled);
    state.finalized().all(|(feature, level)| {
        let mut ranges = supported.iter();
        ranges.any(|(name, range)| *name == feature && range.contains(level))
    })
}

/// Loads the records of a snapshot as the release does.
fn load(
    state: &Metadata,
    records: &[VersionedRecord],
    rules: &Rules,
) -> Result<MetadataImage, String> {
    let (mut image, dialect) = (MetadataImage::default(), Dialect::from_rules(rules));
    let version = MetadataVersion(state.version());
    let mut delta = Delta::default();
    for record in records {
        if let Some(unknown) = record.as_opaque() {
            return Err(format!("{} is not a known type", unknown.type_name));
        }
        let kind = record.record.kind();
        let max_record_version = |version| record_version_for(rules.features.line, kind, version);
        // Skip the version check for record types that this release reads but never writes.
        if max_record_version(MetadataVersion(i16::MAX)).is_some()
            && Some(record.version) > max_record_version(version)
        {
            let (name, record_version) = (kind.name(), record.version);
            return Err(format!(
                "metadata.version {} has no {name} of version {record_version}",
                version.0
            ));
        }
        let result = image.apply(record, &dialect, &mut delta);
        result.map_err(|error| error.to_string())?;
    }
    Ok(image)
}
