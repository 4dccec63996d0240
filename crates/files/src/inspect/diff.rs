//! Compares two inspected directories, archives or files, for `inspect --diff`.

use std::collections::{BTreeMap, BTreeSet};

use engine::describe::counted;
use output::{Block, Summary, Tone, whole};
use serde::Serialize;
use serde_json::{Value, json};

use super::document::{batch_json, content, damage_json, skipped_entries_json};
use super::file_report::{Content, PositionedBatch};
use super::same_records::have_same_records;
use super::source::SourceKind;
use super::text::incomplete;
use super::{FileReport, InspectReport};
use crate::json::Secrets;
use crate::limits::MAX_DIFFERENCES;
use crate::to_json::to_json;

const MAX_PRINTED_PER_FILE: usize = 40;

/// The result of comparing a file in both sources.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Status {
    Same,
    /// Both are snapshots with the same id and the same records, but in a different order or with different timestamps.
    SameRecords,
    /// Both sources have the file, with different contents.
    Differs,
    OnlyLeft,
    OnlyRight,
    /// The sizes match, and the contents were not compared because a controller does not read this file.
    NotCompared,
    /// The file was not read completely on one side, or may be in a part that was not read.
    NotRead,
}

/// A difference between two files.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Difference {
    /// Path of the field, such as `batches[2].records[0].data.featureLevel`.
    at: String,
    left: Option<Value>,
    right: Option<Value>,
}

/// The comparison of one file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct FileDiff {
    /// Path of the file in the sources.
    path: String,
    status: Status,
    /// The differences, at most [`MAX_DIFFERENCES`].
    differences: Vec<Difference>,
    /// The number of differences omitted from `differences`. Past the limit, a differing batch counts as one difference.
    #[serde(rename = "more_differences")]
    more: usize,
}

impl FileDiff {
    fn without_differences(path: &str, status: Status) -> Self {
        FileDiff {
            path: path.to_owned(),
            status,
            differences: Vec::new(),
            more: 0,
        }
    }

    fn add_difference(&mut self, difference: Difference) {
        if self.differences.len() < MAX_DIFFERENCES {
            self.differences.push(difference);
        } else {
            self.more += 1;
        }
    }
}

/// An archive has the name of the packed folder in its paths. If no file would meet another for that reason, this removes the folders
/// that enclose each source.
pub fn align_paths(left: &mut InspectReport, right: &mut InspectReport) {
    let paths: BTreeSet<&str> = left.files.iter().map(|file| file.path.as_str()).collect();
    let shares_path = (right.files.iter()).any(|file| paths.contains(file.path.as_str()));
    let is_archive = |report: &InspectReport| matches!(report.kind, SourceKind::Archive(_));
    if !shares_path && (is_archive(left) || is_archive(right)) {
        left.strip_enclosing_folders();
        right.strip_enclosing_folders();
    }
}

/// Compares two reports file by file. Two single files are compared even if their names differ.
fn compare(left: &InspectReport, right: &InspectReport, secrets: Secrets) -> Vec<FileDiff> {
    let are_single_files = left.kind == SourceKind::File && right.kind == SourceKind::File;
    if let (true, [a], [b]) = (are_single_files, &left.files[..], &right.files[..]) {
        return vec![compare_files(a, b, secrets)];
    }
    let mut pairs: BTreeMap<&str, [Option<&FileReport>; 2]> = BTreeMap::new();
    for (side, report) in [left, right].into_iter().enumerate() {
        for file in &report.files {
            pairs.entry(&file.path).or_default()[side] = Some(file);
        }
        for skipped in &report.not_read {
            pairs.entry(&skipped.path).or_default();
        }
    }
    // The empty path marks an incomplete archive, not a file.
    pairs.remove("");
    let diffs = pairs.into_iter().map(|(path, pair)| {
        let status = match pair {
            _ if may_be_skipped(left, path) || may_be_skipped(right, path) => Status::NotRead,
            [Some(a), Some(b)] => return compare_files(a, b, secrets),
            [Some(_), None] => Status::OnlyLeft,
            [None, _] => Status::OnlyRight,
        };
        FileDiff::without_differences(path, status)
    });
    diffs.collect()
}

