//! BOOT-4: what `kafka-storage format` has written reaches the log.

use std::collections::BTreeSet;

use records::metadata::{MetadataRecord, VersionedRecord};

use super::{Check, Fact, Promise};
use crate::inspection::Bootstrap;
use crate::{Breach, Context};

#[derive(Clone, Debug, Default)]
pub(crate) struct FormattedRecordsAreWritten;

impl Promise for FormattedRecordsAreWritten {
    const CHECK: Check = Check {
        id: "BOOT-4",
        statement: "A controller that bootstraps the cluster writes all records of its zero checkpoint or, if that has none, of its \
            bootstrap.checkpoint. It omits no SCRAM user with which another controller was formatted.",
        details: "If controllers were formatted with different feature levels, it accepts those of the first active one. It \
            compares their users only until a bootstrap is committed, and only for disks that no command has changed \
            since `format`.",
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
    let lost = file.into_iter().flatten().filter(is_missing);
    let mut lost = lost.map(|record| super::describe(&record.record));
    // Once a bootstrap is committed, the files of the other controllers have no further use.
    let users = (!cx.logs.has_metadata_version()).then(|| omitted_users(bootstrap));
    let mut users = users.into_iter().flatten();
    let (first, breach): (_, fn(_, _) -> _) = match lost.next() {
        None => (users.next(), |subject, offset| Breach::FormattedUserLost {
            subject,
            offset,
        }),
        first => (first, |subject, offset| Breach::FormattedRecordLost {
            subject,
            offset,
        }),
    };
    let Some(subject) = first else {
        return Ok(());
    };
    let mut others: BTreeSet<String> = lost.chain(users).collect();
    others.remove(&subject);
    Err(breach(subject, offset).with_others("lost", others.into_iter()))
}

/// The users that only other controllers were formatted with. Their feature levels do not count: they differ by default between the
/// tools of two releases, and a cluster can have only one of them.
fn omitted_users(bootstrap: Bootstrap<'_>) -> impl Iterator<Item = String> {
    missing(bootstrap.of_other_controllers, bootstrap.written).filter_map(|record| match record {
        MetadataRecord::UserScramCredential(user) => Some(format!("SCRAM user {}", user.name)),
        _ => None,
    })
}

/// The feature levels and SCRAM users of `wanted` that are not in `found`.
pub(super) fn missing<'a>(
    wanted: &'a [VersionedRecord],
    found: &'a [VersionedRecord],
) -> impl Iterator<Item = &'a MetadataRecord> + Clone {
    use MetadataRecord::{FeatureLevel, UserScramCredential};
    let is_missing = |record: &&MetadataRecord| {
        let mut found = found.iter().map(|entry| &entry.record);
        match record {
            FeatureLevel(_) => found.all(|other| other != *record),
            // Each run of the tool draws another salt.
            UserScramCredential(user) => !found.any(|other| {
                matches!(other, UserScramCredential(other) if (&other.name, other.mechanism) == (&user.name, user.mechanism))
            }),
            _ => false,
        }
    };
    wanted.iter().map(|entry| &entry.record).filter(is_missing)
}
