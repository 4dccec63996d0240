//! Lists the past kraftsim releases with frozen fixtures in `tests/compat`, and their scenarios whose result has since been corrected.

use std::sync::OnceLock;

pub(crate) struct Release {
    pub name: &'static str,
    /// Whether the release stores only what the earlier ones lack.
    pub is_incremental: bool,
    files_sha256: &'static str,
    /// Scenarios whose result was wrong, each with a substring of the corrected output.
    pub corrected_scenarios: &'static [(&'static str, &'static str)],
    /// The content of `files.tar.xz`, which is decompressed once for all tests.
    pub tar: OnceLock<Vec<u8>>,
}

/// All past releases, oldest first.
pub(crate) static RELEASES: [Release; 5] = [
    Release {
        name: "0.1.0",
        is_incremental: false,
        files_sha256: "97e698237aa2267064c21eb6bb094e9f050c05f9bdab3fdee518469bf7f8d087",
        corrected_scenarios: &CORRECTED_SCENARIOS_OF_0_1_0,
        tar: OnceLock::new(),
    },
    Release {
        name: "0.1.1",
        is_incremental: false,
        files_sha256: "15d6a51a7210873c7fb5ae22a907624b6def3d0581563d5db473649be4e7dbd4",
        corrected_scenarios: &CORRECTED_SCENARIOS_OF_0_1_1,
        tar: OnceLock::new(),
    },
    Release {
        name: "0.1.2",
        is_incremental: false,
        files_sha256: "557e8061941c14bdccccf9125d1c424af47cae8ba9977bacc217d60d01f79bfd",
        corrected_scenarios: &[RECORDS_FROM_A_LOCAL_FILE, FENCED_LEADER],
        tar: OnceLock::new(),
    },
    Release {
        name: "0.1.3",
        is_incremental: false,
        files_sha256: "592bcb3fc556149221b3b7343ef9daa46beba488296b672e9e04fba3b3de9fc9",
        corrected_scenarios: &[
            RECORDS_FROM_A_LOCAL_FILE,
            EARLIER_EPOCH_COMMITTED,
            FENCED_LEADER,
            REFUSED_UPGRADE,
            // The cluster starts without what `format` was given. Real Kafka does the same: `tests/golden/g-zero-scram-4.3.1`.
            (
                "simulations/activation/format-4.4-start-4.3.scenario",
                "violates BOOT-4",
            ),
            (
                "simulations/kip-1170/state-3-dynamic-on-4.3.1.scenario",
                "violates BOOT-4",
            ),
            (
                "simulations/kip-1170/state-3-static-on-4.3.1.scenario",
                "violates BOOT-4",
            ),
        ],
        tar: OnceLock::new(),
    },
    Release {
        name: "0.1.4",
        is_incremental: true,
        files_sha256: "166e9cb48f4de632322b7ae0a5fc51738e4a84e3104c294139212f0630461d3a",
        corrected_scenarios: &[],
        tar: OnceLock::new(),
    },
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
        "violates LOG-3",
    ),
    ("simulations/museum/KAFKA-17973.scenario", "violates LOG-3"),
    (
        "simulations/museum/VOTERS-AFTER-TRUNCATION.scenario",
        "violates LOG-3",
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
    "violates SNAP-3, BOOT-2",
);
/// The bug that the scenario injects, and which Kafka fixed in 3.0, switched off the check that states it.
const EARLIER_EPOCH_COMMITTED: (&str, &str) = (
    "simulations/museum/KAFKA-12619-planted.scenario",
    "violates LOG-3",
);
/// The recorded cluster has KAFKA-19522: its own log elects a fenced broker. The check made an exception for that bug.
const FENCED_LEADER: (&str, &str) = ("simulations/lived/l1-rich-4.0.2.scenario", "violates BRK-3");
/// No check objected to what the scenario shows. Real Kafka does the same: `tests/reproduced/refused-upgrade@4.4.0.json`.
const REFUSED_UPGRADE: (&str, &str) = (
    "simulations/findings/refused-upgrade.scenario",
    "violates LIN-4",
);
const TRANSCRIPT_DIFFERS: &str = "only the transcript differs";

impl Release {
    /// The paths below `tests/compat`, with their SHA-256 sums.
    pub(crate) fn frozen_files(&self) -> impl Iterator<Item = (String, &'static str)> {
        std::iter::once((format!("{}/files.tar.xz", self.name), self.files_sha256))
    }

    pub(crate) fn earlier(&self) -> impl Iterator<Item = &'static Release> {
        RELEASES.iter().take_while(|other| other.name != self.name)
    }

    pub(crate) fn is_corrected(&self, scenario: &str) -> bool {
        let mut corrections = self.corrected_scenarios.iter();
        corrections.any(|(file, _)| *file == scenario)
    }
}
