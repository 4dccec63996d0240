use invariants::is_no_op;
use raft_log::batch::Batch;
use world::Machine;

use crate::describe;
use crate::observer::log_reader::batches;
use crate::playback::table::Table;

/// The batches of a metadata log from an offset on, record by record, and the high watermark.
///
/// Consecutive no-op batches are collapsed into one line, because their number depends on the duration of the run.
pub(crate) fn log(machine: &Machine, from: i64) -> Vec<String> {
    let all = batches(machine);
    let batches: Vec<&Batch> = all
        .iter()
        .filter(|batch| batch.last_offset() >= from)
        .collect();
    let mut table = Table::new(&["offset>", "epoch>", "batch", "record"]);
    let mut in_no_ops = false;
    for batch in &batches {
        let has_only_no_ops = is_no_op(batch);
        if has_only_no_ops && in_no_ops {
            continue;
        }
        in_no_ops = has_only_no_ops;
        if has_only_no_ops {
            table.row(["…", "", "", "no-op records"]);
            continue;
        }
        let kind = if batch.is_control() {
            "control"
        } else {
            "data"
        };
        for (i, line) in describe::batch_lines(batch).into_iter().enumerate() {
            let (epoch, kind) = match i {
                0 => (batch.leader_epoch().to_string(), kind),
                _ => (String::new(), ""),
            };
            table.row([line.offset.to_string(), epoch, kind.to_owned(), line.text]);
        }
    }
    let mut lines = match (all.is_empty(), batches.is_empty()) {
        (true, _) => vec!["empty".to_owned()],
        (false, true) => vec![format!("it ends before offset {from}")],
        (false, false) => table.lines(),
    };
    lines.extend(commit_status(machine, &all));
    lines
}

/// Describes how much of the log is committed; `None` if the node is down.
fn commit_status(machine: &Machine, batches: &[Batch]) -> Option<String> {
    let high_watermark = machine.process()?.high_watermark();
    let Some(committed) = high_watermark else {
        return Some("high watermark unknown".to_owned());
    };
    let mut uncommitted = batches
        .iter()
        .filter(|batch| batch.last_offset() >= committed)
        .peekable();
    Some(if uncommitted.peek().is_none() {
        "all committed".to_owned()
    } else if uncommitted.all(is_no_op) {
        "all but no-op records committed".to_owned()
    } else if committed == 0 {
        "nothing committed".to_owned()
    } else {
        format!("committed up to offset {}", committed - 1)
    })
}
