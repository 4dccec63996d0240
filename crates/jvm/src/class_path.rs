//! Resolves the class path of a Kafka build, and finds the classes that differ between two builds.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use determinism::Digest;
use itertools::iproduct;
use node::external::DriverError;
use releases::Release;

use crate::class_file::{ClassFile, class_name};
use crate::entry::{Entry, has_extension, list_files_recursively, name_of, read_error};
use crate::patch::{Patch, Side};
use crate::{maven, version};

/// The modules that a controller needs: the prefix of the jar name, and a class that identifies the module in any other jar or directory.
const REQUIRED_MODULES: [(&str, &str); 4] = [
    ("kafka-clients-", "org/apache/kafka/common/Uuid.class"),
    ("kafka-raft-", "org/apache/kafka/raft/RaftClient.class"),
    (
        "kafka-metadata-",
        "org/apache/kafka/controller/Controller.class",
    ),
    ("kafka_2.", "kafka/Kafka.class"),
];
const PACKAGES: [&str; 2] = ["org/apache/kafka/", "kafka/"];
const VERSION_FILE: &str = "kafka/kafka-version.properties";
const ADVICE: &str = "name the directory `libs` of a build of Kafka, a version such as 4.4.0, or a class path such as classes:4.4.0";

/// Splits a class path into its unexpanded parts. A separator at the end is ignored.
fn split_parts(class_path: &Path) -> Vec<PathBuf> {
    let mut parts: Vec<PathBuf> = std::env::split_paths(class_path).collect();
    parts.pop_if(|last| last.as_os_str().is_empty());
    parts
}

/// Returns the Kafka versions (such as `4.4.0`) on the class path that are not cached yet, and that Maven must download.
pub fn releases_to_fetch(class_path: &Path) -> Vec<String> {
    let parts = split_parts(class_path);
    let versions = parts.iter().filter_map(|part| maven::as_version(part));
    versions
        .filter(|version| maven::needs_download(version))
        .map(str::to_owned)
        .collect()
}

/// The version in the file name of `jar`; `None` if the jar does not belong to `module`.
fn version_of<'a>(jar: &'a Path, module: &str) -> Option<&'a str> {
    let rest = name_of(jar).strip_circumfix(module, ".jar")?;
    rest.starts_with(|first: char| first.is_ascii_digit())
        .then_some(rest)
}

/// Reads the jars in a directory, sorted by name, except source, javadoc and test jars.
fn read_jars(directory: &Path) -> Result<Vec<Entry>, DriverError> {
    let children = std::fs::read_dir(directory)
        .and_then(|children| children.map(|child| Ok(child?.path())).collect());
    let mut jars: Vec<PathBuf> = children.map_err(|error| read_error(directory, &error))?;
    let is_code = |stem: &str| {
        !["-sources", "-javadoc", "-test", "-test-fixtures"]
            .iter()
            .any(|end| stem.ends_with(end))
    };
    jars.retain(|jar| {
        !name_of(jar).starts_with('.') && name_of(jar).strip_suffix(".jar").is_some_and(is_code)
    });
    jars.sort();
    for (module, _) in REQUIRED_MODULES {
        let versions = jars.iter().filter_map(|jar| version_of(jar, module));
        if versions.count() > 1 {
            return Err(DriverError(format!(
                "{} has several {module}*.jar, of which Java would use only one",
                directory.display()
            )));
        }
    }
    jars.iter().map(|jar| Entry::jar(jar)).collect()
}

/// Reads a directory of classes or resources. Rejects a wrong layout, in which Java would silently miss the user's classes.
fn read_class_directory(directory: &Path) -> Result<Entry, DriverError> {
    let names = list_files_recursively(directory).map_err(|error| read_error(directory, &error))?;
    let has_other_files = ["java", "scala", "jar"]
        .iter()
        .any(|kind| has_any(&names, kind));
    if !has_any(&names, "class") && (names.is_empty() || has_other_files) {
        let message = format!(
            "{} has neither jars nor compiled classes",
            directory.display()
        );
        return Err(DriverError(message));
    }
    let entry = Entry::directory(directory, names)?;
    if let Some(file) = entry.class_files().next()
        && let Some(class) = ClassFile::parse(&entry.read(file)?)
        && let expected = format!("{}.class", class.name)
        && file != expected
    {
        let remedy = match file.strip_suffix(&expected) {
            Some(root) => format!("its class directory is {}", directory.join(root).display()),
            None => format!("it must be {expected} below the entry"),
        };
        return Err(DriverError(format!(
            "Java would not find {file} in {}: {remedy}",
            directory.display()
        )));
    }
    Ok(entry)
}