/// Whether `path` was skipped, or may be inside a skipped directory or the unreadable part of an archive.
fn may_be_skipped(report: &InspectReport, path: &str) -> bool {
    let missing = !report.files.iter().any(|file| file.path == path);
    report.not_read.iter().any(|skipped| {
        let inside = path.strip_prefix(skipped.path.as_str());
        skipped.path == path
            || (missing
                && (skipped.path.is_empty() || inside.is_some_and(|rest| rest.starts_with('/'))))
    })
}

fn compare_files(left: &FileReport, right: &FileReport, secrets: Secrets) -> FileDiff {
    let with_status = |status| FileDiff::without_differences(&left.path, status);
    let (left_bytes, right_bytes) = match (&left.bytes, &right.bytes) {
        (Some(a), Some(b)) if a == b => return with_status(Status::Same),
        (Some(_), Some(_)) if have_same_records(left, right) => {
            return with_status(Status::SameRecords);
        }
        (Some(a), Some(b)) => (a, b),
        _ if left.size == right.size => return with_status(Status::NotCompared),
        _ => return with_status(Status::Differs),
    };
    let mut file = with_status(Status::Differs);
    compare_content(left, right, secrets, &mut file);
    if file.differences.is_empty() {
        let byte_pairs = left_bytes.iter().zip(right_bytes);
        let position = byte_pairs.take_while(|(a, b)| a == b).count();
        file.differences.push(Difference {
            at: format!("byte {position}"),
            left: left_bytes.get(position).map(to_json),
            right: right_bytes.get(position).map(to_json),
        });
    }
    file
}

/// Compares the parsed contents before redaction, so that differing secrets are detected.
fn compare_content(left: &FileReport, right: &FileReport, secrets: Secrets, diff: &mut FileDiff) {
    if let (Content::Batches(a), Content::Batches(b)) = (&left.content, &right.content) {
        for index in 0..a.len().max(b.len()) {
            let (a, b) = (a.get(index), b.get(index));
            if diff.more > 0 {
                let bytes = |entry: Option<&PositionedBatch>| Some(entry?.batch.bytes().clone());
                diff.more += usize::from(bytes(a) != bytes(b));
                continue;
            }
            let as_json = |secrets| [a, b].map(|batch| Some(batch_json(batch?, secrets)));
            diff_json(&format!("batches[{index}]"), as_json, secrets, diff);
        }
    } else {
        let value = |file: &FileReport, secrets| match content(&file.content, secrets) {
            Some((name, value)) => json!({ name: value }),
            None => json!({ "size": file.size }),
        };
        let as_json = |secrets| [left, right].map(|file| Some(value(file, secrets)));
        diff_json("", as_json, secrets, diff);
    }
    let as_json = |_| [left, right].map(|file| Some(damage_json(file)));
    diff_json("damage", as_json, secrets, diff);
}

/// The left and the right value; `None` if that side lacks the field.
type Pair<'a> = [Option<&'a Value>; 2];

