//! Recognizes the files of a controller's directories by their names or their content.

/// The kinds of files in a controller's directories.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FileKind {
    /// `<offset>.log`
    Segment,
    /// `<offset>-<epoch>.checkpoint`, also with the suffix `.part` or `.deleted`.
    Checkpoint,
    /// `bootstrap.checkpoint`: the legacy location of the bootstrap records.
    Legacy,
    QuorumState,
    /// `leader-epoch-checkpoint`
    LeaderEpochs,
    PartitionMetadata,
    MetaProperties,
    /// Any other `.properties` file: the configuration of a server.
    Properties,
    /// `<offset>.snapshot`: the producer state.
    Producers,
    /// `.index`, `.timeindex` and `.txnindex`; Kafka rebuilds them at startup.
    Index,
    Lock,
    /// A small text file of a broker: an offset checkpoint, or the marker of a clean shutdown.
    Text,
    /// A file that no controller writes.
    Unknown,
}

impl FileKind {
    /// The name in reports.
    pub fn name(self) -> &'static str {
        match self {
            FileKind::Segment => "log segment",
            FileKind::Checkpoint => "checkpoint",
            FileKind::Legacy => "legacy bootstrap file",
            FileKind::QuorumState => "quorum-state",
            FileKind::LeaderEpochs => "leader epochs",
            FileKind::PartitionMetadata => "partition metadata",
            FileKind::MetaProperties => "meta.properties",
            FileKind::Properties => "properties",
            FileKind::Producers => "producer state",
            FileKind::Index => "index",
            FileKind::Lock => "lock",
            FileKind::Text => "text",
            FileKind::Unknown => "not a file of a controller",
        }
    }

    /// The kind of the file with this name.
    pub fn from_name(name: &str) -> FileKind {
        match name {
            "bootstrap.checkpoint" => return FileKind::Legacy,
            "quorum-state" => return FileKind::QuorumState,
            "leader-epoch-checkpoint" => return FileKind::LeaderEpochs,
            "partition.metadata" => return FileKind::PartitionMetadata,
            "meta.properties" => return FileKind::MetaProperties,
            ".lock" => return FileKind::Lock,
            ".kafka_cleanshutdown"
            | "recovery-point-offset-checkpoint"
            | "log-start-offset-checkpoint"
            | "replication-offset-checkpoint"
            | "cleaner-offset-checkpoint" => return FileKind::Text,
            _ => {}
        }
        // The suffixes for deletion and renaming do not change the kind of a file.
        let suffixes = [".deleted", ".part", ".tmp", ".swap", ".cleaned"];
        let stem = suffixes.iter().find_map(|suffix| name.strip_suffix(suffix));
        if let Some(stem) = stem {
            return FileKind::from_name(stem);
        }
        match name.rsplit_once('.').map(|(_, extension)| extension) {
            Some("log") => FileKind::Segment,
            Some("checkpoint") => FileKind::Checkpoint,
            Some("snapshot") => FileKind::Producers,
            Some("index" | "timeindex" | "txnindex") => FileKind::Index,
            Some("properties") => FileKind::Properties,
            _ => FileKind::Unknown,
        }
    }

    /// Whether a file with this name holds metadata records, and so can hold SCRAM keys and passwords.
    pub fn has_records(name: &str) -> bool {
        matches!(
            Self::from_name(name),
            FileKind::Segment | FileKind::Checkpoint | FileKind::Legacy
        )
    }

    /// The original name of a renamed segment such as `00000000000000000000.log.bak`. Kafka's own suffixes, such as `.swap`, do not count.
    pub fn original_segment_name(name: &str) -> Option<&str> {
        let offset = name.split_once(".log")?.0;
        let is_renamed = Self::from_name(name) == FileKind::Unknown
            && offset.parse::<u64>().is_ok()
            && ![".deleted", ".swap", ".cleaned"]
                .iter()
                .any(|suffix| name.ends_with(suffix));
        is_renamed.then(|| &name[..offset.len() + ".log".len()])
    }

    /// Whether a segment, index or producer snapshot lacks the offset in its file name. Kafka cannot load such a
    /// partition (`offsetFromFileName` in `4.4:storage/…/log/LogFileUtils.java`).
    pub fn is_misnamed(name: &str) -> bool {
        let has_offset = name
            .split_once('.')
            .is_some_and(|(offset, _)| offset.parse::<i64>().is_ok());
        !has_offset
            && matches!(
                name.rsplit_once('.'),
                Some((_, "log" | "index" | "timeindex" | "txnindex" | "snapshot"))
            )
    }

    /// The kind of a file without a known name, recognized by its first bytes.
    pub fn from_content(content: &[u8]) -> FileKind {
        // A batch header has 61 bytes. Byte 16 is the magic, and byte 22 has the control bit. Both a checkpoint and the first
        // segment of a log begin with a control batch at offset 0, but only a log has a leader change record.
        let is_batch = content.get(16) == Some(&2) && content.len() >= 61;
        if is_batch {
            let is_control = content[22] & 0x20 != 0;
            let is_first = content.starts_with(&0_i64.to_be_bytes());
            return if is_control && is_first && !starts_with_leader_change(&content[61..]) {
                FileKind::Checkpoint
            } else {
                FileKind::Segment
            };
        }
        let Ok(text) = std::str::from_utf8(content) else {
            return FileKind::Unknown;
        };
        if text.starts_with('{') && text.contains("\"leaderEpoch\"") {
            FileKind::QuorumState
        } else if text.starts_with("version:") {
            FileKind::PartitionMetadata
        } else if text.lines().any(|line| line.starts_with("cluster.id=")) {
            FileKind::MetaProperties
        } else if text.lines().any(|line| line.starts_with("node.id=")) {
            FileKind::Properties
        } else {
            FileKind::Unknown
        }
    }
}

