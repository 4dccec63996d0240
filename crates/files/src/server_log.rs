//! Detects a server's application log (`server.log`), which users may pass by mistake instead of its configuration or its metadata log.

use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::Path;
use std::sync::LazyLock;

use disk::regular::{self, RegularFile};
use itertools::Itertools as _;
use regex_lite::Regex;
use terminal::Diagnosis;

use crate::symptom::Symptom;
use crate::text_file::decode_lossy;

/// Number of bytes searched at each end of a file.
const SEARCHED_BYTES: u64 = 1 << 20;
const MAX_SYMPTOMS: usize = 4;
const LEVELS: [&str; 6] = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"];

/// Matches a log line in a common text or JSON layout, or a stack trace. Any prefix is allowed, such as that of Docker or journald,
/// unless it contains `=` or `#`, which indicate a property or a comment.
static LOG_LINE: LazyLock<Regex> = LazyLock::new(|| {
    let level = LEVELS.join("|");
    let patterns = [
        format!(r"\d\d:\d\d:\d\d[^=]*\b({level})\b"),
        format!(r"\b({level}) .*\((kafka|org\.apache)\.[\w.$]+\)\s*$"),
        format!(r#""(log\.level|level|severity)": ?"({level})""#),
        r"\bat (kafka|org\.apache\.kafka)\.[\w.$<>]+\(".to_owned(),
        "Exception in thread \"".to_owned(),
    ];
    Regex::new(&format!("^[^=#]*({})", patterns.join("|"))).expect("the pattern is a constant")
});

pub(crate) fn is_server_log(content: &[u8]) -> bool {
    let text = decode_lossy(&content[..content.len().min(SEARCHED_BYTES as usize)]);
    let is_log_line = |line: &str| {
        let mut keywords = LEVELS
            .into_iter()
            .chain(["at kafka.", "at org.", "Exception"]);
        keywords.any(|keyword| line.contains(keyword)) && LOG_LINE.is_match(line)
    };
    // Exclude binary segments and Compose files, both of which can contain text that looks like log lines.
    !text.contains('\0')
        && !text.lines().any(|line| line.starts_with("services:"))
        && text.lines().any(is_log_line)
}

/// Fails if the file is a server's application log. The error quotes no line, because logs can contain secrets.
pub fn reject_if_server_log(path: &Path) -> Result<(), Diagnosis> {
    let Ok(RegularFile { mut file, metadata }) = regular::open(path) else {
        return Ok(());
    };
    let mut content = Vec::new();
    let result = (&file).take(SEARCHED_BYTES).read_to_end(&mut content);
    if result.is_err() || !is_server_log(&content) {
        return Ok(());
    }
    // Also search the end of the file, which has the latest errors. If that read fails, only the beginning is searched.
    let tail_start = metadata
        .len()
        .saturating_sub(SEARCHED_BYTES)
        .max(SEARCHED_BYTES);
    if file.seek(SeekFrom::Start(tail_start)).is_ok() {
        let _ = file.take(SEARCHED_BYTES).read_to_end(&mut content);
    }
    let text = decode_lossy(&content);
    let is_below_warn = |line: &str| LEVELS[..3].iter().any(|level| line.contains(level));
    let problems = text.lines().filter(|line| !is_below_warn(line)).join("\n");
    let symptoms = Symptom::all().iter().filter_map(|symptom| {
        let name = symptom.name_in(&problems)?;
        Some(format!("{name}: {}", symptom.meaning))
    });
    let error = Diagnosis::new("this is the log of a server, not its configuration or its data")
        .at(path.display())
        .advice("run `kraftsim collect -c server.properties -o host-1.tar.gz` on each node, and give the archives to `kraftsim diagnose`");
    Err(symptoms.take(MAX_SYMPTOMS).fold(error, Diagnosis::found))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_layouts_are_recognised_and_configurations_are_not() {
        for log in [
            "[2026-01-02 03:04:05,678] INFO KafkaConfig values:\n\tnode.id = 1",
            "===> User\nkafka-1  | [2026-01-02 03:04:05,678] ERROR a=b (kafka.Kafka$)",
            "2026-01-02 03:04:05 WARN  [main] NetworkClient:12 - x",
            "Jan 02 03:04:05 host kafka[1]: [2026-01-02 03:04:05,678] INFO x",
            "ERROR Exiting (kafka.Kafka$)",
            r#"{"level":"ERROR","message":"x"}"#,
            "java.lang.RuntimeException: x\n\tat kafka.Kafka.main(Kafka.scala)",
        ] {
            assert!(is_server_log(log.as_bytes()), "{log}");
        }
        for other in [
            "# 03:04:05 INFO changed\nnode.id=1",
            "KAFKA_LOG4J_LOGGERS=03:04:05 INFO",
            "services:\n  a:\n    command: echo 03:04:05 INFO",
            "\0\0[2026-01-02 03:04:05,678] INFO a message in a segment",
        ] {
            assert!(!is_server_log(other.as_bytes()), "{other}");
        }
    }
}