fn children(pair: Pair<'_>, key: impl serde_json::value::Index) -> Pair<'_> {
    pair.map(|value| value?.get(&key))
}

fn diff_json(
    at: &str,
    as_json: impl Fn(Secrets) -> [Option<Value>; 2],
    secrets: Secrets,
    diff: &mut FileDiff,
) {
    let (unredacted, printable) = (as_json(Secrets::Shown), as_json(secrets));
    let [pair, printable] = [&unredacted, &printable].map(|[a, b]| [a.as_ref(), b.as_ref()]);
    diff_values(at, pair, printable, diff);
}

/// Compares `pair` recursively, but reports the values of `printable`, which may be redacted.
fn diff_values(at: &str, pair: Pair, printable: Pair, diff: &mut FileDiff) {
    match pair {
        [a, b] if a == b => {}
        [Some(Value::Object(a)), Some(Value::Object(b))] => {
            let mut names: Vec<&String> = a.keys().collect();
            names.extend(b.keys().filter(|name| !a.contains_key(*name)));
            for name in names {
                let at = if at.is_empty() {
                    name.clone()
                } else {
                    format!("{at}.{name}")
                };
                diff_values(&at, children(pair, name), children(printable, name), diff);
            }
        }
        [Some(Value::Array(a)), Some(Value::Array(b))] => {
            for index in 0..a.len().max(b.len()) {
                let at = format!("{at}[{index}]");
                diff_values(&at, children(pair, index), children(printable, index), diff);
            }
        }
        _ => diff.add_difference(Difference {
            at: at.to_owned(),
            left: printable[0].cloned(),
            right: printable[1].cloned(),
        }),
    }
}

/// Two sources, and the comparison of each of their files.
pub struct Comparison<'a> {
    sides: [&'a InspectReport; 2],
    files: Vec<FileDiff>,
}

impl<'a> Comparison<'a> {
    /// Compares the sources. The result shows the values of secrets only if `secrets` allows it.
    pub fn new(left: &'a InspectReport, right: &'a InspectReport, secrets: Secrets) -> Self {
        Comparison {
            sides: [left, right],
            files: compare(left, right, secrets),
        }
    }

    /// The number of files that are known to differ.
    pub fn difference_count(&self) -> usize {
        let differing = self.files.iter().filter(|file| {
            matches!(
                file.status,
                Status::Differs | Status::OnlyLeft | Status::OnlyRight
            )
        });
        differing.count()
    }

    /// The paths of the files that are damaged on either side.
    pub fn damaged(&self) -> BTreeSet<&str> {
        let files = self.sides.into_iter().flat_map(|side| &side.files);
        let damaged = files.filter(|file| !file.damage.is_empty());
        damaged.map(|file| file.path.as_str()).collect()
    }

    fn is_complete(&self) -> bool {
        self.sides.into_iter().all(InspectReport::is_complete)
    }

    pub fn document(&self) -> Value {
        let [left, right] = self.sides;
        json!({
            "left": left.path,
            "right": right.path,
            "whole": self.is_complete(),
            "not_read": { "left": skipped_entries_json(left), "right": skipped_entries_json(right) },
            "files": self.files,
            "damaged": self.damaged(),
        })
    }

    pub fn summary(&self) -> Summary {
        let total = counted(self.files.len() as u64, "file");
        let damaged: Vec<String> = self.damaged().into_iter().map(whole).collect();
        let mut summary = match self.difference_count() {
            _ if !self.is_complete() => incomplete("equal or missing files", self.sides),
            0 if !damaged.is_empty() => Summary::new(
                Tone::Bad,
                "damaged",
                format!("{} of {total}, on both sides", damaged.len()),
            ),
            0 => Summary::new(Tone::Good, "passed", format!("no difference in {total}")),
            count => Summary::new(Tone::Bad, "different", format!("{count} of {total}")),
        };
        summary.push(Block::command("first (-)", &self.sides[0].path));
        summary.push(Block::command("second (+)", &self.sides[1].path));
        summary.extend((!damaged.is_empty()).then(|| Block::step("damaged", damaged.join(", "))));
        for (status, label) in LABELS {
            let files = self.files.iter().filter(|file| file.status == status);
            let paths: Vec<String> = files.map(|file| whole(&file.path)).collect();
            summary.extend((!paths.is_empty()).then(|| Block::step(label, paths.join(", "))));
        }
        summary.extend(self.files.iter().map(differences));
        summary
    }
}

/// The statuses, the most important first.
const LABELS: [(Status, &str); 7] = [
    (Status::NotRead, "not read"),
    (Status::Differs, "other content"),
    (Status::OnlyLeft, "only in the first"),
    (Status::OnlyRight, "only in the second"),
    (Status::SameRecords, "same records"),
    (Status::NotCompared, "same size, not compared"),
    (Status::Same, "same"),
];

fn differences(file: &FileDiff) -> Summary {
    let mut lines = Vec::new();
    for difference in file.differences.iter().take(MAX_PRINTED_PER_FILE) {
        lines.push(difference.at.clone());
        for (sign, value) in [("-", &difference.left), ("+", &difference.right)] {
            lines.extend(value.as_ref().map(|value| format!("  {sign} {value}")));
        }
    }
    let more = file.differences.len().saturating_sub(MAX_PRINTED_PER_FILE) + file.more;
    lines.extend((more > 0).then(|| format!("and {more} more differences")));
    Summary::section(whole(&file.path)).with(Block::lines(lines))
}
