//! Limits the size of an HTML report for real log directories, which can have millions of batches.

use engine::observer::{JournalEntry, JournalEvent};

/// The maximum number of batches listed per file, or per burst of consecutive appends. The newest are kept.
pub(crate) const MAX_LISTED_BATCHES: usize = 200;

/// The limits on the data that one run adds to a report.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_field_names, reason = "each field is an upper limit")]
pub(crate) struct Budget {
    pub(crate) max_events: usize,
    /// The maximum number of batches. Further batches in files are listed only by their total size.
    pub(crate) max_batches: usize,
    /// The maximum total size of the batches that are decoded. The JSON of a decoded batch is about twenty times larger than the batch.
    pub(crate) max_decoded_bytes: usize,
    /// The maximum total size of the input files that are embedded so that the report can rerun the scenario.
    pub(crate) max_file_bytes: usize,
}

impl Budget {
    /// Divides a report's total limits equally among `run_count` runs.
    pub(crate) fn shared_by(run_count: usize) -> Self {
        let run_count = run_count.max(1);
        Budget {
            max_events: 120_000 / run_count,
            max_batches: 20_000 / run_count,
            max_decoded_bytes: (512 << 10) / run_count,
            max_file_bytes: (2 << 20) / run_count,
        }
    }

    /// Returns the indexes of the events to include. Events of `MAX_IMPORTANCE` and the indexes in `required` are always included.
    pub(crate) fn select(self, journal: &[JournalEntry], required: &[usize]) -> Vec<usize> {
        let is_append = |entry: &JournalEntry| matches!(entry.what, JournalEvent::Appended(_));
        let bursts = journal.chunk_by(|a, b| a.node == b.node && is_append(a) && is_append(b));
        let (mut selected, mut end) = (Vec::new(), 0);
        for burst in bursts {
            end += burst.len();
            selected.extend(end - burst.len().min(MAX_LISTED_BATCHES)..end);
        }
        for threshold in 0..MAX_IMPORTANCE {
            if selected.len() > self.max_events {
                selected.retain(|index| importance(&journal[*index]) > threshold);
            }
        }
        selected.extend(required);
        selected.sort_unstable();
        selected.dedup();
        selected
    }
}

const MAX_IMPORTANCE: u8 = 3;

fn importance(entry: &JournalEntry) -> u8 {
    match entry.what {
        _ if entry.is_restart_or_fencing() => MAX_IMPORTANCE,
        JournalEvent::Saw(_) => 0,
        JournalEvent::Callback(..) => 1,
        JournalEvent::Appended(_) | JournalEvent::HighWatermark(_) => 2,
        _ => MAX_IMPORTANCE,
    }
}

#[cfg(test)]
mod tests {
    use engine::playback::run;
    use scenario::parse;

    use super::*;

    #[test]
    fn messages_are_dropped_first_and_state_changes_are_kept() {
        let scenario = parse("controllers 1 2 3\nstart-time 0s\nformat all\nstart all\nrun 5s\n")
            .expect("valid");
        let outcome = run(&scenario, &crate::options(), &mut |_| Ok(Vec::new()));
        let journal = outcome.expect("it runs").journal;
        let select = |max_events, required: &[usize]| {
            Budget {
                max_events,
                ..Budget::shared_by(1)
            }
            .select(&journal, required)
        };
        let find = |predicate: fn(&JournalEvent) -> bool| {
            journal
                .iter()
                .position(|entry| predicate(&entry.what))
                .expect("it happens")
        };
        let events = [
            find(|event| event.as_trace().is_some()),
            find(|event| matches!(event, JournalEvent::Appended(_))),
            find(|event| matches!(event, JournalEvent::Active(..))),
        ];
        let kept = |selected: Vec<usize>| events.map(|index| selected.contains(&index));
        assert_eq!(select(journal.len(), &[]).len(), journal.len());
        assert_eq!(kept(select(journal.len() - 1, &[])), [false, true, true]);
        assert_eq!(kept(select(0, &[])), [false, false, true]);
        assert_eq!(kept(select(0, &events[..1])), [true, false, true]);
    }
}