fn expand(part: &Path) -> Result<Vec<Entry>, DriverError> {
    if part.as_os_str().is_empty() {
        return Err(DriverError("the class path has an empty entry".to_owned()));
    }
    // Expand `~` here, because a shell does not expand it in the middle of a class path argument.
    let path = match (part.strip_prefix("~"), std::env::home_dir()) {
        (Ok(rest), Some(home)) if !part.exists() => home.join(rest),
        _ => std::path::absolute(part).map_err(|error| read_error(part, &error))?,
    };
    if matches!(name_of(&path), "*" | "*.jar") {
        let jars = Some(read_jars(&path.with_file_name(""))?).filter(|jars| !jars.is_empty());
        return jars.ok_or_else(|| DriverError(format!("no jar matches {}", part.display())));
    }
    if path.is_file() {
        return Ok(vec![Entry::jar(&path)?]);
    }
    let mut entries = read_jars(&path)?;
    if entries.is_empty() && path.join("libs").is_dir() {
        entries = read_jars(&path.join("libs"))?;
    }
    let has_classes = |package| {
        list_files_recursively(&path.join(package)).is_ok_and(|names| has_any(&names, "class"))
    };
    if entries.is_empty() || PACKAGES.iter().any(has_classes) {
        entries.insert(0, read_class_directory(&path)?);
    }
    Ok(entries)
}

fn has_any(files: &[String], extension: &str) -> bool {
    files.iter().any(|file| has_extension(file, extension))
}

fn is_of_kafka(file: &str) -> bool {
    PACKAGES.iter().any(|package| file.starts_with(package))
}

/// The version of `kafka-clients`, or else the version in the name of the raft or metadata jar; `None` if neither is found.
fn kafka_version(entries: &[Entry]) -> Option<String> {
    let clients_version = |entry: &Entry| {
        if let Some(version) = version_of(&entry.path, REQUIRED_MODULES[0].0) {
            return Some(version.to_owned());
        }
        entry.files.get(VERSION_FILE)?;
        let text = String::from_utf8(entry.read(VERSION_FILE).ok()?).ok()?;
        text.lines()
            .find_map(|line| Some(line.strip_prefix("version=")?.trim().to_owned()))
    };
    entries.iter().find_map(clients_version).or_else(|| {
        iproduct!(entries, &REQUIRED_MODULES[1..3])
            .find_map(|(entry, (module, _))| version_of(&entry.path, module).map(str::to_owned))
    })
}

fn package_of(file: &str) -> &str {
    file.rsplit_once('/').map_or("", |(package, _)| package)
}

/// The jars and class directories of one Kafka build. Of several classes with the same name, Java loads the first.
pub(crate) struct ClassPath {
    entries: Vec<Entry>,
    /// The simulated release whose behaviour is expected of this build.
    pub(crate) base: Release,
}

impl ClassPath {
    pub(crate) fn read(class_path: &Path) -> Result<Self, DriverError> {
        let mut entries = Vec::new();
        for part in split_parts(class_path) {
            entries.extend(match maven::as_version(&part) {
                Some(version) => read_jars(&maven::fetch_release(version)?)?,
                None => expand(&part).map_err(|error| DriverError(format!("{error}; {ADVICE}")))?,
            });
        }
        for (module, class) in REQUIRED_MODULES {
            if !entries.iter().any(|entry| {
                version_of(&entry.path, module).is_some() || entry.files.contains_key(class)
            }) {
                return Err(DriverError(format!("it has no {module}*.jar; {ADVICE}")));
            }
        }
        let version = kafka_version(&entries).ok_or_else(|| {
            DriverError(format!("its version is unknown; add kafka-clients-*.jar, or a directory with {VERSION_FILE}"))
        })?;
        Ok(ClassPath {
            entries,
            base: version::base_release(&version)?,
        })
    }

    pub(crate) fn paths(&self) -> impl Iterator<Item = &Path> {
        self.entries.iter().map(|entry| entry.path.as_path())
    }

    /// Fails if a compiler has replaced classes since they were read, because the runs would then mix two builds.
    pub(crate) fn check_unchanged(&self) -> Result<(), DriverError> {
        let Some(entry) = self.entries.iter().find(|entry| entry.has_changed()) else {
            return Ok(());
        };
        let path = entry.path.display();
        let message = format!("{path} has changed during the command; repeat it");
        Err(DriverError(message))
    }

