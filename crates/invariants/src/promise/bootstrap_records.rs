//! BOOT-4: what `kafka-storage format` has written reaches the log.

use records::metadata::VersionedRecord;

use super::{Fact, Promise};
use crate::{Breach, Context};

#[derive(Clone, Debug, Default)]
pub(crate) struct FormattedRecordsAreWritten;

impl Promise for FormattedRecordsAreWritten {
    const ID: &str = "BOOT-4";
    const STATEMENT: &str = "A controller that bootstraps the cluster writes all records of one of the bootstrap files that it was given, \
        if either file had any.";
    const SOURCE: &str = "KIP-778; KIP-900; KIP-1170";
    const EXERCISED_BY: &str = "a bootstrap by a formatted controller";

    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let Fact::Bootstrap { offset, bootstrap } = *fact else {
            return Ok(());
        };
        let is_written = |record: &&VersionedRecord| {
            bootstrap
                .written
                .iter()
                .any(|written| written.record == record.record)
        };
        let files = bootstrap.files.iter().filter(|records| !records.is_empty());
        let mut missing = files.map(|records| records.iter().find(|record| !is_written(record)));
        let Some(first) = missing.next() else {
            return Ok(());
        };
        cx.coverage.mark();
        match first.filter(|_| missing.all(|record| record.is_some())) {
            Some(record) => Err(Breach::FormattedRecordLost {
                subject: super::describe(&record.record),
                offset,
            }),
            None => Ok(()),
        }
    }
}
