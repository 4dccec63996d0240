//! Lists the past kraftsim releases with frozen fixtures in `tests/compat`, and the intended behaviour changes since each of them.

use std::sync::OnceLock;

/// The name and the function of a test program, which asserts the library's behaviour.
pub(crate) type Program = (&'static str, fn());

pub(crate) struct Release {
    pub name: &'static str,
    /// Whether the release stores only what the earlier ones lack.
    pub is_incremental: bool,
    frozen_file_sha256s: [&'static str; 4],
    /// Scenarios whose result was wrong, each with a substring of the corrected output.
    pub corrected_scenarios: &'static [(&'static str, &'static str)],
    /// Commands whose result was wrong, each with substrings of the corrected output.
    pub corrected_commands: &'static [(&'static str, &'static [&'static str])],
    pub programs: &'static [Program],
    /// Programs that fail with the current library, each with the program of a later release that asserts the new behaviour.
    pub superseded_programs: &'static [(&'static str, &'static str)],
    /// The content of `files.tar.xz`, which is decompressed once for all tests.
    pub tar: OnceLock<Vec<u8>>,
}

/// Compiles the uses of a release's API, and evaluates to its test programs.
macro_rules! frozen_code {
    ($name:literal) => {{
        #[allow(warnings, clippy::all, clippy::pedantic, reason = "frozen code")]
        mod frozen {
            pub mod api {
                include!(concat!(
                    "../../../../../tests/compat/",
                    $name,
                    "/api.rs.frozen"
                ));
            }
            pub mod model {
                include!(concat!(
                    "../../../../../tests/compat/",
                    $name,
                    "/model.rs.frozen"
                ));
            }
            include!(concat!(
                "../../../../../tests/compat/programs/",
                $name,
                ".rs.frozen"
            ));
        }
        frozen::PROGRAMS
    }};
}

