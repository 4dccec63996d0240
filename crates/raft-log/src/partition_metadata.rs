//! `partition.metadata`: the topic id of a partition.
//!
//! The file of the metadata log has these two lines, without a final line end. With another topic id, the server does not start.
//!
//! ```text
//! version: 0
//! topic_id: AAAAAAAAAAAAAAAAAAAAAQ
//! ```

use bytes::Bytes;
use records::Uuid;

use crate::Corrupt;
use crate::text::{TextLine, lines, number, quoted};

/// Name of the file in the partition's directory.
pub const FILE_NAME: &str = "partition.metadata";

/// The content of `partition.metadata`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartitionMetadata {
    /// Format version. Kafka writes 0, and reads higher versions in the same way.
    pub version: i32,
    /// Topic id; [`Uuid::METADATA_TOPIC_ID`] for the metadata log.
    pub topic_id: Uuid,
}

impl PartitionMetadata {
    /// The file content for the metadata log.
    pub const METADATA_LOG: PartitionMetadata = PartitionMetadata {
        version: 0,
        topic_id: Uuid::METADATA_TOPIC_ID,
    };

    /// Reads the file like 4.4:storage/…/PartitionMetadataReadBuffer.java: there are two lines, and only the text
    /// after the colon matters.
    pub fn parse(file: &str, bytes: &Bytes) -> Result<PartitionMetadata, Corrupt> {
        let lines = lines(file, bytes)?;
        let invalid = |at: usize, expected: &str, found: &str| {
            Corrupt::invalid(file, at as u64, expected, found)
        };
        let (position, text) = value(file, bytes, lines.first(), "`version: ` and a number")?;
        let version: i32 = number(file, position, "the version", text)?;
        if version < 0 {
            return Err(invalid(position, "version 0 or higher", text));
        }
        let (position, text) = value(file, bytes, lines.get(1), "`topic_id: ` and a topic id")?;
        let topic_id: Uuid = text
            .parse()
            .map_err(|_| invalid(position, "a base64 topic id", &quoted(text)))?;
        if topic_id == Uuid::ZERO {
            return Err(invalid(position, "a topic id", "the zero id"));
        }
        Ok(PartitionMetadata { version, topic_id })
    }

    pub fn to_bytes(&self) -> Bytes {
        Bytes::from(format!(
            "version: {}\ntopic_id: {}",
            self.version, self.topic_id
        ))
    }
}

/// The byte position and the text of the value in a `key: value` line. At least one space or tab must follow the colon.
fn value<'a>(
    file: &str,
    bytes: &Bytes,
    line: Option<&TextLine<'a>>,
    expected: &str,
) -> Result<(usize, &'a str), Corrupt> {
    let Some(line) = line else {
        let end = bytes.len() as u64;
        return Err(Corrupt::torn(file, end, expected, "the end of the file"));
    };
    let malformed = || Corrupt::invalid(file, line.position as u64, expected, quoted(line.text));
    let (_, rest) = line.text.split_once(':').ok_or_else(malformed)?;
    let text = rest.trim_start_matches([' ', '\t']);
    if text.is_empty() || text.len() == rest.len() {
        return Err(malformed());
    }
    Ok((line.position + line.text.len() - text.len(), text))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<PartitionMetadata, Corrupt> {
        PartitionMetadata::parse(
            "partition.metadata",
            &Bytes::copy_from_slice(text.as_bytes()),
        )
    }

    #[test]
    fn the_metadata_log_file_round_trips() {
        let text = "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ";
        assert_eq!(parse(text), Ok(PartitionMetadata::METADATA_LOG));
        assert_eq!(PartitionMetadata::METADATA_LOG.to_bytes(), text);
    }

    #[test]
    fn corruption_is_reported_with_its_position() {
        for (text, position) in [
            ("", 0),
            ("version: 0", 10),
            ("version: x\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ", 9),
            ("version: -1\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ", 9),
            ("version 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ", 0),
            ("version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAA", 21),
            ("version: 0\ntopic_id: short", 21),
        ] {
            let error = parse(text).unwrap_err();
            assert_eq!(error.position, position, "{text:?}: {error}");
        }
    }
}
