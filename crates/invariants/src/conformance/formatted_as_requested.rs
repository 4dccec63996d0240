//! TOOL-1: a formatted disk contains the requested voters and feature levels.

use std::collections::BTreeSet;

use crate::content::level_in;
use crate::{Breach, Check, Checker, Context, Observed};

/// The storage tool must write all requested voters, and the default level of each feature for which no other level was requested.
#[derive(Clone, Debug, Default)]
pub(crate) struct FormattedAsRequested;

impl Checker for FormattedAsRequested {
    const CHECK: Check = Check {
        id: "TOOL-1",
        statement: "A formatted disk contains the given voters and the levels of all features.",
        details: "",
        source: "KIP-853; 4.4:metadata/src/main/java/org/apache/kafka/metadata/storage/Formatter.java",
        input: "a formatted controller",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, event: &Observed<'_>) -> Result<(), Breach> {
        let Observed::Formatted(disk) = *event else {
            return Ok(());
        };
        cx.coverage.mark();
        let voters = disk.voters.iter().flat_map(|record| &record.voters);
        let found: BTreeSet<i32> = voters.map(|voter| voter.voter_id).collect();
        let given: BTreeSet<i32> = disk.given_voters.iter().map(|id| id.0).collect();
        if found != given {
            return Err(Breach::FormattedVoters { given, found });
        }
        let is_written = |name, level| {
            disk.records
                .iter()
                .any(|record| level_in(record, name) == Some(level))
        };
        for &(name, level) in disk.levels {
            if !is_written(name, level) {
                let name = name.to_owned();
                return Err(Breach::FormattedLevel { name, level });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use records::NodeId;

    use super::{FormattedAsRequested, Observed};
    use crate::observation::FormattedDisk;
    use crate::test_harness::Harness;
    use crate::testing::{metadata_version, voters_record};

    #[test]
    fn a_missing_voter_or_wrong_feature_level_is_a_violation() {
        let observe = |written: &[i32], level: i16| {
            let disk = FormattedDisk {
                given_voters: &[NodeId(1), NodeId(2)],
                voters: Some(&voters_record(written)),
                levels: &[("metadata.version", 33)],
                records: &[metadata_version(level)],
            };
            Harness::<FormattedAsRequested>::default().observe(1, Observed::Formatted(disk))
        };
        assert_eq!(observe(&[2, 1], 33), Ok(()));
        assert!(observe(&[1], 33).is_err());
        assert!(observe(&[1, 2], 32).is_err());
    }
}
