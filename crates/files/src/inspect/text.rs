//! Prints a report as text.

use std::io;

use config::java_date;
use engine::describe::{batch_lines, counted, escape_unprintable};
use itertools::Itertools as _;
use output::{Block, Summary, Tone, whole};
use raft_log::FileKind;
use records::metadata::{MetadataRecord, VersionedRecord};
use serde_json::Value;
use terminal::diagnosis::list_unreadable;
use terminal::{Console, Detail, Layout, Style};

use super::InspectReport;
use super::document::content;
use super::file_report::{Content, FileReport, PositionedBatch};
use crate::json::{self, Secrets};

const MIN_NO_OPS_TO_COLLAPSE: usize = 3;

/// The level of detail for each file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verbosity {
    /// A summary line, followed by any corruption and notes.
    Brief,
    Full,
}

/// Prints whether anything is damaged, and then each file.
pub fn print(
    report: &InspectReport,
    verbosity: Verbosity,
    secrets: Secrets,
    console: &mut Console,
) -> io::Result<()> {
    console.print(&answer(report), Detail::Brief)?;
    writeln!(console.out)?;
    for file in &report.files {
        console.print_blocks(&[file_heading(file).into()])?;
        match &file.content {
            _ if verbosity == Verbosity::Brief => {}
            Content::Batches(batches) => print_batches(batches, secrets, console)?,
            other => print_fields(other, secrets, console)?,
        }
    }
    Ok(())
}

fn answer(report: &InspectReport) -> Summary {
    let total = counted(report.files.len() as u64, "file");
    let damaged = report.files.iter().filter(|file| !file.damage.is_empty());
    let mut answer = match report.damaged_count() {
        _ if !report.is_complete() => incomplete("missing records", [report]),
        0 => Summary::new(Tone::Good, "passed", format!("no damage in {total}")),
        count => Summary::new(Tone::Bad, "failed", format!("{count} damaged of {total}")),
    };
    answer.extend(report.in_use.iter().map(Block::warning));
    if report.damaged_count() > 0 {
        let advice = "Keep a copy. To learn whether the node starts and how to recover, run `kraftsim collect` on each node, \
            and give the archives to `kraftsim diagnose`.";
        answer.push(Block::step("to do", advice));
    }
    answer.extend(
        damaged.map(|file| {
            Summary::new(Tone::Bad, "damaged", whole(&file.path)).with_all(remarks(file))
        }),
    );
    if let count @ 1.. = report.topic_folders {
        answer.push(Block::note(format!(
            "partition folders of topics, not inspected: {count}"
        )));
    }
    answer
}

/// The headline for sources that were not read completely, and their unread parts. `evidence` is what cannot be trusted.
pub(super) fn incomplete<const N: usize>(evidence: &str, reports: [&InspectReport; N]) -> Summary {
    let warning = format!("do not draw conclusions from {evidence} below");
    let mut summary = Summary::new(Tone::Bad, "NOT READ COMPLETELY", warning);
    for source in reports {
        let place = if N > 1 {
            format!("{}: ", whole(&source.path))
        } else {
            String::new()
        };
        let lines = list_unreadable(&source.not_read).into_iter();
        summary.extend(lines.map(|line| Block::Text(Some(Tone::Bad), format!("{place}{line}"))));
    }
    summary
}

/// The damage in a file, and its notes.
fn remarks(file: &FileReport) -> impl Iterator<Item = Block> {
    let damage = file.damage.iter().map(|damage| {
        let (at, expected, found) = (damage.position, &damage.expected, &damage.found);
        let text = format!("damage at byte {at}: expected {expected}, found {found}");
        Block::Text(Some(Tone::Bad), text)
    });
    let note = |text: &String| Block::Text(Some(Tone::Warning), text.clone());
    damage.chain(file.notes.iter().map(note))
}

fn file_heading(file: &FileReport) -> Summary {
    // JSON keeps the stable name.
    let kind = match file.kind {
        FileKind::Checkpoint => "snapshot",
        other => other.name(),
    };
    let description = format!("{kind}, {} bytes{}", file.size, summary(file));
    let heading = Summary::new(Tone::Strong, &file.path, description);
    // The answer has the notes of a damaged file.
    if file.damage.is_empty() {
        heading.with_all(remarks(file))
    } else {
        heading
    }
}

fn summary(file: &FileReport) -> String {
    let Content::Batches(batches) = &file.content else {
        return String::new();
    };
    // Derive each last offset from the record count, because the last offset delta may be corrupt.
    let last_offsets = batches.iter().map(|entry| {
        let records = i64::from(entry.batch.count()).max(1);
        entry.batch.base_offset().saturating_add(records - 1)
    });
    let (Some(first), Some(last), Some(end)) =
        (batches.first(), batches.last(), last_offsets.max())
    else {
        return ", no batch".to_owned();
    };
    let (count, start) = (batches.len(), first.batch.base_offset());
    let noun = if count == 1 { "batch" } else { "batches" };
    let [first_epoch, last_epoch] = [first, last].map(|entry| entry.batch.leader_epoch());
    format!(", {count} {noun}, offsets {start} to {end}, epochs {first_epoch} to {last_epoch}")
}