/// Whether the first of the encoded control records of a batch is a leader change record.
fn starts_with_leader_change(records: &[u8]) -> bool {
    // A record begins with its length as a varint. The attributes and both deltas of the first record are 0.
    let length_size = 1 + records.iter().take_while(|byte| **byte >= 0x80).count();
    let key = records.get(length_size + 3..).unwrap_or_default();
    // The key has the length 4 (8 in zigzag encoding), the version 0 and the type 2.
    key.starts_with(&[8, 0, 0, 0, 2])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_recognized_by_name() {
        for (name, kind) in [
            ("00000000000000000000.log", FileKind::Segment),
            ("00000000000000000000.log.deleted", FileKind::Segment),
            (
                "00000000000000000000-0000000000.checkpoint",
                FileKind::Checkpoint,
            ),
            (
                "00000000000000000000-0000000000-77.checkpoint.part",
                FileKind::Checkpoint,
            ),
            ("bootstrap.checkpoint", FileKind::Legacy),
            ("bootstrap.checkpoint.tmp", FileKind::Legacy),
            ("quorum-state.tmp", FileKind::QuorumState),
            ("leader-epoch-checkpoint", FileKind::LeaderEpochs),
            ("server.properties", FileKind::Properties),
            ("meta.properties", FileKind::MetaProperties),
            ("README.md", FileKind::Unknown),
            ("x.deleted", FileKind::Unknown),
        ] {
            assert_eq!(FileKind::from_name(name), kind, "{name}");
        }
    }

    #[test]
    fn files_are_recognized_by_content() {
        assert_eq!(
            FileKind::from_content(b"{\"leaderEpoch\":1}"),
            FileKind::QuorumState
        );
        assert_eq!(FileKind::from_content(b"node.id=1\n"), FileKind::Properties);
        assert_eq!(FileKind::from_content(b"\x7fELF\xff"), FileKind::Unknown);
        assert_eq!(FileKind::from_content(b""), FileKind::Unknown);
    }
}
