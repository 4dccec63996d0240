//! Parses one file for `inspect`. Files of record batches are delegated to [`batches`].

use bytes::Bytes;
use config::meta_properties::MetaProperties;
use config::properties::Properties;
use disk::path::file_name;
use raft_log::partition_metadata::PartitionMetadata;
use raft_log::quorum_state::QuorumStateFile;
use raft_log::{Corrupt, FileKind, leader_epochs};

use super::batches;
use super::file_report::{Content, FileReport};

/// Parses a file, and reports its content and any corruption.
pub(super) fn parse(report: &mut FileReport) {
    if let Some(content) = report.bytes.clone() {
        parse_content(report, &content);
    }
    match file_name(&report.path).rsplit('.').next() {
        Some("deleted") => report.note("marked for deletion; the next start removes it"),
        Some("part" | "tmp") => report.note("left by a write that was not finished"),
        _ => {}
    }
}

fn parse_content(report: &mut FileReport, content: &Bytes) {
    let path = report.path.clone();
    let result = match report.kind {
        FileKind::Segment | FileKind::Checkpoint | FileKind::Legacy => {
            return batches::inspect(report, content);
        }
        FileKind::Producers => return inspect_producer_snapshot(report, content),
        FileKind::Index => return inspect_index(report, content),
        FileKind::Unknown | FileKind::Lock => return,
        FileKind::QuorumState => QuorumStateFile::parse(&path, content).map(Content::QuorumState),
        FileKind::LeaderEpochs => leader_epochs::parse(&path, content).map(Content::Epochs),
        FileKind::PartitionMetadata => {
            PartitionMetadata::parse(&path, content).map(Content::PartitionMetadata)
        }
        FileKind::MetaProperties => {
            MetaProperties::parse(&path, content).map(Content::MetaProperties)
        }
        FileKind::Properties => Properties::parse(&path, content).map(Content::Properties),
        FileKind::Text => decode_text(&path, content),
    };
    match result {
        Ok(content) => {
            if matches!(&content, Content::MetaProperties(meta) if meta.cluster_id.is_none() && meta.node_id.is_none())
            {
                report.add_early_end("a cluster id and a node id");
            }
            report.content = content;
        }
        Err(damage) => {
            report.damage.push(damage);
            report.note("a server does not start with this file");
        }
    }
}

fn decode_text(path: &str, content: &Bytes) -> Result<Content, Corrupt> {
    match std::str::from_utf8(content) {
        Ok(text) => Ok(Content::Text(text.to_owned())),
        Err(error) => {
            let at = error.valid_up_to();
            let found = format!("byte {:#04x}", content[at]);
            Err(Corrupt::invalid(path, at as u64, "UTF-8 text", found))
        }
    }
}

/// Validates the header of a producer snapshot: version 1, a CRC-32C of the rest, and the number of producers.
fn inspect_producer_snapshot(report: &mut FileReport, content: &Bytes) {
    const HEADER_BYTES: usize = 10;
    let path = &report.path;
    let u32_at = |at: usize| u32::from_be_bytes([0, 1, 2, 3].map(|byte| content[at + byte]));
    let damage = if content.len() < HEADER_BYTES {
        let found = format!("the end of the file after {} bytes", content.len());
        let expected = "version, checksum and number of producers";
        Corrupt::torn(path, content.len() as u64, expected, found)
    } else if content[..2] != [0, 1] {
        Corrupt::invalid(path, 0, "version 1", format!("{:02x?}", &content[..2]))
    } else if u32_at(2) != crc32c::crc32c(&content[6..]) {
        let expected = format!("CRC-32C {:08x}", crc32c::crc32c(&content[6..]));
        Corrupt::invalid(path, 2, expected, format!("{:08x}", u32_at(2)))
    } else {
        return report.note(format!("{} producers", u32_at(6)));
    };
    report.damage.push(damage);
    report.note("the next start creates it again");
}

/// Counts the entries in an offset index or a time index. Unused entries are zeros.
fn inspect_index(report: &mut FileReport, content: &Bytes) {
    let entry_bytes = if report.path.contains(".timeindex") {
        12
    } else {
        8
    };
    let used = content
        .chunks(entry_bytes)
        .filter(|entry| entry.iter().any(|byte| *byte != 0))
        .count();
    report.note(format!(
        "{used} entries in use; the next start creates it again"
    ));
}
