//! Checks recorded cases that only run `kafka-storage format`: repeats the formatting with kraftsim, and compares all files.

use std::collections::BTreeSet;
use std::path::Path;
use std::{fs, io};

use super::case::{UnpackedCase, files_below, node_folders, relocate_config};
use super::kraftsim::Kraftsim;
use super::placeholder::{PlaceholderValues, uuid_bytes};
use super::{Agreement, CheckResult, fail};
use crate::recorded::golden::FormatInvocation;

/// Formats new log directories with the recorded options, and compares them with those that `kafka-storage format` wrote.
pub(super) fn check(kraftsim: &Kraftsim, case: &UnpackedCase) -> CheckResult<()> {
    let steps = &case.spec.steps;
    if !steps.iter().all(|step| step.edits.is_empty()) {
        return Err(Agreement::Skip("edits between formats".to_owned()));
    }
    let recorded_dir = case.work_dir().join("formatted");
    let actual_dir = case.work_dir().join("fresh");
    let placeholders = PlaceholderValues::collect(&case.outcome.placeholders, &recorded_dir);
    create_node_folders(&recorded_dir, &actual_dir).or_else(|error| fail(error.to_string()))?;
    let step_per_format = steps.iter().flat_map(|step| {
        let node_count = step.nodes.as_ref().map_or(case.spec.nodes, Vec::len);
        std::iter::repeat_n(step, node_count)
    });
    for (format, step) in case.outcome.formats.iter().zip(step_per_format) {
        let step_cluster_id = step
            .format
            .as_ref()
            .and_then(|format| format.cluster_id.as_ref());
        let cluster_id = step_cluster_id.unwrap_or(&case.outcome.cluster_id);
        replay_format(kraftsim, &actual_dir, format, cluster_id, &placeholders)?;
    }
    for (id, recorded_node) in node_folders(&recorded_dir) {
        compare_node_files(&id, &recorded_node, &actual_dir.join(format!("node-{id}")))?;
    }
    Ok(())
}

fn create_node_folders(recorded_dir: &Path, actual_dir: &Path) -> io::Result<()> {
    for (id, recorded_node) in node_folders(recorded_dir) {
        let folder = actual_dir.join(format!("node-{id}"));
        fs::create_dir_all(&folder)?;
        fs::copy(
            recorded_node.join("server.properties"),
            folder.join("server.properties"),
        )?;
        let config = fs::read_to_string(relocate_config(&folder, actual_dir)?)?;
        for line in config.lines() {
            if let Some(("log.dirs" | "metadata.log.dir", directories)) = line.split_once('=') {
                for directory in directories.split(',') {
                    fs::create_dir_all(directory)?;
                }
            }
        }
    }
    Ok(())
}

fn replay_format(
    kraftsim: &Kraftsim,
    actual_dir: &Path,
    format: &FormatInvocation,
    cluster: &str,
    placeholders: &PlaceholderValues,
) -> CheckResult<()> {
    let (node, release) = (format.node, format.version.as_str());
    let config = format!("{}/node-{node}/server.properties", actual_dir.display());
    let args = ["format", "-c", &config, "-t", cluster, "--kafka", release];
    let mut args = args.map(str::to_owned).to_vec();
    args.extend(format.args.iter().map(|arg| placeholders.resolve_text(arg)));
    let output = kraftsim.run(&args);
    let expected = format.exit_code;
    if output.exit == Some(expected) {
        return Ok(());
    }
    fail(format!(
        "format node {node} with {release} {:?}: exit {expected}, got {:?}: {}",
        &args[7..],
        output.exit,
        output.stderr_tail
    ))
}

fn compare_node_files(id: &str, recorded_dir: &Path, actual_dir: &Path) -> CheckResult<()> {
    let read = |folder: &Path| -> Vec<(String, Vec<u8>)> {
        let files = files_below(folder).into_iter();
        let files = files.filter(|(name, _)| name.rsplit('/').next() != Some(".lock"));
        files
            .map(|(name, path)| (name, fs::read(path).unwrap_or_default()))
            .collect()
    };
    let (expected, actual) = (read(recorded_dir), read(actual_dir));
    let [expected_names, actual_names]: [Vec<_>; 2] =
        [&expected, &actual].map(|files| files.iter().map(|(name, _)| name).collect());
    if expected_names != actual_names {
        return fail(format!(
            "node-{id}: files {expected_names:?}, got {actual_names:?}"
        ));
    }
    for ((name, expected), (_, actual)) in without_random_ids(expected)
        .iter()
        .zip(&without_random_ids(actual))
    {
        if name == "server.properties" {
            continue;
        }
        if expected.len() != actual.len() && !name.ends_with(".properties") {
            return fail(format!(
                "node-{id}/{name}: {} bytes, got {}",
                expected.len(),
                actual.len()
            ));
        }
        if without_timestamps(name, expected) != without_timestamps(name, actual) {
            return fail(format!("node-{id}/{name}: content differs"));
        }
    }
    Ok(())
}

