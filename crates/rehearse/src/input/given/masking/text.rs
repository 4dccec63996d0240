//! Erases what Kafka has not written in its small text files: pasted properties, or blocks of another file after disk damage.

use bytes::Bytes;
use config::properties::Properties;
use files::text_file::BYTE_ORDER_MARK;
use raft_log::FileKind;
use regex_lite::Regex;

use super::erase::MASK;
use crate::input::given::pattern::pattern;

const META_PROPERTIES_KEYS: [&str; 5] = [
    "version",
    "cluster.id",
    "node.id",
    "broker.id",
    "directory.id",
];

pub(super) fn mask(kind: FileKind, content: &mut [u8]) {
    let start =
        usize::from(content.starts_with(BYTE_ORDER_MARK.as_bytes())) * BYTE_ORDER_MARK.len();
    let lines = content[start..].split_mut(|byte| matches!(byte, b'\n' | b'\r' | 0));
    let lines = lines.filter(|line| !line.is_empty());
    if kind == FileKind::MetaProperties {
        return mask_meta_properties(lines);
    }
    // A line of numbers, of an offset checkpoint, of `partition.metadata`, or of JSON.
    let known_line = pattern!(
        r#"^\s*([-\d\s]*|[\w.-]+(\s+-?\d+){2}\s*|(version|topic_id):\s*[\w=+/-]*\s*|[{}\[\]"][ -~]*)$"#
    );
    // No reader continues after a malformed line.
    for line in lines.skip_while(|line| matches(known_line, line)) {
        line.fill(MASK);
    }
}

fn matches(pattern: &Regex, line: &[u8]) -> bool {
    str::from_utf8(line).is_ok_and(|line| pattern.is_match(line))
}

/// Kafka's own properties stay whole, because a recovery procedure may write their values to a host.
fn mask_meta_properties<'a>(lines: impl Iterator<Item = &'a mut [u8]>) {
    // The comments that Java writes: an empty one, and the date.
    let known_comment = pattern!(r"^#(\w{3} \w{3} \d\d [\d:]{8} \S+ \d{4})?$");
    let mut continues_kept_line = false;
    for line in lines {
        let parsed = Properties::parse("", &Bytes::copy_from_slice(line));
        let has_known_key = parsed.as_ref().is_ok_and(|properties| {
            let mut keys = META_PROPERTIES_KEYS.iter();
            keys.any(|key| properties.get(key).is_some())
        });
        let is_kept = has_known_key || continues_kept_line || matches(known_comment, line);
        let backslashes = line.iter().rev().take_while(|byte| **byte == b'\\').count();
        continues_kept_line = is_kept && backslashes % 2 == 1;
        if is_kept {
            continue;
        }
        // A comment stays a comment, a continued line stays continued, and a malformed escape stays malformed.
        let indent = line.len() - line.trim_ascii_start().len();
        let start = indent + usize::from(matches!(line.get(indent), Some(b'#' | b'!')));
        let end = line.len() - backslashes;
        line[start..end].fill(MASK);
        if parsed.is_err() && line.len() >= 2 {
            line[..2].copy_from_slice(br"\u");
        }
    }
}