/// Prints the batches, collapsing consecutive no-op batches into one line. An idle leader appends two per second.
fn print_batches(
    mut batches: &[PositionedBatch],
    secrets: Secrets,
    console: &mut Console,
) -> io::Result<()> {
    while let Some(first) = batches.first() {
        let run_len = leading_no_op_count(batches);
        if run_len < MIN_NO_OPS_TO_COLLAPSE {
            print_batch(first, secrets, console)?;
            batches = &batches[1..];
            continue;
        }
        let last = &batches[run_len - 1].batch;
        let line = format!(
            "{run_len} batches of no-op records, offsets {} to {}, epoch {}, {} to {}",
            first.batch.base_offset(),
            last.last_offset(),
            last.leader_epoch(),
            java_date(first.batch.base_timestamp()),
            java_date(last.base_timestamp()),
        );
        print_heading(first, Tone::Faint, &line, console)?;
        batches = &batches[run_len..];
    }
    Ok(())
}

/// Number of leading batches that hold only no-op records, are intact, and follow each other in one epoch.
fn leading_no_op_count(batches: &[PositionedBatch]) -> usize {
    let mut next_offset_and_epoch = None;
    let is_no_op = |entry: &VersionedRecord| matches!(entry.record, MetadataRecord::NoOp(_));
    let run = batches.iter().take_while(|entry| {
        let batch = &entry.batch;
        let expected = next_offset_and_epoch.replace((batch.next_offset(), batch.leader_epoch()));
        entry.checksum_holds
            && !batch.is_control()
            && expected.is_none_or(|start| start == (batch.base_offset(), batch.leader_epoch()))
            && batch
                .data_records()
                .is_ok_and(|records| !records.is_empty() && records.iter().all(is_no_op))
    });
    run.count()
}

fn print_batch(entry: &PositionedBatch, secrets: Secrets, console: &mut Console) -> io::Result<()> {
    let batch = &entry.batch;
    let kind = if batch.is_control() {
        "control"
    } else {
        "data"
    };
    let (tone, checksum) = if entry.checksum_holds {
        (Tone::Faint, "")
    } else {
        (Tone::Bad, ", checksum wrong")
    };
    let heading = format!(
        "{kind} batch, offset {}, epoch {}, {} bytes, {}{checksum}",
        batch.base_offset(),
        batch.leader_epoch(),
        batch.size(),
        java_date(batch.base_timestamp()),
    );
    print_heading(entry, tone, &heading, console)?;
    // The summaries from `batch_lines` omit secrets, so `--show-secrets` prints the raw fields instead.
    if secrets == Secrets::Shown {
        let records = json::records(batch, secrets);
        for (offset, record) in (batch.base_offset()..).zip(records) {
            let kind = record["type"].as_str().unwrap_or_default();
            writeln!(console.out, "    {offset:>6}  {kind} {}", record["data"])?;
        }
        return Ok(());
    }
    for line in batch_lines(batch) {
        console.print_blocks(&[Block::step(format!("    {:>6}", line.offset), line.text)])?;
    }
    Ok(())
}

fn print_heading(
    entry: &PositionedBatch,
    tone: Tone,
    text: &str,
    console: &mut Console,
) -> io::Result<()> {
    let heading = Block::step(format!("  byte {}", entry.position), text);
    for line in Layout::new(Style::Plain).blocks(&[heading]).lines() {
        writeln!(console.out, "{}", console.paint(tone, line))?;
    }
    Ok(())
}

fn print_fields(file_content: &Content, secrets: Secrets, console: &mut Console) -> io::Result<()> {
    let field = |(name, value): (&String, &Value), separator| {
        format!("{}{separator}{}", escape_unprintable(name), unquoted(value))
    };
    let lines = match content(file_content, secrets).map(|(_, value)| value) {
        Some(Value::Object(fields)) => fields.iter().map(|pair| field(pair, " = ")).collect(),
        Some(Value::Array(entries)) => entries
            .iter()
            .filter_map(Value::as_object)
            .map(|fields| fields.iter().map(|pair| field(pair, " ")).join(", "))
            .collect(),
        Some(Value::String(text)) => text
            .lines()
            .map(|line| escape_unprintable(line).into_owned())
            .collect(),
        _ => Vec::new(),
    };
    for line in lines {
        writeln!(console.out, "  {line}")?;
    }
    Ok(())
}

fn unquoted(value: &Value) -> String {
    match value {
        Value::String(text) => escape_unprintable(text).into_owned(),
        Value::Null => "none".to_owned(),
        other => other.to_string(),
    }
}
