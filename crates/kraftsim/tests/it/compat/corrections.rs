//! The recorded commands whose result was wrong in a past release.

use crate::compat::files::Fixture;
use crate::compat::release::{RELEASES, Release};
use crate::compat::runs::status_and_text;
use crate::workdir::assert_contains;

/// The corrected commands of a release, each with substrings of the corrected output.
pub(crate) fn corrected_commands(
    release: &Release,
) -> &'static [(&'static str, &'static [&'static str])] {
    match release.name {
        // 0.1.0 passed the first command, although a replica loses entries of its leader epoch cache, which invariant DUR-3 now checks.
        // Real Kafka loses them too: tests/reproduced/missing-epochs@4.4.0.json.
        "0.1.0" => &[
            (
                "explore --kafka 4.4.0 --seeds 1..2 --no-failures --profile profiles/snapshot.toml --json",
                &["DUR-3", "MISSING-EPOCHS"],
            ),
            EXITED_NODE_COMMAND,
            GROUPED_FAILURES_COMMAND,
        ],
        "0.1.1" => &[EXITED_NODE_COMMAND, GROUPED_FAILURES_COMMAND],
        // 0.1.2 listed only the first process exit of each run, although the transcripts show more. The run hashes below are unchanged.
        "0.1.2" => &[
            (
                "run failures --json",
                &["1ec6f7ec0377d025", "0dbc799824344b99", "15625362"],
            ),
            GROUPED_FAILURES_COMMAND,
            UNSKIPPED_COMMANDS[0],
            UNSKIPPED_COMMANDS[1],
        ],
        // The brokers of the archives were killed, and 0.1.3 did not verify the batches that Kafka verifies at their start.
        // `tests/fixtures/collected/corrupt-batch` has lost messages in this way.
        "0.1.3" => &[
            UNSKIPPED_COMMANDS[0],
            UNSKIPPED_COMMANDS[1],
            (
                "rehearse --seeds 1 --on 4.4.0 host-1.tar.gz host-2.tar.gz host-3.tar.gz --require messages --json",
                &["unverified-batches"],
            ),
            (
                "diagnose --seeds 1 --on 4.4.0 host-1.tar.gz host-2.tar.gz host-3.tar.gz --json",
                &["unverified-batches"],
            ),
            SAME_FACTOR_COMMAND,
        ],
        "0.1.4" => &[SAME_FACTOR_COMMAND],
        _ => &[],
    }
}

/// The manuals of 0.1.0 and 0.1.1 show this command as passing. The scenario expects that node 3 has loaded no metadata.version, but
/// on Kafka 4.4.0 the node has already exited. Those releases let any exited process meet that expectation. The run hash is unchanged.
const EXITED_NODE_COMMAND: (&str, &[&str]) = (
    "run simulations/museum/KAFKA-20839.scenario --kafka 4.4.0 --with KAFKA-20839",
    &["expected no metadata-version on 3", "effea1821ff8d0eb"],
);

/// 0.1.1 and 0.1.2 wrote three failure folders for the one bug KAFKA-20839. Its violations now share one folder, which has a shorter name.
/// Folders that those releases wrote are still recognised.
pub(crate) const GROUPED_FAILURES_COMMAND: (&str, &[&str]) = (
    "explore --profile bootstrap --kafka 4.4.0 --with KAFKA-20839 --seeds 448..450 --effort 1 --failures new-failures --json",
    &["new-failures/BOOT-1-", r#""grouped_with": "BOOT-1""#],
);

/// 0.1.2 and 0.1.3 skipped checks in these runs, which now hold. The run hashes are unchanged.
const UNSKIPPED_COMMANDS: [(&str, &[&str]); 2] = [
    (
        "explore --profile directories --kafka 4.4.0,legacy-wins.toml --new-only --seeds 1..5 --no-failures --json",
        &["833637c4a63452e5", r#""skipped": {}"#, r#""new": 0"#],
    ),
    (
        "explore --profile full --kafka 4.4.0 --rule both_files=ZeroCheckpoint --new-only --seeds 1..3 --no-failures --json",
        &["25a050f011710fc0", r#""skipped": {}"#, r#""new": 0"#],
    ),
];

/// In seed 6, 0.1.3 and 0.1.4 let a controller of 3.9.2 respond to `reassign … same-factor`. Only version 1 of the request has that
/// option (`4.1:clients/…/message/AlterPartitionReassignmentsRequest.json`), so the jars of 3.9.2 give `UNSUPPORTED_VERSION`. The other
/// seeds keep their hashes, and all keep their results.
const SAME_FACTOR_COMMAND: (&str, &[&str]) = (
    "explore --from 3.9.2 --to 4.4.0 --seeds 1..7 --no-failures --json",
    &[
        "81e61b3e8ca82403",
        r#""passed_count": 5"#,
        r#""hazard_count": 1"#,
    ],
);

#[test]
fn results_that_were_wrong_in_a_release_are_now_correct() {
    for release in &RELEASES {
        let files = Fixture::extract(release);
        for (line, corrections) in corrected_commands(release) {
            let (_, text) = status_and_text(files.run_once(line));
            for correction in *corrections {
                assert_contains(&text.to_lowercase(), &correction.to_lowercase());
            }
        }
        for (file, correction) in release.corrected_scenarios {
            let (status, text) = status_and_text(files.run_once(&format!("run {file}")));
            assert_eq!(status, Some(1), "{text}");
            assert_contains(&text.to_lowercase(), &correction.to_lowercase());
        }
    }
}