    /// Rejects a directory whose classes are all shadowed by earlier entries: the run would silently test the unpatched classes.
    pub(crate) fn check_order(&self) -> Result<(), DriverError> {
        for (index, entry) in self.entries.iter().enumerate() {
            let earlier = &self.entries[..index];
            let is_shadowed = |file| earlier.iter().any(|other| other.files.contains_key(file));
            // Ignore nested classes, because a patch can add some that no earlier entry has.
            let top_level = || entry.class_files().filter(|file| !file.contains('$'));
            if entry.path.is_dir() && top_level().next().is_some() && top_level().all(is_shadowed) {
                let path = entry.path.display();
                return Err(DriverError(format!(
                    "no class of {path} is used, because earlier entries have them all; put it first"
                )));
            }
        }
        Ok(())
    }

    pub(crate) fn kafka_class_files(&self) -> Vec<&str> {
        let files = self.entries.iter().flat_map(Entry::class_files);
        files.filter(|file| is_of_kafka(file)).collect()
    }

    /// Maps each fully qualified class name to the entry and the file from which Java loads the class.
    pub(crate) fn classes(&self) -> BTreeMap<String, (&Entry, &str)> {
        let mut classes = BTreeMap::new();
        for entry in &self.entries {
            for file in entry.class_files() {
                classes.entry(class_name(file)).or_insert((entry, file));
            }
        }
        classes
    }

    pub(crate) fn digest(&self) -> u64 {
        let mut digest = Digest::new();
        digest.write_bytes(self.base.name().as_bytes());
        for (name, member) in self.entries.iter().flat_map(|entry| &entry.files) {
            digest.write_bytes(name.as_bytes());
            digest.write_u64(member.checksum);
        }
        digest.value()
    }

    /// Compares the changed classes with those of `baseline`, method by method.
    pub(crate) fn patch(&self, baseline: &ClassPath, side: Side) -> Result<Patch, DriverError> {
        let (classes, old_classes) = (self.classes(), baseline.classes());
        let (mut patch, mut libraries) = (Patch::new(side), BTreeSet::new());
        for name in self.changed_classes(baseline)? {
            let (entry, file) = classes[&name];
            // An instrumented copy could break a library's jar that is signed, sealed or has classes for several versions of Java.
            if (is_of_kafka(file) || entry.path.is_dir()) && !file.contains("/shaded/") {
                let old = old_classes.get(&name).map(|(entry, file)| entry.read(file));
                patch.add_class(file, old.transpose()?.as_deref(), entry.read(file)?);
            } else {
                libraries.insert(name_of(&entry.path));
            }
        }
        for library in libraries {
            patch.add_unmeasured(format!("the library classes in {library}"));
        }
        Ok(patch)
    }

    /// The classes that are new or differ from `baseline`. Classes without code are returned only if no other class differs.
    pub(crate) fn changed_classes(
        &self,
        baseline: &ClassPath,
    ) -> Result<BTreeSet<String>, DriverError> {
        let old_classes = baseline.classes();
        let old_files = old_classes.values().map(|(_, file)| *file);
        let packages: BTreeSet<&str> = old_files.map(package_of).collect();
        // Skip modules that the baseline lacks: a Kafka distribution has many, which run only if a changed class refers to them.
        let is_new_module = |entry: &&Entry| {
            let has_version = name_of(&entry.path)
                .split('-')
                .skip(1)
                .any(|part| part.starts_with(|first: char| first.is_ascii_digit()));
            has_version
                && entry.path.is_file()
                && !entry
                    .class_files()
                    .any(|file| packages.contains(package_of(file)))
        };
        let new_modules: BTreeSet<_> = self
            .entries
            .iter()
            .filter(is_new_module)
            .map(|entry| entry.path.as_os_str())
            .collect();
        let (mut with_code, mut without_code) = (BTreeSet::new(), BTreeSet::new());
        for (name, (entry, file)) in self.classes() {
            let old_class = match old_classes.get(&name) {
                // Installations choose their own Log4j, so a different Log4j class is not part of the patch under test.
                _ if file.starts_with("org/apache/logging/") => continue,
                Some((old_entry, old_file))
                    if old_entry.files[*old_file].checksum == entry.files[file].checksum =>
                {
                    continue;
                }
                Some((old_entry, old_file)) => ClassFile::parse(&old_entry.read(old_file)?),
                None if new_modules.contains(entry.path.as_os_str()) => continue,
                None => None,
            };
            match ClassFile::parse(&entry.read(file)?) {
                Some(class) if old_class.as_ref() == Some(&class) => continue,
                Some(class) if !class.has_code => without_code.insert(name),
                _ => with_code.insert(name),
            };
        }
        Ok(if with_code.is_empty() {
            without_code
        } else {
            with_code
        })
    }
}

#[cfg(test)]
mod tests;
