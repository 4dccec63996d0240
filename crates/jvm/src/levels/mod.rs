//! Queries Kafka jars for their feature levels and record versions, and compares them with a release line such as 4.4.

mod listing;
mod notes;
#[cfg(test)]
mod tests;

use std::fs;
use std::path::Path;
use std::sync::OnceLock;

use listing::Listing;
use node::external::DriverError;
pub(crate) use notes::describe;
use records::build::Build;
use records::feature::ReleaseLine;

use crate::cache;
use crate::jdk::{join_class_path, printed, run_helper};
use crate::jvm::{NEEDS_JDK, failure_reason};
use crate::launch::Launcher;

const FILE_NAME: &str = "listing";

/// The feature levels and record versions of the jars. `builds` caches the result of `custom_build` for each release line.
pub(crate) struct Levels {
    listing: Listing,
    builds: [OnceLock<Result<Option<&'static Build>, DriverError>>; ReleaseLine::ALL.len()],
}

fn write_listing(launcher: &Launcher, folder: &Path) -> Result<(), DriverError> {
    let classes = folder.join("classes");
    fs::write(&classes, launcher.class_path.kafka_class_files().join("\n"))
        .map_err(cache::write_error)?;
    let class_path = join_class_path(launcher.java_class_path())?;
    let output = run_helper(
        class_path,
        "kraftsim.Versions",
        &[&classes, &folder.join(FILE_NAME)],
    )
    .map_err(|error| DriverError(format!("java does not start: {error}; {NEEDS_JDK}")))?;
    if !output.status.success() {
        let cause = failure_reason(&printed(&output));
        return Err(DriverError(format!(
            "the JVM cannot list the feature levels and records ({}): {cause}",
            output.status
        )));
    }
    launcher.class_path.check_unchanged()?;
    fs::remove_file(classes).map_err(cache::write_error)
}

impl Levels {
    /// Reads the levels from the cache, or runs `Versions.java` on a cache miss.
    pub(crate) fn read(launcher: &Launcher) -> Result<Self, DriverError> {
        let folder = cache::get_or_create(&format!("levels-{}", launcher.digest()), |folder| {
            write_listing(launcher, folder)
        })?;
        let text = fs::read_to_string(folder.join(FILE_NAME)).ok();
        let listing = text.and_then(|text| Listing::parse(text.leak()));
        let corrupt_cache_error = || {
            DriverError(format!(
                "the feature levels in {} cannot be read; delete that folder",
                folder.display()
            ))
        };
        Ok(Levels {
            listing: listing.ok_or_else(corrupt_cache_error)?,
            builds: Default::default(),
        })
    }

    /// Returns the feature table and new records of the jars; `None` if the jars do not differ from `line`.
    pub(crate) fn custom_build(
        &self,
        line: ReleaseLine,
    ) -> Result<Option<&'static Build>, DriverError> {
        self.builds[line as usize]
            .get_or_init(|| self.listing.register_build(line))
            .clone()
    }
}
