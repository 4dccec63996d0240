//! TOOL-3: the storage tool changes only what it was asked to format.

use raft_log::checkpoint::ZERO_CHECKPOINT_PATH;

use super::{Check, Fact, Promise};
use crate::inspection::{FormattedDirectory, FormattedFiles};
use crate::{Breach, Context};

const META_PROPERTIES: &str = config::meta_properties::FILE_NAME;
const LEGACY_FILE: &str = raft_log::legacy::FILE_NAME;

#[derive(Clone, Debug, Default)]
pub(crate) struct FormatChangesNoMore;

impl Promise for FormatChangesNoMore {
    const CHECK: Check = Check {
        id: "TOOL-3",
        statement: "The storage tool changes only the log directories without a meta.properties. Each gets that file, a controller's \
            metadata log directory gets bootstrap records, and no other directory gets a zero checkpoint. A modelled tool that \
            uses the zero checkpoint writes no bootstrap.checkpoint.",
        details: "",
        source: "KIP-631; KIP-785; KIP-858; KIP-1170",
        input: "a run of the storage tool",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let Fact::FormattedFiles(files) = *fact else {
            return Ok(());
        };
        cx.coverage.mark();
        check_files(files)
    }
}

fn check_files(files: &FormattedFiles) -> Result<(), Breach> {
    for (file, exists) in &files.changed {
        // One log directory can be inside another.
        let directories = files.directories.iter();
        let parents =
            directories.filter_map(|directory| Some((directory, directory.name_of(file)?)));
        let parent = parents.min_by_key(|(_, name)| name.len());
        let Some((directory, name)) = parent.filter(|(directory, _)| !directory.was_formatted)
        else {
            return Err(Breach::FormatChangedFile { file: file.clone() });
        };
        // A run that has failed leaves temporary files, and the next one replaces them.
        let is_temporary = name.rsplit('.').next() == Some("tmp");
        let is_called_for = name == META_PROPERTIES
            || name == LEGACY_FILE && !(files.forbids_legacy_file && *exists)
            || directory.is_of_controller_log && name == ZERO_CHECKPOINT_PATH
            || is_temporary && !exists;
        if files.has_succeeded && !is_called_for {
            return Err(Breach::FormatWroteFile { file: file.clone() });
        }
    }
    let directories = files.directories.iter();
    for directory in directories.filter(|directory| files.has_succeeded && !directory.was_formatted)
    {
        let is_written = |name: &str| {
            let mut changed = files.changed.iter();
            changed.any(|(file, exists)| *exists && directory.name_of(file) == Some(name))
        };
        let missing = if !is_written(META_PROPERTIES) {
            META_PROPERTIES
        } else if directory.is_of_controller_log && !directory.has_bootstrap_file {
            "bootstrap records"
        } else {
            continue;
        };
        let directory = directory.path.clone();
        return Err(Breach::FormatOmittedFile { directory, missing });
    }
    Ok(())
}

impl FormattedDirectory {
    /// The path of `file` within this directory; `None` if it is elsewhere.
    fn name_of<'a>(&self, file: &'a str) -> Option<&'a str> {
        let rest = file.strip_prefix(self.path.trim_end_matches('/'))?;
        rest.strip_prefix('/')
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Symptom;

    const ZERO: &str = "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";

    /// The symptom if the tool changes these files of a controller, whose metadata log is in `/data`. The tool that formats
    /// all directories is one that writes only the zero checkpoint.
    fn symptom(formatted: &[&str], changed: &[(&str, &str)]) -> Option<Symptom> {
        let directories = ["/data", "/data/added"].map(|path| FormattedDirectory {
            path: path.to_owned(),
            was_formatted: formatted.contains(&path),
            is_of_controller_log: path == "/data",
            has_bootstrap_file: changed.contains(&(path, ZERO)),
        });
        let forbids_legacy_file = formatted.is_empty();
        let changed = changed.iter();
        let files = FormattedFiles {
            forbids_legacy_file,
            directories: directories.to_vec(),
            changed: changed
                .map(|(path, name)| (format!("{path}/{name}"), true))
                .collect(),
            has_succeeded: true,
        };
        check_files(&files).err().map(|breach| breach.symptom())
    }

    #[test]
    fn an_added_disk_gets_only_its_own_files() {
        let with = |file| symptom(&["/data"], &[("/data/added", META_PROPERTIES), file]);
        assert_eq!(with(("/data/added", LEGACY_FILE)), None);
        assert_eq!(with(("/data", ZERO)), Some(Symptom::FormatChangedFile));
        assert_eq!(with(("/other", ZERO)), Some(Symptom::FormatChangedFile));
        assert_eq!(with(("/data/added", ZERO)), Some(Symptom::FormatWroteFile));
    }

    #[test]
    fn every_new_directory_gets_its_files() {
        let files = [
            ("/data", ZERO),
            ("/data", META_PROPERTIES),
            ("/data/added", META_PROPERTIES),
        ];
        assert_eq!(symptom(&[], &files), None);
        let with_legacy_file = [&files[..], &[("/data", LEGACY_FILE)]].concat();
        assert_eq!(
            symptom(&[], &with_legacy_file),
            Some(Symptom::FormatWroteFile)
        );
        for part in [&files[1..], &files[..2]] {
            assert_eq!(symptom(&[], part), Some(Symptom::FormatOmittedFile));
        }
    }
}