/// All past releases, oldest first.
pub(crate) static RELEASES: [Release; 5] = [
    Release {
        name: "0.1.0",
        is_incremental: false,
        frozen_file_sha256s: [
            "21f291c57a2977ff8236a551b49c19d1373d125d832d7d662c82cca2ae974162",
            "97e698237aa2267064c21eb6bb094e9f050c05f9bdab3fdee518469bf7f8d087",
            "d9b19784a31b4133748b2d2b8ca364a2b45773ccec37563715528a9a0ce6840f",
            "833e59cc42149c1984651586c9d5fb23974151831dafd11603ace114ecab5d85",
        ],
        corrected_scenarios: &CORRECTED_SCENARIOS_OF_0_1_0,
        // 0.1.0 passed the first command, although a replica loses entries of its leader epoch cache, which invariant DUR-3 now checks.
        // Real Kafka loses them too: tests/reproduced/missing-epochs@4.4.0.json.
        corrected_commands: &[
            (
                "explore --kafka 4.4.0 --seeds 1..2 --no-failures --profile profiles/snapshot.toml --json",
                &["DUR-3", "MISSING-EPOCHS"],
            ),
            EXITED_NODE_COMMAND,
            GROUPED_FAILURES_COMMAND,
        ],
        programs: frozen_code!("0.1.0"),
        superseded_programs: &SUPERSEDED_PROGRAMS_OF_0_1_0,
        tar: OnceLock::new(),
    },
    Release {
        name: "0.1.1",
        is_incremental: false,
        frozen_file_sha256s: [
            "762b955c22d6af458b3f461cbfabf40477fafa5a798e21ee1fe0a10226cf229a",
            "15d6a51a7210873c7fb5ae22a907624b6def3d0581563d5db473649be4e7dbd4",
            "feca206d092dec7bb9acb7eca2c8fbaa36ee4d9c39f7dbfcea44dade67df2481",
            "4ac1421484e4f7aa7d654ab89d54921002895cd8b65b878965ec996f0c2703a2",
        ],
        corrected_scenarios: &CORRECTED_SCENARIOS_OF_0_1_1,
        corrected_commands: &[EXITED_NODE_COMMAND, GROUPED_FAILURES_COMMAND],
        programs: frozen_code!("0.1.1"),
        superseded_programs: &[],
        tar: OnceLock::new(),
    },
    Release {
        name: "0.1.2",
        is_incremental: false,
        frozen_file_sha256s: [
            "cacbca317d46f4f557e201d0e8d676164c855b1176315ee3dd3087045fd1b406",
            "557e8061941c14bdccccf9125d1c424af47cae8ba9977bacc217d60d01f79bfd",
            "c74f8a573d4bc50434c5879212dfecbb2584046a6c2cf18374cfdd39b039d06f",
            "7ab9b611cd9cd4949c9a721049eb96fb2dd5ec294e7dcd899942bde86a6101b9",
        ],
        corrected_scenarios: &[RECORDS_FROM_A_LOCAL_FILE, FENCED_LEADER],
        // 0.1.2 listed only the first process exit of each run, although the transcripts show more. The run hashes below are unchanged.
        corrected_commands: &[
            (
                "run failures --json",
                &["1ec6f7ec0377d025", "0dbc799824344b99", "15625362"],
            ),
            GROUPED_FAILURES_COMMAND,
            UNSKIPPED_COMMANDS[0],
            UNSKIPPED_COMMANDS[1],
        ],
        programs: frozen_code!("0.1.2"),
        superseded_programs: &[],
        tar: OnceLock::new(),
    },
    Release {
        name: "0.1.3",
        is_incremental: false,
        frozen_file_sha256s: [
            "0a834bbbea77c46c6299f7ffedda5e5fe70078c18b8e067881d7da9670d87b88",
            "592bcb3fc556149221b3b7343ef9daa46beba488296b672e9e04fba3b3de9fc9",
            "6b4249a3dc22c6750f641aea9826f232dfb90c29aeb67efdc7ef07bf2feb1653",
            "fa2190764d52c2eac087276a4ceacb82eb11ea23129f999c69b6a66aa4f1c28f",
        ],
        corrected_scenarios: &[
            RECORDS_FROM_A_LOCAL_FILE,
            EARLIER_EPOCH_COMMITTED,
            FENCED_LEADER,
            REFUSED_UPGRADE,
            // The cluster starts without what `format` was given. Real Kafka does the same: `tests/golden/g-zero-scram-4.3.1`.
            (
                "simulations/activation/format-4.4-start-4.3.scenario",
                "BOOT-4 violated",
            ),
            (
                "simulations/kip-1170/state-3-dynamic-on-4.3.1.scenario",
                "BOOT-4 violated",
            ),
            (
                "simulations/kip-1170/state-3-static-on-4.3.1.scenario",
                "BOOT-4 violated",
            ),
        ],
        // The brokers of the archives were killed, and 0.1.3 did not verify the batches that Kafka verifies at their start.
        // `tests/fixtures/collected/corrupt-batch` has lost messages in this way.
        corrected_commands: &[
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
        ],
        programs: frozen_code!("0.1.3"),
        superseded_programs: &[],
        tar: OnceLock::new(),
    },
    Release {
        name: "0.1.4",
        is_incremental: true,
        frozen_file_sha256s: [
            "9a1061de10b12a61ce3a06b761d753d4c48e658d6cbdaf8da4c0d6c85fa5ecfb",
            "166e9cb48f4de632322b7ae0a5fc51738e4a84e3104c294139212f0630461d3a",
            "83ce8da6143757ce9d1f6d55bb05cd09f42b1822da32a530b74021005142b77d",
            "d750ceba86977f9d8423569aa7ec234aaa1230bde016f6ebf8379388b39cf46f",
        ],
        corrected_scenarios: &[],
        corrected_commands: &[],
        programs: frozen_code!("0.1.4"),
        superseded_programs: &[],
        tar: OnceLock::new(),
    },
];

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

const CORRECTED_SCENARIOS_OF_0_1_0: [(&str, &str); 7] = [
    // `CORRECTED_SCENARIOS_OF_0_1_1` explains these three entries.
    CORRECTED_SCENARIOS_OF_0_1_1[0],
    CORRECTED_SCENARIOS_OF_0_1_1[2],
    CORRECTED_SCENARIOS_OF_0_1_1[3],
    // 0.1.0 expected that node 4 never finds the new leader. On real Kafka it does:
    // tests/reproduced/observer-of-a-silent-leader@4.4.0.json.
    (
        "simulations/findings/observer-of-a-silent-leader.scenario",
        "node 4 is a voter",
    ),
    // 0.1.0 computed the majority from the leader's cached voter set, and so missed that the leader commits without a
    // majority of the voters in its log. Real Kafka has the same stale voter set:
    // tests/reproduced/voters-after-truncation@4.4.0.json.
    (
        "simulations/findings/voters-after-truncation.scenario",
        "LOG-3 violated",
    ),
    ("simulations/museum/KAFKA-17973.scenario", "LOG-3 violated"),
    (
        "simulations/museum/VOTERS-AFTER-TRUNCATION.scenario",
        "LOG-3 violated",
    ),
];

