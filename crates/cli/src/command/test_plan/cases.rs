//! The tests of the plan, each as a scenario.

use clap::ValueEnum;
use raft_log::checkpoint::ZERO_CHECKPOINT_PATH;
use releases::bootstrap::MissingFile;
use releases::storage::BootstrapFile;
use releases::{KnownBug, Mutant, Release};
use scenario::action::QuorumKind;
use serde::Serialize;
use terminal::Diagnosis;

use self::Search::{CrashPoints, Seeds};

/// A part of the test plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Part {
    States,
    Crashes,
    Upgrades,
    Controls,
}

/// How the runs of a scenario differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Search {
    Seeds,
    CrashPoints,
}

#[derive(Clone, Debug)]
pub(super) struct Case {
    pub(super) part: Part,
    pub(super) title: String,
    pub(super) search: Search,
    /// The scenario.
    pub(super) text: String,
    /// The position in the whole plan, counted from 1.
    pub(super) number: usize,
}

impl Case {
    pub(super) fn file_name(&self) -> String {
        format!("{:02}.scenario", self.number)
    }
}

const HEAD: &str = "version 6
controllers 1 2 3
# Without no-op records, the crash points are those of real changes.
set metadata.max.idle.interval.ms 0
";

/// Until a process with this setting has written a snapshot, every start loads the zero checkpoint.
const SNAPSHOTS: &str = "set metadata.log.max.record.bytes.between.snapshots 700\n";

const AS_FORMATTED: &str = "run until stable
expect scram-user alice iterations 4096 and no scram-user stale and metadata-version 3.9-IV0
";

/// Deleting the user instead would hit LOST-SCRAM-USERS, which has nothing to do with the bootstrap.
const CHANGE_USER: &str = "admin set-credential alice SCRAM-SHA-256 iterations 8192\n";
const FINALIZE: &str = "admin upgrade-feature metadata.version 4.0-IV3\n";
const USER_STAYS: &str = "run until stable\nexpect scram-user alice iterations 8192\n";
const LEVEL_STAYS: &str = "expect metadata-version 4.0-IV3\n";

/// Writes the scenarios for one release and one kind of quorum.
#[derive(Clone, Copy)]
struct Scripts {
    release: Release,
    /// The newest earlier release. Its storage tool writes the legacy file.
    previous: Release,
    quorum: QuorumKind,
}

impl Scripts {
    fn test(self, title: &str, search: Search, script: String) -> Test {
        let quorum = self.quorum.name();
        (format!("{title}, {quorum}"), search, script)
    }

    fn format(self, nodes: &str, tool: Release, user: &str) -> String {
        let voters = match self.quorum {
            QuorumKind::Static => "",
            QuorumKind::Dynamic => " initial-controllers",
        };
        format!("format {nodes} with {tool}{voters} metadata-version 3.9-IV0 scram {user}\n")
    }

    /// A storage tool that writes the records into the zero checkpoint: that of the release, if it does.
    fn new_tool(self) -> Release {
        match self.release.rules().storage.bootstrap_file {
            BootstrapFile::LegacyFile => Release::V4_4_0,
            _ => self.release,
        }
    }

    fn start(self, nodes: &str) -> String {
        format!("start {nodes} on {}\n", self.release)
    }

    /// Formats these nodes with the release's own tool, and starts them.
    fn first_start(self, nodes: &str) -> String {
        self.format(nodes, self.release, "alice") + &self.start(nodes)
    }

    fn directories(self, state: u8) -> String {
        let on_all = |line: &dyn Fn(u8) -> String| [1, 2, 3].map(line).concat();
        let with_legacy_file = |user| {
            let put = on_all(&|id| format!("put legacy at {id}:bootstrap.checkpoint\n"));
            let old = self.format("1", self.previous, user);
            let new = self.format("all", self.new_tool(), "alice");
            format!("{old}copy 1:bootstrap.checkpoint as legacy\nwipe 1\n{new}{put}")
        };
        match (state, self.quorum) {
            (1, _) | (2, QuorumKind::Dynamic) => self.format("all", self.previous, "alice"),
            (2, QuorumKind::Static) => {
                with_legacy_file("alice")
                    + &on_all(&|id| {
                        format!("truncate {id}:{ZERO_CHECKPOINT_PATH} to control batches\n")
                    })
            }
            (3, _) => self.format("all", self.new_tool(), "alice"),
            _ => with_legacy_file("stale"),
        }
    }

