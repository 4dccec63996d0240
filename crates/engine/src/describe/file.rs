use bytes::Bytes;
use determinism::escape_unprintable;
use raft_log::batch::{Batch, RecordView, read_batches};
use raft_log::log::{check_offsets, offset_in_name};
use records::control::ControlRecord;

use super::batch_lines;

const MAX_LISTED_RECORDS: usize = 8;
/// The order in which `meta.properties` is shown. That in the file depends on the version of Java, which must not change a transcript.
const META_KEYS: [&str; 4] = ["node.id=", "directory.id=", "version=", "cluster.id="];

/// Describes the content of a file in a controller's directory on one line. `name` is its path or its file name.
pub fn file(name: &str, content: &Bytes) -> String {
    escape_unprintable(&describe(name, content)).into_owned()
}

fn describe(name: &str, content: &Bytes) -> String {
    let file_name = name.rsplit('/').next().unwrap_or(name);
    if content.is_empty() {
        return "empty".to_owned();
    }
    let extension = file_name.rsplit_once('.').map(|(_, extension)| extension);
    match file_name {
        _ if extension == Some("checkpoint") => describe_snapshot(file_name, content),
        _ if extension == Some("log") => describe_segment(file_name, content),
        "leader-epoch-checkpoint" => describe_epochs(content),
        "quorum-state" | "meta.properties" | "partition.metadata" => describe_text(content),
        _ => format!("{} bytes", content.len()),
    }
}

/// Lists the control records other than the header and footer, and then up to `MAX_LISTED_RECORDS` metadata records.
fn describe_snapshot(name: &str, content: &Bytes) -> String {
    let mut batches = Vec::new();
    let result =
        read_batches(name, content, 0).try_for_each(|batch| batch.map(|batch| batches.push(batch)));
    let (control, data): (Vec<_>, Vec<_>) = batches.into_iter().partition(Batch::is_control);
    let mut parts = Vec::new();
    for batch in &control {
        let records = batch.records().zip(batch_lines(batch));
        let listed = records.filter(|(view, _)| !view.as_ref().is_ok_and(is_header_or_footer));
        parts.extend(listed.map(|(_, line)| line.text));
    }
    let lines = data.iter().flat_map(batch_lines).map(|line| line.text);
    parts.extend(lines.take(MAX_LISTED_RECORDS));
    let count_lines = |batch: &Batch| {
        if batch.is_valid_data() {
            batch.count() as usize
        } else {
            batch_lines(batch).len()
        }
    };
    let count: usize = data.iter().map(count_lines).sum();
    if count > MAX_LISTED_RECORDS {
        parts.push(format!(
            "and {} more metadata records",
            count - MAX_LISTED_RECORDS
        ));
    }
    if count == 0 {
        parts.push("no metadata records".to_owned());
    }
    with_corruption_note(&parts.join(", "), result.err())
}

fn is_header_or_footer(view: &RecordView) -> bool {
    let [key, value] = [&view.key, &view.value].map(|bytes| bytes.as_deref().unwrap_or_default());
    matches!(
        ControlRecord::decode(key, value),
        Ok(ControlRecord::SnapshotHeader(_) | ControlRecord::SnapshotFooter(_))
    )
}

fn describe_segment(name: &str, content: &Bytes) -> String {
    let (mut first, mut last, mut count, mut position) = (None, None, 0_usize, 0);
    let base = offset_in_name(name);
    let result = read_batches(name, content, 0).try_for_each(|batch| {
        let batch = batch?;
        let next = last.as_ref().map_or(base.unwrap_or(0), Batch::next_offset);
        check_offsets(
            name,
            position,
            (base.unwrap_or(batch.base_offset()), next),
            &batch,
        )?;
        position += batch.size() as u64;
        count += 1;
        first.get_or_insert_with(|| batch.clone());
        last = Some(batch);
        Ok::<(), raft_log::Corrupt>(())
    });
    let summary = match (first, last) {
        (Some(first), Some(last)) => format!(
            "{}, offsets {} to {}, last epoch {}",
            match count {
                1 => "1 batch".to_owned(),
                count => format!("{count} batches"),
            },
            first.base_offset(),
            last.last_offset(),
            last.leader_epoch()
        ),
        _ => "no batch".to_owned(),
    };
    with_corruption_note(&summary, result.err())
}

