//! Lists the past kraftsim releases with frozen fixtures in `tests/compat`, and their scenarios whose result has since been corrected.

use std::sync::OnceLock;

pub(crate) struct Release {
    pub name: &'static str,
    /// Whether the release stores only what the earlier ones lack.
    pub is_incremental: bool,
    frozen_file_sha256s: [&'static str; 4],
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
        frozen_file_sha256s: [
            "21f291c57a2977ff8236a551b49c19d1373d125d832d7d662c82cca2ae974162",
            "97e698237aa2267064c21eb6bb094e9f050c05f9bdab3fdee518469bf7f8d087",
            "d9b19784a31b4133748b2d2b8ca364a2b45773ccec37563715528a9a0ce6840f",
            "833e59cc42149c1984651586c9d5fb23974151831dafd11603ace114ecab5d85",
        ],
        corrected_scenarios: &CORRECTED_SCENARIOS_OF_0_1_0,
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
        frozen_file_sha256s: [
            "9a1061de10b12a61ce3a06b761d753d4c48e658d6cbdaf8da4c0d6c85fa5ecfb",
            "166e9cb48f4de632322b7ae0a5fc51738e4a84e3104c294139212f0630461d3a",
            "83ce8da6143757ce9d1f6d55bb05cd09f42b1822da32a530b74021005142b77d",
            "d750ceba86977f9d8423569aa7ec234aaa1230bde016f6ebf8379388b39cf46f",
        ],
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

    pub(crate) fn is_corrected(&self, scenario: &str) -> bool {
        let mut corrections = self.corrected_scenarios.iter();
        corrections.any(|(file, _)| *file == scenario)
    }
}