/// `run until working` must wait for an active controller. In 0.1.0 and 0.1.1, it returned in these scenarios while the new leader
/// was still a standby, so each frozen transcript shows the controller's activation one command too late.
const CORRECTED_SCENARIOS_OF_0_1_1: [(&str, &str); 4] = [
    (
        "simulations/findings/lost-truncation.scenario",
        TRANSCRIPT_DIFFERS,
    ),
    (
        "simulations/findings/old-address-of-a-leader.scenario",
        TRANSCRIPT_DIFFERS,
    ),
    (
        "simulations/findings/record-after-a-checkpoint.scenario",
        TRANSCRIPT_DIFFERS,
    ),
    (
        "simulations/museum/RECORD-AFTER-CHECKPOINT-mended.scenario",
        TRANSCRIPT_DIFFERS,
    ),
];
/// The controller's state has records that are in no log, which switched the check off. Real Kafka does the same:
/// `tests/golden/g-zero-scram-4.0.2`.
const RECORDS_FROM_A_LOCAL_FILE: (&str, &str) = (
    "simulations/activation/format-4.4-start-4.2.scenario",
    "BOOT-2 violated",
);
/// The bug that the scenario injects, and which Kafka fixed in 3.0, switched off the check that states it.
const EARLIER_EPOCH_COMMITTED: (&str, &str) = (
    "simulations/museum/KAFKA-12619-planted.scenario",
    "LOG-3 violated",
);
/// The recorded cluster has KAFKA-19522: its own log elects a fenced broker. The check made an exception for that bug.
const FENCED_LEADER: (&str, &str) = ("simulations/lived/l1-rich-4.0.2.scenario", "BRK-3 violated");
/// No check objected to what the scenario shows. Real Kafka does the same: `tests/reproduced/refused-upgrade@4.4.0.json`.
const REFUSED_UPGRADE: (&str, &str) = (
    "simulations/findings/refused-upgrade.scenario",
    "LIN-4 violated",
);
const TRANSCRIPT_DIFFERS: &str = "only the transcript differs";

/// Library behaviour that changed after 0.1.0, as pairs of the old test program and its replacement. The changelog has an upgrade
/// step for each.
const SUPERSEDED_PROGRAMS_OF_0_1_0: [(&str, &str); 11] = [
    ("a_timeout_is_false", "a_timeout_is_an_error"),
    ("a_failed_roll_is_false", "a_failed_roll_is_an_error"),
    (
        "a_roll_does_not_wait_for_an_isolated_node",
        "a_roll_waits_for_every_node",
    ),
    (
        "a_missing_response_is_a_text",
        "a_missing_response_is_an_error",
    ),
    (
        "a_failed_expectation_is_no_error",
        "a_failed_expectation_is_an_error",
    ),
    (
        "a_late_declaration_is_ignored",
        "a_late_declaration_is_an_error",
    ),
    ("an_unknown_node_is_ignored", "an_unknown_node_is_an_error"),
    ("a_cluster_has_any_size", "a_cluster_has_at_most_64_nodes"),
    (
        "an_unsupported_step_excuses_a_violation",
        "no_step_excuses_a_violation",
    ),
    ("an_unknown_bug_is_ignored", "an_unknown_bug_panics"),
    ("a_path_without_voters_runs", "an_invalid_path_panics"),
];

impl Release {
    /// The paths below `tests/compat`, with their SHA-256 sums.
    pub(crate) fn frozen_files(&self) -> impl Iterator<Item = (String, &'static str)> {
        let name = self.name;
        let paths = [
            format!("{name}/api.rs.frozen"),
            format!("{name}/files.tar.xz"),
            format!("programs/{name}.rs.frozen"),
            format!("{name}/model.rs.frozen"),
        ];
        paths.into_iter().zip(self.frozen_file_sha256s)
    }

    pub(crate) fn earlier(&self) -> impl Iterator<Item = &'static Release> {
        RELEASES.iter().take_while(|other| other.name != self.name)
    }

    pub(crate) fn later(&self) -> impl Iterator<Item = &'static Release> {
        RELEASES.iter().skip(self.earlier().count() + 1)
    }
}