    fn state(self, state: u8) -> String {
        let (directories, start) = (self.directories(state), self.start("all"));
        let restart = format!("restart all\n{USER_STAYS}{LEVEL_STAYS}");
        format!(
            "{directories}{start}{AS_FORMATTED}{CHANGE_USER}{FINALIZE}{SNAPSHOTS}{restart}{restart}"
        )
    }

    /// The KIP does not say what happens without any file, so the rule decides what is expected.
    fn without_files(self) -> String {
        let remove = [1, 2, 3].map(|id| format!("remove {id}:{ZERO_CHECKPOINT_PATH}\n"));
        let start = self.start("all");
        let end = match self.release.rules().bootstrap.missing_file {
            MissingFile::Default => format!("{start}run until stable\n"),
            MissingFile::RefusedAtStart => format!("refused {start}"),
            MissingFile::RefusedAtActivation => {
                format!("{start}run 30s\nexpect exited any\nexpect no ready\n")
            }
        };
        format!(
            "format all with {}\n{}{end}",
            self.new_tool(),
            remove.concat()
        )
    }

    /// A sweep interrupts only what follows the first start.
    fn late_format(self) -> String {
        self.first_start("1") + &self.first_start("2 3") + AS_FORMATTED
    }

    fn power_loss(self) -> String {
        let (format, start) = (self.format("all", self.release, "alice"), self.start("all"));
        format!("{format}try lose-unsynced all\n{start}{AS_FORMATTED}")
    }

    fn lost_activation(self) -> String {
        let start = self.first_start("all");
        format!(
            "{start}when claimed 1 isolate 1\nmake-leader 1\n\
             # The successor writes no bootstrap, and node 1 truncates its own.\n\
             pause 2 3 controller for 20s\nrun 8s\nheal\nrun 3s\ncrash leader\nmake-leader 1\n\
             run until ready within 20s else LIVE-1\nexpect bootstrap-records at-least 2 on 1\nstart old-leader\n{AS_FORMATTED}"
        )
    }

    fn upgrade(self, old: Release) -> String {
        let (format, new) = (self.format("all", old, "alice"), self.release);
        format!(
            "{SNAPSHOTS}{format}start all on {old}\n{AS_FORMATTED}{CHANGE_USER}roll to {new}\nroll to {old}\n{USER_STAYS}\
             roll to {new}\n{FINALIZE}{USER_STAYS}{LEVEL_STAYS}"
        )
    }

    fn rollback(self, old: Release) -> String {
        let start = self.first_start("all");
        format!("{start}{AS_FORMATTED}{CHANGE_USER}roll to {old}\n{USER_STAYS}")
    }

    /// The `script` under another rule. If that conflicts with the release's rules, the scenario is one that cannot run.
    fn with_rule(self, script: impl Fn(Scripts) -> String, change: &str) -> String {
        let change = change.parse().expect("the plan names only existing rules");
        match self.release.with_rules(&[change]) {
            Ok(release) => script(Scripts { release, ..self }),
            Err(_) => format!("release {}+{change}\n{}", self.release, script(self)),
        }
    }
}

/// The last patch release of each earlier line that has dynamic quorums.
fn earlier_releases(release: Release) -> Vec<Release> {
    let own_line = release.published().rule_set();
    let lines = Release::ALL.chunk_by(|a, b| a.rule_set() == b.rule_set());
    let last = lines.filter_map(<[Release]>::last).copied();
    last.filter(|old| {
        *old >= Release::V3_9_0 && old.rule_set() < own_line && *old < Release::V4_4_0
    })
    .collect()
}

/// A title, how the runs differ, and the commands.
type Test = (String, Search, String);

/// The whole plan, in the order of its parts.
pub(super) fn all(release: Release) -> Result<Vec<Case>, Diagnosis> {
    let earlier = earlier_releases(release);
    let Some(&previous) = earlier.last() else {
        let error = Diagnosis::new(
            "the plan needs an earlier release with dynamic quorums to upgrade from",
        );
        let advice = "test 4.0.0 or later, or a rule set with such a base";
        return Err(error.found(release.name()).advice(advice));
    };
    let quorums = QuorumKind::ALL.map(|quorum| Scripts {
        release,
        previous,
        quorum,
    });
    let parts = [
        (Part::States, states(quorums)),
        (Part::Crashes, crashes(quorums)),
        (Part::Upgrades, upgrades(quorums, &earlier)),
        (Part::Controls, controls(quorums[0])),
    ];
    let mut cases = Vec::new();
    for (part, tests) in parts {
        for (title, search, script) in tests {
            cases.push(Case {
                text: format!("# Test plan of KIP-1170: {title}.\n{HEAD}{script}"),
                part,
                title,
                search,
                number: cases.len() + 1,
            });
        }
    }
    Ok(cases)
}

