//! Audits: the expensive part of the invariant SNAP-3 (images and snapshots match the log). An audit compares all metadata
//! with the reference model, and loads snapshots with other releases.

use image::{Delta, Dialect, MetadataImage};
use records::build::{Build, Schemas};
use records::feature::{METADATA_VERSION, MetadataVersion, UnstableFeatureVersions};
use records::metadata::{ConfigRecord, VersionedRecord, record_version_for};
use releases::{Rules, SupportedConfigs};

use crate::content::custom_builds_for_version;
use crate::controller_model::{Difference, State};
use crate::inspection::Inspection;
use crate::logs::Logs;
use crate::model_history::{KnownLog, is_droppable};
use crate::observation::ObservedImage;
use crate::{Breach, Context, Skip};

/// Handles an audit that a scenario or a search asks for.
pub(crate) fn check(cx: &mut Context<'_>, event: &Inspection<'_>) -> Result<(), Breach> {
    let offset = match *event {
        Inspection::AuditedImage(view) => view.offset,
        Inspection::AuditedSnapshot { end, .. } => end - 1,
        _ => return Ok(()),
    };
    let is_known = offset < cx.logs.committed_end() && obstacle(cx.logs, offset).is_none();
    let Some(log) = known_log(cx.logs).filter(|_| is_known) else {
        return Ok(());
    };
    cx.coverage.mark();
    let mut model = cx.logs.replays().model.clone();
    let state = model.replay_to(log, offset).stable();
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
pub(crate) fn of_image(state: &State, view: &ObservedImage<'_>) -> Result<(), Breach> {
    let Some(Difference {
        text: difference,
        key,
    }) = state.difference(&without_droppable_configs(view))
    else {
        return Ok(());
    };
    let offset = view.offset;
    Err(with_key(Breach::ReplayDiffers { offset, difference }, key))
}

/// Compares the encoded records of a snapshot with the model's `state` before `end`.
pub(crate) fn of_snapshot(
    state: &State,
    end: i64,
    values: &[impl AsRef<[u8]>],
    readers: &[Rules],
) -> Result<(), Breach> {
    let Some(Difference {
        text: difference,
        key,
    }) = find_snapshot_difference(state, values, readers)
    else {
        return Ok(());
    };
    Err(with_key(Breach::SnapshotDiffers { end, difference }, key))
}

fn with_key(breach: Breach, key: Option<String>) -> Breach {
    match key {
        Some(key) => breach.with_difference(key),
        None => breach,
    }
}

/// Why the model cannot compute the state after the record at `offset`; `None` if it can.
pub(crate) fn obstacle(logs: &Logs, offset: i64) -> Option<Skip> {
    let replays = logs.replays();
    match replays.initial_records().filter(|_| logs.has_all_batches()) {
        None => Some(Skip::LargeInput),
        Some((first_offset, _)) if offset < first_offset - 1 => Some(Skip::Replay),
        Some(_) => replays
            .unknown_keys
            .has_changed_keys(offset)
            .then_some(Skip::UnknownEffect),
    }
}

/// What the model replays; `None` if the metadata before the log are not known as records.
pub(crate) fn known_log(logs: &Logs) -> Option<KnownLog<'_>> {
    let (first_offset, initial_records) = logs.replays().initial_records()?;
    Some((first_offset, initial_records, logs.committed()))
}

fn without_droppable_configs(view: &ObservedImage<'_>) -> MetadataImage {
    let mut image = view.image.clone();
    let dialect = Dialect {
        supported_configs: SupportedConfigs::All,
        ..Dialect::from_rules(view.rules)
    };
    let configs = view.image.configs().iter();
    for (resource_type, resource, name, _) in
        configs.filter(|(kind, _, name, _)| !SupportedConfigs::in_every_release(*kind, name))
    {
        let removal = ConfigRecord {
            resource_type,
            resource_name: resource.to_owned(),
            name: name.to_owned(),
            value: None,
            ..ConfigRecord::default()
        };
        let result = image.apply(
            &VersionedRecord::new(0, removal),
            &dialect,
            &mut Delta::default(),
        );
        result.expect("a config record always applies");
    }
    image
}

/// Loads a snapshot with each of `readers` that supports its feature levels. Returns the first error or difference from `state`.
fn find_snapshot_difference(
    state: &State,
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
            Ok(image) => state.difference(&image)?,
            Err(error) => error.into(),
        };
        difference.text = format!("as {} reads it, {}", rules.release, difference.text);
        Some(difference)
    })
}

/// The rules of a custom build that supports the finalized levels although the release that it is based on does not.
fn custom_build_rules(state: &State, readers: &[Rules]) -> Option<Rules> {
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
    state: &State,
    records: &[VersionedRecord],
    rules: &Rules,
) -> Option<Difference> {
    let (mut image, dialect) = (MetadataImage::default(), Dialect::from_rules(rules));
    let result = records
        .iter()
        .try_for_each(|record| image.apply(record, &dialect, &mut Delta::default()));
    result.map_or_else(
        |error| Some(error.to_string().into()),
        |()| state.difference(&image),
    )
}

/// Whether the release supports all finalized levels, in which case a rollback to it must work (KIP-778).
fn supports_levels(rules: &Rules, state: &State) -> bool {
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
    state: &State,
    records: &[VersionedRecord],
    rules: &Rules,
) -> Result<MetadataImage, String> {
    let (mut image, dialect) = (MetadataImage::default(), Dialect::from_rules(rules));
    let version = MetadataVersion(state.level(METADATA_VERSION));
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
