//! Finds the jars in a directory, and the modelled release that is nearest to them.

use std::path::{Path, PathBuf};

use node::external::DriverError;
use releases::Release;

/// The modules without which no controller starts, by the beginning of their file names.
const MODULES: [&str; 4] = [
    "kafka-clients-",
    "kafka-raft-",
    "kafka-metadata-",
    "kafka_2.",
];
const OLDEST_LINE: (u32, u32) = (3, 9);

/// The jars of one build.
#[derive(Debug)]
pub(crate) struct Directory {
    /// Absolute and sorted.
    pub(crate) jars: Vec<PathBuf>,
    pub(crate) base: Release,
}

pub(crate) fn name_of(jar: &Path) -> &str {
    jar.file_name()
        .and_then(|name| name.to_str())
        .unwrap_or_default()
}

impl Directory {
    pub(crate) fn read(path: &Path) -> Result<Self, DriverError> {
        let unreadable = |error| DriverError(format!("the directory cannot be read: {error}"));
        let entries = std::path::absolute(path)
            .and_then(std::fs::read_dir)
            .map_err(unreadable)?;
        let mut jars: Vec<PathBuf> = entries
            .map(|entry| Ok(entry?.path()))
            .collect::<Result<_, _>>()
            .map_err(unreadable)?;
        let is_code = |name: &str| {
            let stem = name.strip_suffix(".jar");
            stem.is_some_and(|stem| {
                !["-sources", "-javadoc", "-test", "-test-fixtures"]
                    .iter()
                    .any(|end| stem.ends_with(end))
            })
        };
        jars.retain(|jar| is_code(name_of(jar)));
        jars.sort();
        let mut versions = Vec::new();
        for module in MODULES {
            let rests = jars
                .iter()
                .filter_map(|jar| name_of(jar).strip_prefix(module)?.strip_suffix(".jar"));
            let found: Vec<&str> = rests
                .filter(|rest| rest.starts_with(|first: char| first.is_ascii_digit()))
                .collect();
            match found[..] {
                [version] => versions.push(version.to_owned()),
                [] => return Err(DriverError(format!("it has no {module}*.jar"))),
                _ => {
                    return Err(DriverError(format!(
                        "it has several {module}*.jar, of which Java would use only one"
                    )));
                }
            }
        }
        let version = versions.swap_remove(0);
        let base = nearest(&version).ok_or_else(|| {
            DriverError(format!(
                "its jars are of Kafka {version}, and real nodes need 3.9 or later"
            ))
        })?;
        Ok(Directory { jars, base })
    }
}

fn numbers(version: &str) -> Option<(u32, u32, u32)> {
    let mut parts = version.split(['.', '-']).map(str::parse);
    Some((
        parts.next()?.ok()?,
        parts.next()?.ok()?,
        parts.next()?.ok()?,
    ))
}

/// The newest modelled release that is not newer than this version.
fn nearest(version: &str) -> Option<Release> {
    let own = match numbers(version)? {
        // Confluent's builds have the major version plus four, and their own patch numbers.
        (major, minor, _) if version.ends_with("-ccs") => (major.checked_sub(4)?, minor, u32::MAX),
        own => own,
    };
    let mut all = Release::ALL.into_iter();
    all.rfind(|release| numbers(release.name()).is_some_and(|known| known <= own))
        .filter(|_| (own.0, own.1) >= OLDEST_LINE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_build_gets_the_newest_release_that_is_not_newer() {
        for (version, expected) in [
            ("4.0.2", Some(Release::V4_0_2)),
            ("4.1.9-SNAPSHOT", Some(Release::V4_1_2)),
            ("4.5.0-SNAPSHOT", Some(Release::V4_4_0)),
            ("8.0.1-0-ccs", Some(Release::V4_0_2)),
            ("3.8.1", None),
            ("trunk", None),
        ] {
            assert_eq!(nearest(version), expected, "{version}");
        }
    }

    #[test]
    fn each_module_is_there_exactly_once() {
        let dir = tempfile::tempdir().unwrap();
        let add = |name: &str| std::fs::write(dir.path().join(name), "").unwrap();
        for name in [
            "kafka-clients-4.3.1",
            "kafka-clients-4.3.1-test",
            "kafka-raft-4.3.1",
            "kafka-metadata-4.3.1",
        ] {
            add(&format!("{name}.jar"));
        }
        assert!(Directory::read(dir.path()).is_err());
        add("kafka_2.13-4.3.1.jar");
        let read = Directory::read(dir.path()).unwrap();
        assert_eq!((read.base, read.jars.len()), (Release::V4_3_1, 4));
        add("kafka-raft-4.4.0.jar");
        assert!(Directory::read(dir.path()).is_err());
    }
}