/// The KIP's states with each kind of quorum. Without a zero checkpoint, a dynamic quorum has no voters.
fn kip_states([fixed, dynamic]: [Scripts; 2], search: Search) -> Vec<Test> {
    let states = [
        (1, "only bootstrap.checkpoint", &[fixed][..]),
        (
            2,
            "also a zero checkpoint without metadata",
            &[fixed, dynamic],
        ),
        (3, "only the zero checkpoint", &[fixed, dynamic]),
        (4, "metadata in both files", &[fixed, dynamic]),
    ];
    let mut tests = Vec::new();
    for (state, files, quorums) in states {
        for quorum in quorums {
            tests.push(quorum.test(
                &format!("state {state}: {files}"),
                search,
                quorum.state(state),
            ));
        }
    }
    tests
}

fn states(quorums: [Scripts; 2]) -> Vec<Test> {
    let [fixed, _] = quorums;
    let mut tests = vec![fixed.test("state 0: neither file", Seeds, fixed.without_files())];
    tests.extend(kip_states(quorums, Seeds));
    tests
}

fn crashes(quorums: [Scripts; 2]) -> Vec<Test> {
    let mut tests = kip_states(quorums, CrashPoints);
    for quorum in quorums {
        tests.extend([
            quorum.test(
                "the storage tool and the first start",
                CrashPoints,
                quorum.late_format(),
            ),
            quorum.test("a power loss after the format", Seeds, quorum.power_loss()),
            quorum.test(
                "a process loses its first activation, and leads again",
                Seeds,
                quorum.lost_activation(),
            ),
        ]);
    }
    tests
}

fn upgrades(quorums: [Scripts; 2], earlier: &[Release]) -> Vec<Test> {
    let upgrade = |quorum: Scripts, old, search| {
        quorum.test(
            &format!("from {old}, back, and up again"),
            search,
            quorum.upgrade(old),
        )
    };
    let mut tests = Vec::new();
    for &old in earlier {
        tests.extend(quorums.map(|quorum| upgrade(quorum, old, Seeds)));
        let title = format!("a new cluster back to {old}");
        tests.extend(quorums.map(|quorum| quorum.test(&title, Seeds, quorum.rollback(old))));
    }
    let [_, dynamic] = quorums;
    tests.push(upgrade(dynamic, dynamic.previous, CrashPoints));
    tests
}

/// Tests of the other parts, each with one defect.
fn controls(scripts: Scripts) -> Vec<Test> {
    let with = |bug: &str, script: String| format!("with {bug}\n{script}");
    let older_server = Scripts {
        release: scripts.previous,
        ..scripts
    };
    [
        (
            "state 3, and the drafts' literal text: written records are written again",
            Seeds,
            scripts.with_rule(|quorum| quorum.state(3), "rewrite=EvenIfWritten"),
        ),
        (
            "state 4, and bootstrap.checkpoint wins",
            Seeds,
            scripts.with_rule(|quorum| quorum.state(4), "both_files=LegacyFile"),
        ),
        (
            "state 3, and a server of the previous release",
            Seeds,
            older_server.state(3),
        ),
        (
            "state 1, and the node deletes bootstrap.checkpoint at its start",
            Seeds,
            with(Mutant::LegacyFileDeletedAtStart.name(), scripts.state(1)),
        ),
        (
            "the storage tool writes meta.properties first",
            CrashPoints,
            with(Mutant::FormatWritesMetaFirst.name(), scripts.late_format()),
        ),
        (
            "a lost activation counts as written (KAFKA-20839)",
            Seeds,
            with(KnownBug::KAFKA_20839.id, scripts.lost_activation()),
        ),
        (
            "an upgrade, and a new metadata.version drops the users",
            Seeds,
            with(
                Mutant::VersionChangeDropsUsers.name(),
                scripts.upgrade(scripts.previous),
            ),
        ),
    ]
    .map(|(title, search, script)| (title.to_owned(), search, script))
    .into()
}