fn with_corruption_note(summary: &str, error: Option<raft_log::Corrupt>) -> String {
    match error {
        Some(error) => format!("{summary}; damaged: {error}"),
        None => summary.to_owned(),
    }
}

/// Describes `leader-epoch-checkpoint`, which has a version, a count, and one line per epoch with its start offset.
fn describe_epochs(content: &Bytes) -> String {
    let decoded = std::str::from_utf8(content).unwrap_or_default();
    let pairs = decoded.lines().skip(2).map(|line| line.split_once(' '));
    let pairs: Option<Vec<String>> = pairs
        .map(|pair| pair.map(|(epoch, offset)| format!("epoch {epoch} from offset {offset}")))
        .collect();
    pairs
        .filter(|pairs| !pairs.is_empty())
        .map_or_else(|| describe_text(content), |pairs| pairs.join(", "))
}

fn describe_text(content: &Bytes) -> String {
    match std::str::from_utf8(content) {
        Ok(text) => {
            let lines = text
                .lines()
                .filter(|line| !line.starts_with('#') && !line.is_empty());
            let mut lines: Vec<&str> = lines.collect();
            let position = |line: &&str| META_KEYS.iter().position(|key| line.starts_with(key));
            if lines.iter().all(|line| position(line).is_some()) {
                lines.sort_by_key(position);
            }
            lines.join(", ")
        }
        Err(error) => format!(
            "{} bytes; damaged: byte {} is not text",
            content.len(),
            error.valid_up_to()
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use raft_log::batch::BatchBuilder;

    /// A batch at this offset and epoch that sets metadata.version to each of the levels.
    fn batch(offset: i64, epoch: i32, levels: &[i16]) -> Bytes {
        let mut builder = BatchBuilder::data(offset, epoch, 0);
        for level in levels {
            let mut value = Vec::new();
            image::feature_record("metadata.version", *level)
                .encode(&mut value)
                .unwrap();
            builder.append_value(&value);
        }
        builder.finish().bytes().clone()
    }

    #[test]
    fn snapshots_show_records_and_damage() {
        let intact = batch(0, 0, &[21]);
        assert_eq!(
            file("a/bootstrap.checkpoint", &intact),
            "metadata.version 21 (3.9-IV0)"
        );
        let truncated = intact.slice(..intact.len() - 1);
        let description = file("a/bootstrap.checkpoint", &truncated);
        assert!(
            description.starts_with("no metadata records; damaged: "),
            "{description}"
        );
    }

    #[test]
    fn segments_show_their_offset_range() {
        let bytes = batch(3, 2, &[21, 25]);
        assert_eq!(
            file("0.log", &bytes),
            "1 batch, offsets 3 to 4, last epoch 2"
        );
        assert_eq!(file("0.log", &Bytes::new()), "empty");
    }

    #[test]
    fn epochs_show_their_start_offsets() {
        let content = Bytes::from_static(b"0\n2\n1 0\n3 12\n");
        let description = file("leader-epoch-checkpoint", &content);
        assert_eq!(description, "epoch 1 from offset 0, epoch 3 from offset 12");
        assert_eq!(
            file("leader-epoch-checkpoint", &Bytes::from_static(b"0\n0\n")),
            "0, 0"
        );
    }

    #[test]
    fn text_files_are_shown_without_comments() {
        let content = Bytes::from_static(b"#Thu\nnode.id=1\nversion=1\n");
        assert_eq!(file("meta.properties", &content), "node.id=1, version=1");
        let sorted = Bytes::from_static(b"cluster.id=a\nnode.id=1\n");
        assert_eq!(file("meta.properties", &sorted), "node.id=1, cluster.id=a");
        assert!(file("meta.properties", &Bytes::from_static(b"a\xff")).contains("byte 1"));
    }
}
