//! BOOT-4: what `kafka-storage format` has written reaches the log.

use records::metadata::{MetadataRecord, VersionedRecord};

use super::{Check, Fact, Promise};
use crate::content::{CommittedBatch, sets_metadata_version};
use crate::inspection::Bootstrap;
use crate::{Breach, Context};

#[derive(Clone, Debug, Default)]
pub(crate) struct FormattedRecordsAreWritten;

impl Promise for FormattedRecordsAreWritten {
    const CHECK: Check = Check {
        id: "BOOT-4",
        statement: "A controller that bootstraps the cluster writes all records of its zero checkpoint or, if that has none, of its \
            bootstrap.checkpoint. It omits no SCRAM user with which another controller was formatted.",
        source: "KIP-778; KIP-900; KIP-1170",
        input: "a bootstrap by a formatted controller",
    };

    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let Fact::Bootstrap { offset, bootstrap } = *fact else {
            return Ok(());
        };
        cx.coverage
            .mark_if(bootstrap.files.iter().any(|file| !file.is_empty()));
        check_files(cx, bootstrap, offset)
    }
}

/// Compares the written records with the files of this controller and of the others.
pub(super) fn check_files(
    cx: &Context<'_>,
    bootstrap: Bootstrap<'_>,
    offset: i64,
) -> Result<(), Breach> {
    // Only a tool of 4.4 or later puts records into the zero checkpoint, so a legacy file beside it is a leftover (KIP-1170).
    let file = bootstrap.files.into_iter().find(|file| !file.is_empty());
    let is_missing = |record: &&VersionedRecord| {
        let mut written = bootstrap.written.iter();
        written.all(|written| written.record != record.record)
    };
    if let Some(record) = file.into_iter().flatten().find(is_missing) {
        let subject = super::describe(&record.record);
        return Err(Breach::FormattedRecordLost { subject, offset });
    }
    // Once a bootstrap is committed, the files of the other controllers have no further use.
    let mut committed = cx
        .logs
        .committed()
        .iter()
        .flat_map(CommittedBatch::metadata);
    match omitted_user(bootstrap) {
        Some(user) if !committed.any(sets_metadata_version) => Err(Breach::FormattedUserLost {
            subject: format!("SCRAM user {user}"),
            offset,
        }),
        _ => Ok(()),
    }
}

/// A user that only other controllers were formatted with. Their feature levels do not count: they differ by default between the
/// tools of two releases, and a cluster can have only one of them.
fn omitted_user(bootstrap: Bootstrap<'_>) -> Option<&str> {
    // Each run of the tool draws another salt, so the records themselves always differ.
    fn users(records: &[VersionedRecord]) -> impl Iterator<Item = (&str, i8)> {
        records.iter().filter_map(|record| match &record.record {
            MetadataRecord::UserScramCredential(user) => Some((&*user.name, user.mechanism)),
            _ => None,
        })
    }
    let is_omitted = |user: &(&str, i8)| users(bootstrap.written).all(|written| written != *user);
    let (name, _) = users(bootstrap.of_other_controllers).find(is_omitted)?;
    Some(name)
}