/// Masks a node's random directory ids. A single id is masked in every file, in both its text and binary encoding. Multiple ids are
/// masked only in `.properties` files.
fn without_random_ids(mut files: Vec<(String, Vec<u8>)>) -> Vec<(String, Vec<u8>)> {
    let ids: BTreeSet<String> = files
        .iter()
        .filter(|(name, _)| name.ends_with("meta.properties"))
        .flat_map(|(_, content)| directory_ids(content))
        .collect();
    let ids: Vec<String> = ids.into_iter().collect();
    for (name, content) in &mut files {
        match ids.as_slice() {
            [] => {}
            [id] => {
                *content = replace_bytes(content, id.as_bytes(), b"<directory-id-in-text>");
                if let Some(raw) = uuid_bytes(id) {
                    *content = replace_bytes(content, &raw, b"<sixteen-byte-i>");
                }
            }
            _ if name.ends_with(".properties") => {
                for id in &ids {
                    let line = format!("directory.id={id}");
                    *content = replace_bytes(content, line.as_bytes(), b"directory.id=<id>");
                }
            }
            _ => {}
        }
    }
    files
}

fn directory_ids(properties: &[u8]) -> Vec<String> {
    let text = String::from_utf8_lossy(properties);
    let values = text
        .lines()
        .filter_map(|line| line.strip_prefix("directory.id="));
    values
        .filter(|id| !id.is_empty() && !id.contains(char::is_whitespace))
        .map(str::to_owned)
        .collect()
}

fn replace_bytes(content: &[u8], needle: &[u8], replacement: &[u8]) -> Vec<u8> {
    let mut result = Vec::with_capacity(content.len());
    let mut position = 0;
    while position < content.len() {
        if content[position..].starts_with(needle) {
            result.extend_from_slice(replacement);
            position += needle.len();
        } else {
            result.push(content[position]);
            position += 1;
        }
    }
    result
}

/// A file without the values that depend on the clock: CRCs and times of batches, the time in a snapshot header, and comment lines.
fn without_timestamps(name: &str, content: &[u8]) -> Vec<u8> {
    if name.ends_with(".properties") {
        let text = String::from_utf8_lossy(content);
        let mut lines: Vec<&str> = text.lines().filter(|line| !line.starts_with('#')).collect();
        lines.sort_unstable();
        return lines.join("\n").into_bytes();
    }
    let mut bytes = content.to_vec();
    if !name.contains(".checkpoint") {
        return bytes;
    }
    let mut position = 0;
    // A batch header has 61 bytes. Bytes 8..12 hold the length of the rest of the batch.
    while let Some(batch) = bytes.get_mut(position..).filter(|batch| batch.len() >= 61) {
        batch[17..21].fill(0); // CRC
        batch[27..43].fill(0); // base and maximum timestamp
        if position == 0 && batch.len() >= 81 && batch[73..81].iter().any(|byte| *byte != 0) {
            batch[73..81].fill(1); // `lastContainedLogTimestamp`: only whether it is zero is compared
        }
        position += 12 + u32::from_be_bytes([8, 9, 10, 11].map(|index| batch[index])) as usize;
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_timestamps_are_ignored() {
        let mut batch = vec![7; 90];
        batch[8..12].copy_from_slice(&78_i32.to_be_bytes());
        let original = without_timestamps("x.checkpoint", &batch);
        for position in 0..batch.len() {
            let mut changed = batch.clone();
            changed[position] ^= 1;
            let is_ignored = (17..21).contains(&position)
                || (27..43).contains(&position)
                || (73..81).contains(&position);
            assert_eq!(
                without_timestamps("x.checkpoint", &changed) == original,
                is_ignored,
                "byte {position}"
            );
            assert_ne!(
                without_timestamps("00.log", &changed),
                without_timestamps("00.log", &batch),
                "byte {position}"
            );
        }
    }

    #[test]
    fn only_the_directory_id_of_the_node_is_masked() {
        let id = "AAAAAAAAAAAAAAAAAAAAAQ";
        let file = |id: &str| {
            (
                "meta.properties".to_owned(),
                format!("version=1\ndirectory.id={id}\n").into_bytes(),
            )
        };
        let other = file("AAAAAAAAAAAAAAAAAAAAAg");
        assert_eq!(
            without_random_ids(vec![file(id)]),
            without_random_ids(vec![other])
        );
        let raw = |id: &str| ("0.checkpoint".to_owned(), uuid_bytes(id).expect("a Uuid"));
        let with_own_id = without_random_ids(vec![file(id), raw(id)]);
        let with_foreign_id = without_random_ids(vec![file(id), raw("AAAAAAAAAAAAAAAAAAAAAg")]);
        assert_ne!(with_own_id[1], with_foreign_id[1]);
    }
}
