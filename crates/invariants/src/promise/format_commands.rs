//! TOOL-4 and BOOT-5: what a `format` command was given is on the disk, and reaches the log. Both remember the command, so a
//! cluster that has lost its files does not pass.

use std::collections::BTreeMap;

use records::metadata::MetadataRecord;

use super::bootstrap_records::{check_files, missing};
use super::{Check, Fact, Promise, describe};
use crate::inspection::{Bootstrap, UnusedDirectory};
use crate::{Breach, Context, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct FormatIsComplete;

impl Promise for FormatIsComplete {
    const CHECK: Check = Check {
        id: "TOOL-4",
        statement: "However a run of the storage tool ends, a controller's new metadata log directory that has a meta.properties also \
            has all bootstrap records and initial voters of the format command.",
        details: "It runs after each run of the tool, until the node has started.",
        source: "KIP-785; KIP-853; KIP-1170; 4.4:metadata/src/main/java/org/apache/kafka/metadata/storage/Formatter.java",
        input: "a controller that the storage tool formats",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let Fact::LooksFormatted(UnusedDirectory {
            path,
            found,
            expected,
        }) = *fact
        else {
            return Ok(());
        };
        cx.coverage.mark();
        let missing = match missing(&expected.records, &found.records).next() {
            Some(record) => describe(record),
            None if expected.has_voters && !found.has_voters => "voter set".to_owned(),
            None => return Ok(()),
        };
        let directory = path.to_owned();
        Err(Breach::FormatIncomplete { directory, missing })
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct BootstrapMatchesFormat {
    /// The results for the bootstraps that are not committed yet, by epoch.
    uncommitted: BTreeMap<i32, Comparison>,
}

#[derive(Clone, Debug)]
enum Comparison {
    Equal,
    /// Only the feature levels differ, and a command has removed the files.
    DefaultLevels,
    /// The first lost record, and the others.
    Lost(String, Vec<String>),
    Added(String),
}

impl Promise for BootstrapMatchesFormat {
    const CHECK: Check = Check {
        id: "BOOT-5",
        statement: "The committed bootstrap has exactly the feature levels and SCRAM users of the command that formatted its \
            controller, even if the bootstrap files were lost or never written.",
        details: "It reports only what BOOT-4 does not. It leaves a controller to BOOT-4 if its disk was loaded or restored, \
            or if a command has changed its log or its bootstrap files and left records in one of these. If a command \
            has removed the records, it compares only the users, because state 0 of KIP-1170 has default levels by \
            design.",
        source: "KIP-778; KIP-900; KIP-1022; KIP-1170",
        input: "a committed bootstrap by a controller that has the files of its `format`, or none",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            // What the files still show is reported once, by BOOT-4.
            Fact::BootstrapIn { epoch, bootstrap } => {
                self.uncommitted.remove(&epoch);
                if check_files(cx, bootstrap, 0).is_ok() {
                    self.uncommitted
                        .extend(compare(bootstrap).map(|result| (epoch, result)));
                }
                Ok(())
            }
            Fact::Committed(batch)
                if !self.uncommitted.is_empty() && batch.sets_metadata_version() =>
            {
                let (epoch, offset) = (batch.leader_epoch(), batch.base_offset());
                let result = self.uncommitted.remove(&epoch);
                self.uncommitted.retain(|other, _| *other > epoch);
                cx.coverage.mark_if(result.is_some());
                match result {
                    Some(Comparison::Lost(subject, others)) => {
                        let breach = Breach::FormatNotCommitted { subject, offset };
                        Err(breach.with_others("lost", others.iter()))
                    }
                    Some(Comparison::Added(subject)) => {
                        Err(Breach::NeverFormatted { subject, offset })
                    }
                    Some(Comparison::DefaultLevels) => {
                        cx.excuse(Skip::RemovedBootstrapFiles);
                        Ok(())
                    }
                    _ => Ok(()),
                }
            }
            _ => Ok(()),
        }
    }
}

/// `None` if the records do not come from a known command. A scenario that assembles bootstrap files wants those to be used.
fn compare(bootstrap: Bootstrap<'_>) -> Option<Comparison> {
    let format = bootstrap.format?;
    if format.is_edited && bootstrap.files.iter().any(|file| !file.is_empty()) {
        return None;
    }
    let (formatted, written) = (&format.files.records, bootstrap.written);
    let is_user =
        |record: &&MetadataRecord| matches!(record, MetadataRecord::UserScramCredential(_));
    let lost = missing(formatted, written);
    let first_lost = lost.clone().find(is_user).or(lost.clone().next());
    Some(match (first_lost, missing(written, formatted).next()) {
        (None, None) => Comparison::Equal,
        _ if format.is_edited && !lost.clone().any(|record| is_user(&record)) => {
            Comparison::DefaultLevels
        }
        (Some(record), _) => {
            let others = lost.filter(|other| *other != record).map(describe);
            Comparison::Lost(describe(record), others.collect())
        }
        (None, Some(record)) => Comparison::Added(describe(record)),
    })
}

#[cfg(test)]
mod tests {
    use records::metadata::feature_record;

    use super::*;
    use crate::inspection::{BootstrapFiles, FormatCommand};

    #[test]
    fn a_level_that_the_command_lacks_is_a_difference() {
        let records = [
            feature_record("metadata.version", 25),
            feature_record("group.version", 1),
        ];
        let format = FormatCommand {
            files: BootstrapFiles {
                records: records[..1].to_vec(),
                has_voters: false,
            },
            is_edited: false,
        };
        let result = |written| {
            compare(Bootstrap {
                written,
                files: [&[], &[]],
                of_other_controllers: &[],
                format: Some(&format),
            })
        };
        assert!(matches!(result(&records[..1]), Some(Comparison::Equal)));
        assert!(matches!(result(&records), Some(Comparison::Added(_))));
        assert!(matches!(result(&records[1..]), Some(Comparison::Lost(..))));
    }
}
