//! Validates the names of records, features, metadata versions, properties, files and invariants. A misspelled name would
//! otherwise produce a condition that never holds.

use disk::NamePattern;
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::build::Build;
use records::feature::{FeatureTable, KRAFT_VERSION, METADATA_VERSION, ReleaseLine};
use records::metadata::RecordKind;
use releases::is_known_key;

use crate::action::RELEASE_VERSION;
use crate::invariant_ids::{BUGS, INVARIANTS, PERMITTED_EXITS, STOPS};
use crate::nearest::nearest_key;
use crate::{Problem, Span, Spanned};

/// Names of the records of the metadata log, both as class names and as `MetadataRecordType` constants.
pub(super) fn record_types() -> impl Iterator<Item = &'static str> {
    let kinds = RecordKind::ALL.iter();
    let jar_records = Build::all().flat_map(|build| &build.records);
    kinds
        .flat_map(|kind| [kind.name(), kind.type_name()])
        .chain(jar_records.map(|record| record.type_name.as_str()))
}

/// The feature tables of all release lines, and of each `Build`: a real Kafka build whose jars were loaded at run time.
fn feature_tables() -> impl Iterator<Item = &'static FeatureTable> {
    ReleaseLine::ALL
        .into_iter()
        .map(FeatureTable::for_line)
        .chain(Build::all().map(|build| &build.features))
}

pub(super) fn metadata_versions() -> impl Iterator<Item = &'static str> {
    feature_tables().flat_map(|table| table.metadata_versions.iter().map(|info| info.name))
}

pub(super) fn features() -> impl Iterator<Item = &'static str> {
    let table_features =
        feature_tables().flat_map(|table| table.features.iter().map(|feature| feature.name));
    [METADATA_VERSION, KRAFT_VERSION]
        .into_iter()
        .chain(table_features)
}

/// Checks that at least one release has a feature called `name`.
pub fn check_feature(name: &str, span: &Span) -> Result<(), Problem> {
    if features().any(|known| known == name) {
        return Ok(());
    }
    let problem = Problem::new(span.clone(), format!("there is no feature `{name}`"));
    Err(problem.suggest_nearest(name, features()))
}

/// Checks that a `server.properties` key exists in at least one Kafka release.
pub(super) fn check_property(key: &Spanned<String>) -> Result<(), Problem> {
    let name = key.value.as_str();
    if is_known_key(name) {
        return Ok(());
    }
    let message = format!("no release has a property `{name}`");
    let mut problem = Problem::new(key.span.clone(), message);
    problem.suggestion = nearest_key(name).map(|key| format!("did you mean `{key}`?"));
    Err(problem)
}

pub(super) fn error_codes() -> impl Iterator<Item = &'static str> {
    let all = protocol::message::Errors::ALL.iter();
    all.map(|code| code.name())
}

/// Corrects the letter case of the name of a known bug, a mutant or an invariant, so that output and written files agree.
pub(super) fn canonical_case(mut name: Spanned<String>) -> Spanned<String> {
    let bug = releases::Rules::known_bug(&name.value).ok();
    let mut known = INVARIANTS.iter().chain(BUGS).copied().chain(bug);
    if let Some(id) = known.find(|id| id.eq_ignore_ascii_case(&name.value)) {
        id.clone_into(&mut name.value);
    }
    name
}

/// Checks the id of an invariant, or of a bug that violates an invariant.
pub(super) fn check_violation(id: &Spanned<String>) -> Result<(), Problem> {
    let ids = INVARIANTS.iter().chain(BUGS).copied();
    if ids.clone().any(|known| known == id.value) {
        return Ok(());
    }
    if releases::harm(&id.value).is_some() {
        let message = format!("`expect violation` does not take the bug `{id}`");
        let advice = format!(
            "name the invariant that the run reports without this line, or declare `accept {id}`"
        );
        return Err(Problem::new(id.span.clone(), message).with_suggestion(advice));
    }
    let message = format!("`{id}` is neither an invariant nor a bug that an invariant finds");
    Err(Problem::new(id.span.clone(), message).suggest_nearest(&id.value, ids))
}

/// Checks the names of an `accept` line at `span`.
pub(super) fn check_accepted(names: &[Spanned<String>], span: &Span) -> Result<(), Problem> {
    if names.is_empty() {
        let problem = Problem::new(span.clone(), "`accept` names no known bug");
        return Err(problem.with_suggestion("write the name that a run has printed"));
    }
    let others = [STOPS, &[PERMITTED_EXITS]].concat();
    for name in names {
        let problem = |message: String| Problem::new(name.span.clone(), message);
        if ["all", "none"].contains(&name.value.to_ascii_lowercase().as_str()) {
            if names.len() > 1 {
                return Err(problem(format!("`{name}` stands beside another name"))
                    .with_suggestion("write only that word, or only the known bugs"));
            }
        } else if INVARIANTS.contains(&name.value.to_ascii_uppercase().as_str()) {
            let advice = format!(
                "name the known bug that the run prints, or write `expect violation {name}` at the end"
            );
            return Err(
                problem(format!("`{name}` is an invariant, not a known bug"))
                    .with_suggestion(advice),
            );
        } else if releases::harm(&name.value).is_none() && !others.contains(&&*name.value) {
            let known = releases::KNOWN_BUGS.iter().map(|bug| bug.id);
            let known = known.chain(others.iter().copied());
            return Err(
                problem(format!("`{name}` is not a known bug")).suggest_nearest(&name.value, known)
            );
        }
    }
    Ok(())
}

