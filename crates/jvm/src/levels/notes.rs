//! Describes how the feature levels and record versions of a Kafka build differ from those of its published release line.

use records::build::Build;
use records::feature::{FeatureTable, UnstableFeatureVersions};

pub(crate) fn describe(build: &Build) -> Vec<String> {
    let (actual, published) = (&build.features, FeatureTable::for_line(build.features.line));
    let [stable, published_stable] = [actual, published]
        .map(|table| table.supported_features(UnstableFeatureVersions::Disabled));
    let [all, published_all] =
        [actual, published].map(|table| table.supported_features(UnstableFeatureVersions::Enabled));
    let (line, mut notes) = (actual.line, Vec::new());
    for feature @ (name, range) in &stable {
        if !published_stable.contains(feature) {
            let levels = format!("{} to {}", range.min, range.max);
            notes.push(format!(
                "{name} has the production levels {levels}, unlike in {line}"
            ));
        }
    }
    for (name, _) in &published_stable {
        if stable.iter().all(|(other, _)| other != name) {
            notes.push(format!("{name} has no production level, unlike in {line}"));
        }
    }
    // If the build has new records, report even the unstable levels that are published, because a new record may require one.
    let is_relevant = |feature| !published_all.contains(feature) || !build.records.is_empty();
    for (name, range) in all
        .iter()
        .filter(|feature| !stable.contains(feature) && is_relevant(feature))
    {
        notes.push(format!("{name} {} is unstable, so no generated run finalizes it; make it a production level to test it", range.max));
    }
    notes.extend(build.records.iter().map(|record| {
        let limitation = match record.shape {
            Some(_) => "its new fields are not checked",
            None => "it is carried as bytes, and its meaning is not checked",
        };
        format!(
            "{line} has no {} of version {}: {limitation}",
            record.type_name, record.version
        )
    }));
    notes
}