/// The names of the files that a controller writes, in which 0 stands for any digit.
const FILES: [&str; 18] = [
    "00000000000000000000.log",
    "00000000000000000000.index",
    "00000000000000000000.timeindex",
    "00000000000000000000.txnindex",
    "00000000000000000000.snapshot",
    "00000000000000000000-0000000000.checkpoint",
    "bootstrap.checkpoint",
    "quorum-state",
    "leader-epoch-checkpoint",
    "partition.metadata",
    "meta.properties",
    ".lock",
    ".kafka_cleanshutdown",
    "recovery-point-offset-checkpoint",
    "log-start-offset-checkpoint",
    "replication-offset-checkpoint",
    "cleaner-offset-checkpoint",
    METADATA_LOG_DIR_NAME,
];

/// The suffixes that can follow a name in `FILES`: none, or that of a temporary file.
const SUFFIXES: [&str; 5] = ["", ".tmp", ".part", ".deleted", ".swap"];

/// Checks the path of a file in a node's directory. An unknown path is accepted if it is not similar to a known one,
/// because it may be created by a `load` or `put` command.
pub(super) fn check_file(path: &str, span: &Span) -> Result<(), Problem> {
    let name = path.strip_prefix(METADATA_LOG_DIR_NAME);
    let name = zero_digits(name.map_or(path, |rest| rest.trim_start_matches('/')));
    let is_known = |file: &str| {
        let rest = name.strip_prefix(file);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    };
    // Also accept `TOPIC-N/partition.metadata`, which belongs to a broker's replica.
    let partition = path
        .strip_suffix("/partition.metadata")
        .and_then(|directory| directory.rsplit_once('-'));
    let is_replica_file = partition
        .is_some_and(|(topic, number)| !topic.starts_with('_') && number.parse::<u32>().is_ok());
    if name.is_empty() || is_replica_file || FILES.into_iter().any(is_known) {
        return Ok(());
    }
    let partition_files = FILES.map(|file| format!("{METADATA_LOG_DIR_NAME}/{file}"));
    let known = FILES
        .into_iter()
        .chain(partition_files.iter().map(String::as_str));
    let message = format!("no file of a controller is called `{path}`");
    let problem = Problem::new(span.clone(), message).suggest_nearest(path, known);
    problem.suggestion.is_none().ok_or(problem)
}

/// Checks that a pattern can match the name of a file that a controller writes.
pub(super) fn check_pattern(text: &str, span: &Span) -> Result<(), Problem> {
    let pattern = NamePattern::new(&zero_digits(text));
    let mut names = FILES
        .into_iter()
        .chain(["data"])
        .flat_map(|file| SUFFIXES.iter().map(move |suffix| format!("{file}{suffix}")));
    if names.any(|name| pattern.matches(&zero_digits(&name))) {
        return Ok(());
    }
    let message = format!("`{text}` matches no file of a controller");
    let common_patterns = ["*.log", "*.checkpoint", "*.index", "*.timeindex"];
    let known = common_patterns.into_iter().chain(FILES);
    Err(Problem::new(span.clone(), message).suggest_nearest(text, known))
}

/// Replaces every digit with 0, so that a name with any offset or epoch equals its entry in `FILES`.
fn zero_digits(name: &str) -> String {
    let zero = |c: char| if c.is_ascii_digit() { '0' } else { c };
    name.chars().map(zero).collect()
}

/// Parses a feature level: a number, the name of a metadata.version, or a release, which stands for its metadata.version.
pub fn feature_level(feature: &str, level: &Spanned<String>) -> Result<i16, Problem> {
    if let Ok(number) = level.value.parse() {
        return Ok(number);
    }
    let accepts_version_name = [METADATA_VERSION, RELEASE_VERSION].contains(&feature);
    let lines = ReleaseLine::ALL
        .into_iter()
        .rev()
        .map(FeatureTable::for_line);
    let mut tables = lines.chain(Build::all().map(|build| &build.features));
    if accepts_version_name
        && let Some(info) = tables.find_map(|table| table.metadata_version_named(&level.value))
    {
        return Ok(info.version.0);
    }
    let (problem, suggestion) = match feature {
        METADATA_VERSION => (
            format!("there is no metadata.version `{level}`"),
            "write a name such as 4.4-IV2, or a level such as 33",
        ),
        RELEASE_VERSION => (
            format!("there is no release `{level}`"),
            "write a release such as 4.4, or the name of a metadata.version such as 4.4-IV2",
        ),
        KRAFT_VERSION => (
            format!("`{level}` is not a level"),
            "kraft.version is 0 or 1",
        ),
        _ => (format!("`{level}` is not a level"), "write a whole number"),
    };
    Err(Problem::new(level.span.clone(), problem).with_suggestion(suggestion))
}
